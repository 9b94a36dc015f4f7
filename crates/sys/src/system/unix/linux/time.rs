//! What Linux knows about the source of its wall clock.
//!
//! All of it comes from files that everybody may read, or from another process. `adjtimex` would tell whether the clock is synchronised,
//! but a service's system call filter may kill whoever calls it, and `/dev/rtc` is for root.

use std::fs;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::process::{Child, Limits};
use lanradio_wire::site::time::PLAUSIBLE_US;

/// systemd-timesyncd touches this at each answer of its server.
const MARKER: &str = "run/systemd/timesync/synchronized";
/// It asks every 34 minutes. The kernel gives up on a daemon after about as long as this.
const MARKER_LASTS_S: u64 = 9 * 3_600;
/// A hardware clock that has set the system clock may show local time, which is up to 14 hours from UTC.
const USED_WITHIN_S: u64 = 15 * 3_600;
/// Any other has to agree with the system clock, which may otherwise have been restored from a file.
const UNUSED_WITHIN_S: u64 = 120;
/// The traces of chrony, ntpd, NTPsec, ntpd-rs and OpenNTPD.
const DAEMONS: [&str; 6] = [
    "/run/chrony",
    "/run/chronyd.pid",
    "/run/ntpd.pid",
    "/run/ntpd-rs",
    "/run/openntpd",
    "/var/lib/ntp",
];
const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

/// Whether systemd-timesyncd has synchronised the clock lately.
pub(crate) fn is_marked_synchronised(wall_s: u64) -> bool {
    is_marked(Path::new("/"), wall_s)
}

/// Whether the clock has been right since the boot: it was synchronised once, has a working hardware clock, or belongs to a virtual
/// machine, whose host has the time.
pub(crate) fn has_battery(wall_s: u64) -> bool {
    let root = Path::new("/");
    root.join(MARKER).exists() || is_virtual(root) || has_hardware_clock(root, wall_s)
}

/// Whether [`ask_daemon`] is worth its cost.
pub(crate) fn has_daemon() -> bool {
    DAEMONS.iter().any(|path| Path::new(path).exists())
}

/// Whether another time daemon has synchronised the clock. This blocks.
pub(crate) fn ask_daemon() -> bool {
    output_of("timedatectl", &["show", "--property=NTPSynchronized"])
        .map(|text| text.trim() == "NTPSynchronized=yes")
        .or_else(|| output_of("chronyc", &["-c", "tracking"]).map(|text| is_tracking(&text)))
        .unwrap_or(false)
}

fn is_marked(root: &Path, wall_s: u64) -> bool {
    fs::metadata(root.join(MARKER))
        .is_ok_and(|marker| marker.mtime().abs_diff(wall_s as i64) <= MARKER_LASTS_S)
}

/// One without a battery starts from its zero after a power cut, while the system clock may be restored from a file.
fn has_hardware_clock(root: &Path, wall_s: u64) -> bool {
    let clocks = fs::read_dir(root.join("sys/class/rtc")).into_iter();
    clocks.flatten().flatten().any(|clock| {
        let read = |name: &str| {
            fs::read_to_string(clock.path().join(name))
                .ok()?
                .trim()
                .parse::<u64>()
                .ok()
        };
        let within_s = match read("hctosys") {
            Some(1) => USED_WITHIN_S,
            _ => UNUSED_WITHIN_S,
        };
        read("since_epoch").is_some_and(|shown_s| {
            shown_s >= PLAUSIBLE_US.start / 1_000_000 && shown_s.abs_diff(wall_s) <= within_s
        })
    })
}

fn is_virtual(root: &Path) -> bool {
    let has_word = |path: &str, words: &[&str]| {
        let mut text = String::new();
        // The first processor is enough, and the kernel takes its time over each.
        _ = fs::File::open(root.join(path)).map(|file| file.take(4_096).read_to_string(&mut text));
        (text.split_whitespace()).any(|word| words.iter().any(|known| word.starts_with(known)))
    };
    let sources = "sys/devices/system/clocksource/clocksource0/available_clocksource";
    has_word(sources, &["kvm-clock", "xen", "hyperv"])
        || has_word("proc/cpuinfo", &["hypervisor"])
        || root.join("proc/device-tree/hypervisor").exists()
}

