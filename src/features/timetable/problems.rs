//! What keeps the timetable or the alarm from working. The site's list of problems and the timetable's own warnings both come from here.

use std::collections::BTreeSet;

use super::abbreviations;
use super::situation::Situation;
use crate::features::site::problems::untrusted_clock;
use crate::reporting::monitor::problem::{Code, Condition, list};
use lanradio_core::site::{Reported, Room, SpeakerView, View};
use lanradio_core::wording::Wording;
use lanradio_timetable::bells::RungEarly;
use lanradio_timetable::states::MusicKind;
use lanradio_timetable::{Action, Alarm, Rule, RuleId, Timetable};

type Predicate<'a> = &'a dyn Fn(&SpeakerView) -> bool;

/// All problems of the timetable.
pub(crate) fn of_timetable(situation: &Situation) -> Vec<Condition> {
    let rules = situation.table.rules.iter().filter(|rule| rule.is_enabled);
    let mut conditions = of_rules(situation, &rules.collect::<Vec<_>>());
    conditions.extend_from_slice(&situation.conditions);
    conditions.extend(situation.table.held_alarm.iter().map(of_held_alarm));
    conditions.extend(of_silenced_rooms(situation));
    conditions
}

/// What keeps these rules from working.
pub(crate) fn of_rules(situation: &Situation, rules: &[&Rule]) -> Vec<Condition> {
    if rules.is_empty() {
        return Vec::new();
    }
    let table = &situation.table;
    let view = &situation.view;
    let unknown_zone = table.zone_name.as_ref().filter(|_| table.zone.is_none());
    let rooms = rules.iter().flat_map(|rule| &rule.rooms);
    let rooms = distinct(rooms.map(String::as_str));
    let stations = distinct(rules.iter().filter_map(|rule| rule.station.as_deref()));
    let sounds = distinct(rules.iter().filter_map(|rule| rule.sound()));
    let exists = |room: &str| speakers(view).any(|one| Rule::names(room, &one.name, one.info.id));
    let is_tuned = |station: &str| speakers(view).any(|speaker| speaker.needs(station));
    let bells = || rules.iter().filter(|rule| rule.sound().is_some());
    let conditions = [
        situation.trusted_time().is_none().then(untrusted_clock),
        unknown_zone.map(|zone| {
            Condition::new(
                Code::CannotRing,
                format!("this computer does not know the time zone {zone}, so nothing rings here"),
                Wording::with_command(
                    "update lanradio, or choose another",
                    " with lanradio schedule zone",
                ),
            )
        }),
        table
            .zone_name
            .as_deref()
            .and_then(abbreviations::condition),
        list(rooms.filter(|room| !exists(room))).map(|unknown| {
            let known = list(view.rooms.iter().map(Room::name));
            let known = known.map(|names| format!(" (the rooms are: {names})"));
            Condition::new(
                Code::RuleUnheard,
                format!(
                    "there is no room named {unknown} yet{}",
                    known.unwrap_or_default()
                ),
                "check the spelling in the timetable, or give a room that name",
            )
            .about("rooms")
            .urgent_if(
                bells()
                    .flat_map(|rule| &rule.rooms)
                    .any(|room| !exists(room)),
            )
        }),
        list(stations.filter(|station| !station.is_empty() && !is_tuned(station))).map(|names| {
            Condition::new(
                Code::RuleUnheard,
                format!("no room is on the station {names} yet, which the timetable names"),
                Wording::with_command(
                    "move a room there",
                    " on the web page or with lanradio tune",
                ),
            )
            .about("stations")
            .urgent_if(
                bells()
                    .filter_map(|rule| rule.station.as_deref())
                    .any(|station| !station.is_empty() && !is_tuned(station)),
            )
        }),
        list(sounds.filter(|sound| !table.has_sound(sound))).map(|names| {
            Condition::new(
                Code::CannotRing,
                format!("the site has no sound named {names}, so the built-in bell rings instead"),
                Wording::with_command(
                    "add it",
                    " on the web page or with lanradio schedule sound add FILE",
                ),
            )
        }),
    ];
    conditions.into_iter().flatten().collect()
}

