//! Requests to the leader of a command's station.

use std::time::Duration;

use serde::Serialize;

use super::find::{find_leader, find_nodes};
use super::{ClientError, CommandClient, Recipient, Request, Response};
use crate::api::command::Command;
use crate::api::endpoint::Endpoint;
use crate::base::error::{AppError, BEHIND_BRIDGE};
use crate::network::http_client::FetchError;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::at_port;

/// How long to wait for a station's heartbeat, unless the site knows that the station is off air.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a request is retried while the leader does not answer.
const RETRY_PERIOD: Duration = Duration::from_secs(6);

impl CommandClient<'_> {
    /// Asks the leader once. Returns `None` if Ctrl-C came before a station was heard.
    ///
    /// # Errors
    /// If no station is heard, or its leader refuses or does not answer.
    pub(crate) fn ask_leader<I: Serialize, R>(
        &mut self,
        endpoint: Endpoint<I, R>,
        input: &I,
    ) -> Result<Option<Response<R>>, ClientError> {
        self.send_to_leader(&Request::new(&endpoint, input, Vec::new())?)
    }

    /// Asks the leader, and its successor if it has just died. Returns `None` if Ctrl-C came before a station was heard.
    ///
    /// # Errors
    /// If no station is heard, its leader refuses, or no leader answers in time.
    pub(crate) fn ask_station<I: Serialize, R>(
        &mut self,
        endpoint: Endpoint<I, R>,
        input: &I,
    ) -> Result<Option<Response<R>>, ClientError> {
        let request = Request::new(&endpoint, input, Vec::new())?;
        let until = self.transport.now() + RETRY_PERIOD;
        loop {
            match self.send_to_leader(&request) {
                Err(ClientError::Silent(_)) if self.transport.now() < until => {}
                result => return result,
            }
        }
    }

    /// Sends a command to the station.
    ///
    /// # Errors
    /// As for [`CommandClient::ask_station`].
    pub(crate) fn command_station<C: Command>(
        &mut self,
        command: &C,
    ) -> Result<Option<Response<C::Response>>, ClientError> {
        self.ask_station(C::endpoint(), command)
    }

    fn send_to_leader<R>(&mut self, request: &Request) -> Result<Option<Response<R>>, ClientError> {
        let began = self.transport.now();
        let Some((beat, from)) = find_leader(self.transport, DISCOVERY_TIMEOUT, self.console)
        else {
            if self.transport.system.signals.stop_asked() {
                return Ok(None);
            }
            let waited_ms = self.transport.now().since(began).as_millis() as u64;
            let waited = Duration::from_millis(waited_ms).min(DISCOVERY_TIMEOUT);
            return Err(ClientError::Other(self.no_station(waited)));
        };
        if beat.succession.is_bridged {
            return Err(ClientError::refused(BEHIND_BRIDGE));
        }
        let name = sanitize(&beat.name);
        let port = beat.succession.http_port;
        if port == 0 {
            return Err(ClientError::refused(&format!(
                "{name} is on air, but does not accept requests from other computers: restart it without --http"
            )));
        }
        let response = self.send(request, at_port(from, port), Recipient::Leader);
        response.map(Some).map_err(|error| explain(error, &name))
    }

    /// The error of a command that has heard no leader. Warns of the stations that the user may have meant.
    fn no_station(&mut self, waited: Duration) -> AppError {
        if let Some(stranger) = self.transport.strangers.on_air {
            if find_nodes(self.transport).is_empty() {
                return AppError::Refused(stranger.sentence());
            }
            // This computer's own site answers. The station is a neighbour's, or that of a box that has lost its key.
            self.console.warn(&stranger.sentence());
        }
        self.transport.warn_of_other_protocols(self.console);
        if let Some(others) = self.transport.other_stations() {
            self.console.warn(&others);
        }
        AppError::NoStation {
            timeout: waited,
            group: self.transport.group,
            interface: self.transport.interface().to_string(),
        }
    }
}

/// Words the failure of a request to the leader called `name`.
fn explain(error: FetchError, name: &str) -> ClientError {
    match error {
        FetchError::Failed { addr, why, .. } => ClientError::Silent(sanitize(&format!(
            "{name} is on air, but does not answer at {addr}: {why} (does a firewall there block TCP port {}?)",
            addr.port()
        ))),
        error => ClientError::refused(error.why()),
    }
}
