//! Requests and responses between the server thread and the node's thread.

use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use futures_util::{StreamExt, stream};
use tokio::sync::oneshot;

use super::error::RequestError;
use super::json_list::JsonList;
use super::news::NewsBoard;
use super::songs::Selection;
use super::timetable::request::TimetableRequest;
use super::timetable::situation::{Confirmed, Situation};
use crate::key::passphrase::Passphrase;
use crate::library::request::{Enqueue, Enqueued, Role};
use crate::library::service::SiteLibrary;
use crate::sources::upload::uploads::Upload;
use lanradio_core::site::{Edit, Saved};
use lanradio_core::station::node::ProposalFormat;
use lanradio_core::station::replication::PlanRequest;
use lanradio_media::picture::Picture;
use lanradio_sys::host;
use lanradio_sys::wait::Waker;
use lanradio_timetable::Timetable;
use lanradio_wire::command::{Change, Refusal};
use lanradio_wire::keys::Keyring;
use lanradio_wire::room::VolumeChange;
use lanradio_wire::{NodeId, PlanDigest, Slot, StationId, TrackId};

/// The most pending requests. This exceeds the number of clients that the servers admit.
const MAX_REQUESTS: usize = 256;
/// How long a node may take to fetch the plan.
const PLAN_TIMEOUT: Duration = Duration::from_secs(2);
/// The most volume commands in flight at once: well below the node's limit on pending commands.
const MAX_CONCURRENT_ROOMS: usize = 16;

