//! Long files state their length, start at once, and take no more memory than documented.

use std::fs;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::path::{Path, PathBuf};
use std::time::Duration;

use lanradio::media::source::Source;
use socket2::{Domain, Socket, Type};
use testkit::{Process, Studio, TIMEOUT};

use crate::decoded::each;
use crate::ffmpeg;
use crate::music::STEREO;

/// File names, and ffmpeg's options for them.
const FORMATS: [(&str, &[&str]); 5] = [
    ("long.mp3", &["-b:a", "128k"]),
    ("long-no-header.mp3", &["-q:a", "4"]),
    ("long.m4a", &["-c:a", "aac"]),
    ("long.opus", &["-c:a", "libopus"]),
    ("long.mkv", &["-c:a", "libvorbis"]),
];

#[test]
#[ignore = "slow"]
fn long_files_state_their_length_and_start() {
    start_each_format(8.0, 8);
}

mod soak {
    use super::*;

    /// The kernel keeps no peak of anonymous memory, so the test samples it.
    const SAMPLE_EVERY: Duration = Duration::from_millis(10);
    /// The limit on the program's code and data in the profile `optimised`, in MiB.
    const MAX_PROGRAM_MIB: f64 = 32.0;

    /// How much of the program is resident depends on the kernel's page cache, so its size is bounded apart from the anonymous memory.
    #[test]
    #[ignore = "run by make soak"]
    fn program_stays_small() {
        let studio = Studio::new();
        let path = repeated(&studio, FORMATS[0], 8.0, 1);
        let (_, sender) = first_packet(&studio, &path);
        let size_mib = sender.program_size_kib() as f64 / 1024.0;
        println!("the program has {size_mib:.1} MiB");
        assert!(
            (1.0..=MAX_PROGRAM_MIB).contains(&size_mib),
            "{size_mib:.1} MiB"
        );
    }

    #[test]
    #[ignore = "run by make soak"]
    fn hour_long_files_state_their_length_and_start() {
        start_each_format(60.0, 60);
    }

    #[test]
    #[ignore = "run by make soak"]
    fn an_hour_takes_the_documented_memory_and_is_decoded_to_its_end() {
        let studio = Studio::new();
        let path = repeated(&studio, ("hour.mp3", &["-b:a", "192k"]), 60.0, 60);
        let (_, sender) = first_packet(&studio, &path);
        // Encoding is finished once the peak has not grown for a minute. Encoding is paced, so the peak grows slowly.
        let (mut peak_mib, mut grown_to_mib, mut still) = (0.0_f64, 0.0, Duration::ZERO);
        while still < Duration::from_secs(60) {
            std::thread::sleep(SAMPLE_EVERY);
            peak_mib = peak_mib.max(sender.anonymous_memory_kib() as f64 / 1024.0);
            still += SAMPLE_EVERY;
            if peak_mib > grown_to_mib + 0.1 {
                grown_to_mib = peak_mib;
                still = Duration::ZERO;
            }
        }
        assert!(
            (50.0..=60.0).contains(&peak_mib),
            "{peak_mib:.1} MiB, not 56 MiB for the music and at most 4 MiB for the rest"
        );
        let mut source = Source::open(&path).unwrap();
        let (mut samples, mut heard) = (Vec::new(), 0);
        while source.read(&mut samples).unwrap() > 0 {
            heard += samples.len() / 2;
            samples.clear();
        }
        assert!(
            (heard as f64 / 48_000.0 - 3_600.0).abs() < 5.0,
            "{heard} samples"
        );
    }
}

mod figures {
    use testkit::figure::{Figure, Goal, Topic};

    use super::*;

    #[test]
    #[ignore = "measured by make figures"]
    fn hour_long_files_start_at_once() {
        let folder = Studio::new();
        let starts_ms = |format| {
            let path = repeated(&folder, format, 60.0, 60);
            let start = |_| first_packet(&Studio::new(), &path).0.as_secs_f64() * 1e3;
            let mut starts: Vec<f64> = (0..7).map(start).collect();
            starts.sort_by(f64::total_cmp);
            fs::remove_file(&path).unwrap();
            starts
        };
        let slowest = FORMATS
            .into_iter()
            .map(starts_ms)
            .max_by(|one, other| one[3].total_cmp(&other[3]));
        Figure {
            topic: Topic::Latency,
            what: "From starting `send` with a one-hour file to its first packet".into(),
            unit: "ms",
            values: slowest.unwrap(),
            compared_with: Vec::new(),
            goal: Some(Goal::AtMost(500.0)),
            method: "Seven starts on the loopback interface with the slowest of MP3 (with and without a header), M4A, Opus and Matroska. 250 ms of it are spent looking for a running station.".into(),
        }
        .record();
    }
}

fn start_each_format(piece_s: f64, pieces: u32) {
    each(&FORMATS, |&(name, options)| {
        let studio = Studio::new();
        let path = repeated(&studio, (name, options), piece_s, pieces);
        first_packet(&studio, &path);
        let stated = Source::open(&path).unwrap().known_samples();
        let share = stated.map(|samples| samples as f64 / 48_000.0 / (piece_s * f64::from(pieces)));
        // Without a header the length is an estimate from the bitrate of the first frames.
        let tolerance = if name.contains("no-header") {
            0.2
        } else {
            0.01
        };
        assert!(
            share.is_none_or(|share| (share - 1.0).abs() < tolerance),
            "{name} states {share:?} of its length"
        );
    });
}

/// Makes a long file quickly: one piece of music is encoded, and its packets are repeated.
pub(crate) fn repeated(
    studio: &Studio,
    (name, options): (&str, &[&str]),
    piece_s: f64,
    pieces: u32,
) -> PathBuf {
    let piece = studio.path(&format!("piece-{name}"));
    ffmpeg::encode(&piece, 48_000, STEREO, piece_s, options).unwrap();
    let path = studio.path(name);
    let repeats = (pieces - 1).to_string();
    let mut arguments = vec![
        "-stream_loop",
        &repeats,
        "-i",
        piece.to_str().unwrap(),
        "-c",
        "copy",
    ];
    if name.contains("no-header") {
        arguments.extend(["-write_xing", "0", "-id3v2_version", "0"]);
    }
    arguments.push(path.to_str().unwrap());
    ffmpeg::try_run(&arguments).unwrap();
    path
}

/// The time from the start of `send` to its first packet, and the sender, which still runs.
fn first_packet(studio: &Studio, file: &Path) -> (Duration, Process) {
    let socket = join_group(SocketAddrV4::new(studio.ip, studio.port));
    socket.set_read_timeout(Some(TIMEOUT)).unwrap();
    let sender = Process::spawn(studio.command([Path::new("send"), file]));
    let heard = socket.recv(&mut [0; 2048]);
    assert!(heard.is_ok(), "nothing was sent: {}", sender.stderr());
    (sender.age(), sender)
}

/// Opens a socket that joins `group` and shares its port with other sockets.
fn join_group(group: SocketAddrV4) -> UdpSocket {
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None).unwrap();
    socket.set_reuse_address(true).unwrap();
    socket.bind(&group.into()).unwrap();
    let socket = UdpSocket::from(socket);
    socket
        .join_multicast_v4(group.ip(), &Ipv4Addr::LOCALHOST)
        .unwrap();
    socket
}
