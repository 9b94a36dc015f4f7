//! Detailed figures for one listener, printed below its row in the `status` table.
//!
//! Missing and zero values are left out.

use std::time::Duration;

use super::status::Health;
use lanradio_core::playout::histogram::BURST_BUCKETS;
use lanradio_wire::FRAME;

/// The indentation of each line, in columns.
const INDENT: usize = 4;
/// Lines are wrapped to the width of a standard terminal.
const COLUMNS: usize = 80;

/// Formats the statistics that the table omits, with one line for each category.
pub(crate) fn lines(health: &Health) -> String {
    let counters = &health.counters;
    let mut out = String::new();
    // Repairs are shown only after a loss, because the frames that a listener fetches when it tunes in also count as repaired.
    let has_lost = counters.longest_burst != Some(0);
    let repaired = |part: Option<String>| part.filter(|_| has_lost);
    let gaps = match counters.concealed {
        Some(1) => "heard as a gap",
        _ => "heard as gaps",
    };
    let frames = [
        counted(counters.received, "received"),
        repaired(counted(counters.repaired, "repaired")),
        counted(counters.late, "late"),
        counted(counters.lost, "lost"),
        counted(counters.concealed, gaps),
    ];
    out += &line("frames", frames);
    let by = counters.repaired_by.unwrap_or_default();
    let ways = [
        counted(Some(by.replica), "from its own copy"),
        counted(Some(by.unicast), "by unicast"),
        counted(Some(by.multicast), "by multicast"),
    ];
    out += &line("repaired", ways.map(repaired));
    let within = [
        (counters.repair_ms_p50, "median"),
        (counters.repair_ms_p99, "99th percentile"),
    ];
    let within = within.map(|(ms, share)| Some(format!("{} ({share})", of_ms(ms?))));
    out += &line("repaired in", within);
    let bursts_of = |class: &str| counters.loss_bursts.as_ref()?.get(class).copied();
    let bursts = BURST_BUCKETS.map(|class| counted(bursts_of(class), &format!("× {class}")));
    let longest = counters.longest_burst.filter(|frames| *frames > 0);
    let longest = longest.map(|frames| {
        let ms = FRAME.as_secs_f64() * 1e3 * f64::from(frames);
        format!("longest {frames} ({})", of_ms(ms))
    });
    out += &line("lost in a row", bursts.into_iter().chain([longest]));
    let jitter = health.jitter_ms.filter(|ms| *ms > 0.0);
    let packets = [
        counted(counters.duplicate, "duplicated"),
        counted(counters.reordered, "out of order"),
        counted(counters.rejected, "rejected"),
        jitter.map(|ms| format!("jitter {}", of_ms(ms))),
    ];
    out += &line("packets", packets);
    let times = |count: Option<u64>, what: &str| match count? {
        0 => None,
        1 => Some(format!("1 {what}")),
        count => Some(format!("{count} {what}s")),
    };
    let underruns = times(counters.underruns, "underrun");
    let cuts = times(counters.cuts, "cut");
    let drift = health.drift_ppm.filter(|ppm| ppm.abs() >= 0.05);
    let drift = drift.map(|ppm| format!("drift {ppm:+.1} ppm"));
    out += &line("sound device", [underruns, cuts, drift]);
    out
}

/// Formats a count with its label. Returns `None` if the count is missing or zero.
fn counted(count: Option<u64>, what: &str) -> Option<String> {
    let count = count.filter(|count| *count > 0)?;
    Some(format!("{count} {what}"))
}

/// Formats a time as minutes and seconds, with hours if there are any.
pub fn clock(time: Duration) -> String {
    let seconds = time.as_secs();
    match seconds / 3600 {
        0 => format!("{}:{:02}", seconds / 60, seconds % 60),
        hours => format!("{hours}:{:02}:{:02}", seconds / 60 % 60, seconds % 60),
    }
}

/// Formats a track's length. One frame is added, because the track's last frame may count towards the next track.
pub fn of_length(length: Duration) -> String {
    clock(length + FRAME)
}

/// Formats milliseconds with about two significant digits: 4.2 ms, 34 ms, 1.3 s.
pub fn of_ms(ms: f64) -> String {
    if ms < 9.95 {
        format!("{ms:.1} ms")
    } else if ms < 999.5 {
        format!("{ms:.0} ms")
    } else {
        format!("{:.1} s", ms / 1e3)
    }
}

/// Formats milliseconds with a sign: +0.04 ms, -34 ms, +1.3 s.
pub fn of_signed_ms(ms: f64) -> String {
    if ms.abs() < 9.995 {
        // Adding zero turns -0.0 into +0.0.
        let hundredths = (ms * 100.0).round() + 0.0;
        format!("{:+.2} ms", hundredths / 100.0)
    } else if ms.abs() < 999.5 {
        format!("{ms:+.0} ms")
    } else {
        format!("{:+.1} s", ms / 1e3)
    }
}

