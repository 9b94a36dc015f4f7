//! The client by which a short command reaches a node.
//!
//! A command does not join its site or its station. It finds any node of the site, or the station's leader, and uses that node's HTTP API.

pub(crate) mod find;
mod leader;
pub(crate) mod lockout;
mod off_air;
mod site;

use std::marker::PhantomData;
use std::net::SocketAddr;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::api::endpoint::{Endpoint, Form, Timeout, set_fields, with_id};
use crate::api::handle::STORING_TIMEOUT;
use crate::api::json_list::MAX_LIST_BYTES;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::network::http_client::{FetchError, Job};
use crate::network::transport::Transport;
use lanradio_sys::random::{self, RandomError};
use lanradio_sys::terminal::sanitize;

/// A command's connection to the nodes, and to its user.
pub(crate) struct CommandClient<'a> {
    pub(crate) transport: &'a mut Transport,
    pub(crate) console: &'a mut dyn Console,
    /// The site's nodes, the best first. They are kept once found, so that a rule goes to the node that has just received its sound.
    nodes: Vec<SocketAddr>,
}

/// The body of a successful response, which holds an `R`.
pub(crate) struct Response<R> {
    bytes: Vec<u8>,
    kind: PhantomData<R>,
}

/// Why a request failed.
pub(crate) enum ClientError {
    /// No node of the site is running.
    NoNode(String),
    /// The node does not answer: a firewall blocks it, or it has just died.
    Silent(String),
    /// The request needs a station that is not on air.
    OffAir(String),
    /// Any other failure. A retry would not help.
    Other(AppError),
}

/// A request that is ready to be sent, and to be repeated under the same id.
struct Request {
    /// The path and the query.
    target: String,
    body: Option<Vec<u8>>,
    timeout: Timeout,
    /// It has an id, by which a node carries it out only once.
    is_command: bool,
}

/// The kind of node that a request goes to.
#[derive(Clone, Copy)]
enum Recipient {
    Leader,
    AnyNode,
    /// A running node that has not answered this command in the usual time.
    Storing,
}

impl<'a> CommandClient<'a> {
    pub(crate) fn new(
        transport: &'a mut Transport,
        console: &'a mut dyn Console,
    ) -> CommandClient<'a> {
        CommandClient {
            transport,
            console,
            nodes: Vec::new(),
        }
    }

    /// The name of the command's station; `None` for the unnamed one.
    pub(crate) fn station(&self) -> Option<&str> {
        self.transport.target.station.name()
    }

    /// Shows a note that may contain text from the network.
    pub(crate) fn note(&mut self, text: &str) {
        self.console.note(&sanitize(text));
    }

    /// Shows a node's warnings.
    pub(crate) fn warn_of(&mut self, warnings: &[impl std::ops::Deref<Target = str>]) {
        for warning in warnings {
            self.console.warn(&sanitize(warning));
        }
    }

    /// Asks the node at `addr`, which may not exist. Returns `None` after any failure.
    pub(crate) fn probe<I: Serialize, R: DeserializeOwned>(
        &self,
        addr: SocketAddr,
        endpoint: Endpoint<I, R>,
        input: &I,
    ) -> Option<R> {
        let request = Request::new(&endpoint.within(Timeout::Optional), input, Vec::new()).ok()?;
        self.send(&request, addr, Recipient::AnyNode)
            .ok()?
            .parse()
            .ok()
    }

    fn send<R>(
        &self,
        request: &Request,
        addr: SocketAddr,
        recipient: Recipient,
    ) -> Result<Response<R>, FetchError> {
        let job = Job {
            key: 0,
            addr,
            path: request.target.clone(),
            body: request.body.clone(),
            limit_bytes: MAX_LIST_BYTES,
            timeout: duration(request.timeout, recipient),
        };
        let bytes = self.transport.fetch(&job)?;
        Ok(Response {
            bytes,
            kind: PhantomData,
        })
    }
}

impl<R> Response<R> {
    /// Parses the body.
    ///
    /// # Errors
    /// If it is not an `R`.
    pub(crate) fn parse(&self) -> Result<R, AppError>
    where
        R: DeserializeOwned,
    {
        serde_json::from_slice(&self.bytes).map_err(|error| {
            AppError::Refused(sanitize(&format!(
                "cannot read the sender's response (does it run another release of lanradio?): {error}"
            )))
        })
    }

    /// The body as `--json` prints it, including the fields that this release does not know.
    pub(crate) fn verbatim(&self) -> String {
        format!("{}\n", String::from_utf8_lossy(&self.bytes))
    }

    /// The body of a response that is a file.
    pub(crate) fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }
}

impl ClientError {
    /// A refusal, in words that may come from the network.
    fn refused(why: &str) -> ClientError {
        ClientError::Other(AppError::Refused(sanitize(why)))
    }
}

impl From<ClientError> for AppError {
    fn from(error: ClientError) -> AppError {
        match error {
            ClientError::NoNode(text) | ClientError::Silent(text) | ClientError::OffAir(text) => {
                AppError::Refused(text)
            }
            ClientError::Other(error) => error,
        }
    }
}

impl From<RandomError> for ClientError {
    fn from(error: RandomError) -> ClientError {
        ClientError::Other(error.into())
    }
}

impl Request {
    /// Encodes `input` as the endpoint takes it. `file` is the body of an upload, and is otherwise empty.
    fn new<I: Serialize, R>(
        endpoint: &Endpoint<I, R>,
        input: &I,
        file: Vec<u8>,
    ) -> Result<Request, RandomError> {
        let path = endpoint.path.to_string();
        let (target, body) = match endpoint.form {
            Form::Get => (endpoint.with_query(&set_fields(input)), None),
            Form::Post => (endpoint.with_query(&set_fields(input)), Some(Vec::new())),
            Form::Json => (path, Some(to_json(input))),
            Form::Command => (path, Some(to_json(&with_id(input, random::node_id()?)))),
            Form::Upload => (
                endpoint.with_query(&with_id(input, random::node_id()?)),
                Some(file),
            ),
        };
        Ok(Request {
            target,
            body,
            timeout: endpoint.timeout,
            is_command: matches!(endpoint.form, Form::Command),
        })
    }
}

/// How long each request of a command may make no progress.
fn duration(timeout: Timeout, recipient: Recipient) -> Duration {
    match (timeout, recipient) {
        (_, Recipient::Storing) => STORING_TIMEOUT,
        (Timeout::Optional, _) => Duration::from_millis(500),
        // A command waits up to a second until a standby could take over. This leaves time to ask a dead leader's successor.
        (Timeout::Ordinary, Recipient::Leader) => Duration::from_secs(3),
        // An edit may wait 1.5 s for other nodes.
        (Timeout::Ordinary, Recipient::AnyNode) => Duration::from_secs(4),
        // The node itself may take six seconds.
        (Timeout::Slow, _) => Duration::from_secs(8),
        (Timeout::List, _) => Duration::from_secs(60),
        // A slow computer may take a minute to encode a sound.
        (Timeout::Upload, _) => Duration::from_secs(120),
    }
}

fn to_json(body: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(body).unwrap_or_default()
}
