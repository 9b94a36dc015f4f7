//! Change notifications for web pages and MPD clients: the queue and the rooms.
//!
//! The node's thread publishes one snapshot for all subscribers, only while there are any, and only when something has changed. The
//! passing of time is not a change: clients extrapolate the position from the last snapshot.

use std::sync::Arc;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};
use tokio::sync::watch;

use crate::api::fields::as_text;
use crate::api::json_list::JsonList;
use crate::features::site::report::Report;
use crate::features::station::songs::{Selection, SongState, Songs};
use crate::reporting::monitor::status::{Delivery, Role, Unavailable};
use lanradio_sys::wait::Waker;
use lanradio_wire::NodeId;
use lanradio_wire::command::Repeat;
use lanradio_wire::time::Instant;

/// The document of `GET /api/v1/queue`, shared by the server and the commands. Fields that another release lacks have their defaults.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub struct Queue {
    /// The songs in order, including those already played. [`Queue::to_json`] appends them piece by piece.
    #[serde(skip_serializing)]
    #[cfg_attr(test, schemars(!skip_serializing, with = "Vec<super::songs::Song>"))]
    pub songs: Songs,
    /// The position in the current song; `None` if nothing plays. It was read at [`at`](Queue::at).
    pub position_ms: Option<u64>,
    /// The target of a seek that waits for the encoder. The music plays on meanwhile.
    pub seeking_to_ms: Option<u64>,
    /// Whether the music is paused.
    pub paused: bool,
    /// True while the current song does not sound yet, because its file or address is being opened. Otherwise it is left out.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub starting: bool,
    /// What keeps the next song waiting until somebody skips. It is left out if the current song ends by itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub held_by: Option<Endless>,
    /// The repeat mode.
    #[serde(with = "RepeatName")]
    pub repeat: Repeat,
    /// True if the queue will end although `repeat` is `all`, because the loop has been cleared. Otherwise it is left out.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub last_lap: bool,
    /// The number of announcements to the whole station that are playing or waiting.
    pub announcements: usize,
    /// The number of songs that cannot play.
    pub unavailable: Unavailable,
    /// Whether there is a `clear`, `remove` or replacement to undo.
    pub can_undo: bool,
    /// How `songs` relates to the whole queue. [`Queue::to_json`] fills it in.
    #[serde(flatten)]
    #[cfg_attr(test, schemars(with = "Extent"))]
    pub extent: Option<Extent>,
    /// When the snapshot was taken.
    #[serde(skip)]
    pub at: Instant,
}

/// Sound that does not end by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum Endless {
    /// An internet radio.
    Radio,
    /// Live sound.
    Live,
    /// One song on repeat.
    Repeat,
}

/// The size of a queue of which a response may list only a part.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Extent {
    /// The number of songs that were skipped.
    pub offset: usize,
    /// The number of songs in the queue.
    pub total: usize,
    /// The number of upcoming songs.
    pub waiting: usize,
}

#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "Repeat"))]
#[serde(remote = "Repeat", rename_all = "lowercase")]
pub(super) enum RepeatName {
    Off,
    All,
    One,
}

/// The computers of the station.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "StationRooms"))]
pub struct Rooms {
    /// The computers, starting with this one.
    pub rooms: Vec<Room>,
}

/// One computer of the station.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "StationRoom"))]
pub struct Room {
    /// Identifies the computer in the `volume` command. It changes at each start.
    #[serde(serialize_with = "as_text", deserialize_with = "node_from_text")]
    #[cfg_attr(test, schemars(with = "crate::api::schema::ShortId"))]
    pub id: NodeId,
    /// The room's name.
    pub name: String,
    /// The address of its web page, to which a client can switch if its own node fails; none if other devices cannot reach it.
    pub page: Option<String>,
    /// Whether this is the node that made the list.
    pub is_here: bool,
    /// Its role in the station.
    pub role: Role,
    /// Whether it plays or records the station.
    pub listens: bool,
    /// Its volume, from 0 to 200, where 100 leaves the level unchanged; null if it plays no sound.
    pub volume_percent: Option<u16>,
    /// Whether it is muted. Muting leaves the volume unchanged.
    pub muted: Option<bool>,
    /// Whether its playback is degraded: it has gaps, or no sound at all.
    pub suffers: bool,
    /// How it receives the stream; none for the leader.
    pub delivery: Option<Delivery>,
}

