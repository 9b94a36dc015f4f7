//! A leader's entry in a [contest](crate::station::contest), and its contest with another station of the same name.
//!
//! `split_brain` has the contest within one station.

use std::time::Duration;

use super::Leader;
use crate::station::contest::{COUNTS_IN_CONTEST, Namesake, Strength};
use crate::station::flaws::Flaw;
use crate::station::node::NodeContext;
use lanradio_wire::control::Heartbeat;
use lanradio_wire::election::Contender;
use lanradio_wire::side::Side;
use lanradio_wire::time::Instant;

/// After this time a new leader knows which of its nodes are still present.
const KNOWS_SIDE_AFTER: Duration = Duration::from_secs(2);
/// Another station's side counts for this long after it was last heard.
const SIDE_LASTS: Duration = Duration::from_secs(3);

/// The latest news of another station with the same name.
#[derive(Clone, Copy, Debug)]
pub(super) struct KnownNamesake {
    namesake: Namesake,
    heard_at: Instant,
    /// Its leader has sent a claim, so it does not hear this leader's heartbeats.
    has_claimed: bool,
}

impl Leader {
    /// Fixes this leader's side when a contest begins, and forgets it afterwards. Decides whether it has lost to another station.
    pub(super) fn update_contest(&mut self, ctx: &NodeContext) {
        let now = ctx.now;
        self.expire_contact(now);
        self.namesake
            .take_if(|known| now >= known.heard_at + SIDE_LASTS);
        let is_contested =
            self.contact.is_some() || self.namesake.is_some() || ctx.heard_other().is_some();
        let knows_side = now >= self.founded_at + KNOWS_SIDE_AFTER
            && !self.may_yield(now)
            && !ctx.has(Flaw::SidesAreIgnored);
        let side =
            (is_contested && knows_side).then(|| self.side().unwrap_or_else(|| self.survey(ctx)));
        self.contender = is_contested.then_some(Contender {
            name: ctx.session.background.name,
            side,
        });
        let has_lost = |(own, other): &(Side, Namesake)| {
            let own = Strength::between_stations(self.term.leader, *own);
            Strength::between_stations(other.leader, other.side).beats(&own)
        };
        let contest = side.zip(self.namesake.map(|known| known.namesake));
        self.yields_to = contest.filter(has_lost).map(|(_, other)| other.station);
    }

    /// This leader's side in the current contest.
    pub(super) fn side(&self) -> Option<Side> {
        self.contender?.side
    }

    /// Records the side in another station's heartbeat, if that station has the same name.
    pub(super) fn handle_others_side(&mut self, ctx: &NodeContext, beat: &Heartbeat) {
        if let Some(Contender {
            name: Some(name),
            side: Some(side),
        }) = beat.succession.contender
            && ctx.session.background.name == Some(name)
        {
            let namesake = Namesake {
                station: beat.station,
                leader: beat.term.leader,
                side,
            };
            self.record_namesake(namesake, false, ctx.now);
        }
        self.update_contest(ctx);
    }

    /// Handles a side that has come over the site's protocol.
    pub(in crate::station::node) fn handle_claim(&mut self, ctx: &NodeContext, claim: Namesake) {
        if claim.station != ctx.config.station {
            self.record_namesake(claim, true, ctx.now);
            self.update_contest(ctx);
        }
    }

    /// The side to send over the site's protocol, if heartbeats do not carry the two stations' sides in both directions.
    pub(in crate::station::node) fn side_to_claim(&self, ctx: &NodeContext) -> Option<Side> {
        let is_needed = match self.namesake {
            Some(known) => known.has_claimed,
            None => ctx.heard_other().is_some(),
        };
        self.side().filter(|_| is_needed)
    }

    fn record_namesake(&mut self, namesake: Namesake, is_claim: bool, now: Instant) {
        self.namesake = Some(KnownNamesake {
            namesake,
            heard_at: now,
            has_claimed: is_claim || self.namesake.is_some_and(|known| known.has_claimed),
        });
    }

    /// This leader's side as it is now.
    fn survey(&self, ctx: &NodeContext) -> Side {
        Side {
            rooms: ctx.rooms(Some(self.term), COUNTS_IN_CONTEST),
            command: ctx.session.background.command,
            version: ctx.session.background.version,
        }
    }
}
