//! The servers' connection to the node's thread.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};

use super::calls::{AnyCall, Envelope};
use crate::api::access::Caller;
use crate::api::error::RequestError;
use crate::api::local_networks::LocalNetworks;
use crate::api::request::{Call, Reply, Request};
use crate::api::role::GetRole;
use crate::base::key::passphrase::Passphrase;
use lanradio_sys::host;
use lanradio_sys::wait::Waker;
use lanradio_wire::keys::Keyring;

/// The most pending requests. This exceeds the number of clients that the servers admit.
const MAX_REQUESTS: usize = 256;
/// How long servers and clients wait for an edit that a slow disk is storing. The node answers sooner, once every disk has failed or hung.
pub(crate) const STORING_TIMEOUT: Duration = Duration::from_secs(120);

/// A handle for sending requests to the node's thread.
#[derive(Clone, Debug)]
pub struct NodeHandle {
    requests: Sender<Envelope>,
    waker: Waker,
    /// The host names under which clients may address this computer, in lower case.
    pub names: Arc<[String]>,
    local_networks: LocalNetworks,
    passphrase: Option<Passphrase>,
    /// Whether clients are admitted without the passphrase.
    admits_guests: Arc<AtomicBool>,
    /// Whether the client of this handle has authenticated.
    has_key: bool,
    /// See [`Caller::was_staff`].
    was_staff: bool,
    /// See [`Caller::forwarded_for`].
    forwarded_for: Option<IpAddr>,
}

impl NodeHandle {
    /// Creates a handle and the receiver of its requests. `waker` fires for each request.
    pub fn new(waker: Waker) -> (NodeHandle, Receiver<Envelope>) {
        let (requests, receiver) = bounded(MAX_REQUESTS);
        let handle = NodeHandle {
            requests,
            waker,
            names: [host::full_name()].into(),
            local_networks: LocalNetworks::default(),
            passphrase: None,
            admits_guests: Arc::new(true.into()),
            has_key: false,
            was_staff: false,
            forwarded_for: None,
        };
        (handle, receiver)
    }

    /// Adds host names under which browsers may address this computer.
    #[must_use]
    pub fn with_names(mut self, names: &[String]) -> NodeHandle {
        let names = names.iter().map(|name| name.to_lowercase());
        self.names = self.names.iter().cloned().chain(names).collect();
        self
    }

    /// Admits the clients of these networks without asking the node.
    #[must_use]
    pub fn with_local_networks(self, local_networks: LocalNetworks) -> NodeHandle {
        NodeHandle {
            local_networks,
            ..self
        }
    }

    /// Requires `passphrase` from clients, if there is one. With `admits_guests`, only other nodes need it.
    #[must_use]
    pub fn with_passphrase(
        self,
        passphrase: Option<Passphrase>,
        admits_guests: bool,
    ) -> NodeHandle {
        NodeHandle {
            passphrase,
            admits_guests: Arc::new(admits_guests.into()),
            ..self
        }
    }

    /// Sets whether clients are admitted without the passphrase, for this handle and all its clones.
    pub(crate) fn set_admits_guests(&self, admits_guests: bool) {
        self.admits_guests.store(admits_guests, Ordering::Relaxed);
    }

    /// A clone for one client, which has authenticated if `has_key` is set.
    pub(crate) fn for_client(&self, has_key: bool) -> NodeHandle {
        NodeHandle {
            has_key,
            ..self.clone()
        }
    }

    /// A clone for a client of which more is known than its password.
    pub(crate) fn for_caller(&self, caller: Caller) -> NodeHandle {
        NodeHandle {
            was_staff: caller.was_staff,
            forwarded_for: caller.forwarded_for,
            ..self.for_client(caller.has_key)
        }
    }

    /// The station's keys; none if it is open.
    pub(crate) fn keys(&self) -> Option<Keyring> {
        self.passphrase.as_ref().map(Passphrase::keys)
    }

    /// Whether this client has to authenticate before it may send any request.
    pub(crate) fn is_locked(&self) -> bool {
        self.passphrase.is_some() && !self.admits_guests.load(Ordering::Relaxed) && !self.has_key
    }

    /// Checks that the client at `from` may read and listen. Every server calls it first, because many responses never reach the node.
    ///
    /// # Errors
    /// If the client is not admitted, or the node does not respond within `timeout`.
    pub(crate) async fn admit(
        &self,
        from: SocketAddr,
        timeout: Duration,
    ) -> Result<(), RequestError> {
        // Only the node knows the guest networks and the running nodes.
        let is_admitted = self.has_key
            || self.local_networks.contains(from)
            || self.call(GetRole, from, timeout).await?.may_read;
        is_admitted.then_some(()).ok_or(RequestError::NotLocal)
    }

    /// Sends a request of the client at `from` to the node, and waits up to `timeout` for the response, or longer if that may take a
    /// disk.
    ///
    /// # Errors
    /// If the node refuses the request, is too busy to take it, or does not respond in time.
    pub async fn call<R: Request>(
        &self,
        request: R,
        from: SocketAddr,
        timeout: Duration,
    ) -> Result<R::Response, RequestError>
    where
        AnyCall: From<Call<R>>,
    {
        let (reply, response) = Reply::channel();
        let envelope = Envelope {
            caller: Caller {
                addr: from,
                has_key: self.has_key,
                was_staff: self.was_staff,
                forwarded_for: self.forwarded_for,
            },
            call: Call { request, reply }.into(),
        };
        if self.requests.try_send(envelope).is_err() {
            return Err(RequestError::TooManyRequests);
        }
        self.waker.wake();
        let timeout = if R::MAY_AWAIT_DISK {
            timeout.max(STORING_TIMEOUT)
        } else {
            timeout
        };
        match tokio::time::timeout(timeout, response).await {
            Ok(Ok(result)) => result,
            _ => Err(RequestError::Timeout),
        }
    }
}
