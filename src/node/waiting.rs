//! Messages shown while nothing is on air.

use std::time::Duration;

use super::session::Session;
use super::target::Station;
use lanradio_wire::time::Instant;

const SECOND: Duration = Duration::from_secs(1);

/// What to say while nothing is heard: where we wait after 1 s, what may be wrong after 10 s.
pub(crate) struct Waiting {
    since: Instant,
    told: u32,
}

impl Waiting {
    pub(crate) fn new(since: Instant) -> Waiting {
        Waiting { since, told: 0 }
    }

    pub(crate) fn line(&mut self, now: Instant, session: &Session, foreign: u64) -> Option<String> {
        if session.strangers.on_air.is_some()
            || session.directory.choices().len() > 1 && session.target.station == Station::Any
        {
            return None; // something is on air, and why it is not heard was said
        }
        let waited = now.since(self.since);
        if self.told == 0 && waited >= SECOND {
            self.told = 1;
            return Some(format!(
                "nothing is on air yet; waiting for a station on {} ({})",
                session.interface(),
                session.group
            ));
        }
        if self.told == 1 && waited >= SECOND * 10 {
            self.told = 2;
            if foreign > 0 {
                return Some(format!(
                    "another program is sending to this group, but lanradio cannot play it: the stream must be Opus \
                     over RTP with a payload type from 96 to 127 ({foreign} packets so far)"
                ));
            }
            let hint = "still nothing on air. Is a sender running on the same network? Common causes: a firewall that blocks UDP, \
             guest Wi-Fi, Docker without --network host, or a second network (choose one with --interface). Run \
             lanradio doctor to find the cause";
            return Some(hint.into());
        }
        None
    }
}

/// Why nothing is on air any more, by the `reason` of the event.
pub(crate) fn off_air(reason: &str) -> &'static str {
    match reason {
        "ended" => "off air: the music is over",
        "stopped" => "off air: somebody has stopped the music",
        "left" => "off air: the sender has left, and no other computer could take over",
        "source_lost" => {
            "off air: the sender is gone, and no other computer has a copy of the rest"
        }
        _ => "off air",
    }
}
