//! The `queue` command, and the commands that change the queue (`next`, `pause`, `remove` and others).
//!
//! Every command goes to the leader. If the leader dies before it responds, the command is sent to its successor under the same id, so it
//! runs only once.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::{Value, json};

use super::leader::{Unanswered, ask_leader};
use crate::console::{Console, title_of};
use crate::error::AppError;
use crate::monitor::health_details::of_length;
use crate::node::session::{CommonConfig, Session};
use crate::node::target::Target;
use lanradio_sys::random;
use lanradio_sys::sockets::Join;
use lanradio_sys::terminal::sanitize;

/// For how long a leader is looked for that does what is asked.
const PERSISTS: Duration = Duration::from_secs(6);
const QUEUE: &str = "/api/v1/queue";

/// What somebody wants. Songs are numbered from 1, as `lanradio queue` shows them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wish {
    /// `next`, `previous`, `pause`, `resume`, `toggle`, `clear` or `shuffle`.
    Plain(&'static str),
    /// Play this song.
    Play(usize),
    /// Another place of the song that plays.
    Seek(SeekTo),
    /// Take these songs out.
    Remove(Vec<usize>),
    /// Put a song where another one is.
    Move(usize, usize),
    /// `off`, `all` or `one`.
    Repeat(&'static str),
}

/// A place in a song.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SeekTo {
    /// So long after its beginning, in milliseconds.
    At(u64),
    /// So much later than what is heard, or earlier.
    By(i64),
}

/// What `queue` prints: a list, or the leader's own JSON.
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
    let Some(queue) = ask(&mut session, QUEUE, None, console)? else {
        return Ok(String::new());
    };
    match as_json {
        true => Ok(format!("{queue}\n")),
        false => Ok(listing(&queue)),
    }
}

/// Changes the queue for everybody.
///
/// # Errors
/// If no station is heard, its leader does not answer or does not do it, or no song has that number.
pub fn change(
    config: &CommonConfig,
    target: &Target,
    wish: &Wish,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let mut session = Session::begin(config, target, Join::CONTROL, console)?;
    let songs = match wish {
        Wish::Play(_) | Wish::Remove(_) | Wish::Move(..) => {
            let Some(queue) = ask(&mut session, QUEUE, None, console)? else {
                return Ok(());
            };
            queue["songs"].as_array().cloned().unwrap_or_default()
        }
        _ => Vec::new(),
    };
    for (name, mut about) in commands(wish, &songs)? {
        about["id"] = json!(format!("{:016x}", random::node_id()?));
        let path = format!("/api/v1/{name}");
        if ask(&mut session, &path, Some(&about), console)?.is_none() {
            return Ok(());
        }
    }
    Ok(())
}

/// The leader's answer; none if Ctrl-C came first.
pub(crate) fn ask(
    session: &mut Session,
    path: &str,
    body: Option<&Value>,
    console: &mut dyn Console,
) -> Result<Option<Value>, AppError> {
    Ok(try_ask(session, path, body, console)?)
}

/// Like [`ask`], for callers that handle some failures themselves.
pub(super) fn try_ask(
    session: &mut Session,
    path: &str,
    body: Option<&Value>,
    console: &mut dyn Console,
) -> Result<Option<Value>, Unanswered> {
    let until = session.clock.now() + PERSISTS;
    loop {
        let body = body.map(|body| body.to_string().into_bytes());
        match ask_leader(session, path, body, console) {
            Ok(answer) => {
                let read = |answer: Vec<u8>| serde_json::from_slice(&answer);
                return answer.map(read).transpose().map_err(|error| {
                    Unanswered::For(AppError::Refused(format!(
                        "cannot read the sender's response: {error}"
                    )))
                });
            }
            // It may have died just now.
            Err(Unanswered::Silent(_)) if session.clock.now() < until => {}
            Err(unanswered) => return Err(unanswered),
        }
    }
}

