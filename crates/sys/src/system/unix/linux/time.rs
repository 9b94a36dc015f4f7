//! What Linux knows about the source of its wall clock.
//!
//! Most of it comes from files that everybody may read, because `/dev/rtc` is for root. `adjtimex` reports whether any time daemon has
//! synchronised the clock, but a service's system call filter may kill its caller. Under a filter, a child process makes that call.

use std::fs;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use jiff::tz::TimeZone;
use nix::libc;
use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::{ForkResult, fork};

use crate::clock::HARDWARE_CLOCK_TOLERANCE_S;
use crate::process::{Child, Limits};
use lanradio_wire::site::time::PLAUSIBLE_US;

/// systemd-timesyncd touches this file whenever its server answers.
const MARKER: &str = "run/systemd/timesync/synchronized";
/// How long the marker stays valid. timesyncd polls every 34 minutes, and the kernel gives up on a daemon after about this long.
const MARKER_LASTS_S: u64 = 9 * 3_600;
/// The kernel's maximum error is 16 s until a daemon lowers it, and grows back to that within 9 hours. timedated uses the same test.
const UNSYNCHRONISED_ERROR_US: libc::c_long = 16_000_000;
const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

/// Whether systemd-timesyncd has synchronised the clock recently.
pub(crate) fn is_marked_synchronised(wall_s: u64) -> bool {
    is_marked(Path::new("/"), wall_s)
}

/// Whether the clock has been right since the boot: it was synchronised once, has a working hardware clock, or belongs to a virtual
/// machine, whose host has the time.
pub(crate) fn has_battery(wall_s: u64) -> bool {
    let root = Path::new("/");
    let agrees = |ahead_s: i64| ahead_s.abs() <= HARDWARE_CLOCK_TOLERANCE_S;
    root.join(MARKER).exists()
        || is_virtual(root)
        || hardware_clock_ahead_s(wall_s).is_some_and(agrees)
}

/// How far the hardware clock is ahead of the system clock; `None` if there is none that has been set.
pub(crate) fn hardware_clock_ahead_s(wall_s: u64) -> Option<i64> {
    nearest_hardware_clock(Path::new("/"), wall_s, TimeZone::system)
}

/// Whether another time daemon has synchronised the clock. This blocks.
pub(crate) fn ask_daemon() -> bool {
    let from_kernel = if has_system_call_filter() {
        ask_kernel_in_child()
    } else {
        ask_kernel()
    };
    from_kernel.or_else(ask_programs).unwrap_or(false)
}

fn has_system_call_filter() -> bool {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    !status.lines().any(|line| line == "Seccomp:\t0")
}

/// Whether the clock is synchronised; `None` if the call is refused.
#[expect(unsafe_code, reason = "nix does not wrap adjtimex")]
fn ask_kernel() -> Option<bool> {
    // SAFETY: zero is valid for every field, and with no modes set the call changes nothing but the structure.
    unsafe {
        let mut state: libc::timex = std::mem::zeroed();
        (libc::adjtimex(&mut state) >= 0).then_some(state.maxerror < UNSYNCHRONISED_ERROR_US)
    }
}

#[expect(unsafe_code, reason = "only a child can survive a filter")]
fn ask_kernel_in_child() -> Option<bool> {
    // SAFETY: the child makes three system calls, and neither allocates nor takes a lock.
    let child = unsafe {
        match fork().ok()? {
            ForkResult::Parent { child } => child,
            ForkResult::Child => {
                // If the filter kills the child, that is no crash worth a core dump.
                let _ = nix::sys::prctl::set_dumpable(false);
                libc::_exit(ask_kernel().map_or(2, i32::from))
            }
        }
    };
    match waitpid(child, None).ok()? {
        WaitStatus::Exited(_, code @ (0 | 1)) => Some(code == 1),
        _ => None,
    }
}

/// Asks the time daemons' own tools, for units that forbid `adjtimex`. D-Bus refuses a dynamic user, so `timedatectl` may fail too.
fn ask_programs() -> Option<bool> {
    output_of("timedatectl", &["show", "--property=NTPSynchronized"])
        .map(|text| text.trim() == "NTPSynchronized=yes")
        .or_else(|| output_of("chronyc", &["-c", "tracking"]).map(|text| is_tracking(&text)))
}

