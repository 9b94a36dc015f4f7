//! The reasons for rejecting a response to a request for a plan, and the limit on its size.

use thiserror::Error;

/// The longest response to a request for a plan.
pub const MAX_PLAN_BYTES: usize = 2 << 20;

/// Why a response is not the plan that was requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum PlanError {
    /// It is longer than any plan.
    #[error("the plan has {0} bytes, more than the limit of {MAX_PLAN_BYTES}")]
    TooLong(usize),
    /// It cannot be parsed.
    #[error("malformed plan of {0} bytes")]
    Malformed(usize),
    /// This part of it is out of order or out of range.
    #[error("the plan has {0} out of order or out of range")]
    Range(&'static str),
    /// It is another plan.
    #[error("received plan {got:06x} instead of {asked:06x}")]
    Digest {
        /// The digest that was requested.
        asked: u32,
        /// The digest of the response.
        got: u32,
    },
}

impl PlanError {
    /// The name of its rejection counter.
    pub const fn reason(&self) -> &'static str {
        match self {
            PlanError::TooLong(_) => "plan_too_long",
            PlanError::Malformed(_) => "plan_malformed",
            PlanError::Range(_) => "plan_range",
            PlanError::Digest { .. } => "plan_digest",
        }
    }
}
