//! The `queue` command, and the commands that change the queue (`next`, `pause`, `remove` and others).
//!
//! Every command goes to the leader. If the leader dies before it responds, the command is sent to its successor under the same id, so it
//! runs only once.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::audience;
use crate::api::command::Command;
use crate::api::endpoint::Timeout;
use crate::base::console::{Console, title_of};
use crate::base::error::AppError;
use crate::features::station::news::Queue;
use crate::features::station::routes::commands::{
    Clear, Move, Next, Pause, Play, Previous, QueuedSong, Remove, Resume, Seek, SetRepeat, Shuffle,
    Toggle,
};
use crate::features::station::routes::reading::QUEUE;
use crate::features::station::songs::Selection;
use crate::features::station::songs::SongState;
use crate::network::client::CommandClient;
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use crate::reporting::monitor::health_details::of_length;
use lanradio_sys::sockets::Join;
use lanradio_sys::system::console::quoted;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::TrackId;
use lanradio_wire::command::Repeat;

/// The number of songs that one request fetches to translate numbers into ids.
const WINDOW: usize = 200;

/// A change to the queue that the user has asked for. Songs are numbered from 1, as `lanradio queue` shows them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum QueueCommand {
    Next,
    Previous,
    Pause,
    Resume,
    Toggle,
    Clear,
    Shuffle,
    /// Play this song.
    Play(usize),
    /// Seek in the current song.
    Seek(SeekTo),
    /// Remove these songs.
    Remove(Vec<usize>),
    /// Move the song with the first number to the position of the second.
    Move(usize, usize),
    /// Set the repeat mode.
    Repeat(Repeat),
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
    config: &NetworkConfig,
    target: &Target,
    as_json: bool,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let mut transport = Transport::begin(config, target, Join::CONTROL, console)?;
    let client = &mut CommandClient::new(&mut transport, console);
    let Some(response) = client.ask_station(QUEUE.within(Timeout::List), &Selection::default())?
    else {
        return Ok(String::new());
    };
    if as_json {
        return Ok(response.verbatim());
    }
    if let Some(rooms) = audience::fetch(client) {
        client.note(&format!("this queue plays {rooms}"));
    }
    Ok(listing(&response.parse()?, client.station()))
}

