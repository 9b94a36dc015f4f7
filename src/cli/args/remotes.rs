//! Remote control flags (web page, MPD), shared by `send` and `listen`.

use clap::Args;

use crate::api::remotes::ServerAt;
use crate::cli::values;

/// By what people control the music, besides these commands.
#[derive(Debug, Args)]
pub struct RemoteArgs {
    /// The web page's address, or off (default: port 7777, or the next free port).
    #[arg(long, env = "LANRADIO_PAGE", value_name = "ADDR:PORT|off", value_parser = values::server, hide_short_help = true)]
    pub page: Option<ServerAt>,
    /// Also serve the web page under this domain name.
    #[arg(long, env = "LANRADIO_HTTP_NAME", value_name = "NAME", value_parser = values::http_name, value_delimiter = ',', hide_short_help = true)]
    pub http_name: Vec<String>,
    /// The room's volume limit (default: the site's).
    #[arg(long, env = "LANRADIO_MAX_VOLUME", value_name = "PERCENT",  value_parser = values::volume, hide_short_help = true)]
    pub max_volume: Option<u16>,
    /// Who may control the music: everyone, guests or key (default: key with a passphrase, else everyone).
    #[arg(long, env = "LANRADIO_CONTROL", value_name = "WHO", value_parser = ["everyone", "guests", "key"], hide_possible_values = true, hide_short_help = true)]
    pub control: Option<String>,
    /// Let MPD apps connect (default: port 6600).
    #[arg(long, env = "LANRADIO_MPD", value_name = "ADDR:PORT", value_parser = values::server, num_args = 0..=1, require_equals = true, default_missing_value = "on", hide_short_help = true)]
    pub mpd: Option<ServerAt>,
}
