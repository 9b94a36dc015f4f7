//! Change notifications for web pages and MPD clients: the queue and the rooms.
//!
//! The node's thread publishes one snapshot for all subscribers, only while there are any, and only when something has changed. The
//! passing of time is not a change: clients extrapolate the position from the last snapshot.

use std::fmt::Display;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use axum::body::Bytes;
use serde::{Serialize, Serializer};
use serde_json::json;
use tokio::sync::watch;

use lanradio_sys::wait::Waker;
use lanradio_wire::FRAME_MICROS;
use lanradio_wire::command::Repeat;
use lanradio_wire::time::Instant;
use lanradio_wire::{NodeId, TrackId};

/// All songs in their order, and how they are played.
#[derive(Debug, Default, Serialize)]
pub struct Queue {
    /// With those that were played and can be played again.
    pub songs: WithJson<Vec<Song>>,
    /// How much of the playing one was over [`at`](Queue::at) that time; none if nothing plays.
    pub position_ms: Option<u64>,
    /// Somebody has paused the music.
    pub paused: bool,
    /// What is played again.
    #[serde(serialize_with = "lower_case")]
    pub repeat: Repeat,
    /// When this was written.
    #[serde(skip)]
    pub at: Instant,
}

/// One song of the queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Song {
    /// By which commands name it.
    #[serde(serialize_with = "as_text")]
    pub id: TrackId,
    /// From the file's tags, or its name.
    pub title: String,
    /// Who plays; may be empty.
    pub artist: String,
    /// The album that it is of.
    pub album: Option<String>,
    /// The path of its picture in the HTTP API.
    pub cover: Option<String>,
    /// Once it is encoded to its end.
    pub duration_ms: Option<u64>,
    /// Whether it has had its turn.
    pub state: SongState,
}

/// Whether a song has had its turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum SongState {
    /// It is over.
    Played,
    /// It is on air, or a pause ends with it.
    Playing,
    /// It comes.
    Waiting,
}

/// The computers of the station.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Rooms {
    /// This one first.
    pub rooms: Vec<Room>,
}

/// One computer of the station.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Room {
    /// By which the command `volume` names it.
    #[serde(serialize_with = "as_text")]
    pub id: NodeId,
    /// What people call it.
    pub name: String,
    /// The address of the page there, for when this computer drops out; none if others cannot reach it.
    pub page: Option<String>,
    /// It is this one.
    pub is_here: bool,
    /// What it does for the station.
    pub role: Role,
    /// Something is heard or recorded there.
    pub listens: bool,
    /// How loud it is, if so.
    pub volume_percent: Option<u16>,
    /// It is silent, whatever its volume.
    pub muted: Option<bool>,
    /// Somebody there hears gaps, or nothing.
    pub suffers: bool,
}

/// What a computer does for its station.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// It sends what all hear.
    Leader,
    /// It would go on if the leader dropped out.
    Standby,
    /// It only listens.
    Listener,
}

pub(crate) fn as_text<S: Serializer>(id: &impl Display, to: S) -> Result<S::Ok, S::Error> {
    to.collect_str(id)
}

fn lower_case<S: Serializer>(repeat: &Repeat, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(name(*repeat))
}

fn name(repeat: Repeat) -> &'static str {
    match repeat {
        Repeat::Off => "off",
        Repeat::All => "all",
        Repeat::One => "one",
    }
}

impl Queue {
    /// How much of the playing song is over.
    pub fn position_ms_at(&self, now: Instant) -> Option<u64> {
        let since = match self.paused {
            true => 0,
            false => now.since(self.at).as_millis() as u64,
        };
        self.position_ms.map(|position| position + since)
    }

    /// As JSON, with the position of `now`. The songs are a piece that all readers share.
    pub fn json_at(&self, now: Instant) -> [Bytes; 3] {
        let position_ms = self.position_ms_at(now);
        let (paused, repeat) = (self.paused, name(self.repeat));
        let rest = json!({ "position_ms": position_ms, "paused": paused, "repeat": repeat });
        let rest = rest.to_string();
        let before = format!("{},\"songs\":", rest.trim_end_matches('}'));
        [before.into(), self.songs.json(), Bytes::from_static(b"}")]
    }
}

/// Something with its JSON, which is written once, however many read it.
#[derive(Debug, Default)]
pub struct WithJson<T> {
    value: T,
    json: OnceLock<Bytes>,
}

impl<T: Serialize> WithJson<T> {
    /// As JSON.
    pub fn json(&self) -> Bytes {
        let write = || serde_json::to_vec(&self.value).unwrap_or_default().into();
        self.json.get_or_init(write).clone()
    }
}

impl<T> From<T> for WithJson<T> {
    fn from(value: T) -> WithJson<T> {
        let json = OnceLock::new();
        WithJson { value, json }
    }
}

