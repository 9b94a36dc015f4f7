//! The commands `playlist` and `radio`: their arguments, and the requests that they stand for.
//!
//! Their last words mean something different for each action.

use std::collections::BTreeSet;

use clap::{Args, ValueEnum};

use super::args::CommonArgs;
use super::settings::Source;
use crate::api::endpoint::Endpoint;
use crate::client::Client;
use crate::error::AppError;
use crate::library::request::{Choice, EnqueueBody, When};
use crate::saved::commands as saved;
use crate::saved::documents::Edited;
use crate::saved::routes::{EDIT_PLAYLIST, EDIT_RADIO, SavedBody};
use crate::sources::radio::Reach;
use crate::station::commands::enqueue;

/// `lanradio playlist`.
#[derive(Debug, Args)]
pub struct PlaylistArgs {
    /// What to do; omit it to list the playlists.
    #[arg(value_name = "ACTION")]
    pub what: Option<PlaylistCommand>,
    /// The playlist's name.
    #[arg(value_name = "NAME")]
    pub playlist: Option<String>,
    /// The words to search for, the numbers of songs, or the new name.
    #[arg(value_name = "VALUE")]
    pub values: Vec<String>,
    /// Play the songs in random order.
    #[arg(long, env = "LANRADIO_SHUFFLE", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub shuffle: bool,
    /// Start over when the whole playlist has been played.
    #[arg(long, env = "LANRADIO_LOOP", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub r#loop: bool,
    /// What it shares with `radio`.
    #[command(flatten)]
    pub saved: SavedArgs,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// What `playlist` does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum PlaylistCommand {
    /// List the playlists.
    #[value(alias = "ls")]
    List,
    /// List the songs of a playlist, with their numbers.
    Show,
    /// Save the queue, or music from the library, as a playlist.
    #[value(alias = "create")]
    Save,
    /// Append music from the library, or the queue.
    #[value(alias = "append")]
    Add,
    /// Remove songs from a playlist.
    #[value(alias = "rm")]
    Remove,
    /// Move a song within a playlist.
    Move,
    /// Give a playlist another name.
    Rename,
    /// Delete a playlist.
    Delete,
    /// Play a playlist now, ahead of the queue.
    #[value(alias = "load")]
    Play,
}

/// `lanradio radio`.
#[derive(Debug, Args)]
pub struct RadioArgs {
    /// What to do; omit it to list the radios.
    #[arg(value_name = "ACTION")]
    pub what: Option<RadioCommand>,
    /// The radio's name.
    #[arg(value_name = "NAME")]
    pub radio: Option<String>,
    /// The http or https address of its stream or playlist.
    #[arg(value_name = "ADDRESS")]
    pub address: Option<String>,
    /// What it shares with `playlist`.
    #[command(flatten)]
    pub saved: SavedArgs,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// What `radio` does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum RadioCommand {
    /// List the radios.
    #[value(alias = "ls")]
    List,
    /// Save a radio's address under a name.
    #[value(alias = "save")]
    Add,
    /// Remove a radio.
    #[value(aliases = ["delete", "rm"])]
    Remove,
    /// Play a radio now, ahead of the queue.
    Play,
}

/// The flags of both `playlist` and `radio`.
#[derive(Debug, Args)]
pub struct SavedArgs {
    /// Play it after the current song.
    #[arg(long, env = "LANRADIO_NEXT", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub next: bool,
    /// Play it at the end of the queue.
    #[arg(long, env = "LANRADIO_END", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub end: bool,
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub json: bool,
}

/// What a command line asks for.
pub(super) enum Action {
    ListPlaylists,
    ListRadios,
    Show(String),
    /// A command of the API, and the body of each call.
    Edit(Endpoint<SavedBody, Edited>, Vec<SavedBody>),
    /// The body of `enqueue`, without `when`.
    Play(Box<EnqueueBody>),
}

