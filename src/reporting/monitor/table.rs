//! The table that `status` prints: what is playing, the listeners and their health.
//!
//! The status may come from another release. Missing fields are left out or shown as a dash.

use std::cmp::Ordering;
use std::time::Duration;

use unicode_width::UnicodeWidthStr;

use super::advice::{Advice, Need};
use super::health_details::{self, clock, of_length, of_signed_ms};
use super::problem::{self, Code, Problem};
use super::status::{Missing, NodeStatus, SongSummary, StationStatus};
use crate::base::console::title_of;
use lanradio_sys::terminal::sanitize;

/// The column headings. The first column marks the listeners with problems.
const COLUMNS: [&str; 8] = [
    "", "name", "role", "delivery", "copied", "buffer", "sync", "health",
];
/// The number of spaces after each column.
const GAPS: [usize; COLUMNS.len()] = [1, 2, 2, 2, 2, 2, 2, 0];
/// The number of upcoming titles that are listed without `-v`.
pub(crate) const TITLES: usize = 5;

/// Formats the status as text. With `everything`, it includes all titles, and the role and statistics of every node. `problems` are
/// those of the whole site, or `None` if they are unknown.
pub(crate) fn table(
    status: &StationStatus,
    problems: Option<&[Problem]>,
    everything: bool,
) -> String {
    let mut out = match &status.playing {
        None => "nothing is playing\n".into(),
        Some(playing) => {
            let length = playing.song.duration_ms.map(Duration::from_millis);
            format!(
                "♪ {}  {}{}{}\n",
                title(&playing.song),
                clock(Duration::from_millis(playing.position_ms)),
                length
                    .map(|length| format!(" / {}", of_length(length)))
                    .unwrap_or_default(),
                match (status.paused, status.starting) {
                    (true, _) => " · paused",
                    (_, true) => " · loading",
                    _ => "",
                }
            )
        }
    };
    let named = if everything {
        status.queue.len()
    } else {
        TITLES
    };
    for (at, song) in status.queue.iter().take(named).enumerate() {
        let when = if at == 0 { "next" } else { "then" };
        out += &format!("  {when}: {}\n", title(song));
    }
    let waiting = status.waiting.unwrap_or(status.queue.len());
    if waiting > named {
        out += &format!("  and {} more\n", waiting - named);
    }
    let summary = summary(status, problems);
    out += &format!("sent by {}{summary}\n", sanitize(&status.name));
    out.extend(
        status
            .unavailable
            .in_words()
            .map(|words| format!("! {words}\n")),
    );
    let listed = problems.unwrap_or_default();
    for missing in status.missing.iter().filter(|one| !is_listed(one, listed)) {
        out += &format!("! {} (or run lanradio dismiss)\n", missing.in_words());
    }
    // The leader's own line above says more about its unavailable songs.
    let is_repeated = |one: &Problem| {
        one.code == Code::SongsUnavailable
            && status.unavailable.songs > 0
            && one.computer.as_ref() == Some(&status.name)
    };
    out += &problem::lines(listed.iter().filter(|one| !is_repeated(one)));
    out.extend(
        problem::list(muted(status).map(|node| node.name.as_str()))
            .map(|names| format!("muted or at 0 %: {}\n", sanitize(&names))),
    );
    if everything {
        let station = sanitize(&status.station);
        let term = status.term.counter;
        out += &format!("station {station}, term {term}, quorum {}\n", status.quorum);
        let nodes = status.nodes.iter();
        let needs = nodes.map(|node| Need {
            name: &node.name,
            listens: node.health.listens,
            buffer_ms: node.health.needed_buffer_ms,
        });
        if let Some(advice) = Advice::of(needs) {
            out += &format!("{}\n  {}\n", advice.text(), advice.remedy());
        }
    }
    let nodes = if everything || status.nodes.iter().any(is_degraded) {
        node_table(status.nodes.iter().collect(), everything)
    } else {
        health_table(&status.nodes)
    };
    out + "\n" + &nodes
}

/// Whether the site's problems include a listener that the leader misses.
fn is_listed(missing: &Missing, problems: &[Problem]) -> bool {
    problems.iter().any(|problem| {
        matches!(problem.code, Code::RoomOffline | Code::NoSignal)
            && problem.room.as_ref() == Some(&missing.name)
    })
}

