//! Requests to the site, through whichever node answers.

use std::net::SocketAddr;

use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};

use super::find::{STRAGGLER_TIMEOUT, find_nodes, find_own_nodes};
use super::{ClientError, CommandClient, Recipient, Request, Response};
use crate::api::code::ErrorCode;
use crate::api::command::Command;
use crate::api::endpoint::{Endpoint, Form, Timeout};
use crate::base::error::AppError;
use crate::network::http_client::{FetchError, Stage};
use lanradio_sys::terminal::sanitize;
use lanradio_sys::thread;
use lanradio_wire::keys::Keyring;

/// A request that shows whether a node's own thread is running.
const ME: Endpoint<(), IgnoredAny> = Endpoint::new(Form::Get, "/api/v1/me", Timeout::Optional);

impl CommandClient<'_> {
    /// Asks any node of the site.
    ///
    /// # Errors
    /// If no node is running, the request is refused, or none of the nodes answers it.
    pub(crate) fn ask_site<I: Serialize, R>(
        &mut self,
        endpoint: Endpoint<I, R>,
        input: &I,
    ) -> Result<Response<R>, ClientError> {
        self.send_to_site(&Request::new(&endpoint, input, Vec::new())?)
    }

    /// Asks any node of the site, and parses its response.
    ///
    /// # Errors
    /// As for [`CommandClient::ask_site`], and if the response cannot be parsed.
    pub(crate) fn call<I: Serialize, R: DeserializeOwned>(
        &mut self,
        endpoint: Endpoint<I, R>,
        input: &I,
    ) -> Result<R, AppError> {
        self.ask_site(endpoint, input)?.parse()
    }

    /// Sends a command to any node of the site, and parses its response.
    ///
    /// # Errors
    /// As for [`CommandClient::call`].
    pub(crate) fn command<C: Command<Response: DeserializeOwned>>(
        &mut self,
        command: &C,
    ) -> Result<C::Response, AppError> {
        self.call(C::endpoint(), command)
    }

    /// Asks the node at `addr` and no other, and parses its response.
    ///
    /// # Errors
    /// If that node refuses the request or does not answer, or the response cannot be parsed.
    pub(crate) fn call_node<I: Serialize, R: DeserializeOwned>(
        &self,
        addr: SocketAddr,
        endpoint: Endpoint<I, R>,
        input: &I,
    ) -> Result<R, AppError> {
        let request = Request::new(&endpoint, input, Vec::new())?;
        match self.send_patiently(&request, addr) {
            Ok(response) => response.parse(),
            Err(FetchError::Refused { why, .. }) => Err(ClientError::refused(&why).into()),
            Err(error) => Err(ClientError::refused(&error.to_string()).into()),
        }
    }

    /// Sends a file to any node of the site, and parses its response.
    ///
    /// # Errors
    /// As for [`CommandClient::call`].
    pub(crate) fn upload<I: Serialize, R: DeserializeOwned>(
        &mut self,
        endpoint: Endpoint<I, R>,
        query: &I,
        file: Vec<u8>,
    ) -> Result<R, AppError> {
        self.send_to_site(&Request::new(&endpoint, query, file)?)?
            .parse()
    }

    /// Sends the following requests to a node on this computer. Returns false if there is none.
    pub(crate) fn keep_to_own_computer(&mut self) -> bool {
        self.nodes = find_own_nodes(self.transport);
        !self.nodes.is_empty()
    }

    /// Waits for the answers of computers with another passphrase. No node counts those, so the search may have ended before them.
    pub(crate) fn await_strangers(&mut self) {
        thread::rest(STRAGGLER_TIMEOUT);
        let system = &mut self.transport.system;
        system
            .sockets
            .wait(&system.waiter, Some(system.clock.now()));
        self.transport.drain(|_| {});
    }

    /// The site's keys, if it has a passphrase.
    pub(crate) fn keys(&self) -> Option<Keyring> {
        Some(self.transport.target.passphrase.as_ref()?.keys())
    }

    /// The error of a command that has found no node.
    pub(crate) fn no_node(&self) -> ClientError {
        let stranger = self.transport.site.strangers.keys().next();
        let others = self.transport.other_protocols.computers();
        ClientError::NoNode(match (stranger, others.first()) {
            (Some(stranger), _) => stranger.sentence(),
            (None, Some(other)) => other.sentence(),
            (None, None) => format!(
                "no lanradio answers on {}; run lanradio listen in a room, or update the computers that run it (see --interface)",
                self.transport.interface()
            ),
        })
    }

    /// Asks the nodes that earlier requests have found, and searches again if none of them answers.
    fn send_to_site<R>(&mut self, request: &Request) -> Result<Response<R>, ClientError> {
        if !self.nodes.is_empty() {
            let result = self.send_to_known(request);
            if !self.nodes.is_empty() {
                return result;
            }
        }
        self.nodes = find_nodes(self.transport);
        self.send_to_known(request)
    }

    /// Tries each node in turn. The one that answers moves to the front, and the list is cleared if none does.
    fn send_to_known<R>(&mut self, request: &Request) -> Result<Response<R>, ClientError> {
        let mut failure = self.no_node();
        for at in 0..self.nodes.len() {
            let addr = self.nodes[at];
            failure = match self.send_patiently(request, addr) {
                Ok(response) => {
                    self.nodes.swap(0, at);
                    return Ok(response);
                }
                // That node is busy, or is a command that holds no library.
                Err(FetchError::Refused {
                    status: 503, why, ..
                }) => ClientError::refused(&why),
                Err(FetchError::Refused {
                    code: Some(ErrorCode::NothingOnAir | ErrorCode::NoStation),
                    why,
                    ..
                }) => return Err(ClientError::OffAir(sanitize(&why))),
                Err(FetchError::Refused { why, .. }) => return Err(ClientError::refused(&why)),
                Err(error) => ClientError::Silent(sanitize(&format!(
                    "{error} (does a firewall there block TCP port {}?)",
                    addr.port()
                ))),
            };
        }
        self.nodes.clear();
        Err(failure)
    }

    /// Sends a request to one node. If that is still running when a command times out, it may be waiting for a slow disk, so the command is
    /// repeated with the time for that. A dead node costs only the usual timeout.
    fn send_patiently<R>(
        &self,
        request: &Request,
        addr: SocketAddr,
    ) -> Result<Response<R>, FetchError> {
        match self.send(request, addr, Recipient::AnyNode) {
            Err(FetchError::Failed {
                stage: Stage::Connected,
                ..
            }) if request.is_command && self.probe(addr, ME, &()).is_some() => {
                self.send(request, addr, Recipient::Storing)
            }
            result => result,
        }
    }
}
