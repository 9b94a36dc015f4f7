//! The commands that play from the library.

use super::audience;
use crate::api::command::Command;
use crate::base::console::title_of;
use crate::base::error::AppError;
use crate::features::library::commands::with_library_advice;
use crate::features::library::request::{Added, Choice, EnqueueBody, When};
use crate::features::station::participant::Place;
use crate::features::station::routes::commands::Undo;
use crate::features::station::routes::remote::QUEUE_AT;
use crate::features::station::songs::Selection;
use crate::network::client::{ClientError, CommandClient};
use lanradio_sys::terminal::sanitize;

/// Adds music to the command's station, and reports what was added.
///
/// # Errors
/// If no node is running, or the request is refused.
pub(crate) fn run(client: &mut CommandClient<'_>, body: &EnqueueBody) -> Result<(), AppError> {
    let response = client.ask_site(EnqueueBody::endpoint().at_station(client.station()), body);
    report(
        client,
        "added",
        &response.map_err(with_library_advice)?.parse()?,
    );
    Ok(())
}

/// `lanradio add --find`. Without a `place`, the music plays now.
///
/// # Errors
/// If no node is running, or the request is refused.
pub(crate) fn find(
    client: &mut CommandClient<'_>,
    words: &str,
    place: Option<Place>,
) -> Result<(), AppError> {
    let mut body = EnqueueBody::from(Choice::Find(words.into()));
    match place {
        None => body.when = Some(When::Now),
        Some(Place::Next) => body.when = Some(When::Next),
        Some(Place::End) => body.when = Some(When::End),
        Some(Place::At(number)) => body.before = song_at(client, number)?,
    }
    run(client, &body)
}

/// `lanradio undo`.
///
/// # Errors
/// If no node is running, or the request is refused.
pub(crate) fn undo(client: &mut CommandClient<'_>) -> Result<(), AppError> {
    let response = client.ask_site(
        Undo::endpoint().at_station(client.station()),
        &Undo::default(),
    );
    report(
        client,
        "put back",
        &response.map_err(with_library_advice)?.parse()?,
    );
    Ok(())
}

/// The id of the song with this number in `lanradio queue`; `None` if the queue is shorter, or nothing is on air.
fn song_at(client: &mut CommandClient<'_>, number: usize) -> Result<Option<String>, AppError> {
    let selection = Selection {
        offset: number.saturating_sub(1),
        limit: Some(1),
        ..Selection::default()
    };
    let queue = match client.ask_site(QUEUE_AT.station(client.station()), &selection) {
        Err(ClientError::OffAir(_)) => return Ok(None),
        response => response.map_err(with_library_advice)?.parse()?,
    };
    Ok(queue.songs.first().map(|song| song.id.to_string()))
}

fn report(client: &mut CommandClient<'_>, verb: &str, added: &Added) {
    let first = sanitize(&title_of(&added.title, &added.artist));
    let done = match added.added {
        0 => "the station had no music before, so its new songs are removed".into(),
        1 => format!("{verb} {first}"),
        count => format!("{verb} {count} songs, starting with {first}"),
    };
    audience::confirm(client, &done);
    if added.skipped > 0 {
        client.console.warn(&format!(
            "left out {} that cannot play at the moment; lanradio library shows which folders are away",
            added.skipped
        ));
    }
}
