//! Listing of sound devices, and their errors: a wrapper that works around cpal's pitfalls.
//!
//! The host and its devices are created anew for every attempt, because handles to a restarted sound server are useless. Everything here
//! can block for as long as a server hangs, so none of it may run on a thread with deadlines.

use cpal::ErrorKind;
use cpal::traits::{DeviceTrait, HostTrait};

use super::desktop;
use crate::base::device_names::{self as names, OutputDevice};
pub use crate::base::error::output::{Reason, SoundError};
use lanradio_sys::sound::MixerLevel;
use lanradio_sys::system::{CAN_RECORD_OUTPUTS, SOUND_ACCESS_REMEDY};

/// The name that stands for the system's default device.
pub const DEFAULT: &str = "default";

/// The user's choice of device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DeviceChoice {
    /// The system's default device.
    Default,
    /// A name that [`crate::base::device_names::find`] understands.
    Named(String),
    /// The id of a device that this computer offers to its site. It comes from the network, so nothing else matches it.
    Offered(String),
}

impl DeviceChoice {
    /// The choice that the user means by `name`, which may be [`DEFAULT`].
    pub(crate) fn of_name(name: &str) -> DeviceChoice {
        match name {
            DEFAULT => DeviceChoice::Default,
            _ => DeviceChoice::Named(name.to_owned()),
        }
    }
}

/// Whether a device records or plays.
#[derive(Clone, Copy)]
pub(crate) enum Way {
    In,
    Out,
}

impl Way {
    fn default(self, host: &cpal::Host) -> Option<cpal::Device> {
        match self {
            Way::In => host.default_input_device(),
            Way::Out => host.default_output_device(),
        }
    }
}

/// All real output devices: the default one first, and the desktop's outputs last.
///
/// # Errors
/// If the system cannot list its devices.
pub fn list() -> Result<Vec<OutputDevice>, SoundError> {
    let listed = quietly(|| list_devices(&host()?, Way::Out))?;
    let devices = listed.into_iter().map(|(device, _)| device);
    let sinks = desktop::query()
        .into_iter()
        .flat_map(|desktop| desktop.outputs());
    Ok(devices.filter(names::is_device).chain(sinks).collect())
}

/// The system's audio host. `cpal::default_host` assumes that there is one, but a typo in the sound settings is enough to break it.
pub(crate) fn host() -> Result<cpal::Host, SoundError> {
    let mut last_error = cpal::Error::new(ErrorKind::HostUnavailable);
    for id in cpal::ALL_HOSTS {
        match cpal::host_from_id(*id) {
            Ok(host) => return Ok(host),
            Err(error) => last_error = error,
        }
    }
    Err(device_error(SYSTEM, &last_error))
}

/// Refuses a system on which opening a stream through cpal 0.18 would crash. Playback through a sound server does not use cpal.
pub(crate) fn check_library() -> Result<(), cpal::Error> {
    if lanradio_sys::sound::has_wider_time() {
        return Err(cpal::Error::with_message(
            ErrorKind::UnsupportedOperation,
            "this 32-bit system is too new for lanradio; install a 64-bit system, or Raspberry Pi OS 12",
        ));
    }
    Ok(())
}

fn find(
    host: &cpal::Host,
    wanted: &str,
    way: Way,
) -> Result<(OutputDevice, cpal::Device), SoundError> {
    let (names, handles): (Vec<_>, Vec<_>) = list_devices(host, way)?.into_iter().unzip();
    let found = names::find(&names, wanted)?;
    let mut pairs = names.iter().zip(handles);
    let (_, handle) = pairs
        .find(|(name, _)| *name == found)
        .ok_or_else(|| refused(&found.id, Reason::Missing))?;
    Ok((found.clone(), handle))
}

/// The entry that is offered under `id`. Any other id counts as a device that is unplugged.
pub(super) fn find_offered<'a>(
    all: &'a [OutputDevice],
    id: &str,
) -> Result<&'a OutputDevice, SoundError> {
    let offered = names::offer(all).into_iter().find(|device| device.id == id);
    let entry = offered.map(|device| device.entry);
    entry.ok_or_else(|| refused(id, Reason::Missing))
}

pub(crate) fn list_devices(
    host: &cpal::Host,
    way: Way,
) -> Result<Vec<(OutputDevice, cpal::Device)>, SoundError> {
    let failed = |error: cpal::Error| device_error(SYSTEM, &error);
    // The default device goes first, and the system's list may not include it.
    let default = way.default(host);
    let listed = match way {
        Way::In => host.input_devices(),
        Way::Out => host.output_devices(),
    };
    let listed = listed.map_err(failed)?;
    let cards = lanradio_sys::sound::cards();
    let mut devices: Vec<(OutputDevice, cpal::Device)> = Vec::new();
    for handle in default.into_iter().chain(listed) {
        let is_default = devices.is_empty();
        if let Ok(id) = handle.id()
            && devices.iter().all(|(other, _)| other.id != id.id())
        {
            let device = OutputDevice {
                is_default,
                ..OutputDevice::new(id.id(), &handle.to_string(), &cards)
            };
            devices.push((device, handle));
        }
    }
    Ok(devices)
}

/// The setting of the device's mixer; `None` if it has none, or is missing.
pub fn mixer_level(choice: &DeviceChoice) -> Option<MixerLevel> {
    let level = quietly(|| {
        let (_, id) = chosen(&host()?, choice, Way::Out)?;
        Ok(lanradio_sys::sound::mixer_level(&id))
    });
    level.ok()?
}

