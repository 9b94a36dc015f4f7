//! Hints for a listener that has not heard a station yet.

use super::{Participant, SECOND};

const COMMON_CAUSES: &str = "Common causes: a firewall that blocks UDP, guest Wi-Fi, Docker without --network host, or a second \
 network (choose one with --interface). Run lanradio doctor to find the cause";

impl Participant {
    /// After one second, tells the user that the listener is waiting. After ten, says where, and suggests what may be wrong.
    pub(super) fn report_waiting(&mut self) {
        let network = &self.member.network;
        // In these cases, a warning has already explained why the station on air is not heard.
        let is_explained = network.stranger.is_some() || network.must_choose;
        if self.role.sends()
            || self.is_library_only()
            || self.has_heard
            || self.is_off()
            || is_explained
        {
            return;
        }
        let waited = self.now.since(self.started);
        let foreign = self.member.engine.unplayable();
        let hint = match self.reported.waiting_hints {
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
        self.reported.waiting_hints += 1;
        self.member.note(hint);
    }
}