/// Warnings about the rooms in which the alarm cannot sound, for whoever is about to start it.
pub(crate) fn of_alarm(view: &View) -> Vec<String> {
    let reasons: [(Predicate<'_>, &str); 3] = [
        (&|speaker| !speaker.is_online(), "offline"),
        (&|speaker| speaker.lacks_device, "no loudspeaker"),
        (
            &|speaker| is_limited_to_zero(speaker, view),
            "its volume limit is 0",
        ),
    ];
    let silent = reasons.into_iter().filter_map(|(applies, reason)| {
        let rooms = view
            .rooms
            .iter()
            .filter(|room| room.speakers.iter().all(applies));
        let names = list(rooms.map(Room::name))?;
        Some(format!(
            "the alarm cannot sound in {names} ({reason}); warn the people there by other means"
        ))
    });
    let nowhere = view.rooms.is_empty().then(|| {
        "the alarm cannot sound, because there are no rooms; switch a room's computer on".into()
    });
    silent.chain(nowhere).collect()
}

/// The condition of an old alarm that is held back instead of sounded.
pub(crate) fn of_held_alarm(alarm: &Alarm) -> Condition {
    Condition::new(
        Code::AlarmHeld,
        format!(
            "a computer has come back with an old alarm ({}), which the other rooms do not sound",
            alarm.sound
        ),
        Wording::with_command(
            "start the alarm again if it is real, or else end it",
            " with lanradio alarm --clear",
        ),
    )
}

/// The condition of the next bell that has already rung, given that of each room with the room's name.
pub(crate) fn of_early_bells(
    bells: &[(RungEarly, &str)],
    situation: &Situation,
) -> Option<Condition> {
    let due = bells.iter().map(|(bell, _)| bell.due).min()?;
    let first = || bells.iter().filter(|(bell, _)| bell.due == due);
    let rooms = list(distinct(first().map(|(_, room)| *room)))?;
    let local = |time| situation.zone().to_datetime(time).strftime("%a %F %T");
    let when = match first().find_map(|(bell, _)| bell.rang) {
        Some(rang) => format!("on {}", local(rang)),
        None => "before the last restart".into(),
    };
    let later = match bells.iter().map(|(bell, _)| bell.later).max() {
        None | Some(0) => String::new(),
        Some(later) => format!("; nor will the {later} after it"),
    };
    let text = format!(
        "the bell of {} has already rung in {rooms}, {when}, while the time was ahead, and will not ring again{later}",
        local(due)
    );
    let remedy = Wording::with_command(
        "ring it by hand when it is due",
        ", on the web page or with lanradio schedule try",
    );
    Some(Condition::new(Code::BellRangEarly, text, remedy).about(due.to_string()))
}

/// The condition of music that rules name, and that the site lacks.
pub(crate) fn of_missing_music(
    music: &str,
    kind: Option<MusicKind>,
    suggestion: Option<&str>,
) -> Condition {
    let (text, remedy) = match kind {
        Some(kind) => (
            format!("the timetable cannot play the {kind} {music}, because it is missing or empty"),
            "bring it back under that name, or choose other music for the rule",
        ),
        None => (
            format!("the timetable cannot play {music}, because the library has no such songs"),
            "add them to the library, or choose other music for the rule",
        ),
    };
    let remedy = match suggestion {
        Some(question) => format!("{question} If so, choose that for the rule. If not, {remedy}"),
        None => remedy.into(),
    };
    Condition::new(Code::MusicCannotStart, text, remedy)
}

/// The condition of music without a kind, for which the library has nothing but the song with this title.
pub(crate) fn of_single_song(music: &str, title: &str) -> Condition {
    Condition::new(
        Code::MusicCannotStart,
        format!("the timetable finds only one song for {music}, and repeats it: {title}"),
        format!("choose other music for the rule, or name the song as song:{title}"),
    )
}

/// The condition of a node that reports a rule's music as due and not started; `None` if the rule is gone.
pub(crate) fn of_pending_music(
    reported: Reported<'_>,
    table: &Timetable,
    view: &View,
) -> Option<Condition> {
    let id: RuleId = reported.fault.subject.parse().ok()?;
    let rule = table.rule(id)?;
    let Action::Play { music, .. } = &rule.action else {
        return None;
    };
    let station = &*rule.music_station()?;
    let rooms = list(view.rooms_on(station).map(Room::name));
    let place = rooms
        .map(|rooms| format!(" in {rooms}"))
        .unwrap_or_default();
    let condition = Condition::new(
        Code::MusicCannotStart,
        format!("the scheduled music {music} cannot start{place}"),
        "check that its computer and its disk are on and that its files play, or choose other music for the rule",
    );
    Some(
        condition
            .about(id.to_string())
            .urgent_if(!place.is_empty())
            .on_station(station)
            .lasting(reported.duration),
    )
}

/// The running rooms whose limit for the volume keeps them from sounding the alarm, or the bells that are meant for them.
fn of_silenced_rooms(situation: &Situation) -> impl Iterator<Item = Condition> {
    let view = &situation.view;
    let has_bells = |speaker: &SpeakerView| {
        let mut rules = situation.table.rules.iter();
        rules.any(|rule| rule.is_enabled && rule.sound().is_some() && addresses(rule, speaker))
    };
    let silenced = speakers(view).filter(|one| one.is_online() && one.info.max_volume == 0);
    silenced.filter_map(move |speaker| {
        let name = &speaker.name;
        let (text, remedy) = if is_limited_to_zero(speaker, view) {
            (
                format!("{name} cannot sound a bell or the alarm, because its volume limit is 0"),
                "raise that limit on its computer".into(),
            )
        } else if has_bells(speaker) {
            (
                format!("{name} cannot sound its bells, because the site's volume limit is 0"),
                Wording::with_command(
                    "raise that limit",
                    " in the web page's settings or with lanradio site max-volume",
                ),
            )
        } else {
            return None;
        };
        Some(Condition::new(Code::CannotRing, text, remedy).in_room(name))
    })
}

/// Whether the speaker's own limit is 0. The site's limit does not apply to the alarm.
fn is_limited_to_zero(speaker: &SpeakerView, view: &View) -> bool {
    speaker.is_online() && speaker.info.max_volume == 0 && view.max_volume != Some(0)
}

fn addresses(rule: &Rule, speaker: &SpeakerView) -> bool {
    rule.addresses(&speaker.name, speaker.info.id, speaker.station.as_deref())
}

fn speakers(view: &View) -> impl Iterator<Item = &SpeakerView> {
    view.rooms.iter().flat_map(|room| &room.speakers)
}

fn distinct<'a>(names: impl Iterator<Item = &'a str>) -> impl Iterator<Item = &'a str> {
    BTreeSet::from_iter(names).into_iter()
}
