//! The entries of the site's list of problems, and their forms for terminals and for Prometheus. `docs/operate/problems.md` describes the codes.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::api::endpoint::UNNAMED;
use lanradio_core::wording::Wording;
use lanradio_sys::clock::local_time;
use lanradio_sys::terminal::sanitize;

/// The most names in one sentence.
const MAX_LISTED: usize = 12;
/// The plain remedy of a problem that only a command can solve.
const NEEDS_TERMINAL: &str =
    "this cannot be solved on the web page; tell whoever looks after the computers";

/// Something that is wrong in the site.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Problem {
    /// What kind of problem it is.
    pub code: Code,
    /// How much it matters.
    #[serde(default)]
    pub level: Level,
    /// The room that has it, if it concerns one room.
    pub room: Option<String>,
    /// The computer that has it, if it concerns a computer's disk, clock or work.
    pub computer: Option<String>,
    /// The station that has it, if it concerns a station; `-` is the main station.
    pub station: Option<String>,
    /// When it began, or when the answering computer first noticed it.
    #[cfg_attr(test, schemars(with = "crate::api::schema::Timestamp"))]
    pub since: Timestamp,
    /// What is wrong, as a sentence.
    pub text: String,
    /// What to do about it, as a sentence.
    pub remedy: String,
    /// The remedy without commands and flags, for a reader who has no terminal.
    #[serde(default)]
    pub plain_remedy: String,
}

/// How much a problem matters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "ProblemLevel"))]
#[serde(rename_all = "snake_case")]
pub enum Level {
    /// A room is silent or disturbed, or a takeover, a bell, the alarm or stored data is at risk.
    #[default]
    Urgent,
    /// It can wait, or only follows from another problem.
    Note,
}

/// The kinds of problem, in their order within a level. Later releases may add more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "ProblemCode"))]
#[serde(rename_all = "snake_case")]
pub enum Code {
    /// A room's computer does not answer.
    RoomOffline,
    /// A computer runs a release of lanradio with an older or newer protocol, so it is cut off from the site.
    OtherProtocol,
    /// A computer belongs to another site, so it shares no rules, settings or alarm with this one.
    OtherSite,
    /// A room's sound device is missing or broken.
    NoDevice,
    /// A room is muted in its computer's sound settings.
    OutputMuted,
    /// A room has been muted or at 0 % through a bell or an opening time.
    RoomMuted,
    /// The program that switches a room's amplifier fails.
    AmplifierFailing,
    /// A node is silent, because it reaches fewer nodes than its station's quorum.
    NoQuorum,
    /// A room does not get the sound of its station.
    NoSignal,
    /// A room's sound keeps having gaps.
    Dropouts,
    /// A room plays later or earlier than the others, or cannot keep its clock close enough to the sender's.
    OutOfStep,
    /// A radio does not answer, or sends no sound.
    RadioUnreachable,
    /// A station keeps waiting for its music.
    StationWaiting,
    /// Scheduled music cannot start.
    MusicCannotStart,
    /// A folder of the library is away, or does not respond.
    FolderUnavailable,
    /// Songs in a station's queue cannot be played.
    SongsUnavailable,
    /// Nodes hear a computer, but have been unable to connect to it for 30 s, as behind a firewall.
    NoConnection,
    /// Nodes connect to a computer, but their copies of its music do not grow.
    CopyStalled,
    /// A station's quorum is above 1, but not more than half of its nodes.
    QuorumTooLow,
    /// A computer has a setting that does not apply.
    SettingIgnored,
    /// A computer's disk is full.
    DiskFull,
    /// A computer's disk is read-only, or lanradio may not write its files there.
    DiskReadOnly,
    /// A computer's disk hangs, or fails in another way.
    DiskFailing,
    /// A change is in force, but every disk has failed before it had that change.
    NotStored,
    /// Other users of a computer can read its state directory, and lanradio cannot change that.
    StateNotPrivate,
    /// A resident's files are only in memory, as under an overlay file system.
    StateInMemory,
    /// The site has rules, but no clock that can be trusted.
    ClockUntrusted,
    /// A clock is wrong, or the site's time may have drifted.
    ClockWrong,
    /// A room cannot sound a bell or the alarm.
    CannotRing,
    /// A bell has rung while the site's time was ahead, and will not ring again.
    BellRangEarly,
    /// A rule names a room or a station that has no speaker.
    RuleUnheard,
    /// An old alarm is held back.
    AlarmHeld,
    /// The library leaves out files or folders.
    FilesLeftOut,
    /// A saved playlist or a playlist file has songs that are not in the library.
    PlaylistIncomplete,
    /// An edit has lost to one that was made elsewhere at about the same time.
    EditOverruled,
    /// A computer has given up its own site for this one, and has written a backup.
    SiteGivenUp,
    /// A radio's login is not protected by the site's passphrase, or cannot be read with it.
    RadioLogin,
    /// A problem that only a later release can name.
    #[serde(other)]
    Other,
}

