//! The site's part in the speakers' overrides: it ends those that an occasion ends, and knows which speakers sleep.

use super::Site;
use super::schema::{self, Occasion, Override, Row, Sleep};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Presence, SpeakerId};

/// The speakers that are tuned to a station and running.
#[derive(Debug, Default)]
pub struct Hearers {
    /// One of them plays the station's music, or is still fading out.
    pub has_awake: bool,
    /// Those that are silent.
    pub asleep: Vec<SpeakerId>,
}

impl Site {
    /// Ends the overrides that this occasion ends, by amendments. Every node writes the same version, and it loses to any later edit.
    pub fn end_overrides(&mut self, occasion: Occasion<'_>) {
        let moves = schema::temporary_moves(&self.document);
        let moves = moves.filter_map(|away| Some((away.ending(occasion)?, away.key)));
        let mut changes = Vec::from_iter(moves.map(|(home, key)| (key, Some(home))));
        if let Occasion::Started(station) = occasion {
            let woken = self.sleep_on(station).filter_map(|(row, sleep)| {
                let key = row.key(schema::SLEEP)?;
                Override::Sleep(sleep).ends_at(occasion).then_some(key)
            });
            changes.extend(woken.map(|key| (key, None)));
        }
        if !changes.is_empty() {
            self.amend(changes);
        }
    }

    /// Whether a running speaker on this station plays its music, and is not falling asleep.
    pub fn has_awake_room(&self, station: &str) -> bool {
        self.sleep_on(station).any(|(_, sleep)| !sleep.is_asleep())
    }

    /// The speakers on this station.
    pub fn hearers(&self, station: &str) -> Hearers {
        let mut hearers = Hearers::default();
        for (row, sleep) in self.sleep_on(station) {
            match sleep {
                Sleep::Asleep => hearers.asleep.push(row.id()),
                _ => hearers.has_awake = true,
            }
        }
        hearers
    }

    /// The row and the sleep of each running speaker on this station.
    fn sleep_on(&self, station: &str) -> impl Iterator<Item = (Row<'_>, Sleep)> {
        let others = self.neighbours().map(|node| (node.process, &node.presence));
        let nodes = others.chain([(self.process, &self.presence)]);
        let is_here = move |node: &Presence| {
            let own = node.station.as_deref();
            own.is_some_and(|own| is_same_name(own, station))
        };
        nodes
            .filter(move |(_, node)| is_here(node))
            .filter_map(|(process, node)| {
                let row = Row::of_running(&self.document, process, node)?;
                let sleep = row.sleep(Some(process));
                Some((row, sleep))
            })
    }
}
