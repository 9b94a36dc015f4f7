//! The warning about datagrams that cannot be sent.

use std::io;
use std::time::Duration;

use super::{Platform, Transport};
use lanradio_sys::sockets::describe_send_error;

/// A failure to send within this time of the previous one is not reported again.
const QUIET_TIME: Duration = Duration::from_secs(60);

impl<P: Platform> Transport<P> {
    /// Records a failed multicast. Returns a warning unless it continues a series of failures.
    pub(crate) fn handle_send_failure(&mut self, error: &io::Error) -> Option<String> {
        let now = self.now();
        let previous = self.send_failed_at.replace(now);
        let is_new = previous.is_none_or(|at| now.since(at) >= QUIET_TIME);
        is_new.then(|| {
            format!(
                "cannot send on {}: {}; the music resumes when the network is back",
                self.interface(),
                describe_send_error(error)
            )
        })
    }
}