pub(crate) fn chosen(
    host: &cpal::Host,
    choice: &DeviceChoice,
    way: Way,
) -> Result<(cpal::Device, String), SoundError> {
    match choice {
        DeviceChoice::Default => {
            let missing = || refused(DEFAULT, Reason::Missing);
            let device = way.default(host).ok_or_else(missing)?;
            Ok((device, DEFAULT.to_owned()))
        }
        DeviceChoice::Named(wanted) => {
            let (name, device) = find(host, wanted, way)?;
            Ok((device, name.id))
        }
        DeviceChoice::Offered(id) => {
            let listed = list_devices(host, way)?.into_iter();
            let all: Vec<_> = listed.map(|(entry, _)| entry).collect();
            let (name, device) = find(host, &find_offered(&all, id)?.id, way)?;
            Ok((device, name.id))
        }
    }
}

/// The name of the mark that is held while the device is being recorded; `None` on systems that cannot record an output.
pub(crate) fn recording_mark(device: &cpal::Device) -> Option<String> {
    let id = CAN_RECORD_OUTPUTS.then(|| device.id().ok()).flatten()?;
    Some(format!("recording-{}", id.id()))
}

/// The device name that stands for the whole sound system in errors.
const SYSTEM: &str = "";

pub(crate) fn refused(device: &str, reason: Reason) -> SoundError {
    let device = match device {
        SYSTEM => "sound system".into(),
        DEFAULT => "default sound device".into(),
        name => format!("sound device {name}"),
    };
    SoundError::Device { device, reason }
}

pub(crate) fn device_error(device: &str, error: &cpal::Error) -> SoundError {
    let reason = match error.kind() {
        ErrorKind::DeviceNotAvailable => Reason::Missing,
        ErrorKind::DeviceBusy => Reason::Busy,
        ErrorKind::PermissionDenied => Reason::Other(format!(
            "is not accessible to this user ({SOUND_ACCESS_REMEDY})"
        )),
        // The library's messages are whole sentences, but this one becomes part of another.
        _ => Reason::Other(format!(
            "does not work: {}",
            error.to_string().trim_end_matches('.')
        )),
    };
    refused(device, reason)
}

/// Runs `body`, and captures what libasound would write to standard error, since a missing device is retried four times a second. On
/// failure the messages are added to the error, because they name the faulty file, line or device, which an error code does not.
pub(crate) fn quietly<T>(body: impl FnOnce() -> Result<T, SoundError>) -> Result<T, SoundError> {
    let (result, lines) = lanradio_sys::sound::with_messages(body);
    result.map_err(|error| explained(error, &lines))
}

/// Adds libasound's explanation to an error. `lines` has one `function: message` line for each step that failed, the innermost first.
fn explained(error: SoundError, lines: &str) -> SoundError {
    let messages = || lines.lines().filter_map(|line| line.split_once(": "));
    let mut messages = messages().map(|(_, message)| message);
    let SoundError::Device { device, reason } = error else {
        return error;
    };
    let Some(first) = messages.next() else {
        return SoundError::Device { device, reason };
    };
    let file = messages
        .clone()
        .find_map(|message| message.split_once(" may be old or corrupted"));
    if let Some((file, _)) = file {
        // _toplevel_:LINE:COLUMN:MESSAGE
        let line = first.split(':').nth(1).unwrap_or("?");
        return SoundError::Settings(format!(
            "there is an error in {file}, at or before line {line}"
        ));
    }
    let last = messages.next_back().unwrap_or(first);
    let reason = match last.strip_prefix("Unknown PCM ") {
        Some(DEFAULT) => reason,
        Some(name) => Reason::Other(format!("{reason}: ALSA has no device named {name}")),
        None if matches!(reason, Reason::Missing | Reason::Busy) => reason,
        None => Reason::Other(format!("does not work: {first}")),
    };
    SoundError::Device { device, reason }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mistake_in_the_settings_is_named_with_its_file_and_line() {
        let syntax = "_snd_config_load_with_include: _toplevel_:4:0:Unexpected char
config_file_open: /home/ann/.asoundrc may be old or corrupted: consider to remove or fix it
snd_config_update_r: hooks failed, removing configuration
";
        let table = [
            (
                SYSTEM,
                Reason::Other("does not work: 22".into()),
                syntax,
                "there is an error in /home/ann/.asoundrc, at or before line 4",
            ),
            (
                DEFAULT,
                Reason::Missing,
                "snd_pcm_open_noupdate: Unknown PCM hall\n",
                "the default sound device is not available: ALSA has no device named hall",
            ),
            (
                DEFAULT,
                Reason::Missing,
                "parse_card: cannot find card '0'\nx: Unknown PCM default\n",
                "the default sound device is not available",
            ),
            (
                "USB",
                Reason::Other("does not work: 6".into()),
                "snd_dlobj_cache_get0: Cannot open shared library x.so\n",
                "the sound device USB does not work: Cannot open shared library x.so",
            ),
            (
                "USB",
                Reason::Busy,
                "snd_pcm_dmix_open: unable to open slave\n",
                "the sound device USB is in use by another program",
            ),
        ];
        for (device, reason, lines, said) in table {
            assert_eq!(explained(refused(device, reason), lines).to_string(), said);
        }
    }
}
