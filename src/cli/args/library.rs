//! The commands `search` and `library`, and the flags with which a node offers and plays library music.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::common::{CommonArgs, Format};
use crate::cli::examples::examples;

/// The flags of `send` and `listen` that concern the library.
#[derive(Debug, Args)]
pub struct OfferArgs {
    /// Add a folder to the library; can be repeated.
    #[arg(long, env = "LANRADIO_LIBRARY", value_name = "FOLDER")]
    pub library: Vec<PathBuf>,
    /// Allow radios and URLs on private networks.
    #[arg(long, env = "LANRADIO_ALLOW_PRIVATE_ADDRESSES", hide_short_help = true)]
    pub allow_private_addresses: bool,
}

/// `lanradio search`.
#[derive(Debug, Args)]
pub struct SearchArgs {
    /// Words from the title, artist, album, genre, year or file name; case and accents do not matter.
    #[arg(value_name = "TEXT", required = true)]
    pub words: Vec<String>,
    /// List at most this many songs.
    #[arg(long, env = "LANRADIO_LIMIT", value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u16).range(1..=1_000))]
    pub limit: u16,
    /// Skip this many songs.
    #[arg(
        long,
        env = "LANRADIO_OFFSET",
        value_name = "N",
        default_value_t = 0,
        hide_short_help = true
    )]
    pub offset: u32,
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON")]
    pub json: bool,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// `lanradio library`.
#[derive(Debug, Args)]
pub struct LibraryArgs {
    #[command(subcommand)]
    pub(in crate::cli) action: Option<LibraryAction>,
    #[command(flatten)]
    pub(in crate::cli) format: Format,
    /// What all commands share.
    #[command(flatten)]
    pub common: CommonArgs,
}

/// The actions of `library`.
#[derive(Debug, Subcommand)]
pub(in crate::cli) enum LibraryAction {
    /// List the genres.
    #[command(before_help = examples(&[("library genres", "of the whole library")]))]
    Genres(Format),
    /// List the years.
    #[command(before_help = examples(&[("library years", "of the whole library")]))]
    Years(Format),
    /// Look for new, changed and deleted files now.
    #[command(before_help = examples(&[("library rescan", "now, instead of within a minute")]))]
    Rescan,
    /// Drop the folders whose computer or disk is unavailable.
    ///
    /// The songs of an unavailable folder otherwise stay in the library, ready for its return.
    #[command(before_help = examples(&[("library forget", "when a computer has gone for good")]))]
    Forget,
}
