//! Phrases about clocks, shared by the node's warnings and the `doctor` command.

use lanradio_wire::site::time::Source;

/// Names a clock source, to complete the phrase "the time comes from".
pub(crate) fn origin(source: Source) -> &'static str {
    match source {
        Source::Ntp => "a time server (NTP)",
        Source::Staff => "a setting by staff",
        Source::Battery => "a battery clock",
        Source::Untrusted => "a clock that cannot be trusted",
    }
}

/// Describes a clock offset, such as "3 minutes ahead of" or "12 seconds behind".
pub(crate) fn difference(ahead_s: i64) -> String {
    let seconds = ahead_s.unsigned_abs();
    let units = [(86_400, "days"), (3_600, "hours"), (60, "minutes")];
    let (unit_s, unit) = units
        .into_iter()
        .find(|(unit_s, _)| seconds >= 2 * unit_s)
        .unwrap_or((1, "seconds"));
    let side = if ahead_s < 0 { "behind" } else { "ahead of" };
    format!("{} {unit} {side}", (seconds + unit_s / 2) / unit_s)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn difference_has_the_unit_that_suits_it() {
        assert_eq!(difference(-90), "90 seconds behind");
        assert_eq!(difference(3_599), "60 minutes ahead of");
        assert_eq!(difference(-3 * 86_400), "3 days behind");
        assert!(difference(i64::MIN).ends_with("days behind"));
    }
}
