//! Can the judges be trusted? The harness tested against things whose truth is known without `lanradio`.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, UdpSocket};
use std::process::Command;
use std::time::Duration;

use opus::{Application, Channels, Encoder};

use crate::lan::capture::{Capture, Frame, Packet};
use crate::lan::net::Lan;
use crate::lan::process::{on, wait_until};
use crate::lan::wav::Block;
use crate::lan::{measure, music, reference, wav};

const GROUP: Ipv4Addr = Ipv4Addr::new(239, 255, 77, 77);

fn drain(ear: &UdpSocket) -> usize {
    let mut buffer = [0; 2048];
    std::iter::from_fn(|| ear.recv(&mut buffer).ok()).count()
}

fn send_numbers(from: &UdpSocket, count: u32) {
    send_numbers_to(5004, from, count);
}

fn send_numbers_to(port: u16, from: &UdpSocket, count: u32) {
    for number in 0..count {
        from.send_to(&number.to_be_bytes(), (GROUP, port)).unwrap();
        std::thread::sleep(Duration::from_micros(200));
    }
}

#[test]
fn switch_floods_a_group_and_the_capture_sees_each_packet_once_with_the_kernels_stamp() {
    let Some(lan) = Lan::new(3) else { return };
    lan.await_links();
    let capture = Capture::start(&lan);
    let silent = Capture::at(&lan.hosts[2]);
    let ears: Vec<_> = lan.hosts[1..]
        .iter()
        .map(|host| host.ear(GROUP, 5004))
        .collect();
    let before = std::time::SystemTime::now();
    send_numbers(&lan.hosts[0].socket(), 500);
    wait_until("the capture has all packets", || {
        capture.media_count() == 500
    });
    let packets = capture.stop();
    let ended = std::time::SystemTime::now();
    wait_until("a silent host has all packets", || {
        silent.media_count() == 500
    });
    for ear in &ears {
        assert_eq!(drain(ear), 500);
    }
    let [started_ns, ended_ns] = [before, ended].map(|time| {
        let since = time.duration_since(std::time::UNIX_EPOCH).unwrap();
        since.as_nanos() as i64
    });
    for (number, packet) in packets
        .iter()
        .filter(|packet| packet.to.port() == 5004)
        .enumerate()
    {
        assert_eq!(packet.payload, (number as u32).to_be_bytes());
        assert_eq!(packet.from.ip(), lan.hosts[0].ip);
        assert!(
            (started_ns..=ended_ns).contains(&packet.at_ns),
            "stamp of {number}"
        );
    }
    assert!(packets.is_sorted_by_key(|packet| packet.at_ns));
}

#[test]
fn loss_counter_counts_exactly_what_a_listener_of_that_host_did_not_get() {
    let Some(lan) = Lan::new(2) else { return };
    lan.await_links();
    let ear = lan.hosts[1].ear(GROUP, 5004);
    let socket = lan.hosts[0].socket();
    lan.hosts[1].start_loss(50);
    send_numbers(&socket, 1000);
    let mut heard = 0;
    wait_until("each was heard or is counted", || {
        heard += drain(&ear);
        heard + lan.hosts[1].lost() == 1000
    });
    let dropped = lan.hosts[1].stop_loss();
    assert!(
        (20..=90).contains(&dropped),
        "{dropped} of 1000 dropped at 5 %"
    );
    assert_eq!(heard, 1000 - dropped);
    send_numbers(&socket, 100);
    wait_until("nothing is lost any more", || {
        heard += drain(&ear);
        heard == 1100 - dropped
    });
}

#[test]
fn loss_of_all_reaches_every_udp_port() {
    let Some(lan) = Lan::new(2) else { return };
    lan.await_links();
    let ear = lan.hosts[1].ear(GROUP, 5006);
    let socket = lan.hosts[0].socket();
    lan.hosts[1].start_loss_of_all(500);
    send_numbers_to(5006, &socket, 200);
    let mut heard = 0;
    wait_until("each was heard or is counted", || {
        heard += drain(&ear);
        heard + lan.hosts[1].lost() == 200
    });
    assert!((50..=150).contains(&heard), "{heard} of 200 at 50 %");
}

