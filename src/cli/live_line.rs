//! The status line that shows what is on air.
//!
//! The song comes first. Other parts appear only if they fit, and statistics only with `-v` or the key `v`. A terminal redraws the line every
//! second. A log gets a line when something changes, and otherwise once an hour.

use unicode_width::UnicodeWidthStr;

use crate::base::console::{Audience, Kind, Severity, Status};
use crate::reporting::monitor::health_details::{clock, of_length, of_ms, of_signed_ms};
use lanradio_core::playout::Statistics;
use lanradio_sys::terminal::{cut, sanitize};

/// The minimum width of the title, as long as another part can be dropped instead.
const TITLE_COLUMNS: usize = 16;
/// The maximum width of a listener's name.
const NAME_COLUMNS: usize = 16;
/// The minimum width of the next song's title. If less is left, the title is omitted.
const NEXT_COLUMNS: usize = 8;
/// Seconds that an improvement must last before it is logged, so that a flapping network does not flood the log.
const RECOVERY_HOLD_S: u32 = 60;
/// The longest interval between two log lines, in seconds.
const MAX_LOG_INTERVAL_S: u32 = 3_600;
/// The progress of a wait is logged after these seconds, and then at each multiple of the last number.
const PROGRESS_AT_S: [u32; 6] = [5, 15, 30, 60, 120, 300];

/// Formats the status line to fit `columns`.
///
/// Space is allocated by priority: the start of the title, the position and any problems come first. Then follow the song's length, the
/// listener count, the statistics (if `with_figures`), the rest of the title, and the next song.
pub(super) fn line(status: &Status<'_>, with_figures: bool, columns: usize) -> String {
    if status.is_waiting {
        return cut(status.title, columns);
    }
    let title = match status.title {
        title if status.is_paused => format!("♪ paused: {}", sanitize(title)),
        "" => "♪ on air".to_owned(),
        title => format!("♪ {}", sanitize(title)),
    };
    let position = format!("  {}", clock(status.position));
    let kept = title.width().min(TITLE_COLUMNS);
    let mut room = columns.saturating_sub(kept + position.width());
    let trouble = match trouble(status) {
        (_, long) if long.width() <= room => long,
        (short, _) => cut(&short, room),
    };
    room -= trouble.width();
    let mut fit = |part: String| {
        let fits = part.width() <= room;
        room -= if fits { part.width() } else { 0 };
        fits.then_some(part)
    };
    let length = status
        .length
        .map(|length| format!(" / {}", of_length(length)));
    let length = length.and_then(&mut fit).unwrap_or_default();
    let audience = status.audience.as_ref().map(listening);
    let audience = audience.and_then(&mut fit).unwrap_or_default();
    let figures = if with_figures {
        figures(status)
    } else {
        Vec::new()
    };
    let figures: String = figures.into_iter().map(part).filter_map(&mut fit).collect();
    let title = cut(&title, kept + room);
    let room = (kept + room).saturating_sub(title.width());
    let next = match part(format!("next: {}", sanitize(status.next))) {
        _ if status.next.is_empty() => String::new(),
        next if next.width() <= room => next,
        _ if room < part("next: ".into()).width() + NEXT_COLUMNS => String::new(),
        next => cut(&next, room),
    };
    let line = format!("{title}{position}{length}{trouble}{figures}{next}{audience}");
    cut(&line, columns)
}

fn part(text: String) -> String {
    format!(" · {text}")
}

/// The short and the long description of the problems, here and in other rooms. Both are empty if there are none.
fn trouble(status: &Status<'_>) -> (String, String) {
    let mut short = String::new();
    let mut long = String::new();
    if let Some(trouble) = &status.trouble {
        long += &part(trouble.words.clone());
        short += &match trouble.severity {
            Severity::NoSound => part("no sound".into()),
            Severity::Gaps => part("gaps".into()),
            Severity::Repaired => String::new(),
        };
    }
    if let Some(audience) = status.audience.as_ref().filter(|it| it.suffering > 0) {
        let what = if audience.worst_is_silent {
            "no sound"
        } else {
            "gaps"
        };
        let name = cut(&sanitize(&audience.worst), NAME_COLUMNS);
        let more = match audience.suffering {
            1 => String::new(),
            count => format!(" and {} more", count - 1),
        };
        long += &part(format!("{what} in {name}{more}"));
        short += &part(format!("{what} in {name}"));
    }
    (short, long)
}

fn listening(audience: &Audience) -> String {
    part(match audience.listening {
        0 => "nobody listening".into(),
        count => format!("{count} listening"),
    })
}

