//! Rendering of `docs/design/measurements.md` from the figures of one run.

use std::fmt::Write;

use testkit::figure::{Figure, Goal, Topic};

const TOPICS: [(Topic, &str); 7] = [
    (Topic::Takeover, "Takeover"),
    (Topic::Loss, "Packet loss"),
    (Topic::Wifi, "Bad Wi-Fi"),
    (Topic::Sync, "Rooms in sync"),
    (Topic::Latency, "Latency"),
    (Topic::Cost, "CPU, memory and bandwidth"),
    (Topic::Scale, "Large libraries and queues"),
];

/// The figures of the opening table. For each of them, less is better.
const HEADLINES: [&str; 11] = [
    "CPU of a sender, including encoding",
    "CPU of a listener on a sound device",
    "Memory of a room after an hour of music",
    "Memory of a room after an hour of music, with `--no-standby`",
    "Largest offset between two rooms, from 20 s on",
    "From `next` to its sound",
    "From \"play now\" of a library song to its sound",
    "First scan of a library, 50,000 songs",
    "Search in a library, 50,000 songs",
    "Restart until the library can be browsed, 50,000 songs",
    "Memory per song of a library, 50,000 songs",
];
/// Figures whose ratio is closer to 1 than this count as level, because runs differ by as much.
const LEVEL_WITHIN: f64 = 0.1;

const CONDITIONS: &str = "\
- The program is built as in the packages, with link-time optimisation; only the figures measured \"in one process\" are without it.
- Everything runs on one machine. Hosts are network namespaces on a virtual switch, and sound devices are
  PulseAudio null sinks. Real Wi-Fi, sound cards and small boards are not measured here.