fn node_from_text<'de, D: Deserializer<'de>>(from: D) -> Result<NodeId, D::Error> {
    let number = u64::from_str_radix(&String::deserialize(from)?, 16);
    number.map(NodeId).map_err(D::Error::custom)
}

impl Queue {
    /// The position in the current song, extrapolated to `now`.
    pub fn position_ms_at(&self, now: Instant) -> Option<u64> {
        let since = if self.paused || self.starting {
            0
        } else {
            now.since(self.at).as_millis() as u64
        };
        self.position_ms.map(|position| position + since)
    }

    /// The selected songs as JSON, with the position at `now`.
    pub fn to_json(&self, selection: &Selection, now: Instant) -> JsonList {
        let states = self.songs.states();
        let head = Queue {
            position_ms: self.position_ms_at(now),
            extent: Some(Extent {
                offset: selection.offset,
                total: states.len(),
                waiting: states
                    .iter()
                    .filter(|state| **state == SongState::Waiting)
                    .count(),
            }),
            ..self.clone()
        };
        JsonList::new(&head, "songs", self.songs.select(selection))
    }
}

/// The published state. A part that has not changed keeps its `Arc`.
#[derive(Clone, Debug)]
pub struct News {
    /// The queue; empty while nothing is on air.
    pub queue: Arc<Queue>,
    /// The computers and their volumes.
    pub rooms: Arc<Rooms>,
    /// The rooms and stations of the whole site.
    pub site: Arc<Report>,
}

/// The channel from the node to its subscribers. Clones share it.
#[derive(Clone, Debug)]
pub struct NewsBoard {
    latest: watch::Sender<Option<News>>,
    waker: Waker,
}

impl NewsBoard {
    /// Creates a board. `waker` fires when a client subscribes.
    pub fn new(waker: Waker) -> NewsBoard {
        let latest = watch::Sender::new(None);
        NewsBoard { latest, waker }
    }

    /// Subscribes. The first update is the current state.
    pub fn watch(&self) -> Watcher {
        let mut latest = self.latest.subscribe();
        latest.mark_changed();
        self.waker.wake();
        Watcher { latest }
    }

    /// The latest update; none without subscribers, or before the first one is published.
    pub fn latest(&self) -> Option<News> {
        if self.is_watched() {
            return self.latest.borrow().clone();
        }
        // The next subscriber must not get a stale state.
        self.latest
            .send_if_modified(|latest| latest.take().is_some());
        None
    }

    /// Whether there are subscribers.
    pub fn is_watched(&self) -> bool {
        self.latest.receiver_count() > 0
    }

    /// Publishes an update.
    pub fn write(&self, news: News) {
        self.latest.send_replace(Some(news));
    }
}

/// A subscription.
#[derive(Debug)]
pub struct Watcher {
    latest: watch::Receiver<Option<News>>,
}