/// The statistics that `-v` adds, the most important first.
fn figures(status: &Status<'_>) -> Vec<String> {
    let (mut figures, sync_us) = match &status.kind {
        Kind::Send {
            sent,
            ahead,
            encoded,
            sync_us,
        } => {
            let ahead = (!encoded).then(|| format!("encoded {} ahead", clock(*ahead)));
            let sent = Some(format!("{sent} packets sent"));
            (ahead.into_iter().chain(sent).collect(), sync_us)
        }
        Kind::Listen {
            held,
            buffer,
            adapts,
            sync_us,
            statistics,
        } => {
            let auto = if *adapts { "auto " } else { "" };
            let held = held.as_millis();
            let buffer = buffer.as_millis();
            let buffer = format!("buffer {auto}{held}/{buffer} ms");
            (vec![losses(statistics), buffer], sync_us)
        }
    };
    figures.extend(sync_us.map(|us| format!("sync {}", of_signed_ms(us / 1e3))));
    if !status.leader.is_empty() {
        figures.push(format!("sent by {}", sanitize(status.leader)));
    }
    figures
}

/// Summarises the losses and repairs since the start. Repairs are shown only after a loss, because the frames that a node fetches when it
/// tunes in also count as repaired.
fn losses(statistics: &Statistics) -> String {
    let has_lost = statistics.loss_bursts.frames() > 0;
    let count = |count: u64, what| (count > 0).then(|| format!("{what} {count}"));
    let repaired = count(statistics.repaired, "repaired").filter(|_| has_lost);
    let parts = [
        count(statistics.lost, "lost"),
        count(statistics.late, "late"),
        repaired.map(|repaired| format!("{repaired}{}", repairs(statistics))),
        count(statistics.concealed, "gaps"),
        count(statistics.loss_bursts.longest(), "longest burst"),
    ];
    let parts: Vec<_> = parts.into_iter().flatten().collect();
    if parts.is_empty() {
        "nothing lost".into()
    } else {
        parts.join(", ")
    }
}

/// Summarises the repairs by source, with their 99th-percentile latency.
fn repairs(statistics: &Statistics) -> String {
    let sources = [
        (statistics.repaired_by_replica, "copy"),
        (statistics.repaired_by_unicast, "unicast"),
        (statistics.repaired_by_multicast, "multicast"),
    ];
    let sources = sources.into_iter().filter(|(count, _)| *count > 0);
    let sources = sources.map(|(count, source)| format!("{count} {source}"));
    let latency = statistics.repair_latency.quantile(0.99);
    let latency = latency.map(|latency| format!("p99 {}", of_ms(latency.as_secs_f64() * 1e3)));
    match sources.chain(latency).collect::<Vec<_>>() {
        parts if parts.is_empty() => String::new(),
        parts => format!(" ({})", parts.join(", ")),
    }
}

/// Decides when the status line is written to a log.
#[derive(Debug, Default)]
pub(super) struct Log {
    /// The state that was last logged.
    logged: Summary,
    /// Seconds since the last line.
    since_logged_s: u32,
    /// Seconds for which the state has been better than the logged one.
    improved_for_s: u32,
    /// Seconds for which the command has been waiting.
    waited_s: u32,
}

/// The state whose changes are logged. It omits the song, which is logged separately when it starts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Summary {
    /// The severity of this room's problem.
    here: Option<Severity>,
    /// The worst severity among the other listeners.
    elsewhere: Option<Severity>,
    listening: usize,
}

impl Log {
    /// Makes the next line due, because the user has asked for it.
    pub(super) fn make_due(&mut self) {
        self.since_logged_s = MAX_LOG_INTERVAL_S;
    }

    /// Returns whether to log the line now. Call it once a second.
    pub(super) fn is_due(&mut self, status: &Status<'_>) -> bool {
        if status.is_waiting {
            self.waited_s += 1;
            let [.., interval_s] = PROGRESS_AT_S;
            return PROGRESS_AT_S.contains(&self.waited_s)
                || self.waited_s.is_multiple_of(interval_s);
        }
        self.waited_s = 0;
        let now = Summary::of(status);
        let logged = self.logged;
        let is_as_bad = now.here >= logged.here && now.elsewhere >= logged.elsewhere;
        self.improved_for_s = if is_as_bad {
            0
        } else {
            self.improved_for_s + 1
        };
        self.since_logged_s += 1;
        let is_worse = now.here > logged.here || now.elsewhere > logged.elsewhere;
        let has_changed =
            is_worse || now.listening != logged.listening || self.improved_for_s >= RECOVERY_HOLD_S;
        if has_changed || self.since_logged_s >= MAX_LOG_INTERVAL_S {
            self.logged = now;
            self.since_logged_s = 0;
            self.improved_for_s = 0;
            return true;
        }
        false
    }
}

