//! The commands `playlist` and `radio`: their arguments, and the requests that they stand for.

use clap::{Arg, ArgAction, Args, Subcommand};

use super::args::{CommonArgs, Format};
use super::examples::examples;
use super::io::print;
use super::settings::Sources;
use crate::base::error::AppError;
use crate::features::library::request::{Choice, EnqueueBody, When};
use crate::features::saved::commands as saved;
use crate::features::saved::routes::commands::{
    AddToPlaylist, DeletePlaylist, DeleteRadio, MoveInPlaylist, RemoveFromPlaylist, RenamePlaylist,
    SavePlaylist,
};
use crate::features::site::commands::note_replacement;
use crate::features::station::commands::enqueue;
use crate::network::client::CommandClient;

/// `lanradio playlist`.
#[derive(Debug, Args)]
pub struct PlaylistArgs {
    #[command(subcommand)]
    pub(super) action: Option<PlaylistAction>,
    #[command(flatten)]
    pub(super) format: Format,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// The actions of `playlist`.
#[derive(Debug, Subcommand)]
pub(super) enum PlaylistAction {
    /// List the playlists.
    #[command(visible_alias = "ls")]
    #[command(before_help = examples(&[("playlist list", "the same as lanradio playlist")]))]
    List(Listing),
    /// List the songs of a playlist, with their numbers.
    #[command(before_help = examples(&[("playlist show Morning", "its songs, with their numbers")]))]
    Show(Listing),
    /// Play a playlist now, ahead of the queue.
    #[command(visible_alias = "load", before_help = examples(&[
        ("playlist play Morning", "now"),
        ("playlist play Morning --shuffle --loop", "in random order, on repeat"),
        ("playlist play Morning --end", "after the songs in the queue"),
    ]))]
    Play {
        /// The playlist's name.
        #[arg(value_name = "NAME")]
        playlist: String,
        #[command(flatten)]
        flags: PlayFlags,
    },
    /// Save the queue, or music from the library, as a playlist.
    #[command(visible_alias = "create", before_help = examples(&[
        ("playlist save Morning", "the current and upcoming songs"),
        ("playlist save Evening miles davis", "an artist's songs"),
    ]))]
    Save(Songs),
    /// Append music from the library, or the queue.
    #[command(visible_alias = "append", arg = end_flag(), before_help = examples(&[
        ("playlist add Morning take five", "a song from the library"),
        ("playlist add Morning", "the current and upcoming songs"),
    ]))]
    Add(Songs),
    /// Remove songs from a playlist.
    #[command(visible_alias = "rm", before_help = examples(&[("playlist remove Morning 2 5", "its second and fifth songs")]))]
    Remove(Removal),
    /// Move a song within a playlist.
    #[command(before_help = examples(&[("playlist move Morning 5 1", "make the fifth song the first")]))]
    Move {
        /// The playlist's name.
        #[arg(value_name = "NAME")]
        playlist: String,
        /// The song's number in `lanradio playlist show`.
        #[arg(value_name = "N", value_parser = position)]
        from: usize,
        /// The song's new number.
        #[arg(value_parser = position)]
        to: usize,
    },
    /// Give a playlist another name.
    #[command(before_help = examples(&[(r#"playlist rename Morning "Early shift""#, "")]))]
    Rename {
        /// The playlist's name.
        #[arg(value_name = "NAME")]
        playlist: String,
        /// Its new name.
        new_name: String,
    },
    /// Delete a playlist.
    #[command(before_help = examples(&[("playlist delete Morning", "its songs stay in the library")]))]
    Delete {
        /// The playlist's name.
        #[arg(value_name = "NAME")]
        playlist: String,
    },
}

