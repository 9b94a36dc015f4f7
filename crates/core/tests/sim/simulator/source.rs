//! A host's files and its encoder: the part of a sender that is outside the core.
//!
//! A [`Feed`] is either a stream, whose frames arrive on a fixed schedule, or a list of files, which are encoded when the node asks.

use std::collections::{BTreeMap, VecDeque};

use lanradio_core::station::node::Frames;
use lanradio_core::station::queue::{EntryId, Finished, Label, Place, SourceId, Turn};
use lanradio_core::station::supplier::{EncoderEvent, NewSong};
use lanradio_wire::TrackId;

use crate::simulator::counters::Counter;
use crate::simulator::errands::Errand;
use crate::simulator::host::{name, payload};
use crate::simulator::world::{What, World};

/// How often the encoder of a list does some work.
const ENCODE_EVERY_US: u64 = 100_000;

/// The tracks that a sender has to send, and how fast they become available.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Feed {
    pub(crate) tracks: Vec<u64>,
    /// How long 50 frames take to be encoded; 1 s is real time.
    pub(crate) second_us: u64,
    /// The pause before the last track of a stream.
    pub(crate) gap_us: u64,
    /// A stall in a stream: the frame after which it begins, its length in µs, and the µs that 20 frames take afterwards.
    pub(crate) stall: Option<(u64, u64, u64)>,
    pub(crate) looped: bool,
    /// Makes the feed a list. Its next song is encoded once fewer than this many frames are ready.
    pub(crate) ready: Option<u64>,
    pub(crate) first_frame: u64,
    /// Makes the feed a list, whose songs have consecutive source ids starting with this one.
    pub(crate) origin: Option<u64>,
    /// How many songs of a list are found in each step of the encoder.
    pub(crate) listed_at_once: usize,
}

impl Feed {
    /// Tracks with these lengths in frames, which are encoded almost at once.
    pub(crate) fn of(tracks: &[u64]) -> Feed {
        Feed {
            tracks: tracks.to_vec(),
            second_us: 10_000,
            gap_us: 0,
            stall: None,
            looped: false,
            ready: None,
            first_frame: 0,
            origin: None,
            listed_at_once: usize::MAX,
        }
    }
}

/// The files of one process.
#[derive(Default)]
pub(crate) struct Source {
    /// The length of each song.
    files: BTreeMap<EntryId, u64>,
    /// The songs of the list that the node has not been given yet.
    pub(crate) unlisted: VecDeque<NewSong>,
    /// The folder cannot be read.
    pub(crate) is_away: bool,
    /// The songs that the encoder did not find while the folder was unreadable.
    pub(crate) not_found: Vec<EntryId>,
    /// The settings of the encoder, once it runs.
    pub(crate) feed: Option<Feed>,
    /// The encoding in progress, and its final length.
    growing: Option<(TrackId, u64)>,
    /// The encodings of a stream's songs.
    streamed: BTreeMap<EntryId, TrackId>,
}

impl Source {
    pub(crate) fn rename(&mut self, from: EntryId, to: EntryId) {
        let file = self.files.remove(&from);
        self.files.extend(file.map(|frames| (to, frames)));
    }
}

impl World {
    /// Gives a host something to send.
    pub(crate) fn feed(&mut self, host: usize, feed: &Feed) {
        let errand = self.own_errand(host);
        let turn = if feed.looped {
            Turn::Looped
        } else {
            Turn::Once
        };
        let songs = (0..).zip(&feed.tracks).map(|(n, frames)| NewSong {
            source: feed.origin.map(|first| SourceId(first + n)),
            is_listed: true,
            turn,
            ..self.new_song(host, n as u8, *frames)
        });
        let songs: Vec<NewSong> = songs.collect();
        if feed.ready.is_none() && feed.origin.is_none() {
            return self.schedule_stream(errand, feed, songs);
        }
        self.hosts[host].source.unlisted = songs.into();
        self.start_encoder(host, feed);
    }

