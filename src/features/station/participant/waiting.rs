//! Hints for a listener that has not heard a station yet, and for a sender that nobody hears.

use std::time::Duration;

use super::SECOND;
use crate::features::station::member::Member;
use crate::reporting::monitor::listener_health::audience;

const COMMON_CAUSES: &str = "Common causes: a firewall that blocks UDP, guest Wi-Fi, Docker without --network host, or a second \
 network (choose one with --interface). Run lanradio doctor to find the cause";

/// How long a sender plays to nobody before it gives a hint. A waiting room reports well within this time.
const UNHEARD_HINT_AFTER_S: u8 = 3;

/// The progress of the hints.
#[derive(Debug, Default)]
pub(super) struct Hints {
    /// How many hints a waiting listener has been given.
    given: u8,
    /// How long a sender has played to nobody. The count stops at the hint about that.
    unheard_s: u8,
}

impl Hints {
    /// Tells the user of `send` how to hear the music, at most once. Call it once a second.
    pub(super) fn report_unheard(&mut self, member: &mut Member) {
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

    /// After one second, tells the user that the listener is waiting. After ten, says where, and suggests what may be wrong.
    pub(super) fn report_waiting(&mut self, waited: Duration, member: &mut Member) {
        let network = &member.network;
        // In these cases, a warning has already explained why the station on air is not heard.
        let is_explained = network.stranger.is_some() || network.must_choose;
        if is_explained {
            return;
        }
        let foreign = member.engine.unplayable();
        let hint = match self.given {
            0 if waited >= SECOND => "nothing is on air yet; waiting for music".into(),
            1 if waited >= SECOND * 10 && foreign > 0 => format!(
                "another program is sending to this group, but lanradio cannot play it: the stream must be Opus \
                 over RTP with a payload type from 96 to 127 ({foreign} packets so far)"
            ),
            1 if waited >= SECOND * 10 => format!(
                "still nothing on air on {} (group {}); bells and announcements work without a station. If music should be \
                 playing, check that its sender is on the same network. {COMMON_CAUSES}",
                network.interface, network.group
            ),
            _ => return,
        };
        self.given += 1;
        member.note(hint);
    }
}
