//! Hints for a listener that has not heard a station yet, for a sender that nobody hears, and for a room that starts muted.

use std::collections::BTreeSet;
use std::time::Duration;

use super::{Participant, Role, SECOND};
use crate::features::station::member::Member;
use crate::features::station::room::is_station_playing;
use crate::reporting::monitor::listener_health::audience;
use lanradio_core::site::Site;
use lanradio_sys::system::advice::argument;
use lanradio_sys::terminal::sanitize;

const COMMON_CAUSES: &str = "Common causes: a firewall that blocks UDP, guest Wi-Fi, Docker without --network host, or a second \
 network (choose one with --interface). Run lanradio doctor to find the cause";

/// How long a sender plays to nobody before it gives a hint. A waiting room reports well within this time.
const UNHEARD_HINT_AFTER_S: u8 = 3;
/// A waiting listener names the other rooms after this time, by which they have answered its first beacon.
const ROOMS_AFTER: Duration = Duration::from_secs(2);
/// It suggests what may be wrong after this time.
const ADVICE_AFTER: Duration = Duration::from_secs(10);
/// The most rooms that it names.
const MAX_NAMES: usize = 3;

/// The progress of the hints.
#[derive(Debug, Default)]
pub(super) struct Hints {
    has_said_waiting: bool,
    has_named_rooms: bool,
    has_advised: bool,
    has_checked_mute: bool,
    /// How long a sender has played to nobody. The count stops at the hint about that.
    unheard_s: u8,
}

impl Participant {
    /// Gives the hints that are due. Call it once a second.
    pub(crate) fn give_hints(&mut self, site: &Site) {
        // Until the site has settled, the room may still have its computer's name.
        if site.is_settled(self.now) && !self.is_done() {
            self.hints.report_muted(site, &mut self.member);
        }
        match self.role {
            _ if self.is_done() => {}
            Role::Send => self.hints.report_unheard(&mut self.member),
            Role::Listen { .. } if !self.has_heard && !self.is_off() => {
                let waited = self.now.since(self.started);
                self.hints.report_waiting(waited, site, &mut self.member);
            }
            _ => {}
        }
    }
}

impl Hints {
    /// Tells the user of a room that has started muted how to unmute it.
    fn report_muted(&mut self, site: &Site, member: &mut Member) {
        let volume = member.engine.node().volume();
        if !std::mem::replace(&mut self.has_checked_mute, true)
            && volume.is_some_and(|volume| volume.is_muted)
        {
            member.note(format!(
                "this room is muted; to unmute it, run: lanradio volume {} unmute",
                argument(&site.presence().name)
            ));
        }
    }

    /// Tells the user of `send` how to hear the music, at most once. Call it once a second.
    fn report_unheard(&mut self, member: &mut Member) {
        let seconds = &mut self.unheard_s;
        if *seconds == UNHEARD_HINT_AFTER_S {
            return;
        }
        let node = member.engine.node();
        let is_unheard = node.playing().is_some()
            && audience(node).is_some_and(|audience| audience.listening == 0);
        *seconds = if is_unheard { *seconds + 1 } else { 0 };
        if *seconds == UNHEARD_HINT_AFTER_S {
            member.note("no room is playing this: run `lanradio listen` on another computer, or add --listen to hear it on this one");
        }
    }

    /// Tells the user that the listener is waiting, and which other rooms it has found. If something may be wrong, it suggests what.
    fn report_waiting(&mut self, waited: Duration, site: &Site, member: &mut Member) {
        let network = &member.network;
        // In these cases, a warning has already explained why the station on air is not heard.
        let is_explained = network.stranger.is_some() || network.must_choose;
        if is_explained || waited < SECOND {
            return;
        }
        if !std::mem::replace(&mut self.has_said_waiting, true) {
            return member.note("nothing is on air yet; waiting for music");
        }
        if !self.has_named_rooms
            && waited >= ROOMS_AFTER
            && !is_station_playing(site)
            && let Some(rooms) = other_rooms(site)
        {
            self.has_named_rooms = true;
            member.note(format!(
                "found {rooms}; start music with `lanradio send{} FILE`",
                member.network.station_flag()
            ));
        }
        if waited >= ADVICE_AFTER
            && !std::mem::replace(&mut self.has_advised, true)
            && let Some(advice) = advice(site, member)
        {
            member.note(advice);
        }
    }
}

/// What may keep a listener from hearing anything. `None` if it seems that nobody has started any music.
fn advice(site: &Site, member: &Member) -> Option<String> {
    let network = &member.network;
    let foreign = member.engine.unplayable();
    if foreign > 0 {
        Some(format!(
            "another program is sending to this group, but lanradio cannot play it: the stream must be Opus \
             over RTP with a payload type from 96 to 127 ({foreign} packets so far)"
        ))
    } else if site.all_neighbours().next().is_none() {
        Some(format!(
            "still nothing on air on {} (group {}), and no other computer is in sight; bells and announcements work without a \
             station. If lanradio runs elsewhere, check that it is on the same network. {COMMON_CAUSES}",
            network.interface, network.group
        ))
    } else {
        is_station_playing(site)
            .then(|| "the station is on air, but no music arrives; run lanradio doctor".into())
    }
}

/// The names of the other running rooms as a phrase, if there are any.
fn other_rooms(site: &Site) -> Option<String> {
    let nodes = site.all_neighbours().map(|node| &node.presence);
    let rooms = nodes.filter(|node| node.speaker.is_some());
    let names: BTreeSet<_> = rooms.map(|room| room.name.as_str()).collect();
    let mut parts: Vec<_> = names
        .iter()
        .copied()
        .take(MAX_NAMES)
        .map(sanitize)
        .collect();
    if names.len() > MAX_NAMES {
        parts.push(format!("{} more", names.len() - MAX_NAMES));
    }
    Some(match parts.split_last()? {
        (last, []) => last.clone(),
        (last, others) => format!("{} and {last}", others.join(", ")),
    })
}
