//! The real box: its files, its service manager, and its network.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::boxes::{self, open_transport};
use super::machine::{Boxes, Devices, Key, Machine, Room, ServiceKind, UserKey};
use super::manager::Manager;
use super::service::Service;
use super::systemd::{self, Systemd};
use super::{folders, netsh, state, task};
use crate::base::atomic_file;
use crate::base::console::NoConsole;
use crate::base::error::AppError;
use crate::base::key::key_file::{self, KeyError, Phrases};
use crate::base::key::passphrase::Passphrase;
use crate::base::key::user_copy;
use crate::base::settings_text::SettingsText;
use crate::features::station::commands::page_address;
use crate::network::target::Target;
use crate::network::transport::NetworkConfig;
use lanradio_media::text::of_file;
use lanradio_sys::system::users::{SudoUser, USES_LOGON_TASK, is_root};

/// A running service that has not answered by now was started with other settings, or another passphrase.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);
/// How long a restarted service is waited for.
const STARTS_WITHIN: Duration = Duration::from_secs(40);

/// What the system's settings make of the service.
pub(crate) struct ServiceConfig {
    pub(crate) network: NetworkConfig,
    pub(crate) key: KeySource,
    pub(crate) settings_path: PathBuf,
}

/// Where the service gets its passphrase.
pub(crate) enum KeySource {
    /// From the usual key file, if that exists.
    System(PathBuf),
    /// From the file that `key-file` names, which is the user's to provide.
    Setting(PathBuf),
    /// Nowhere, because of `no-key`.
    Ignored,
}

/// This computer.
pub(super) struct Computer {
    config: ServiceConfig,
    sudo_user: Option<SudoUser>,
    manager: Manager,
    was_in_use: bool,
    /// `None` until the service has answered, and while it restarts.
    service: Option<Service>,
}

