//! The `doctor` command's check of the sound device. It opens the device as `listen` would, and plays silence on it.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::finding::Findings;
use crate::error::AppError;
use crate::output::device::selection::Substitution;
use crate::output::device::sound::{self, DeviceChoice, SoundError};
use crate::output::device::stream::{self, OpenDevice, Options};
use crate::output::room_memory::RoomMemory;
use crate::output::writer::OutputConfig;
use lanradio_media::device_rate::DEVICE_RATES;
use lanradio_sys::sound::MixerLevel;
use lanradio_sys::thread;

const CHECK: &str = "sound";
/// A sound server that takes longer than this is considered hung.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The first three callbacks fill the device's buffer, so only a fourth shows that it plays.
const PLAYING_CALLBACKS: u64 = 4;
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The result of opening the device.
struct Trial {
    playing: Result<Playing, SoundError>,
    mixer: Option<MixerLevel>,
}

/// A device that has consumed audio.
struct Playing {
    name: String,
    rate_hz: u32,
    /// What is wrong with the default device, if this one stands in for it.
    default_error: Option<SoundError>,
}

/// Checks the sound device. `is_playing_here` means that a listener runs on this computer, and may be using the device.
pub(super) fn check(
    output: &OutputConfig,
    is_playing_here: bool,
    findings: &mut Findings,
) -> Result<(), AppError> {
    let (OutputConfig::Device(choice), Some(name)) = (output.clone(), output.name()) else {
        findings.ok(CHECK, "no sound device is needed with this --output");
        return Ok(());
    };
    let (sender, trials) = crossbeam_channel::bounded(1);
    thread::spawn("sound", move || {
        if let Some(trial) = try_device(&choice) {
            // The receiver is gone if the check has timed out.
            let _ = sender.send(trial);
        }
    })?;
    match trials.recv_timeout(TIMEOUT) {
        Ok(Trial { playing, mixer }) => {
            let name = playing.as_ref().map_or(name, |playing| &playing.name);
            match &playing {
                Ok(playing) => report_playing(playing, findings),
                Err(error) => report_error(error, is_playing_here, findings),
            }
            report_mixer(name, mixer, findings);
        }
        Err(_) => findings.problem(
            CHECK,
            format!("the sound device {name} does not respond"),
            "restart the sound server, or this computer",
        ),
    }
    let volume = RoomMemory::of_user(name).recall();
    if volume.is_some_and(|volume| volume.is_silent()) {
        findings.problem(
            CHECK,
            "this room is muted in lanradio",
            "turn it up on the web page, or with `lanradio volume ROOM 50`",
        );
    }
    Ok(())
}

/// Opens the device. Returns `None` if it opens but consumes no audio. Blocks for as long as a sound server hangs.
fn try_device(choice: &DeviceChoice) -> Option<Trial> {
    let selected = match stream::open(choice, Substitution::Allowed, Options::default()) {
        Ok(selected) => selected,
        Err(error) => {
            return Some(Trial {
                playing: Err(error),
                mixer: sound::mixer_level(choice),
            });
        }
    };
    let (device, _feed) = selected.device;
    takes_sound(&device).then(|| Trial {
        mixer: sound::mixer_level(&DeviceChoice::Named(device.name.clone())),
        playing: Ok(Playing {
            name: device.name.clone(),
            rate_hz: device.rate,
            default_error: selected.default_error,
        }),
    })
}

fn takes_sound(device: &OpenDevice) -> bool {
    (0..TIMEOUT.as_millis() / POLL_INTERVAL.as_millis()).any(|_| {
        thread::rest(POLL_INTERVAL);
        device.health.callbacks.load(Ordering::Relaxed) >= PLAYING_CALLBACKS
    })
}

fn report_playing(playing: &Playing, findings: &mut Findings) {
    let name = &playing.name;
    let rate_hz = playing.rate_hz;
    if let Some(error) = &playing.default_error {
        findings.note(
            CHECK,
            format!("{error}, so {name} is used instead"),
            "choose a device with --output, or set it in lanradio.conf: output = NAME",
        );
    }
    let remedy = "set it to 48000 Hz in the sound settings, if it has that rate";
    if rate_hz == 48_000 {
        findings.ok(CHECK, format!("the sound device {name} plays, at 48000 Hz"));
    } else if DEVICE_RATES.contains(&rate_hz) {
        let text =
            format!("the sound device {name} plays at {rate_hz} Hz, so the music is resampled");
        findings.note(CHECK, text, &format!("if it sounds dull, {remedy}"));
    } else {
        let text = format!("the sound device {name} runs at {rate_hz} Hz, which is not supported");
        findings.problem(CHECK, text, remedy);
    }
}

fn report_error(error: &SoundError, is_playing_here: bool, findings: &mut Findings) {
    let text = error.to_string();
    if !error.is_busy() {
        let remedy = "plug it in, or choose another device with --output (see `lanradio devices`); if this computer needs no sound, use --output null";
        findings.problem(CHECK, text, remedy);
    } else if is_playing_here {
        let remedy = "that program may be `lanradio listen`; if the listener has no sound, close other players";
        findings.note(CHECK, text, remedy);
    } else {
        findings.problem(
            CHECK,
            text,
            "close that program, or choose another device with --output",
        );
    }
}

fn report_mixer(name: &str, level: Option<MixerLevel>, findings: &mut Findings) {
    let state = match level {
        Some(MixerLevel::Muted) => "is muted, or turned all the way down",
        Some(MixerLevel::VeryLow) => "is turned very low in the system's mixer",
        Some(MixerLevel::Audible) | None => return,
    };
    let text = format!("the sound device {name} {state}");
    let remedy =
        "turn it up in the sound settings, or with alsamixer and then `sudo alsactl store`";
    findings.problem(CHECK, text, remedy);
}
