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
    /// Delay before the rooms play, 20ms to 5s (default: 500ms); `listen` also takes auto.
    #[arg(short, long, env = "LANRADIO_BUFFER", global = true, value_name = "DURATION", value_parser = values::buffer)]
    pub buffer: Option<Buffer>,
    /// The station, if there are several.
    #[arg(short, long, env = "LANRADIO_STATION", global = true, value_name = "NAME", value_parser = values::station)]
    pub station: Option<String>,
    /// The station's multicast group, in 239.0.0.0/8 with an even port.
    #[arg(short, long, env = "LANRADIO_GROUP", global = true, value_name = "ADDR[:PORT]", default_value = values::DEFAULT_GROUP, value_parser = values::group)]
    pub group: SocketAddr,
    /// The file that holds the passphrase.
    #[arg(long, env = "LANRADIO_KEY_FILE", global = true, value_name = "PATH")]
    pub key_file: Option<PathBuf>,
    /// Prompt for the passphrase, and do not save it.
    #[arg(long, env = "LANRADIO_ASK_KEY", global = true)]
    pub ask_key: bool,
    /// Use no passphrase, even if this computer has one.
    #[arg(long, env = "LANRADIO_NO_KEY", global = true)]
    pub no_key: bool,
    /// The network interface (see `lanradio devices`).
    #[arg(
        short,
        long,
        env = "LANRADIO_INTERFACE",
        global = true,
        value_name = "NAME|ADDR"
    )]
    pub interface: Option<String>,
    /// Also look for the station at this computer, such as one behind a router; can be repeated.
    #[arg(long, env = "LANRADIO_PEER", global = true, value_name = "HOST", value_parser = values::peer, value_delimiter = ',')]
    pub peer: Vec<String>,
    /// Multicast TTL; add 1 per router.
    #[arg(long, env = "LANRADIO_TTL", global = true, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..))]
    pub ttl: u8,
    /// The room's name (default: the computer's name).
    #[arg(short, long, env = "LANRADIO_NAME", global = true, value_name = "NAME", value_parser = values::name)]
    pub name: Option<String>,
    /// Play only while at least this many `send` or `listen` commands are connected (default: 1).
    #[arg(long, env = "LANRADIO_QUORUM", global = true, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=i64::from(MAX_QUORUM)))]
    pub quorum: Option<u16>,
    /// Where to serve HTTP to the other computers (default: one of the station's ports).
    #[arg(long, env = "LANRADIO_HTTP", global = true, value_name = "ADDR:PORT")]
    pub http: Option<SocketAddr>,
    /// Log events as JSON lines; - is standard output.
    #[arg(long, env = "LANRADIO_EVENTS", global = true, value_name = "PATH")]
    pub events: Option<PathBuf>,
    /// Show more detail; -vv also traces the election.
    #[arg(short, long, env = "LANRADIO_VERBOSE", global = true, value_parser = verbosity, num_args = 0, action = clap::ArgAction::Count)]
    pub verbose: u8,
    /// Show only warnings and errors.
    #[arg(short, long, env = "LANRADIO_QUIET", global = true)]
    pub quiet: bool,
    /// Use colours: auto, always or never.
    #[arg(
        long,
        env = "LANRADIO_COLOR",
        global = true,
        value_name = "WHEN",
        default_value = "auto",
        hide_possible_values = true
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
