//! Control of the packaged services through `systemctl`.

use std::io;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::base::error::AppError;
use lanradio_sys::process::{Child, Limits};
use lanradio_sys::system::users::SudoUser;

/// The service that makes a box a room.
const LISTENER: &str = "lanradio-listen.service";
/// The services that send a folder, which get the same passphrase.
const SENDERS: &str = "lanradio-send@*.service";
/// The AirPlay service, which gets it too. Unlike a name, a pattern causes no error if the unit is not installed.
const AIRPLAY: &str = "lanradio-airplay*.service";

/// A restart may take 20 s to hand the music over, and 10 s to mount the folders.
const TIMEOUT: Duration = Duration::from_secs(90);
const LIMITS: Limits = Limits {
    memory_bytes: 256 << 20,
    cpu: None,
};

/// Checks that systemd runs, and knows the service. Systems without systemd, such as Windows and macOS, have no `systemctl`.
///
/// # Errors
/// If the service cannot be started here.
pub(super) fn check_unit() -> Result<(), AppError> {
    // In a chroot, systemctl succeeds without an answer.
    let state = Manager::System.property("LoadState").unwrap_or_default();
    let why = match state.as_str() {
        "loaded" => return Ok(()),
        "" => "setup cannot reach systemd: it needs Linux with systemd, and sudo. On other computers, start a room with `lanradio listen --resident`".into(),
        "not-found" => format!(
            "{LISTENER} is not installed; install the package with `sudo apt install ./lanradio_*.deb`, or start a room with `lanradio listen --resident`"
        ),
        "masked" => format!("{LISTENER} is masked; run `sudo systemctl unmask {LISTENER}` first"),
        state => format!("systemd cannot load {LISTENER} ({state}); `systemctl status {LISTENER}` shows why"),
    };
    Err(AppError::Refused(why))
}

/// Restarts those of the system's services that are running.
pub(super) fn restart_running() -> Result<(), AppError> {
    Manager::System
        .systemctl(&["try-restart", LISTENER, SENDERS, AIRPLAY])
        .map(drop)
}

/// The instance of systemd that runs the service.
#[derive(Clone, Debug)]
pub(super) enum Manager {
    System,
    User(SudoUser),
}

impl Manager {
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

    /// What follows `systemctl` or `journalctl` in a command for this instance.
    pub(super) fn flag(&self) -> &'static str {
        match self {
            Manager::System => "",
            Manager::User(_) => " --user",
        }
    }

    fn property(&self, name: &str) -> Result<String, AppError> {
        self.systemctl(&["show", "--value", "--property", name, LISTENER])
    }

    /// Runs `systemctl`, and returns its output.
    fn systemctl(&self, words: &[&str]) -> Result<String, AppError> {
        let mut command = Command::new("systemctl");
        if let Manager::User(user) = self {
            user.run_in_session(command.arg("--user"));
        }
        let flag = self.flag();
        run(command, words).map_err(|error| {
            AppError::Refused(format!(
                "`systemctl{flag} {}` has failed: {error}; see `systemctl{flag} status {LISTENER}`",
                words.join(" ")
            ))
        })
    }
}

/// The child is detached from the terminal, so Ctrl-C cannot end it halfway. Its few lines fit into the pipes.
fn run(mut command: Command, words: &[&str]) -> io::Result<String> {
    command.args(words).stdin(Stdio::null());
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = Child::spawn(command, LIMITS)?;
    let (output, errors) = child.take_outputs().ok_or(io::ErrorKind::BrokenPipe)?;
    let status = child.wait(TIMEOUT)?.ok_or(io::ErrorKind::TimedOut)?;
    if status.success() {
        Ok(io::read_to_string(output)?.trim().into())
    } else {
        Err(io::Error::other(io::read_to_string(errors)?.trim()))
    }
}
