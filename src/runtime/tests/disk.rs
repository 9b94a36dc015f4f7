//! Files and encoders in memory.
//!
//! A song has only a length. Its packets name the song and the frame, so a test can tell exactly what was heard. Any URL is a radio stream,
//! whose frames are numbered by the clock.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use crossbeam_channel::{Receiver, Sender, TryRecvError, TrySendError, bounded, unbounded};

use crate::base::address::address_of;
use crate::base::error::AppError;
use crate::features::station::request::SILENT_PACKET;
use crate::sources::encoder::{Encoded, Encoder, Encoding, Next};
use crate::sources::item::Item;
use crate::sources::song_list::{Found, Song, Songs};
use crate::sources::voice::Voice;
use crate::sources::workers::Workers;
use lanradio_core::station::queue::{EntryId, Gains, Label, SourceId};
use lanradio_wire::TrackId;
use lanradio_wire::time::Instant;

/// The first byte of an Opus packet with 20 ms of stereo.
const OPUS_20_MS: u8 = 0xfc;

/// The length of a radio.
const ENDLESS: u64 = u64::MAX;
/// A radio server begins with this many frames that it has already broadcast.
pub(super) const BURST: u64 = 200;
/// The one radio that does not answer.
pub(super) const DEAD_RADIO: &str = "http://radio.example.com/gone";

/// A frame of a song.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Frame {
    pub(super) song: String,
    pub(super) number: u64,
}

impl Frame {
    pub(super) fn parse(packet: &[u8]) -> Option<Frame> {
        let text = std::str::from_utf8(packet.strip_prefix(&[OPUS_20_MS])?).ok()?;
        let (song, number) = text.split_once('#')?;
        Some(Frame {
            song: song.into(),
            number: number.trim_end().parse().ok()?,
        })
    }
}

/// The files that all computers of a test see. Clones share them.
#[derive(Clone, Default)]
pub(super) struct Disk(Rc<RefCell<State>>);

#[derive(Default)]
struct State {
    files: Files,
    encoders: Vec<FakeEncoder>,
    ids: u128,
}

#[derive(Default)]
struct Files {
    own_gains_cdb: BTreeMap<String, i16>,
    /// The title of each song, and its length in frames.
    songs: BTreeMap<PathBuf, (String, u64)>,
    is_away: bool,
    /// The folder whose share hangs.
    hanging: Option<PathBuf>,
    /// The encoders produce nothing.
    is_stalled: bool,
    /// For some titles, the frame from which the song is silent.
    silent_until: BTreeMap<String, u64>,
    silent_from: BTreeMap<String, u64>,
    /// Shorter packets are padded to this size.
    packet_bytes: usize,
    /// The number of the frame that every radio is about to broadcast.
    broadcast: u64,
    /// For each title, the settings of its latest encoder and the number of frames that all of its encoders have produced.
    encoded: BTreeMap<String, (Encoding, u64)>,
}

impl Files {
    fn open(&self, file: &Path) -> Option<(String, u64)> {
        if let Some(address) = address_of(file) {
            return Some((address.into(), 0));
        }
        let is_readable = !self.is_away && !self.hangs(file);
        self.songs.get(file).filter(|_| is_readable).cloned()
    }

    fn hangs(&self, file: &Path) -> bool {
        self.hanging
            .as_ref()
            .is_some_and(|folder| file.starts_with(folder))
    }
}

struct FakeEncoder {
    to: Sender<Encoded>,
    next: Receiver<Next>,
    waiting: VecDeque<Encoded>,
    /// The song, its next frame and its length.
    reading: Option<(String, u64, u64)>,
    file: PathBuf,
    has_open_track: bool,
    gains: Option<Gains>,
    encoding: Encoding,
}

impl Disk {
    /// Makes the encoders report a song's gain, which is this when it plays alone, and 0 in its album.
    pub(super) fn set_own_gain(&self, song: &str, gain_cdb: i16) {
        self.0
            .borrow_mut()
            .files
            .own_gains_cdb
            .insert(song.into(), gain_cdb);
    }

    pub(super) fn put(&self, name: &str, seconds: u64) {
        self.put_at(name.as_ref(), name, Some(seconds));
    }

    /// Makes a song silent from this second on.
    pub(super) fn silence_from(&self, title: &str, second: u64) {
        let files = &mut self.0.borrow_mut().files;
        files.silent_from.insert(title.into(), second * 50);
    }

    /// Makes the first seconds of a song silent.
    pub(super) fn silence_until(&self, title: &str, second: u64) {
        let files = &mut self.0.borrow_mut().files;
        files.silent_until.insert(title.into(), second * 50);
    }