/// The commands for a wish: their names, and what they are about.
fn commands(wish: &Wish, songs: &[Value]) -> Result<Vec<(&'static str, Value)>, AppError> {
    let song = |number: usize| {
        let song = number.checked_sub(1).and_then(|at| songs.get(at));
        song.map(|song| song["id"].clone()).ok_or_else(|| {
            let count = songs.len();
            let text =
                format!("there is no song {number}: the queue has {count} (see lanradio queue)");
            AppError::Refused(text)
        })
    };
    Ok(match wish {
        Wish::Plain(name) => vec![(*name, json!({}))],
        Wish::Play(number) => vec![("play", json!({ "song": song(*number)? }))],
        Wish::Seek(SeekTo::At(ms)) => vec![("seek", json!({ "to_ms": ms }))],
        Wish::Seek(SeekTo::By(ms)) => vec![("seek", json!({ "by_ms": ms }))],
        Wish::Remove(numbers) => {
            // The last one first: no song begins that is taken out a moment later.
            let numbers: BTreeSet<usize> = numbers.iter().copied().collect();
            let songs = numbers.into_iter().rev().map(song);
            let songs = songs.collect::<Result<Vec<_>, _>>()?.into_iter();
            songs
                .map(|song| ("remove", json!({ "song": song })))
                .collect()
        }
        Wish::Move(from, to) => {
            song(*to)?;
            // Once it is gone from its place, those after it move up.
            let before = if to > from { to + 1 } else { *to };
            let before = song(before).unwrap_or(Value::Null);
            vec![("move", json!({ "song": song(*from)?, "before": before }))]
        }
        Wish::Repeat(mode) => vec![("repeat", json!({ "mode": mode }))],
    })
}

/// The queue for people: a number before each song, an arrow before the one that plays.
fn listing(queue: &Value) -> String {
    let songs = queue["songs"].as_array().map_or(&[][..], Vec::as_slice);
    let time = |ms: &Value| ms.as_u64().map(Duration::from_millis).map(of_length);
    let mut out = String::new();
    let width = songs.len().to_string().len();
    for (song, number) in songs.iter().zip(1..) {
        let text = |field: &str| sanitize(song[field].as_str().unwrap_or_default());
        let plays = song["state"] == "playing";
        let arrow = if plays { "▶" } else { " " };
        let title = title_of(&text("title"), &text("artist"));
        let length = time(&song["duration_ms"]);
        let position = time(&queue["position_ms"]).filter(|_| plays);
        let times = Vec::from_iter(position.into_iter().chain(length)).join(" / ");
        out += &format!("{arrow} {number:>width$}  {title}  {times}\n");
    }
    if songs.is_empty() {
        out += "the queue is empty\n";
    }
    let mut said = Vec::new();
    if queue["paused"] == true {
        said.push("paused (resume with lanradio play)".to_owned());
    }
    if let Some(repeat @ ("all" | "one")) = queue["repeat"].as_str() {
        said.push(format!("repeat: {repeat}"));
    }
    if !said.is_empty() {
        out += &format!("{}\n", said.join(" · "));
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    fn songs(count: usize) -> Vec<Value> {
        (1..=count)
            .map(|n| json!({ "id": n.to_string() }))
            .collect()
    }

    #[test]
    fn songs_are_named_by_their_ids() {
        let about = |wish: &Wish| commands(wish, &songs(4)).map(|commands| json!(commands));
        let table = [
            (Wish::Play(2), json!([["play", { "song": "2" }]])),
            (
                Wish::Remove(vec![1, 4, 1]),
                json!([["remove", { "song": "4" }], ["remove", { "song": "1" }]]),
            ),
            (
                Wish::Move(1, 3),
                json!([["move", { "song": "1", "before": "4" }]]),
            ),
            (
                Wish::Move(1, 4),
                json!([["move", { "song": "1", "before": null }]]),
            ),
            (
                Wish::Move(4, 2),
                json!([["move", { "song": "4", "before": "2" }]]),
            ),
        ];
        for (wish, expected) in table {
            assert_eq!(about(&wish).unwrap(), expected, "{wish:?}");
        }
        for wish in [
            Wish::Play(0),
            Wish::Play(5),
            Wish::Remove(vec![1, 9]),
            Wish::Move(1, 5),
        ] {
            let error = about(&wish).unwrap_err().to_string();
            assert!(error.contains("the queue has 4"), "{error}");
        }
    }

    #[test]
    fn people_see_what_plays_and_what_comes() {
        let song = |title: &str, state: &str| json!({ "id": "1", "title": title, "artist": "", "duration_ms": 61_000, "state": state });
        let queue = json!({
            "songs": [song("first", "played"), song("second", "playing"), song("third", "waiting")],
            "position_ms": 5_000, "paused": true, "repeat": "all",
        });
        let expected = "  1  first  1:01\n▶ 2  second  0:05 / 1:01\n  3  third  1:01\npaused (resume with lanradio play) · repeat: all\n";
        assert_eq!(listing(&queue), expected);
        assert_eq!(listing(&json!({})), "the queue is empty\n");
    }
}