/// A problem as a feature finds it. Its text and remedy are clauses, as in the other messages of the command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    pub(crate) code: Code,
    pub(crate) level: Level,
    /// Tells it from other conditions with the same code, even if its text changes.
    pub(crate) subject: String,
    pub(crate) room: Option<String>,
    pub(crate) computer: Option<String>,
    pub(crate) station: Option<String>,
    /// How long it is known to have lasted.
    pub(crate) duration: Duration,
    text: String,
    remedy: Wording,
}

impl Problem {
    /// The problem of a condition that has held `since` then.
    pub(crate) fn new(condition: &Condition, since: Timestamp) -> Problem {
        let names = [&condition.room, &condition.computer];
        let mut names = names.into_iter().flatten();
        // A name keeps its spelling at the start of a sentence.
        let text = if names.any(|name| condition.text.starts_with(&format!("{name} "))) {
            condition.text.clone()
        } else {
            capitalised(&condition.text)
        };
        let plain_remedy = match condition.remedy.plain() {
            "" => NEEDS_TERMINAL,
            plain => plain,
        };
        Problem {
            code: condition.code,
            level: condition.level,
            room: condition.room.clone(),
            computer: condition.computer.clone(),
            station: condition.station.clone(),
            since,
            text: text + ".",
            remedy: capitalised(&condition.remedy) + ".",
            plain_remedy: capitalised(plain_remedy) + ".",
        }
    }

    /// The problem and its remedy, for a terminal.
    pub(crate) fn in_words(&self) -> String {
        let since = local_time(self.since);
        sanitize(&format!("{} {} (since {since})", self.text, self.remedy))
    }
}

impl Code {
    /// All codes.
    pub(crate) const ALL: [Code; 38] = [
        Code::RoomOffline,
        Code::OtherProtocol,
        Code::OtherSite,
        Code::NoDevice,
        Code::OutputMuted,
        Code::RoomMuted,
        Code::AmplifierFailing,
        Code::NoQuorum,
        Code::NoSignal,
        Code::Dropouts,
        Code::OutOfStep,
        Code::RadioUnreachable,
        Code::StationWaiting,
        Code::MusicCannotStart,
        Code::FolderUnavailable,
        Code::SongsUnavailable,
        Code::NoConnection,
        Code::CopyStalled,
        Code::QuorumTooLow,
        Code::SettingIgnored,
        Code::DiskFull,
        Code::DiskReadOnly,
        Code::DiskFailing,
        Code::NotStored,
        Code::StateNotPrivate,
        Code::StateInMemory,
        Code::ClockUntrusted,
        Code::ClockWrong,
        Code::CannotRing,
        Code::BellRangEarly,
        Code::RuleUnheard,
        Code::AlarmHeld,
        Code::FilesLeftOut,
        Code::PlaylistIncomplete,
        Code::EditOverruled,
        Code::SiteGivenUp,
        Code::RadioLogin,
        Code::Other,
    ];

    /// Its name in the API.
    pub(crate) fn name(self) -> String {
        let name = serde_json::json!(self);
        name.as_str().unwrap_or_default().into()
    }

    /// The level of such a problem, unless its circumstances change that.
    fn usual_level(self) -> Level {
        match self {
            Code::MusicCannotStart
            | Code::FolderUnavailable
            | Code::SongsUnavailable
            | Code::QuorumTooLow
            | Code::SettingIgnored
            | Code::StateNotPrivate
            | Code::RuleUnheard
            | Code::FilesLeftOut
            | Code::PlaylistIncomplete
            | Code::EditOverruled
            | Code::SiteGivenUp
            | Code::RadioLogin => Level::Note,
            _ => Level::Urgent,
        }
    }

    /// Whether the timetable finds such problems, and so has them among its warnings too.
    pub(crate) fn is_of_timetable(self) -> bool {
        matches!(
            self,
            Code::MusicCannotStart
                | Code::ClockUntrusted
                | Code::ClockWrong
                | Code::CannotRing
                | Code::BellRangEarly
                | Code::RuleUnheard
                | Code::AlarmHeld
        )
    }
}

