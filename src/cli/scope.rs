//! Refusal of the shared flags that seem to narrow a change, but cannot.
//!
//! Every command parses `--station` and `--name`, so that one settings file suits all. A user who types `schedule no-bells --station exams`
//! expects the other stations to keep their bells, so that flag must not be dropped. It is harmless if the command only reads, or if another
//! argument names the target. A value from a file or a variable describes this computer, and is never refused.
//!
//! The match lists every command, so that a new one does not compile without a decision.

use super::args::schedule::{ScheduleAction, SoundAction};
use super::args::{KeyAction, LibraryAction};
use super::commands::Command;
use super::saved::PlaylistAction;
use super::settings::{Source, Sources};
use super::site::SiteAction;
use super::values;

/// The flags that a command cannot obey, and the reason with a remedy.
type Refusal = (&'static [&'static str], &'static str);

const STATION: &[&str] = &["station"];
const NAME: &[&str] = &["name"];
const BOTH: &[&str] = &["station", "name"];

const WHOLE_SITE: &str = "this changes the whole site; omit the flag to do that";

/// Refuses a typed flag that `command` cannot obey. The error is a usage message.
pub(super) fn check(command: &Command, source: Sources<'_>) -> Result<(), String> {
    let (flags, why) = of_command(command).unwrap_or_default();
    match flags.iter().find(|flag| source(flag) == Source::Typed) {
        Some(flag) => Err(format!("--{flag} cannot be used here: {why}")),
        None => Ok(()),
    }
}

fn of_command(command: &Command) -> Option<Refusal> {
    match command {
        Command::Schedule(args) => of_schedule(args.action.as_ref()?),
        Command::Site(args) => of_site(&args.action, args.common.station.as_ref()),
        Command::Alarm(args) => (args.sound.is_some() || args.clear).then_some((
            BOTH,
            "the alarm starts and ends in every room; omit the flag to do that",
        )),
        Command::Volume(args) => matches!(values::room_volume(&args.words), Ok((None, Some(_))))
            .then_some((
                NAME,
                "name the room first, as in: lanradio volume kitchen 40",
            )),
        Command::Sleep(args) => args
            .room
            .is_none()
            .then_some((BOTH, "choose the room with --room")),
        Command::Dismiss(args) => args
            .room
            .is_none()
            .then_some((NAME, "name the room as in: lanradio dismiss kitchen")),
        Command::Bridge(args) => args
            .carried
            .is_some()
            .then_some((STATION, "GROUP selects the station; omit one of them")),
        Command::Library(args) => {
            matches!(args.action, Some(LibraryAction::Forget)).then_some((BOTH, WHOLE_SITE))
        }
        Command::Playlist(args) => match &args.action {
            Some(PlaylistAction::Delete { .. }) => {
                Some((NAME, "omit the flag to delete the playlist"))
            }
            Some(PlaylistAction::Remove(removal)) if removal.positions.is_empty() => Some((
                NAME,
                "give the numbers of songs instead, or omit the flag to delete the playlist",
            )),
            _ => None,
        },
        Command::Key(args) => match args.action? {
            KeyAction::Show
            | KeyAction::Page
            | KeyAction::Mpd
            | KeyAction::Api
            | KeyAction::Metrics => None,
            KeyAction::Enter
            | KeyAction::Next
            | KeyAction::EnterNext
            | KeyAction::Switch
            | KeyAction::Retire => Some((
                STATION,
                "a passphrase holds for all stations; omit the flag",
            )),
        },
        // These obey `--station`, and `--name` names the computer that runs them. Only the site knows whether it misleads (`room_choice`).
        Command::Send(_)
        | Command::Add(_)
        | Command::Listen(_)
        | Command::Announce(_)
        | Command::Relay(_)
        | Command::Stop(_)
        | Command::Next(_)
        | Command::Prev(_)
        | Command::Pause(_)
        | Command::Play(_)
        | Command::Toggle(_)
        | Command::Seek(_)
        | Command::Remove(_)
        | Command::Move(_)
        | Command::Clear(_)
        | Command::Undo(_)
        | Command::Shuffle(_)
        | Command::Repeat(_) => None,
        // An argument names their target.
        Command::Rooms(_) | Command::Tune(_) | Command::Radio(_) => None,
        // These only read.
        Command::Status(_)
        | Command::Queue(_)
        | Command::Search(_)
        | Command::Qr(_)
        | Command::Sdp(_)
        | Command::Devices(_)
        | Command::Stations(_)
        | Command::Doctor(_) => None,
        // Its own refusal names the service's settings file.
        Command::Setup(_) => None,
    }
}

