//! Advice for Windows.

/// How to run a command with the rights to the system's files, after "run it".
pub const AS_ADMINISTRATOR: &str = "as an administrator";
/// The command that shows the passphrase of a computer that has been set up.
pub const SHOW_PASSPHRASE: &str = "lanradio key show";
/// How to stop the resident that `lanradio setup` has installed, after "with".
pub const STOP_RESIDENT: &str = "`schtasks /change /tn lanradio /disable` and then `taskkill /f /im lanradio.exe` (`lanradio setup` starts it again)";
/// The settings file of a computer that has been set up.
pub const SETTINGS_FILE: &str = "lanradio.conf";
/// Where a resident keeps its files.
pub const STATE_FOLDERS: &str = "%LOCALAPPDATA%\\lanradio on Windows";
/// The likely reason why a thread cannot be started.
pub const NO_THREAD: &str = "too little memory? close other programs";
/// The remedy for a clock that has not been set.
pub const WRONG_CLOCK: &str =
    "set the clock, or turn on \"Set time automatically\" in the date and time settings";
/// The remedy for a multicast group that cannot be joined.
pub const NO_MEMBERSHIP: &str = "try another --interface or --group";
/// The remedy for a network in which no IGMP querier was found.
pub const NO_QUERIER: &str =
    "if multicast stops after a few minutes, turn on the router's IGMP querier";

/// The remedy for receive buffers that are smaller than the size that was asked for.
pub fn small_buffers(_bytes: usize) -> String {
    "if the music has gaps, close programs that keep this computer busy".into()
}
