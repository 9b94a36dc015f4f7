//! A program written for release 0.1.0. It must compile unchanged, send a song and hear it.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use lanradio::app::console::{Console, Status};
use lanradio::app::listen::{self, ListenConfig};
use lanradio::app::output::OutputConfig;
use lanradio::app::send::{self, SendConfig};
use lanradio::app::session::CommonConfig;
use lanradio::media::library::Library;
use lanradio::media::opus::{Decoder, EncoderConfig, FRAME_VALUES};
use lanradio::media::source::{Source, Tags};
use lanradio::media::track_encoder::TrackEncoder;
use lanradio::playout::player::BufferChoice;
use lanradio::time::Instant;
use lanradio::wire::control::Message;
use lanradio::wire::election::{
    TakeoverReadiness as Standing, VoteRequest as Ask, VoteResponse as Reply,
};
use lanradio::wire::ids::{Numbering, ShortTerm};
use lanradio::wire::media::{Flags, MediaPacket};
use lanradio::wire::{FrameIndex, PlanDigest, Slot, StationId, TrackId};

/// A console that prints nothing.
struct Silent;

impl Console for Silent {
    fn note(&mut self, _: &str) {}
    fn detail(&mut self, _: &str) {}
    fn warn(&mut self, _: &str) {}
    fn status(&mut self, _: &Status<'_>) {}
    fn finish(&mut self) {}
}

fn folder() -> PathBuf {
    let folder = std::env::temp_dir().join(format!("lanradio-api-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("a folder");
    folder
}

/// Writes a tone of 440 Hz as a WAV file.
fn write_tone(path: &Path, seconds: u32) {
    let samples = 48_000 * seconds;
    let mut bytes = b"RIFF".to_vec();
    bytes.extend((36 + 2 * samples).to_le_bytes());
    bytes.extend(b"WAVEfmt \x10\0\0\0\x01\0\x01\0");
    bytes.extend(48_000u32.to_le_bytes());
    bytes.extend(96_000u32.to_le_bytes());
    bytes.extend(b"\x02\0\x10\0data");
    bytes.extend((2 * samples).to_le_bytes());
    for k in 0..samples {
        let sine = (f64::from(k) * 440.0 / 48_000.0 * std::f64::consts::TAU).sin();
        bytes.extend(((sine * 12_000.0) as i16).to_le_bytes());
    }
    std::fs::write(path, bytes).expect("a file");
}

fn common(group: SocketAddr) -> CommonConfig {
    CommonConfig {
        group,
        interface: Some("lo".into()),
        ttl: 1,
        name: None,
        events: None,
        http: None,
        quorum: None,
    }
}

#[test]
fn a_song_becomes_packets_and_packets_become_sound() {
    let song = folder().join("packets.wav");
    write_tone(&song, 1);
    let source = Source::open(&song).expect("a song");
    let untitled = Tags {
        title: None,
        artist: None,
    };
    assert_eq!(source.tags(), &untitled);
    let mut encoder = TrackEncoder::new(source, EncoderConfig::default()).expect("an encoder");
    let mut decoder = Decoder::new().expect("a decoder");
    let numbering = Numbering::of(StationId(7));
    let term = ShortTerm {
        counter: 1,
        leader: 5,
    };
    let (mut frames, mut loudest) = (0, 0.0f32);
    while let Some(payload) = encoder.next_packet().expect("a packet") {
        let identity = (term, PlanDigest(9), Flags::default());
        let (index, slot) = (FrameIndex(frames), Slot(frames));
        let packet = MediaPacket::place(&numbering, index, slot, frames == 0, identity, payload);
        let bytes = packet.to_bytes();
        let heard = MediaPacket::parse(&bytes).expect("our own packet");
        assert_eq!(heard, packet);
        let mut block = [0.0; FRAME_VALUES];
        decoder.decode(heard.payload, &mut block).expect("sound");
        loudest = block.iter().fold(loudest, |most, x| most.max(x.abs()));
        frames += 1;
    }
    assert!((50..=51).contains(&frames) && loudest > 0.3);
    let (earlier, later) = (Instant::from_micros(5), Instant::from_micros(20_005));
    assert_eq!(later.since(earlier), Duration::from_millis(20));
}

// The names of 0.1.0 must still compile.
const _: fn(Ask) -> Message = Message::Ask;
const _: fn(Reply) -> Message = Message::Reply;
const _: fn() -> Standing = Standing::default;

#[test]
fn a_library_fills_its_newest_track_and_makes_room_by_what_was_played() {
    let mut library = Library::new(100_000);
    let [first, second] = [TrackId([9; 16]), TrackId([1; 16])];
    for id in [first, second] {
        library.begin(id);
        (1..=200).for_each(|frames| assert_eq!(library.push(&[7; 300]), Some((id, frames))));
        assert_eq!(
            library.finish().map(|(id, frames, _)| (id, frames)),
            Some((id, 200))
        );
    }
    assert!(!library.has_room(None) && !library.has_room(Some((first, 0))));
    assert!(!library.dropped_any());
    assert!(library.has_room(Some((second, 0))) && library.dropped_any());
    assert_eq!([first, second].map(|id| library.held(id)), [0, 200]);
}

#[expect(clippy::disallowed_methods, reason = "a program of its own")]
#[test]
#[ignore = "slow"]
fn the_commands_run_with_their_configs() {
    let (song, heard) = (folder().join("song.wav"), folder().join("heard.wav"));
    write_tone(&song, 2);
    let port = 20_000 + 2 * (std::process::id() % 10_000) as u16;
    let group = SocketAddr::from(([239, 255, 6, 19], port));
    let listener = ListenConfig {
        common: common(group),
        output: OutputConfig::File(heard.clone()),
        volume: 100,
        once: true,
        timeout: Some(Duration::from_secs(60)),
        buffer: BufferChoice::Station,
        delay_us: 0,
        standby: true,
        priority: 0,
        cache_bytes: 64 << 20,
    };
    let listening = std::thread::spawn(move || listen::run(&listener, &mut Silent));
    let sender = SendConfig {
        common: common(group),
        files: vec![song],
        looped: false,
        encoder: EncoderConfig::default(),
        buffer: Duration::from_millis(500),
        listens: false,
    };
    send::run(&sender, &mut Silent).expect("a good end");
    listening.join().expect("no panic").expect("a good end");
    let bytes = std::fs::metadata(heard).expect("a recording").len();
    assert!((370_000..400_000).contains(&bytes), "{bytes} bytes");
}
