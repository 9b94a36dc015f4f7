//! Trials of bells, music and volumes (`schedule try`), and the test sound of a room.
//!
//! A sound is sent as an announcement, so it needs no clock, and no room logs it.

use std::time::Duration;

use super::context::{Output, Outputs};
use super::music::{Music, Name};
use super::sounds::Sounds;
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::request::{Call, Reply};
use crate::features::announce::outgoing::{self, sanitized};
use crate::features::library::request::Enqueue;
use crate::features::site::at_station::AtStation;
use crate::features::site::edits::NO_TICKET;
use crate::features::site::request::TestSound;
use crate::features::timetable::request::Trial;
use lanradio_core::clips::{Address, Audience};
use lanradio_core::site::{Edit, Site, SpeakerView};
use lanradio_sys::terminal::sanitize;
use lanradio_timetable::states::ShuffledLoop;
use lanradio_timetable::{Action, Rule};
use lanradio_wire::room::{Volume, VolumeChange};
use lanradio_wire::time::Instant;

/// How long a trial waits for its sound, and for the rooms to be known.
const TIMEOUT: Duration = Duration::from_millis(1_500);
/// The same for a test sound, which a slow computer may have to encode first.
const TEST_TIMEOUT: Duration = Duration::from_secs(4);
const MAX_WAITING: usize = 8;

/// The trials of sounds that cannot start yet.
#[derive(Default)]
pub(super) struct Trials {
    waiting: Vec<Waiting>,
}

struct Waiting {
    purpose: TrialPurpose,
    sound: String,
    deadline: Instant,
}

/// What a sound is tried for.
enum TrialPurpose {
    Bell(Box<Rule>, Reply<Trial>),
    TestSound(Call<TestSound>),
}

impl Trials {
    /// Rings `sound` in the rooms that the rule addresses, as soon as possible, and answers the request.
    pub(super) fn handle_request(
        &mut self,
        rule: &Rule,
        sound: &str,
        reply: Reply<Trial>,
        now: Instant,
    ) {
        self.push(
            TrialPurpose::Bell(Box::new(rule.clone()), reply),
            sound,
            now + TIMEOUT,
        );
    }

    /// Likewise for the room that the request names.
    pub(super) fn handle_test_sound(&mut self, call: Call<TestSound>, sound: &str, now: Instant) {
        self.push(TrialPurpose::TestSound(call), sound, now + TEST_TIMEOUT);
    }

    pub(super) fn handle_timeout(
        &mut self,
        sounds: &Sounds,
        site: &Site,
        now: Instant,
        outputs: &mut Outputs,
    ) {
        let is_due = |trial: &mut Waiting| {
            now >= trial.deadline || site.is_settled(now) && sounds.get(&trial.sound).is_some()
        };
        for trial in self.waiting.extract_if(.., is_due) {
            let Some(packets) = sounds.for_bell(&trial.sound) else {
                trial.purpose.refuse(RequestError::System(format!(
                    "this computer does not have the sound {} yet; try again, or see the timetable's warnings",
                    sanitize(&trial.sound)
                )));
                continue;
            };
            match (trial.purpose.audience(site), trial.purpose) {
                (Ok(audience), TrialPurpose::Bell(_, reply)) => {
                    let rooms = sanitized(&audience.reached(&[]));
                    let mut warnings = outgoing::warnings(&audience, &[]);
                    if sounds.get(&trial.sound).is_none() {
                        let sound = sanitize(&trial.sound);
                        warnings.push(
                            format!("the sound {sound} is missing, so this is the built-in bell")
                                .into(),
                        );
                    }
                    let reply = reply.map(|()| Trial::Bell { rooms, warnings });
                    outputs.push_back(Output::Announce(audience, packets.to_vec(), reply));
                }
                (Ok(audience), TrialPurpose::TestSound(call)) => {
                    outputs.push_back(Output::TestSound(audience, packets.to_vec(), call.reply));
                }
                (Err(error), purpose) => purpose.refuse(error),
            }
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.waiting.iter().map(|trial| trial.deadline).min()
    }

    fn push(&mut self, purpose: TrialPurpose, sound: &str, deadline: Instant) {
        if self.waiting.len() == MAX_WAITING {
            return purpose.refuse(RequestError::TooManyRequests);
        }
        self.waiting.push(Waiting {
            purpose,
            sound: sound.into(),
            deadline,
        });
    }
}

impl TrialPurpose {
    fn audience(&self, site: &Site) -> Result<Audience, RequestError> {
        match self {
            TrialPurpose::Bell(rule, _) => audience_of(rule, site),
            TrialPurpose::TestSound(call) => speakers_of(&call.request.0, site),
        }
    }

