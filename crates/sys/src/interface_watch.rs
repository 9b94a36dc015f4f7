//! Notification of changes to the network interfaces.
//!
//! The system signals that something changed, and the caller then reads the interface list. On systems without such a signal, the list is
//! polled once a second.

use std::time::Duration;

use super::system::interfaces::Changes;
use super::system::wait::Source;
use lanradio_wire::time::Instant;

/// The minimum interval between checks, because one change often causes many kernel messages.
const MIN_INTERVAL: Duration = Duration::from_millis(50);
/// The polling interval on systems that do not signal changes.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Decides when the caller should read the interface list.
#[derive(Debug)]
pub struct InterfaceWatch {
    kernel: Option<Changes>,
    /// When the next check is due.
    look_at: Option<Instant>,
    looked_at: Option<Instant>,
}

impl InterfaceWatch {
    /// Starts watching. The first check is due at once.
    pub fn new(now: Instant) -> InterfaceWatch {
        InterfaceWatch {
            kernel: Changes::open(),
            look_at: Some(now),
            looked_at: None,
        }
    }

    /// The source to wait for, in addition to [`InterfaceWatch::poll_timeout`].
    pub fn poll_fd(&self) -> Option<Source<'_>> {
        self.kernel.as_ref().map(Changes::source)
    }

    /// Handles the source becoming readable.
    pub fn handle_ready(&mut self, now: Instant) {
        let news = self.kernel.as_ref().map_or(Ok(false), Changes::has_news);
        if news.is_err() {
            self.kernel = None; // A failed source would end every wait at once.
        }
        if news.unwrap_or(true) {
            self.look_again(now);
        }
    }

    /// Schedules a check for `now`, or for as soon afterwards as the minimum interval allows.
    pub fn look_again(&mut self, now: Instant) {
        let soonest = self.looked_at.map_or(now, |at| now.max(at + MIN_INTERVAL));
        self.look_at = Some(self.look_at.map_or(soonest, |at| at.min(soonest)));
    }

    /// Schedules a check for `then`, unless an earlier one is pending.
    pub fn look_at(&mut self, then: Instant) {
        self.look_at = Some(self.look_at.map_or(then, |at| at.min(then)));
    }

    /// When the next check is due, if one is scheduled.
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.look_at
    }

    /// Whether a check is due. If so, it counts as done, and the caller must read the interface list.
    pub fn is_time(&mut self, now: Instant) -> bool {
        if self.look_at.is_none_or(|at| now < at) {
            return false;
        }
        self.looked_at = Some(now);
        self.look_at = self.kernel.is_none().then(|| now + POLL_INTERVAL);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_ms(ms: u64) -> Instant {
        Instant::from_micros(ms * 1_000)
    }

    fn without_netlink() -> InterfaceWatch {
        InterfaceWatch {
            kernel: None,
            ..InterfaceWatch::new(at_ms(0))
        }
    }

    #[test]
    fn check_is_due_at_the_start_and_then_only_after_a_kernel_notification() {
        let mut watch = InterfaceWatch::new(at_ms(0));
        assert!(watch.kernel.is_some(), "this system has a netlink");
        assert!(watch.is_time(at_ms(0)) && !watch.is_time(at_ms(0)));
        watch.handle_ready(at_ms(10));
        assert!(!watch.is_time(at_ms(100_000)));
        assert_eq!(watch.poll_timeout(), None);
    }

    #[test]
    fn without_netlink_a_check_is_due_once_a_second() {
        let mut watch = without_netlink();
        assert!(watch.is_time(at_ms(0)) && !watch.is_time(at_ms(999)));
        assert_eq!(watch.poll_timeout(), Some(at_ms(1_000)));
        assert!(watch.is_time(at_ms(1_000)));
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_netlink_that_cannot_be_read_is_given_up() {
        let mut watch = InterfaceWatch::new(at_ms(0));
        assert!(watch.is_time(at_ms(0)));
        let no_socket = std::fs::File::open("/dev/null").unwrap();
        watch.kernel = Some(Changes(no_socket.into()));
        watch.handle_ready(at_ms(10));
        assert!(watch.poll_fd().is_none(), "it is ready for ever");
        assert!(watch.is_time(at_ms(50)));
        assert_eq!(watch.poll_timeout(), Some(at_ms(1_050)));
    }

    #[test]
    fn burst_of_notifications_causes_one_check_now_and_one_shortly_after() {
        let mut watch = without_netlink();
        assert!(watch.is_time(at_ms(0)));
        watch.look_again(at_ms(500));
        assert!(watch.is_time(at_ms(500)));
        for ms in 500..520 {
            watch.look_again(at_ms(ms));
            assert!(!watch.is_time(at_ms(ms)));
        }
        assert_eq!(watch.poll_timeout(), Some(at_ms(550)));
        assert!(watch.is_time(at_ms(550)));
    }
}
