//! Detection of PulseAudio timestamps that have gone adrift.
//!
//! PulseAudio's library takes a jump of the position for a rate error, and needs up to 20 s to settle. After a stall, it may also report an
//! empty queue for as long as the stall has lasted. A new stream has right timestamps within half a second, so that is the remedy.

/// Timestamps are trusted once they have stayed within `QUIET_US` of the line for `TRUSTED_AFTER_US`. In a stream's first seconds, one slow
/// reply makes them swing far, although the sound has not moved. A server whose timestamps are never quiet is reopened only after a stall.
const QUIET_US: f64 = 3_000.0;
const TRUSTED_AFTER_US: f64 = 10e6;
/// Trusted timestamps are adrift once they have been off by more than `ADRIFT_US` for `ADRIFT_AFTER_US`. An overloaded machine causes
/// less, and an underrun is over sooner.
const ADRIFT_US: f64 = 12_000.0;
const ADRIFT_AFTER_US: f64 = 1e6;

/// How far a stream's timestamps can be trusted. Instants are in µs of the local clock.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) enum Trust {
    #[default]
    Unsettled,
    Quiet {
        since_us: f64,
    },
    Trusted {
        last_good_us: f64,
    },
    Adrift,
}

impl Trust {
    /// The state after a timestamp that is `off_us` away from the line.
    pub(super) fn after(self, off_us: f64, now_us: f64) -> Trust {
        let trusted = Trust::Trusted {
            last_good_us: now_us,
        };
        match self {
            Trust::Unsettled | Trust::Quiet { .. } if off_us.abs() > QUIET_US => Trust::Unsettled,
            Trust::Unsettled => Trust::Quiet { since_us: now_us },
            Trust::Quiet { since_us } if now_us - since_us >= TRUSTED_AFTER_US => trusted,
            Trust::Trusted { .. } if off_us.abs() <= ADRIFT_US => trusted,
            Trust::Trusted { last_good_us } if now_us - last_good_us >= ADRIFT_AFTER_US => {
                Trust::Adrift
            }
            unchanged => unchanged,
        }
    }
}
