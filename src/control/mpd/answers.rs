//! Responses to MPD commands.

use super::lines::{Lines, Response, Seconds, file, whole_seconds};
use super::orders::{known, places};
use super::songs;
use super::view::View;
use crate::control::mpd::protocol::{Ack, Command, OneLine, Order};
use crate::control::songs::SongState;
use lanradio_wire::command::Repeat;
use lanradio_wire::time::Instant;

/// The answer to a command, once it is done. Most of those that change something have none.
pub(super) fn answer(view: &View, command: &Command, now: Instant) -> Result<Response, Ack> {
    let (mut lines, all) = (Lines::default(), &view.queue().songs);
    match command {
        Command::Say(text) => lines.0 += text,
        Command::Commands => Command::names().for_each(|name| lines.put("command", name)),
        Command::Status => status(&mut lines, view, now),
        Command::CurrentSong => return Ok(entries(view, view.current())),
        Command::Queue(songs) => return Ok(entries(view, places(view, songs)?)),
        Command::Find(query) => return Ok(entries(view, songs::find(view, query))),
        Command::Changes {
            since,
            within,
            brief,
        } => {
            // Of a version that this program has not had yet, nothing is known.
            let is_new = |at: &usize| *since > view.version || view.entries[*at].since > *since;
            let changed = places(view, within)?.filter(is_new);
            match brief {
                true => changed.for_each(|at| {
                    lines.put("cpos", at);
                    lines.put("Id", view.entries[at].id);
                }),
                false => return Ok(entries(view, changed)),
            }
        }
        Command::Songs(query) => {
            let found = songs::find(view, query).into_iter();
            return Ok(Response::of_songs(all, found.map(|at| (at, None))));
        }
        Command::Files => all.iter().for_each(|song| lines.put("file", file(song))),
        Command::Values { tags, filter } => songs::put_values(&mut lines, view, tags, filter),
        Command::Count { filter, by } => songs::put_count(&mut lines, view, filter, *by),
        Command::Statistics => songs::put_statistics(&mut lines, view, now),
        Command::Volume => put_volume(&mut lines, view),
        Command::Outputs => outputs(&mut lines, view),
        Command::Order(Order::Add {
            file: name,
            tells_id: true,
            ..
        }) => {
            known(view, name)
                .into_iter()
                .for_each(|at| lines.put("Id", view.entries[at].id));
        }
        // The other ones change something, or are no lines.
        _ => {}
    }
    Ok(lines.0.into_bytes().into())
}

fn entries(view: &View, places: impl IntoIterator<Item = usize>) -> Response {
    let listed = places.into_iter().map(|at| (at, Some(view.entries[at])));
    Response::of_songs(&view.queue().songs, listed)
}

fn put_volume(lines: &mut Lines, view: &View) {
    if let Some(volume) = view.volume() {
        lines.put("volume", volume);
    }
}

