//! The real box: its files in `/etc`, its systemd, and its network.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::boxes::{self, NoConsole, open_session};
use super::machine::{Boxes, Devices, Key, Machine, Room};
use super::service::Service;
use super::systemd;
use crate::atomic_file;
use crate::error::AppError;
use crate::key::key_file::{self, KeyError, Phrases};
use crate::key::passphrase::Passphrase;
use crate::network::session::CommonConfig;
use crate::network::target::Target;
use crate::settings_text::SettingsText;
use crate::station::commands::page_address;
use lanradio_media::text::as_text;

/// A running service that has not answered by now was started with other settings, or another passphrase.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);
/// How long a restarted service is waited for.
const STARTS_WITHIN: Duration = Duration::from_secs(40);

/// What the system's settings make of the service.
pub(crate) struct ServiceConfig {
    pub(crate) network: CommonConfig,
    pub(crate) key: KeySource,
    pub(crate) settings_path: PathBuf,
}

/// Where the service gets its passphrase.
pub(crate) enum KeySource {
    /// From the system's key file, if that exists.
    System(PathBuf),
    /// From the file that `key-file` names, which is the user's to provide.
    Setting(PathBuf),
    /// Nowhere, because of `no-key`.
    Ignored,
}

/// This computer.
pub(super) struct Computer {
    config: ServiceConfig,
    was_in_use: bool,
    /// `None` until the service has answered, and while it restarts.
    service: Option<Service>,
}

impl Computer {
    /// # Errors
    /// If systemd does not answer.
    pub(super) fn new(config: ServiceConfig) -> Result<Computer, AppError> {
        Ok(Computer {
            config,
            was_in_use: systemd::is_enabled()?,
            service: None,
        })
    }

    /// The web page's address, with its password if there is one; `None` after Ctrl-C.
    ///
    /// # Errors
    /// If there is no page, as with `page = off`.
    pub(super) fn page_address(&self) -> Result<Option<String>, AppError> {
        page_address::find(&self.config.network, &self.own_target()?, &mut NoConsole)
    }

    fn own_target(&self) -> Result<Target, AppError> {
        match self.key()? {
            Key::Present(phrases) => target(Some(&phrases)),
            Key::Missing | Key::Ignored => target(None),
        }
    }

    fn find_service(&self, timeout: Duration) -> Result<Option<Service>, AppError> {
        Service::find(&self.config.network, &self.own_target()?, timeout)
    }

    fn service(&mut self) -> Result<&mut Service, AppError> {
        self.service.as_mut().ok_or_else(|| {
            AppError::Refused(
                "the service does not answer, or cannot write to its disk; `journalctl -u lanradio-listen` shows why".into(),
            )
        })
    }
}

impl Machine for Computer {
    fn settings_path(&self) -> &Path {
        &self.config.settings_path
    }

    fn settings(&self) -> Result<SettingsText, AppError> {
        let bytes = match fs::read(self.settings_path()) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            read => read.map_err(|error| file_error("read", self.settings_path(), &error))?,
        };
        Ok(SettingsText::new(&as_text(&bytes), "listen"))
    }

    fn save_settings(&mut self, settings: &SettingsText) -> Result<(), AppError> {
        atomic_file::replace_shared(self.settings_path(), settings.to_string().as_bytes())
            .map_err(|error| file_error("write", self.settings_path(), &error))
    }

    fn key(&self) -> Result<Key, AppError> {
        Ok(match &self.config.key {
            KeySource::Ignored => Key::Ignored,
            // A dangling link is an error, not a missing passphrase.
            KeySource::System(path) if path.symlink_metadata().is_err() => Key::Missing,
            KeySource::System(path) | KeySource::Setting(path) => {
                Key::Present(key_file::read(path)?)
            }
        })
    }

    fn save_key(&mut self, phrases: &Phrases) -> Result<(), AppError> {
        if let KeySource::System(path) = &self.config.key {
            // The error's own remedy, another key file, would not reach the service.
            key_file::write(path, phrases).map_err(|error| match error {
                KeyError::Write(path, error) => file_error("write", &path, &error),
                error => error.into(),
            })?;
        }
        systemd::restart_running()
    }

    fn find_boxes(&mut self, phrases: Option<&Phrases>) -> Result<Boxes, AppError> {
        open_session(&self.config.network, &target(phrases)?).map(boxes::find)
    }

    fn was_in_use(&self) -> bool {
        self.was_in_use
    }

    fn start(&mut self) -> Result<(), AppError> {
        systemd::enable()?;
        self.service = self.find_service(ANSWERS_WITHIN)?;
        if self.service.is_some() {
            return Ok(());
        }
        self.restart()
    }

    fn restart(&mut self) -> Result<(), AppError> {
        self.service = None;
        systemd::restart()?;
        self.service = self.find_service(STARTS_WITHIN)?;
        self.service().map(drop)
    }

    fn room(&mut self) -> Result<Room, AppError> {
        self.service()?.room()
    }

    fn rename(&mut self, name: &str) -> Result<bool, AppError> {
        self.service()?.rename(name)
    }

    fn devices(&mut self) -> Result<Devices, AppError> {
        self.service()?.devices()
    }

    fn choose_device(&mut self, id: Option<&str>) -> Result<(), AppError> {
        self.service()?.choose_device(id)
    }

    fn play_chime(&mut self) -> Result<(), AppError> {
        self.service()?.play_chime()
    }

    fn songs_in(&mut self, folder: &Path) -> Result<Option<usize>, AppError> {
        self.service()?.songs_in(folder)
    }
}

/// The keys are not cached, because words that may be wrong must leave no trace.
fn target(phrases: Option<&Phrases>) -> Result<Target, AppError> {
    Ok(Target {
        passphrase: phrases.map(Passphrase::of).transpose()?,
        ..Target::default()
    })
}

fn file_error(action: &str, path: &Path, error: &io::Error) -> AppError {
    AppError::Files(format!(
        "cannot {action} {}: {error}; check that its disk works and is writable",
        path.display()
    ))
}
