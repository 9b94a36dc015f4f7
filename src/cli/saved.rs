//! Dispatch of the commands `playlist` and `radio`, whose last words mean something different for each action.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::args::{PlaylistArgs, PlaylistCommand, RadioArgs, RadioCommand, SavedArgs};
use super::settings::Source;
use crate::console::Console;
use crate::error::AppError;
use crate::network::session::Session;
use crate::saved::commands as saved;
use crate::sources::radio::Reach;
use crate::station::commands::enqueue;

/// What a command line asks for.
#[derive(Debug, PartialEq)]
pub(super) enum Action {
    ListPlaylists,
    ListRadios,
    Show(String),
    /// A command of the API, and the arguments of each call.
    Edit(&'static str, Vec<Value>),
    /// The body of `enqueue`, without `when`.
    Play(Value),
}

/// Translates the arguments of `playlist` into an action. The error is a usage message.
pub(super) fn playlist_action(args: &PlaylistArgs) -> Result<Action, String> {
    use PlaylistCommand::{Add, Delete, List, Move, Play, Remove, Rename, Save, Show};
    let (what, name) = match (args.what.unwrap_or(List), &args.playlist) {
        (List | Show, None) => return Ok(Action::ListPlaylists),
        (_, None) => return Err("give the name of a playlist".into()),
        (what, Some(name)) => (what, name),
    };
    let edit = |command, arguments| Action::Edit(command, vec![arguments]);
    let songs = || match args.values.join(" ") {
        words if words.is_empty() => json!({ "name": name, "queue": true }),
        words => json!({ "name": name, "find": words }),
    };
    Ok(match (what, &args.values[..]) {
        (List | Show, []) => Action::Show(name.clone()),
        (Play, []) => Action::Play(
            json!({ "playlist": name, "shuffle": args.shuffle, "repeat": args.r#loop }),
        ),
        (Save, _) => edit("playlists/save", songs()),
        (Add, _) => edit("playlists/add", songs()),
        (Remove | Delete, []) => edit("playlists/delete", json!({ "name": name })),
        (Remove | Delete, numbers) => {
            let positions = numbers.iter().map(|number| position(number));
            // The last one goes first, so that the others keep their positions.
            let positions = positions
                .collect::<Result<BTreeSet<_>, _>>()?
                .into_iter()
                .rev();
            let each = positions.map(|position| json!({ "name": name, "position": position }));
            Action::Edit("playlists/remove", each.collect())
        }
        (Move, [from, to]) => edit(
            "playlists/move",
            json!({ "name": name, "position": position(from)?, "to": position(to)? }),
        ),
        (Move, _) => {
            return Err("move takes a playlist's name, a song's number, and its new number".into());
        }
        (Rename, [new_name]) => edit(
            "playlists/rename",
            json!({ "name": name, "new_name": new_name }),
        ),
        (Rename, _) => {
            return Err(
                "rename takes the old name and the new one; put a name with spaces in quotes"
                    .into(),
            );
        }
        (List | Show | Play, _) => {
            return Err("give one playlist; put a name with spaces in quotes".into());
        }
    })
}

/// Translates the arguments of `radio` into an action. The error is a usage message.
pub(super) fn radio_action(args: &RadioArgs) -> Result<Action, String> {
    use RadioCommand::{Add, List, Play, Remove};
    Ok(match (args.what.unwrap_or(List), &args.radio, &args.address) {
        (List, None, _) => Action::ListRadios,
        (List, Some(_), _) => return Err("list takes no name".into()),
        (Add, Some(name), Some(address)) => {
            Reach::default().check(address.trim()).map_err(|error| error.to_string())?;
            Action::Edit("radios/save", vec![json!({ "name": name, "address": address })])
        }
        (Add, ..) => return Err("give a name and an address, as in lanradio radio add Jazz https://example.org/jazz.mp3".into()),
        (Remove, Some(name), None) => Action::Edit("radios/delete", vec![json!({ "name": name })]),
        (Play, Some(name), None) if name.contains("://") => Action::Play(json!({ "address": name })),
        (Play, Some(name), None) => Action::Play(json!({ "radio": name })),
        (Remove | Play, ..) => return Err("give the name of one radio; put a name with spaces in quotes".into()),
    })
}

/// Runs an action, and returns the text to print. `source` returns the origin of a flag's value.
pub(super) fn run(
    action: Action,
    args: &SavedArgs,
    source: &dyn Fn(&str) -> Source,
    session: &mut Session,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    match action {
        Action::ListPlaylists => saved::playlists(session, args.json),
        Action::ListRadios => saved::radios(session, args.json),
        Action::Show(name) => saved::show(session, &name, args.json),
        Action::Edit(command, each) => {
            saved::edit(session, command, each, console).map(|()| String::new())
        }
        Action::Play(mut body) => {
            body["when"] = json!(match (args.next, args.end) {
                (true, true) if source("end") > source("next") => "end",
                (true, _) => "next",
                (false, true) => "end",
                (false, false) => "now",
            });
            enqueue::run(session, body, console).map(|()| String::new())
        }
    }
}

/// Converts a song's one-based number to its zero-based position.
fn position(number: &str) -> Result<usize, String> {
    let position = number
        .parse::<usize>()
        .ok()
        .and_then(|number| number.checked_sub(1));
    position.ok_or_else(|| "give the numbers of songs, as in lanradio playlist show; put a name with spaces in quotes".into())
}
