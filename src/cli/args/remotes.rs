//! Remote control flags (web page, MPD), shared by `send` and `listen`.

use clap::Args;

use crate::api::remotes::ServerAt;
use crate::cli::values;

/// By what people control the music, besides these commands.
#[derive(Debug, Args)]
pub struct RemoteArgs {
    /// Address of the web page that controls the music (default: port 7777, or the next free port); off disables the page.
    ///
    /// Only devices on the network that lanradio plays on are local. 0.0.0.0:7777 makes those on all of this computer's adapters local.
    #[arg(long, env = "LANRADIO_PAGE", value_name = "ADDR:PORT|off", value_parser = values::server, hide_short_help = true)]
    pub page: Option<ServerAt>,
    /// Also serve the web page under this domain name.
    #[arg(long, env = "LANRADIO_HTTP_NAME", value_name = "NAME", value_parser = values::http_name, value_delimiter = ',', hide_short_help = true)]
    pub http_name: Vec<String>,
    /// The highest volume that anybody can set for this room, from any computer.
    ///
    /// It replaces the site's limit, which is 100 at first.
    #[arg(long, env = "LANRADIO_MAX_VOLUME", value_name = "PERCENT",  value_parser = values::volume, hide_short_help = true)]
    pub max_volume: Option<u16>,
    /// Who may control the music here from phones and other computers.
    ///
    /// With key, whoever has a password; this is the default if there is a passphrase, and everyone is the default otherwise. With guests,
    /// all but the staff can only search, wish for songs and upload them, and that holds for the whole site (see `lanradio help site guests`).
    #[arg(long, env = "LANRADIO_CONTROL", value_name = "WHO", value_parser = ["everyone", "guests", "key"], hide_short_help = true)]
    pub control: Option<String>,
    /// Let MPD apps control the music.
    ///
    /// M.A.L.P. on a phone is such an app. The default port is 6600.
    #[arg(long, env = "LANRADIO_MPD", value_name = "ADDR:PORT", value_parser = values::server, num_args = 0..=1, require_equals = true, default_missing_value = "on", hide_short_help = true)]
    pub mpd: Option<ServerAt>,
}