    pub(super) fn delete(&self, name: &str) {
        self.put_at(name.as_ref(), name, None);
    }

    pub(super) fn put_at(&self, path: &Path, title: &str, seconds: Option<u64>) {
        let songs = &mut self.0.borrow_mut().files.songs;
        songs.remove(path);
        songs.extend(seconds.map(|seconds| (path.into(), (title.into(), seconds * 50))));
    }

    /// Unplugs the disk, or plugs it in again. Files that are open stay readable.
    pub(super) fn set_away(&self, is_away: bool) {
        self.0.borrow_mut().files.is_away = is_away;
    }

    /// Makes the share with this folder hang, or none. Its files fail as they do once the timeout has passed, also those that are open.
    pub(super) fn set_hanging(&self, folder: Option<&str>) {
        self.0.borrow_mut().files.hanging = folder.map(PathBuf::from);
    }

    /// Holds up all encoders, as an overloaded computer does, or lets them continue.
    pub(super) fn set_stalled(&self, is_stalled: bool) {
        self.0.borrow_mut().files.is_stalled = is_stalled;
    }

    /// Ends all encoders, as a restart of the computer that hosts them does.
    pub(super) fn interrupt(&self) {
        for encoder in &mut self.0.borrow_mut().encoders {
            encoder.waiting = [Encoded::Interrupted].into();
        }
    }

    /// Pads the packets of all songs, so that they load a link as real ones do.
    pub(super) fn set_packet_bytes(&self, bytes: usize) {
        self.0.borrow_mut().files.packet_bytes = bytes;
    }

    pub(super) fn encoding_of(&self, title: &str) -> Encoding {
        self.0.borrow().files.encoded[title].0
    }

    pub(super) fn frames_encoded(&self, title: &str) -> u64 {
        self.0.borrow().files.encoded[title].1
    }

    /// The number of the frame that every radio is about to broadcast.
    pub(super) fn broadcast(&self) -> u64 {
        self.0.borrow().files.broadcast
    }

    /// How many encoders are running.
    pub(super) fn encoders(&self) -> usize {
        self.0.borrow().encoders.len()
    }

    /// Lets every encoder run until it blocks.
    pub(super) fn work(&self, now: Instant) {
        let State {
            files, encoders, ..
        } = &mut *self.0.borrow_mut();
        files.broadcast = BURST + now.since(Instant::default()).as_millis() as u64 / 20;
        encoders.retain_mut(|encoder| files.is_stalled || encoder.work(files));
    }
}

impl Workers for Disk {
    fn scan(&self, songs: Songs) -> Result<Receiver<Found>, AppError> {
        let state = &mut *self.0.borrow_mut();
        let (to, found) = unbounded();
        let fallback = songs.fallback.into_iter().map(|item| (item, true));
        for (item, is_fallback) in songs
            .files
            .into_iter()
            .map(|item| (item, false))
            .chain(fallback)
        {
            let file = &item.path;
            state.ids += 1;
            let name = songs
                .name
                .clone()
                .unwrap_or_else(|| file.display().to_string());
            let hash = u64::from_be_bytes(
                *blake3::hash(name.as_bytes())
                    .as_bytes()
                    .first_chunk()
                    .unwrap(),
            );
            // A mark may overwrite the second half of an upload's id.
            let first_half = songs.name.as_ref().map_or(0, |_| u128::from(hash) << 64);
            let song = match state.files.open(file) {
                None => Found::Nothing(format!("{name}: no such file")),
                Some((title, expected_frames)) => Found::Song(Song {
                    id: EntryId((first_half | state.ids).to_be_bytes()),
                    item,
                    source: (!songs.is_new).then_some(SourceId::new(hash, expected_frames)),
                    label: Label {
                        expected_frames,
                        ..Label::new(&title, "")
                    },
                    is_fallback,
                    missing: None,
                }),
            };
            to.send(song).unwrap();
        }
        Ok(found)
    }

    fn encode(&self, track: TrackId, item: Item, encoding: Encoding) -> Result<Encoder, AppError> {
        let state = &mut *self.0.borrow_mut();
        let (to, encoded) = bounded(1_000);
        let (answers, next) = bounded(1);
        let mut encoder = FakeEncoder {
            to,
            next,
            waiting: VecDeque::new(),
            reading: None,
            file: PathBuf::new(),
            has_open_track: false,
            gains: None,
            encoding,
        };
        encoder.open(track, &item, &mut state.files);
        state.encoders.push(encoder);
        Ok(Encoder::from_channels(encoded, answers))
    }

