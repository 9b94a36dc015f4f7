//! The servers' connection to the node's thread.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use futures_util::{StreamExt, stream};

use super::calls::{AnyCall, Envelope};
use crate::api::access::Caller;
use crate::api::error::RequestError;
use crate::api::request::{Call, Done, Reply, Request};
use crate::key::passphrase::Passphrase;
use crate::library::service::SiteLibrary;
use crate::server::news::NewsBoard;
use crate::station::request::{
    ChangeQueue, GetAnnouncements, MayAnnounce, PlanVolumes, VolumePlan,
};
use lanradio_sys::host;
use lanradio_sys::wait::Waker;
use lanradio_wire::TrackId;
use lanradio_wire::command::{Change, Refusal};
use lanradio_wire::keys::Keyring;
use lanradio_wire::room::VolumeChange;

/// The most pending requests. This exceeds the number of clients that the servers admit.
const MAX_REQUESTS: usize = 256;
/// How long a node may take to fetch the plan.
const PLAN_TIMEOUT: Duration = Duration::from_secs(2);
/// The most volume commands in flight at once: well below the node's limit on pending commands.
const MAX_CONCURRENT_ROOMS: usize = 16;

/// A handle for sending requests to the node's thread.
#[derive(Clone, Debug)]
pub struct NodeHandle {
    requests: Sender<Envelope>,
    waker: Waker,
    /// Change notifications.
    pub news: NewsBoard,
    /// The site's music.
    pub library: SiteLibrary,
    /// The host names under which clients may address this computer, in lower case.
    pub names: Arc<[String]>,
    passphrase: Option<Passphrase>,
    /// Whether clients are admitted without the passphrase.
    admits_guests: Arc<AtomicBool>,
    /// Whether the client of this handle has authenticated.
    has_key: bool,
}

impl NodeHandle {
    /// Creates a handle and the receiver of its requests. `waker` fires for each request.
    pub fn new(waker: Waker) -> (NodeHandle, Receiver<Envelope>) {
        let (requests, receiver) = bounded(MAX_REQUESTS);
        let news = NewsBoard::new(waker.clone());
        let handle = NodeHandle {
            requests,
            waker,
            news,
            library: SiteLibrary::default(),
            names: [host::full_name()].into(),
            passphrase: None,
            admits_guests: Arc::new(true.into()),
            has_key: false,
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

    /// The station's keys; none if it is open.
    pub(crate) fn keys(&self) -> Option<Keyring> {
        self.passphrase.as_ref().map(Passphrase::keys)
    }

    /// Whether this client has to authenticate before it may send any request.
    pub(crate) fn is_locked(&self) -> bool {
        self.passphrase.is_some() && !self.admits_guests.load(Ordering::Relaxed) && !self.has_key
    }

    /// Sends a request of the client at `from` to the node, and waits up to `timeout` for the response.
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
            },
            call: Call { request, reply }.into(),
        };
        if self.requests.try_send(envelope).is_err() {
            return Err(RequestError::TooManyRequests);
        }
        self.waker.wake();
        match tokio::time::timeout(timeout, response).await {
            Ok(Ok(result)) => result,
            _ => Err(RequestError::Timeout),
        }
    }

    /// Changes the volume of all rooms together. A room that fails does not hold back the others.
    ///
    /// # Errors
    /// If there is no room, or that of the first room that fails.
    pub async fn change_all_volumes(
        &self,
        number: u64,
        change: VolumeChange,
        from: SocketAddr,
        timeout: Duration,
    ) -> Result<Done, RequestError> {
        let commands = match self
            .call(PlanVolumes { number, change }, from, timeout)
            .await?
        {
            VolumePlan::Commands(commands) => commands,
            VolumePlan::Done(done) => return Ok(done),
        };
        let results: Vec<_> = stream::iter(commands)
            .map(|command| self.call(command, from, timeout))
            .buffer_unordered(MAX_CONCURRENT_ROOMS)
            .collect()
            .await;
        let failure_first = results.into_iter().min_by_key(Result::is_ok);
        failure_first.unwrap_or(Err(RequestError::NoRooms))
    }

    /// Cancels one announcement, or all that are playing or waiting, and returns how many it has cancelled.
    ///
    /// # Errors
    /// If the client lacks permission, there is no such announcement, or the leader refuses.
    pub async fn cancel_announcements(
        &self,
        number: u64,
        only: Option<TrackId>,
        from: SocketAddr,
        timeout: Duration,
    ) -> Result<usize, RequestError> {
        let list = || self.call(GetAnnouncements, from, timeout);
        self.call(MayAnnounce, from, timeout).await?;
        // A node that is not a standby fetches the timeline only while it has a subscriber.
        let mut watcher = self.news.watch();
        let announcements = loop {
            match list().await {
                Err(RequestError::NoQueueCopy)
                    if matches!(
                        tokio::time::timeout(PLAN_TIMEOUT, watcher.next()).await,
                        Ok(Some(_))
                    ) => {}
                listed => break listed?,
            }
        };
        let mut cancelled = 0;
        // Cancel the last one first, so that none starts to play in between.
        for id in announcements.into_iter().rev() {
            if only.is_some_and(|only| only != id) {
                continue;
            }
            let number = number ^ u128::from_be_bytes(id.0) as u64;
            let change = Change::Remove(id);
            match self
                .call(ChangeQueue { number, change }, from, timeout)
                .await
            {
                Ok(_) => cancelled += 1,
                // Either the announcement has just ended, or the leader looks for the id only among its songs.
                Err(RequestError::Command(Refusal::NoSuchSong)) => {
                    if list().await?.contains(&id) {
                        return Err(RequestError::CannotCancel);
                    }
                }
                Err(error) => return Err(error),
            }
        }
        match (cancelled, only) {
            (0, None) => Err(RequestError::NoAnnouncement),
            (0, Some(_)) => Err(RequestError::NoSuchAnnouncement),
            _ => Ok(cancelled),
        }
    }
}
