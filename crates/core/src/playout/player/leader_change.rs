//! The reasons for which a player follows a new leader.

/// Why a player follows a new leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaderChange {
    /// The player had no leader.
    First,
    /// The previous leader fell silent.
    Silence,
    /// The new leader has a higher term.
    HigherTerm,
}

impl LeaderChange {
    /// The reason's name in the `leader` event.
    pub const fn as_str(self) -> &'static str {
        match self {
            LeaderChange::First => "first",
            LeaderChange::Silence => "silence",
            LeaderChange::HigherTerm => "higher_term",
        }
    }
}