    fn encode_voice(
        &self,
        file: PathBuf,
        name: String,
        _: bool,
        _: Encoding,
    ) -> Result<Voice, AppError> {
        let (to, packets) = bounded(1);
        let voice = self
            .0
            .borrow()
            .files
            .open(&file)
            .map(|(_, frames)| vec![SILENT_PACKET.to_vec(); frames as usize]);
        to.send(voice.ok_or(format!("{name}: no such file")))
            .unwrap();
        Ok(Voice::recording(packets))
    }

    fn probe(&self, files: Vec<(EntryId, Item)>) -> Result<Receiver<EntryId>, AppError> {
        let (to, back) = unbounded();
        for (song, _) in files
            .iter()
            .filter(|(_, item)| self.0.borrow().files.open(&item.path).is_some())
        {
            to.send(*song).unwrap();
        }
        Ok(back)
    }

    fn hangs(&self, file: &Path) -> bool {
        self.0.borrow().files.hangs(file)
    }
}

impl FakeEncoder {
    fn open(&mut self, id: TrackId, item: &Item, files: &mut Files) {
        let file = &*item.path;
        if file == Path::new(DEAD_RADIO) {
            let text = format!("{DEAD_RADIO}: not found");
            let skipped = true;
            return self
                .waiting
                .extend([Encoded::Problem { text, skipped }, Encoded::End]);
        }
        let Some((title, frames)) = files.open(file) else {
            return self.waiting.extend([
                Encoded::Unopened(format!("{}: no such file", file.display())),
                Encoded::Read,
            ]);
        };
        self.close();
        self.file = file.into();
        self.gains = files.own_gains_cdb.get(&title).map(|own_cdb| {
            let last_cdb = if item.is_in_album { 0 } else { *own_cdb };
            let first_cdb = item.opening_gain_cdb.unwrap_or(last_cdb);
            Gains {
                first_cdb,
                last_cdb,
            }
        });
        files.encoded.entry(title.clone()).or_default().0 = self.encoding;
        let (first, frames) = match address_of(file) {
            Some(_) => (files.broadcast.saturating_sub(BURST), ENDLESS),
            None => (item.first_frame, frames),
        };
        self.waiting
            .extend((frames == ENDLESS).then_some(Encoded::Endless));
        self.reading = Some((title.clone(), first, frames));
        // A real encoder reports a track with its first packet.
        if frames > 0 {
            self.has_open_track = true;
            let (artist, album) = Default::default();
            self.waiting.push_back(Encoded::Track {
                id,
                title,
                artist,
                album,
                artwork: None,
            });
        }
    }

    fn close(&mut self) {
        if std::mem::take(&mut self.has_open_track) {
            self.waiting.push_back(Encoded::TrackEnd);
        }
    }

    /// Returns `false` once the encoder has ended or is not wanted any more.
    fn work(&mut self, files: &mut Files) -> bool {
        loop {
            if let Some(encoded) = self.waiting.pop_front() {
                let is_last = matches!(encoded, Encoded::End | Encoded::Interrupted);
                match self.to.try_send(encoded) {
                    Ok(()) if !is_last => continue,
                    Err(TrySendError::Full(encoded)) => self.waiting.push_front(encoded),
                    _ => return false,
                }
                return true;
            }
            if matches!(self.reading, Some((_, number, ENDLESS)) if number >= files.broadcast) {
                return !matches!(self.next.try_recv(), Err(TryRecvError::Disconnected));
            }
            match self.reading.take() {
                Some((song, ..)) if files.hangs(&self.file) => {
                    let why = format!("{song}: its share does not respond");
                    self.waiting.extend([Encoded::Lost(why), Encoded::Read]);
                }
                Some((song, number, frames)) if number < frames => {
                    let mut packet =
                        [&[OPUS_20_MS], format!("{song}#{number}").as_bytes()].concat();
                    if files
                        .silent_from
                        .get(&song)
                        .is_some_and(|from| number >= *from)
                        || files.silent_until.get(&song) > Some(&number)
                    {
                        packet = SILENT_PACKET.to_vec();
                    }
                    packet.resize(packet.len().max(files.packet_bytes), b' ');
                    self.waiting.push_back(Encoded::Packet(packet.into()));
                    files.encoded.get_mut(&song).unwrap().1 += 1;
                    self.reading = Some((song, number + 1, frames));
                }
                Some(_) => {
                    let levelled = self.gains.map(|gains| Encoded::Levelled(gains, None));
                    self.waiting
                        .extend(levelled.into_iter().chain([Encoded::Read]));
                }
                None => match self.next.try_recv() {
                    Ok(Next::File(track, item)) => self.open(track, &item, files),
                    Ok(Next::Lap(..) | Next::End) => {
                        self.close();
                        self.waiting.push_back(Encoded::End);
                    }
                    Err(error) => return error.is_empty(),
                },
            }
        }
    }
}
