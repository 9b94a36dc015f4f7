//! Other players find our station by its session description, and play it.

use std::fs;

use nix::sys::signal::Signal;
use testkit::{Host, Lan, Process, alignment, music, require, wait_until};

use super::tools;
use crate::network::common::BUFFER;

/// The settings for a player that cannot read a description: address, port, payload type, encoding, clock rate.
fn parse(sdp: &str) -> [String; 5] {
    let line = |start: &str| {
        let line = sdp.lines().find_map(|line| line.strip_prefix(start));
        line.unwrap_or_else(|| panic!("no {start} in {sdp}"))
    };
    let address = line("c=IN IP4 ").split('/').next().unwrap();
    let mut media = line("m=audio ").split_whitespace();
    let (port, payload) = (media.next().unwrap(), media.nth(1).unwrap());
    let mut format = line(&format!("a=rtpmap:{payload} ")).split('/');
    let (encoding, rate) = (format.next().unwrap(), format.next().unwrap());
    [address, port, payload, encoding, rate].map(str::to_owned)
}

/// Programs that record the station into `NAME.pcm`: name, program, arguments (separated by blanks).
fn recorders(lan: &Lan, sdp: &str) -> Vec<(&'static str, &'static str, String)> {
    let file = |name: &str| lan.path(&format!("{name}.pcm"));
    let description = lan.path("station.sdp");
    let protocols = "-protocol_whitelist file,udp,rtp";
    let [address, port, payload, encoding, rate] = parse(sdp);
    // The caps must be one argument, and GStreamer expects the encoding in upper case.
    let source = format!(
        "udpsrc address={address} port={port} multicast-iface=lan0 retrieve-sender-address=false \
         caps=application/x-rtp,media=audio,encoding-name={},clock-rate={rate},payload={payload}",
        encoding.to_uppercase()
    );
    let sink = |name: &str| {
        let raw = "audio/x-raw,format=S16LE,rate=48000,channels=2";
        let to = file(name);
        format!("rtpopusdepay ! opusdec ! audioconvert ! {raw} ! filesink location={to}")
    };
    let (plain, bin) = (sink("jitterbuffer"), sink("rtpbin"));
    let whitelist = "--demuxer-lavf-o=protocol_whitelist=[file,udp,rtp]";
    let format = "--audio-format=s16 --audio-samplerate=48000 --ao=pcm --ao-pcm-waveheader=no";
    vec![
        (
            "ffmpeg",
            "ffmpeg",
            format!(
                "-nostdin -v error {protocols} -i {description} -ar 48000 -ac 2 -f s16le {}",
                file("ffmpeg")
            ),
        ),
        (
            "jitterbuffer",
            "gst-launch-1.0",
            format!("-q {source} ! rtpjitterbuffer latency=1000 ! {plain}"),
        ),
        (
            "rtpbin",
            "gst-launch-1.0",
            format!("-q rtpbin name=bin latency=1000 {source} ! bin.recv_rtp_sink_0 bin. ! {bin}"),
        ),
        // SDL's disk driver writes to a file at the pace of a real device.
        (
            "ffplay",
            "env",
            format!(
                "SDL_AUDIODRIVER=disk SDL_DISKAUDIOFILE={} ffplay -v error -nodisp {protocols} {description}",
                file("ffplay")
            ),
        ),
        (
            "mpv",
            "mpv",
            format!(
                "--no-config --no-video {format} --ao-pcm-file={} {whitelist} {description}",
                file("mpv")
            ),
        ),
    ]
}

#[test]
fn other_players_play_a_station_with_a_passphrase_through_a_takeover() {
    let lan = Lan::new(8);
    // A takeover sends each frame once if no node is delayed by 2 ms, which the simulator checks (L8). A busy machine stalls nodes for
    // longer, and ffmpeg plays a repeated frame twice. The same test runs without this filter on a quiet machine, in `figures`.
    lan.hosts[1..=5].iter().for_each(drop_repeated_frames);
    play_to_others(&lan, 4);
}

/// Drops each incoming media packet whose RTP sequence number has been seen before.
///
/// The limit is atomic. A lookup followed by an insertion would pass two copies that arrive at once on two cores.
fn drop_repeated_frames(host: &Host) {
    host.nft(
        "table ip once {
            set seen { typeof @th,80,16; flags dynamic; size 65536; }
            chain input {
                type filter hook input priority 0
                udp dport 5004 add @seen { @th,80,16 limit rate over 1/day burst 1 packets } drop
            }
        }",
    );
}

/// Records a station that has a passphrase with a player on each of hosts 1 to 5, until `seconds` after a takeover. Hosts 6 and 7 are
/// standbys.
pub(super) fn play_to_others(lan: &Lan, seconds: u64) {
    tools::require_gstreamer();
    require("ffplay");
    require("mpv");
    lan.lock();
    let heirs = [6, 7].map(|host| lan.listen(host, &format!("heir{host}"), &[]));
    let music = music::piece(48_000, 2, seconds as f64 + 40.0);
    music.save(&lan.dir.join("song.wav"), &[]);
    let sender = lan.start(0, "sender", &["send", BUFFER, &lan.path("song.wav")]);
    sender.wait_event("track");
    wait_until("whole copies", || heirs.iter().all(Process::has_copy));
    let asked = lan.run(1, "sdp").exits(0);
    fs::write(lan.dir.join("station.sdp"), &asked.stdout).unwrap();

    let recorders = recorders(lan, &String::from_utf8(asked.stdout).unwrap());
    let start = |(at, (name, program, arguments)): (usize, &(&str, &str, String))| {
        tools::start(lan, at + 1, name, program, arguments)
    };
    let running: Vec<_> = recorders.iter().enumerate().map(start).collect();
    let recording = |name: &str| lan.dir.join(format!("{name}.pcm"));
    for (name, ..) in &recorders {
        tools::await_sound(&recording(name), 2);
    }
    sender.signal(Signal::SIGKILL);
    let has_taken_over = |heir: &Process| !heir.events_named("took_over").is_empty();
    wait_until("a successor", || heirs.iter().any(has_taken_over));
    let recorded_s = |(name, ..): &(&str, _, _)| tools::recorded_s(&recording(name));
    let before_s: Vec<_> = recorders.iter().map(recorded_s).collect();
    for ((name, ..), before_s) in recorders.iter().zip(before_s) {
        tools::await_sound(&recording(name), before_s + seconds);
    }
    running.iter().for_each(Process::kill);
    for (name, ..) in &recorders {
        let heard = tools::raw_stereo(&recording(name));
        alignment::assert_whole(&music.channels, &heard, seconds as f64 - 1.5, name);
    }
}
