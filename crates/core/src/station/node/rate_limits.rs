//! Rate limits on the replies that other hosts can cause, each over a sliding second.

use crate::station::budget::Budget;

/// Answers to hellos in any one second: the bound on what others can make this node send.
pub const MAX_ANSWERS_PER_SECOND: usize = 20;
/// The same to nodes that are known: released nodes without multicast poll, all together 200 times a second.
pub const MAX_ANSWERS_TO_KNOWN_PER_SECOND: usize = 250;
/// Answers to candidates in any one second: each asks three times by two ways, eight of them at most every 60 ms.
pub const MAX_REPLIES_PER_SECOND: usize = 800;
/// Confirmations in any one second: twice as many as there can be heartbeats.
pub const MAX_CONFIRMS_PER_SECOND: usize = 140;

/// One budget for each of these limits.
#[derive(Debug)]
pub(super) struct RateLimits {
    pub(super) answers: Budget,
    pub(super) answers_to_known: Budget,
    pub(super) replies: Budget,
    pub(super) confirms: Budget,
}

impl Default for RateLimits {
    fn default() -> RateLimits {
        RateLimits {
            answers: Budget::of(MAX_ANSWERS_PER_SECOND),
            answers_to_known: Budget::of(MAX_ANSWERS_TO_KNOWN_PER_SECOND),
            replies: Budget::of(MAX_REPLIES_PER_SECOND),
            confirms: Budget::of(MAX_CONFIRMS_PER_SECOND),
        }
    }
}
