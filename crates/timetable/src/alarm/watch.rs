//! Per-node decision on which raises of the alarm to sound.
//!
//! A raise that a node has only read from its disk may be a test that somebody ended by pulling the plug, or a real alarm that a power cut
//! interrupted. Other nodes can settle this: one that was running at the time of the raise vouches for it, and one that has run for a long
//! time without it holds it back. If doubt remains, the alarm sounds.

use std::time::Duration;

use crate::table::Alarm;
use crate::table::raises::{self, Provenance, Raise};
use lanradio_core::site::{Changes, Document};
use lanradio_wire::time::Instant;

/// How long a node waits for others to report that a restored raise has ended or should be held back.
const DOUBTED_FOR: Duration = Duration::from_millis(2_500);
/// A node that has run this long was not part of the same power cut as one that has just started.
const HOLDS_BACK_AFTER: Duration = Duration::from_secs(120);

/// The raises that one node knows, and what it does about each.
#[derive(Debug)]
pub struct Watch {
    started: Instant,
    /// The checksum of the fields that were last judged.
    digest: u64,
    raises: Vec<(Raise, Verdict)>,
}

/// What the owner of a [`Watch`] has to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Amend these fields of the document.
    Amend(Changes),
    /// Report that this alarm is not sounded.
    Held(Alarm),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    /// The node sounds it, and vouches for it.
    Witnessed,
    /// The node sounds it, for lack of a reason not to.
    Sounded,
    /// The node waits for the others until this time.
    Doubted(Instant),
    /// The node holds it back, and does not sound it.
    Held,
}

impl Watch {
    /// The watch of a process that has been running since `started`.
    pub fn new(started: Instant) -> Watch {
        Watch {
            started,
            digest: 0,
            raises: Vec::new(),
        }
    }

    /// Follows the document. `is_booting` is set while a resident's document may come from its disk alone.
    pub fn advance(&mut self, document: &Document, is_booting: bool, now: Instant) -> Vec<Output> {
        let mut outputs = Vec::new();
        let digest = document.table_digest(raises::TABLE);
        if std::mem::replace(&mut self.digest, digest) != digest {
            let listed = raises::listed(document).into_iter();
            let judged = listed.map(|raise| {
                let verdict = self.judge(&raise, is_booting, now, &mut outputs);
                (raise, verdict)
            });
            self.raises = judged.collect();
        }
        for (_, verdict) in &mut self.raises {
            if matches!(verdict, Verdict::Doubted(until) if *until <= now) {
                *verdict = Verdict::Sounded;
            }
        }
        outputs
    }

    /// When [`Watch::advance`] must next be called, even if nothing changes.
    pub fn poll_timeout(&self) -> Option<Instant> {
        let doubts = self.raises.iter().filter_map(|(_, verdict)| match verdict {
            Verdict::Doubted(until) => Some(*until),
            _ => None,
        });
        doubts.min()
    }

    /// The alarm that this node sounds.
    pub fn sounded(&self) -> Option<&Alarm> {
        let is_sounded = |verdict| matches!(verdict, Verdict::Witnessed | Verdict::Sounded);
        let latest = self
            .raises
            .iter()
            .rfind(|(_, verdict)| is_sounded(*verdict));
        latest.map(|(raise, _)| &raise.alarm)
    }

    /// True if this node sounds an alarm, or is about to. It then plays no music.
    pub fn is_alert(&self) -> bool {
        self.raises
            .iter()
            .any(|(_, verdict)| *verdict != Verdict::Held)
    }

    fn judge(
        &self,
        raise: &Raise,
        is_booting: bool,
        now: Instant,
        outputs: &mut Vec<Output>,
    ) -> Verdict {
        let known = self.raises.iter().find(|(known, _)| known.is_same(raise));
        let before = known.map(|(_, verdict)| *verdict);
        let verdict = match (raise.provenance, before) {
            (Provenance::Live, _) => Verdict::Witnessed,
            (Provenance::Held, None | Some(Verdict::Doubted(_))) => Verdict::Held,
            (_, Some(before)) => before,
            (Provenance::Restored, None) if now >= self.started + HOLDS_BACK_AFTER => Verdict::Held,
            (Provenance::Legacy, None) if !is_booting => Verdict::Sounded,
            (_, None) => Verdict::Doubted(now + DOUBTED_FOR),
        };
        let provenance = match verdict {
            Verdict::Witnessed => Provenance::Live,
            Verdict::Held => Provenance::Held,
            Verdict::Sounded | Verdict::Doubted(_) => raise.provenance,
        };
        if provenance != raise.provenance {
            outputs.push(Output::Amend(vec![raise.with_provenance(provenance)]));
        }
        if verdict == Verdict::Held && before != Some(Verdict::Held) {
            outputs.push(Output::Held(raise.alarm.clone()));
        }
        verdict
    }
}