fn title(song: &SongSummary) -> String {
    title_of(&sanitize(&song.title), &sanitize(&song.artist))
}

/// Summarises how many nodes listen, and how many of them have problems. It is empty if no listener has reported.
fn summary(status: &StationStatus, problems: Option<&[Problem]>) -> String {
    let count = |is: fn(&NodeStatus) -> bool| status.nodes.iter().filter(|node| is(node)).count();
    let missing = status.missing.len();
    let muted = muted(status).count();
    let has_problems = problems.is_some_and(|problems| !problems.is_empty());
    match (count(listens), count(is_degraded)) {
        (0, _) => String::new(),
        (listening, 0) if missing > 0 => format!(" · {listening} listening, {missing} missing"),
        (listening, 0) if muted > 0 => format!(" · {listening} listening, {muted} muted"),
        (listening, 0) if problems.is_none() => {
            format!(" · {listening} listening, no list of problems (see lanradio doctor)")
        }
        (listening, 0) if status.unavailable.songs > 0 || has_problems => {
            format!(" · {listening} listening")
        }
        (listening, 0) => format!(" · {listening} listening, all well"),
        (listening, troubled) => format!(" · {listening} listening, {troubled} with problems (!)"),
    }
}

fn muted(status: &StationStatus) -> impl Iterator<Item = &NodeStatus> {
    status
        .nodes
        .iter()
        .filter(|node| node.muted == Some(true) || node.volume_percent == Some(0))
}

fn listens(node: &NodeStatus) -> bool {
    node.health.listens == Some(true)
}

fn is_degraded(node: &NodeStatus) -> bool {
    node.health.suffers == Some(true)
}

/// Formats only the name and the health of each node.
fn health_table(nodes: &[NodeStatus]) -> String {
    let rows = std::iter::once(COLUMNS.map(String::from)).chain(nodes.iter().map(row));
    let rows = rows.map(|[_, name, .., health]| [name, health]);
    columns(&Vec::from_iter(rows))
}

/// Formats a row for each node. Nodes with problems come first, the worst on top, and have their statistics below them.
fn node_table(mut nodes: Vec<&NodeStatus>, everything: bool) -> String {
    let explains = |node| is_degraded(node) || everything && listens(node);
    let rank = |node: &NodeStatus| {
        (
            is_degraded(node),
            node.health.concealed_percent.unwrap_or(0.0),
        )
    };
    nodes.sort_by(|a, b| rank(b).partial_cmp(&rank(a)).unwrap_or(Ordering::Equal));
    let mut rows = vec![COLUMNS.map(String::from)];
    rows.extend(nodes.iter().map(|node| row(node)));
    let explained = nodes
        .iter()
        .map(|node| explains(node).then(|| health_details::lines(&node.health)));
    let lines = aligned(&rows, GAPS).zip(std::iter::once(None).chain(explained));
    lines
        .map(|(line, explained)| line + &explained.unwrap_or_default())
        .collect()
}

/// The text of a table whose columns are two spaces apart.
pub(crate) fn columns<const N: usize>(rows: &[[String; N]]) -> String {
    aligned(rows, [2; N]).collect()
}

