//! The check of the site's time, on which the timetable depends.

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::finding::Findings;
use crate::client::site as client;
use crate::network::session::Session;
use crate::timetable::clock_words::{difference, origin};
use lanradio_timetable::clock::WRONG_FROM_S;
use lanradio_wire::site::time::Source;

const CHECK: &str = "timetable";

/// The part of `GET /api/v1/schedule` that matters here.
#[derive(Deserialize)]
struct Schedule {
    clock: SiteClock,
    rules: Vec<IgnoredAny>,
}

#[derive(Deserialize)]
struct SiteClock {
    source: Source,
    unix_ms: i64,
}

/// Reports where the site's time comes from, if the site has rules.
pub(super) fn judge(session: &mut Session, findings: &mut Findings) {
    // The network checks have already reported any node that does not answer.
    let answer = client::ask(session, "/api/v1/schedule", None).unwrap_or_default();
    let schedule = answer.and_then(|bytes| serde_json::from_slice::<Schedule>(&bytes).ok());
    let Some(Schedule { clock, .. }) = schedule.filter(|schedule| !schedule.rules.is_empty())
    else {
        return;
    };
    if clock.source == Source::Untrusted {
        return findings.problem(
            CHECK,
            "no computer of the site has a clock that can be trusted, so the timetable does nothing",
            "set the time with lanradio schedule time now, or give one computer network time (NTP) or a battery clock",
        );
    }
    let origin = origin(clock.source);
    let own_ms = (session.system.clock.now_with_wall_us().1 / 1_000) as i64;
    let ahead_s = own_ms.saturating_sub(clock.unix_ms) / 1_000;
    if session.system.clock.is_set() && ahead_s.unsigned_abs() >= WRONG_FROM_S {
        let by = difference(ahead_s);
        findings.note(
            CHECK,
            format!("this computer's clock is {by} the site's time, which comes from {origin}"),
            "correct this computer's clock; if it is right, run lanradio schedule time now",
        );
    } else {
        findings.ok(CHECK, format!("the site's time comes from {origin}"));
    }
}
