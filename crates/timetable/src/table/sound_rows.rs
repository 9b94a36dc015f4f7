//! The rows of the stored sounds, and the resolution of clashes between their names.
//!
//! The two sides of a partition may each have added a different `message.wav`. The earlier one keeps that name, and the later one is
//! numbered as an upload would be. A rule stores its sound's row beside the name, so it keeps ringing the right sound.

use std::collections::BTreeMap;

use super::{SOUNDS, Sound, read_sound};
use crate::rule::{MAX_SOUND_NAME_BYTES, Rule, RuleId};
use lanradio_core::site::Document;
use lanradio_wire::clip;
use lanradio_wire::directory::is_same_name;

/// The longest extension, including its dot, that a name keeps when it is numbered or shortened.
const MAX_EXTENSION_BYTES: usize = 6;

/// The sounds by row. Several rows have the same name only if they have the same contents.
#[derive(Debug, Default)]
pub(crate) struct SoundRows {
    sounds: BTreeMap<u32, Sound>,
    /// The rows whose effective name differs from the stored one.
    renamed: Vec<u32>,
}

impl SoundRows {
    pub(crate) fn of(document: &Document) -> SoundRows {
        let stored = SOUNDS.texts(document).into_iter();
        let stored = stored.filter_map(|(row, text)| Some((row, read_sound(text)?)));
        let mut rows = SoundRows::default();
        let mut clashing = Vec::new();
        for (row, sound) in stored {
            if rows.is_free(&sound.name, &sound) {
                rows.sounds.insert(row, sound);
            } else {
                clashing.push((row, sound));
            }
        }
        for (row, mut sound) in clashing {
            let mut names = (2..).map(|number| numbered(&sound.name, number));
            let name = names.find(|name| rows.is_free(name, &sound));
            sound.name = name.unwrap_or_default();
            rows.sounds.insert(row, sound);
            rows.renamed.push(row);
        }
        rows
    }

    /// Serialises a rule for the document.
    pub(crate) fn write_rule(&self, rule: &Rule) -> String {
        rule.to_stored(rule.sound().and_then(|name| self.named(name).next()))
    }

    /// Parses a stored rule, and gives its sound the effective name.
    pub(crate) fn read_rule(&self, id: RuleId, text: &str) -> Option<Rule> {
        Rule::from_stored(id, text, |row| Some(self.get(row)?.name.clone()))
    }

    fn get(&self, row: u32) -> Option<&Sound> {
        self.sounds.get(&row)
    }

    /// The rows of the sound with this name.
    pub(crate) fn named<'a>(&'a self, name: &'a str) -> impl Iterator<Item = u32> + 'a {
        let named = self
            .sounds
            .iter()
            .filter(|(_, sound)| is_same_name(&sound.name, name));
        named.map(|(row, _)| *row)
    }

    /// The sounds that were numbered, each with its row.
    pub(crate) fn renamed(&self) -> impl Iterator<Item = (u32, &Sound)> {
        self.renamed
            .iter()
            .filter_map(|row| Some((*row, self.get(*row)?)))
    }

    /// The sounds, by name.
    pub(crate) fn into_sounds(self) -> Vec<Sound> {
        let sounds = self.sounds.into_values();
        super::latest(sounds.map(|sound| (sound.name.to_lowercase(), sound)))
    }

    fn is_free(&self, name: &str, sound: &Sound) -> bool {
        self.named(name).all(|row| self.sounds[&row].id == sound.id)
    }
}

/// Numbers a name as `bell.mp3`, `bell-2.mp3` and so on, and shortens it to fit.
pub(crate) fn numbered(name: &str, number: usize) -> String {
    let dot = name.rfind('.');
    let dot = dot.filter(|dot| *dot > 0 && name.len() - dot <= MAX_EXTENSION_BYTES);
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    let ending = match number {
        1 => extension.to_owned(),
        _ => format!("-{number}{extension}"),
    };
    let stem = clip(stem, MAX_SOUND_NAME_BYTES - ending.len());
    format!("{stem}{ending}").trim().to_owned()
}
