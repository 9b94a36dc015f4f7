//! Control of the packaged services through `systemctl`.

use std::process::Command;

use super::tool;
use crate::base::error::AppError;
use lanradio_sys::system::users::{SudoUser, is_root};

/// The service that makes a box a room.
const LISTENER: &str = "lanradio-listen.service";
/// The services that send a folder, which get the same passphrase.
const SENDERS: &str = "lanradio-send@*.service";
/// The AirPlay service, which gets it too. Unlike a name, a pattern causes no error if the unit is not installed.
const AIRPLAY: &str = "lanradio-airplay*.service";

/// Checks that systemd runs and knows the service, and that the user is root. Systems without systemd, such as macOS, have no `systemctl`.
///
/// # Errors
/// If the service cannot be started here.
pub(super) fn check() -> Result<(), AppError> {
    // In a chroot, systemctl succeeds without an answer.
    let state = Systemd::System.property("LoadState").unwrap_or_default();
    let why = match state.as_str() {
        "loaded" if is_root() => return Ok(()),
        "loaded" => "setup needs root to start the service; run `sudo lanradio setup`".into(),
        "" => "setup cannot reach systemd: it needs Windows, or Linux with systemd and sudo. On other computers, start a room with `lanradio listen --resident`".into(),
        "not-found" => format!(
            "{LISTENER} is not installed; install the package with `sudo apt install ./lanradio_*.deb`, or start a room with `lanradio listen --resident`"
        ),
        "masked" => format!("{LISTENER} is masked; run `sudo systemctl unmask {LISTENER}` first"),
        state => format!("systemd cannot load {LISTENER} ({state}); `systemctl status {LISTENER}` shows why"),
    };
    Err(AppError::Refused(why))
}

/// Restarts those of the system's services that are running. Returns a note if the AirPlay speaker has refused to start again.
pub(super) fn restart_running() -> Result<Option<String>, AppError> {
    Systemd::System.systemctl(&["try-restart", LISTENER, SENDERS])?;
    let has_stopped = Systemd::System
        .systemctl(&["try-restart", AIRPLAY])
        .is_err();
    Ok(has_stopped.then(|| {
        format!("AirPlay has stopped, because it now needs a password of its own. `journalctl -u {AIRPLAY}` says how to set one.")
    }))
}

/// The instance of systemd that runs the service.
#[derive(Clone, Copy, Debug)]
pub(super) enum Systemd<'a> {
    System,
    User(&'a SudoUser),
}

impl Systemd<'_> {
    /// Whether the service starts at boot, or at login.
    pub(super) fn is_enabled(&self) -> Result<bool, AppError> {
        Ok(self.property("UnitFileState")? == "enabled")
    }

    /// Enables the service, and starts it unless it is running.
    pub(super) fn enable(&self) -> Result<(), AppError> {
        self.systemctl(&["enable", "--now", LISTENER]).map(drop)
    }

    /// Disables the service, and stops it.
    pub(super) fn disable(&self) -> Result<(), AppError> {
        self.systemctl(&["disable", "--now", LISTENER]).map(drop)
    }

    /// Restarts the service, and with it any helper that mounts its private folders.
    pub(super) fn restart(&self) -> Result<(), AppError> {
        self.systemctl(&["restart", LISTENER]).map(drop)
    }

    /// The command that shows the service's log.
    pub(super) fn log_command(&self) -> String {
        format!("journalctl{} -u lanradio-listen", self.flag())
    }

    /// What follows `systemctl` or `journalctl` in a command for this instance.
    fn flag(&self) -> &'static str {
        match self {
            Systemd::System => "",
            Systemd::User(_) => " --user",
        }
    }

    fn property(&self, name: &str) -> Result<String, AppError> {
        self.systemctl(&["show", "--value", "--property", name, LISTENER])
    }

    /// Runs `systemctl`, and returns its output.
    fn systemctl(&self, words: &[&str]) -> Result<String, AppError> {
        let mut command = Command::new("systemctl");
        if let Systemd::User(user) = self {
            user.run_in_session(command.arg("--user"));
        }
        let flag = self.flag();
        tool::run(command, words).map_err(|error| {
            AppError::Refused(format!(
                "`systemctl{flag} {}` has failed: {error}; see `systemctl{flag} status {LISTENER}`",
                words.join(" ")
            ))
        })
    }
}
