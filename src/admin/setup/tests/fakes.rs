//! A box and a user in memory.

use std::collections::VecDeque;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use crate::admin::setup::dialogue::Dialogue;
use crate::admin::setup::machine::{Boxes, Devices, Key, Machine, Room, ServiceKind, UserKey};
use crate::base::device_names::OutputDevice;
use crate::base::error::AppError;
use crate::base::key::key_file::Phrases;
use crate::base::settings_text::SettingsText;
use lanradio_sys::sound::Card;

pub(super) const HDMI: &str = "plughw:CARD=vc4hdmi0,DEV=0";
pub(super) const JACK: &str = "plughw:CARD=Headphones,DEV=0";
pub(super) const DAC: &str = "plughw:CARD=DAC,DEV=0";

/// A Raspberry Pi without a screen.
pub(super) struct FakeBox {
    pub(super) file: String,
    pub(super) key: Option<Phrases>,
    /// The passphrase of each other box, or `None` if it has none. The first is at 10.0.0.1.
    pub(super) others: Vec<Option<&'static str>>,
    /// The settings file as the service has read it; `None` until it has started.
    pub(super) running_with: Option<String>,
    /// Whether the service was running when `setup` began.
    pub(super) was_in_use: bool,
    /// What the unit's own flags determine.
    pub(super) unit_fixes: Vec<String>,
    /// The name that the site holds.
    pub(super) name: Option<String>,
    pub(super) offline_rooms: Vec<String>,
    pub(super) device: Option<String>,
    pub(super) is_muted: bool,
    pub(super) can_read_music: bool,
    pub(super) music_folders: Vec<PathBuf>,
    pub(super) user_key: UserKey,
    pub(super) has_sound_server: bool,
    pub(super) kind: ServiceKind,
    pub(super) is_elevated: bool,
    /// Whether an administrator lets `setup` change the firewall.
    pub(super) has_consent: bool,
    /// Every change, in order.
    pub(super) log: Vec<String>,
}

/// A user who types these answers, and then ends the input.
pub(super) struct FakeUser {
    /// `None` without a terminal.
    pub(super) answers: Option<VecDeque<String>>,
    pub(super) screen: String,
    is_stopped: bool,
}

pub(super) fn phrases(words: &str) -> Phrases {
    Phrases {
        first: words.into(),
        second: None,
    }
}

impl FakeBox {
    /// A box that has just got the package.
    pub(super) fn fresh() -> FakeBox {
        FakeBox {
            file: String::new(),
            key: None,
            others: Vec::new(),
            running_with: None,
            was_in_use: false,
            unit_fixes: Vec::new(),
            name: None,
            offline_rooms: Vec::new(),
            device: None,
            is_muted: false,
            can_read_music: true,
            music_folders: Vec::new(),
            user_key: UserKey::Unchanged,
            has_sound_server: false,
            kind: ServiceKind::System,
            is_elevated: false,
            has_consent: true,
            log: Vec::new(),
        }
    }

    /// A box that runs with a passphrase and these settings, and plays on its headphone jack.
    pub(super) fn in_use(file: &str) -> FakeBox {
        FakeBox {
            file: file.into(),
            key: Some(phrases("the old words")),
            running_with: Some(file.into()),
            device: Some(JACK.into()),
            ..FakeBox::fresh()
        }
    }

    /// The running service's value of a setting.
    fn setting(&self, flag: &str) -> Option<String> {
        let text = self.running_with.as_ref().expect("a running service");
        SettingsText::new(text, "listen")
            .value(flag)
            .map(Into::into)
    }
}

impl Machine for FakeBox {
    fn settings_path(&self) -> &Path {
        Path::new("lanradio.conf")
    }

    fn settings(&self) -> Result<SettingsText, AppError> {
        Ok(SettingsText::new(&self.file, "listen"))
    }

    fn save_settings(&mut self, settings: &SettingsText) -> Result<(), AppError> {
        self.file = settings.to_string();
        self.log.push("settings".into());
        Ok(())
    }

    fn key(&self) -> Result<Key, AppError> {
        Ok(self.key.clone().map_or(Key::Missing, Key::Present))
    }

    fn save_key(&mut self, phrases: &Phrases) -> Result<Option<String>, AppError> {
        self.key = Some(phrases.clone());
        self.log.push("key".into());
        Ok(None)
    }

    fn find_boxes(&mut self, phrases: Option<&Phrases>) -> Result<Boxes, AppError> {
        let own = phrases.map(|phrases| phrases.first.as_str());
        let mut boxes = Boxes::default();
        for (number, other) in (1..).zip(&self.others) {
            let at = Some(IpAddr::from([10_u8, 0, 0, number]));
            if *other == own {
                boxes.matching = at;
            } else if other.is_some() {
                boxes.locked = at;
            }
        }
        Ok(boxes)
    }

