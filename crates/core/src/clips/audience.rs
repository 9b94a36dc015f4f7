//! The rooms that a clip is for, and the verdict on whether they played it.

use std::collections::BTreeSet;

use super::output::{Peer, Receipt};
use crate::site::{Refusal, SpeakerView, View};
use crate::wording::Wording;
use lanradio_wire::site::Channel;
use lanradio_wire::site::clip::Outcome;

/// The rooms that a clip is for, as the user names them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Address {
    /// The rooms with these names, or the speakers with these ids.
    Rooms(Vec<String>),
    /// All rooms that are not off.
    Everywhere,
}

/// The speakers that an [`Address`] stands for.
#[derive(Clone, Debug)]
pub struct Audience {
    /// The addressed speakers of each room. No speaker appears twice, and no room is empty.
    rooms: Vec<Vec<SpeakerView>>,
    /// The user named the rooms, so the clip succeeds only if all of them play it.
    is_named: bool,
}

/// Which rooms played a clip. A room counts if any of its speakers played it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The names of the rooms that played it.
    pub played: Vec<String>,
    /// The names of the rooms that did not.
    pub missed: Vec<String>,
    /// All named rooms played it; for [`Address::Everywhere`], at least one room did.
    pub is_success: bool,
}

impl Audience {
    /// Looks up the speakers.
    ///
    /// # Errors
    /// If a name matches no room, or more than one.
    pub fn of(address: &Address, view: &View) -> Result<Audience, Refusal> {
        let rooms: Vec<Vec<&SpeakerView>> = match address {
            Address::Rooms(names) => names
                .iter()
                .map(|name| view.find(name))
                .collect::<Result<_, _>>()?,
            Address::Everywhere => view
                .rooms
                .iter()
                .map(|room| {
                    room.speakers
                        .iter()
                        .filter(|speaker| speaker.station.is_some())
                        .collect()
                })
                .collect(),
        };
        let mut seen = BTreeSet::new();
        let rooms = rooms.into_iter().map(|speakers| {
            let unseen = speakers
                .into_iter()
                .filter(|speaker| seen.insert(speaker.info.id));
            unseen.cloned().collect::<Vec<_>>()
        });
        Ok(Audience {
            rooms: rooms.filter(|speakers| !speakers.is_empty()).collect(),
            is_named: matches!(address, Address::Rooms(_)),
        })
    }

    /// The running speakers that can mix a clip.
    pub fn peers(&self) -> Vec<Peer> {
        let nodes = self
            .rooms
            .iter()
            .flatten()
            .filter_map(|speaker| speaker.node);
        let peers = nodes.map(|node| match node.addr {
            Some(addr) => Peer {
                process: node.process,
                addr,
            },
            None => Peer::local(node.process),
        });
        peers.collect()
    }

    /// Whether the user has named a speaker that is offline.
    pub fn lacks_named_speaker(&self) -> bool {
        let mut speakers = self.rooms.iter().flatten();
        self.is_named && speakers.any(|speaker| !speaker.is_online())
    }

    /// A warning for each speaker that is offline, is muted, or has failed according to `receipts`.
    pub fn warnings(&self, receipts: &[Receipt]) -> Vec<Wording> {
        let speakers = self
            .rooms
            .iter()
            .flat_map(|room| room.iter().map(|speaker| (speaker, room.len())));
        let warnings = speakers.filter_map(|(speaker, count)| {
            let trouble = trouble(speaker, receipts)?;
            let which = match speaker.info.channel {
                _ if count == 1 => "",
                Channel::Left => " (left speaker)",
                Channel::Right => " (right speaker)",
                Channel::Stereo | Channel::Mono => " (one of its speakers)",
            };
            Some(trouble.map(|trouble| format!("{}{which} {trouble}", speaker.name)))
        });
        warnings.collect()
    }

    /// The names of the rooms with a speaker that can mix a clip and is not among the `failed`.
    pub fn reached(&self, failed: &[Receipt]) -> Vec<String> {
        let is_reached =
            |speaker: &SpeakerView| speaker.node.is_some() && receipt(speaker, failed).is_none();
        self.names(|room| room.iter().any(is_reached))
    }

    /// The result, from the receipts of all speakers.
    pub fn verdict(&self, receipts: &[Receipt]) -> Verdict {
        let has_played = |room: &[SpeakerView]| {
            let mut outcomes = room
                .iter()
                .filter_map(|speaker| receipt(speaker, receipts)?.outcome);
            outcomes.any(|outcome| outcome == Outcome::Played)
        };
        let played = self.names(has_played);
        let missed = self.names(|room| !has_played(room));
        Verdict {
            is_success: !played.is_empty() && (missed.is_empty() || !self.is_named),
            played,
            missed,
        }
    }

    fn names(&self, is_wanted: impl Fn(&[SpeakerView]) -> bool) -> Vec<String> {
        let rooms = self.rooms.iter().filter(|room| is_wanted(room));
        rooms.map(|room| room[0].name.clone()).collect()
    }
}

fn receipt<'a>(speaker: &SpeakerView, receipts: &'a [Receipt]) -> Option<&'a Receipt> {
    let process = speaker.node?.process;
    receipts.iter().find(|receipt| receipt.process == process)
}

fn trouble(speaker: &SpeakerView, receipts: &[Receipt]) -> Option<Wording> {
    if !speaker.is_online() {
        return Some("is offline and misses the announcement".into());
    }
    let is_silent = speaker.info.volume.is_silent();
    receipt(speaker, receipts).and_then(failure).or(is_silent
        .then(|| Wording::with_command("is muted or at volume 0", "; lanradio volume turns it up")))
}

