//! Leader election: a pre-vote (Raft thesis 9.6), then a vote.
//!
//! * [`Election`] is a follower's own candidacy. It is dropped when the follower changes its leader or its role.
//! * [`Voter`] holds the votes and confirmations that the process has given. These are promises, so they outlive every station.
//! * [`BackOff`] makes a node that had to step down let others stand first.
//!
//! They see the rest of the node only through [`View`] and [`Followed`], and return the messages to send.

mod back_off;
mod candidacy;
mod view;
mod voter;

pub(super) use back_off::BackOff;
pub(super) use candidacy::{Action, Election, LIVE_GRACE, Outcome, RANK_STEP, ROUND, SETTLING};
pub(super) use view::{Followed, View};
pub(super) use voter::{BOOT, HOLD, Stance, VETO, Voter};