/// Aligns `rows` in columns, and returns a line for each. `gaps` is the number of spaces after each column.
fn aligned<const N: usize>(rows: &[[String; N]], gaps: [usize; N]) -> impl Iterator<Item = String> {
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

fn row(node: &NodeStatus) -> [String; COLUMNS.len()] {
    let health = &node.health;
    let or_dash = |cell: Option<String>| cell.unwrap_or_else(|| "–".into());
    let place = node.rank.map(|rank| format!(" {}", rank.saturating_add(1)));
    [
        String::from(if is_degraded(node) { "!" } else { "" }),
        sanitize(&node.name),
        node.role.name().to_owned() + &place.unwrap_or_default(),
        or_dash(node.delivery.map(|delivery| delivery.name().into())),
        or_dash(health.replica_percent.map(|percent| format!("{percent} %"))),
        or_dash(health.buffer_ms.map(|ms| format!("{ms} ms"))),
        or_dash(health.sync_us.map(|us| of_signed_ms(f64::from(us) / 1e3))),
        or_dash(health.fares.as_deref().map(sanitize)),
    ]
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::reporting::monitor::listener_health::{health, silenced};
    use lanradio_wire::report::{Lately, Report, Timing};

    fn read(status: Value) -> StationStatus {
        serde_json::from_value(status).unwrap()
    }

    fn node(name: &str, role: &str, report: Option<&Report>) -> Value {
        let mut node = json!(health(report.zip(Some(1.0))));
        for (field, value) in [("name", name), ("role", role)] {
            node[field] = value.into();
        }
        node["rank"] = if role == "standby" {
            0.into()
        } else {
            Value::Null
        };
        node["delivery"] = match role {
            "standby" => "multicast".into(),
            _ if name == "bar" => "unicast".into(),
            _ => Value::Null,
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

    /// Adds timing to `report`: the sound is heard `sync_us` late.
    fn late(report: Report, sync_us: i32) -> Report {
        let timing = Some(Timing {
            sync_us,
            drift_ppb: -81_000,
        });
        Report { timing, ..report }
    }

    fn lines(nodes: &[Value], everything: bool) -> Vec<String> {
        let status = read(json!({
            "station": "0badcafe", "name": "kitchen", "term": {"counter": 1}, "quorum": 1, "playing": null, "queue": [], "nodes": nodes,
        }));
        table(&status, Some(&[]), everything)
            .lines()
            .map(String::from)
            .collect()
    }

    #[test]
    fn nodes_with_trouble_are_counted_marked_and_listed_worst_first() {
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
            "  name     role       delivery   copied  buffer  sync      health",
            "! porch    listener   –          0 %     500 ms  –         no sound: check its sound device or disk",
            "    frames         90000 received",
            "! hall     listener   –          0 %     500 ms  –         loses 12 %, heard as gaps",
            "    frames         90000 received, 60 heard as gaps",
            "! bar      listener   unicast    0 %     500 ms  -12 ms    loses 12 %, 0.2 % heard as gaps",
            "    frames         90000 received, 59 repaired, 1 heard as a gap",
            "    repaired       59 by unicast",
            "    lost in a row  longest 1 (20 ms)",
            "    sound device   drift -81.0 ppm",
            "  kitchen  leader     –          0 %     0 ms    –         not listening",
            "  attic    standby 1  multicast  0 %     500 ms  –         no gaps",
            "  cellar   standby 1  multicast  0 %     500 ms  +0.04 ms  loses 4.8 %, all repaired",
            "  new      listener   –          –       –       –         has not reported yet",
        ];
        assert_eq!(lines, table);
    }

    #[test]
    fn figures_of_healthy_nodes_are_shown_on_request() {
        let mut sends = listener(7, 0);
        sends.listens = false;
        let nodes = [
            node("kitchen", "leader", Some(&sends)),
            node("cellar", "standby", Some(&listener(24, 0))),
            node("new", "listener", None),
        ];
        let summary = [
            "nothing is playing",
            "sent by kitchen · 1 listening, all well",
        ];
        let plain = [
            "",
            "name     health",
            "kitchen  not listening",
            "cellar   loses 4.8 %, all repaired",
            "new      has not reported yet",
        ];
        assert_eq!(lines(&nodes, false), [&summary[..], &plain].concat());
        let detailed = [
            "station 0badcafe, term 1, quorum 1",
            "",
            " name     role       delivery   copied  buffer  sync  health",
            " kitchen  leader     –          0 %     500 ms  –     not listening",
            " cellar   standby 1  multicast  0 %     500 ms  –     loses 4.8 %, all repaired",
            "    frames         90000 received, 24 repaired",
            "    repaired       24 by unicast",
            "    lost in a row  longest 1 (20 ms)",
            " new      listener   –          –       –       –     has not reported yet",
        ];
        assert_eq!(lines(&nodes, true), [&summary[..], &detailed].concat());
    }

    #[test]
    fn longest_needed_buffer_is_advised_on_request_with_its_room_and_command() {
        let needs = |name, needed_buffer_ms| {
            let report = Report {
                needed_buffer_ms,
                ..listener(0, 0)
            };
            node(name, "listener", Some(&report))
        };
        let nodes = [
            needs("attic", Some(80)),
            needs("porch", Some(350)),
            needs("bar", Some(350)),
        ];
        let advice = [
            "shortest buffer without gaps in the last 10 minutes: 350 ms, set by bar",
            "  to use it, add it to your command, as in lanradio send --buffer 350ms song.wav",
        ];
        assert_eq!(lines(&nodes, true)[3..5], advice);
        assert!(!lines(&nodes, false).concat().contains("buffer"));
        let with_newcomer = [needs("attic", Some(80)), needs("new", None)];
        assert!(!lines(&with_newcomer, true).concat().contains("shortest"));
    }

    #[test]
    fn unicast_of_a_healthy_room_is_shown_only_on_request() {
        let nodes = [node("bar", "listener", Some(&listener(0, 0)))];
        assert_eq!(lines(&nodes, false).last().unwrap(), "bar   no gaps");
        let row = " bar   listener  unicast   0 %     500 ms  –     no gaps";
        assert!(lines(&nodes, true).contains(&row.into()));
    }

    #[test]
    fn missing_room_has_the_leaders_line_only_if_the_site_does_not_list_it() {
        let status = read(json!({ "missing": [{ "name": "attic" }] }));
        let offline = problem::Condition::new(Code::RoomOffline, "attic is offline", "check it");
        let offline = Problem::new(&offline.in_room("attic"), jiff::Timestamp::UNIX_EPOCH);
        let listed = table(&status, Some(&[offline]), false);
        assert!(listed.contains("! attic is offline."), "{listed}");
        assert!(!listed.contains("missing"), "{listed}");
        for problems in [None, Some(&[][..])] {
            assert!(table(&status, problems, false).contains("! attic has been missing"));
        }
    }

    #[test]
    fn current_and_next_songs_are_named_and_a_long_queue_is_counted() {
        let track = |title: &str| json!({"title": title, "artist": "", "duration_ms": 1_000});
        let queue: Vec<_> = (1..=8).map(|n| track(&format!("Song {n}"))).collect();
        let status = read(json!({
            "playing": {"title": "Girl from Ipanema", "artist": "Stan\u{7} Getz", "position_ms": 3_608_000, "duration_ms": null},
            "queue": queue, "name": "kitchen", "nodes": [],
        }));
        let said = table(&status, Some(&[]), false);
        let begins = "♪ Girl from Ipanema – Stan Getz  1:00:08\n  next: Song 1\n";
        assert!(said.starts_with(begins), "{said}");
        assert!(
            said.contains("  then: Song 5\n  and 3 more\nsent by kitchen\n"),
            "{said}"
        );
        assert!(table(&status, Some(&[]), true).contains("  then: Song 8\nsent by"));
    }

    #[test]
    fn summary_counts_listeners_and_problems() {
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
            assert_eq!(summary(&read(json!({ "nodes": nodes })), Some(&[])), said);
        }
    }

    #[test]
    fn all_is_not_well_without_the_list_of_problems() {
        let status = read(json!({ "nodes": [node("n", "listener", Some(&listener(0, 0)))] }));
        let said = " · 1 listening, no list of problems (see lanradio doctor)";
        assert_eq!(summary(&status, None), said);
    }

    #[test]
    fn unavailable_songs_are_counted_and_all_is_not_well() {
        let status = read(json!({
            "name": "bar", "nodes": [node("bar", "leader", Some(&listener(0, 0)))], "waiting": 100_000, "queue": [],
            "unavailable": { "songs": 195, "sender_gone": 193, "file_missing": 2 },
        }));
        let expected = "  and 99995 more\nsent by bar · 1 listening\n! 195 songs are unavailable: \
            193 whose sender is gone (start lanradio send there again), \
            2 whose computer is offline or whose file is missing (check the computer with the music, and its disk)\n";
        let table = table(&status, Some(&[]), false);
        assert!(table.contains(expected), "{table}");
    }

    #[test]
    fn status_from_an_older_leader_is_shown_without_the_missing_fields() {
        let old = json!({"name": "bar", "role": "listener", "rank": null, "replica_percent": 7, "received": 5, "lost": 0, "concealed": 1, "buffer_ms": 500});
        let lines = lines(&[old], true);
        let row = " bar   listener  –         7 %     500 ms  –     –";
        assert_eq!(lines.last().unwrap(), row);
    }
}
