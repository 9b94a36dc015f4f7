//! The table that `status` prints: what is playing, the listeners and their health.
//!
//! It is built from the leader's JSON, which may come from another release. Missing fields are left out or shown as a dash.

use std::cmp::Ordering;
use std::time::Duration;

use serde_json::Value;
use unicode_width::UnicodeWidthStr;

use super::absences;
use super::health_details::{self, clock, of_length, of_signed_ms};
use crate::console::title_of;
use lanradio_sys::terminal::sanitize;

/// The columns of the table. The first one marks those that have trouble.
const COLUMNS: [&str; 7] = ["", "name", "role", "copied", "buffer", "sync", "health"];
/// Blanks after each of them.
const GAPS: [usize; COLUMNS.len()] = [1, 2, 2, 2, 2, 2, 0];
/// Of what comes so many titles are named, unless everything is asked for.
const TITLES: usize = 5;

/// The status for people; with `everything`, all figures of all listeners.
pub(crate) fn table(status: &Value, everything: bool) -> String {
    let mut out = match &status["playing"] {
        Value::Null => "nothing is playing\n".into(),
        playing => {
            let time = |field: &str| playing[field].as_u64().map(Duration::from_millis);
            let length = time("duration_ms").map(|length| format!(" / {}", of_length(length)));
            let paused = if status["paused"] == true {
                " · paused"
            } else {
                ""
            };
            format!(
                "♪ {}  {}{}{paused}\n",
                title(playing),
                clock(time("position_ms").unwrap_or_default()),
                length.unwrap_or_default()
            )
        }
    };
    let queue: Vec<&Value> = status["queue"].as_array().into_iter().flatten().collect();
    let named = if everything { queue.len() } else { TITLES };
    for (at, track) in queue.iter().take(named).enumerate() {
        let when = if at == 0 { "next" } else { "then" };
        out += &format!("  {when}: {}\n", title(track));
    }
    if queue.len() > named {
        out += &format!("  and {} more\n", queue.len() - named);
    }
    let nodes: Vec<&Value> = status["nodes"].as_array().into_iter().flatten().collect();
    let missing = status["missing"].as_array().map_or(&[][..], Vec::as_slice);
    out += &format!(
        "sent by {}{}\n",
        text(&status["name"]),
        summary(&nodes, missing.len())
    );
    out.extend(missing.iter().map(|absence| {
        format!(
            "! {} (or run lanradio dismiss)\n",
            absences::in_words(absence)
        )
    }));
    if everything {
        let (station, term) = (text(&status["station"]), &status["term"]["counter"]);
        out += &format!(
            "station {station}, term {term}, quorum {}\n",
            status["quorum"]
        );
    }
    out + "\n" + &node_table(nodes, everything)
}

fn title(track: &Value) -> String {
    let of = |field: &str| sanitize(track[field].as_str().unwrap_or_default());
    title_of(&of("title"), &of("artist"))
}

/// How many listen, and how many of them have trouble; nothing if nobody has reported.
fn summary(nodes: &[&Value], missing: usize) -> String {
    let count = |field: &str| nodes.iter().filter(|node| is(field, node)).count();
    match (count("listens"), count("suffers")) {
        (0, _) => String::new(),
        (listening, 0) if missing > 0 => format!(" · {listening} listening, {missing} missing"),
        (listening, 0) => format!(" · {listening} listening, all well"),
        (listening, troubled) => format!(" · {listening} listening, {troubled} with problems (!)"),
    }
}

fn is(field: &str, node: &Value) -> bool {
    node[field].as_bool() == Some(true)
}

/// A row for each node, and figures below those that have trouble. These come first, the worst on top.
fn node_table(mut nodes: Vec<&Value>, everything: bool) -> String {
    let explains = |node| is("suffers", node) || everything && is("listens", node);
    let heard = |node: &Value| node["concealed_percent"].as_f64().unwrap_or(0.0);
    nodes.sort_by(|a, b| {
        let rank = |node| (is("suffers", node), heard(node));
        rank(b).partial_cmp(&rank(a)).unwrap_or(Ordering::Equal)
    });
    let mut rows = vec![COLUMNS.map(String::from)];
    rows.extend(nodes.iter().map(|node| row(node)));
    let explained = (nodes.iter()).map(|node| explains(node).then(|| health_details::lines(node)));
    let lines = aligned(&rows, GAPS).zip(std::iter::once(None).chain(explained));
    lines
        .map(|(line, explained)| line + &explained.unwrap_or_default())
        .collect()
}

