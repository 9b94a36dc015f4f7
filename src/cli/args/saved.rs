//! The commands `playlist` and `radio`.

use clap::{Args, ValueEnum};

use super::common::CommonArgs;

/// `lanradio playlist`.
#[derive(Debug, Args)]
pub struct PlaylistArgs {
    /// What to do; omit it to list the playlists.
    #[arg(value_name = "WHAT")]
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
    /// Save the current and upcoming songs under this name, or the best match for some words.
    #[value(alias = "create")]
    Save,
    /// Append the best match for some words, or else the current and upcoming songs.
    #[value(alias = "append")]
    Add,
    /// Remove the songs with these numbers; without numbers, delete the playlist.
    #[value(alias = "rm")]
    Remove,
    /// Move a song from one number to another.
    Move,
    /// Give a playlist another name.
    Rename,
    /// Delete a playlist.
    Delete,
    /// Play a playlist now, and keep what was waiting.
    #[value(alias = "load")]
    Play,
}

/// `lanradio radio`.
#[derive(Debug, Args)]
pub struct RadioArgs {
    /// What to do; omit it to list the radios.
    #[arg(value_name = "WHAT")]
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
    /// Save an address under this name.
    #[value(alias = "save")]
    Add,
    /// Remove a radio.
    #[value(aliases = ["delete", "rm"])]
    Remove,
    /// Play a radio now, and keep what was waiting.
    Play,
}

/// The flags of both `playlist` and `radio`.
#[derive(Debug, Args)]
pub struct SavedArgs {
    /// Play it after the current song.
    #[arg(long, env = "LANRADIO_NEXT", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub next: bool,
    /// Play it after all that is waiting.
    #[arg(long, env = "LANRADIO_END", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub end: bool,
    /// Print lists as JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON", value_parser = clap::builder::BoolishValueParser::new(), num_args = 0, action = clap::ArgAction::SetTrue)]
    pub json: bool,
}
