//! What `send` plays arrives at `listen`: the same samples, in the same order.

use std::fs;
use std::process::Stdio;
use std::time::{Duration, Instant};

use testkit::network::{Witness, heckle};
use testkit::sound::{blocks, frames_of, raw_samples, read_wav, strength, tone, wav};
use testkit::{Process, Studio, TIMEOUT, named, require};

/// The number of frames played according to the last `stats` event: received plus concealed.
fn played(events: &[serde_json::Value]) -> u64 {
    let stats = named(events, "stats");
    let last = stats.last().expect("no stats event");
    last["received"].as_u64().unwrap() + last["concealed"].as_u64().unwrap()
}

#[test]
#[ignore = "slow"]
fn every_listener_gets_the_same_samples_at_its_own_volume() {
    let studio = Studio::new();
    let samples = studio.tone("a.wav", 1_500, 440.0);
    let full = studio.listener("listen --output file:full.wav --once --events -");
    let half = studio.listener("listen --output file:half.wav --once --volume 50");
    // At 200 %, this tone would reach the room's limiter.
    let loud = studio.listener("listen --output file:loud.wav --once --volume 150");
    let silent = studio.listener("listen --output file:silent.wav --once --volume 0");
    let piped = studio.listener("listen --output - --once");
    let persistent = studio.listener("listen --output file:patient.wav --events -");

    let started = Instant::now();
    let sender = studio
        .start("send a.wav --buffer 2s --events -")
        .finish()
        .exits(0);
    assert!(
        started.elapsed() >= Duration::from_millis(1_500 + 2_000),
        "send stays until the last frame has had time to play: {:?}",
        started.elapsed()
    );
    assert_eq!(named(&sender.events(), "off_air")[0]["reason"], "ended");

    let full = full.finish().exits(0);
    half.finish().exits(0);
    loud.finish().exits(0);
    silent.finish().exits(0);
    let piped = piped.finish().exits(0);

    let sound = studio.recording("full.wav");
    assert_eq!(
        blocks(&sound),
        frames_of(samples),
        "from the first frame to the last"
    );
    assert_eq!(
        played(&full.events()),
        blocks(&sound) as u64,
        "file = received + concealed"
    );
    assert!(
        strength(&sound, 440.0) > 10_000.0,
        "it is the tone: {}",
        strength(&sound, 440.0)
    );
    assert!(
        raw_samples(&piped.stdout) == sound,
        "stdout and file: are the same samples"
    );

    for (name, factor) in [("half.wav", 0.5), ("loud.wav", 1.5), ("silent.wav", 0.0)] {
        let scaled = studio.recording(name);
        assert_eq!(scaled.len(), sound.len());
        let far = sound.iter().zip(&scaled).position(|(&one, &other)| {
            let wanted = f64::from(one) * factor;
            (wanted - f64::from(other)).abs() > factor.max(1.0)
        });
        assert_eq!(far, None, "{name} is {factor} times the original");
    }

    // Without --once a listener waits for the next sender, and its counters stay correct.
    persistent.wait_event_after("off_air", "stats");
    assert!(persistent.is_running());
    assert_eq!(played(&persistent.events()), frames_of(samples) as u64);
    studio.tone("b.wav", 300, 660.0);
    studio.start("send b.wav").finish().exits(0);
    persistent.wait_events("off_air", 2);
    persistent.signal(nix::sys::signal::Signal::SIGINT);
    persistent.finish().exits(0);
    let both = studio.recording("patient.wav");
    assert_eq!(
        blocks(&both),
        frames_of(samples) + frames_of(300 * 48),
        "nothing for idle time"
    );
}

#[test]
#[ignore = "slow"]
fn each_frame_is_one_packet_and_nothing_else_is_sent_beside_it() {
    let studio = Studio::new();
    studio.tone("a.wav", 300, 440.0);
    let witness = Witness::of(&studio);
    studio.start("send a.wav --buffer 2s").finish().exits(0);
    assert_eq!(witness.heard().len(), frames_of(300 * 48));
}

