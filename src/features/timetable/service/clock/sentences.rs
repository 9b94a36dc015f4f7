//! Warnings and errors about the site's time, each with a remedy.

use crate::features::site::problems::untrusted_clock;
use crate::features::timetable::clock_words::{difference, origin};
use crate::reporting::monitor::problem::{Code, Condition};
use lanradio_core::site::Site;
use lanradio_core::wording::Wording;
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::clock::{NotSet, Problem};
use lanradio_wire::NodeId;
use lanradio_wire::site::time::Source;

/// The condition for `problem`. `source` is the source of the site's time.
pub(super) fn of_problem(problem: Problem, source: Source, site: &Site) -> Condition {
    let of_clock = |process, text: String, remedy: Wording| {
        let name = name(process, site);
        Condition::new(
            Code::ClockWrong,
            format!("the clock of {name} is {text}"),
            remedy,
        )
        .on_computer(&name)
        .about(process.to_string())
    };
    match problem {
        Problem::NoTrustedClock => untrusted_clock(),
        Problem::WrongClock { process, ahead_s } => of_clock(
            process,
            format!(
                "{} the site's time, which comes from {}",
                difference(ahead_s),
                origin(source)
            ),
            Wording::with_command(
                "bells may follow it after a power cut, so correct it",
                " or give that computer --clock untrusted (if it is right, see lanradio schedule time)",
            ),
        ),
        Problem::Disagreement {
            process,
            followed,
            ahead_s,
        } => of_clock(
            process,
            format!(
                "{} that of {}, which the bells follow",
                difference(ahead_s),
                name(followed, site)
            ),
            Wording::with_command(
                "no majority shows which is wrong, so check both, and correct the wrong one",
                " or give its computer --clock untrusted",
            ),
        ),
        Problem::Stale { days } => Condition::new(
            Code::ClockWrong,
            format!(
                "no clock has confirmed the site's time for {days} days, so it may have drifted"
            ),
            Wording::with_command(
                "give one computer NTP, or set the time",
                " on the web page or with lanradio schedule time",
            ),
        )
        .about("stale"),
    }
}

/// The error for a refused attempt to set the time.
pub(super) fn of_refusal(refusal: NotSet, site: &Site) -> Wording {
    match refusal {
        NotSet::HasServer(process) => Wording::with_command(
            format!(
                "the time cannot be set, because {} has it from a time server (NTP); if that time is wrong, correct the server",
                name(process, site)
            ),
            ", or give that computer --clock untrusted",
        ),
        NotSet::Implausible => Wording::with_command(
            "the time cannot be set to a year before 2026 or after 2199; check the date of this device",
            ", or give the time as in: lanradio schedule time \"2027-03-01 08:00\"",
        ),
    }
}

fn name(process: NodeId, site: &Site) -> String {
    let other = site.neighbours().find(|node| node.process == process);
    sanitize(&other.map_or(site.presence(), |node| &node.presence).name)
}
