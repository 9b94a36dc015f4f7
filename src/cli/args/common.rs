//! Flags that every command accepts.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::builder::{BoolishValueParser, TypedValueParser};
use clap::{Args, ValueEnum};

use crate::cli::values::{self, Buffer};
use lanradio_wire::election::MAX_QUORUM;

/// Flags of every command. They are global, so its actions accept them too.
#[derive(Debug, Args)]
pub struct CommonArgs {
    /// Delay before the rooms play, 40ms to 5s; longer copes with a worse network.
    ///
    /// `send` sets the buffer for all rooms, also of a station that is on air (default 500ms). `listen` can use a different one, but is then out of sync with the other rooms;
    /// `listen --buffer auto` keeps the buffer as short as the network allows. A sound device needs at least 80ms.
    #[arg(short, long, env = "LANRADIO_BUFFER", global = true, value_name = "DURATION", value_parser = values::buffer)]
    pub buffer: Option<Buffer>,
    /// The station, if there are several.
    ///
    /// `lanradio stations` lists their names.
    #[arg(short, long, env = "LANRADIO_STATION", global = true, value_name = "NAME", value_parser = values::station)]
    pub station: Option<String>,
    /// Select the station by multicast group: an address that begins with 239, and an even port.
    #[arg(short, long, env = "LANRADIO_GROUP", global = true, value_name = "ADDR[:PORT]", default_value = values::DEFAULT_GROUP, value_parser = values::group)]
    pub group: SocketAddr,
    /// The file that holds the passphrase.
    ///
    /// The default is the file written by `lanradio key`, if it exists.
    #[arg(long, env = "LANRADIO_KEY_FILE", global = true, value_name = "PATH")]
    pub key_file: Option<PathBuf>,
    /// Prompt for the passphrase, and do not save it.
    #[arg(long, env = "LANRADIO_ASK_KEY", global = true)]
    pub ask_key: bool,
    /// Use no passphrase, even if this computer has one.
    #[arg(long, env = "LANRADIO_NO_KEY", global = true)]
    pub no_key: bool,
    /// The network interface to use, by name or address (see `lanradio devices`).
    #[arg(
        short,
        long,
        env = "LANRADIO_INTERFACE",
        global = true,
        value_name = "NAME|ADDR"
    )]
    pub interface: Option<String>,
    /// Also look for the station at this computer, by name or address; can be repeated.
    ///
    /// Use it across a router or VPN, or if the network drops both multicast and broadcast. Any computer that runs `send` or `listen` will do.
    #[arg(long, env = "LANRADIO_PEER", global = true, value_name = "HOST", value_parser = values::peer, value_delimiter = ',')]
    pub peer: Vec<String>,
    /// Multicast TTL: 1 stays on this network; add 1 for each router on the way.
    #[arg(long, env = "LANRADIO_TTL", global = true, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..))]
    pub ttl: u8,
    /// The room's name (default: the computer's name).
    #[arg(short, long, env = "LANRADIO_NAME", global = true, value_name = "NAME", value_parser = values::name)]
    pub name: Option<String>,
    /// Play only while at least this many running `send` or `listen` commands are connected (default 1).
    ///
    /// A computer that runs both counts twice. With 1, the music continues on any computer that is left. With more than half of those
    /// commands, at most one side keeps playing if the network splits in two. The first `send` sets the quorum for the station, and a later one cannot change it.
    #[arg(long, env = "LANRADIO_QUORUM", global = true, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=i64::from(MAX_QUORUM)))]
    pub quorum: Option<u16>,
    /// Address and port on which this computer serves HTTP to the other computers (default: one of the station's ports).
    #[arg(long, env = "LANRADIO_HTTP", global = true, value_name = "ADDR:PORT")]
    pub http: Option<SocketAddr>,
    /// Log events to this file, one JSON object per line; - is standard output.
    #[arg(long, env = "LANRADIO_EVENTS", global = true, value_name = "PATH")]
    pub events: Option<PathBuf>,
    /// Show more detail, including statistics; -vv also traces the election.
    #[arg(short, long, env = "LANRADIO_VERBOSE", global = true, value_parser = verbosity, num_args = 0, action = clap::ArgAction::Count)]
    pub verbose: u8,
    /// Show only warnings and errors.
    #[arg(short, long, env = "LANRADIO_QUIET", global = true)]
    pub quiet: bool,
    /// When to use colours.
    #[arg(
        long,
        env = "LANRADIO_COLOR",
        global = true,
        value_name = "WHEN",
        default_value = "auto"
    )]
    pub color: Color,
}

/// The flag of a command or an action that can print JSON. A command's other actions accept it too.
#[derive(Debug, Args)]
pub(in crate::cli) struct Format {
    /// Print JSON, for scripts.
    #[arg(long, env = "LANRADIO_JSON", global = true)]
    pub json: bool,
}

/// When to use colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Color {
    /// On a terminal, unless NO_COLOR is set.
    Auto,
    /// Always.
    Always,
    /// Never.
    Never,
}

/// Parses the number of `-v` flags. A variable or a setting can also be yes or no.
fn verbosity(text: &str) -> Result<u8, &'static str> {
    let switch =
        || BoolishValueParser::new().parse_ref(&clap::Command::new(""), None, text.as_ref());
    let count = text.parse().or_else(|_| switch().map(u8::from));
    count.map_err(|_| "use yes or no, or 2 for traces")
}