    fn share_key(&mut self) -> Result<UserKey, AppError> {
        Ok(self.user_key.clone())
    }

    fn music_folders(&self) -> Vec<PathBuf> {
        self.music_folders.clone()
    }

    fn has_sound_server(&self) -> bool {
        self.has_sound_server
    }

    fn kind(&self) -> ServiceKind {
        self.kind
    }

    fn is_elevated(&self) -> bool {
        self.is_elevated
    }

    fn program(&self) -> Result<String, AppError> {
        Ok(r"C:\R&B\lanradio.exe".into())
    }

    fn open_firewall(&mut self) -> Result<(), AppError> {
        if !self.has_consent {
            return Err(AppError::Refused("cancelled".into()));
        }
        self.log.push("firewall".into());
        Ok(())
    }

    fn move_to_user_service(&mut self) -> Result<(), AppError> {
        self.kind = ServiceKind::User;
        self.running_with = Some(self.file.clone());
        self.log.push("move".into());
        Ok(())
    }

    fn was_in_use(&self) -> bool {
        self.was_in_use
    }

    fn start(&mut self) -> Result<(), AppError> {
        if self.running_with.is_none() {
            self.running_with = Some(self.file.clone());
            self.log.push("start".into());
        }
        Ok(())
    }

    fn restart(&mut self) -> Result<(), AppError> {
        self.running_with = Some(self.file.clone());
        self.log.push("restart".into());
        Ok(())
    }

    fn room(&mut self) -> Result<Room, AppError> {
        let name = self.setting("name");
        let mut fixed = self.unit_fixes.clone();
        fixed.extend(name.as_ref().map(|_| "name".into()));
        let output = self.setting("output").filter(|output| output != "default");
        fixed.extend(output.map(|_| "device".into()));
        Ok(Room {
            name: name.or(self.name.clone()).unwrap_or("raspberrypi".into()),
            speakers: 1,
            is_silent: self.is_muted,
            fixed,
        })
    }

    fn offline_rooms(&mut self) -> Result<Vec<String>, AppError> {
        Ok(self.offline_rooms.clone())
    }

    fn rename(&mut self, name: &str) -> Result<bool, AppError> {
        assert_eq!(self.setting("name"), None, "the name is locked");
        self.name = Some(name.into());
        self.log.push(format!("name {name}"));
        Ok(true)
    }

    fn devices(&mut self) -> Result<Devices, AppError> {
        let ids = ["vc4hdmi0", "Headphones", "DAC"].map(String::from);
        let cards = Vec::from_iter((0..).zip(ids).map(|(number, id)| Card { number, id }));
        let listed = [
            (DAC, "Acme USB Audio"),
            (HDMI, "vc4-hdmi-0"),
            (JACK, "bcm2835 Headphones"),
        ];
        let listed = listed.map(|(id, name)| OutputDevice::new(id, name, &cards));
        Ok(Devices {
            listed: listed.into(),
            chosen: self.device.clone(),
            failure: (self.device.as_deref() == Some(HDMI)).then(|| "it is not available".into()),
        })
    }

    fn choose_device(&mut self, id: Option<&str>) -> Result<(), AppError> {
        assert_eq!(self.setting("output"), None, "the device is locked");
        self.device = id.map(Into::into);
        Ok(())
    }

    fn play_chime(&mut self) -> Result<(), AppError> {
        match self.device.as_deref().unwrap_or("default") {
            HDMI => return Err(AppError::Refused("the room has no sound".into())),
            id => self.log.push(format!("chime {id}")),
        }
        Ok(())
    }

    fn songs_in(&mut self, folder: &Path) -> Result<Option<usize>, AppError> {
        let library = self.setting("library").unwrap_or_default();
        let is_offered = std::env::split_paths(&library).any(|offered| offered == folder);
        Ok((is_offered && self.can_read_music).then_some(12))
    }
}

impl FakeUser {
    pub(super) fn typing(answers: &[&str]) -> FakeUser {
        FakeUser {
            answers: Some(answers.iter().map(|answer| answer.to_string()).collect()),
            ..FakeUser::absent()
        }
    }

    pub(super) fn absent() -> FakeUser {
        FakeUser {
            answers: None,
            screen: String::new(),
            is_stopped: false,
        }
    }
}

impl Dialogue for FakeUser {
    fn is_attended(&self) -> bool {
        self.answers.is_some()
    }

    fn is_stopped(&self) -> bool {
        self.is_stopped
    }

    fn say(&mut self, text: &str) {
        self.screen += &format!("{text}\n");
    }

    fn read_line(&mut self, prompt: &str) -> Option<String> {
        self.say(prompt);
        let answers = self.answers.as_mut().expect("a question needs a terminal");
        let answer = answers.pop_front();
        self.is_stopped = answer.is_none();
        answer
    }
}