/// Changes the station's queue.
///
/// # Errors
/// If no station is heard, its leader refuses or does not answer, or no song has that number.
pub(crate) fn change(
    config: &NetworkConfig,
    target: &Target,
    command: &QueueCommand,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut transport = Transport::begin(config, target, Join::CONTROL, console)?;
    let client = &mut CommandClient::new(&mut transport, console);
    let mut songs = Numbers::default();
    for number in command.numbers() {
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
    if !carry_out(client, command, &songs)? {
        return Ok(());
    }
    if let QueueCommand::Seek(_) = command
        && let Some(line) = fetch_seek_note(client)
    {
        client.note(&line);
    }
    let done = command.confirmation();
    match audience::fetch(client) {
        Some(rooms) => client.note(&format!("{done} {rooms}")),
        None if command.is_audible() => {}
        None => client.note(&done),
    }
    Ok(())
}

/// Asks whether a seek is still pending. It has been accepted, so a failure here is no failure of the command.
fn fetch_seek_note(client: &mut CommandClient<'_>) -> Option<String> {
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

impl QueueCommand {
    /// Says what the command did.
    fn confirmation(&self) -> String {
        match self {
            QueueCommand::Next => "skipped a song".into(),
            QueueCommand::Previous => "went back".into(),
            QueueCommand::Pause => "paused the music".into(),
            QueueCommand::Resume => "resumed the music".into(),
            QueueCommand::Toggle => "paused or resumed the music".into(),
            QueueCommand::Play(number) => format!("started song {number}"),
            QueueCommand::Seek(_) => "changed the position of the song".into(),
            QueueCommand::Clear => "cleared the upcoming songs".into(),
            QueueCommand::Shuffle => "shuffled the upcoming songs".into(),
            QueueCommand::Remove(_) => match self.numbers().len() {
                1 => "removed 1 song".into(),
                count => format!("removed {count} songs"),
            },
            QueueCommand::Move(from, to) => format!("moved song {from} to position {to}"),
            QueueCommand::Repeat(Repeat::Off) => "set repeat to off".into(),
            QueueCommand::Repeat(Repeat::All) => "set repeat to all".into(),
            QueueCommand::Repeat(Repeat::One) => "set repeat to one".into(),
        }
    }

    /// Whether the effect can be heard at once, so that a site with one station needs no confirmation.
    fn is_audible(&self) -> bool {
        use QueueCommand::{Next, Pause, Play, Previous, Resume, Seek, Toggle};
        matches!(
            self,
            Next | Previous | Pause | Resume | Toggle | Play(_) | Seek(_)
        )
    }

    /// The numbers of the songs whose ids the command needs, in ascending order.
    fn numbers(&self) -> BTreeSet<usize> {
        match self {
            QueueCommand::Play(number) => [*number].into(),
            QueueCommand::Remove(numbers) => numbers.iter().copied().collect(),
            QueueCommand::Move(from, to) => [*from, *to, to.saturating_add(1)].into(),
            _ => [].into(),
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

    fn song(&self, number: usize) -> Result<QueuedSong, AppError> {
        let song = self.ids.get(&number).copied().map(QueuedSong);
        song.ok_or_else(|| {
            let count = self.total.unwrap_or_default();
            AppError::Refused(format!(
                "there is no song {number}: the queue has {count} (see lanradio queue)"
            ))
        })
    }

    /// The last song goes first, so that no song starts to play only to be removed a moment later.
    fn removals(&self, numbers: BTreeSet<usize>) -> Result<Vec<Remove>, AppError> {
        let removal = |number| self.song(number).map(|song| Remove { song });
        numbers.into_iter().rev().map(removal).collect()
    }

    fn movement(&self, from: usize, to: usize) -> Result<Move, AppError> {
        self.song(to)?;
        // Taking the song out of its position moves the later ones up by one.
        let before = if to > from { to + 1 } else { to };
        Ok(Move {
            song: self.song(from)?,
            before: self.song(before).ok(),
        })
    }
}

/// Sends the API's commands for `command`. Returns false if Ctrl-C came first.
fn carry_out(
    client: &mut CommandClient<'_>,
    command: &QueueCommand,
    songs: &Numbers,
) -> Result<bool, AppError> {
    match *command {
        QueueCommand::Next => send(client, &Next { song: None }),
        QueueCommand::Previous => send(client, &Previous {}),
        QueueCommand::Pause => send(client, &Pause { fade: false }),
        QueueCommand::Resume => send(client, &Resume {}),
        QueueCommand::Toggle => send(client, &Toggle {}),
        QueueCommand::Clear => send(client, &Clear {}),
        QueueCommand::Shuffle => send(client, &Shuffle {}),
        QueueCommand::Play(number) => {
            let song = Some(songs.song(number)?);
            send(client, &Play { song })
        }
        QueueCommand::Seek(to) => {
            let (to_ms, by_ms) = match to {
                SeekTo::At(ms) => (Some(ms), None),
                SeekTo::By(ms) => (None, Some(ms)),
            };
            send(
                client,
                &Seek {
                    to_ms,
                    by_ms,
                    song: None,
                },
            )
        }
        QueueCommand::Remove(_) => {
            for removal in songs.removals(command.numbers())? {
                if !send(client, &removal)? {
                    return Ok(false);
                }
            }
            Ok(true)
        }
        QueueCommand::Move(from, to) => send(client, &songs.movement(from, to)?),
        QueueCommand::Repeat(mode) => send(client, &SetRepeat { mode }),
    }
}

fn send(client: &mut CommandClient<'_>, command: &impl Command) -> Result<bool, AppError> {
    Ok(client.command_station(command)?.is_some())
}

/// Formats the queue as a numbered list, with an arrow before the current song.
fn listing(queue: &Queue, station: Option<&str>) -> String {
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
        let flag = station.map(|name| sanitize(&format!(" --station {}", quoted(name))));
        let flag = flag.unwrap_or_default();
        notes.push(format!("paused (resume with lanradio play{flag})"));
    }
    match queue.repeat {
        Repeat::Off => {}
        Repeat::All if queue.last_lap => {
            notes.push("cleared: the music ends with this song".into())
        }
        Repeat::All => notes.push("repeat: all".into()),
        Repeat::One => notes.push("repeat: one".into()),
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

    fn id(number: usize) -> String {
        format!("{number:032x}")
    }

    /// A paused loop of these songs.
    fn queue_of(songs: &[Value]) -> Queue {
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
        numbers.learn(&queue_of(&songs));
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
        assert_eq!(json!(numbers.song(99_999).unwrap()), id(7));
    }

    #[test]
    fn unavailable_songs_are_marked_and_counted() {
        let mut lost = song(1, "lost", "waiting");
        lost["unavailable"] = json!("no_copy");
        let queue = json!({ "songs": [lost], "unavailable": { "songs": 1, "no_copy": 1 } });
        let expected = "! 1  lost  1:01  (unavailable: no copy)\n1 song is unavailable: 1 that no computer has a copy of (add the music again)\n";
        assert_eq!(
            listing(&serde_json::from_value(queue).unwrap(), None),
            expected
        );
    }

    #[test]
    fn songs_are_named_by_their_ids() {
        let songs = songs(4);
        let removals = songs.removals(QueueCommand::Remove(vec![1, 4, 1]).numbers());
        assert_eq!(
            json!(removals.unwrap()),
            json!([{ "song": id(4) }, { "song": id(1) }])
        );
        for (from, to, before) in [(1, 3, Some(4)), (1, 4, None), (4, 2, Some(2))] {
            let expected = json!({ "song": id(from), "before": before.map(id) });
            assert_eq!(json!(songs.movement(from, to).unwrap()), expected);
        }
        for error in [
            songs.song(0).unwrap_err(),
            songs.song(5).unwrap_err(),
            songs.removals([1, 9].into()).unwrap_err(),
            songs.movement(1, 5).unwrap_err(),
        ] {
            assert!(error.to_string().contains("the queue has 4"), "{error}");
        }
    }

    #[test]
    fn listing_shows_played_current_and_upcoming_songs() {
        let queue = queue_of(&[
            song(1, "first", "played"),
            song(2, "second", "playing"),
            song(3, "third", "waiting"),
        ]);
        let expected = "  1  first  1:01\n▶ 2  second  0:05 / 1:01\n  3  third  1:01\npaused (resume with lanradio play) · repeat: all\n";
        assert_eq!(listing(&queue, None), expected);
        assert!(listing(&queue, Some("jazz")).contains("lanradio play --station"));
        assert_eq!(listing(&Queue::default(), None), "the queue is empty\n");
    }
}
