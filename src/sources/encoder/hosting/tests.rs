//! A relaying encoder and a host, joined without a network.

// The test kit is built only for Unix.
#![cfg(unix)]

use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::*;
use crate::base::storage::folder::tests::Scratch;
use crate::sources::encoder::Encoded;
use crate::sources::item::{Find, Host, Located, Lookup, Part};
use lanradio_media::picture::Picture;
use lanradio_wire::TrackId;

/// A computer whose songs 0 and 1 are the tracks of one file's cue sheet. It loses every response once.
#[derive(Clone)]
struct Attic {
    hosted: Hosted,
    file: PathBuf,
    /// It fails after this many requests.
    requests_left: Arc<AtomicUsize>,
}

/// A song of the attic, as the attic itself or another computer finds it.
struct AtticSong {
    attic: Attic,
    song: SongId,
    is_local: bool,
}

impl Attic {
    fn new(folder: &Scratch, requests: usize) -> Attic {
        let file = folder.0.join("album.wav");
        std::fs::create_dir_all(&folder.0).unwrap();
        let sound = testkit::sound::tone(8_000, 440.0);
        std::fs::write(&file, testkit::sound::wav(44_100, &sound, &[])).unwrap();
        Attic {
            hosted: Hosted::default(),
            file,
            requests_left: Arc::new(requests.into()),
        }
    }

    fn item(&self, song: u64, is_local: bool) -> Item {
        Item {
            lookup: Some(Lookup::new(AtticSong {
                attic: self.clone(),
                song: SongId(song),
                is_local,
            })),
            is_in_album: true,
            ..Item::default()
        }
    }

    fn respond(&self, encoder: u64, body: &[u8]) -> io::Result<Vec<u8>> {
        let attic = self.clone();
        let item_of = move |song: SongId| Some(attic.item(song.0, true));
        self.hosted.respond(encoder, body, item_of)
    }
}

impl Host for Attic {
    fn file_of(&mut self, song: SongId) -> Option<SongId> {
        (song.0 < 2).then_some(song)
    }

    fn request(&mut self, encoder: u64, body: &[u8]) -> io::Result<Vec<u8>> {
        if self.requests_left.fetch_sub(1, Ordering::Relaxed) == 0 {
            return Err(io::Error::other("gone"));
        }
        self.respond(encoder, body)?;
        self.respond(encoder, body)
    }

    fn notify(&mut self, encoder: u64, body: Vec<u8>) {
        let _ = self.respond(encoder, &body);
    }

    fn another(&self) -> Box<dyn Host> {
        Box::new(self.clone())
    }
}

impl std::fmt::Debug for AtticSong {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.song.fmt(out)
    }
}

impl Find for AtticSong {
    fn song(&self) -> SongId {
        self.song
    }

    fn find(&self) -> io::Result<Located> {
        if !self.is_local {
            return Ok(Located::Remote(self.attic.another(), self.song));
        }
        let cut = Duration::from_millis(7_507);
        let part = Part {
            start: cut * self.song.0 as u32,
            end: (self.song.0 == 0).then_some(cut),
            album: None,
        };
        Ok(Located::File(Item {
            part: Some(part.into()),
            ..self.attic.file.clone().into()
        }))
    }

    fn artwork(&self) -> Option<Picture> {
        Picture::of(b"\xFF\xD8\xFF")
    }

    fn album(&self) -> Option<String> {
        Some("Album".into())
    }
}

/// All messages of an encoder that begins with `first`, and is given these answers.
fn messages(first: Item, answers: Vec<Next>) -> Vec<String> {
    let encoding = Encoding {
        config: EncoderConfig {
            bitrate_kbps: 64,
            complexity: 0,
        },
        levels: true,
        has_fallback: false,
    };
    let encoder = Encoder::start(TrackId([0; 16]), first, encoding).unwrap();
    let mut answers = answers.into_iter();
    let messages = encoder.encoded().iter().inspect(|message| {
        if matches!(message, Encoded::Read) {
            encoder.resume(answers.next().unwrap_or(Next::End));
        }
    });
    let messages = messages.filter(|message| !matches!(message, Encoded::Waiting));
    messages.map(|message| format!("{message:?}")).collect()
}

#[test]
#[ignore = "slow"]
fn seek_joint_lap_level_and_artwork_are_the_same_as_on_the_files_computer() {
    let folder = Scratch::new("hosted-same");
    let attic = Attic::new(&folder, usize::MAX);
    let [local, remote] = [true, false].map(|is_local| {
        let sought = Item {
            first_frame: 300,
            ..attic.item(0, is_local)
        };
        let gliding = Item {
            opening_gain_cdb: Some(-1_200),
            ..attic.item(1, is_local)
        };
        let answers = vec![
            Next::File(TrackId([1; 16]), gliding),
            Next::Lap(TrackId([0; 16]), attic.item(0, is_local)),
        ];
        messages(sought, answers)
    });
    for kind in [
        "Track {",
        "Apart(",
        "Lap(",
        "Levelled(Gains { first_cdb: -1200",
    ] {
        assert!(local.iter().any(|one| one.starts_with(kind)), "{kind}");
    }
    assert!(local == remote);
    testkit::wait_until("the encoder to close", || {
        attic.hosted.encoders().is_empty()
    });
}

#[test]
#[ignore = "slow"]
fn song_on_another_computer_is_declined_after_the_track_has_ended() {
    let folder = Scratch::new("hosted-declined");
    let attic = Attic::new(&folder, usize::MAX);
    for is_local in [true, false] {
        let elsewhere = Next::File(TrackId([2; 16]), attic.item(2, false));
        let messages = messages(attic.item(1, is_local), vec![elsewhere]);
        assert_eq!(messages[messages.len() - 2..], ["TrackEnd", "Declined"]);
    }
}

#[test]
#[ignore = "slow"]
fn song_whose_host_fails_is_never_finished() {
    let folder = Scratch::new("hosted-fails");
    let never = messages(Attic::new(&folder, 0).item(0, false), Vec::new());
    assert!(never.len() == 1 && never[0].starts_with("Lost("));

    let attic = Attic::new(&folder, usize::MAX);
    let encoder = Encoder::start(TrackId([0; 16]), attic.item(0, false), Encoding::default());
    let encoder = encoder.unwrap();
    let mut messages = encoder.encoded().iter();
    messages.find(|one| matches!(one, Encoded::Read));
    attic.requests_left.store(0, Ordering::Relaxed);
    encoder.resume(Next::End);
    assert!(matches!(messages.next(), Some(Encoded::Interrupted)));
}

#[test]
fn garbage_and_orders_for_an_unknown_encoder_are_refused() {
    let more = Request {
        number: 2,
        order: Order::More,
    };
    let hosted = Hosted::default();
    for body in [vec![], vec![1, 99], postcard::to_vec(&more).unwrap()] {
        assert!(hosted.respond(1, &body, |_| None).is_err());
    }
    assert!(hosted.encoders().is_empty());
}
