//! Advice for Linux and macOS.

/// How to run a command with the rights to the system's files, after "run it".
pub const AS_ADMINISTRATOR: &str = "with sudo";
/// The command that shows the passphrase of a computer that has been set up.
pub const SHOW_PASSPHRASE: &str = "sudo lanradio key show";
/// How to stop the resident that `lanradio setup` has installed, after "with".
pub const STOP_RESIDENT: &str = "sudo systemctl stop \"lanradio*\"";
/// The settings file of a computer that has been set up.
pub const SETTINGS_FILE: &str = "/etc/lanradio.conf";
/// Where a resident keeps its files.
pub const STATE_FOLDERS: &str =
    "/var/lib/private/lanradio, or ~/.local/state/lanradio without the service";
/// The likely reason why a thread cannot be started.
pub const NO_THREAD: &str = "too many processes? see `ulimit -u`";
/// The remedy for a clock that has not been set.
pub const WRONG_CLOCK: &str = "set the clock, or turn on network time (timedatectl set-ntp true)";
/// The remedy for a multicast group that cannot be joined.
pub const NO_MEMBERSHIP: &str = "try another --interface or --group; if the error is \"No buffer space available\", raise net.ipv4.igmp_max_memberships with sysctl";
/// The remedy for a network in which no IGMP querier was found.
pub const NO_QUERIER: &str = "if multicast stops after a few minutes, check with `sudo -E lanradio doctor --duration 130s`, and turn on the router's IGMP querier";

/// The remedy for receive buffers that are smaller than the size that was asked for.
pub fn small_buffers(bytes: usize) -> String {
    format!("on Linux: sudo sysctl net.core.rmem_max={bytes}")
}
