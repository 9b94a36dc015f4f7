//! One-line summaries of a node's health.
//!
//! They are derived from the node's reports, for `status` and for the leader's status line.

use super::status::{Counters, Health, to_ms};
use crate::base::console::{Audience, Severity, Trouble};
use lanradio_core::station::Node;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::report::{Lately, Report};

/// The status line mentions repaired loss from this percentage on. Less is normal on Wi-Fi.
const NOTABLE_LOSS: f64 = 1.0;

/// Summarises a node's last ten seconds in a few words.
pub fn in_words(report: &Report) -> String {
    match severity(report) {
        _ if !report.listens => "not listening".into(),
        Some(Severity::NoSound) if has_no_output(&report.lately) => {
            "no sound: check its sound device or disk".into()
        }
        Some(Severity::NoSound) => "no sound: no audio is arriving".into(),
        _ => describe_sound(&report.lately, ""),
    }
}

/// This node's own problem, if any, for its status line.
pub(crate) fn trouble(report: &Report, is_wireless: bool) -> Option<Trouble> {
    let severity = severity(report)?;
    let network = if is_wireless { "Wi-Fi" } else { "the network" };
    let words = match severity {
        Severity::NoSound if has_no_output(&report.lately) => "no sound".into(),
        Severity::NoSound => format!("no sound: {network} is losing every packet"),
        Severity::Gaps | Severity::Repaired => {
            describe_sound(&report.lately, &format!("{network} "))
        }
    };
    Some(Trouble { severity, words })
}

fn severity(report: &Report) -> Option<Severity> {
    let lately = &report.lately;
    if !report.listens {
        None
    } else if report.is_silent() {
        Some(Severity::NoSound)
    } else if lately.concealed > 0 || lately.underruns > 0 {
        Some(Severity::Gaps)
    } else {
        let loss = lately.loss_percent();
        loss.filter(|loss| *loss >= NOTABLE_LOSS)
            .map(|_| Severity::Repaired)
    }
}

/// Whether the sound device outputs nothing, which a report encodes as an underrun for every frame (see [`silenced`]).
fn has_no_output(lately: &Lately) -> bool {
    lately.underruns > 0 && lately.underruns >= lately.frames
}

/// The percentage of frames that were not heard; `None` if no frames were sent.
fn not_heard_percent(lately: &Lately) -> Option<f64> {
    let percent = lately.concealed_percent()?;
    Some(if has_no_output(lately) {
        100.0
    } else {
        percent
    })
}

/// Marks a listener's recent counters as having no output at all, whatever the network delivered.
pub(crate) fn silenced(lately: Lately) -> Lately {
    let underruns = lately.frames.max(1);
    Lately {
        underruns,
        ..lately
    }
}

/// Describes the packet loss, how much of it is audible, and any underruns. `subject` names what loses the packets, and may be empty.
fn describe_sound(lately: &Lately, subject: &str) -> String {
    let device = match lately.underruns {
        0 => return describe_frames(lately, subject),
        1 => "the sound device stuttered once".into(),
        times => format!("the sound device stuttered {times} times"),
    };
    match lately.missed.max(lately.concealed) {
        0 => device,
        _ => format!("{}; {device}", describe_frames(lately, subject)),
    }
}

fn describe_frames(lately: &Lately, subject: &str) -> String {
    let (Some(loss), Some(heard)) = (lately.loss_percent(), lately.concealed_percent()) else {
        return "waiting for music".into();
    };
    let mostly_late = u64::from(lately.late) * 2 >= u64::from(lately.concealed);
    let [loss, heard] = [loss, heard].map(percent);
    match (lately.missed > lately.concealed, mostly_late) {
        _ if lately.missed.max(lately.concealed) == 0 => "no gaps".into(),
        _ if lately.concealed == 0 => format!("{subject}loses {loss}, all repaired"),
        (false, true) => format!("{heard} arrives too late"),
        (false, false) => format!("{subject}loses {loss}, heard as gaps"),
        (true, true) => format!("{subject}loses {loss}, {heard} arrives too late"),
        (true, false) => format!("{subject}loses {loss}, {heard} heard as gaps"),
    }
}

