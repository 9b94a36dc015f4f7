//! Rendering of `docs/design/measurements.md` from the figures of one run.

use std::fmt::Write;

use testkit::figure::{Figure, Goal, Topic};

const TOPICS: [(Topic, &str); 5] = [
    (Topic::Takeover, "Takeover"),
    (Topic::Loss, "Packet loss"),
    (Topic::Sync, "Rooms in sync"),
    (Topic::Latency, "Latency"),
    (Topic::Cost, "CPU, memory and bandwidth"),
];

const INTRODUCTION: &str = "\
- The program is built as in the packages, with link-time optimisation; only the figures measured \"in one process\" are without it.
- Everything runs on one machine. Hosts are network namespaces on a virtual switch, and sound devices are
  PulseAudio null sinks. Real Wi-Fi, sound cards and small boards are not measured here.
- A value is a median. The brackets give the range and the number of measurements.
- CPU is in per cent of one core, and memory is the peak resident size unless stated. Both depend on the machine, so compare them only with Snapcast's
  figures from the same run. [Performance](performance.md) describes the floor.
- `make figures` fails if a median misses its bound. A figure without a bound is for information.
";

/// The page. `run` says when and where the figures were measured.
pub(crate) fn render(run: &str) -> String {
    let path = std::env::var("FIGURES_OUT").expect("FIGURES_OUT names the recorded figures");
    // A figure borrows its unit for as long as the program runs.
    let lines = std::fs::read_to_string(path).unwrap().leak().lines();
    let figures: Vec<Figure> = lines
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    let mut page = format!(
        "# Measurements\n\n`make figures` writes this page from a single run. This one was made on {run}.\n\n{INTRODUCTION}"
    );
    for (topic, heading) in TOPICS {
        _ = writeln!(
            page,
            "\n## {heading}\n\n| figure | measured | bound | method |\n|---|---|---|---|"
        );
        for figure in figures.iter().filter(|figure| figure.topic == topic) {
            let what = &figure.what;
            let method = &figure.method;
            _ = writeln!(
                page,
                "| {what} | {} | {} | {method} |",
                measured(figure),
                bound(figure)
            );
        }
    }
    page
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
