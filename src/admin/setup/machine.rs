//! The box as the steps of `setup` see it: its files, its service, and the other boxes on its network.

use std::net::IpAddr;
use std::path::{Path, PathBuf};

use crate::base::device_names::OutputDevice;
use crate::base::error::AppError;
use crate::base::key::key_file::Phrases;
use crate::base::settings_text::SettingsText;

/// The operations on a box. Those from [`Machine::room`] on ask the running service.
pub(super) trait Machine {
    /// The path of the service's settings file.
    fn settings_path(&self) -> &Path;
    /// That file, as the service reads it.
    fn settings(&self) -> Result<SettingsText, AppError>;
    /// Replaces that file. The service reads it at its next start.
    fn save_settings(&mut self, settings: &SettingsText) -> Result<(), AppError>;

    /// The service's passphrase.
    fn key(&self) -> Result<Key, AppError>;
    /// Stores the passphrase of a box whose key is [`Key::Missing`], and restarts the services that are running. Returns a note
    /// about any that has stopped instead.
    fn save_key(&mut self, phrases: &Phrases) -> Result<Option<String>, AppError>;
    /// Gives the user behind sudo a copy of the passphrase, unless that user has a key file.
    fn share_key(&mut self) -> Result<UserKey, AppError>;
    /// Looks for lanradio on other computers, with this passphrase or without one.
    fn find_boxes(&mut self, phrases: Option<&Phrases>) -> Result<Boxes, AppError>;

    /// The folders in the usual places that have music.
    fn music_folders(&self) -> Vec<PathBuf>;

    /// Whether the user behind sudo runs a sound server.
    fn has_sound_server(&self) -> bool;
    /// What runs the service.
    fn kind(&self) -> ServiceKind;
    /// Replaces the system service with the user service, which continues its room on the default device.
    fn move_to_user_service(&mut self) -> Result<(), AppError>;

    /// Whether `setup` runs with an administrator's rights.
    fn is_elevated(&self) -> bool;
    /// The path of this program.
    fn program(&self) -> Result<String, AppError>;
    /// Lets this program through the firewall of Windows, which asks for an administrator's consent if necessary.
    fn open_firewall(&mut self) -> Result<(), AppError>;

    /// Whether the service was enabled before this run. Such a box has made its choices, even where they are the defaults.
    fn was_in_use(&self) -> bool;
    /// Enables the service, makes sure that it runs, and waits until it answers.
    fn start(&mut self) -> Result<(), AppError>;
    /// Restarts the service, and waits until it answers. If no other box runs, the site loses a time that was set by hand.
    fn restart(&mut self) -> Result<(), AppError>;

    /// The room of the service's own speaker.
    fn room(&mut self) -> Result<Room, AppError>;
    /// The names that exactly one offline resident has. A speaker that gets such a name replaces that resident.
    fn offline_rooms(&mut self) -> Result<Vec<String>, AppError>;
    /// Names that speaker, and returns whether a disk has confirmed the name.
    fn rename(&mut self, name: &str) -> Result<bool, AppError>;
    /// The sound devices that the service can choose from.
    fn devices(&mut self) -> Result<Devices, AppError>;
    /// Chooses a device by its id; `None` is the default device.
    fn choose_device(&mut self, id: Option<&str>) -> Result<(), AppError>;
    /// Plays a chime on the chosen device.
    fn play_chime(&mut self) -> Result<(), AppError>;
    /// The number of songs that the service has found in a folder so far; `None` if it offers no such folder, or can read no music there.
    fn songs_in(&mut self, folder: &Path) -> Result<Option<usize>, AppError>;
}

/// What runs a box's service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ServiceKind {
    /// The system's systemd.
    System,
    /// The systemd of the user behind sudo.
    User,
    /// The Task Scheduler of Windows, for the user who is logged on.
    Task,
}

impl ServiceKind {
    /// How a command in a message begins, so that it gets the service's passphrase and settings.
    pub(super) fn lanradio(self) -> &'static str {
        match self {
            ServiceKind::System | ServiceKind::User => "sudo lanradio",
            ServiceKind::Task => "lanradio",
        }
    }
}

/// The state of a box's passphrase.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Key {
    Missing,
    Present(Phrases),
    /// The setting `no-key` makes the service run without one.
    Ignored,
}

/// The state of the passphrase of the user behind sudo.
#[derive(Clone, Debug)]
pub(super) enum UserKey {
    /// It is the same as the service's, or there is no such user.
    Unchanged,
    /// It has just been copied to this file.
    Copied(PathBuf),
    /// It is not the service's. The text has the reason and a remedy.
    Unusable(String),
}

/// The other computers that have answered a search.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Boxes {
    /// One whose passphrase is that of the search. If the search had none, this computer has none either.
    pub(super) matching: Option<IpAddr>,
    /// One that has a passphrase which the search lacked.
    pub(super) locked: Option<IpAddr>,
}

/// The room that a box's speaker belongs to.
#[derive(Clone, Debug)]
pub(super) struct Room {
    pub(super) name: String,
    /// How many speakers it has, including this one.
    pub(super) speakers: usize,
    /// Whether this speaker is muted, or at volume 0.
    pub(super) is_silent: bool,
    /// The settings of this speaker that its own flags determine, as the site's report names them.
    pub(super) fixed: Vec<String>,
}

/// The sound devices of a box.
#[derive(Clone, Debug)]
pub(super) struct Devices {
    /// In the order in which they are worth trying: added cards, built-in ones, and then aliases.
    pub(super) listed: Vec<OutputDevice>,
    /// The id of the one that was chosen; `None` if the default device is used.
    pub(super) chosen: Option<String>,
    /// Why that device cannot be opened, if the service knows.
    pub(super) failure: Option<String>,
}