fn of_schedule(action: &ScheduleAction) -> Option<Refusal> {
    const ALL_BELLS: &str = "this affects the bells of every room; omit the flag, or suspend single rules with lanradio schedule disable ID";
    match action {
        ScheduleAction::List { .. } | ScheduleAction::Log(_) | ScheduleAction::Export { .. } => {
            None
        }
        ScheduleAction::Add(rule) => rule.rooms.is_empty().then_some((
            NAME,
            "use --room to choose a room, or --label to name the rule",
        )),
        ScheduleAction::Remove(_)
        | ScheduleAction::Disable(_)
        | ScheduleAction::Enable(_)
        | ScheduleAction::Try { .. } => Some((
            BOTH,
            "this affects all rooms of the rule; omit the flag to do that",
        )),
        ScheduleAction::NoBells { .. } => Some((BOTH, ALL_BELLS)),
        ScheduleAction::Day(args) => (!args.days.is_empty()).then_some((BOTH, ALL_BELLS)),
        ScheduleAction::Holidays(args) => (!args.dry_run).then_some((BOTH, ALL_BELLS)),
        ScheduleAction::Import(args) => Some((
            if args.dry_run || !args.rooms.is_empty() {
                STATION
            } else {
                BOTH
            },
            "use --room, or give the spreadsheet a station column",
        )),
        ScheduleAction::Sound { action, .. } => match action.as_ref()? {
            SoundAction::List(_) | SoundAction::Remove { .. } => None,
            SoundAction::Add { .. } => Some((
                NAME,
                "a sound is named after its file; rename the file instead",
            )),
            SoundAction::Replace { .. } => Some((BOTH, WHOLE_SITE)),
        },
        ScheduleAction::Zone { zone, .. } => zone.is_some().then_some((STATION, WHOLE_SITE)),
        ScheduleAction::Time { time, .. } => (!time.is_empty()).then_some((STATION, WHOLE_SITE)),
    }
}

fn of_site(action: &SiteAction, flag_station: Option<&String>) -> Option<Refusal> {
    match action {
        SiteAction::Export { .. } => None,
        SiteAction::Guests { .. }
        | SiteAction::Crossfade { .. }
        | SiteAction::WishLimit { .. }
        | SiteAction::Name { .. } => Some((STATION, WHOLE_SITE)),
        SiteAction::Networks { .. }
        | SiteAction::SeparateStreams { .. }
        | SiteAction::Undo { .. }
        | SiteAction::Import { .. } => Some((BOTH, WHOLE_SITE)),
        SiteAction::Join => Some((
            BOTH,
            "this concerns the computer that runs it, for all stations; omit the flag to do that",
        )),
        SiteAction::MaxVolume { .. } => Some((
            BOTH,
            "this limits every room; to limit one, start it with lanradio listen --max-volume",
        )),
        SiteAction::RemoveStation { station } => (flag_station != Some(station))
            .then_some((STATION, "it names a second station; remove one at a time")),
        SiteAction::Reset => Some((
            &["station", "name", "group", "peer"],
            "this resets the computer that runs it, for all stations; omit the flag to do that",
        )),
    }
}
