//! Prometheus metrics (`GET /metrics`).
//!
//! These are the figures of `status` in the Prometheus text format. A node reports its own; the leader reports those of every listener.

use std::collections::BTreeMap;
use std::fmt::Write;

use crate::reporting::monitor::problem::{Code, Problem};
use crate::reporting::monitor::status::{Delivery, Unavailable};
use lanradio_core::engine::Engine;
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::bells::{Outcome, Reason};
use lanradio_wire::report::Report;
use lanradio_wire::time::Instant;

/// The media type of the response.
pub(crate) const KIND: &str = "text/plain; version=0.0.4; charset=utf-8";

/// A metric's name, its help text, and the function that reads its value from a report.
type NodeMetric = (&'static str, &'static str, fn(&Report) -> Option<f64>);

#[rustfmt::skip]
const NODE_METRICS: [NodeMetric; 13] = [
    ("frames_received_total", "Frames of 20 ms that were played from received data.", |r| Some(r.totals.received as f64)),
    ("frames_repaired_total", "Frames that the network lost and that were repaired in time.", |r| Some(r.totals.repaired() as f64)),
    ("frames_late_total", "Frames that arrived too late to be played.", |r| Some(r.totals.late as f64)),
    ("frames_lost_total", "Frames that never arrived.", |r| Some(r.totals.lost as f64)),
    ("frames_concealed_total", "Frames that were heard as gaps.", |r| Some(r.totals.concealed as f64)),
    ("underruns_total", "Buffer underruns of the sound device.", |r| Some(r.totals.underruns as f64)),
    ("suffering", "Whether there were gaps in the last ten seconds.", |r| Some(r.suffers().into())),
    ("silent", "Whether the listener has no sound at all.", |r| Some(r.is_silent().into())),
    ("buffer_seconds", "Delay between sending and playback.", |r| Some(f64::from(r.buffer_ms) / 1e3)),
    ("jitter_seconds", "Variation in packet transit time.", |r| Some(f64::from(r.jitter_us) / 1e6)),
    ("sync_error_seconds", "Playback timing error; positive means late.", |r| Some(f64::from(r.timing?.sync_us) / 1e6)),
    ("drift_ratio", "Clock drift; positive means that the station's clock is faster than the sound device's.", |r| Some(f64::from(r.timing?.drift_ppb) / 1e9)),
    ("replica_ratio", "Fraction of the queue that this node has copied.", |r| Some(f64::from(r.replica_percent) / 100.0)),
];

/// The outcomes of this room's bells since the node started.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct BellCounts {
    rung: u64,
    muted: u64,
    /// In the order of [`Reason::ALL`].
    missed: [u64; Reason::ALL.len()],
}

impl BellCounts {
    pub(crate) fn add(&mut self, outcome: Outcome) {
        match outcome {
            Outcome::Claimed | Outcome::NotDue => {}
            Outcome::Rang => self.rung += 1,
            Outcome::Muted | Outcome::Alarm => self.muted += 1,
            Outcome::Missed(reason) => self.missed[reason as usize] += 1,
        }
    }

    /// Formats the counts as metrics.
    pub(crate) fn text(self) -> String {
        let mut out = String::new();
        let total = |count| [(String::new(), count as f64)];
        let help = "Bells that this room has rung.";
        family(&mut out, "bells_rung_total", help, total(self.rung));
        let help = "Bells that were silent, because this room was muted or the alarm was on.";
        family(&mut out, "bells_muted_total", help, total(self.muted));
        let missed = Reason::ALL
            .into_iter()
            .zip(self.missed)
            .map(|(reason, count)| (label("reason", reason.as_str()), count as f64));
        let help = "Bells that this room has missed, by reason.";
        family(&mut out, "bells_missed_total", help, missed);
        out
    }
}

/// Formats the number of the site's problems. Every code has a sample, so that an alert can compare it with 0.
pub(crate) fn problems(problems: &[Problem]) -> String {
    let counts = Code::ALL.map(|code| {
        let count = problems.iter().filter(|one| one.code == code).count();
        (label("code", &code.name()), count as f64)
    });
    let mut out = String::new();
    let help = "Problems in the whole site, by code.";
    family(&mut out, "problems", help, counts);
    out
}

