//! A rate limit for datagrams that answer or search for other computers.

use std::time::Duration;

use lanradio_wire::time::Instant;

/// A token bucket that holds one second's worth of tokens, stored as the time at which it will be full again.
#[derive(Debug, Default)]
pub(crate) struct Bucket(Instant);

impl Bucket {
    /// Takes a token. Returns false if none is left.
    pub(crate) fn spend(&mut self, per_second: u32, now: Instant) -> bool {
        let second = Duration::from_secs(1);
        let has_token = self.0 < now + second;
        if has_token {
            self.0 = self.0.max(now) + second / per_second;
        }
        has_token
    }
}
