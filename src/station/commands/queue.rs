//! The `queue` command, and the commands that change the queue (`next`, `pause`, `remove` and others).
//!
//! Every command goes to the leader. If the leader dies before it responds, the command is sent to its successor under the same id, so it
//! runs only once.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::api::endpoint::Timeout;
use crate::client::Client;
use crate::console::{Console, title_of};
use crate::error::AppError;
use crate::monitor::health_details::of_length;
use crate::network::session::{CommonConfig, Session};
use crate::network::target::Target;
use crate::station::news::Queue;
use crate::station::routes::commands::{COMMAND, CommandBody};
use crate::station::routes::reading::QUEUE;
use crate::station::songs::Selection;
use crate::station::songs::SongState;
use lanradio_sys::sockets::Join;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::TrackId;
use lanradio_wire::command::Repeat;

/// The number of songs that one request fetches to translate numbers into ids.
const WINDOW: usize = 200;

/// A change to the queue that the user has asked for. Songs are numbered from 1, as `lanradio queue` shows them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wish {
    /// `next`, `previous`, `pause`, `resume`, `toggle`, `clear` or `shuffle`.
    Plain(&'static str),
    /// Play this song.
    Play(usize),
    /// Seek in the current song.
    Seek(SeekTo),
    /// Remove these songs.
    Remove(Vec<usize>),
    /// Move the song with the first number to the position of the second.
    Move(usize, usize),
    /// Set the repeat mode: `off`, `all` or `one`.
    Repeat(&'static str),
}

/// The target of a seek.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SeekTo {
    /// A position from the song's beginning, in milliseconds.
    At(u64),
    /// An offset from the current position, in milliseconds. A negative one seeks backwards.
    By(i64),
}

/// Returns the output of `queue`: a list, or the leader's own JSON.
///
/// # Errors
/// If no station is heard, or its leader does not answer.
pub fn show(
    config: &CommonConfig,
    target: &Target,
    as_json: bool,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let mut session = Session::begin(config, target, Join::CONTROL, console)?;
    let client = &mut Client::new(&mut session, console);
    let Some(response) = client.ask_station(QUEUE.within(Timeout::List), &Selection::default())?
    else {
        return Ok(String::new());
    };
    if as_json {
        Ok(response.verbatim())
    } else {
        Ok(listing(&response.parse()?))
    }
}

/// Changes the station's queue.
///
/// # Errors
/// If no station is heard, its leader refuses or does not answer, or no song has that number.
pub fn change(
    config: &CommonConfig,
    target: &Target,
    wish: &Wish,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut session = Session::begin(config, target, Join::CONTROL, console)?;
    let client = &mut Client::new(&mut session, console);
    let mut songs = Numbers::default();
    for number in wish.numbers() {
        if songs.lacks(number) {
            let window = Selection {
                offset: number.saturating_sub(1),
                limit: Some(WINDOW),
                ..Selection::default()
            };
            let Some(response) = client.ask_station(QUEUE, &window)? else {
                return Ok(());
            };
            songs.learn(&response.parse()?);
        }
    }
    for (name, body) in commands(wish, &songs)? {
        if client.ask_station(COMMAND.command(name), &body)?.is_none() {
            return Ok(());
        }
    }
    if let Some(line) = wish.confirmation() {
        client.note(&line);
    }
    if let Wish::Seek(_) = wish
        && let Some(line) = fetch_seek_note(client)
    {
        client.note(&line);
    }
    Ok(())
}

/// Asks whether a seek is still pending. It has been accepted, so a failure here is no failure of the command.
fn fetch_seek_note(client: &mut Client<'_>) -> Option<String> {
    let no_songs = Selection {
        limit: Some(0),
        ..Selection::default()
    };
    let response = client.ask_station(QUEUE, &no_songs).ok()??;
    seek_note(&response.parse().ok()?)
}

fn seek_note(queue: &Queue) -> Option<String> {
    let target = of_length(Duration::from_millis(queue.seeking_to_ms?));
    let meanwhile = if queue.paused {
        ""
    } else {
        "; the music plays on until then"
    };
    Some(format!(
        "jumping to {target} as soon as that part is encoded{meanwhile}"
    ))
}

