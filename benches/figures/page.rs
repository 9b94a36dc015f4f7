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
const HEADLINES: [&str; 8] = [
    "CPU of a sender, including encoding",
    "CPU of a listener on a sound device",
    "Memory of a listener on a sound device",
    "From `next` to its sound",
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
  threads. These depend on the machine, so compare only figures from the same run. [Performance](performance.md) explains them.
- `make figures` fails if a median misses its bound. A figure without a bound is for information.
";

/// The page. `run` says when and where the figures were measured.
pub(crate) fn render(run: &str) -> String {
    let figures = recorded();
    let mut page = format!(
        "# Measurements\n\nHere is lanradio beside Snapcast and MPD. Less is better, and \"level\" means within {} %.\n\n{}\n\
         `make figures` writes this page from a single run. This one was made on {run}.\n\n{CONDITIONS}",
        100.0 * LEVEL_WITHIN,
        headlines(&figures)
    );
    for (topic, heading) in TOPICS {
        let group = Vec::from_iter(figures.iter().filter(|figure| figure.topic == topic));
        _ = write!(page, "\n## {heading}\n\n{}", section(&group));
    }
    page
}

/// The existing `page`, with a new section for each topic that has recorded figures. Each such section says that it is from `run`.
pub(crate) fn update(page: &str, run: &str) -> String {
    let figures = recorded();
    let mut parts = page.split("\n## ");
    let mut updated = parts.next().unwrap().to_owned();
    let sections: Vec<_> = parts.collect();
    for (topic, heading) in TOPICS {
        let group = Vec::from_iter(figures.iter().filter(|figure| figure.topic == topic));
        let is_topic = |section: &&&str| section.lines().next() == Some(heading);
        if !group.is_empty() {
            let note = format!("This section is from a separate run, made on {run}.");
            _ = write!(updated, "\n## {heading}\n\n{note}\n\n{}", section(&group));
        } else if let Some(unchanged) = sections.iter().find(is_topic) {
            _ = write!(updated, "\n## {unchanged}");
        }
    }
    updated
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

/// The table of lanradio beside Snapcast and MPD.
fn headlines(figures: &[Figure]) -> String {
    let mut table = header(&["figure", "lanradio", "in the same run", "lanradio is"]);
    for what in HEADLINES {
        let figure = figures.iter().find(|figure| figure.what == what);
        let missing = || row(&[what, "not measured", "", ""]);
        table += &figure.and_then(headline).unwrap_or_else(missing);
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

/// A table of figures, and below it the numbered list of their methods.
fn section(figures: &[&Figure]) -> String {
    let mut methods = Vec::new();
    for figure in figures {
        if !methods.contains(&&figure.method) {
            methods.push(&figure.method);
        }
    }
    let mut table = header(&["figure", "measured", "bound", "method"]);
    let mut list = String::new();
    for (number, method) in (1..).zip(methods) {
        for figure in figures.iter().filter(|figure| figure.method == *method) {
            let values = measured(figure) + &comparisons(figure);
            table += &row(&[&figure.what, &values, &bound(figure), &number.to_string()]);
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