/// A line for each row, in columns with so many blanks after them.
pub(crate) fn aligned<const N: usize>(
    rows: &[[String; N]],
    gaps: [usize; N],
) -> impl Iterator<Item = String> {
    let widths: [usize; N] =
        std::array::from_fn(|at| rows.iter().map(|row| row[at].width()).max().unwrap_or(0));
    rows.iter().map(move |row| {
        let mut line = String::new();
        for ((cell, width), gap) in row.iter().zip(widths).zip(gaps) {
            line += cell;
            line.extend(std::iter::repeat_n(' ', width - cell.width() + gap));
        }
        format!("{}\n", line.trim_end())
    })
}

fn row(node: &Value) -> [String; COLUMNS.len()] {
    let number = |name: &str, unit: &str| {
        let number = node[name].as_u64();
        number.map_or("–".into(), |number| format!("{number} {unit}"))
    };
    let sync = node["sync_us"].as_i64();
    let sync = sync.map(|us| of_signed_ms(us as f64 / 1e3));
    // Who takes over first is the first one.
    let place = node["rank"].as_u64().map(|rank| format!(" {}", rank + 1));
    [
        if is("suffers", node) { "!" } else { "" }.into(),
        text(&node["name"]),
        text(&node["role"]) + &place.unwrap_or_default(),
        number("replica_percent", "%"),
        number("buffer_ms", "ms"),
        sync.unwrap_or("–".into()),
        text(&node["fares"]),
    ]
}