/// A handle for sending requests to the node's thread.
#[derive(Clone, Debug)]
pub struct NodeHandle {
    requests: Sender<Request>,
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
    pub fn new(waker: Waker) -> (NodeHandle, Receiver<Request>) {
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
    pub fn behind(self, passphrase: Option<Passphrase>, admits_guests: bool) -> NodeHandle {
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

    /// Sends a request to the node, and waits up to `timeout` for the answer.
    pub async fn ask(&self, kind: RequestKind, from: SocketAddr, timeout: Duration) -> Answer {
        let (request, answered) = Request::new(kind, from, self.has_key);
        if self.requests.try_send(request).is_err() {
            return Answer::Refused(RequestError::TooManyRequests);
        }
        self.waker.wake();
        match tokio::time::timeout(timeout, answered).await {
            Ok(Ok(answer)) => answer,
            _ => Answer::Refused(RequestError::Timeout),
        }
    }

    /// Changes the volume of all rooms together. A room that fails does not hold back the others; the answer is the first failure.
    pub async fn change_all_volumes(
        &self,
        number: u64,
        change: VolumeChange,
        from: SocketAddr,
        timeout: Duration,
    ) -> Answer {
        let commands = match self
            .ask(RequestKind::PlanVolumes { number, change }, from, timeout)
            .await
        {
            Answer::Volumes(commands) => commands,
            refused => return refused,
        };
        let pending = commands.into_iter().map(|(room, number, change)| {
            let room = Some(room.to_string());
            self.ask(
                RequestKind::Volume {
                    number,
                    room,
                    change,
                },
                from,
                timeout,
            )
        });
        let answers: Vec<Answer> = stream::iter(pending)
            .buffer_unordered(MAX_CONCURRENT_ROOMS)
            .collect()
            .await;
        let failure_first = answers
            .into_iter()
            .min_by_key(|answer| !matches!(answer, Answer::Refused(..)));
        failure_first.unwrap_or(Answer::Refused(RequestError::NoRooms))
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
        let ask = async |kind| match self.ask(kind, from, timeout).await {
            Answer::Refused(error) => Err(error),
            answer => Ok(answer),
        };
        let list = async || match ask(RequestKind::Announcements).await? {
            Answer::Announcements(ids) => Ok(ids),
            _ => Err(RequestError::Internal("expected announcements")),
        };
        ask(RequestKind::MayAnnounce).await?;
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
            match ask(RequestKind::Change {
                number,
                change: Change::Remove(id),
            })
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

/// The requests that a client can send to the node.
#[derive(Debug)]
pub enum RequestKind {
    /// `GET /status`: the station, as JSON.
    Status {
        /// The most upcoming songs to list.
        limit: Option<usize>,
    },
    /// `GET /programme`: the scheduled and waiting songs.
    Programme,
    /// `GET /plan/{digest}`: the plan with this digest, in the format that nodes exchange.
    Plan(PlanRequest),
    /// `GET /tracks/{id}?from=N`: blocks of frames.
    Frames {
        /// The track to read.
        track: TrackId,
        /// The index of the first frame.
        from: u64,
        /// `track` names an encoding. Otherwise it may also name a song, which stands for its current encoding.
        is_exact: bool,
    },
    /// `GET /tracks/{id}.opus`: the track as an Ogg Opus file.
    File(TrackId),
    /// `POST /queue` and `POST /programme`: another node proposes changes to the queue.
    Append(ProposalFormat, Vec<u8>),
    /// `GET /api/v1/queue`: the selected songs.
    Queue(Selection),
    /// The ids of the announcements that are playing or waiting.
    Announcements,
    /// `GET /api/v1/rooms`: the computers and their volumes.
    Rooms,
    /// `GET /api/v1/songs/{id}/cover`: the picture of a song.
    Cover(TrackId),
    /// `POST /api/v1/{command}`: changes the queue.
    Change {
        /// Identifies the command across retries.
        number: u64,
        /// The change to make.
        change: Change,
    },
    /// `POST /api/v1/volume`: changes the volume of a room.
    Volume {
        /// Identifies the command across retries.
        number: u64,
        /// The name or the id of a node; this one, if none is given.
        room: Option<String>,
        /// The change to make.
        change: VolumeChange,
    },
    /// Computes the commands that would change all rooms together. This changes no volume, so access is checked on those commands instead.
    PlanVolumes {
        /// Identifies the command across retries.
        number: u64,
        /// The change to the loudest room.
        change: VolumeChange,
    },
    /// `POST /api/v1/songs`, before the body is read: checks whether the song would be accepted.
    MayUpload,
    /// `POST /api/v1/songs`, once the file has arrived. The upload itself reports the result.
    Upload(Box<Upload>),
    /// `POST /api/v1/announce`, before the body is read: checks whether the client may announce. The recording follows as `Upload` or
    /// `Clip`.
    MayAnnounce,
    /// `POST /api/v1/announce` with `room` or `everywhere`, once the recording has arrived. The upload itself reports the result.
    Clip(Box<Upload>, lanradio_core::clips::Address),
    /// Cancels one announcement to chosen rooms, or all. The answer is [`Answer::Announcements`], with those that were cancelled.
    CancelClips(Option<TrackId>),
    /// `POST /api/v1/enqueue`: plays from the library, on any station.
    Enqueue(Box<Enqueue>),
    /// `POST /api/v1/undo`: puts back the songs that were removed last.
    Undo {
        /// Identifies the command across retries.
        number: u64,
    },
    /// The saved playlists and radios.
    Saved,
    /// `GET /api/v1/me`: what the client may do.
    Role,
    /// A request about the whole site.
    Site(SiteRequest),
    /// A request about the timetable.
    Timetable(TimetableRequest),
    /// `GET /stream.opus`, `/api/v1/sound` and `/api/v1/time`.
    OnAir(Wanted),
    /// `GET /metrics`: figures for Prometheus.
    Metrics,
    /// `POST /dismiss?name=NAME`: removes a listener from the list of missing ones; without a name, clears the list.
    Dismiss(Option<String>),
    /// `POST /stop`: ends the music in every room.
    Stop,
}

/// A request about the whole site.
#[derive(Debug)]
pub enum SiteRequest {
    /// `GET /api/v1/site`: the rooms and stations.
    Show,
    /// `GET /api/v1/site/export`: a backup.
    Export,
    /// `POST /api/v1/site/{command}`.
    Edit {
        /// Identifies the command across retries.
        number: u64,
        /// The edit to make.
        edit: Edit,
    },
    /// `/api/v1/stations/{station}/…`: a request for a node of that station.
    Forward {
        /// The station's name; empty for the unnamed one.
        station: String,
        /// The path and query to request from that node.
        path: String,
        /// The body of a command; `None` for a GET request.
        body: Option<Vec<u8>>,
    },
}

/// A request that waits for its answer.
#[derive(Debug)]
pub struct Request {
    /// The request itself.
    pub kind: RequestKind,
    /// The client's address.
    pub from: SocketAddr,
    /// The client has authenticated, so its address does not matter.
    pub has_key: bool,
    answer: oneshot::Sender<Answer>,
}

impl Request {
    /// Creates a request and the receiver of its answer.
    pub fn new(
        kind: RequestKind,
        from: SocketAddr,
        has_key: bool,
    ) -> (Request, oneshot::Receiver<Answer>) {
        let (answer, answered) = oneshot::channel();
        (
            Request {
                kind,
                from,
                has_key,
                answer,
            },
            answered,
        )
    }

    /// Sends the answer, unless the client has gone.
    pub fn answer(self, answer: Answer) {
        drop(self.answer.send(answer));
    }
}

/// A node's answer to a request.
#[derive(Debug)]
pub enum Answer {
    /// A short document.
    Content {
        /// Its media type.
        kind: &'static str,
        /// The body.
        bytes: Vec<u8>,
    },
    /// A JSON document that may be long.
    List(JsonList),
    /// The ids of announcements, in order.
    Announcements(Vec<TrackId>),
    /// What is on air, if anything is.
    OnAir(Option<OnAir>),
    /// The room, command number and change for each room.
    Volumes(Vec<(NodeId, u64, VolumeChange)>),
    /// The songs that were added to the queue.
    Enqueued(Enqueued),
    /// The saved playlists and radios.
    Saved(Arc<Saved>),
    /// The timetable, and the site's time if that can be trusted.
    Timetable(Arc<Timetable>, Option<jiff::Timestamp>),
    /// The timetable, with the state that determines whether it works.
    Situation(Box<Situation>),
    /// An edit of the timetable has been made.
    Confirmed(Box<Confirmed>),
    /// The client's role, and how many wishes of one guest can wait.
    Role(Role, u16),
    /// A picture.
    Picture(Picture),
    /// A complete track. The server fetches its frames piece by piece.
    File {
        /// The track's title.
        title: String,
        /// The track's artist; may be empty.
        artist: String,
        /// The addresses of its packets, in order.
        parts: Vec<(TrackId, Range<u64>)>,
    },
    /// A run of a track's frames.
    Frames {
        /// The frames, encoded as blocks.
        bytes: Vec<u8>,
        /// The index of the frame after the last one in `bytes`.
        next: u64,
        /// Whether the track ends here.
        complete: bool,
    },
    /// The request failed.
    Refused(RequestError),
}

#[cfg(test)]
impl Answer {
    /// The JSON document that a client would receive.
    pub(crate) fn into_json(self) -> Result<serde_json::Value, RequestError> {
        let bytes = match self {
            Answer::Content { bytes, .. } => bytes,
            Answer::List(list) => list.flatten().collect(),
            Answer::Refused(error) => return Err(error),
            other => panic!("{other:?} is not JSON"),
        };
        Ok(serde_json::from_slice(&bytes).unwrap())
    }
}

/// The frames that a stream or the web page asks for.
#[derive(Clone, Copy, Debug, Default)]
pub struct Wanted {
    /// The first slot. If it is none, belongs to another station or is too far from the present, the answer starts at the slot that is
    /// playing.
    pub from: Option<(StationId, Slot)>,
    /// How many slots beyond the playing one to include, as far as their frames are known.
    pub ahead: u64,
}

/// A run of consecutive frames on air.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OnAir {
    /// The station that the frames belong to.
    pub station: StationId,
    /// The playout position: the station clock minus the buffer, in microseconds.
    pub heard_us: i64,
    /// The plan's digest. Frames that were fetched ahead of time stay valid while it is unchanged.
    pub plan: PlanDigest,
    /// The slot of the first packet.
    pub first: Slot,
    /// One packet for each slot.
    pub packets: Vec<Vec<u8>>,
    /// The title and artist of these frames; none if the request was for frames ahead of time.
    pub title: Option<(String, String)>,
}