impl Wish {
    /// Says what the command did. It is `None` if the effect can be heard at once.
    fn confirmation(&self) -> Option<String> {
        Some(match self {
            Wish::Plain("clear") => "cleared the upcoming songs".into(),
            Wish::Plain("shuffle") => "shuffled the upcoming songs".into(),
            Wish::Remove(_) => match self.numbers().len() {
                1 => "removed 1 song".into(),
                count => format!("removed {count} songs"),
            },
            Wish::Move(from, to) => format!("moved song {from} to position {to}"),
            Wish::Repeat(mode) => format!("set repeat to {mode}"),
            Wish::Plain(_) | Wish::Play(_) | Wish::Seek(_) => return None,
        })
    }

    /// The numbers of the songs whose ids the command needs, in ascending order.
    fn numbers(&self) -> BTreeSet<usize> {
        match self {
            Wish::Play(number) => [*number].into(),
            Wish::Remove(numbers) => numbers.iter().copied().collect(),
            Wish::Move(from, to) => [*from, *to, to.saturating_add(1)].into(),
            Wish::Plain(_) | Wish::Seek(_) | Wish::Repeat(_) => [].into(),
        }
    }
}

/// The ids of songs by their numbers, for the parts of the queue that were fetched.
#[derive(Default)]
struct Numbers {
    ids: BTreeMap<usize, TrackId>,
    total: Option<usize>,
}

impl Numbers {
    fn lacks(&self, number: usize) -> bool {
        !self.ids.contains_key(&number) && self.total.is_none_or(|total| number <= total)
    }

    fn learn(&mut self, queue: &Queue) {
        let (offset, total) = queue.extent.map_or((0, queue.songs.len()), |extent| {
            (extent.offset, extent.total)
        });
        let songs = queue.songs.iter().zip(1..);
        self.ids
            .extend(songs.map(|(song, number)| (offset.saturating_add(number), song.id)));
        self.total = Some(total);
    }
}

/// The names and bodies of the API commands that carry out `wish`.
fn commands(wish: &Wish, songs: &Numbers) -> Result<Vec<(&'static str, CommandBody)>, AppError> {
    let song = |number: usize| {
        songs
            .ids
            .get(&number)
            .map(TrackId::to_string)
            .ok_or_else(|| {
                let count = songs.total.unwrap_or_default();
                let text = format!(
                    "there is no song {number}: the queue has {count} (see lanradio queue)"
                );
                AppError::Refused(text)
            })
    };
    let about = |song| CommandBody {
        song: Some(song),
        ..CommandBody::default()
    };
    let empty = CommandBody::default();
    Ok(match wish {
        Wish::Plain(name) => vec![(*name, empty)],
        Wish::Play(number) => vec![("play", about(song(*number)?))],
        Wish::Seek(SeekTo::At(ms)) => vec![(
            "seek",
            CommandBody {
                to_ms: Some(*ms),
                ..empty
            },
        )],
        Wish::Seek(SeekTo::By(ms)) => vec![(
            "seek",
            CommandBody {
                by_ms: Some(*ms),
                ..empty
            },
        )],
        Wish::Remove(_) => {
            // Remove the last song first, so that no song starts to play only to be removed a moment later.
            let songs = wish.numbers().into_iter().rev().map(song);
            let songs = songs.collect::<Result<Vec<_>, _>>()?.into_iter();
            songs.map(|song| ("remove", about(song))).collect()
        }
        Wish::Move(from, to) => {
            song(*to)?;
            // Taking the song out of its position moves the later ones up by one.
            let before = if to > from { to + 1 } else { *to };
            let before = song(before).ok();
            vec![(
                "move",
                CommandBody {
                    before,
                    ..about(song(*from)?)
                },
            )]
        }
        Wish::Repeat(mode) => vec![(
            "repeat",
            CommandBody {
                mode: Some((*mode).into()),
                ..empty
            },
        )],
    })
}

