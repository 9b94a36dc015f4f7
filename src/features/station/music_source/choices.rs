//! The songs that a request chooses, and their places in the queue.

use super::batches::{Addition, Origin};
use super::streams::Stream;
use crate::api::error::RequestError;
use crate::features::library::request::{Choice, Enqueue, When};
use crate::features::station::member::Member;
use crate::sources::radio::Reach;
use lanradio_core::site::Saved;
use lanradio_core::station::queue::{EntryId, Intent, Place, Turn};

/// The playable songs of a request, and the number of songs that are unavailable.
pub(super) fn origins_of(
    enqueue: &Enqueue,
    saved: &Saved,
    reach: Reach,
    member: &Member,
) -> Result<(Vec<Origin>, usize), RequestError> {
    if let Some(stream) = stream_of(&enqueue.choice, saved, reach)? {
        return Ok((vec![Origin::Address(stream.into())], 0));
    }
    let catalog = member.site_library.catalog();
    let songs = enqueue.songs(&catalog, saved)?;
    let available = songs.iter().copied();
    let available =
        available.filter(|song| catalog.song(*song).is_some_and(|song| song.is_available()));
    let origins: Vec<Origin> = available.map(Origin::Picked).collect();
    let skipped = songs.len() - origins.len();
    Ok((origins, skipped))
}

/// The address or the saved radio that is chosen; `None` for music from the library.
pub(super) fn stream_of(
    choice: &Choice,
    saved: &Saved,
    reach: Reach,
) -> Result<Option<Stream>, RequestError> {
    match choice {
        Choice::Address(address) => Stream::new(address, None, reach).map(Some),
        Choice::Radio(name) => {
            let radio = saved
                .radio(name)
                .ok_or_else(|| RequestError::NoSuchRadio(name.clone()))?;
            Stream::new(&radio.address, Some(radio), reach).map(Some)
        }
        _ => Ok(None),
    }
}

/// Pairs the songs with their ids, and places them one after another starting at `place`.
pub(super) fn additions(
    ids: &[EntryId],
    origins: Vec<Origin>,
    mut place: Place,
    turn: Turn,
    intent: Intent,
) -> Vec<Addition> {
    let addition = |(&id, origin)| {
        let place = std::mem::replace(&mut place, Place::Continuing(id));
        Addition {
            id,
            place,
            turn,
            intent,
            origin,
        }
    };
    ids.iter().zip(origins).map(addition).collect()
}

/// The place of a request's first song.
pub(super) fn first_place(when: When, enqueue: &Enqueue) -> Place {
    match when {
        When::End => Place::End,
        When::Before(entry) => Place::Before(entry),
        When::Now | When::Next | When::Wish => Place::Next,
        When::Replace => Place::Instead {
            command: enqueue.number,
            keeps_wishes: enqueue.keep_wishes,
            fades: enqueue.fade,
            is_of_rule: enqueue.is_of_rule,
        },
    }
}