/// `lanradio radio`.
#[derive(Debug, Args)]
pub struct RadioArgs {
    #[command(subcommand)]
    pub(super) action: Option<RadioAction>,
    #[command(flatten)]
    pub(super) format: Format,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// The actions of `radio`.
#[derive(Debug, Subcommand)]
pub(super) enum RadioAction {
    /// List the radios.
    #[command(visible_alias = "ls", before_help = examples(&[("radio list", "the same as lanradio radio")]))]
    List(Format),
    /// Play a radio now, ahead of the queue.
    #[command(before_help = examples(&[
        ("radio play Jazz", "now"),
        ("radio play Jazz --station bar", "in the rooms of the station bar"),
    ]))]
    Play {
        /// A saved radio's name, or the http or https address of a stream.
        #[arg(value_name = "NAME")]
        radio: String,
        #[command(flatten)]
        placement: Placement,
    },
    /// Save a radio's address under a name.
    #[command(visible_alias = "save", before_help = examples(&[("radio add Jazz https://example.org/jazz.mp3", "")]))]
    Add {
        /// The radio's name.
        #[arg(value_name = "NAME")]
        radio: String,
        /// The http or https address of its stream or playlist.
        address: String,
    },
    /// Remove a radio.
    #[command(visible_aliases = ["delete", "rm"], before_help = examples(&[("radio remove Jazz", "")]))]
    Remove {
        /// The radio's name.
        #[arg(value_name = "NAME")]
        radio: String,
    },
}

/// `lanradio playlist list` and `show`.
#[derive(Debug, Args)]
pub(super) struct Listing {
    /// The playlist whose songs to list; omit it to list the playlists.
    #[arg(value_name = "NAME")]
    playlist: Option<String>,
    #[command(flatten)]
    format: Format,
}

/// `lanradio playlist save` and `add`.
#[derive(Debug, Args)]
pub(super) struct Songs {
    /// The playlist's name.
    #[arg(value_name = "NAME")]
    playlist: String,
    /// Words to search the library for; omit them to take the current and upcoming songs.
    text: Vec<String>,
}

/// `lanradio playlist remove`.
#[derive(Debug, Args)]
pub(super) struct Removal {
    /// The playlist's name.
    #[arg(value_name = "NAME")]
    playlist: String,
    /// The songs' numbers in `lanradio playlist show`; omit them to delete the playlist.
    #[arg(value_name = "N", value_parser = position)]
    pub positions: Vec<usize>,
}

/// How a playlist is played.
#[derive(Debug, Args)]
pub(super) struct PlayFlags {
    /// Play the songs in random order.
    #[arg(long, env = "LANRADIO_SHUFFLE")]
    shuffle: bool,
    /// Start over when the whole playlist has been played.
    #[arg(long, env = "LANRADIO_LOOP")]
    r#loop: bool,
    #[command(flatten)]
    placement: Placement,
}

/// Where in the queue a playlist or a radio is played.
#[derive(Debug, Args)]
pub(super) struct Placement {
    /// Play it after the current song.
    #[arg(long, env = "LANRADIO_NEXT")]
    next: bool,
    /// Play it at the end of the queue.
    #[arg(long, env = "LANRADIO_END")]
    end: bool,
}