/// Formats a percentage with at most two significant digits: 12 %, 8 %, 4.8 %.
fn percent(value: f64) -> String {
    let tenths = (value * 10.0).round() / 10.0;
    if value >= 9.95 {
        format!("{value:.0} %")
    } else if tenths > 0.0 {
        format!("{tenths} %")
    } else {
        "under 0.1 %".into()
    }
}

/// A node's health for `GET /status`, from its latest report with its age in seconds.
pub(crate) fn health(report: Option<(&Report, f64)>) -> Health {
    let Some((report, age_s)) = report else {
        return Health {
            fares: Some("has not reported yet".into()),
            ..Health::default()
        };
    };
    let share = |percent: Option<f64>| {
        percent
            .filter(|_| report.listens)
            .map(|percent| (percent * 100.0).round() / 100.0)
    };
    Health {
        counters: Counters::of(report),
        replica_percent: Some(report.replica_percent),
        buffer_ms: Some(report.buffer_ms),
        needed_buffer_ms: report.needed_buffer_ms,
        listens: Some(report.listens),
        jitter_ms: Some(to_ms(report.jitter_us)),
        sync_us: report.timing.map(|timing| timing.sync_us),
        drift_ppm: report.timing.map(|timing| to_ppm(timing.drift_ppb)),
        loss_percent: share(report.lately.loss_percent()),
        concealed_percent: share(not_heard_percent(&report.lately)),
        suffers: Some(report.suffers()),
        silent: Some(report.is_silent()),
        fares: Some(in_words(report)),
        report_age_s: Some((age_s * 10.0).round() / 10.0),
    }
}

/// Converts parts per billion to parts per million, rounded to a hundredth.
fn to_ppm(ppb: i32) -> f64 {
    (f64::from(ppb) / 10.0).round() / 100.0
}

/// Counts the station's listeners, and those with degraded sound. Returns `None` unless this node is the leader.
pub fn audience(node: &Node) -> Option<Audience> {
    node.term()?;
    let me = (node.config().name.as_str(), node.report());
    let others = node.roster().peers().filter(|(_, peer)| !peer.fell_silent);
    let others = others.filter_map(|(_, peer)| Some((peer.name.as_str(), peer.report?.0)));
    let all = std::iter::once(me).chain(others);
    Some(count(all.filter(|(_, report)| report.listens)))
}

