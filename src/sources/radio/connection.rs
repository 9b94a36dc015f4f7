//! How is a server on the internet asked for sound? By ureq and rustls, with two things that radio needs: a limit on each single wait,
//! and patience with Shoutcast's status line.

use std::io::Read;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use ureq::tls::{Certificate, RootCerts, TlsConfig};
use ureq::unversioned::resolver::DefaultResolver;
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, DefaultConnector, NextTimeout, Transport,
};
use ureq::{Agent, ResponseExt};

use super::Listener;
use super::icy::{self, Icy};

/// How long the name, the connection and the head of the answer may take, each.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);
/// The remedy for what may also pass by itself.
pub const UNREACHED: &str = "check the address and the network";
/// What people and playlists write into addresses, and requests cannot have.
const UNWRITABLE: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>').add(b'`');

/// Whom the system trusts, or `SSL_CERT_FILE`; Mozilla's list where it has none.
static ROOTS: LazyLock<RootCerts> = LazyLock::new(|| {
    let found = rustls_native_certs::load_native_certs().certs;
    let found: Vec<_> = found
        .iter()
        .map(|der| Certificate::from_der(der).to_owned())
        .collect();
    if found.is_empty() {
        RootCerts::WebPki
    } else {
        RootCerts::new_with_certs(&found)
    }
});

/// One answer of a server.
pub(super) struct Connection {
    /// Without the titles in it.
    pub(super) body: Box<dyn Read + Send + Sync>,
    /// Where redirects have led.
    pub(super) address: String,
    /// Its media type, in lower case.
    pub(super) kind: String,
    /// What the station calls itself.
    pub(super) name: Option<String>,
    /// It has the headers of Icecast or Shoutcast.
    pub(super) is_radio: bool,
    pub(super) has_length: bool,
    /// Its end can be told from a connection that broke.
    pub(super) is_chunked: bool,
    /// It begins at the byte that was asked for.
    pub(super) is_partial: bool,
}

impl Connection {
    /// Asks for what is at `address` from a byte on. Reading fails when nothing has come for as long as is `stalled`.
    pub(super) fn open(
        address: &str,
        from: u64,
        stalled: Duration,
        listener: &Listener,
    ) -> Result<Connection, String> {
        let config = Agent::config_builder()
            .user_agent(concat!("lanradio/", env!("CARGO_PKG_VERSION")))
            .tls_config(TlsConfig::builder().root_certs(ROOTS.clone()).build())
            .timeout_resolve(Some(ANSWERS_WITHIN))
            .timeout_connect(Some(ANSWERS_WITHIN))
            .max_idle_connections(0)
            .http_status_as_error(false)
            .build();
        let agent = Agent::with_parts(
            config,
            DefaultConnector::new().chain(Patience(stalled)),
            DefaultResolver::default(),
        );
        let mut request = agent
            .get(utf8_percent_encode(address, UNWRITABLE).to_string())
            .header("Icy-MetaData", "1");
        if from > 0 {
            request = request.header("Range", format!("bytes={from}-"));
        }
        let answer = request.call().map_err(unreached)?;
        let address = answer.get_uri().to_string();
        let (head, body) = answer.into_parts();
        let header = |name| {
            head.headers
                .get(name)
                .and_then(|value| icy::text(value.as_bytes()))
        };
        match head.status.as_u16() {
            ..400 => {}
            // A mount is there only while its source is.
            404 if header("server").is_some_and(|server| server.starts_with("Icecast")) => {
                return Err(unreached("nothing is on air there (404)"));
            }
            status @ ..500 => {
                return Err(format!(
                    "the server answers {status}; check the address in a browser"
                ));
            }
            status => return Err(unreached(format!("the server answers {status}"))),
        }
        let kind = header("content-type").unwrap_or_default().to_lowercase();
        Ok(Connection {
            body: match header("icy-metaint").and_then(|every| every.parse().ok()) {
                Some(every @ 1..) => {
                    Box::new(Icy::new(body.into_reader(), every, Arc::clone(listener)))
                }
                _ => Box::new(body.into_reader()),
            },
            address,
            kind,
            name: header("icy-name"),
            is_radio: head
                .headers
                .keys()
                .any(|name| name.as_str().starts_with("icy-")),
            has_length: header("content-length").is_some(),
            is_chunked: header("transfer-encoding").is_some(),
            is_partial: head.status == 206,
        })
    }
}

/// What is said of a failure that may pass by itself.
pub(super) fn unreached(why: impl std::fmt::Display) -> String {
    format!("{why}; {UNREACHED}")
}

/// For how long a body may stall.
#[derive(Debug)]
struct Patience(Duration);

impl<In: Transport> Connector<In> for Patience {
    type Out = Patient<In>;

    fn connect(
        &self,
        _: &ConnectionDetails<'_>,
        inner: Option<In>,
    ) -> Result<Option<Patient<In>>, ureq::Error> {
        Ok(inner.map(|inner| Patient {
            inner,
            stalled: self.0,
            received: 0,
        }))
    }
}

#[derive(Debug)]
struct Patient<In> {
    inner: In,
    stalled: Duration,
    received: usize,
}

impl<In: Transport> Transport for Patient<In> {
    fn buffers(&mut self) -> &mut dyn Buffers {
        self.inner.buffers()
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), ureq::Error> {
        self.inner.transmit_output(amount, timeout)
    }

    fn await_input(&mut self, _: NextTimeout) -> Result<bool, ureq::Error> {
        /// With fewer bytes than these the sound has not begun.
        const BEGUN: usize = 2_048;
        let after = if self.received < BEGUN {
            ANSWERS_WITHIN
        } else {
            self.stalled
        };
        let came = self.inner.await_input(NextTimeout {
            after: after.into(),
            reason: ureq::Timeout::RecvBody,
            ..NextTimeout::default()
        })?;
        let buffers = self.inner.buffers();
        if let Some(rest) = buffers
            .input()
            .strip_prefix(b"ICY ")
            .filter(|_| self.received == 0)
        {
            let mended = [b"HTTP/1.0 ", rest].concat();
            buffers.input_consume(buffers.input().len());
            let room = buffers.input_append_buf();
            let length = mended.len().min(room.len());
            room[..length].copy_from_slice(&mended[..length]);
            buffers.input_appended(length);
        }
        self.received = self.received.saturating_add(buffers.input().len());
        Ok(came)
    }

    fn is_open(&mut self) -> bool {
        self.inner.is_open()
    }

    fn is_tls(&self) -> bool {
        self.inner.is_tls()
    }
}