impl Computer {
    /// # Errors
    /// If systemd does not answer.
    pub(super) fn new(config: ServiceConfig) -> Result<Computer, AppError> {
        let sudo_user = SudoUser::find();
        // A user who is not logged in has no systemd to ask.
        let has_service = |user: &&SudoUser| Systemd::User(user).is_enabled().unwrap_or(false);
        let (manager, was_in_use) = if USES_LOGON_TASK {
            (Manager::Task, task::is_registered())
        } else if Systemd::System.is_enabled()? {
            (Manager::System, true)
        } else if let Some(user) = sudo_user.as_ref().filter(has_service) {
            (Manager::User(user.clone()), true)
        } else {
            (Manager::System, false)
        };
        Ok(Computer {
            config,
            sudo_user,
            manager,
            was_in_use,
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
        Service::find(
            &self.manager,
            &self.config.network,
            &self.own_target()?,
            timeout,
        )
    }

    fn service(&mut self) -> Result<&mut Service, AppError> {
        self.service.as_mut().ok_or_else(|| {
            AppError::Refused(format!(
                "the service does not answer, or cannot write to its disk; {}",
                self.manager.diagnosis()
            ))
        })
    }

    /// Starts the user service with the state of the system service, unless that was out of use and the user has state already.
    fn continue_room(&mut self, user: &SudoUser) -> Result<(), AppError> {
        if self.was_in_use || self.manager.listeners().is_empty() {
            // A user service that runs beside the system's must release its folder.
            if Systemd::User(user).is_enabled()? {
                Systemd::User(user).disable()?;
            }
            state::copy_to(user)
                .map_err(|error| file_error("copy the room's state to", user.home(), &error))?;
        }
        self.start()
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
        let text = of_file(&bytes).map_err(|error| {
            let path = self.settings_path().display();
            AppError::Files(format!("cannot read {path}: {error}"))
        })?;
        Ok(SettingsText::new(&text, "listen"))
    }

    fn save_settings(&mut self, settings: &SettingsText) -> Result<(), AppError> {
        atomic_file::replace_shared(self.settings_path(), settings.to_string().as_bytes())
            .map_err(|error| file_error("write", self.settings_path(), &error))
    }

    fn key(&self) -> Result<Key, AppError> {
        Ok(match &self.config.key {
            KeySource::Ignored => Key::Ignored,
            // A dangling link is an error, not a missing passphrase.
            KeySource::System(path) if path.symlink_metadata().is_err() => match &self.manager {
                Manager::System | Manager::Task => Key::Missing,
                // A user service that was enabled by hand may have only the user's own key file.
                Manager::User(user) => user_copy::read(user)
                    .map_err(|error| file_error("read", &user_copy::path(user), &error))?
                    .map_or(Key::Missing, Key::Present),
            },
            KeySource::System(path) | KeySource::Setting(path) => {
                Key::Present(key_file::read(path)?)
            }
        })
    }

    fn save_key(&mut self, phrases: &Phrases) -> Result<Option<String>, AppError> {
        if let KeySource::System(path) = &self.config.key {
            // The error's own remedy, another key file, would not reach the service.
            key_file::write(path, phrases).map_err(|error| match error {
                KeyError::Write(path, error) => file_error("write", &path, &error),
                error => error.into(),
            })?;
        }
        match self.manager {
            // Starting the task always restarts it.
            Manager::Task => Ok(None),
            Manager::System | Manager::User(_) => systemd::restart_running(),
        }
    }

    fn share_key(&mut self) -> Result<UserKey, AppError> {
        let Some(user) = &self.sudo_user else {
            return Ok(UserKey::Unchanged);
        };
        let (path, shared) = match &self.config.key {
            KeySource::Ignored => return Ok(UserKey::Unchanged),
            KeySource::System(_) => (user_copy::path(user), copy_key(self.key()?, user)),
            // The setting applies to the user too, so a copy would not be read.
            KeySource::Setting(path) => (
                path.clone(),
                user.act(|| fs::File::open(path))
                    .map(|_| UserKey::Unchanged),
            ),
        };
        Ok(shared.unwrap_or_else(|error| {
            let path = path.display();
            UserKey::Unusable(format!(
                "{} cannot use {path}: {error}; fix that, and run setup again",
                user.name()
            ))
        }))
    }

    fn find_boxes(&mut self, phrases: Option<&Phrases>) -> Result<Boxes, AppError> {
        open_transport(&self.config.network, &target(phrases)?).map(boxes::find)
    }

    fn music_folders(&self) -> Vec<PathBuf> {
        folders::with_music(&folders::usual_places(self.sudo_user.as_ref()))
    }

    fn has_sound_server(&self) -> bool {
        self.sudo_user
            .as_ref()
            .is_some_and(SudoUser::has_sound_server)
    }

    fn kind(&self) -> ServiceKind {
        self.manager.kind()
    }

    fn move_to_user_service(&mut self) -> Result<(), AppError> {
        let Some(user) = self.sudo_user.clone() else {
            return self.start();
        };
        // A service that is not enabled may still have been started by hand.
        let stopped = Systemd::System.disable();
        if self.was_in_use {
            stopped?;
        }
        self.manager = Manager::User(user.clone());
        let systemd = Systemd::User(&user);
        let was_enabled = systemd.is_enabled().unwrap_or(false);
        if let Err(error) = self.continue_room(&user) {
            // The user's systemd may be what has failed.
            let _ = if was_enabled {
                systemd.enable()
            } else {
                systemd.disable()
            };
            if self.was_in_use {
                Systemd::System.enable()?;
            }
            return Err(error);
        }
        self.was_in_use = false;
        // A bare card would lock the desktop out. If a setting locks the device, the step for the sound reports that.
        let _ = self.choose_device(None);
        Ok(())
    }

    fn is_elevated(&self) -> bool {
        is_root()
    }

    fn program(&self) -> Result<String, AppError> {
        task::program()
    }

    fn open_firewall(&mut self) -> Result<(), AppError> {
        netsh::allow(&task::program()?).map_err(|error| AppError::Refused(error.to_string()))
    }

    fn was_in_use(&self) -> bool {
        self.was_in_use
    }

    fn start(&mut self) -> Result<(), AppError> {
        self.manager.enable()?;
        self.service = self.find_service(ANSWERS_WITHIN)?;
        if self.service.is_some() {
            return Ok(());
        }
        self.restart()
    }

    fn restart(&mut self) -> Result<(), AppError> {
        self.service = None;
        self.manager.restart()?;
        self.service = self.find_service(STARTS_WITHIN)?;
        self.service().map(drop)
    }

    fn room(&mut self) -> Result<Room, AppError> {
        self.service()?.room()
    }

    fn offline_rooms(&mut self) -> Result<Vec<String>, AppError> {
        self.service()?.offline_rooms()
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

/// Gives `user` a copy of the system's `key`, unless that would replace a file.
fn copy_key(key: Key, user: &SudoUser) -> io::Result<UserKey> {
    let path = user_copy::path(user);
    Ok(match (key, user_copy::read(user)?) {
        (Key::Present(phrases), None) => {
            user_copy::write(user, &phrases)?;
            UserKey::Copied(path)
        }
        (Key::Present(phrases), Some(own)) if phrases.first == own.first => UserKey::Unchanged,
        (_, None) => UserKey::Unchanged,
        (_, Some(_)) => UserKey::Unusable(format!(
            "{} holds a different passphrase, which setup never replaces; move that file away, and run setup again",
            path.display()
        )),
    })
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
