//! Loudness normalisation.
//!
//! A 1 kHz tone on both channels has as many LUFS as its peak has dBFS (EBU Tech 3341).

use testkit::measure::percentile;
use testkit::{Process, Studio};

use super::signal::{SECOND, ffmpeg, levels};

#[test]
fn loudness_is_normalised_by_measurement_or_tags_without_clipping_unless_disabled() {
    // Each song's ffmpeg arguments, original level and normalised level.
    let songs = [
        ("quiet.wav", -32.0, -18.0),
        ("loud.flac", -3.0, -18.0),
        (
            "-metadata REPLAYGAIN_TRACK_GAIN=-6dB tagged.flac",
            -20.0,
            -26.0,
        ),
        (
            "-metadata REPLAYGAIN_TRACK_GAIN=-4dB -q:a 0 tagged.mp3",
            -20.0,
            -24.0,
        ),
        ("-metadata R128_TRACK_GAIN=-2560 tagged.opus", -20.0, -25.0),
        (
            "-metadata REPLAYGAIN_TRACK_GAIN=+15dB boosted.flac",
            -6.0,
            -3.5,
        ),
    ];
    let runs = [None, Some("--no-loudness")].map(|flag| {
        let studio = Studio::new();
        let mut send = studio.command(["send", "--buffer", "1s"]);
        for (how, db, _) in songs {
            ffmpeg(&studio, &format!("-f lavfi -i aevalsrc=sin(2000*PI*t):c=stereo:s=48000:d=1 -af volume={db}dB {how}"));
            send.args(how.rsplit(' ').next());
        }
        send.args(flag).env_remove("LANRADIO_NO_LOUDNESS");
        (studio.listener("listen --once --output file:heard.wav"), Process::spawn(send), studio, flag)
    });
    for (room, _sender, studio, flag) in runs {
        room.finish().exits(0);
        let heard = studio.recording("heard.wav");
        assert!(heard.len() >= songs.len() * SECOND);
        for (second, (how, plain, even)) in heard.chunks(SECOND).zip(songs) {
            let db = 20.0 * (percentile(&levels(second, 1_000.0), 50.0) / 32_768.0).log10();
            assert!(
                (db - flag.map_or(even, |_| plain)).abs() < 0.5,
                "{how} {flag:?}: {db}"
            );
        }
    }
}
