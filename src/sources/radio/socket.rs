//! A byte stream to a server or a proxy, with a timeout on each read.
//!
//! ureq's connectors do the name lookup, TCP, TLS and the tunnels (CONNECT and SOCKS). Its HTTP layer is not used: it rejects the
//! responses of many radio servers.

use std::io::{self, ErrorKind, Read, Write};
use std::net::SocketAddr;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use ureq::config::Config;
use ureq::http::Uri;
use ureq::tls::{Certificate, RootCerts, TlsConfig};
use ureq::unversioned::resolver::{DefaultResolver, Resolver};
use ureq::unversioned::transport::time::Instant;
use ureq::unversioned::transport::{
    ConnectionDetails, Connector, DefaultConnector, NextTimeout, RustlsConnector, Transport,
    TransportAdapter,
};

use crate::base::address::Address;

/// How long the name lookup, the connection and the start of the response may each take.
pub(super) const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
pub(super) const USER_AGENT: &str = concat!("lanradio/", env!("CARGO_PKG_VERSION"));

/// The system's trusted certificates, or those in `SSL_CERT_FILE`. Mozilla's list is used if there are none.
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

/// An open connection. A read that waits too long fails with [`ErrorKind::TimedOut`].
pub(super) struct Socket {
    transport: TransportAdapter,
    timeout: Duration,
}

impl Socket {
    /// Connects to the server of `address`, through `tunnel` if there is one. A TLS failure has the kind [`ErrorKind::InvalidData`].
    ///
    /// If there are `pinned` addresses, it connects to one of those, and the host is looked up neither here nor by the proxy.
    pub(super) fn connect(
        address: &Address,
        pinned: &[SocketAddr],
        tunnel: Option<ureq::Proxy>,
    ) -> io::Result<Socket> {
        let needs_lookup = tunnel.as_ref().is_none_or(ureq::Proxy::resolve_target);
        let (server, targets) = match pinned.first() {
            Some(first) => (first.to_string(), pinned.to_vec()),
            None if needs_lookup => (address.server(), resolve(address)?),
            None => (address.server(), Vec::new()),
        };
        #[expect(
            deprecated,
            reason = "ring lacks post-quantum key exchange, but AWS-LC would have to be cross-compiled"
        )]
        let provider = rustls::crypto::ring::default_provider();
        let tls = TlsConfig::builder()
            .root_certs(ROOTS.clone())
            .unversioned_rustls_crypto_provider(provider.into());
        let config = Config::builder()
            .user_agent(USER_AGENT)
            .tls_config(tls.build())
            .proxy(tunnel)
            .build();
        let resolver = DefaultResolver::default();
        let mut addrs = resolver.empty();
        for addr in targets {
            addrs.push(addr);
        }
        let plain = uri(&format!("http://{server}"))?;
        let origin = uri(&address.origin())?;
        let mut details = ConnectionDetails {
            uri: &plain,
            addrs,
            config: &config,
            request_level: false,
            resolver: &resolver,
            now: Instant::now(),
            timeout: after(ANSWER_TIMEOUT),
            current_time: Arc::new(Instant::now),
            run_connector: Arc::new(run_connector),
            register_shutdown: Arc::new(|_| Ok(())),
        };
        let transport = run_connector(&details).map_err(io_error)?;
        // TLS is a step of its own, because the certificate is for the host's name, which a tunnel may not have been given.
        details.uri = &origin;
        details.now = Instant::now();
        let secured = RustlsConnector::default().connect(&details, Some(transport));
        let transport = secured.and_then(|secured| secured.ok_or(ureq::Error::ConnectionFailed));
        Ok(Socket {
            transport: TransportAdapter::new(
                Box::new(transport.map_err(io_error)?),
                Arc::new(Instant::now),
            ),
            timeout: ANSWER_TIMEOUT,
        })
    }

    /// Sets how long each read may wait. It is [`ANSWER_TIMEOUT`] at first.
    pub(super) fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    pub(super) fn send(&mut self, request: &[u8]) -> io::Result<()> {
        self.transport.set_timeout(after(ANSWER_TIMEOUT));
        let sent = self.transport.write_all(request);
        sent.map_err(|error| io_error(error.into()))
    }
}

impl Read for Socket {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        self.transport.set_timeout(after(self.timeout));
        match self.transport.read(out) {
            // Many servers close without TLS's close_notify. The HTTP framing shows whether anything is missing.
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => Ok(0),
            read => read.map_err(|error| io_error(error.into())),
        }
    }
}

/// Looks up the host of `address`. The result is never empty, and fits ureq's list of addresses.
pub(super) fn resolve(address: &Address) -> io::Result<Vec<SocketAddr>> {
    let origin = uri(&address.origin())?;
    let config = Config::builder().proxy(None).build();
    let found = DefaultResolver::default().resolve(&origin, &config, after(ANSWER_TIMEOUT));
    Ok(found.map_err(io_error)?.to_vec())
}

fn uri(text: &str) -> io::Result<Uri> {
    text.parse().map_err(io::Error::other)
}

fn run_connector(details: &ConnectionDetails<'_>) -> Result<Box<dyn Transport>, ureq::Error> {
    let transport = DefaultConnector::new().connect(details, None)?;
    transport.ok_or(ureq::Error::ConnectionFailed)
}

fn after(timeout: Duration) -> NextTimeout {
    NextTimeout {
        after: timeout.into(),
        ..NextTimeout::default()
    }
}

fn io_error(error: ureq::Error) -> io::Error {
    match error {
        ureq::Error::Timeout(_) => {
            io::Error::new(ErrorKind::TimedOut, "the server does not respond")
        }
        error => error.into_io(),
    }
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, TcpListener};

    use super::*;

    #[test]
    fn silent_server_is_a_timeout() {
        let server = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let address = Address::parse(&format!("http://{}/", server.local_addr().unwrap())).unwrap();
        let mut socket = Socket::connect(&address, &[], None).unwrap();
        socket.set_timeout(Duration::from_millis(20));
        assert_eq!(
            socket.read(&mut [0]).unwrap_err().kind(),
            ErrorKind::TimedOut
        );
    }
}