#[test]
fn parted_hosts_do_not_hear_each_other_and_a_third_hears_both() {
    let Some(lan) = Lan::new(3) else { return };
    lan.await_links();
    let ears = [0, 1, 2].map(|host| lan.hosts[host].ear(GROUP, 5004));
    let sockets = [0, 1].map(|host| lan.hosts[host].socket());
    let heard = || {
        let mut counts = [0; 3];
        sockets.iter().for_each(|socket| send_numbers(socket, 20));
        // The switch serves the third one last.
        wait_until("the third one hears both", || {
            counts[2] += drain(&ears[2]);
            counts[2] == 40
        });
        [drain(&ears[0]), drain(&ears[1]), counts[2]]
    };
    lan.hosts[0].part_from([&lan.hosts[1]]);
    lan.hosts[1].part_from([&lan.hosts[0]]);
    // A host hears itself, too: what it sends comes back to the other members on it.
    assert_eq!(heard(), [20, 20, 40]);
    lan.hosts[0].join_again();
    lan.hosts[1].join_again();
    assert_eq!(heard(), [40, 40, 40]);
}

#[test]
fn cable_out_stops_everything_and_cable_in_brings_it_back_without_a_new_join() {
    let Some(lan) = Lan::new(2) else { return };
    let ear = lan.hosts[1].ear(GROUP, 5004);
    let socket = lan.hosts[0].socket();
    lan.hosts[1].cut_cable();
    send_numbers(&socket, 20);
    assert_eq!(drain(&ear), 0);
    lan.hosts[1].mend_cable();
    wait_until("packets arrive again", || {
        send_numbers(&socket, 1);
        drain(&ear) > 0
    });
}

#[test]
fn hosts_have_clocks_of_their_own_and_processes_end_with_the_network() {
    let Some(lan) = Lan::new(2) else { return };
    let uptime = |host: usize| {
        let output = on(&lan.hosts[host], "cat")
            .arg("/proc/uptime")
            .output()
            .unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        text.split('.').next().unwrap().parse::<i64>().unwrap()
    };
    let (before, other, after) = (uptime(0), uptime(1), uptime(0));
    assert!((before..=after).contains(&(other - 998_983)));
    let mut sleeper = on(&lan.hosts[0], "sleep").arg("100").spawn().unwrap();
    let sleeps = format!("/proc/{}/comm", sleeper.id());
    wait_until("sleep runs as the child itself", || {
        std::fs::read_to_string(&sleeps).unwrap() == "sleep\n"
    });
    let namespaces: Vec<_> = lan
        .hosts
        .iter()
        .map(|host| host.namespace.clone())
        .collect();
    drop(lan);
    assert!(!sleeper.wait().unwrap().success());
    let listing = Command::new("ip").args(["netns", "list"]).output().unwrap();
    let listing = String::from_utf8(listing.stdout).unwrap();
    assert!(namespaces.iter().all(|space| !listing.contains(space)));
}

/// What the sender should do, done here: encoded music as captured packets.
fn encoded(music: &music::Music) -> Vec<Packet> {
    let mut encoder = Encoder::new(48_000, Channels::Stereo, Application::Audio).unwrap();
    encoder.set_bitrate(opus::Bitrate::Bits(128_000)).unwrap();
    encoder.set_prediction_disabled(true).unwrap();
    let stereo = |index: usize| {
        music
            .channels
            .iter()
            .map(move |channel| channel.get(index).copied().unwrap_or(0.0))
    };
    let samples: Vec<f32> = (0..music.len()).flat_map(stereo).collect();
    let mut packets = Vec::new();
    for (index, chunk) in samples.chunks_exact(1920).enumerate() {
        let mut payload = vec![0x90, 96];
        payload.extend((65_530_u16.wrapping_add(index as u16)).to_be_bytes());
        payload.extend((960 * index as u32).to_be_bytes());
        payload.extend([
            9, 9, 9, 9, 0xbe, 0xde, 0, 4, 0x1e, 0, 0, 0, 1, 7, 7, 7, 7, 1, 2, 3, 0, 0, 0, 0,
        ]);
        payload.extend(encoder.encode_vec_float(chunk, 1500).unwrap());
        let at = "10.77.0.1:5004".parse().unwrap();
        packets.push(Packet {
            at_ns: index as i64 * 20_000_000,
            from: at,
            to: at,
            ttl: 1,
            payload,
        });
    }
    packets[0].payload[1] |= 0x80;
    packets
}

