//! Rate limits on the replies that other hosts can cause, each over a sliding second.

use crate::station::budget::Budget;

/// The most answers to hellos in any one second. It bounds what other hosts can make this node send.
pub const MAX_ANSWERS_PER_SECOND: usize = 20;
/// The corresponding limit for known nodes. Nodes that have neither multicast nor a subscription poll, up to 200 times a second in total.
pub const MAX_ANSWERS_TO_KNOWN_PER_SECOND: usize = 250;
/// The most responses to candidates in any one second. Up to eight candidates each ask three times on two paths, at most every 60 ms.
pub const MAX_REPLIES_PER_SECOND: usize = 800;
/// The most confirmations in any one second: twice the highest rate of heartbeats.
pub const MAX_CONFIRMS_PER_SECOND: usize = 400;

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
