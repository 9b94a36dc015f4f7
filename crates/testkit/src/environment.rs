//! What tests need from the machine, and how their processes are isolated from its settings.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, LazyLock, Once};

use signal_hook::consts::SIGHUP;

/// The absolute path of the program under test: `LANRADIO_BINARY`, or else the one that Cargo built with the test executable.
pub fn binary() -> &'static str {
    static BINARY: LazyLock<String> = LazyLock::new(|| {
        let path = match std::env::var_os("LANRADIO_BINARY") {
            Some(path) => std::path::absolute(path).unwrap(),
            None => profile_folder().join("lanradio"),
        };
        assert!(
            path.is_file(),
            "{} does not exist: run `cargo build`, or set LANRADIO_BINARY",
            path.display()
        );
        path.into_os_string().into_string().unwrap()
    });
    &BINARY
}

/// A folder in Cargo's target directory for results that are expensive to make. All test processes share it.
pub fn cache_folder() -> PathBuf {
    let folder = profile_folder().join("testkit-cache");
    fs::create_dir_all(&folder).unwrap();
    folder
}

/// The parent of the tests' folders. It is on a disk, because a resident whose state is in memory reports a problem, and `/tmp` is a
/// tmpfs on many systems.
pub(crate) fn scratch_folder() -> PathBuf {
    [std::env::temp_dir(), "/var/tmp".into()]
        .into_iter()
        .find(|folder| is_on_disk(folder))
        .expect("the tests need a temporary folder that is not in memory: set TMPDIR to one")
}

#[cfg(target_os = "linux")]
fn is_on_disk(folder: &Path) -> bool {
    use nix::sys::statfs::{TMPFS_MAGIC, statfs};
    // A ramfs has no blocks.
    statfs(folder).is_ok_and(|found| found.filesystem_type() != TMPFS_MAGIC && found.blocks() > 0)
}

#[cfg(not(target_os = "linux"))]
fn is_on_disk(folder: &Path) -> bool {
    folder.is_dir()
}

/// `target/debug` or its equivalent. Test executables are in its subfolder `build/PACKAGE/HASH/out`.
fn profile_folder() -> PathBuf {
    let executable = std::env::current_exe().unwrap();
    executable.ancestors().nth(5).unwrap().into()
}

/// Panics unless `program` is on the `PATH`, naming the Debian package that provides it.
#[track_caller]
pub fn require(program: &str) {
    let path = std::env::var_os("PATH").unwrap_or_default();
    assert!(
        std::env::split_paths(&path).any(|folder| folder.join(program).is_file()),
        "this test needs `{program}`, which is not on the PATH: install it (on Debian: apt install {})",
        debian_package(program)
    );
}

fn debian_package(program: &str) -> &str {
    match program {
        "aplay" | "arecord" => "alsa-utils",
        "avahi-browse" | "avahi-resolve" => "avahi-utils",
        "bridge" | "ip" | "ss" | "tc" => "iproute2",
        "cc" => "gcc",
        "chromedriver" => "chromium-driver",
        "cvlc" | "vlc" => "vlc-bin vlc-plugin-base",
        "ffplay" | "ffprobe" => "ffmpeg",
        "gst-inspect-1.0" | "gst-launch-1.0" => {
            "gstreamer1.0-tools gstreamer1.0-plugins-base gstreamer1.0-plugins-good"
        }
        "nft" => "nftables",
        "nsenter" | "prlimit" | "setpriv" | "unshare" => "util-linux",
        "pacat" | "pactl" | "paplay" | "parec" => "pulseaudio-utils",
        "promtool" => "prometheus",
        "zbarimg" => "zbar-tools",
        _ if program.starts_with("qemu-") => "qemu-user",
        _ => program,
    }
}

/// Panics unless the test runs as root. `purpose` completes "this test needs root for ...".
#[track_caller]
pub fn require_root(purpose: &str) {
    assert!(
        nix::unistd::geteuid().is_root(),
        "this test needs root for {purpose}: run `make test-lan` as root"
    );
}

/// Runs a tool to its end. Panics with its standard error if it fails.
#[track_caller]
pub fn run(command: &mut Command) -> Output {
    let output = match command.output() {
        Ok(output) => output,
        Err(error) => panic!("cannot start {command:?}: {error}"),
    };
    assert!(
        output.status.success(),
        "{command:?}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    output
}

/// Keeps the tester's settings and files away from `command`, and confines lanradio to `interface`.
///
/// The command gets an empty home directory of its own, so that it remembers no volume from another process. Its settings and key file
/// are in `folder`, which all processes of a test share. Loudness levelling is off, because tests compare what is heard with the file.
pub fn isolate(command: &mut Command, folder: &Path, interface: &str) {
    // A child inherits an ignored SIGHUP (`nohup make test`), but not a handled one.
    static HANDLE_HANGUP: Once = Once::new();
    HANDLE_HANGUP.call_once(|| drop(signal_hook::flag::register(SIGHUP, Arc::default())));

    static HOMES: AtomicU32 = AtomicU32::new(0);
    let home = folder.join(format!(".homes/{}", HOMES.fetch_add(1, Ordering::Relaxed)));
    fs::create_dir_all(&home).unwrap();

    const PREFIXES: [&str; 11] = [
        "LANRADIO_",
        "RUST_LOG",
        "NO_COLOR",
        "CLICOLOR",
        "STATE_DIRECTORY",
        "XDG_CACHE_HOME",
        "XDG_DATA_HOME",
        "XDG_STATE_HOME",
        // These lead to the sound server of whoever runs the tests.
        "XDG_RUNTIME_DIR",
        "PULSE_",
        "PIPEWIRE_",
    ];
    for (variable, _) in std::env::vars_os() {
        let name = variable.to_string_lossy();
        if PREFIXES.iter().any(|prefix| name.starts_with(prefix)) {
            command.env_remove(&variable);
        }
    }
    command
        .env("HOME", home)
        .env("XDG_CONFIG_HOME", folder)
        // In an empty home, GStreamer would scan all its plugins at every start.
        .env("GST_REGISTRY", cache_folder().join("gstreamer.bin"))
        .env("LANRADIO_INTERFACE", interface)
        .env("LANRADIO_NO_LOUDNESS", "1")
        .stdin(Stdio::null());
}

/// Removes a test's folder, unless `LANRADIO_KEEP` is set.
pub(crate) fn remove_folder(folder: &Path) {
    if std::env::var_os("LANRADIO_KEEP").is_some() {
        eprintln!("kept {}", folder.display());
    } else {
        let _ = fs::remove_dir_all(folder);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "apt install qemu-user")]
    fn missing_program_fails_with_its_package() {
        require("sh");
        require("qemu-nonexistent");
    }
}
