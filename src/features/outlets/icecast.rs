//! Icecast source client.
//!
//! The station is sent as the endless body of a `PUT` request. The body is not chunked, because Icecast 2.4 cannot read chunks.

use std::fmt;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::str::FromStr;
use std::time::Duration;

use axum::http::Uri;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use super::on_air::OggStream;
use crate::api::handle::NodeHandle;
use lanradio_sys::system::sockets::give_up_after;

/// How long a server may take to respond, or to accept an Ogg page.
const SERVER_TIMEOUT: Duration = Duration::from_secs(10);
/// The delay before the next connection attempt.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The maximum size of a response's status line and headers.
const MAX_HEAD_BYTES: usize = 8_192;

/// A mount point on an Icecast server. `Display` and `Debug` omit the password.
#[derive(Clone, PartialEq, Eq)]
pub struct Mount {
    user: String,
    /// The server's source password.
    pub password: Option<String>,
    /// The host and the port.
    host: String,
    path: String,
}

impl FromStr for Mount {
    type Err = String;

    fn from_str(text: &str) -> Result<Mount, String> {
        let parse = || {
            let rest = text.strip_prefix("icecast://")?;
            let (login, location) = rest.rsplit_once('@').unwrap_or(("source", rest));
            let (user, password) = login
                .split_once(':')
                .map_or((login, None), |(user, password)| (user, Some(password)));
            let decode = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
            let uri: Uri = format!("http://{location}").parse().ok()?;
            let host = uri
                .host()
                .filter(|host| !host.is_empty() && uri.path().len() > 1)?;
            let port = if uri.authority()? == host {
                8_000
            } else {
                uri.port_u16()?
            };
            Some(Mount {
                user: decode(user),
                password: password.map(decode),
                host: format!("{host}:{port}"),
                path: uri.path().to_owned(),
            })
        };
        parse().ok_or_else(|| "use the form icecast://USER@HOST:PORT/MOUNT, such as icecast://source@radio.example:8000/school.opus".into())
    }
}

impl fmt::Display for Mount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.host, self.path)
    }
}

impl fmt::Debug for Mount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The state of a relay's connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum State {
    /// The server has accepted the stream.
    Connected,
    /// The user or the password is wrong.
    Unauthorized,
    /// The login is correct, but the mount already has a source, or the server has too many.
    Taken,
    /// Any other failure, with its message.
    Failed(String),
}

impl Mount {
    /// The full URL including the password, in the form that `from_str` parses.
    pub fn in_full(&self) -> String {
        let [user, password] = [&self.user, self.password.as_deref().unwrap_or_default()]
            .map(|text| utf8_percent_encode(text, NON_ALPHANUMERIC));
        format!("icecast://{user}:{password}@{self}")
    }

    /// Streams what `node` hears, reconnecting for ever. Calls `report` when a connection is accepted, and when it fails or ends.
    pub async fn relay(self, node: NodeHandle, report: impl Fn(State)) {
        loop {
            report(
                self.send(&node, &report)
                    .await
                    .unwrap_or_else(|error| State::Failed(error.to_string())),
            );
            sleep(RETRY_DELAY).await;
        }
    }

    async fn send(&self, node: &NodeHandle, report: impl Fn(State)) -> io::Result<State> {
        let (mut server, status) = timeout(SERVER_TIMEOUT, self.connect()).await??;
        match status {
            Some(100 | 200) => report(State::Connected),
            Some(401) => return Ok(State::Unauthorized),
            Some(403 | 409) => return Ok(State::Taken),
            _ => {
                return Ok(State::Failed(
                    "the server does not respond like Icecast; check the port".into(),
                ));
            }
        }
        let mut stream = OggStream::new(node.clone(), SocketAddr::from((Ipv4Addr::LOCALHOST, 0)));
        while let Some(pages) = stream.next_pages().await {
            timeout(SERVER_TIMEOUT, server.write_all(&pages)).await??;
        }
        Ok(State::Failed(
            "this computer stopped supplying audio".into(),
        ))
    }

    async fn connect(&self) -> io::Result<(TcpStream, Option<u16>)> {
        let Mount {
            user,
            password,
            host,
            path,
        } = self;
        let mut server = TcpStream::connect(host).await?;
        give_up_after(&socket2::SockRef::from(&server), SERVER_TIMEOUT);
        let login = BASE64_STANDARD.encode(format!(
            "{user}:{}",
            password.as_deref().unwrap_or_default()
        ));
        let request = format!(
            "PUT {path} HTTP/1.1\r\nHost: {host}\r\nAuthorization: Basic {login}\r\nUser-Agent: lanradio\r\nContent-Type: audio/ogg\r\n\
             Ice-Name: lanradio\r\nIce-Public: 0\r\nExpect: 100-continue\r\n\r\n"
        );
        server.write_all(request.as_bytes()).await?;
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") && head.len() < MAX_HEAD_BYTES {
            head.push(server.read_u8().await?);
        }
        let status = String::from_utf8_lossy(&head)
            .split(' ')
            .nth(1)
            .and_then(|status| status.parse().ok());
        Ok((server, status))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_password_reaches_a_standby_and_none_is_shown() {
        let mount = Mount {
            password: Some("p@ss:/%41 ü".into()),
            .."icecast://[::1]/a.opus".parse().unwrap()
        };
        assert_eq!(mount.in_full().parse(), Ok(mount.clone()));
        assert_eq!(format!("{mount:?}"), "[::1]:8000/a.opus");
    }

    #[test]
    fn invalid_mount_or_header_injection_is_refused() {
        for text in [
            "http://a/b",
            "icecast://a",
            "icecast://a/",
            "icecast://a:99999/b",
            "icecast://a/b HTTP/1.1\r\nX: y",
        ] {
            assert!(text.parse::<Mount>().is_err(), "{text}");
        }
    }
}
