//! One MPD client's link to the node: its password, its requests, and its subscription to changes.

use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{FutureExt, StreamExt, stream};
use tokio::time::timeout;

use super::modes::Modes;
use super::orders::{self, Action};
use super::protocol::{Ack, AckCode};
use super::station::Station;
use crate::api::access::Role;
use crate::api::calls::AnyCall;
use crate::api::code::ErrorCode;
use crate::api::error::{ErrorClass, RequestError};
use crate::api::handle::NodeHandle;
use crate::api::request::{Call, Request};
use crate::api::role::GetRole;
use crate::features::library::request::{Choice, Enqueue, When, Withdraw};
use crate::features::site::at_station::AtStation;
use crate::features::site::request::{ChangeVolume, EditSite, GetSaved, VolumeTarget};
use crate::features::station::news::Watcher;
use crate::features::station::request::{ChangeQueue, GetQueue};
use lanradio_core::site::{Edit, Saved};
use lanradio_core::station::queue::EntryId;
use lanradio_sys::random;
use lanradio_wire::TrackId;
use lanradio_wire::command::Change;
use lanradio_wire::keys::Password;

/// The timeout for the node's first update. The node only has to wake up to publish it.
const FIRST_UPDATE_TIMEOUT: Duration = Duration::from_secs(2);
/// The timeout for a command. It allows for a change of leader.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(6);
/// The timeout for adding songs, which may have to start a station.
const ENQUEUE_TIMEOUT: Duration = Duration::from_secs(15);
/// The most removals in flight at once. This is below the node's limit on pending commands.
const MAX_CONCURRENT_REMOVALS: usize = 16;

/// Sends one client's requests.
pub(super) struct Link {
    pub(super) station: Rc<Station>,
    from: SocketAddr,
    /// The client's password, once it has sent a valid one.
    password: String,
    news: Watcher,
}

impl Link {
    pub(super) fn new(station: Rc<Station>, from: SocketAddr) -> Link {
        let news = station.news.watch();
        Link {
            station,
            from,
            password: String::new(),
            news,
        }
    }

    /// Waits for the node's first update.
    pub(super) async fn connect(&mut self) {
        let news = timeout(FIRST_UPDATE_TIMEOUT, self.news.next()).await;
        self.station.refresh(news.ok().flatten());
    }

    /// Waits until the node or the library reports a change. Returns false if the node is gone.
    pub(super) async fn next_news(&mut self) -> bool {
        let revision = self.station.view().revision();
        let news = tokio::select! {
            biased;
            news = self.news.next() => match news {
                None => return false,
                news => news,
            },
            () = self.station.library.changed(revision) => None,
        };
        self.station.refresh(news);
        true
    }

    /// Applies the latest update without waiting, so that the next response reflects it.
    pub(super) fn catch_up(&mut self) {
        self.station
            .refresh(self.news.next().now_or_never().flatten());
    }

    /// Checks and stores the client's password. A station without a passphrase accepts any.
    pub(super) fn log_in(&mut self, password: &str) -> Result<(), Ack> {
        let keys = self.station.node.keys();
        if keys.is_some_and(|keys| !keys.has_password(Password::Mpd, password)) {
            return Err(Ack::new(
                AckCode::Password,
                "wrong password: lanradio key mpd prints the right one",
            ));
        }
        self.password = password.to_owned();
        Ok(())
    }

    /// The node, if this client may use it. The password is checked each time, because it may have been retired.
    pub(super) fn node(&self) -> Result<NodeHandle, Ack> {
        let keys = self.station.node.keys();
        let has_key = keys.is_some_and(|keys| keys.has_password(Password::Mpd, &self.password));
        let node = self.station.node.for_client(has_key);
        if node.is_locked() {
            Err(Ack::new(
                AckCode::Permission,
                "this station needs a password: lanradio key mpd prints it",
            ))
        } else {
            Ok(node)
        }
    }

    /// Checks that this client may read: it has the password if it needs one, and the node admits it.
    pub(super) async fn admit(&self) -> Result<(), Ack> {
        Ok(self.node()?.admit(self.from, COMMAND_TIMEOUT).await?)
    }

    pub(super) async fn call<R: Request>(&self, request: R) -> Result<R::Response, Ack>
    where
        AnyCall: From<Call<R>>,
    {
        Ok(self
            .node()?
            .call(request, self.from, COMMAND_TIMEOUT)
            .await?)
    }

    pub(super) async fn role(&self) -> Result<Role, Ack> {
        Ok(self.call(GetRole).await?.role)
    }

    pub(super) async fn saved(&self) -> Result<Arc<Saved>, Ack> {
        self.call(GetSaved).await
    }

    /// Updates the view, and fails if it has only a part of the queue.
    pub(super) async fn require_whole_queue(&mut self) -> Result<(), Ack> {
        let node = self.node()?;
        let queue = node.call(GetQueue, self.from, COMMAND_TIMEOUT);
        if let Err(error @ RequestError::NoQueueCopy) = queue.await {
            return Err(error.into());
        }
        self.catch_up();
        Ok(())
    }

