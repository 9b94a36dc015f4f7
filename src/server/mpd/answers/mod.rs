//! Responses to the MPD commands that read the queue, the player and the rooms.

use super::database::Database;
use super::lines::{Lines, Response, Seconds, listing, whole, whole_seconds};
use super::orders::positions_of;
use super::protocol::{Ack, Command, OneLine, Query, Tag};
use super::track::Track;
use super::view::{Entry, View};
use crate::api::access::Role;
use crate::features::station::songs::SongState;
use lanradio_wire::command::Repeat;
use lanradio_wire::time::Instant;

/// The commands with which a guest can wish for a song, or withdraw a wish.
const FOR_GUESTS: &str = "add addid delete deleteid findadd searchadd";
/// The commands that only staff may use.
const FOR_STAFF: &str = "clear crossfade disableoutput enableoutput load move moveid next pause play playid playlistadd \
    playlistclear playlistdelete playlistmove previous random rename repeat rescan rm save searchaddpl seek seekcur seekid setvol shuffle \
    single stop swap swapid toggleoutput update volume";

/// The response to a command that needs nothing from the node. Songs are listed with `tags`, and `updating` is the number of a running scan.
pub(super) fn answer<'a>(
    view: &View,
    database: &'a Database,
    command: &Command,
    tags: Vec<Tag>,
    updating: Option<u32>,
    now: Instant,
) -> Result<Response<'a>, Ack> {
    let mut lines = Lines::default();
    let put_entry = move |lines: &mut Lines, (at, entry): (usize, Entry)| {
        lines.put_track(&track(database, &entry), &tags);
        lines.put("Pos", at);
        lines.put("Id", entry.id);
    };
    match command {
        Command::Say(text) => lines.0 += text,
        Command::Status => {
            status(&mut lines, view, now);
            if let Some(job) = updating {
                lines.put("updating_db", job);
            }
        }
        Command::CurrentSong => return Ok(listing(entries(view, view.current()), put_entry)),
        Command::Queue(songs) => {
            return Ok(listing(
                entries(view, positions_of(view, songs)?),
                put_entry,
            ));
        }
        Command::Find(query) => {
            return Ok(listing(
                entries(view, find(view, database, query)),
                put_entry,
            ));
        }
        Command::QueueFiles => {
            return Ok(listing(
                entries(view, 0..view.entries.len()),
                |lines, (at, entry)| {
                    lines.0 += &format!("{at}:");
                    lines.put_file(&track(database, &entry));
                },
            ));
        }
        Command::Changes {
            since,
            within,
            brief,
        } => {
            // A version from the future was issued by another process, so every entry counts as changed.
            let is_new = |at: &usize| *since > view.version || view.entries[*at].since > *since;
            let changed = entries(view, positions_of(view, within)?.filter(is_new));
            return Ok(if *brief {
                listing(changed, |lines, (at, entry)| {
                    lines.put("cpos", at);
                    lines.put("Id", entry.id);
                })
            } else {
                listing(changed, put_entry)
            });
        }
        Command::Volume => put_volume(&mut lines, view),
        Command::Outputs => outputs(&mut lines, view),
        _ => {}
    }
    Ok(whole(lines.0))
}

/// The commands that a client may use, or those that it may not. Clients hide the buttons of the latter.
pub(super) fn commands<'a>(role: Role, are_allowed: bool) -> Response<'a> {
    let is_in = |names: &str, name: &str| names.split(' ').any(|listed| listed == name);
    let is_allowed = |name: &str| match role {
        Role::Staff => true,
        Role::Guest => !is_in(FOR_STAFF, name),
        Role::Viewer => !is_in(FOR_STAFF, name) && !is_in(FOR_GUESTS, name),
    };
    let mut names = Vec::from_iter(
        Command::names()
            .chain(["idle"])
            .filter(|name| is_allowed(name) == are_allowed),
    );
    names.sort_unstable();
    listing(names, |lines, name| lines.put("command", name))
}

/// The entries at these positions. They are copied, because the view may change while the client reads.
fn entries(view: &View, positions: impl IntoIterator<Item = usize>) -> Vec<(usize, Entry)> {
    positions
        .into_iter()
        .map(|at| (at, view.entries[at].clone()))
        .collect()
}

fn track<'a>(database: &'a Database, entry: &'a Entry) -> Track<'a> {
    match entry.song.and_then(|id| database.catalog.song(id)) {
        Some(song) => Track::Library(song),
        None => Track::Queued(&database.queue[entry.index], entry.address.as_deref()),
    }
}

/// The positions of the songs that a query finds in the queue.
fn find(view: &View, database: &Database, query: &Query) -> Vec<usize> {
    let tracks = view
        .entries
        .iter()
        .map(|entry| track(database, entry))
        .enumerate();
    let (positions, tracks): (Vec<usize>, Vec<Track<'_>>) =
        tracks.filter(|(_, track)| query.filter.has(track)).unzip();
    query
        .arrange(&tracks)
        .into_iter()
        .map(|at| positions[at])
        .collect()
}

fn put_volume(lines: &mut Lines, view: &View) {
    if let Some(volume) = view.volume() {
        lines.put("volume", volume);
    }
}

fn status(lines: &mut Lines, view: &View, now: Instant) {
    let queue = view.queue();
    let current = view.current();
    put_volume(lines, view);
    let modes = view.modes();
    lines.put("repeat", u8::from(modes.repeat));
    lines.put("random", u8::from(modes.random));
    lines.put("single", u8::from(modes.single));
    lines.put("consume", 0);
    lines.put("partition", "default");
    lines.put("playlist", view.version);
    lines.put("playlistlength", view.entries.len());
    if view.crossfade_s() > 0 {
        lines.put("xfade", view.crossfade_s());
    }
    let state = match (current, queue.paused) {
        (None, _) => "stop",
        (Some(_), true) => "pause",
        (Some(_), false) => "play",
    };
    lines.put("state", state);
    let Some(current) = current else { return };
    lines.put("song", current);
    lines.put("songid", view.entries[current].id);
    let length = view.song(current).duration_ms;
    let elapsed = queue.position_ms_at(now).unwrap_or_default();
    let elapsed = elapsed.min(length.unwrap_or(u64::MAX));
    let elapsed_s = whole_seconds(elapsed);
    let length_s = length.map_or(0, whole_seconds);
    lines.put("time", format_args!("{elapsed_s}:{length_s}"));
    lines.put("elapsed", Seconds(elapsed));
    if let Some(length) = length {
        lines.put("duration", Seconds(length));
    }
    lines.put("audio", "48000:16:2");
    if let Some(next) = next(view, current) {
        lines.put("nextsong", next);
        lines.put("nextsongid", view.entries[next].id);
    }
}

/// The position of the song that follows the current one.
fn next(view: &View, current: usize) -> Option<usize> {
    let songs = &view.entries;
    let repeat = view.queue().repeat;
    let mut after = current + 1..songs.len();
    match repeat {
        Repeat::One => Some(current),
        Repeat::All => Some(after.start % songs.len()),
        Repeat::Off => after.find(|at| view.song(*at).state == SongState::Waiting),
    }
}

fn outputs(lines: &mut Lines, view: &View) {
    for (number, room) in view.outputs() {
        lines.put("outputid", number);
        lines.put("outputname", OneLine(&room.name));
        lines.put("plugin", "lanradio");
        lines.put("outputenabled", u8::from(room.muted != Some(true)));
    }
}

#[cfg(test)]
mod tests;