impl Watcher {
    /// Waits for an unread update and returns the latest; none when the node is gone.
    pub async fn next(&mut self) -> Option<News> {
        loop {
            self.latest.changed().await.ok()?;
            let latest = self.latest.borrow_and_update().clone();
            if latest.is_some() {
                return latest;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures_util::FutureExt;

    use super::*;
    use crate::features::station::songs::Song;
    use crate::reporting::monitor::status::Reason;
    use lanradio_sys::clock::Clock;
    use lanradio_sys::wait::Waiter;
    use lanradio_wire::TrackId;

    fn news(position_ms: u64) -> News {
        let queue = Queue {
            position_ms: Some(position_ms),
            ..Queue::default()
        };
        let rooms = Rooms::default();
        News {
            site: Arc::default(),
            queue: queue.into(),
            rooms: Arc::new(rooms),
        }
    }

    #[test]
    fn every_watcher_reads_the_latest_news_once() {
        let waiter = Waiter::new().unwrap();
        let board = NewsBoard::new(waiter.waker());
        assert!(!board.is_watched());
        let mut first = board.watch();
        let woken = waiter
            .wait([], Some(Instant::default()), &Clock::new())
            .woken;
        assert!(board.is_watched() && woken && board.latest().is_none());
        let read = |watcher: &mut Watcher| {
            let news = watcher.next().now_or_never();
            news.map(|news| news.unwrap().queue.position_ms)
        };
        assert_eq!(read(&mut first), None);
        board.write(news(1));
        board.write(news(2));
        let mut second = board.watch();
        for watcher in [&mut first, &mut second] {
            assert_eq!((read(watcher), read(watcher)), (Some(Some(2)), None));
        }
        drop((first, second));
        assert!(board.latest().is_none());
        assert_eq!(read(&mut board.watch()), None, "old news");
    }

    #[test]
    fn position_advances_unless_paused_or_starting() {
        let mut queue = Queue {
            position_ms: Some(500),
            ..Queue::default()
        };
        let later = queue.at + Duration::from_secs(2);
        assert_eq!(queue.position_ms_at(later), Some(2_500));
        queue.paused = true;
        assert_eq!(queue.position_ms_at(later), Some(500));
        queue.paused = false;
        queue.starting = true;
        assert_eq!(queue.position_ms_at(later), Some(500));
        queue.position_ms = None;
        assert_eq!(queue.position_ms_at(later), None);
    }

    #[test]
    fn news_is_serialised_as_documented() {
        let song = Song {
            id: TrackId([0xab; 16]),
            title: "<b>\"".into(),
            artist: String::new(),
            album: None,
            cover: None,
            duration_ms: Some(61_000),
            state: SongState::Playing,
            unavailable: Some(Reason::SenderGone),
            wish: true,
            guest_upload: false,
            library_id: Some(lanradio_catalog::SongId(0x2a)),
            source: None,
        };
        let queue = Queue {
            songs: vec![song].into(),
            repeat: Repeat::All,
            ..Queue::default()
        };
        let id = "ab".repeat(16);
        let songs = format!(
            r#"[{{"id":"{id}","title":"<b>\"","artist":"","album":null,"cover":null,"duration_ms":61000,"state":"playing","unavailable":"sender_gone","wish":true,"guest_upload":false,"library_id":"000000000000002a"}}]"#
        );
        let unavailable = r#"{"songs":0,"sender_gone":0,"file_missing":0,"no_copy":0}"#;
        let all = format!(
            r#"{{"position_ms":null,"seeking_to_ms":null,"paused":false,"repeat":"all","announcements":0,"unavailable":{unavailable},"can_undo":false,"offset":0,"total":1,"waiting":0,"songs":{songs}}}"#
        );
        let json = queue.to_json(&Selection::default(), queue.at);
        assert_eq!(String::from_utf8(json.flatten().collect()).unwrap(), all);
        assert_eq!(
            *serde_json::from_str::<Queue>(&all).unwrap().songs,
            *queue.songs
        );
        let room = Room {
            id: NodeId(7),
            name: "kitchen".into(),
            page: Some("http://192.0.2.7:5008/".into()),
            is_here: false,
            role: Role::Standby,
            listens: true,
            volume_percent: Some(80),
            muted: Some(false),
            suffers: false,
            delivery: Some(Delivery::Unicast),
        };
        let rooms = serde_json::to_string(&Rooms { rooms: vec![room] }).unwrap();
        let expected = r#"{"rooms":[{"id":"0000000000000007","name":"kitchen","page":"http://192.0.2.7:5008/","is_here":false,"role":"standby","listens":true,"volume_percent":80,"muted":false,"suffers":false,"delivery":"unicast"}]}"#;
        assert_eq!(rooms, expected);
    }
}