fn count<'a>(listeners: impl Iterator<Item = (&'a str, Report)>) -> Audience {
    let mut audience = Audience::default();
    let mut worst = None;
    for (name, report) in listeners {
        audience.listening += 1;
        if !report.suffers() {
            continue;
        }
        audience.suffering += 1;
        let severity = severity(&report);
        let badness = Some((severity, not_heard_percent(&report.lately)));
        if badness > worst {
            worst = badness;
            audience.worst = sanitize(name);
            audience.worst_is_silent = severity == Some(Severity::NoSound);
        }
    }
    audience
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::reporting::monitor::stats::{StatsState, stats_json};
    use lanradio_core::playout::Statistics;
    use lanradio_wire::report::{Bursts, RepairTimes, Timing};

    fn report_json(report: Option<&Report>, age_s: Option<f64>) -> Value {
        json!(health(report.zip(age_s)))
    }

    fn lately(frames: u32, missed: u32, concealed: u32, late: u32) -> Report {
        Report {
            listens: true,
            lately: Lately {
                frames,
                missed,
                concealed,
                late,
                underruns: 0,
            },
            ..Report::default()
        }
    }

    #[test]
    fn summary_names_loss_audible_gaps_and_late_frames() {
        let table = [
            ((0, 0, 0, 0), "waiting for music", false),
            ((500, 0, 0, 0), "no gaps", false),
            ((500, 24, 0, 0), "loses 4.8 %, all repaired", false),
            ((500, 60, 1, 0), "loses 12 %, 0.2 % heard as gaps", true),
            ((500, 54, 5, 3), "loses 11 %, 1 % arrives too late", true),
            ((500, 25, 25, 25), "5 % arrives too late", true),
            ((500, 25, 25, 1), "loses 5 %, heard as gaps", true),
            ((500, 500, 500, 0), "no sound: no audio is arriving", true),
            ((500, 49, 2, 0), "loses 9.8 %, 0.4 % heard as gaps", true),
            ((5_000, 2, 2, 0), "loses under 0.1 %, heard as gaps", true),
            // The frames arrived but could not be decoded.
            ((500, 0, 25, 0), "loses 5 %, heard as gaps", true),
            // A late copy of a frame that had already been concealed.
            ((500, 0, 0, 1), "no gaps", false),
        ];
        for ((frames, missed, concealed, late), words, heard) in table {
            let report = lately(frames, missed, concealed, late);
            assert_eq!(
                (in_words(&report).as_str(), report.suffers()),
                (words, heard)
            );
        }
        let silent = Report {
            listens: false,
            ..lately(500, 0, 5, 0)
        };
        assert_eq!(
            (in_words(&silent).as_str(), silent.suffers()),
            ("not listening", false)
        );
    }

    #[test]
    fn device_underruns_count_as_audible_trouble() {
        for (missed, times, words) in [
            (0, 1, "the sound device stuttered once"),
            (0, 7, "the sound device stuttered 7 times"),
            (
                24,
                7,
                "loses 4.8 %, all repaired; the sound device stuttered 7 times",
            ),
        ] {
            let mut report = lately(500, missed, 0, 0);
            report.lately.underruns = times;
            assert_eq!(
                (in_words(&report).as_str(), report.suffers()),
                (words, true)
            );
        }
    }

    #[test]
    fn no_sound_outranks_any_network_trouble() {
        for (frames, concealed) in [(0, 0), (500, 0), (500, 3), (1, 0)] {
            let mut report = lately(frames, concealed, concealed, 0);
            report.lately = silenced(report.lately);
            let said = (in_words(&report), report.suffers());
            assert_eq!(
                said,
                ("no sound: check its sound device or disk".into(), true)
            );
            let here = trouble(&report, false).unwrap();
            assert_eq!(
                (here.severity, here.words.as_str()),
                (Severity::NoSound, "no sound")
            );
            // The silenced report is still valid on the wire.
            assert_eq!(report.check(), Ok(()));
        }
    }

    #[test]
    fn local_trouble_names_the_network_and_ignores_slight_repaired_loss() {
        let table = [
            ((500, 0, 0, 0), None),
            ((500, 4, 0, 0), None),
            ((0, 0, 0, 0), None),
            (
                (500, 40, 0, 0),
                Some((Severity::Repaired, "the network loses 8 %, all repaired")),
            ),
            (
                (500, 4, 4, 0),
                Some((Severity::Gaps, "the network loses 0.8 %, heard as gaps")),
            ),
            (
                (500, 500, 500, 0),
                Some((
                    Severity::NoSound,
                    "no sound: the network is losing every packet",
                )),
            ),
        ];
        for ((frames, missed, concealed, late), said) in table {
            let trouble = trouble(&lately(frames, missed, concealed, late), false);
            let found = trouble.as_ref();
            let found = found.map(|trouble| (trouble.severity, trouble.words.as_str()));
            assert_eq!(found, said);
        }
    }

    #[test]
    fn without_a_report_all_figures_are_null() {
        let value = report_json(None, None);
        for (field, value) in value.as_object().unwrap() {
            assert_eq!(value.is_null(), field != "fares", "{field}");
        }
        assert_eq!(value["fares"], "has not reported yet");
    }

    #[test]
    fn leader_status_has_the_fields_of_a_nodes_own_statistics() {
        let own = stats_json(&Statistics::default(), StatsState::default());
        let status = report_json(Some(&Report::default()), Some(0.0));
        // The leader and the term belong to the station, and the reasons for rejection are too many to fit in a report.
        let of_the_node_alone = ["leader", "term", "rejected_by"];
        for field in own.as_object().unwrap().keys() {
            let is_reported = status.get(field).is_some();
            assert_eq!(
                is_reported,
                !of_the_node_alone.contains(&field.as_str()),
                "{field}"
            );
        }
        for counted in ["repaired_by", "loss_bursts"] {
            assert_eq!(status[counted], own[counted]);
        }
    }

    #[test]
    fn health_figures_match_the_report() {
        let mut report = lately(500, 60, 1, 0);
        report.totals.received = 10_000;
        report.totals.repaired_by_replica = 1;
        report.totals.repaired_by_unicast = 20;
        report.totals.repaired_by_multicast = 300;
        report.totals.rejected = 4;
        report.bursts = Bursts([300, 20, 0, 1, 0, 0, 2]);
        report.jitter_us = 1_239;
        report.repair = Some(RepairTimes {
            p50_us: 2_345,
            p99_us: 11_000,
        });
        report.timing = Some(Timing {
            sync_us: -1_234,
            drift_ppb: 12_345,
        });
        let value = report_json(Some(&report), Some(3.07));
        let table = [
            ("received", json!(10_000)),
            ("repaired", json!(321)),
            (
                "repaired_by",
                json!({"replica": 1, "unicast": 20, "multicast": 300}),
            ),
            ("rejected", json!(4)),
            (
                "loss_bursts",
                json!({"1": 300, "2": 20, "3-4": 0, "5-8": 1, "9-16": 0, "17-32": 0, "33+": 2}),
            ),
            ("jitter_ms", json!(1.24)),
            ("repair_ms_p50", json!(2.35)),
            ("repair_ms_p99", json!(11.0)),
            ("sync_us", json!(-1_234)),
            ("drift_ppm", json!(12.35)),
            ("loss_percent", json!(12.0)),
            ("concealed_percent", json!(0.2)),
            ("suffers", json!(true)),
            ("fares", json!("loses 12 %, 0.2 % heard as gaps")),
            ("report_age_s", json!(3.1)),
        ];
        for (field, said) in table {
            assert_eq!(value[field], said, "{field}");
        }
        // A node that only sends plays nothing, so it has no loss, sync or drift figures.
        let sends = report_json(Some(&Report::default()), Some(0.0));
        for field in ["sync_us", "drift_ppm"] {
            assert!(sends[field].is_null(), "{field}");
        }
        assert_eq!(
            (&sends["received"], &sends["loss_percent"]),
            (&json!(0), &Value::Null)
        );
    }

    type Listeners<'a> = &'a [(&'a str, Report)];
    type Counted<'a> = (usize, usize, &'a str, bool);

    #[test]
    fn worst_listener_is_named() {
        let underruns = |times| {
            let mut report = lately(500, 0, 0, 0);
            report.lately.underruns = times;
            report
        };
        let (dry, mute) = (underruns(1), underruns(500));
        let table: [(Listeners<'_>, Counted<'_>); 5] = [
            (&[], (0, 0, "", false)),
            (&[("bar", lately(500, 30, 0, 0))], (1, 0, "", false)),
            (&[("bar", dry)], (1, 1, "bar", false)),
            (
                &[
                    ("bar", dry),
                    ("hall", lately(500, 0, 2, 0)),
                    ("ha\u{7}ll 2", lately(500, 0, 3, 0)),
                    ("attic", lately(500, 0, 3, 0)),
                    ("cellar", lately(500, 0, 0, 0)),
                ],
                (5, 4, "hall 2", false),
            ),
            // Silence is worse than any gap.
            (
                &[
                    ("hall", lately(500, 400, 400, 0)),
                    ("bar", mute),
                    ("attic", lately(500, 499, 499, 0)),
                ],
                (3, 3, "bar", true),
            ),
        ];
        for (listeners, (listening, suffering, worst, is_silent)) in table {
            let audience = count(listeners.iter().copied());
            assert_eq!(
                (
                    audience.listening,
                    audience.suffering,
                    audience.worst.as_str(),
                    audience.worst_is_silent
                ),
                (listening, suffering, worst, is_silent)
            );
        }
    }
}