    /// A file on a host. The last two bytes of its id are the host's number and `n`.
    pub(crate) fn new_song(&mut self, host: usize, n: u8, frames: u64) -> NewSong {
        let mut id = [0; 16];
        id[..8].copy_from_slice(&self.random.bits().to_be_bytes());
        id[14] = host as u8;
        id[15] = n;
        self.hosts[host].source.files.insert(EntryId(id), frames);
        let title = format!("track {}{n}", char::from(b'A' + host as u8));
        NewSong {
            id: EntryId(id),
            source: None,
            is_listed: false,
            turn: Turn::Once,
            place: Place::End,
            label: Label::new(&title, ""),
            intent: Default::default(),
        }
    }

    /// Starts a host's encoder, unless it runs already.
    pub(crate) fn start_encoder(&mut self, host: usize, feed: &Feed) {
        self.is_tidy = true;
        if self.hosts[host].source.feed.is_none() {
            self.hosts[host].source.feed = Some(feed.clone());
            self.at(self.now_us + 5_000, What::Encode(self.own_errand(host)));
        }
    }

    /// One step of a host's encoder.
    pub(crate) fn encode(&mut self, errand: Errand) {
        let number = errand.host;
        let feed = self.hosts[number].source.feed.clone();
        let Some(feed) = feed.filter(|_| self.is_same_process(errand)) else {
            return;
        };
        if self.hosts[number].is_awake(self.now_us) {
            self.list_songs(number, feed.listed_at_once);
            self.wake(number);
            let most_ready = feed.ready.unwrap_or(u64::MAX);
            self.begin_next(number, most_ready);
            self.grow(number, 50 * ENCODE_EVERY_US / feed.second_us);
            self.make_room(number, most_ready.saturating_mul(4));
            self.wake_if_awake(number);
        }
        self.at(self.now_us + ENCODE_EVERY_US, What::Encode(errand));
    }

    /// Every host drops the packets that its node has no use for.
    pub(crate) fn drop_unneeded(&mut self) {
        for host in self.hosts.iter_mut().filter(|host| host.up) {
            if let Some(mut needed) = host.engine.node().needed_encodings() {
                needed.extend(host.engine.node().removed_encodings());
                host.shelf.retain(|track| needed.contains(&track));
            }
        }
    }

    fn list_songs(&mut self, number: usize, count: usize) {
        let host = &mut self.hosts[number];
        let (engine, source) = (&mut host.engine, &mut host.source);
        if source.is_away {
            return;
        }
        let count = count.min(source.unlisted.len());
        for song in source.unlisted.drain(..count) {
            engine.add_song(&song);
        }
        engine.set_listing(!source.unlisted.is_empty());
        let me = engine.node().config().node;
        let missing = engine.node().plan().queue().missing();
        let back = missing.filter(|entry| entry.owner == me);
        for id in back.map(|entry| entry.id).collect::<Vec<_>>() {
            engine.set_song_missing(id, false);
        }
    }

    fn begin_next(&mut self, number: usize, most_ready: u64) {
        while self.hosts[number].source.growing.is_none() {
            let host = &mut self.hosts[number];
            let job = [false, true].into_iter().find_map(|fallback| {
                let job = host
                    .engine
                    .node()
                    .next_to_encode(&host.shelf, fallback, |_| false);
                job.filter(|job| job.ready < most_ready)
            });
            let Some(job) = job else {
                return;
            };
            if host.source.is_away {
                host.engine.set_song_missing(job.entry, true);
                host.source.not_found.push(job.entry);
                continue;
            }
            let files = &host.source.files;
            let frames = *files
                .get(&job.entry)
                .unwrap_or_else(|| &files[&job.entry.before_restore()]);
            let encoding = self.begin(number, job.entry, frames);
            self.hosts[number].source.growing = Some((encoding.unwrap(), frames));
        }
    }

    /// Q5: an encoding id names one run of an encoder, because a second run can give other packets.
    fn begin(&mut self, number: usize, song: EntryId, frames: u64) -> Option<TrackId> {
        let encoding = self.hosts[number].engine.begin_encoding(song, 0)?;
        if self.tracks.insert(name(encoding), frames).is_some() {
            self.violate("Q5", format!("{number} uses an encoding id again"));
        }
        self.count(Counter::Encodings, 1);
        Some(encoding)
    }