#[test]
#[ignore = "slow"]
fn ten_milliseconds_become_one_block() {
    let studio = Studio::new();
    studio.tone("blip.wav", 10, 440.0);
    let listener = studio.listener("listen --output file:out.wav --once");
    studio.run("send blip.wav").exits(0);
    listener.finish().exits(0);
    assert_eq!(blocks(&studio.recording("out.wav")), 1);
}

#[test]
#[ignore = "slow"]
fn standard_input_is_played_like_a_file() {
    let studio = Studio::new();
    let samples = tone(700, 440.0);
    let listener = studio.listener("listen --output file:out.wav --once");
    let mut command = studio.command(["send", "-", "--buffer", "2s"]);
    command.stdin(Stdio::piped());
    let mut sender = Process::spawn(command);
    sender.feed(wav(48_000, &samples, &[]));
    sender.finish().exits(0);
    listener.finish().exits(0);
    let sound = studio.recording("out.wav");
    assert_eq!(blocks(&sound), frames_of(samples.len() / 2));
    assert!(strength(&sound, 440.0) > 10_000.0);
}

#[test]
fn standard_input_without_music_exits_1() {
    let studio = Studio::new();
    for bytes in [Vec::new(), b"this is not music\n".repeat(500)] {
        let mut command = studio.command(["send", "-"]);
        command.stdin(Stdio::piped());
        let mut sender = Process::spawn(command);
        sender.feed(bytes);
        sender.finish().exits(1).says(&["stdin"]);
    }
}

#[test]
#[ignore = "slow"]
fn pipe_with_the_index_of_an_m4a_at_its_end_plays_without_ffmpeg() {
    let studio = Studio::new();
    // ffmpeg writes the index at the end unless it is given `-movflags faststart`.
    studio.tagged("a.m4a", 500, "Song", "Singer");
    let mut command = studio.command(["send", "-", "--events", "-"]);
    command.stdin(Stdio::piped()).env("PATH", &studio.dir);
    let mut sender = Process::spawn(command);
    sender.feed(fs::read(studio.path("a.m4a")).unwrap());
    let events = sender.finish().exits(0).events();
    assert_eq!(named(&events, "track")[0]["title"], "Song");
}

/// symphonia 0.6.1 reads the INFO chunk of a WAV file and then discards it, so lanradio reads the chunk itself.
#[test]
#[ignore = "slow"]
fn title_of_a_wav_file_comes_from_its_info_chunk() {
    let studio = Studio::new();
    let tags: [(&[u8; 4], &[u8]); 2] = [(b"INAM", b"Morning"), (b"IART", b"The Owls")];
    let file = wav(48_000, &tone(100, 440.0), &tags);
    fs::write(studio.path("a.wav"), file).unwrap();
    let events = studio.run("send a.wav --events -").exits(0).events();
    let track = named(&events, "track").remove(0);
    assert_eq!(
        (&track["title"], &track["artist"]),
        (&"Morning".into(), &"The Owls".into())
    );
}

