//! Reasons why an address cannot be played.

use std::io::{self, ErrorKind};
use std::time::Duration;

use lanradio_core::wording::Wording;

/// Why an address yields no stream, or why a stream broke off.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RadioError {
    #[error(
        "this is not a valid address; check the host name and the port, and write `/`, `?` and `#` in a password as %2F, %3F and %23"
    )]
    BadAddress,
    #[error("this is not an address on the internet; use one that begins with http:// or https://")]
    NotAddress,
    /// The host is beyond the address's reach.
    #[error(
        "{0} is a private or local address, and only public ones are fetched on request; to allow it, start lanradio with \
         --allow-private-addresses on the computers that may play it"
    )]
    Private(String),
    #[error(
        "this is an HLS stream, which ffmpeg would fetch unchecked; give the site a passphrase, use the radio's MP3 or AAC address, or send it from a terminal"
    )]
    HlsNeedsPassphrase,
    /// The name was not resolved, the connection failed, or the response broke off.
    #[error("{}; check the address and the network", in_words(.0))]
    Unreachable(#[from] io::Error),
    #[error("the server closed the connection")]
    Closed,
    #[error(
        "the secure connection failed ({0}); check this computer's clock, or put the server's certificate in the file that \
         SSL_CERT_FILE names"
    )]
    Tls(io::Error),
    #[error("{0} is not a valid proxy address; set it to http://HOST:PORT, or unset it")]
    BadProxy(&'static str),
    #[error(
        "cannot connect through the proxy in {0} ({1}); correct that variable, or add the host to no_proxy"
    )]
    Proxy(&'static str, io::Error),
    #[error(
        "ffmpeg cannot fetch HLS through the kind of proxy in {0}; use an http:// proxy, or add the host to no_proxy"
    )]
    HlsProxy(&'static str),
    #[error(
        "the server does not speak HTTP; check the port, and whether the address should begin with https://"
    )]
    NotHttp,
    /// An error status, and the wait that the server asked for.
    #[error("the server responded with HTTP {status}; {}", remedy(*.status))]
    Rejected { status: u16, retry_after: Duration },
    /// Icecast answers 404 for a mount point while its source is disconnected.
    #[error(
        "the Icecast server has no stream at this address (HTTP 404); check the address, or try again later"
    )]
    OffAir,
    #[error("the server redirects in a circle; check the address in a browser")]
    RedirectLoop,
    #[error(
        "the server redirects to something other than an http or https address; check the address in a browser"
    )]
    BadRedirect,
    #[error("the server sent an empty response; check the address in a browser")]
    Empty,
    #[error(
        "this is a web page, not a stream; look on the page for a link to the stream, or to an M3U or PLS playlist"
    )]
    WebPage,
    #[error("the file changed on the server while it was playing; play it again")]
    Changed,
    /// A mirror that turned out to be a file cannot replace a radio.
    #[error("this is a file, not a live stream; check the playlist")]
    NotLive,
    #[error("too many nested playlists; use the address of the stream itself")]
    TooManyPlaylists,
    #[error("the playlist is too long or does not end; use the address of the stream itself")]
    EndlessPlaylist,
    #[error("the playlist contains no http or https address; look for another link to the stream")]
    EmptyPlaylist,
    /// The parser's message about a malformed playlist.
    #[error("{0}")]
    BadPlaylist(String),
}

impl RadioError {
    /// The message in both wordings.
    pub(crate) fn wording(&self) -> Wording {
        match self {
            RadioError::Private(host) => Wording::new(
                self.to_string(),
                format!("{host} is a private or local address, and only public ones are played"),
            ),
            _ => self.to_string().into(),
        }
    }

    /// True if this node's own rules forbid the address.
    pub(crate) fn is_out_of_reach(&self) -> bool {
        matches!(
            self,
            RadioError::Private(_) | RadioError::HlsNeedsPassphrase
        )
    }

    /// True if the server sent nothing in time.
    pub(super) fn is_timeout(&self) -> bool {
        matches!(self, RadioError::Unreachable(cause) if cause.kind() == ErrorKind::TimedOut)
    }
}

/// Why a server cannot be reached, without the system's error number.
fn in_words(error: &io::Error) -> String {
    match error.kind() {
        ErrorKind::ConnectionRefused => "the server is down or refuses connections".into(),
        ErrorKind::HostUnreachable | ErrorKind::NetworkUnreachable => {
            "the server cannot be reached".into()
        }
        ErrorKind::ConnectionReset => "the server has closed the connection".into(),
        _ => error.to_string(),
    }
}

fn remedy(status: u16) -> &'static str {
    match status {
        401 => "it may be full, or need a login as in http://USER:PASSWORD@HOST/",
        407 => "give the proxy a login, as in http_proxy=http://USER:PASSWORD@HOST:PORT",
        429 | 500.. => "try again later",
        _ => "check the address in a browser",
    }
}