    fn refuse(self, error: RequestError) {
        match self {
            TrialPurpose::Bell(_, reply) => reply.refuse(error),
            TrialPurpose::TestSound(call) => call.reply.refuse(error),
        }
    }
}

/// The request that plays a rule's music now, under this number. Shuffled music is recorded, so that every lap gets a new order.
pub(super) fn try_music(
    rule: &Rule,
    number: u64,
    music: &Music,
    site: &mut Site,
) -> Result<AtStation<Enqueue>, RequestError> {
    let name = Name::of(rule).ok_or(RequestError::Internal("this rule plays no music"))?;
    let station = &*rule.music_station().unwrap_or_default();
    let shuffle = matches!(rule.action, Action::Play { shuffle: true, .. });
    let request = music.replacement(station, &name, shuffle, number, &site.saved())?;
    if shuffle {
        let (key, value) = ShuffledLoop::field(number, site.document(), station);
        // This fails only if the document is full, and the music plays all the same.
        let _ = site.write(vec![(key, Some(value))]);
    }
    Ok(request)
}

/// Sets the volume of the running rooms that the rule addresses, like a manual change.
pub(super) fn try_volume(
    rule: &Rule,
    percent: u16,
    site: &mut Site,
    now: Instant,
) -> Result<(), RequestError> {
    let view = site.view();
    let mut result = Err(RequestError::NoRooms);
    for room in &view.rooms {
        let mut speakers = room
            .speakers
            .iter()
            .filter(|speaker| speaker.node.is_some());
        let Some(speaker) = speakers.find(|speaker| {
            rule.addresses(&speaker.name, speaker.info.id, speaker.station.as_deref())
        }) else {
            continue;
        };
        let change = match speaker.info.volume {
            Volume { is_muted: true, .. } => VolumeChange::MutedAt(percent),
            _ => VolumeChange::To(percent),
        };
        let edit = Edit::Volume(speaker.info.id.to_string(), change);
        result = Ok(site.handle_edit(NO_TICKET, edit, now)?);
    }
    result
}

fn audience_of(rule: &Rule, site: &Site) -> Result<Audience, RequestError> {
    let view = site.view();
    let is_addressed =
        |one: &&SpeakerView| rule.addresses(&one.name, one.info.id, one.station.as_deref());
    let speakers = view.rooms.iter().flat_map(|room| &room.speakers);
    let ids = speakers
        .filter(is_addressed)
        .map(|one| one.info.id.to_string());
    let audience = Audience::of(&Address::Rooms(ids.collect()), &view)?;
    if audience.peers().is_empty() {
        Err(RequestError::Invalid(
            "no running room is addressed by this rule; check which rooms are offline or off"
                .into(),
        ))
    } else {
        Ok(audience)
    }
}

fn speakers_of(room: &str, site: &Site) -> Result<Audience, RequestError> {
    let audience = Audience::of(&Address::Rooms(vec![room.into()]), &site.view())?;
    if audience.peers().is_empty() {
        let why = format!("{} is offline; switch its computer on", sanitize(room));
        return Err(RequestError::new(ErrorCode::Conflict, why));
    }
    Ok(audience)
}