#[test]
#[ignore = "slow"]
fn bad_files_among_good_ones_lose_nothing_and_are_named() {
    let studio = Studio::new();
    studio.tone("one.wav", 500, 400.0);
    fs::write(studio.path("notes.dat"), "not music\n".repeat(300)).unwrap();
    let mut cut = wav(48_000, &tone(2_000, 600.0), &[]);
    cut.truncate(44 + 500 * 48 * 4);
    fs::write(studio.path("cut.wav"), cut).unwrap();
    studio.tone("three.wav", 500, 900.0);
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    // Songs this short do not wait for the scan, which ffmpeg would hold up at notes.dat on a busy machine.
    let no_programs = [("PATH", studio.dir.to_str().unwrap())];
    studio
        .start_with(
            &no_programs,
            "send one.wav notes.dat missing.wav cut.wav three.wav --buffer 2s",
        )
        .finish()
        .exits(1)
        .says(&["notes.dat", "missing.wav", "cut.wav"]);
    let listener = listener.finish().exits(0);

    let frames = 500 * 48 / 960;
    let sound = studio.recording("out.wav");
    assert_eq!(
        blocks(&sound),
        frames_of(3 * 500 * 48),
        "three files of half a second, no gap"
    );
    for (part, hz) in sound.chunks(frames * 1920).zip([400.0, 600.0, 900.0]) {
        assert!(
            strength(part, hz) > 10_000.0,
            "{hz} Hz in its place: {}",
            strength(part, hz)
        );
    }
    let tracks = named(&listener.events(), "track");
    let firsts: Vec<u64> = tracks
        .iter()
        .map(|track| track["first_frame"].as_u64().unwrap())
        .collect();
    assert_eq!(tracks.len(), 3, "{tracks:?}");
    assert_eq!(firsts[1] - firsts[0], frames as u64, "{tracks:?}");
    assert_eq!(firsts[2] - firsts[1], frames as u64, "{tracks:?}");
}

#[test]
#[ignore = "slow"]
fn loop_plays_again_and_again_until_it_is_stopped() {
    let studio = Studio::new();
    studio.tone("one.wav", 200, 400.0);
    studio.tone("two.wav", 200, 800.0);
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    let sender = studio.start("send --loop one.wav two.wav --events -");
    sender.wait_events("track", 5);
    studio.run("stop").exits(0);
    sender.finish().exits(0);
    let events = listener.finish().exits(0).events();
    let titles: Vec<String> = named(&events, "track")
        .iter()
        .map(|t| t["title"].to_string())
        .collect();
    assert!(titles.len() >= 4, "{titles:?}");
    assert!(
        titles[0].contains("one") && titles[1].contains("two") && titles[2].contains("one"),
        "{titles:?}"
    );
}

#[test]
#[ignore = "slow"]
fn file_is_valid_at_every_moment_and_after_sigkill() {
    let studio = Studio::new();
    studio.tone("a.wav", 20_000, 440.0);
    let listener = studio.listener("listen --output file:out.wav --events -");
    let sender = studio.start("send a.wav");
    listener.wait_event("tuned_in");
    let mut looks = 0;
    let mut seen = 0;
    let until = Instant::now() + TIMEOUT;
    // Read the file very often while its first 1.5 s are being written.
    while seen < 75 {
        assert!(Instant::now() < until, "the file never grew: {seen} blocks");
        if studio.has("out.wav") {
            let now = blocks(&studio.recording("out.wav"));
            assert!(now >= seen, "it shrank");
            looks += 1;
            seen = now;
        }
        std::thread::sleep(Duration::from_micros(300));
    }
    listener.signal(nix::sys::signal::Signal::SIGKILL);
    drop(listener);
    let left = blocks(&studio.recording("out.wav"));
    assert!(left >= seen && left < frames_of(20_000 * 48), "{left}");
    assert!(looks > 1, "only {looks} looks");
    drop(sender);
}

#[test]
#[ignore = "slow"]
fn stdout_that_closes_ends_the_listener_quietly() {
    use std::io::Read;
    let studio = Studio::new();
    studio.tone("a.wav", 20_000, 440.0);
    let command = studio.command(["listen", "--output", "-"]);
    let (listener, mut pipe) = Process::spawn_unread(command);
    listener.wait_stderr("lo");
    let _sender = studio.start("send a.wav");
    let mut block = [0; 3840];
    pipe.read_exact(&mut block).unwrap();
    drop(pipe);
    listener
        .finish()
        .exits(0)
        .says_not(&["pipe", "error", "os error"]);
}