fn failure(receipt: &Receipt) -> Option<Wording> {
    match receipt.outcome {
        None => Some(Wording::with_command(
            "does not answer; check that it is running",
            ", or run lanradio doctor",
        )),
        Some(Outcome::Incomplete) => Some(Wording::with_command(
            "did not receive the announcement in time",
            "; lanradio doctor checks the network",
        )),
        Some(Outcome::Busy) => {
            Some("is busy with other announcements; try again when they have played".into())
        }
        Some(Outcome::NoSound) => Some("has no sound; check its sound device".into()),
        Some(Outcome::Played | Outcome::Cancelled) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::site::{Kind, Room, Running};
    use lanradio_wire::NodeId;
    use lanradio_wire::room::Volume;
    use lanradio_wire::site::{Channel, Fixed, Speaker, SpeakerId};

    fn speaker(name: &str, id: u64) -> SpeakerView {
        SpeakerView {
            values: Default::default(),
            fixed: Default::default(),
            version: None,
            lacks_device: false,
            has_announcement: false,
            replaces: Vec::new(),
            name: name.into(),
            info: Speaker {
                id: SpeakerId(id),
                is_id_doubtful: false,
                is_named: name != "host",
                volume: Volume {
                    percent: 100,
                    is_muted: false,
                },
                max_volume: 100,
                delay_us: 0,
                channel: Channel::Stereo,
                fixed: Fixed::default(),
            },
            station: (name != "Off").then(String::new),
            home: None,
            is_away: false,
            is_lent: false,
            sleep: Default::default(),
            kind: Kind::Resident,
            node: (name != "Down").then_some(Running {
                process: NodeId(id),
                addr: None,
                http_port: 0,
            }),
        }
    }

    fn audience(names: &[&str]) -> Result<Audience, Refusal> {
        let singles = ["Off", "Down", "host", "host"].into_iter().zip(3..);
        let rooms = singles.map(|(name, id)| vec![speaker(name, id)]);
        let rooms = [vec![speaker("Pair", 1), speaker("Pair", 2)]]
            .into_iter()
            .chain(rooms);
        let view = View {
            rooms: rooms.map(|speakers| Room { speakers }).collect(),
            ..View::default()
        };
        let address = match names {
            [] => Address::Everywhere,
            _ => Address::Rooms(names.iter().map(|name| (*name).into()).collect()),
        };
        Audience::of(&address, &view)
    }

    fn played(id: u64) -> Receipt {
        Receipt {
            process: NodeId(id),
            outcome: Some(Outcome::Played),
        }
    }

    #[test]
    fn a_room_that_is_off_is_addressed_only_by_name_and_each_speaker_once() {
        let ids = |names| -> Vec<u64> {
            let peers = audience(names).unwrap().peers();
            peers.iter().map(|peer| peer.process.0).collect()
        };
        assert_eq!(ids(&[]), [1, 2, 5, 6]);
        assert_eq!(ids(&["off", "Pair", "pair", "Down"]), [3, 1, 2]);
    }

    #[test]
    fn only_an_offline_speaker_that_is_named_is_lacking() {
        let lacks = |names| audience(names).unwrap().lacks_named_speaker();
        assert!(lacks(&["Pair", "Down"]));
        assert!(!lacks(&["Pair", "Off"]));
        assert!(!lacks(&[]));
    }

    #[test]
    fn unknown_and_ambiguous_names_are_refused() {
        assert!(matches!(
            audience(&["Pair", "Attic"]),
            Err(Refusal::NoSuchRoom { .. })
        ));
        assert!(matches!(
            audience(&["host"]),
            Err(Refusal::Ambiguous { .. })
        ));
    }

    #[test]
    fn every_named_room_must_play_but_one_suffices_for_everywhere() {
        let is_success =
            |names, receipts: &[Receipt]| audience(names).unwrap().verdict(receipts).is_success;
        assert!(is_success(&["Pair"], &[played(2)]));
        assert!(!is_success(&["Pair", "Down"], &[played(1), played(2)]));
        assert!(is_success(&[], &[played(6)]));
        assert!(!is_success(&[], &[]));
    }

    #[test]
    fn warnings_name_offline_and_silent_speakers() {
        let silent = Receipt {
            outcome: None,
            ..played(2)
        };
        let warnings = audience(&[]).unwrap().warnings(&[played(1), silent]);
        let expected = [
            "Pair (one of its speakers) does not answer",
            "Down is offline",
        ];
        assert_eq!(warnings.len(), expected.len());
        for (warning, start) in warnings.iter().zip(expected) {
            assert!(warning.starts_with(start), "{warning}");
        }
    }

    #[test]
    fn a_muted_speaker_gets_a_warning_but_counts_as_having_played() {
        for (percent, is_muted) in [(100, true), (0, false)] {
            let mut audience = audience(&["Off"]).unwrap();
            audience.rooms[0][0].info.volume = Volume { percent, is_muted };
            for receipts in [&[][..], &[played(3)]] {
                assert_eq!(
                    audience.warnings(receipts),
                    [Wording::with_command(
                        "Off is muted or at volume 0",
                        "; lanradio volume turns it up"
                    )]
                );
            }
            assert!(audience.verdict(&[played(3)]).is_success);
        }
    }
}