/// Translates the arguments of `playlist` into an action. The error is a usage message.
pub(super) fn playlist_action(args: &PlaylistArgs) -> Result<Action, String> {
    use PlaylistCommand::{Add, Delete, List, Move, Play, Remove, Rename, Save, Show};
    let (what, name) = match (args.what.unwrap_or(List), &args.playlist) {
        (List | Show, None) => return Ok(Action::ListPlaylists),
        (_, None) => return Err("give the name of a playlist".into()),
        (what, Some(name)) => (what, name),
    };
    let edit = |command, body| Action::Edit(EDIT_PLAYLIST.command(command), vec![body]);
    let songs = || match args.values.join(" ") {
        words if words.is_empty() => SavedBody {
            queue: true,
            ..named(name)
        },
        words => SavedBody {
            find: Some(words),
            ..named(name)
        },
    };
    Ok(match (what, &args.values[..]) {
        (List | Show, []) => Action::Show(name.clone()),
        (Play, []) => play(EnqueueBody {
            shuffle: args.shuffle,
            repeat: args.r#loop,
            ..Choice::Playlist(name.clone()).into()
        }),
        (Save, _) => edit("save", songs()),
        (Add, _) => edit("add", songs()),
        (Remove | Delete, []) => edit("delete", named(name)),
        (Remove | Delete, numbers) => {
            let positions = numbers.iter().map(|number| position(number));
            // The last one goes first, so that the others keep their positions.
            let positions = positions
                .collect::<Result<BTreeSet<_>, _>>()?
                .into_iter()
                .rev();
            let each = positions.map(|position| SavedBody {
                position: Some(position),
                ..named(name)
            });
            Action::Edit(EDIT_PLAYLIST.command("remove"), each.collect())
        }
        (Move, [from, to]) => edit(
            "move",
            SavedBody {
                position: Some(position(from)?),
                to: Some(position(to)?),
                ..named(name)
            },
        ),
        (Move, _) => {
            return Err("move takes a playlist's name, a song's number, and its new number".into());
        }
        (Rename, [new_name]) => edit(
            "rename",
            SavedBody {
                new_name: Some(new_name.clone()),
                ..named(name)
            },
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
            let body = SavedBody {
                address: Some(address.clone()),
                ..named(name)
            };
            Action::Edit(EDIT_RADIO.command("save"), vec![body])
        }
        (Add, ..) => return Err("give a name and an address, as in lanradio radio add Jazz https://example.org/jazz.mp3".into()),
        (Remove, Some(name), None) => Action::Edit(EDIT_RADIO.command("delete"), vec![named(name)]),
        (Play, Some(name), None) if name.contains("://") => play(Choice::Address(name.clone()).into()),
        (Play, Some(name), None) => play(Choice::Radio(name.clone()).into()),
        (Remove | Play, ..) => return Err("give the name of one radio; put a name with spaces in quotes".into()),
    })
}

/// Runs an action, and returns the text to print. `source` returns the origin of a flag's value.
pub(super) fn run(
    action: Action,
    args: &SavedArgs,
    source: &dyn Fn(&str) -> Source,
    client: &mut Client<'_>,
) -> Result<String, AppError> {
    match action {
        Action::ListPlaylists => saved::playlists(client, args.json),
        Action::ListRadios => saved::radios(client, args.json),
        Action::Show(name) => saved::show(client, &name, args.json),
        Action::Edit(endpoint, bodies) => {
            saved::edit(client, &endpoint, bodies).map(|()| String::new())
        }
        Action::Play(mut body) => {
            body.when = Some(match (args.next, args.end) {
                (true, true) if source("end") > source("next") => When::End,
                (true, _) => When::Next,
                (false, true) => When::End,
                (false, false) => When::Now,
            });
            enqueue::run(client, &body).map(|()| String::new())
        }
    }
}

fn play(body: EnqueueBody) -> Action {
    Action::Play(Box::new(body))
}

fn named(name: &str) -> SavedBody {
    SavedBody {
        name: Some(name.into()),
        ..SavedBody::default()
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
