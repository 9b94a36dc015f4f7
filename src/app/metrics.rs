//! What does Prometheus learn (`GET /metrics`)? What `status` says, in its text format: a node of itself, the leader of everybody.

use std::collections::BTreeMap;
use std::fmt::Write;

use super::member::Member;
use crate::io::terminal::sanitize;
use crate::time::Instant;
use crate::wire::report::Report;

/// The media type.
pub(super) const KIND: &str = "text/plain; version=0.0.4; charset=utf-8";

/// Name, help, and where a report has it.
type OfReport = (&'static str, &'static str, fn(&Report) -> Option<f64>);

#[rustfmt::skip]
const OF_NODES: [OfReport; 13] = [
    ("frames_received_total", "Frames of 20 ms played with their data.", |r| Some(r.totals.received as f64)),
    ("frames_repaired_total", "Frames that the network lost, and that came in time all the same.", |r| Some(r.totals.repaired() as f64)),
    ("frames_late_total", "Frames that came after their time.", |r| Some(r.totals.late as f64)),
    ("frames_lost_total", "Frames that never came.", |r| Some(r.totals.lost as f64)),
    ("frames_concealed_total", "Frames that were heard as gaps.", |r| Some(r.totals.concealed as f64)),
    ("underruns_total", "Times that the sound device ran dry.", |r| Some(r.totals.underruns as f64)),
    ("suffering", "Whether there were gaps in the last ten seconds.", |r| Some(r.suffers().into())),
    ("silent", "Whether there is no sound at all.", |r| Some(r.is_silent().into())),
    ("buffer_seconds", "Time between sending and hearing.", |r| Some(f64::from(r.buffer_ms) / 1e3)),
    ("jitter_seconds", "How much the packets' travel time varies.", |r| Some(f64::from(r.jitter_us) / 1e6)),
    ("sync_error_seconds", "How much too late the sound is.", |r| Some(f64::from(r.timing?.sync_us) / 1e6)),
    ("drift_ratio", "How much faster than the sound device the station is.", |r| Some(f64::from(r.timing?.drift_ppb) / 1e9)),
    ("replica_ratio", "How much of the programme is copied.", |r| Some(f64::from(r.replica_percent) / 100.0)),
];

/// All metrics; there are some also while nothing is on air.
pub(super) fn text(member: &Member, now: Instant) -> String {
    let (engine, node) = (&member.engine, &member.engine.node);
    let mut out = String::new();
    let term = node.followed_term();
    for (name, help, value) in [
        (
            "on_air",
            "Whether this node takes part in a station.",
            term.is_some().into(),
        ),
        ("leader", "Whether it leads.", node.term().is_some().into()),
        (
            "term",
            "Rises with every takeover.",
            term.map_or(0, |term| term.counter).into(),
        ),
        (
            "listeners",
            "Nodes that listen.",
            engine.listener_count() as f64,
        ),
        (
            "heirs",
            "Nodes that would take over.",
            node.roster().heirs().len() as f64,
        ),
        (
            "listeners_missing",
            "Listeners that are gone or silent.",
            engine.attendance.missing(now).count() as f64,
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
        "The release.",
        [(label("version", env!("CARGO_PKG_VERSION")), 1.0)],
    );
    let rejected = member
        .statistics()
        .rejected
        .into_iter()
        .map(|(reason, count)| (label("reason", reason), count as f64));
    family(
        &mut out,
        "rejected_total",
        "Packets and requests that were not used.",
        rejected,
    );
    let missing = engine
        .attendance
        .missing(now)
        .map(|one| (label("name", &one.name), one.for_s.into()));
    family(
        &mut out,
        "missing_seconds",
        "For how long a listener has been gone or silent.",
        missing.collect::<BTreeMap<_, _>>(),
    );

    let others = node
        .roster()
        .peers()
        .filter(|(_, peer)| node.term().is_some() && !peer.fell_silent);
    let others = others.filter_map(|(id, peer)| Some((id, &peer.name, peer.report?.0)));
    let all =
        std::iter::once((node.config().node, &node.config().name, node.report())).chain(others);
    // Ids change with every start, so they only tell listeners of one name apart.
    let mut reports = BTreeMap::new();
    for (id, name, report) in all.filter(|(.., report)| report.listens) {
        let name = label("name", name);
        let labels = if reports.contains_key(&name) {
            format!("{name},node=\"{id}\"")
        } else {
            name
        };
        reports.insert(labels, report);
    }
    for (name, help, of) in OF_NODES {
        let samples = reports
            .iter()
            .filter_map(|(labels, report)| Some((labels.clone(), of(report)?)));
        family(&mut out, name, help, samples);
    }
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