/// Formats the queue as a numbered list, with an arrow before the current song.
fn listing(queue: &Queue) -> String {
    let songs = &queue.songs;
    let time = |ms: Option<u64>| ms.map(Duration::from_millis).map(of_length);
    let mut out = String::new();
    let width = songs.len().to_string().len();
    for (song, number) in songs.iter().zip(1..) {
        let plays = song.state == SongState::Playing;
        let (mark, why) = match song.unavailable {
            _ if plays => ("▶", String::new()),
            Some(reason) => ("!", format!("  (unavailable: {})", reason.in_words())),
            None => (" ", String::new()),
        };
        let title = title_of(&sanitize(&song.title), &sanitize(&song.artist));
        let position = time(queue.position_ms).filter(|_| plays);
        let times = Vec::from_iter(position.into_iter().chain(time(song.duration_ms))).join(" / ");
        out += &format!("{mark} {number:>width$}  {title}  {times}{why}\n");
    }
    out.extend(queue.unavailable.in_words().map(|words| words + "\n"));
    out.extend(seek_note(queue).map(|note| note + "\n"));
    if songs.is_empty() {
        out += "the queue is empty\n";
    }
    let mut notes = Vec::new();
    if queue.paused {
        notes.push("paused (resume with lanradio play)");
    }
    match queue.repeat {
        Repeat::Off => {}
        Repeat::All => notes.push("repeat: all"),
        Repeat::One => notes.push("repeat: one"),
    }
    if !notes.is_empty() {
        out += &format!("{}\n", notes.join(" · "));
    }
    out
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::api::endpoint::set_fields;

    /// The commands as they are sent.
    fn sent(commands: &[(&str, CommandBody)]) -> Value {
        commands
            .iter()
            .map(|(name, body)| json!([name, set_fields(body)]))
            .collect()
    }

    fn id(number: usize) -> String {
        format!("{number:032x}")
    }

    /// A queue in the format of a leader that runs a released version.
    fn released(songs: &[Value]) -> Queue {
        let queue =
            json!({ "songs": songs, "position_ms": 5_000, "paused": true, "repeat": "all" });
        serde_json::from_value(queue).unwrap()
    }

    fn song(number: usize, title: &str, state: &str) -> Value {
        json!({ "id": id(number), "title": title, "artist": "", "duration_ms": 61_000, "state": state })
    }

    fn songs(count: usize) -> Numbers {
        let songs: Vec<_> = (1..=count).map(|n| song(n, "", "waiting")).collect();
        let mut numbers = Numbers::default();
        numbers.learn(&released(&songs));
        numbers
    }

    #[test]
    fn numbers_in_a_window_count_from_its_offset() {
        let window = json!({ "songs": [song(7, "", "waiting")], "offset": 99_998, "total": 100_000, "waiting": 9 });
        let mut numbers = Numbers::default();
        numbers.learn(&serde_json::from_value(window).unwrap());
        assert_eq!(
            [1, 99_999, 100_000, 100_001].map(|n| numbers.lacks(n)),
            [true, false, true, false]
        );
        let play = commands(&Wish::Play(99_999), &numbers).unwrap();
        assert_eq!(sent(&play), json!([["play", { "song": id(7) }]]));
    }

    #[test]
    fn unavailable_songs_are_marked_and_counted() {
        let mut lost = song(1, "lost", "waiting");
        lost["unavailable"] = json!("no_copy");
        let queue = json!({ "songs": [lost], "unavailable": { "songs": 1, "no_copy": 1 } });
        let expected = "! 1  lost  1:01  (unavailable: no copy)\n1 song is unavailable: 1 that no computer has a copy of (add the music again)\n";
        assert_eq!(listing(&serde_json::from_value(queue).unwrap()), expected);
    }

    #[test]
    fn songs_are_named_by_their_ids() {
        let arguments = |wish: &Wish| commands(wish, &songs(4)).map(|commands| sent(&commands));
        let table = [
            (Wish::Play(2), json!([["play", { "song": id(2) }]])),
            (
                Wish::Remove(vec![1, 4, 1]),
                json!([["remove", { "song": id(4) }], ["remove", { "song": id(1) }]]),
            ),
            (
                Wish::Move(1, 3),
                json!([["move", { "song": id(1), "before": id(4) }]]),
            ),
            (Wish::Move(1, 4), json!([["move", { "song": id(1) }]])),
            (
                Wish::Move(4, 2),
                json!([["move", { "song": id(4), "before": id(2) }]]),
            ),
        ];
        for (wish, expected) in table {
            assert_eq!(arguments(&wish).unwrap(), expected, "{wish:?}");
        }
        for wish in [
            Wish::Play(0),
            Wish::Play(5),
            Wish::Remove(vec![1, 9]),
            Wish::Move(1, 5),
        ] {
            let error = arguments(&wish).unwrap_err().to_string();
            assert!(error.contains("the queue has 4"), "{error}");
        }
    }

    #[test]
    fn listing_shows_played_current_and_upcoming_songs() {
        let queue = released(&[
            song(1, "first", "played"),
            song(2, "second", "playing"),
            song(3, "third", "waiting"),
        ]);
        let expected = "  1  first  1:01\n▶ 2  second  0:05 / 1:01\n  3  third  1:01\npaused (resume with lanradio play) · repeat: all\n";
        assert_eq!(listing(&queue), expected);
        assert_eq!(listing(&Queue::default()), "the queue is empty\n");
    }
}
