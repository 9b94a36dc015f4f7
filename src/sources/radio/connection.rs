//! HTTP and HTTPS connections to audio servers, using ureq and rustls.
//!
//! Radio needs two additions: a timeout on each individual read, and support for Shoutcast's non-standard status line.

use std::io::{self, Read};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use ureq::tls::{Certificate, RootCerts, TlsConfig};
use ureq::unversioned::resolver::DefaultResolver;
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, DefaultConnector, NextTimeout, Transport,
};
use ureq::{Agent, ResponseExt};

use super::icy::{self, Icy};
use super::{Listener, RadioError, wrapped};

/// How long the name, the connection and the head of the answer may take, each.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);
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
    ) -> Result<Connection, RadioError> {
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
        let answer = request.call().map_err(RadioError::Unreachable)?;
        let address = answer.get_uri().to_string();
        let (head, body) = answer.into_parts();
        let header = |name| {
            head.headers
                .get(name)
                .and_then(|value| icy::text(value.as_bytes()))
        };
        check_status(head.status.as_u16(), &header("server").unwrap_or_default())?;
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

/// True if reading a body, or reconnecting, failed because the server sent nothing in time.
pub(super) fn is_timeout(error: &io::Error) -> bool {
    let cause = match RadioError::behind(error) {
        Some(RadioError::Unreachable(cause)) => Some(cause),
        _ => wrapped(error),
    };
    matches!(cause, Some(ureq::Error::Timeout(_)))
}

/// `server` is the value of the response's Server header.
fn check_status(status: u16, server: &str) -> Result<(), RadioError> {
    match status {
        ..400 => Ok(()),
        404 if server.starts_with("Icecast") => Err(RadioError::OffAir),
        400..500 => Err(RadioError::Rejected(status)),
        500.. => Err(RadioError::ServerFault(status)),
    }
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

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::net::{Ipv4Addr, TcpListener};

    use super::*;

    #[test]
    fn server_faults_and_an_idle_icecast_mount_are_transient_and_other_refusals_are_not() {
        for (status, server, is_transient) in [
            (200, "", None),
            (206, "nginx", None),
            (404, "Icecast 2.4.4", Some(true)),
            (404, "nginx", Some(false)),
            (403, "Icecast 2.4.4", Some(false)),
            (503, "nginx", Some(true)),
        ] {
            let error = check_status(status, server).err();
            let found = error.as_ref().map(RadioError::is_transient);
            assert_eq!(found, is_transient, "{status} from {server}");
        }
    }

    /// Uses a socket, because ureq decides how the timeout is wrapped.
    #[test]
    fn stalled_body_is_a_timeout() {
        let server = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let address = format!("http://{}/", server.local_addr().unwrap());
        let serving = lanradio_sys::thread::spawn("server", move || {
            let (mut client, _) = server.accept().unwrap();
            client.read_exact(&mut [0]).unwrap();
            let response = [&b"ICY 200 OK\r\n\r\n"[..], &[0; 4_096]].concat();
            client.write_all(&response).unwrap();
            client // stays open and silent until the test ends
        })
        .unwrap();
        let agent = Agent::with_parts(
            Agent::config_builder().proxy(None).build(),
            DefaultConnector::new().chain(Patience(Duration::from_millis(50))),
            DefaultResolver::default(),
        );
        let mut body = agent.get(address).call().unwrap().into_body().into_reader();
        let _client = serving.join().unwrap();
        let error = io::copy(&mut body, &mut io::sink()).unwrap_err();
        assert!(is_timeout(&error), "{error:?}");
    }

    #[test]
    fn timeout_is_recognised_by_its_type_and_not_by_its_text() {
        let reconnecting = |cause| io::Error::other(RadioError::Unreachable(cause));
        let timeout = ureq::Error::Timeout(ureq::Timeout::Connect);
        assert!(is_timeout(&reconnecting(timeout)));
        let bad_address = ureq::Error::BadUri("timeout.example".into());
        assert!(!is_timeout(&reconnecting(bad_address)));
        assert!(!is_timeout(&io::Error::other("timeout")));
    }
}
