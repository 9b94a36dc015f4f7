//! Packets on air are byte for byte what libopus produces at the requested settings.

use opus::{Application, Bitrate, Channels, Encoder};
use testkit::Studio;
use testkit::network::Witness;
use testkit::sound::{frames_of, wav};

/// A signal that exercises the codec: two gliding tones per channel, at different pitches on the left and the right.
fn piece() -> Vec<i16> {
    let voice = |t: f64, hz: f64| (std::f64::consts::TAU * (hz * t + 40.0 * t * t)).sin();
    (0..48_000)
        .flat_map(|n| {
            let t = f64::from(n) / 48_000.0;
            [
                voice(t, 330.0) + voice(t, 2_000.0),
                voice(t, 500.0) + voice(t, 4_700.0),
            ]
        })
        .map(|value| (value * 8_000.0) as i16)
        .collect()
}

/// Encodes with libopus directly: 20 ms frames, audio mode, no inter-frame prediction, no in-band FEC. Padding flushes the encoder.
pub(crate) fn bare_packets(samples: &[i16], kbps: i32, complexity: i32) -> Vec<Vec<u8>> {
    let mut encoder = Encoder::new(48_000, Channels::Stereo, Application::Audio).unwrap();
    encoder.set_bitrate(Bitrate::Bits(kbps * 1_000)).unwrap();
    encoder.set_complexity(complexity).unwrap();
    encoder.set_prediction_disabled(true).unwrap();
    let mut padded: Vec<f32> = samples
        .iter()
        .map(|&sample| f32::from(sample) / 32_768.0)
        .collect();
    padded.resize(frames_of(samples.len() / 2) * 1_920, 0.0);
    let mut packet = |block: &[f32]| encoder.encode_vec_float(block, 4_000).unwrap();
    padded
        .as_chunks::<1_920>()
        .0
        .iter()
        .map(|chunk| packet(chunk))
        .collect()
}

#[test]
#[ignore = "slow"]
fn packets_equal_libopus_output_at_the_requested_settings() {
    let piece = piece();
    for (flags, variables, kbps, complexity) in [
        ("", vec![], 128, 6),
        ("--bitrate 64 --complexity 3", vec![], 64, 3),
        (
            "",
            vec![("LANRADIO_BITRATE", "192"), ("LANRADIO_COMPLEXITY", "0")],
            192,
            0,
        ),
    ] {
        let studio = Studio::new();
        std::fs::write(studio.path("a.wav"), wav(48_000, &piece, &[])).unwrap();
        let witness = Witness::of(&studio);
        studio
            .start_with(&variables, &format!("send {flags} --buffer 1s a.wav"))
            .finish()
            .exits(0);
        let heard = witness.heard();
        let bare = bare_packets(&piece, kbps, complexity);
        assert_eq!(heard.len(), bare.len());
        // The payload follows 12 bytes of RTP header and 24 bytes of header extension.
        let wrong = heard
            .iter()
            .zip(&bare)
            .filter(|(heard, bare)| heard[36..] != bare[..])
            .count();
        assert_eq!(
            wrong,
            0,
            "of {} packets at {kbps} kbit/s, complexity {complexity}",
            bare.len()
        );
    }
}