fn is_marked(root: &Path, wall_s: u64) -> bool {
    fs::metadata(root.join(MARKER))
        .is_ok_and(|marker| marker.mtime().abs_diff(wall_s as i64) <= MARKER_LASTS_S)
}

/// The smallest difference between a hardware clock and `wall_s`. A hardware clock without a battery starts from zero after a power cut,
/// and is ignored. The system clock may have been restored from a file, even if that overwrote the correct time.
fn nearest_hardware_clock(root: &Path, wall_s: u64, zone: fn() -> TimeZone) -> Option<i64> {
    let clocks = fs::read_dir(root.join("sys/class/rtc")).ok()?.flatten();
    let shown = clocks.filter_map(|clock| {
        let text = fs::read_to_string(clock.path().join("since_epoch")).ok()?;
        text.trim().parse::<u64>().ok()
    });
    let adjtime = fs::read_to_string(root.join("etc/adjtime")).unwrap_or_default();
    let mut expected_s = wall_s as i64;
    if adjtime.lines().nth(2) == Some("LOCAL") {
        let now = jiff::Timestamp::from_second(expected_s).ok()?;
        expected_s += i64::from(zone().to_offset(now).seconds());
    }
    shown
        .filter(|shown_s| *shown_s >= PLAUSIBLE_US.start / 1_000_000)
        .map(|shown_s| shown_s as i64 - expected_s)
        .min_by_key(|ahead_s| ahead_s.abs())
}

fn is_virtual(root: &Path) -> bool {
    let has_word = |path: &str, words: &[&str]| {
        let mut text = String::new();
        // The first processor's entry is enough, and the kernel is slow to produce each one.
        _ = fs::File::open(root.join(path)).map(|file| file.take(4_096).read_to_string(&mut text));
        text.split_whitespace()
            .any(|word| words.iter().any(|known| word.starts_with(known)))
    };
    let sources = "sys/devices/system/clocksource/clocksource0/available_clocksource";
    has_word(sources, &["kvm-clock", "xen", "hyperv"])
        || has_word("proc/cpuinfo", &["hypervisor"])
        || root.join("proc/device-tree/hypervisor").exists()
}

/// Whether the output of `chronyc -c tracking` shows a synchronised clock. The reference 7F7F0101 is chrony's own clock.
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

    fn two_hours_east() -> TimeZone {
        TimeZone::fixed(jiff::tz::offset(2))
    }

    #[test]
    fn hardware_clock_shows_local_time_only_if_adjtime_says_so() {
        let ahead_s = |shown: &str, mode: &str| {
            let root = Root::with("sys/class/rtc/rtc1/since_epoch", shown);
            fs::create_dir(root.0.join("etc")).unwrap();
            fs::write(
                root.0.join("etc/adjtime"),
                format!("0.0 0 0.0\n0\n{mode}\n"),
            )
            .unwrap();
            nearest_hardware_clock(&root.0, NOW_S, two_hours_east)
        };
        assert_eq!(ahead_s("1800000002\n", "UTC"), Some(2));
        assert_eq!(ahead_s("1800007200\n", "LOCAL"), Some(0));
        // fake-hwclock has set the system clock back by the length of a power cut.
        assert_eq!(ahead_s("1800007200\n", "UTC"), Some(7_200));
        assert_eq!(ahead_s("1800010800\n", "LOCAL"), Some(3_600));
        assert_eq!(ahead_s("14\n", "UTC"), None, "it has no battery");
        assert_eq!(ahead_s("", "UTC"), None);
    }

    #[test]
    fn child_process_gets_the_same_answer_from_the_kernel() {
        assert_eq!(ask_kernel_in_child(), ask_kernel());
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
        assert!(!is_virtual(&pi.0));
        assert_eq!(nearest_hardware_clock(&pi.0, NOW_S, two_hours_east), None);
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