#[test]
#[ignore = "slow"]
fn standard_output_carries_nothing_but_sound() {
    let studio = Studio::new();
    studio.tone("a.wav", 200, 440.0);
    let listener = studio.listener("listen --output - --once --events events.jsonl");
    let sender = studio.run("send a.wav").exits(0);
    assert!(sender.stdout.is_empty());
    let listener = listener.finish().exits(0);
    assert_eq!(listener.stdout.len(), frames_of(200 * 48) * 3840);
    assert!(studio.has("events.jsonl"));
}

#[test]
#[ignore = "slow"]
fn garbage_on_the_ports_is_counted_and_playback_continues() {
    let studio = Studio::new();
    let samples = studio.tone("a.wav", 3_000, 440.0);
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    let sender = studio.start("send a.wav");
    listener.wait_event("tuned_in");
    for round in 0..20u8 {
        heckle(&studio, studio.port, &[]);
        heckle(
            &studio,
            studio.port,
            &vec![round; 1 + 30 * usize::from(round)],
        );
        heckle(
            &studio,
            studio.port,
            &[
                0x90, 96, 0, round, 0, 0, 0, 1, 9, 9, 9, 9, 0xBE, 0xDE, 0xFF, 0xFF,
            ],
        );
        heckle(&studio, studio.port + 1, &[round; 40]);
        heckle(&studio, studio.port + 2, &[round; 40]);
    }
    sender.finish().exits(0);
    let events = listener.finish().exits(0).events();
    let last = named(&events, "stats").pop().unwrap();
    let by_reason = last["rejected_by"].as_object().expect("rejected_by");
    let sum: u64 = by_reason
        .values()
        .map(|count| count.as_u64().unwrap())
        .sum();
    assert!(last["rejected"].as_u64().unwrap() >= 40, "{last}");
    assert_eq!(last["rejected"].as_u64(), Some(sum), "{last}");
    assert_eq!(blocks(&studio.recording("out.wav")), frames_of(samples));
}

#[test]
#[ignore = "slow"]
fn late_joiner_plays_from_where_it_joined_to_the_end() {
    let studio = Studio::new();
    let samples = studio.tone("a.wav", 5_000, 440.0);
    let sender = studio.start("send a.wav --events -");
    sender.wait_event("on_air");
    sender.wait_event("stats");
    let listener = studio.start("listen --output file:out.wav --once --events -");
    let tuned = listener.wait_event("tuned_in");
    let frame = tuned["frame"].as_u64().unwrap() as usize;
    assert!(frame > 8, "{tuned}");
    sender.finish().exits(0);
    listener.finish().exits(0);
    let sound = studio.recording("out.wav");
    // This relies on frame indices starting at 0, which only a debug setting changes.
    assert_eq!(blocks(&sound), frames_of(samples) - frame);
    assert!(strength(&sound, 440.0) > 10_000.0);
}

#[test]
#[ignore = "slow"]
fn common_formats_are_played_with_their_titles() {
    let formats = ["mp3", "ogg", "flac", "m4a", "opus"];
    require("ffmpeg");
    let studio = Studio::new();
    studio.tone("tone.wav", 600, 440.0);
    for (index, format) in formats.iter().enumerate() {
        let mut command = std::process::Command::new("ffmpeg");
        command
            .args(["-v", "error", "-i", "tone.wav", "-metadata"])
            .arg(format!("title=Song {index}"))
            .args(["-metadata", "artist=The \u{1b}[31mTesters"])
            .arg(format!("{index}.{format}"))
            .stdin(Stdio::null())
            .current_dir(&studio.dir);
        let made = command.output().unwrap();
        assert!(
            made.status.success(),
            "{format}: {}",
            String::from_utf8_lossy(&made.stderr)
        );
    }
    let listener = studio.listener("listen --output file:out.wav --once --events -");
    let sender = studio
        .run("send 0.mp3 1.ogg 2.flac 3.m4a 4.opus --buffer 2s")
        .exits(0)
        .says_not(&["\u{1b}"]);
    drop(sender);
    let listener = listener.finish().exits(0).says_not(&["\u{1b}"]);
    let sound = read_wav(&studio.path("out.wav"));
    // Encoders add padding, so the recording is a little longer than five times 0.6 s. The tone sounds throughout.
    assert!((150..180).contains(&blocks(&sound)), "{}", blocks(&sound));
    for (index, part) in sound.chunks(30 * 1920).take(5).enumerate() {
        assert!(
            strength(part, 440.0) > 6_000.0,
            "part {index}: {}",
            strength(part, 440.0)
        );
    }
    let events = listener.events();
    let tracks = named(&events, "track");
    for (index, track) in tracks.iter().enumerate() {
        assert_eq!(track["title"], format!("Song {index}"));
        assert!(
            track["artist"].as_str().unwrap().contains("Testers"),
            "{track}"
        );
    }
    assert_eq!(tracks.len(), 5);
}