/// Formats a label and its parts, wrapped to `COLUMNS`. The result is empty if there are no parts.
fn line(label: &str, parts: impl IntoIterator<Item = Option<String>>) -> String {
    let mut out = String::new();
    let mut column = 0;
    for part in parts.into_iter().flatten() {
        let width = part.chars().count();
        if out.is_empty() {
            out = format!("{:INDENT$}{label:<15}", "");
            column = INDENT + 15;
        } else if column + ", ".len() + width + ",".len() > COLUMNS {
            out += &format!(",\n{:1$}", "", INDENT + 15);
            column = INDENT + 15;
        } else {
            out += ", ";
            column += ", ".len();
        }
        out += &part;
        column += width;
    }
    if !out.is_empty() {
        out.push('\n');
    }
    out
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::reporting::monitor::listener_health::health;
    use lanradio_wire::report::{Bursts, RepairTimes, Report, Timing, Totals};

    fn suffering() -> Report {
        Report {
            listens: true,
            totals: Totals {
                received: 30_412,
                repaired_by_replica: 12,
                repaired_by_unicast: 3_600,
                repaired_by_multicast: 98,
                duplicate: 3,
                reordered: 2,
                underruns: 7,
                rejected: 9,
                ..Totals::default()
            },
            bursts: Bursts([3_000, 300, 35, 1, 0, 0, 0]),
            longest_burst: 5,
            repair: Some(RepairTimes {
                p50_us: 4_210,
                p99_us: 34_400,
            }),
            jitter_us: 1_239,
            timing: Some(Timing {
                sync_us: 40,
                drift_ppb: -12_345,
            }),
            ..Report::default()
        }
    }

    #[test]
    fn each_kind_of_figure_has_its_line() {
        let said = lines(&health(Some((
            &Report {
                cuts: 1,
                ..suffering()
            },
            1.0,
        ))));
        let expected = "    frames         30412 received, 3710 repaired
    repaired       12 from its own copy, 3600 by unicast, 98 by multicast
    repaired in    4.2 ms (median), 34 ms (99th percentile)
    lost in a row  3000 × 1, 300 × 2, 35 × 3-4, 1 × 5-8, longest 5 (100 ms)
    packets        3 duplicated, 2 out of order, 9 rejected, jitter 1.2 ms
    sound device   7 underruns, 1 cut, drift -12.3 ppm
";
        assert_eq!(said, expected);
    }

    #[test]
    fn zero_and_unreported_figures_are_left_out() {
        let none = health(Some((&Report::default(), 1.0)));
        let old = serde_json::from_value(json!({"name": "bar", "loss_bursts": {"1": 0, "x": 7}}))
            .unwrap();
        for node in [none, old, health(None)] {
            assert_eq!(lines(&node), "", "{node:?}");
        }
        let one = serde_json::from_value(json!({"repaired_by": {"unicast": 1}})).unwrap();
        assert_eq!(lines(&one), "    repaired       1 by unicast\n");
    }

    #[test]
    fn no_line_is_wider_than_a_terminal() {
        let mut report = suffering();
        report.bursts = Bursts([u64::MAX; 7]);
        report.longest_burst = u32::MAX;
        report.timing = Some(Timing {
            sync_us: i32::MIN,
            drift_ppb: i32::MIN,
        });
        report.totals.repaired_by_replica = 1 << 47;
        report.totals.repaired_by_unicast = 1 << 47;
        report.totals.repaired_by_multicast = 1 << 47;
        let said = lines(&health(Some((
            &Report {
                cuts: u32::MAX,
                ..report.bounded()
            },
            1.0,
        ))));
        for line in said.lines() {
            assert!(line.chars().count() <= COLUMNS, "{line}");
        }
        assert!(said.contains("longest 4294967295 (85899345.9 s)"), "{said}");
    }

    #[test]
    fn offsets_are_signed_and_zero_has_a_plus() {
        let table = [
            (0.0, "+0.00 ms"),
            (-0.004, "+0.00 ms"),
            (0.04, "+0.04 ms"),
            (-1.234, "-1.23 ms"),
            (9.994, "+9.99 ms"),
            (-9.996, "-10 ms"),
            (999.4, "+999 ms"),
            (-33_554.432, "-33.6 s"),
        ];
        for (ms, text) in table {
            assert_eq!(of_signed_ms(ms), text);
        }
    }

    #[test]
    fn times_have_about_two_significant_digits() {
        let table = [
            (0.0, "0.0 ms"),
            (4.21, "4.2 ms"),
            (9.96, "10 ms"),
            (980.0, "980 ms"),
            (999.6, "1.0 s"),
            (33_000.0, "33.0 s"),
        ];
        for (ms, text) in table {
            assert_eq!(of_ms(ms), text);
        }
    }

    #[test]
    fn time_is_shown_as_on_a_player() {
        let table = [
            (0, "0:00"),
            (65, "1:05"),
            (3599, "59:59"),
            (3600, "1:00:00"),
            (36_061, "10:01:01"),
        ];
        for (seconds, text) in table {
            assert_eq!(clock(Duration::from_secs(seconds)), text);
        }
    }
}
