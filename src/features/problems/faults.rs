//! The problems that the nodes' faults stand for, in words.

use crate::network::transport::other_protocols::Age;
use crate::reporting::monitor::problem::{Code, Condition, list};
use lanradio_core::site::{Reported, Room, View};
use lanradio_core::wording::Wording;
use lanradio_wire::site::{Cause, Presence};

/// Adds the conditions of these faults. What a leader reports about a listener is left out if the list already has that room.
pub(super) fn add_conditions<'a>(
    faults: impl Iterator<Item = Reported<'a>>,
    view: &View,
    conditions: &mut Vec<Condition>,
) {
    let is_hearsay =
        |one: &Reported<'_>| matches!(one.fault.cause, Cause::ListenerLost | Cause::ListenerSilent);
    let (hearsay, own): (Vec<_>, Vec<_>) = faults.partition(is_hearsay);
    let harmful = own.iter().filter(|one| !is_common_buffer(one, &own, view));
    conditions.extend(harmful.filter_map(|one| condition(*one, view)));
    for reported in hearsay {
        let name = &reported.fault.subject;
        let mut speakers = view.rooms.iter().flat_map(|room| &room.speakers);
        // A speaker of the site is listed as offline or reports its own faults, and that is more recent than the leader's list.
        let speaks_for_itself = speakers.any(|speaker| speaker.name == *name);
        if !speaks_for_itself {
            conditions.extend(condition(reported, view));
        }
    }
}

/// Whether this is a buffer of its own that all speakers of the station have, so that they are in step with each other.
fn is_common_buffer(one: &Reported<'_>, all: &[Reported<'_>], view: &View) -> bool {
    let station = one.node.station.as_deref().unwrap_or_default();
    let speakers = view.rooms_on(station).flat_map(|room| &room.speakers);
    let alike = all.iter().filter(|other| {
        other.fault.cause == Cause::OwnBuffer
            && other.fault.subject == one.fault.subject
            && other.node.station == one.node.station
    });
    one.fault.cause == Cause::OwnBuffer
        && alike.count() >= speakers.filter(|speaker| speaker.is_online()).count()
}

