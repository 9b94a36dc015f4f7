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

/// Limit on pending requests: more than the servers admit clients.
const MAX_REQUESTS: usize = 256;
/// How long a node may take to fetch the plan.
const PLAN_WITHIN: Duration = Duration::from_secs(2);
/// Rooms that are changed at a time: well below the node's limit on pending commands.
const ROOMS_AT_A_TIME: usize = 16;

/// A handle for sending requests to the node's thread.
#[derive(Clone, Debug)]
pub struct NodeHandle {
    requests: Sender<Request>,
    waker: Waker,
    /// Change notifications.
    pub news: NewsBoard,
    /// The site's music.
    pub library: SiteLibrary,
    /// What this computer is called, in lower case, by those who do not use its address.
    pub names: Arc<[String]>,
    passphrase: Option<Passphrase>,
    /// People get in without the passphrase, too.
    admits_guests: Arc<AtomicBool>,
    /// The client of this handle has authenticated.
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

    /// The same one, which browsers may also ask for by these names.
    #[must_use]
    pub fn called(mut self, names: &[String]) -> NodeHandle {
        let names = names.iter().map(|name| name.to_lowercase());
        self.names = self.names.iter().cloned().chain(names).collect();
        self
    }

    /// The same one behind a passphrase, if there is one; nodes need it even where it `admits_guests`.
    #[must_use]
    pub fn behind(self, passphrase: Option<Passphrase>, admits_guests: bool) -> NodeHandle {
        NodeHandle {
            passphrase,
            admits_guests: Arc::new(admits_guests.into()),
            ..self
        }
    }

    /// Says whether people get in without the passphrase, for this handle and all its clones.
    pub(crate) fn set_admits_guests(&self, admits_guests: bool) {
        self.admits_guests.store(admits_guests, Ordering::Relaxed);
    }

    /// The same one for a client that has shown the key, or has not.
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

    /// Whether this client has to show the key before it may ask anything.
    pub(crate) fn is_locked(&self) -> bool {
        self.passphrase.is_some() && !self.admits_guests.load(Ordering::Relaxed) && !self.has_key
    }

    /// Asks, and waits for the answer, but no longer than `timeout`.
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
    pub async fn turn_all_rooms(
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
        let asks = commands.into_iter().map(|(room, number, change)| {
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
        let answers: Vec<Answer> = stream::iter(asks)
            .buffer_unordered(ROOMS_AT_A_TIME)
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
        // A node that is no standby fetches the timeline only while somebody watches.
        let mut watcher = self.news.watch();
        let announcements = loop {
            match list().await {
                Err(RequestError::NoQueueCopy)
                    if matches!(
                        tokio::time::timeout(PLAN_WITHIN, watcher.next()).await,
                        Ok(Some(_))
                    ) => {}
                listed => break listed?,
            }
        };
        let mut cancelled = 0;
        // The last one goes first, so that none starts to play in between.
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

/// What a client wants.
#[derive(Debug)]
pub enum RequestKind {
    /// `GET /status`: the station, as JSON.
    Status {
        /// The most upcoming songs to list.
        limit: Option<usize>,
    },
    /// `GET /programme`: the scheduled and waiting songs.
    Programme,
    /// `GET /plan/{digest}`: the plan of this name, as nodes exchange it.
    Plan(PlanRequest),
    /// `GET /tracks/{id}?from=N`: blocks of frames.
    Frames {
        /// Which track.
        track: TrackId,
        /// From which frame on.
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
        /// What is to be done.
        change: Change,
    },
    /// `POST /api/v1/volume`: changes that of a room.
    Volume {
        /// As above.
        number: u64,
        /// The name or the id of a node; this one, if none is given.
        room: Option<String>,
        /// What is to be done.
        change: VolumeChange,
    },
    /// The commands that would change all rooms together. It changes no volume, so access is checked on those commands.
    PlanVolumes {
        /// As above.
        number: u64,
        /// The change to the loudest room.
        change: VolumeChange,
    },
    /// `POST /api/v1/songs`, before all of it has come: whether it will be taken.
    MayUpload,
    /// The same, when it is here. What becomes of it is told by the upload itself.
    Upload(Box<Upload>),
    /// `POST /api/v1/announce`, before all of it has come. Then it is an upload.
    MayAnnounce,
    /// `POST /api/v1/announce` with `room` or `everywhere`, once the recording is here. The upload itself reports the result.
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
    /// Something that concerns the whole site.
    Site(SiteRequest),
    /// Something that concerns the timetable.
    Timetable(TimetableRequest),
    /// `GET /stream.opus`, `/api/v1/sound` and `/api/v1/time`.
    OnAir(Wanted),
    /// `GET /metrics`: figures for Prometheus.
    Metrics,
    /// `POST /dismiss?name=NAME`: this listener is not missed any more; without a name, none is.
    Dismiss(Option<String>),
    /// `POST /stop`: ends the music in every room.
    Stop,
}

/// What a client wants of the site.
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
        /// What is to be done.
        edit: Edit,
    },
    /// `/api/v1/stations/{station}/…`: a request for a node of that station.
    Forward {
        /// Its name; empty for the unnamed one.
        station: String,
        /// The path and query there.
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
    /// Songs are in the queue.
    Enqueued(Enqueued),
    /// The saved playlists and radios.
    Saved(Arc<Saved>),
    /// The timetable, and the site's time if that can be trusted.
    Timetable(Arc<Timetable>, Option<jiff::Timestamp>),
    /// The timetable, with all that decides whether it works.
    Situation(Box<Situation>),
    /// An edit of the timetable has been made.
    Confirmed(Box<Confirmed>),
    /// The client's role, and how many wishes of one guest can wait.
    Role(Role, u16),
    /// A picture.
    Picture(Picture),
    /// The frames of a file are all there; they are asked for piece by piece.
    File {
        /// Its title.
        title: String,
        /// Who plays; may be empty.
        artist: String,
        /// The addresses of its packets, in order.
        parts: Vec<(TrackId, Range<u64>)>,
    },
    /// Some frames.
    Frames {
        /// Blocks.
        bytes: Vec<u8>,
        /// The frame after the last one in them.
        next: u64,
        /// No more will come.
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
    /// From this slot on, if it is of the station and near; else from the one that is heard.
    pub from: Option<(StationId, Slot)>,
    /// How many beyond that one, as far as they are known.
    pub ahead: u64,
}

/// A run of consecutive frames on air.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OnAir {
    /// The station that they belong to.
    pub station: StationId,
    /// What is heard now: the station clock less the buffer, in microseconds.
    pub heard_us: i64,
    /// Frames that lie ahead hold for as long as this is the same.
    pub plan: PlanDigest,
    /// The slot of the first packet.
    pub first: Slot,
    /// One for each slot.
    pub packets: Vec<Vec<u8>>,
    /// Title and artist of all of them, unless some lie ahead.
    pub title: Option<(String, String)>,
}