/// Text of the leader's, or a dash.
fn text(value: &Value) -> String {
    sanitize(value.as_str().unwrap_or("–"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::monitor::listener_health::{report_json, silenced};
    use lanradio_wire::report::{Lately, Report, Timing};

    fn node(name: &str, role: &str, report: Option<&Report>) -> Value {
        let mut node = report_json(report, report.map(|_| 1.0));
        for (field, value) in [("name", name), ("role", role)] {
            node[field] = value.into();
        }
        node["rank"] = if role == "standby" {
            0.into()
        } else {
            Value::Null
        };
        node
    }

    fn listener(repaired: u32, concealed: u32) -> Report {
        let mut report = Report {
            listens: true,
            buffer_ms: 500,
            longest_burst: u32::from(repaired > 0),
            lately: Lately {
                frames: 500,
                missed: repaired + concealed,
                concealed,
                ..Lately::default()
            },
            ..Report::default()
        };
        report.totals.received = 90_000;
        report.totals.repaired_by_unicast = u64::from(repaired);
        report.totals.concealed = u64::from(concealed);
        report
    }

    /// The same, which is heard so much too late, in µs.
    fn late(report: Report, sync_us: i32) -> Report {
        let timing = Some(Timing {
            sync_us,
            drift_ppb: -81_000,
        });
        Report { timing, ..report }
    }

    fn lines(nodes: &[Value], everything: bool) -> Vec<String> {
        let status = json!({
            "station": "0badcafe", "name": "kitchen", "term": {"counter": 1}, "quorum": 1, "playing": null, "queue": [], "nodes": nodes,
        });
        table(&status, everything)
            .lines()
            .map(String::from)
            .collect()
    }

    #[test]
    fn those_that_have_trouble_are_counted_marked_and_on_top_the_worst_first() {
        let mut mute = listener(0, 0);
        mute.lately = silenced(mute.lately);
        let lines = lines(
            &[
                node("kitchen", "leader", Some(&Report::default())),
                node("attic", "standby", Some(&listener(0, 0))),
                node("bar", "listener", Some(&late(listener(59, 1), -12_345))),
                node("cellar", "standby", Some(&late(listener(24, 0), 40))),
                node("hall\u{1b}[2J", "listener", Some(&listener(0, 60))),
                node("porch", "listener", Some(&mute)),
                node("new", "listener", None),
            ],
            false,
        );
        let table = [
            "nothing is playing",
            "sent by kitchen · 5 listening, 3 with problems (!)",
            "",
            "  name     role       copied  buffer  sync      health",
            "! porch    listener   0 %     500 ms  –         no sound: check its sound device or disk",
            "    frames         90000 received",
            "! hall     listener   0 %     500 ms  –         loses 12 %, heard as gaps",
            "    frames         90000 received, 60 heard as gaps",
            "! bar      listener   0 %     500 ms  -12 ms    loses 12 %, 0.2 % heard as gaps",
            "    frames         90000 received, 59 repaired, 1 heard as a gap",
            "    repaired       59 by unicast",
            "    lost in a row  longest 1 (20 ms)",
            "    sound device   drift -81.0 ppm",
            "  kitchen  leader     0 %     0 ms    –         not listening",
            "  attic    standby 1  0 %     500 ms  –         no gaps",
            "  cellar   standby 1  0 %     500 ms  +0.04 ms  loses 4.8 %, all repaired",
            "  new      listener   –       –       –         has not reported yet",
        ];
        assert_eq!(lines, table);
    }

    #[test]
    fn all_figures_of_those_that_do_well_are_there_for_the_asking() {
        let mut sends = listener(7, 0);
        sends.listens = false;
        let nodes = [
            node("kitchen", "leader", Some(&sends)),
            node("cellar", "standby", Some(&listener(24, 0))),
            node("new", "listener", None),
        ];
        let mut expected = lines(&nodes, false);
        let at = expected.iter().position(|line| line.contains("cellar"));
        let figures = [
            "    frames         90000 received, 24 repaired",
            "    repaired       24 by unicast",
            "    lost in a row  longest 1 (20 ms)",
        ];
        let at = at.unwrap() + 1;
        expected.splice(at..at, figures.map(String::from));
        expected.insert(2, "station 0badcafe, term 1, quorum 1".into());
        assert_eq!(lines(&nodes, true), expected);
    }

    #[test]
    fn what_plays_and_comes_is_named_and_a_long_list_is_counted() {
        let track = |title: &str| json!({"title": title, "artist": "", "duration_ms": 1_000});
        let queue: Vec<_> = (1..=8).map(|n| track(&format!("Song {n}"))).collect();
        let status = json!({
            "playing": {"title": "Girl from Ipanema", "artist": "Stan\u{7} Getz", "position_ms": 3_608_000, "duration_ms": null},
            "queue": queue, "name": "kitchen", "nodes": [],
        });
        let said = table(&status, false);
        let begins = "♪ Girl from Ipanema – Stan Getz  1:00:08\n  next: Song 1\n";
        assert!(said.starts_with(begins), "{said}");
        assert!(
            said.contains("  then: Song 5\n  and 3 more\nsent by kitchen\n"),
            "{said}"
        );
        assert!(table(&status, true).contains("  then: Song 8\nsent by"));
    }

    #[test]
    fn the_number_of_listeners_is_said_in_a_few_words() {
        let (good, bad) = (listener(3, 0), listener(3, 3));
        let table: [(&[&Report], &str); 4] = [
            (&[], ""),
            (&[&good], " · 1 listening, all well"),
            (&[&bad], " · 1 listening, 1 with problems (!)"),
            (&[&good, &bad], " · 2 listening, 1 with problems (!)"),
        ];
        for (reports, said) in table {
            let nodes = reports
                .iter()
                .map(|report| node("n", "listener", Some(report)));
            let nodes: Vec<_> = nodes.collect();
            assert_eq!(summary(&nodes.iter().collect::<Vec<_>>(), 0), said);
        }
    }

    #[test]
    fn the_answer_of_an_older_leader_is_shown_as_far_as_it_goes() {
        let old = json!({"name": "bar", "role": "listener", "rank": null, "replica_percent": 7, "received": 5, "lost": 0, "concealed": 1, "buffer_ms": 500});
        let lines = lines(&[old], false);
        let row = " bar   listener  7 %     500 ms  –     –";
        assert_eq!(lines.last().unwrap(), row);
    }
}