/// Runs `playlist`.
pub(super) fn playlist(
    args: &PlaylistArgs,
    source: Sources<'_>,
    client: &mut CommandClient<'_>,
) -> Result<(), AppError> {
    let Some(action) = &args.action else {
        return print(&saved::playlists(client, args.format.json)?);
    };
    match action {
        PlaylistAction::List(listing) | PlaylistAction::Show(listing) => match &listing.playlist {
            None => print(&saved::playlists(client, listing.format.json)?),
            Some(name) => print(&saved::show(client, name, listing.format.json)?),
        },
        PlaylistAction::Play { playlist, flags } => {
            let body = EnqueueBody {
                shuffle: flags.shuffle,
                repeat: flags.r#loop,
                when: Some(flags.placement.when(source)),
                ..Choice::Playlist(playlist.clone()).into()
            };
            enqueue::run(client, &body)
        }
        PlaylistAction::Save(songs) => {
            let chosen = saved::choose(client, &songs.playlist, &songs.text);
            let has_replaced = saved::store(client, &songs.playlist, &SavePlaylist(chosen))?;
            note_replacement(has_replaced, "its earlier songs", client);
            Ok(())
        }
        PlaylistAction::Add(songs) => {
            let chosen = saved::choose(client, &songs.playlist, &songs.text);
            saved::store(client, &songs.playlist, &AddToPlaylist(chosen)).map(drop)
        }
        PlaylistAction::Remove(removal) => remove(removal, client),
        PlaylistAction::Delete { playlist } => delete(playlist, client),
        PlaylistAction::Move { playlist, from, to } => {
            let command = MoveInPlaylist {
                name: playlist.clone(),
                position: Some(*from),
                to: Some(*to),
                ..MoveInPlaylist::default()
            };
            let line = format!(
                "moved song {} of {playlist} to position {}",
                from + 1,
                to + 1
            );
            saved::edit(client, &command, &line)
        }
        PlaylistAction::Rename { playlist, new_name } => {
            let command = RenamePlaylist {
                name: playlist.clone(),
                new_name: new_name.clone(),
            };
            let line = format!("renamed {playlist} to {new_name}");
            saved::edit(client, &command, &line)
        }
    }
}

/// Runs `radio`.
pub(super) fn radio(
    args: &RadioArgs,
    source: Sources<'_>,
    client: &mut CommandClient<'_>,
) -> Result<(), AppError> {
    match &args.action {
        None => print(&saved::radios(client, args.format.json)?),
        Some(RadioAction::List(format)) => print(&saved::radios(client, format.json)?),
        Some(RadioAction::Play { radio, placement }) => {
            let choice = if radio.contains("://") {
                Choice::Address(saved::protected(client, radio)?)
            } else {
                Choice::Radio(radio.clone())
            };
            let body = EnqueueBody {
                when: Some(placement.when(source)),
                ..choice.into()
            };
            enqueue::run(client, &body)
        }
        Some(RadioAction::Add { radio, address }) => saved::save_radio(client, radio, address),
        Some(RadioAction::Remove { radio }) => {
            let name = radio.clone();
            saved::edit(client, &DeleteRadio { name }, &format!("deleted {radio}"))
        }
    }
}

fn remove(removal: &Removal, client: &mut CommandClient<'_>) -> Result<(), AppError> {
    let name = &removal.playlist;
    if removal.positions.is_empty() {
        return delete(name, client);
    }
    let mut positions = removal.positions.clone();
    positions.sort_unstable();
    positions.dedup();
    let line = match positions.len() {
        1 => format!("removed 1 song from {name}"),
        count => format!("removed {count} songs from {name}"),
    };
    let command = RemoveFromPlaylist {
        entry: None,
        name: name.clone(),
        position: None,
        positions,
    };
    saved::edit(client, &command, &line)
}

fn delete(name: &str, client: &mut CommandClient<'_>) -> Result<(), AppError> {
    let command = DeletePlaylist { name: name.into() };
    saved::edit(client, &command, &format!("deleted {name}"))
}

impl Placement {
    fn when(&self, source: Sources<'_>) -> When {
        match (self.next, self.end) {
            (true, true) if source("end") > source("next") => When::End,
            (true, _) => When::Next,
            (false, true) => When::End,
            (false, false) => When::Now,
        }
    }
}

/// `playlist add --end`, which asks for what the command does anyway.
fn end_flag() -> Arg {
    Arg::new("end")
        .long("end")
        .env("LANRADIO_END")
        .action(ArgAction::SetTrue)
        .hide(true)
}

/// Converts a song's one-based number to its zero-based position.
fn position(number: &str) -> Result<usize, String> {
    let position = number
        .parse::<usize>()
        .ok()
        .and_then(|number| number.checked_sub(1));
    position.ok_or_else(|| "give the numbers of songs, as in lanradio playlist show; put a name with spaces in quotes".into())
}