fn status(lines: &mut Lines, view: &View, now: Instant) {
    let (queue, current) = (view.queue(), view.current());
    put_volume(lines, view);
    lines.put("repeat", u8::from(queue.repeat != Repeat::Off));
    lines.put("random", 0);
    lines.put("single", u8::from(queue.repeat == Repeat::One));
    lines.put("consume", 0);
    lines.put("partition", "default");
    lines.put("playlist", view.version);
    lines.put("playlistlength", queue.songs.len());
    let state = match (current, queue.paused) {
        (None, _) => "stop",
        (Some(_), true) => "pause",
        (Some(_), false) => "play",
    };
    lines.put("state", state);
    let Some(current) = current else { return };
    lines.put("song", current);
    lines.put("songid", view.entries[current].id);
    let length = queue.songs[current].duration_ms;
    let elapsed = queue.position_ms_at(now).unwrap_or_default();
    let elapsed = elapsed.min(length.unwrap_or(u64::MAX));
    let whole = (whole_seconds(elapsed), length.map_or(0, whole_seconds));
    lines.put("time", format_args!("{}:{}", whole.0, whole.1));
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

/// The song after the one that plays.
fn next(view: &View, current: usize) -> Option<usize> {
    let (songs, repeat) = (&view.queue().songs, view.queue().repeat);
    let mut after = current + 1..songs.len();
    match repeat {
        Repeat::One => Some(current),
        Repeat::All => Some(after.start % songs.len()),
        Repeat::Off => after.find(|at| songs[*at].state == SongState::Waiting),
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
mod tests {
    use std::time::Duration;

    use super::super::view::tests::{empty, news, queue, view};
    use super::*;
    use crate::control::news::Queue;

    fn said(view: &View, line: &str) -> String {
        let command = Command::read(line).1.unwrap();
        let now = view.queue().at + Duration::from_millis(234);
        String::from_utf8(answer(view, &command, now).unwrap().flatten().collect()).unwrap()
    }

    const B: &str = "62626262626262626262626262626262.opus";

    #[test]
    fn status_says_what_plays_and_how() {
        let mut view = view("aBc");
        let playing = "volume: 80\nrepeat: 0\nrandom: 0\nsingle: 0\nconsume: 0\npartition: default\nplaylist: 1\nplaylistlength: 3\n\
            state: play\nsong: 1\nsongid: 2\ntime: 41:203\nelapsed: 41.234\nduration: 203.402\naudio: 48000:16:2\nnextsong: 2\nnextsongid: 3\n";
        assert_eq!(said(&view, "status"), playing);
        let (paused, repeat) = (true, Repeat::One);
        let held = Queue {
            paused,
            repeat,
            ..queue("aX")
        };
        view.update(news(held, vec![]));
        let paused = "repeat: 1\nrandom: 0\nsingle: 1\nconsume: 0\npartition: default\nplaylist: 2\nplaylistlength: 2\n\
            state: pause\nsong: 1\nsongid: 4\ntime: 41:0\nelapsed: 41.000\naudio: 48000:16:2\nnextsong: 1\nnextsongid: 4\n";
        assert_eq!(said(&view, "status"), paused);
        let stopped = said(&empty(), "status");
        assert!(
            stopped.ends_with("playlistlength: 0\nstate: stop\n"),
            "{stopped}"
        );
    }

    #[test]
    fn songs_are_told_with_their_places() {
        let view = view("aBc");
        let song = format!("file: {B}\nTitle: b\nArtist: Miles\nTime: 203\nduration: 203.402\n");
        let entry = format!("{song}Pos: 1\nId: 2\n");
        for line in [
            "currentsong",
            "playlistinfo 1",
            "playlistid 2",
            "playlistfind artist Miles",
        ] {
            assert_eq!(said(&view, line), entry, "{line}");
        }
        assert_eq!(said(&view, "search artist MILES"), song);
        for (line, songs) in [
            ("playlistinfo", 3),
            ("playlistinfo 1:", 2),
            ("playlistinfo 3:9", 0),
            ("plchanges 0", 3),
            ("plchanges 1", 0),
            ("plchanges 7 0:2", 2),
            ("lsinfo /", 3),
            ("listall", 3),
        ] {
            assert_eq!(said(&view, line).matches("file: ").count(), songs, "{line}");
        }
        assert_eq!(said(&view, "plchangesposid 0 1:2"), "cpos: 1\nId: 2\n");
        assert_eq!(said(&view, &format!("addid {B}")), "Id: 2\n");
    }

    #[test]
    fn titles_stay_in_their_lines() {
        let mut queue = queue("A");
        let mut song = queue.songs[0].clone();
        song.title = "a\nOK\nfile: b\r\u{85}".into();
        queue.songs = vec![song].into();
        let mut view = empty();
        view.update(news(queue, vec![]));
        let said = said(&view, "currentsong");
        assert!(said.contains("\nTitle: aOKfile: b\n"), "{said}");
    }

    #[test]
    fn rooms_are_outputs() {
        let expected = "outputid: 0\noutputname: bar\nplugin: lanradio\noutputenabled: 1\n\
            outputid: 1\noutputname: hall\nplugin: lanradio\noutputenabled: 1\n";
        assert_eq!(said(&view("A"), "outputs"), expected);
    }
}