impl<T> Deref for WithJson<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T: Serialize> Serialize for WithJson<T> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        self.value.serialize(to)
    }
}

/// All that there is to know. What has not changed since the news before is the same `Arc`.
#[derive(Clone, Debug)]
pub struct News {
    /// What plays and comes; empty while nothing is on air.
    pub queue: Arc<Queue>,
    /// Who is there, and how loud it is.
    pub rooms: Arc<WithJson<Rooms>>,
}

/// Where news are written and watched. Clones are the same place.
#[derive(Clone, Debug)]
pub struct NewsBoard {
    latest: watch::Sender<Option<News>>,
    waker: Waker,
}

impl NewsBoard {
    /// `waker` says when somebody begins to watch.
    pub fn new(waker: Waker) -> NewsBoard {
        let latest = watch::Sender::new(None);
        NewsBoard { latest, waker }
    }

    /// Watches from now on; the first news are all that there is.
    pub fn watch(&self) -> Watcher {
        let mut latest = self.latest.subscribe();
        latest.mark_changed();
        self.waker.wake();
        Watcher { latest }
    }

    /// What was written last; none if nobody watches, or somebody waits for the first news.
    pub fn latest(&self) -> Option<News> {
        if self.is_watched() {
            return self.latest.borrow().clone();
        }
        // Whoever comes next is not to read what is old by then.
        self.latest
            .send_if_modified(|latest| latest.take().is_some());
        None
    }

    /// Whether somebody wants to know.
    pub fn is_watched(&self) -> bool {
        self.latest.receiver_count() > 0
    }

    /// Tells all who watch.
    pub fn write(&self, news: News) {
        self.latest.send_replace(Some(news));
    }
}

/// Somebody who wants to know.
#[derive(Debug)]
pub struct Watcher {
    latest: watch::Receiver<Option<News>>,
}

impl Watcher {
    /// The newest news, as soon as there are some that this one has not read; none when the node is gone.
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

/// The duration of `frames` in milliseconds, as the API reports it.
pub(crate) fn ms_of(frames: u64) -> u64 {
    frames.saturating_mul(FRAME_MICROS) / 1_000
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures_util::FutureExt;

    use super::*;
    use lanradio_sys::clock::Clock;
    use lanradio_sys::wait::Waiter;

    fn news(position_ms: u64) -> News {
        let queue = Queue {
            position_ms: Some(position_ms),
            ..Queue::default()
        };
        let rooms = Rooms::default();
        News {
            queue: queue.into(),
            rooms: Arc::new(rooms.into()),
        }
    }

    #[test]
    fn all_who_watch_read_the_newest_news_once() {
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
    fn a_position_moves_on_unless_the_music_is_paused() {
        let mut queue = Queue {
            position_ms: Some(500),
            ..Queue::default()
        };
        let later = queue.at + Duration::from_secs(2);
        assert_eq!(queue.position_ms_at(later), Some(2_500));
        queue.paused = true;
        assert_eq!(queue.position_ms_at(later), Some(500));
        queue.position_ms = None;
        assert_eq!(queue.position_ms_at(later), None);
    }

    #[test]
    fn news_are_json_as_the_manual_has_them() {
        let song = Song {
            id: TrackId([0xab; 16]),
            title: "<b>\"".into(),
            artist: String::new(),
            album: None,
            cover: None,
            duration_ms: Some(61_000),
            state: SongState::Playing,
        };
        let queue = Queue {
            songs: vec![song].into(),
            repeat: Repeat::All,
            ..Queue::default()
        };
        let id = "ab".repeat(16);
        let songs = format!(
            r#"[{{"id":"{id}","title":"<b>\"","artist":"","album":null,"cover":null,"duration_ms":61000,"state":"playing"}}]"#
        );
        assert_eq!(queue.songs.json(), songs);
        let all =
            format!(r#"{{"songs":{songs},"position_ms":null,"paused":false,"repeat":"all"}}"#);
        assert_eq!(serde_json::to_string(&queue).unwrap(), all);
        let pieces: serde_json::Value =
            serde_json::from_slice(&queue.json_at(queue.at).concat()).unwrap();
        assert_eq!(
            pieces,
            serde_json::from_str::<serde_json::Value>(&all).unwrap()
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
        };
        let rooms = serde_json::to_string(&Rooms { rooms: vec![room] }).unwrap();
        let expected = r#"{"rooms":[{"id":"0000000000000007","name":"kitchen","page":"http://192.0.2.7:5008/","is_here":false,"role":"standby","listens":true,"volume_percent":80,"muted":false,"suffers":false}]}"#;
        assert_eq!(rooms, expected);
    }
}
