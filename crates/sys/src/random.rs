//! Random numbers from the operating system; no other module draws them.
//!
//! The state machines get a seed and generate their own numbers from it, so that a run can be repeated.

/// The system could not provide random bytes.
#[derive(Debug, thiserror::Error)]
#[error(
    "cannot get random bytes from the system: {0} (is access to getrandom(2) or /dev/urandom blocked?)"
)]
pub struct RandomError(#[from] getrandom::Error);

/// A new `NodeId`. One is drawn at every start, so that a restarted node counts as a different node.
pub fn node_id() -> Result<u64, RandomError> {
    draw().map(u64::from_be_bytes)
}

/// A new SSRC (RFC 3550, 8.1), which identifies a station for its whole life.
pub fn ssrc() -> Result<u32, RandomError> {
    draw().map(u32::from_be_bytes)
}

/// A new `TrackId`, 128 bits.
pub fn track_id() -> Result<[u8; 16], RandomError> {
    draw()
}

/// A key that only this process knows.
pub fn secret() -> Result<[u8; 32], RandomError> {
    draw()
}

/// A seed for the pseudo-random generator of a state machine.
pub fn seed() -> Result<u64, RandomError> {
    draw().map(u64::from_be_bytes)
}

#[expect(clippy::disallowed_methods, reason = "the one place that draws")]
fn draw<const N: usize>() -> Result<[u8; N], RandomError> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_draws_differ() {
        assert_ne!(node_id().unwrap(), node_id().unwrap());
        assert_ne!(track_id().unwrap(), track_id().unwrap());
        assert_ne!(seed().unwrap(), seed().unwrap());
        // Two 32-bit values collide once in four billion draws, but three collisions in a row do not happen.
        let first = ssrc().unwrap();
        assert!((0..3).any(|_| ssrc().unwrap() != first));
    }
}