    fn grow(&mut self, number: usize, step: u64) {
        let host = &mut self.hosts[number];
        let Some((encoding, frames)) = host.source.growing.take() else {
            return;
        };
        if host.engine.node().ready_to(encoding, &host.shelf).is_none() {
            return host.engine.handle_encoder(encoding, EncoderEvent::Dropped);
        }
        let end = frames.min(host.shelf.end(encoding) + step);
        host.source.growing = (end < frames).then_some((encoding, frames));
        self.store(number, encoding, end, end == frames);
    }

    fn make_room(&mut self, number: usize, most_held: u64) {
        let host = &self.hosts[number];
        let dispensable = host.engine.node().dispensable(|_| !host.source.is_away);
        if let Some(encoding) = dispensable
            .first()
            .filter(|_| host.shelf.frames() > most_held)
        {
            self.drop_encoding(number, *encoding);
        }
    }

    fn drop_encoding(&mut self, number: usize, encoding: TrackId) {
        let host = &mut self.hosts[number];
        host.shelf.retain(|track| track != encoding);
        host.engine.handle_encoder(encoding, EncoderEvent::Dropped);
    }

    fn store(&mut self, number: usize, encoding: TrackId, end: u64, is_last: bool) {
        let host = &mut self.hosts[number];
        for k in host.shelf.end(encoding)..end {
            host.shelf.insert(encoding, k, &payload(encoding, k));
        }
        host.engine.handle_packets();
        if is_last {
            host.engine.handle_encoder(encoding, finished(end));
        }
    }

    fn schedule_stream(&mut self, errand: Errand, feed: &Feed, songs: Vec<NewSong>) {
        let mut at = self.now_us + 5_000;
        for (n, (song, &frames)) in songs.into_iter().zip(&feed.tracks).enumerate() {
            if n + 1 == feed.tracks.len() {
                at += feed.gap_us;
            }
            let id = song.id;
            self.at(at, What::Streamed(errand, Streamed::Song(song)));
            let (mut done, mut step, mut takes_us) = (0, 50, feed.second_us);
            while done < frames {
                done = (done + step).min(frames);
                self.at(at, What::Streamed(errand, Streamed::Frames(id, done)));
                at += takes_us;
                if let Some((_, stall_us, then_us)) =
                    feed.stall.filter(|(frame, ..)| *frame == done)
                {
                    at += stall_us;
                    step = 20;
                    takes_us = then_us;
                }
            }
        }
        self.at(at, What::Streamed(errand, Streamed::End));
    }

    /// More of a host's stream has arrived.
    pub(crate) fn stream(&mut self, errand: Errand, streamed: &Streamed) {
        if !self.is_same_process(errand) {
            return;
        }
        let number = errand.host;
        let host = &mut self.hosts[number];
        match streamed {
            Streamed::Song(song) => {
                host.engine.add_song(song);
                let frames = host.source.files[&song.id];
                let encoding = self.begin(number, song.id, frames);
                let streamed = &mut self.hosts[number].source.streamed;
                return streamed.extend(encoding.map(|encoding| (song.id, encoding)));
            }
            Streamed::Frames(song, end) => {
                let is_last = host.source.files[song] == *end;
                if let Some(encoding) = host.source.streamed.get(song).copied() {
                    self.store(number, encoding, *end, is_last);
                }
            }
            Streamed::End => host.engine.set_listing(false),
        }
        self.wake_if_awake(number);
    }
}

/// A piece of a stream.
#[derive(Clone, Debug)]
pub(crate) enum Streamed {
    Song(NewSong),
    /// The song has this many frames now.
    Frames(EntryId, u64),
    End,
}

/// The end of an encoding with this many frames.
pub(crate) fn finished(frames: u64) -> EncoderEvent {
    let hash = [1; 32];
    EncoderEvent::Finished(Finished { frames, hash })
}