/// `None` for the faults of copying, which are worded together, and for those that the timetable words, because that needs its rules.
fn condition(reported: Reported<'_>, view: &View) -> Option<Condition> {
    let Reported { node, fault, .. } = reported;
    let name = &node.name;
    let subject = &fault.subject;
    let of_room = |code, text: String, remedy: Wording| {
        let speaker = node.speaker.map(|speaker| speaker.id.to_string());
        Condition::new(code, text, remedy)
            .in_room(name)
            .about(speaker.unwrap_or_default())
    };
    let of_computer =
        |code, text: String, remedy: &str| Condition::new(code, text, remedy).on_computer(name);
    let of_disk = |code, state, remedy| {
        let text =
            format!("the disk of {name} {state}, so a restart loses its latest settings and songs");
        of_computer(code, text, remedy)
    };
    let condition = match fault.cause {
        Cause::DeviceRecorded => of_room(
            Code::NoDevice,
            format!("{name} is silent while its computer sends what it plays"),
            "stop that send, or choose another sound device for the room".into(),
        ),
        Cause::NoDevice => of_room(
            Code::NoDevice,
            format!("{name} has no loudspeaker"),
            "plug it in, or choose another".into(),
        ),
        Cause::AmplifierFails => of_room(
            Code::AmplifierFailing,
            format!("{name} cannot switch its amplifier {subject}"),
            "switch it by hand, and see the log of that computer for the reason".into(),
        ),
        Cause::NoSignal => of_room(
            Code::NoSignal,
            format!("{name} is silent, because the music does not reach it"),
            Wording::with_command("check its network and its firewall", ", or run lanradio doctor there"),
        ),
        Cause::LeftMuted => of_room(
            Code::RoomMuted,
            format!("{name} is muted or at 0 %, and has missed a bell or the start of its music"),
            Wording::with_command("turn it up", " on the web page or with lanradio volume"),
        ),
        Cause::SinkMuted => of_room(
            Code::OutputMuted,
            format!("{name} is silent, because its computer's sound is muted"),
            "turn it up in the sound settings of that computer".into(),
        ),
        Cause::StreamMuted => of_room(
            Code::OutputMuted,
            format!("{name} is silent, because lanradio is muted in its computer's mixer"),
            "turn lanradio up among the applications in the sound settings of that computer".into(),
        ),
        Cause::SlowDevice => of_room(
            Code::OutOfStep,
            format!("{name} plays late, because the buffer is too short for its loudspeaker's latency"),
            Wording::with_command("use a loudspeaker with less latency", format!(", or use --buffer {subject} where the music is sent")),
        ),
        Cause::OwnBuffer => of_room(
            Code::OutOfStep,
            format!("{name} is out of step with the other rooms, because it has a buffer of its own"),
            Wording::with_command("remove that setting", format!("; if the room needs a longer buffer, use --buffer {subject} where the music is sent instead")),
        ),
        Cause::ClockUncertain => of_room(
            Code::OutOfStep,
            format!("{name} may be out of step, because its network is too busy to keep its clock right"),
            "stop large downloads, and use a cable or move it closer to the Wi-Fi".into(),
        ),
        Cause::DeviceDropouts => of_room(
            Code::Dropouts,
            format!("{name} has gaps in its sound, although all of the music reaches it"),
            Wording::with_command("check its sound device, and that its computer is not overloaded", "; lanradio status -v says which buffer it needs"),
        ),
        Cause::Dropouts => of_room(
            Code::Dropouts,
            format!("{name} has gaps in its sound"),
            Wording::with_command("use a cable or move it closer to the Wi-Fi, and check that its computer is not overloaded", "; lanradio status -v says which buffer it needs"),
        ),
        Cause::RadioUnreachable => of_station(
            Code::RadioUnreachable,
            &format!("the radio {subject} does not answer or has no sound"),
            "check the internet connection and the radio's address, or play something else",
            node,
            view,
        ),
        Cause::StationWaiting => of_station(
            Code::StationWaiting,
            "the music keeps stalling",
            "check that the computer with the songs is not too slow or too busy, and that its disk or share responds",
            node,
            view,
        ),
        Cause::SongsUnavailable | Cause::AllSongsUnavailable => of_station(
            Code::SongsUnavailable,
            "songs of the queue cannot be played",
            "check that the computer and the disk that have them are on, or remove them from the queue",
            node,
            view,
        )
        .urgent_if(fault.cause == Cause::AllSongsUnavailable),
        Cause::NoQuorum => {
            let text = format!("{name} is silent, because it reaches too few nodes for the station's quorum");
            let remedy = Wording::with_command("reconnect or start the other nodes", "; each running send or listen counts towards --quorum");
            let condition = match node.speaker {
                Some(_) => of_room(Code::NoQuorum, text, remedy),
                None => Condition::new(Code::NoQuorum, text, remedy).on_computer(name),
            };
            condition.on_station(node.station.as_deref().unwrap_or_default())
        }
        Cause::QuorumTooLow => of_station(
            Code::QuorumTooLow,
            "both sides of a split network could play, because the quorum is not more than half of the nodes",
            Wording::with_command("", format!("run lanradio stop, and send again with --quorum {subject}; each running send or listen counts as a node")),
            node,
            view,
        ),
        Cause::StationDiffers => of_computer(
            Code::SettingIgnored,
            format!("{subject} of {name} has no effect, because its station is set otherwise"),
            "remove it, or give all computers the same value; then stop the music, and send it again",
        ),
        Cause::ListenerSetting => of_computer(
            Code::SettingIgnored,
            format!("{subject} has no effect on the send of {name}, because it is meant for a room"),
            "move it under [listen] in the settings file, or unset its variable",
        ),
        Cause::CannotConnect
        | Cause::CopyStalled
        | Cause::MusicCannotStart
        | Cause::BellRangEarly => return None,
        Cause::DiskFull => of_disk(Code::DiskFull, "is full", "free some space on it"),
        Cause::DiskReadOnly => of_disk(
            Code::DiskReadOnly,
            "is read-only",
            "restart that computer, and replace its SD card if this happens again",
        ),
        Cause::DiskFailing => of_disk(Code::DiskFailing, "is failing", "check or replace it"),
        Cause::ChangeNotStored => Condition::new(
            Code::NotStored,
            "a change is in force but not stored, because every disk has failed, and a power cut would undo it",
            "make a backup, then mend one of the disks, or switch on another resident computer",
        ),
        Cause::StateNotPrivate => of_computer(
            Code::StateNotPrivate,
            format!("other users of {name} can read its state directory, which holds the site's keys and logins"),
            "make lanradio's user the owner of that folder, or put it on a disk that has permissions",
        ),
        Cause::StateInMemory => of_computer(
            Code::StateInMemory,
            format!("{name} keeps its settings and songs only in memory, so a restart loses the changes"),
            "turn off its overlay file system (in raspi-config, Performance Options), or put its state directory on a disk",
        ),
        Cause::CannotStore => of_computer(
            Code::DiskReadOnly,
            format!(
                "{name} cannot store its settings on its disk, so a restart loses the latest ones"
            ),
            "see the log of that computer for the reason",
        ),
        Cause::FolderHangs => of_computer(
            Code::FolderUnavailable,
            format!("the folder {subject} of {name} does not respond"),
            "check its disk, or the server of its share",
        ),
        Cause::EditOverruled => of_computer(
            Code::EditOverruled,
            format!("a change of {subject} at {name} was overruled by one that was made elsewhere"),
            "check that setting, and change it again if necessary",
        ),
        Cause::SiteGivenUp => Condition::new(
Code::SiteGivenUp,
format!("{name} has joined this site, and has left its former rules and settings in backups/{subject} in its state directory"),
Wording::with_command("", "if this site is to have them, including those settings, run lanradio site import with that file there"),
).on_computer(name),
Cause::ListenerLost => Condition::new(
            Code::RoomOffline,
            format!("{subject} is offline"),
            Wording::with_command("check its power and its network; if it is gone for good, dismiss it", " on the web page or with lanradio dismiss"),
        )
        .in_room(subject)
        // It is not resident, so it may be a laptop that has gone home.
        .urgent_if(false),
        Cause::ListenerSilent => Condition::new(
            Code::NoSignal,
            format!("{subject} is silent"),
            Wording::with_command("check its loudspeaker and its network", ", or run lanradio doctor there"),
        )
        .in_room(subject),
        Cause::OlderProtocol => other_protocol(subject, Age::Older),
        Cause::NewerProtocol => other_protocol(subject, Age::Newer),
        Cause::Unknown => of_computer(
            Code::Other,
            format!("{name} has a problem that only its newer lanradio can name"),
            "open the web page of that computer, or update this one",
        ),
    };
    Some(condition.lasting(reported.duration))
}

fn other_protocol(address: &str, age: Age) -> Condition {
    Condition::new(
        Code::OtherProtocol,
        age.trouble(address),
        age.remedy(address),
    )
    .on_computer(address)
    .about(address)
}

/// A condition of the station of `node`. Its text names the rooms that suffer from it.
fn of_station(
    code: Code,
    what: &str,
    remedy: impl Into<Wording>,
    node: &Presence,
    view: &View,
) -> Condition {
    let station = node.station.as_deref().unwrap_or_default();
    let text = match list(view.rooms_on(station).map(Room::name)) {
        Some(rooms) => format!("in {rooms}, {what}"),
        None => what.into(),
    };
    Condition::new(code, text, remedy)
        .on_station(station)
        .on_computer(&node.name)
        .about(station.to_lowercase())
}
