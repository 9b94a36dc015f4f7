//! Encoding of an announcement's voice, from a recording or a microphone.

use std::path::{Path, PathBuf};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded, select};

use super::encoder::{Encoding, name, open};
use super::ffmpeg::Trust;
use super::live::capture::{Capture, Captured, Input};
use super::live::channel::InputChannel;
use crate::base::error::AppError;
use lanradio_media::loudness::Leveller;
use lanradio_media::resample::Resampler;
use lanradio_media::voice::{self, VoiceEncoder};
use lanradio_sys::thread;

/// The number of pieces of encoded microphone sound that can wait for the main thread.
const CHANNEL_PIECES: usize = 1_000;
/// If a recorder fails this shortly before the command stops, both were ended by the same Ctrl-C.
const SAME_STOP: Duration = Duration::from_millis(500);

/// The source of an announcement's voice.
#[derive(Clone, Debug)]
pub(crate) enum Speech {
    /// A recording; `-` is standard input.
    File(PathBuf),
    /// The input with this name, recorded until the command is stopped.
    Microphone(String),
}

/// Some Opus packets, or why there are none.
pub(crate) type Packets = Result<Vec<Vec<u8>>, String>;

/// The packets of a voice. The channel closes after the last.
pub(crate) struct Voice {
    pub(crate) packets: Receiver<Packets>,
    /// The microphone is open until this is dropped.
    pub(crate) microphone: Option<Sender<()>>,
    /// True for a recording, whose packets all arrive in one piece.
    pub(crate) is_recording: bool,
}

impl Voice {
    /// Encodes a recording on this thread, or starts to record on another. With `chimes`, a chime comes first.
    ///
    /// # Errors
    /// If the recording cannot be played, or the input is not available.
    pub(crate) fn open(
        speech: &Speech,
        chimes: bool,
        encoding: Encoding,
    ) -> Result<Voice, AppError> {
        let (to, packets) = bounded(CHANNEL_PIECES);
        match speech {
            Speech::File(file) => {
                let all = encode_file(
                    file,
                    Trust::Named,
                    &format!("{}:", name(file)),
                    chimes,
                    encoding,
                )
                .map_err(AppError::Files)?;
                // The channel is new, so it has room.
                let _ = to.send(Ok(all));
                Ok(Voice::recording(packets))
            }
            Speech::Microphone(device) => {
                let encoder = VoiceEncoder::new(encoding.config, chimes)?;
                let leveller = encoding.levels.then(voice::microphone_leveller);
                let capture = Capture::start(&Input::Device(device.clone()), false)
                    .map_err(AppError::Refused)?;
                let (microphone, stopped) = bounded(0);
                thread::spawn("voice", move || {
                    _ = to.send(record(&capture, leveller, encoder, &stopped, &to))
                })?;
                Ok(Voice {
                    packets,
                    microphone: Some(microphone),
                    is_recording: false,
                })
            }
        }
    }

    /// A recording whose packets arrive in this channel.
    pub(crate) fn recording(packets: Receiver<Packets>) -> Voice {
        Voice {
            packets,
            microphone: None,
            is_recording: true,
        }
    }
}

/// Encodes an uploaded recording. Error messages refer to it as `name`.
pub(crate) fn encode(file: &Path, name: &str, chimes: bool, encoding: Encoding) -> Packets {
    encode_file(file, Trust::Uploaded, name, chimes, encoding)
}

fn encode_file(file: &Path, trust: Trust, name: &str, chimes: bool, encoding: Encoding) -> Packets {
    let samples = open(file, trust).and_then(|source| voice::read(source, encoding.levels));
    let samples = samples.map_err(|why| format!("{name} {why}"))?;
    let encoded = VoiceEncoder::new(encoding.config, chimes)
        .and_then(|mut encoder| Ok([encoder.push(&samples)?, encoder.finish()?]));
    encoded
        .map(|packets| packets.concat())
        .map_err(|error| error.to_string())
}

/// Encodes the microphone's sound in mono until `stopped` is closed, and returns the last packets.
fn record(
    capture: &Capture,
    mut leveller: Option<Leveller>,
    mut encoder: VoiceEncoder,
    stopped: &Receiver<()>,
    to: &Sender<Packets>,
) -> Packets {
    let mut resampler = None;
    loop {
        let captured = select! {
            recv(capture.captured) -> captured => captured.ok(),
            recv(stopped) -> _ => None,
        };
        match (captured, &mut resampler) {
            (Some(Captured::Opened(rate)), _) => resampler = Some(Resampler::new(rate)?),
            (Some(Captured::Samples(mut samples, _)), Some(resampler)) => {
                InputChannel::Mono.apply(&mut samples);
                let [left, right]: [Vec<f32>; 2] =
                    [0, 1].map(|side| samples.iter().skip(side).step_by(2).copied().collect());
                let mut converted = Vec::new();
                resampler.push([&left, &right], &mut converted);
                if let Some(leveller) = &mut leveller {
                    leveller.apply(&mut converted);
                }
                // If the receiver is gone, `stopped` is closed too and ends the loop.
                let _ = to.send(encoder.push(&converted).map_err(|error| error.to_string()));
            }
            // Ctrl-C also ends a recorder that runs as a child process, and may reach it first.
            (Some(Captured::Failed(why)), _)
                if stopped
                    .recv_timeout(SAME_STOP)
                    .is_err_and(|error| error.is_timeout()) =>
            {
                return Err(why);
            }
            _ => return encoder.finish().map_err(|error| error.to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use lanradio_media::opus::{Decoder, FRAME_VALUES};

    #[test]
    fn microphone_on_one_side_is_heard_on_both() {
        let (capture, microphone) = Capture::fake();
        let right_only = (0..9_600).flat_map(|n| [0.0, 0.4 * (n as f32 * 0.1).sin()]);
        let samples = Captured::Samples(right_only.collect(), Default::default());
        microphone.send(Captured::Opened(48_000)).unwrap();
        microphone.send(samples).unwrap();
        drop(microphone);
        let encoder = VoiceEncoder::new(Default::default(), false).unwrap();
        let (to, packets) = bounded(CHANNEL_PIECES);
        record(&capture, None, encoder, &crossbeam_channel::never(), &to).unwrap();

        let mut decoder = Decoder::new().unwrap();
        let mut block = [0.0; FRAME_VALUES];
        for packet in packets.recv().unwrap().unwrap() {
            decoder.decode(&packet, &mut block).unwrap();
        }
        for side in [0, 1] {
            let peak = block.into_iter().skip(side).step_by(2).fold(0.0, f32::max);
            assert!((0.15..0.25).contains(&peak), "{peak}");
        }
    }
}