/// Formats all metrics of the station. Some exist even while nothing is on air.
pub(crate) fn text(engine: &Engine, rejected: BTreeMap<&str, u64>, now: Instant) -> String {
    let node = engine.node();
    let mut out = String::new();
    let term = node.followed_term();
    for (name, help, value) in [
        (
            "on_air",
            "Whether this node is part of a station.",
            term.is_some().into(),
        ),
        (
            "leader",
            "Whether this node is the leader.",
            node.term().is_some().into(),
        ),
        (
            "term",
            "Leader term; increases with every takeover.",
            term.map_or(0, |term| term.counter).into(),
        ),
        (
            "listeners",
            "Number of nodes that are listening.",
            engine.listener_count() as f64,
        ),
        (
            "subscribers",
            "Number of nodes that have subscribed to this node for unicast delivery.",
            engine.subscriber_count() as f64,
        ),
        (
            "heirs",
            "Number of nodes that are ready to take over.",
            node.roster().heirs().len() as f64,
        ),
        (
            "listeners_missing",
            "Number of listeners that are missing or silent.",
            engine.attendance().missing(now).count() as f64,
        ),
        (
            "frames_sent_total",
            "Frames that this node has sent.",
            node.frames_sent() as f64,
        ),
    ] {
        family(&mut out, name, help, [(String::new(), value)]);
    }
    family(
        &mut out,
        "build_info",
        "The version of lanradio.",
        [(label("version", crate::base::version::VERSION), 1.0)],
    );
    let unavailable = Unavailable::of(node);
    let reasons = [
        ("sender_gone", unavailable.sender_gone),
        ("file_missing", unavailable.file_missing),
        ("no_copy", unavailable.no_copy),
    ];
    family(
        &mut out,
        "songs_unavailable",
        "Songs in the queue that cannot play, by reason.",
        reasons.map(|(reason, count)| (label("reason", reason), count as f64)),
    );
    let rejected = rejected
        .into_iter()
        .map(|(reason, count)| (label("reason", reason), count as f64));
    family(
        &mut out,
        "rejected_total",
        "Packets and requests that were rejected, by reason.",
        rejected,
    );
    let missing = engine
        .attendance()
        .missing(now)
        .map(|one| (label("name", &one.name), one.for_s.into()));
    family(
        &mut out,
        "missing_seconds",
        "How long a listener has been missing or silent.",
        missing.collect::<BTreeMap<_, _>>(),
    );

    let others = node
        .roster()
        .peers()
        .filter(|(_, peer)| node.term().is_some() && !peer.fell_silent);
    let others = others.filter_map(|(id, peer)| Some((id, &peer.name, peer.report?.0)));
    let all =
        std::iter::once((node.config().node, &node.config().name, node.report())).chain(others);
    // Ids change with every start, so they are used only to distinguish listeners with the same name.
    let mut reports = BTreeMap::new();
    for (id, name, report) in all.filter(|(.., report)| report.listens) {
        let name = label("name", name);
        let labels = if reports.contains_key(&name) {
            format!("{name},node=\"{id}\"")
        } else {
            name
        };
        reports.insert(labels, (id, report));
    }
    for (name, help, of) in NODE_METRICS {
        let samples = reports
            .iter()
            .filter_map(|(labels, (_, report))| Some((labels.clone(), of(report)?)));
        family(&mut out, name, help, samples);
    }
    let cuts = reports
        .iter()
        .map(|(labels, (_, report))| (labels.clone(), f64::from(report.cuts)));
    let help = "Cuts in the sound that brought the listener back in step.";
    family(&mut out, "cuts_total", help, cuts);
    let unicast = reports.into_iter().filter_map(|(labels, (id, _))| {
        let is_unicast = Delivery::of(node, id)? == Delivery::Unicast;
        Some((labels, is_unicast.into()))
    });
    family(
        &mut out,
        "unicast",
        "Whether the listener gets its sound by unicast instead of multicast.",
        unicast,
    );
    out
}

fn family(
    out: &mut String,
    name: &str,
    help: &str,
    samples: impl IntoIterator<Item = (String, f64)>,
) {
    let kind = if name.ends_with("_total") {
        "counter"
    } else {
        "gauge"
    };
    let _ = writeln!(
        out,
        "# HELP lanradio_{name} {help}\n# TYPE lanradio_{name} {kind}"
    );
    for (labels, value) in samples {
        let labels = if labels.is_empty() {
            labels
        } else {
            format!("{{{labels}}}")
        };
        let _ = writeln!(out, "lanradio_{name}{labels} {value}");
    }
}

fn label(name: &str, value: &str) -> String {
    let value = sanitize(value).replace('\\', "\\\\").replace('"', "\\\"");
    format!("{name}=\"{value}\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missed_bell_counts_under_its_own_reason() {
        for reason in Reason::ALL {
            let mut counts = BellCounts::default();
            counts.add(Outcome::Missed(reason));
            let (text, name) = (counts.text(), reason.as_str());
            let counted = Vec::from_iter(text.lines().filter(|line| line.ends_with(" 1")));
            assert_eq!(
                counted,
                [format!(
                    "lanradio_bells_missed_total{{reason=\"{name}\"}} 1"
                )]
            );
        }
    }
}