impl Summary {
    fn of(status: &Status<'_>) -> Summary {
        let audience = status.audience.as_ref();
        let elsewhere = audience.filter(|audience| audience.suffering > 0);
        Summary {
            here: status.trouble.as_ref().map(|trouble| trouble.severity),
            elsewhere: elsewhere.map(|audience| {
                if audience.worst_is_silent {
                    Severity::NoSound
                } else {
                    Severity::Gaps
                }
            }),
            listening: audience.map_or(0, |audience| audience.listening),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::base::console::Trouble;
    use lanradio_core::playout::store::Via;

    fn playing<'a>(kind: Kind<'a>) -> Status<'a> {
        Status {
            title: "Girl from Ipanema – Stan Getz",
            is_paused: false,
            is_waiting: false,
            position: Duration::from_secs(8),
            length: Some(Duration::from_secs(321)),
            leader: "kitchen",
            next: "Take Five",
            trouble: None,
            audience: None,
            kind,
        }
    }

    fn sending() -> Status<'static> {
        let kind = Kind::Send {
            sent: 400,
            ahead: Duration::ZERO,
            encoded: true,
            sync_us: None,
        };
        Status {
            audience: audience(2, 0, "", false),
            ..playing(kind)
        }
    }

    fn hearing(statistics: &Statistics) -> Status<'_> {
        playing(Kind::Listen {
            held: Duration::from_millis(480),
            buffer: Duration::from_millis(500),
            adapts: false,
            sync_us: Some(-41.6),
            statistics,
        })
    }

    fn audience(
        listening: usize,
        suffering: usize,
        worst: &str,
        worst_is_silent: bool,
    ) -> Option<Audience> {
        Some(Audience {
            listening,
            suffering,
            worst: worst.into(),
            worst_is_silent,
        })
    }

    fn trouble(severity: Severity, words: &str) -> Option<Trouble> {
        let words = words.into();
        Some(Trouble { severity, words })
    }

    #[test]
    fn song_comes_first_and_the_rest_is_shown_if_it_fits() {
        let table = [
            (
                79,
                "♪ Girl from Ipanema – Stan Getz  0:08 / 5:21 · next: Take Five · 2 listening",
            ),
            (
                75,
                "♪ Girl from Ipanema – Stan Getz  0:08 / 5:21 · next: Take Fi… · 2 listening",
            ),
            (
                70,
                "♪ Girl from Ipanema – Stan Getz  0:08 / 5:21 · 2 listening",
            ),
            (50, "♪ Girl from Ipanema – …  0:08 / 5:21 · 2 listening"),
            (39, "♪ Girl from Ipanema – Sta…  0:08 / 5:21"),
            (25, "♪ Girl from Ipanem…  0:08"),
            (16, "♪ Girl from Ipa…"),
        ];
        let shown = |columns| line(&sending(), false, columns);
        for (columns, expected) in table {
            assert!(shown(columns).width() <= columns);
            assert_eq!(shown(columns).trim_end(), expected, "{columns}");
        }
        // A listener that does not lead shows the same line, without the number of listeners.
        let statistics = Statistics::default();
        let expected = "♪ Girl from Ipanema – Stan Getz  0:08 / 5:21 · next: Take Five";
        assert_eq!(line(&hearing(&statistics), false, 79), expected);
    }

    #[test]
    fn pause_is_shown_before_the_title() {
        let status = Status {
            is_paused: true,
            ..sending()
        };
        assert!(line(&status, false, 200).starts_with("♪ paused: Girl from"));
    }

    #[test]
    fn line_never_exceeds_the_terminal_whatever_titles_are_made_of() {
        let titles = [
            "音楽音楽音楽音楽音楽音楽音楽音楽 – 楽団",
            "👩‍👩‍👧 ❤️ 🎵🎵🎵🎵🎵🎵🎵🎵🎵🎵🎵🎵",
            "e\u{301}e\u{301}e\u{301}\u{1b}[31m\r\nx",
            "",
        ];
        for title in titles {
            for columns in 0..120 {
                let status = Status {
                    title,
                    next: title,
                    audience: audience(3, 2, title, true),
                    trouble: trouble(Severity::Gaps, "Wi-Fi loses 12 %, heard as gaps"),
                    ..sending()
                };
                for with_figures in [false, true] {
                    let line = line(&status, with_figures, columns);
                    assert!(line.width() <= columns, "{line:?} in {columns}");
                    assert!(!line.contains(char::is_control), "{line:?}");
                }
            }
        }
    }

    #[test]
    fn trouble_is_shown_before_all_else_in_words_that_fit() {
        let words = "Wi-Fi loses 12 %, 0.2 % heard as gaps";
        let gaps = Status {
            trouble: trouble(Severity::Gaps, words),
            ..sending()
        };
        let wide = line(&gaps, false, 120);
        assert!(wide.contains(&format!("5:21 · {words} · next")), "{wide}");
        assert_eq!(
            line(&gaps, false, 39),
            "♪ Girl from Ipanem…  0:08 / 5:21 · gaps"
        );
        let mute = Status {
            trouble: trouble(Severity::NoSound, "no sound"),
            ..sending()
        };
        let narrow = line(&mute, false, 39);
        assert!(narrow.ends_with(" · no sound"), "{narrow}");
        let elsewhere = Status {
            audience: audience(14, 2, "living room", false),
            ..sending()
        };
        assert_eq!(
            line(&elsewhere, false, 39),
            "♪ Girl from Ipa…  0:08 · gaps in livin…"
        );
    }

    #[test]
    fn progress_of_a_wait_is_the_whole_line_and_is_logged_ever_less_often() {
        let status = Status::waiting("copied 3 of 9 songs");
        assert_eq!(line(&status, true, 79), "copied 3 of 9 songs");
        let mut log = Log::default();
        let logged: Vec<_> = (1..=1_000).filter(|_| log.is_due(&status)).collect();
        assert_eq!(logged, [5, 15, 30, 60, 120, 300, 600, 900]);
    }

    #[test]
    fn leader_shows_which_listeners_have_trouble() {
        let table = [
            (audience(0, 0, "", false), " · nobody listening"),
            (audience(14, 0, "", false), " · 14 listening"),
            (
                audience(14, 1, "bar", false),
                " · gaps in bar · next: Take Five · 14 listening",
            ),
            (
                audience(14, 3, "hall", true),
                " · no sound in hall and 2 more · next: Take Five · 14 listening",
            ),
        ];
        for (audience, said) in table {
            let status = Status {
                audience,
                ..sending()
            };
            let line = line(&status, false, usize::MAX);
            assert!(line.ends_with(said), "{line}");
        }
    }

    #[test]
    fn figures_are_shown_only_on_request_and_initial_fetch_is_not_loss() {
        // A listener that tunes in fetches the frames that were sent before it joined.
        let mut statistics = Statistics::default();
        for _ in 0..13 {
            statistics.count_received(Via::Replica);
        }
        let status = hearing(&statistics);
        let short = line(&status, false, usize::MAX);
        assert!(!short.contains("13") && !short.contains("480"), "{short}");
        let long = line(&status, true, usize::MAX);
        let figures =
            " · nothing lost · buffer 480/500 ms · sync -0.04 ms · sent by kitchen · next: ";
        assert!(long.contains(figures), "{long}");
    }

    #[test]
    fn figures_say_what_was_lost_and_how_it_was_replaced() {
        let mut statistics = Statistics {
            lost: 3,
            late: 1,
            concealed: 4,
            ..Statistics::default()
        };
        for (count, via) in [(3, Via::Replica), (9, Via::Unicast)] {
            for _ in 0..count {
                statistics.count_received(via);
            }
        }
        for came in [true, false, false, false, false, false, true] {
            statistics.loss_bursts.handle_frame(came);
        }
        statistics.repair_latency.record(Duration::from_millis(34));
        let said =
            "lost 3, late 1, repaired 12 (3 copy, 9 unicast, p99 34 ms), gaps 4, longest burst 5";
        assert_eq!(losses(&statistics), said);
    }

    #[test]
    fn log_has_a_line_when_something_changes_and_one_an_hour() {
        let mut log = Log::default();
        let mut lines = |status: &Status<'_>, seconds: usize| {
            (0..seconds).filter(|_| log.is_due(status)).count()
        };
        let statistics = Statistics::default();
        let well = hearing(&statistics);
        let with = |severity| Status {
            trouble: trouble(severity, ""),
            ..well.clone()
        };
        let (lossy, gaps) = (with(Severity::Repaired), with(Severity::Gaps));
        assert_eq!(lines(&well, 3_599), 0);
        assert_eq!(lines(&well, 3_600), 1);
        assert_eq!(lines(&lossy, 10), 1);
        assert_eq!(lines(&gaps, 10), 1);
        // Intermittent trouble counts as one episode. Its end is logged only once it has stayed away.
        for _ in 0..20 {
            assert_eq!(lines(&well, 30) + lines(&gaps, 5), 0);
        }
        assert_eq!(lines(&well, 59), 0);
        assert_eq!(lines(&well, 60), 1);
        let two = Status {
            audience: audience(2, 0, "", false),
            ..well.clone()
        };
        assert_eq!(lines(&two, 100), 1);
    }
}
