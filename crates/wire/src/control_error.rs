//! The reasons for rejecting a datagram between nodes.

use thiserror::Error;

/// The reason why a datagram on the control port was rejected.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ControlError {
    /// The datagram is empty.
    #[error("empty control datagram")]
    Empty,
    /// It is of another protocol.
    #[error("datagram of the other protocol {0}")]
    Protocol(u8),
    /// It exceeds the size limit.
    #[error("oversized control datagram of {0} bytes")]
    TooLong(usize),
    /// Its variant is unknown to this release.
    #[error("unknown control message {0}")]
    Unknown(u32),
    /// It cannot be decoded, or has trailing bytes.
    #[error("malformed control message of {0} bytes")]
    Malformed(usize),
    /// A field is out of range, such as a name or title that is too long, or an index beyond 40 bits.
    #[error("control message with {0} out of range")]
    Range(&'static str),
}

impl ControlError {
    /// The name of the counter for datagrams of another protocol.
    pub const OTHER_PROTOCOL: &str = "control_version";

    /// The name of the counter for this error.
    pub const fn reason(&self) -> &'static str {
        match self {
            ControlError::Empty => "control_empty",
            ControlError::Protocol(_) => ControlError::OTHER_PROTOCOL,
            ControlError::TooLong(_) => "control_too_long",
            ControlError::Unknown(_) => "control_unknown",
            ControlError::Malformed(_) => "control_malformed",
            ControlError::Range(_) => "control_range",
        }
    }
}