/// Reads `chronyc -c tracking`. The reference 7F7F0101 is chrony's own clock.
fn is_tracking(report: &str) -> bool {
    !report.starts_with("7F7F0101") && report.trim_end().ends_with(",Normal")
}

/// What a program prints, if it succeeds in time.
fn output_of(program: &str, arguments: &[&str]) -> Option<String> {
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null());
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let limits = Limits {
        memory_bytes: 256 << 20,
        cpu: Some(ANSWERS_WITHIN),
    };
    let mut child = Child::spawn(command, limits).ok()?;
    let (output, _errors) = child.take_outputs()?;
    child.wait(ANSWERS_WITHIN).ok()??.success().then_some(())?;
    let mut text = String::new();
    output.take(4_096).read_to_string(&mut text).ok()?;
    Some(text)
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;

    const NOW_S: u64 = 1_800_000_000;

    /// A file system with one file.
    struct Root(PathBuf);

    impl Root {
        fn with(path: &str, text: &str) -> Root {
            let name = format!("lanradio-time-{:x}", crate::random::seed().unwrap());
            let root = std::env::temp_dir().join(name);
            fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
            fs::write(root.join(path), text).unwrap();
            Root(root)
        }
    }

    impl Drop for Root {
        fn drop(&mut self) {
            _ = fs::remove_dir_all(&self.0);
        }
    }

    #[test]
    fn hardware_clock_counts_only_if_it_shows_the_time() {
        let counts = |shown: &str, is_used: &str| {
            let root = Root::with("sys/class/rtc/rtc1/since_epoch", shown);
            fs::write(root.0.join("sys/class/rtc/rtc1/hctosys"), is_used).unwrap();
            has_hardware_clock(&root.0, NOW_S)
        };
        assert!(counts("1800000002\n", "0\n"));
        assert!(counts("1800007200\n", "1\n"), "it may show local time");
        assert!(
            !counts("1800007200\n", "0\n"),
            "the system clock was restored"
        );
        assert!(!counts("14\n", "1\n"), "it has no battery");
        assert!(!counts("1790000000\n", "1\n") && !counts("", "1\n"));
    }

    #[test]
    fn marker_of_timesyncd_expires() {
        let root = Root::with(MARKER, "");
        let touched_s = fs::metadata(root.0.join(MARKER)).unwrap().mtime() as u64;
        assert!(is_marked(&root.0, touched_s + 3_600));
        assert!(!is_marked(&root.0, touched_s + 86_400));
    }

    #[test]
    fn raspberry_pi_has_no_trusted_clock_but_a_virtual_machine_has() {
        let pi = Root::with("proc/cpuinfo", "Features\t: fp asimd evtstrm crc32 cpuid\n");
        assert!(!is_virtual(&pi.0) && !has_hardware_clock(&pi.0, NOW_S));
        assert!(!is_marked(&pi.0, NOW_S));
        let guest = Root::with("proc/cpuinfo", "flags\t: fpu vme hypervisor lahf_lm\n");
        assert!(is_virtual(&guest.0));
    }

    #[test]
    fn chrony_counts_only_while_it_follows_a_server() {
        assert!(is_tracking(
            "C0000201,192.0.2.1,3,1800000000.1,64.2,Normal\n"
        ));
        assert!(!is_tracking("00000000,,0,0.0,0.0,Not synchronised\n"));
        assert!(!is_tracking("7F7F0101,,10,1800000000.1,0.0,Normal\n"));
    }

    #[test]
    fn program_that_fails_or_is_missing_has_no_output() {
        assert_eq!(output_of("echo", &["yes"]).as_deref(), Some("yes\n"));
        assert_eq!(output_of("false", &[]), None);
        assert_eq!(output_of("lanradio-no-such-program", &[]), None);
    }
}