- A value is a median. The brackets give the range and the number of measurements.
- CPU is in per cent of one core, and memory is the peak resident size unless stated. Wake-ups are the voluntary context switches of all
  threads. These depend on the machine, so compare only figures from the same run. [Performance](how-it-works.md#performance) explains them.
- `make figures` fails if a median misses its bound. A figure without a bound is for information.
";

/// A row of a section's table.
struct Row {
    what: String,
    measured: String,
    bound: String,
    method: String,
}

/// The page. `run` says when and where the figures were measured.
pub(crate) fn render(run: &str) -> String {
    let figures = recorded();
    let mut page = format!(
        "# Measurements\n\nHere is lanradio beside Snapcast and MPD. Less is better, and \"level\" means within {} %.\n\n{}\n\
         `make figures` writes this page from a single run. This one was made on {run}.\n\n{CONDITIONS}",
        100.0 * LEVEL_WITHIN,
        headlines(&figures, "")
    );
    for (topic, heading) in TOPICS {
        _ = write!(
            page,
            "\n## {heading}\n\n{}",
            section(&rows(&figures, topic))
        );
    }
    page
}

/// The existing `page`, with new rows for the recorded figures. Their methods, or their section if all of it is new, say that they are
/// from `run`.
pub(crate) fn update(page: &str, run: &str) -> String {
    let figures = recorded();
    let mut parts = page.split("\n## ");
    let opening = parts.next().unwrap();
    let is_table = |paragraph: &&str| paragraph.starts_with('|');
    let table = opening.split("\n\n").find(is_table).unwrap();
    let mut updated = opening.replace(table, headlines(&figures, table).trim_end());
    let sections: Vec<_> = parts.collect();
    for (topic, heading) in TOPICS {
        let body = |section: &&'_ str| Some(section.strip_prefix(heading)?.trim_start().to_owned());
        let old = sections.iter().find_map(body).unwrap_or_default();
        let new = update_section(&old, rows(&figures, topic), run);
        _ = write!(updated, "\n## {heading}\n\n{new}");
    }
    updated
}

/// Replaces the experiments in the section `old` that have been repeated, and appends the others.
fn update_section(old: &str, mut new: Vec<Row>, run: &str) -> String {
    if new.is_empty() {
        return old.into();
    }
    let mut rows = parse_section(old);
    // The rows of one experiment share a method, and some of them may have been renamed since.
    let is_repeated = |row: &&Row| new.iter().any(|new| new.what == row.what);
    let outdated = Vec::from_iter(
        rows.iter()
            .filter(is_repeated)
            .map(|row| row.method.clone()),
    );
    let place = rows.iter().position(|row| outdated.contains(&row.method));
    rows.retain(|row| !outdated.contains(&row.method));
    if rows.is_empty() {
        let note = format!("This section is from a separate run, made on {run}.");
        return format!("{note}\n\n{}", section(&new));
    }
    for row in &mut new {
        _ = write!(row.method, " From a separate run, made on {run}.");
    }
    let place = place.unwrap_or(rows.len());
    rows.splice(place..place, new);
    let (note, _) = old.split_once('|').unwrap();
    format!("{note}{}", section(&rows))
}

/// The reverse of [`section`].
fn parse_section(text: &str) -> Vec<Row> {
    let parse = |line: &str| {
        let cells = line.strip_prefix("| ")?.strip_suffix(" |")?;
        let [what, measured, bound, number] = cells.split(" | ").collect::<Vec<_>>()[..] else {
            return None;
        };
        let label = format!("{number}. ");
        let method = text.lines().find_map(|line| line.strip_prefix(&label))?;
        Some(Row {
            what: what.into(),
            measured: measured.into(),
            bound: bound.into(),
            method: method.into(),
        })
    };
    text.lines().filter_map(parse).collect()
}

/// The figures in the file that `FIGURES_OUT` names.
fn recorded() -> Vec<Figure> {
    let path = std::env::var("FIGURES_OUT").expect("FIGURES_OUT names the recorded figures");
    // A figure borrows its unit for as long as the program runs.
    let lines = std::fs::read_to_string(path).unwrap().leak().lines();
    lines
        .map(|line| serde_json::from_str(line).unwrap())
        .collect()
}

/// The table of lanradio beside Snapcast and MPD. A figure that has not been recorded keeps its row of the table `old`.
fn headlines(figures: &[Figure], old: &str) -> String {
    let mut table = header(&["figure", "lanradio", "in the same run", "lanradio is"]);
    for what in HEADLINES {
        let figure = figures.iter().find(|figure| figure.what == what);
        let kept = old
            .lines()
            .find(|line| line.starts_with(&format!("| {what} |")));
        let line = match figure {
            Some(figure) => headline(figure),
            None => kept.map(|line| format!("{line}\n")),
        };
        table += &line.unwrap_or_else(|| row(&[what, "not measured", "", ""]));
    }
    table
}

fn headline(figure: &Figure) -> Option<String> {
    let ours = figure.median()?;
    let (peer, theirs) = figure.compared_with.first()?;
    let verdict = match ours / theirs {
        ratio if ratio < 1.0 - LEVEL_WITHIN => "ahead",
        ratio if ratio > 1.0 + LEVEL_WITHIN => "**behind**",
        _ => "level",
    };
    let theirs = format!("{peer}: {}", with_unit(*theirs, figure));
    Some(row(&[
        &figure.what,
        &with_unit(ours, figure),
        &theirs,
        verdict,
    ]))
}

fn rows(figures: &[Figure], topic: Topic) -> Vec<Row> {
    let of_topic = figures.iter().filter(|figure| figure.topic == topic);
    let rows = of_topic.map(|figure| Row {
        what: figure.what.clone(),
        measured: measured(figure) + &comparisons(figure),
        bound: bound(figure),
        method: figure.method.clone(),
    });
    rows.collect()
}

/// A table of figures, and below it the numbered list of their methods.
fn section(rows: &[Row]) -> String {
    let mut methods = Vec::new();
    for Row { method, .. } in rows {
        if !methods.contains(&method) {
            methods.push(method);
        }
    }
    let mut table = header(&["figure", "measured", "bound", "method"]);
    let mut list = String::new();
    for (number, method) in (1..).zip(methods) {
        for figure in rows.iter().filter(|figure| figure.method == *method) {
            table += &row(&[
                &figure.what,
                &figure.measured,
                &figure.bound,
                &number.to_string(),
            ]);
        }
        _ = writeln!(list, "{number}. {method}");
    }
    format!("{table}\n{list}")
}

fn header(columns: &[&str]) -> String {
    format!("{}|{}\n", row(columns), "---|".repeat(columns.len()))
}

fn row(cells: &[&str]) -> String {
    format!("| {} |\n", cells.join(" | "))
}

fn comparisons(figure: &Figure) -> String {
    let mut text = String::new();
    for (other, value) in &figure.compared_with {
        _ = write!(text, "; {other}: {}", with_unit(*value, figure));
    }
    text
}

fn measured(figure: &Figure) -> String {
    let Some(median) = figure.median() else {
        return "not measured".into();
    };
    let value = format!("**{}**", with_unit(median, figure));
    let [least, most] =
        [f64::min, f64::max].map(|pick| figure.values.iter().copied().fold(median, pick));
    match figure.values.len() {
        1 => value,
        count => format!(
            "{value} ({} to {}, n = {count})",
            number(least),
            number(most)
        ),
    }
}

fn bound(figure: &Figure) -> String {
    let bound = match figure.goal {
        Some(Goal::AtMost(0.0)) => "0".into(),
        Some(Goal::AtMost(bound)) => format!("≤ {}", with_unit(bound, figure)),
        Some(Goal::AtLeast(bound)) => format!("≥ {}", with_unit(bound, figure)),
        None => return "–".into(),
    };
    if figure.passes() {
        bound
    } else {
        format!("{bound}: **missed**")
    }
}

fn with_unit(value: f64, figure: &Figure) -> String {
    format!("{} {}", number(value), figure.unit)
        .trim_end()
        .to_owned()
}

/// About three significant digits, and none after the point for a whole number.
fn number(value: f64) -> String {
    let decimals = match value.abs() {
        size if size.fract() == 0.0 || size >= 100.0 => 0,
        10.0.. => 1,
        _ => 2,
    };
    format!("{value:.decimals$}")
}
