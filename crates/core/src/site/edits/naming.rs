//! The naming of rooms. Speakers with one name form one room, so a rename can also join or replace another.

use super::{Columns, Editor, check_free};
use crate::site::document::RULES;
use crate::site::refusal::Refusal;
use crate::site::renames::Renames;
use crate::site::room_settings::{DEVICE, ROOM_SETTINGS};
use crate::site::schema::{self, checked_name, text};
use crate::site::view::{Kind, SpeakerView};
use lanradio_wire::directory::is_same_name;

impl Editor<'_> {
    pub(super) fn rename(&mut self, room: &str, name: Option<&str>) -> Result<(), Refusal> {
        let name = name.map(checked_name).transpose()?;
        let joined = name.and_then(|name| {
            let mut others = self.view.rooms.iter().map(|room| room.main());
            others.find(|other| other.info.is_named && is_same_name(&other.name, name))
        });
        let speakers = self.view.find(room)?;
        self.keep_station(self.view.find_room(room)?, &speakers);
        let do_rules_follow = self.record_rename(&speakers, name);
        let is_single = speakers.len() == 1;
        let mut merged = None;
        for &speaker in &speakers {
            check_free(speaker, speaker.info.fixed.name, "--name")?;
            let mut columns = vec![(schema::NAME, name.map(text))];
            let is_new = |name: &&str| {
                speaker
                    .chosen_name()
                    .is_none_or(|own| !is_same_name(own, name))
            };
            if is_single
                && let Some(old) = name
                    .filter(is_new)
                    .and_then(|name| self.predecessor(speaker, name))
            {
                let inherited = self.without_own_settings(speaker, self.inheritance(old));
                let mut sentences = describe_succession(speaker, old, &inherited);
                if do_rules_follow && !self.document.rows(RULES).is_empty() {
                    sentences += &format!(
                        " Any rules of the timetable for “{}” then apply to “{}”.",
                        speaker.name, old.name
                    );
                }
                self.effect.side_effects.push(sentences);
                columns.extend(inherited);
                self.succeed(speaker, old, columns);
                return Ok(());
            }
            // The speaker takes the station of the room that it joins. Otherwise it keeps that of its old room.
            let station = self.chosen_station(joined.unwrap_or(speaker));
            let joins = joined.is_some_and(|other| !is_same_name(&other.name, &speaker.name));
            if joins || !speaker.info.fixed.station && !self.has_station(speaker, &station) {
                columns.extend(station.columns());
            }
            self.set(speaker, columns);
            merged = merged.or(joined.filter(|_| joins).map(|other| (speaker, other)));
        }
        if let Some((speaker, other)) = merged {
            let namesakes = self.view.speakers();
            let namesakes =
                namesakes.filter(|one| one.info.is_named && is_same_name(&one.name, &other.name));
            self.share_volume(&Vec::from_iter(namesakes.chain(speakers)));
            self.effect.side_effects.push(format!(
                "“{}” and “{}” become one room, like a stereo pair. They then play the same music, and each other’s bells, at the \
                lower of their volumes.",
                speaker.name, other.name
            ));
        }
        Ok(())
    }

    /// Lets the rules follow these speakers to their new name, unless another speaker keeps the old one. Returns whether they do.
    fn record_rename(&mut self, renamed: &[&SpeakerView], name: Option<&str>) -> bool {
        let Some(first) = renamed.first() else {
            return false;
        };
        let namesakes = self
            .view
            .speakers()
            .filter(|other| is_same_name(&other.name, &first.name));
        // The beacons of a speaker that is cut off do not show its latest rename.
        let old = self.row(first).chosen_name().unwrap_or(&first.name);
        // A visitor's name ends with its process, so it is not worth storing for a site without rules.
        let matters = first.kind == Kind::Resident || self.document.table_digest(RULES) != 0;
        // Without a name, the room is called after its host, which only its own computer knows.
        let new = name.map_or_else(|| first.info.id.to_string(), Into::into);
        let do_rules_follow = matters && namesakes.count() == renamed.len() && new != old;
        if do_rules_follow {
            self.effect
                .changes
                .push(Renames::of_rooms(self.document).record(old, &new));
        }
        do_rules_follow
    }
}

/// What `speaker` takes over from `old` when it gets the `inherited` columns, and what it keeps. Its own flags beat any column.
fn describe_succession(speaker: &SpeakerView, old: &SpeakerView, inherited: &Columns) -> String {
    let percent = old.info.volume.percent.min(speaker.info.max_volume);
    let muted = if old.info.volume.is_muted {
        ", muted"
    } else {
        ""
    };
    let volume = format!("volume ({percent} %{muted})");
    let settings = ROOM_SETTINGS.iter().filter(|setting| ***setting != DEVICE);
    let settings = settings.map(|setting| {
        let is_inherited = inherited
            .iter()
            .any(|(column, _)| *column == setting.column);
        (
            setting.name(),
            is_inherited && speaker.fixed.get(setting).is_none(),
        )
    });
    let mut taken = vec![volume.as_str()];
    let mut kept = Vec::new();
    for (name, is_taken) in settings.chain([("station", !speaker.info.fixed.station)]) {
        if is_taken {
            taken.push(name);
        } else {
            kept.push(name);
        }
    }
    taken.push("Home Assistant player");
    kept.push("sound device");
    format!(
        "This computer replaces the offline one of “{}”, which leaves the list. It takes over the {}. It keeps its own {}.",
        old.name,
        in_words(&taken),
        in_words(&kept)
    )
}

/// A list such as "delay, bass and treble".
fn in_words(items: &[&str]) -> String {
    match items {
        [others @ .., last] if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => items.concat(),
    }
}