    /// Carries out actions in their order, up to the first that fails.
    pub(super) async fn act(&mut self, actions: Vec<Action>) -> Result<(), Ack> {
        let are_independent = actions.iter().all(Action::is_independent);
        let requests = actions.into_iter().map(|action| self.carry_out(action));
        if are_independent {
            let results = stream::iter(requests).buffer_unordered(MAX_CONCURRENT_REMOVALS);
            let answers: Vec<Result<(), Ack>> = results.collect().await;
            answers.into_iter().collect::<Result<(), Ack>>()?;
        } else {
            for request in requests {
                request.await?;
            }
        }
        self.catch_up();
        Ok(())
    }

    /// Adds music to the queue, and returns the new entries once the view lists them, because the next command may name their positions.
    ///
    /// The modes apply to music that is added at the end. With `keeps_order`, the entries are in the order of `choice` even in random mode.
    pub(super) async fn enqueue(
        &mut self,
        choice: Choice,
        when: When,
        keeps_order: bool,
    ) -> Result<Vec<TrackId>, Ack> {
        // Clients expect `add` to append. In a loop, only a song that repeats goes to the end of the list.
        let modes = match when {
            When::End => self.station.view().modes(),
            _ => Modes::default(),
        };
        let enqueue = Enqueue {
            when,
            repeat: modes.repeat,
            shuffle: modes.random && !keeps_order,
            ..Enqueue::new(number()?, choice)
        };
        let request = AtStation {
            station: None,
            request: enqueue,
        };
        let added = self
            .node()?
            .call(request, self.from, ENQUEUE_TIMEOUT)
            .await?;
        let ids = Vec::from_iter(added.ids.into_iter().map(TrackId::from));
        if let Some(last) = ids.last() {
            let is_listed = |link: &Link| {
                link.station
                    .view()
                    .queue()
                    .songs
                    .iter()
                    .rev()
                    .any(|song| song.id == *last)
            };
            let listed = async { while !is_listed(self) && self.next_news().await {} };
            // The songs have been added even if the view does not list them in time.
            let _ = timeout(COMMAND_TIMEOUT, listed).await;
        }
        let actions = orders::after_adding(&self.station.view(), modes);
        self.act(actions).await?;
        Ok(ids)
    }

    async fn carry_out(&self, action: Action) -> Result<(), Ack> {
        let number = number()?;
        let node = self.node()?;
        match action {
            Action::Queue(change) => match node
                .call(ChangeQueue { number, change }, self.from, COMMAND_TIMEOUT)
                .await
            {
                Err(error)
                    if error.code() == ErrorCode::NothingOnAir
                        && is_accepted_while_stopped(change) => {}
                Err(error @ RequestError::Forbidden(_)) => {
                    let Change::Remove(song) = change else {
                        return Err(error.into());
                    };
                    // A guest may remove an own wish.
                    let song = EntryId(song.0);
                    self.call(Withdraw { song, guest: None }).await?;
                }
                Err(error) => return Err(error.into()),
                Ok(_) => {}
            },
            Action::Discard(song) => {
                let change = Change::Remove(song);
                // The song may already be gone.
                let _ = self.call(ChangeQueue { number, change }).await;
            }
            Action::Room(room, change) => {
                let rooms = VolumeTarget::Room(room.to_string());
                self.call(ChangeVolume {
                    number,
                    rooms,
                    change,
                })
                .await?;
            }
            Action::AllRooms(change) => {
                let rooms = VolumeTarget::Station;
                self.call(ChangeVolume {
                    number,
                    rooms,
                    change,
                })
                .await?;
            }
            Action::Crossfade(ms) => {
                let edit = Edit::Crossfade(ms);
                self.call(EditSite::new(number, edit)).await?;
            }
            Action::Saved(edit) => {
                let edit = Edit::Saved(edit);
                self.call(EditSite::new(number, edit)).await?;
            }
        }
        Ok(())
    }
}

/// Clients send these before they add music, and MPD accepts them while it is stopped. The view keeps the modes.
fn is_accepted_while_stopped(change: Change) -> bool {
    matches!(
        change,
        Change::Clear
            | Change::Pause
            | Change::Resume
            | Change::Toggle
            | Change::Shuffle
            | Change::Repeat(_)
    )
}

/// A random number that identifies a request.
fn number() -> Result<u64, Ack> {
    random::node_id().map_err(|error| Ack::new(AckCode::System, error.to_string()))
}

impl From<RequestError> for Ack {
    fn from(error: RequestError) -> Ack {
        // The refusal may come from the leader, and then has only its code.
        let is_refused_wish = matches!(error, RequestError::BehindLive)
            || matches!(
                error.code(),
                ErrorCode::TooManyWishes
                    | ErrorCode::AlreadyWished
                    | ErrorCode::MusicStopped
                    | ErrorCode::RadioOnAir
            );
        let code = match error.class() {
            _ if is_refused_wish => AckCode::Permission,
            ErrorClass::Invalid => AckCode::Argument,
            ErrorClass::Forbidden => AckCode::Permission,
            ErrorClass::NotFound => AckCode::NotThere,
            ErrorClass::Conflict => AckCode::NothingPlays,
            ErrorClass::Unavailable | ErrorClass::Internal => AckCode::System,
        };
        Ack::new(code, error.wording().to_string())
    }
}