impl Condition {
    /// A condition of the whole site, of which there is only one with this text.
    pub(crate) fn new(code: Code, text: impl AsRef<str>, remedy: impl Into<Wording>) -> Condition {
        let text = sanitize(text.as_ref());
        Condition {
            code,
            level: code.usual_level(),
            subject: text.clone(),
            room: None,
            computer: None,
            station: None,
            duration: Duration::ZERO,
            text,
            remedy: remedy.into().map(sanitize),
        }
    }

    /// Gives it a subject, for a text that may change while the condition lasts.
    #[must_use]
    pub(crate) fn about(self, subject: impl Into<String>) -> Condition {
        let subject = subject.into();
        Condition { subject, ..self }
    }

    #[must_use]
    pub(crate) fn urgent_if(self, is_urgent: bool) -> Condition {
        let level = if is_urgent {
            Level::Urgent
        } else {
            Level::Note
        };
        Condition { level, ..self }
    }

    #[must_use]
    pub(crate) fn in_room(self, name: &str) -> Condition {
        let room = Some(sanitize(name));
        Condition { room, ..self }
    }

    #[must_use]
    pub(crate) fn on_computer(self, name: &str) -> Condition {
        let computer = Some(sanitize(name));
        Condition { computer, ..self }
    }

    /// `name` is empty for the main station.
    #[must_use]
    pub(crate) fn on_station(self, name: &str) -> Condition {
        let station = Some(sanitize(if name.is_empty() { UNNAMED } else { name }));
        Condition { station, ..self }
    }

    #[must_use]
    pub(crate) fn lasting(self, duration: Duration) -> Condition {
        Condition { duration, ..self }
    }

    #[must_use]
    pub(crate) fn with_remedy(self, remedy: &str) -> Condition {
        let remedy = sanitize(remedy).into();
        Condition { remedy, ..self }
    }

    /// The condition and its remedy, as a sentence for the web page.
    pub(crate) fn sentence(&self) -> String {
        capitalised(self.warning().plain()) + "."
    }

    /// The condition and its remedy, as a warning.
    pub(crate) fn warning(&self) -> Wording {
        Wording::join(&[self.text.as_str().into(), self.remedy.clone()], "; ")
    }
}

/// One line for each problem.
pub(crate) fn lines<'a>(problems: impl IntoIterator<Item = &'a Problem>) -> String {
    let problems = problems.into_iter();
    problems
        .map(|problem| match problem.level {
            Level::Urgent => format!("! {}\n", problem.in_words()),
            Level::Note => format!("note: {}\n", problem.in_words()),
        })
        .collect()
}

/// Joins up to `MAX_LISTED` names, and counts the rest. `None` if there are no names.
pub(crate) fn list<'a>(mut names: impl Iterator<Item = &'a str>) -> Option<String> {
    let listed: Vec<_> = names.by_ref().take(MAX_LISTED).collect();
    let more = match names.count() {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    (!listed.is_empty()).then(|| listed.join(", ") + &more)
}

fn capitalised(clause: &str) -> String {
    let mut letters = clause.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clauses_become_sentences_and_names_keep_their_spelling() {
        let sentences = |text: &str| {
            let condition = Condition::new(Code::NoDevice, text, "plug it in").in_room("t");
            let problem = Problem::new(&condition, Timestamp::UNIX_EPOCH);
            format!("{} {}", problem.text, problem.remedy)
        };
        assert_eq!(sentences("t is silent"), "t is silent. Plug it in.");
        assert_eq!(
            sentences("the disk is full"),
            "The disk is full. Plug it in."
        );
    }

    #[test]
    fn plain_remedy_names_no_command_and_is_never_empty() {
        let problem = |remedy| {
            Problem::new(
                &Condition::new(Code::NoSignal, "", remedy),
                Timestamp::UNIX_EPOCH,
            )
        };
        let both = problem(Wording::with_command(
            "check its network",
            ", or run lanradio doctor there",
        ));
        assert_eq!(both.plain_remedy, "Check its network.");
        assert!(both.in_words().contains("lanradio doctor"));
        assert!(
            problem(Wording::with_command("", "run lanradio stop"))
                .plain_remedy
                .starts_with("This cannot be solved")
        );
    }

    #[test]
    fn code_of_a_later_release_is_read_as_other() {
        let code: Code = serde_json::from_str("\"amplifier_stuck\"").unwrap();
        assert_eq!(code, Code::Other);
    }

    #[test]
    fn manual_lists_every_code() {
        let manual = include_str!("../../../docs/operate/problems.md");
        for (index, code) in Code::ALL.into_iter().enumerate() {
            assert_eq!(code as usize, index);
            assert!(
                manual.contains(&format!("| `{}` |", code.name())),
                "{code:?}"
            );
        }
    }
}