#[test]
fn straight_decode_of_our_own_encoding_is_the_music_again_312_samples_later() {
    let music = music::piece(48_000, 2, 6.0);
    let frames: Vec<_> = encoded(&music).iter().map(Frame::read).collect();
    reference::assert_one_run(&frames);
    let blocks = reference::decode(&frames);
    for side in 0..2 {
        let likeness = measure::likeness(
            &music.channels[side],
            &wav::channel(&blocks, side),
            2000,
            false,
        );
        assert!(likeness.snr_db > 14.0, "{likeness:?}");
        assert_eq!(likeness.delay.round() as i64, 312, "{likeness:?}");
    }
    let crossed = measure::likeness(&music.channels[0], &wav::channel(&blocks, 1), 2000, true);
    assert!(crossed.snr_db < 3.0, "the sides are different: {crossed:?}");
}

#[test]
fn wrapped_sequence_numbers_are_counted_on() {
    let frames: Vec<_> = encoded(&music::piece(48_000, 2, 0.5))
        .iter()
        .map(Frame::read)
        .collect();
    assert_eq!((frames[0].seq, frames[10].seq), (65_530, 4));
    assert_eq!(reference::offsets(&frames), (0..25).collect::<Vec<_>>());
    let holed = [&frames[..3], &frames[8..10], &frames[5..6]].concat();
    assert_eq!(reference::offsets(&holed), [0, 1, 2, 8, 9, 5]);
}

#[test]
fn decoder_recovers_within_the_frames_that_a_hole_excuses() {
    let frames: Vec<_> = encoded(&music::piece(48_000, 2, 4.0))
        .iter()
        .map(Frame::read)
        .collect();
    let whole = reference::decode(&frames);
    let mut decoder = opus::Decoder::new(48_000, Channels::Stereo).unwrap();
    let holes = BTreeSet::from([40, 41, 90, 150]);
    let mut heard: Vec<Block> = Vec::new();
    for (index, frame) in frames.iter().enumerate() {
        let mut samples = [0.0_f32; 1920];
        let payload = if holes.contains(&index) {
            &[][..]
        } else {
            &frame.opus
        };
        decoder.decode_float(payload, &mut samples, false).unwrap();
        heard.push(samples.map(|sample| {
            (sample * 32_768.0)
                .round_ties_even()
                .clamp(-32_768.0, 32_767.0) as i16
        }));
    }
    assert_eq!(
        reference::assert_same_around_holes(&heard, &whole, &holes, "self-test"),
        4
    );
}

#[test]
fn likeness_finds_a_fraction_of_a_sample_and_a_known_noise() {
    let tone = |shift: f64| -> Vec<f32> {
        let sample = |index: f64| {
            (0.3 * (index * 0.05).sin()
                + 0.2 * (index * 0.0911 + (index * 1e-4).sin() * 20.0).sin()) as f32
        };
        (0..96_000)
            .map(|index| sample(f64::from(index) - shift))
            .collect()
    };
    let clean = measure::likeness(&tone(0.0), &tone(700.5), 1000, false);
    assert!(
        (clean.delay - 700.5).abs() < 0.07 && clean.snr_db > 50.0,
        "{clean:?}"
    );
    let mut noisy = tone(-3.0);
    for (index, sample) in noisy.iter_mut().enumerate() {
        *sample = *sample * 0.5 + 0.0127 * if index % 7 < 3 { 1.0 } else { -1.0 };
    }
    let fitted = measure::likeness(&tone(0.0), &noisy, 1000, true);
    assert!(
        (fitted.snr_db - 20.0).abs() < 0.5 && (fitted.gain - 0.5).abs() < 0.01,
        "{fitted:?}"
    );
    assert!(measure::likeness(&tone(0.0), &noisy, 1000, false).snr_db < 7.0);
}

#[test]
fn pitch_error_is_measured_to_a_tenth_of_a_ppm() {
    for ppm in [0.0, 1.0, -25.0] {
        let sound = music::tones(48_000, &[997.0 * (1.0 + ppm * 1e-6)], 20.0);
        let measured = measure::pitch_error_ppm(&sound.channels[0], 997.0);
        assert!((measured - ppm).abs() < 0.1, "{measured} for {ppm}");
    }
}

#[test]
fn wav_files_of_ours_are_read_by_ffmpeg_as_they_are_meant() {
    let Some(lan) = Lan::new(0) else { return };
    for channels in [1, 2, 6] {
        let music = music::piece(48_000, channels, 0.5);
        let path = lan.dir.join("own.wav");
        music.save(&path, &[]);
        let decoded = music::decoded_by_ffmpeg(&path, channels);
        for (ours, theirs) in music.channels.iter().zip(&decoded) {
            assert_eq!(ours.len(), theirs.len());
            assert!(ours.iter().zip(theirs).all(|(a, b)| (a - b).abs() < 1e-4));
        }
    }
}