#[test]
#[ignore = "slow"]
#[cfg(debug_assertions)] // for the test hook
fn full_wav_file_continues_in_the_next_part_without_losing_a_sample() {
    let studio = Studio::new();
    studio.tone("a.wav", 3_000, 440.0);
    // 50 blocks of 3,840 bytes after a header of 44.
    let small = [("LANRADIO_DEBUG_WAV_BYTES", "192044")];
    let parts = studio.start_with(&small, "listen --output file:out.wav --once");
    parts.wait_stderr("lo");
    let whole = studio.listener("listen --output file:whole.wav --once");
    studio.run("send a.wav --buffer 2s").exits(0);
    parts.finish().exits(0);
    whole.finish().exits(0);

    let names = ["out.wav", "out-2.wav", "out-3.wav", "out-4.wav"];
    let recordings = names.map(|name| studio.recording(name));
    assert_eq!(
        recordings.each_ref().map(|part| blocks(part)),
        [50, 50, 50, 1]
    );
    assert_eq!(recordings.concat(), studio.recording("whole.wav"));
    assert!(!studio.has("out-5.wav"));
}

#[test]
#[ignore = "slow"]
fn shuffle_keeps_the_artists_of_one_folder_apart() {
    let studio = Studio::new();
    fs::create_dir(studio.path("music")).unwrap();
    for n in 0..12 {
        let tags = [
            ("TIT2", &*format!("song {n}")),
            ("TPE1", ["Ann", "Bo"][n % 2]),
        ];
        let song = testkit::music::tagged_mp3(&tags);
        fs::write(studio.path(&format!("music/{n}.mp3")), song).unwrap();
    }
    let sender = studio.start("send --shuffle --loop music --events -");
    sender.wait_event("track");
    let artists = || {
        let queue = studio.run("queue --json").exits(0).stdout;
        let queue: serde_json::Value = serde_json::from_slice(&queue).unwrap();
        let songs = queue["songs"].as_array().unwrap().iter();
        Vec::from_iter(songs.map(|song| song["artist"].to_string()))
    };
    testkit::wait_until("all songs", || artists().len() == 12);
    let artists = artists();
    assert!(
        artists.windows(2).all(|two| two[0] != two[1]),
        "{artists:?}"
    );
}

#[test]
#[ignore = "slow"]
fn song_that_is_played_now_wakes_the_only_room() {
    let studio = crate::scene::studio_with(&[("one", 400), ("two", 500)]);
    let room = studio.start("listen --output null --name Bedroom --events -");
    let _sender = studio.start("send --loop one.wav");
    room.wait_event("track");
    let is_asleep = || {
        let site = studio.run("rooms --json").exits(0).stdout;
        serde_json::from_slice::<serde_json::Value>(&site).unwrap()["rooms"][0]["asleep"] == true
    };
    studio.run("sleep 1s --room Bedroom").exits(0);
    testkit::wait_until("the room to sleep", is_asleep);
    studio.run("add --now two.wav").exits(0);
    testkit::wait_until("the room to wake", || !is_asleep());
}
