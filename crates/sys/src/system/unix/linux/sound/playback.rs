//! Playback on a sink of a sound server, and the name of lanradio's streams in the server's mixer.
//!
//! cpal opens only the devices that ALSA lists, and ALSA does not list sinks. It also limits a buffer to two periods.

use std::io;
use std::time::Duration;

use alsa::pcm::{Access, Format, Frames, HwParams, PCM};
use alsa::{Direction, ValueOr};

use crate::sound::Plugin;

/// The longest wait for room in the buffer, so that the caller can stop although the server hangs.
const WAIT_MS: u32 = 100;

/// A stereo stream.
pub struct Playback {
    pcm: PCM,
    rate_hz: u32,
    period: Frames,
}

impl Playback {
    /// Connects to `sink`, or to the default sink. Nothing is played until all `periods` of the buffer are written.
    ///
    /// # Errors
    /// [`io::ErrorKind::NotFound`] if the plugin is not installed, or whatever the server refuses.
    pub fn open(
        plugin: Plugin,
        sink: Option<&str>,
        rate_hz: u32,
        period_frames: u32,
        periods: u8,
    ) -> io::Result<Playback> {
        let quoted = sink.map(|sink| sink.replace('\\', "\\\\").replace('"', "\\\""));
        let device = match (plugin, quoted) {
            (_, None) => plugin.name().into(),
            (Plugin::PipeWire, Some(sink)) => format!("pipewire:NODE=\"{sink}\""),
            (Plugin::Pulse, Some(sink)) => format!("pulse:DEVICE=\"{sink}\""),
        };
        let pcm = PCM::new(&device, Direction::Playback, true).map_err(os_error)?;
        let period =
            configure(&pcm, rate_hz, period_frames as Frames, periods.into()).map_err(os_error)?;
        Ok(Playback {
            pcm,
            rate_hz,
            period,
        })
    }

    /// Checks that the plugin is installed and reaches its server, without creating a stream.
    ///
    /// # Errors
    /// As for [`Playback::open`].
    pub fn check(plugin: Plugin) -> io::Result<()> {
        PCM::new(plugin.name(), Direction::Playback, true)
            .map(drop)
            .map_err(os_error)
    }

    /// The period that the plugin has granted.
    pub fn period_frames(&self) -> u32 {
        self.period as u32
    }

    /// Waits a moment for room for one period. If there is room, returns the time until the next frame is heard.
    ///
    /// # Errors
    /// [`io::ErrorKind::BrokenPipe`] after an underrun, from which the stream recovers by itself.
    pub fn wait(&self) -> io::Result<Option<Duration>> {
        let state = self
            .pcm
            .wait(Some(WAIT_MS))
            .and_then(|_| self.pcm.avail_delay());
        let (room, delay) = state.map_err(|error| self.recover(error))?;
        Ok((room >= self.period).then(|| Duration::from_secs(delay.max(0) as u64) / self.rate_hz))
    }

    /// Writes one period of stereo pairs.
    ///
    /// # Errors
    /// As for [`Playback::wait`].
    pub fn write(&self, pairs: &[f32]) -> io::Result<()> {
        let written = self.pcm.io_f32().and_then(|io| io.writei(pairs));
        written.map(drop).map_err(|error| self.recover(error))
    }

    fn recover(&self, error: alsa::Error) -> io::Error {
        let error = os_error(error);
        if error.kind() == io::ErrorKind::BrokenPipe {
            // If this fails, so does the next call.
            let _ = self.pcm.prepare();
        }
        error
    }
}

/// Makes the sound servers call this process's streams `lanradio`, unless the user has set their properties.
///
/// The plugins take a name only from the environment. So call this first in `main`; it does nothing once there is a second thread.
#[expect(unsafe_code, reason = "the plugins have no other setting for it")]
pub fn name_streams() {
    if !std::fs::read_dir("/proc/self/task").is_ok_and(|threads| threads.count() == 1) {
        return;
    }
    let names = "application.name=lanradio media.name=lanradio";
    let id = std::process::id();
    let pipewire = format!("{{ {names} node.description=lanradio application.process.id={id} }}");
    for (variable, value) in [
        ("PIPEWIRE_PROPS", pipewire.as_str()),
        ("PULSE_PROP_OVERRIDE", names),
    ] {
        if std::env::var_os(variable).is_none() {
            // SAFETY: there is no other thread that could be reading the environment.
            unsafe { std::env::set_var(variable, value) };
        }
    }
}

/// Sets the format and the buffer, and returns the period that was granted.
fn configure(pcm: &PCM, rate_hz: u32, period: Frames, periods: Frames) -> alsa::Result<Frames> {
    let hardware = HwParams::any(pcm)?;
    hardware.set_access(Access::RWInterleaved)?;
    hardware.set_format(Format::float())?;
    hardware.set_channels(2)?;
    hardware.set_rate(rate_hz, ValueOr::Nearest)?;
    hardware.set_buffer_size_near(periods * period)?;
    let period = hardware.set_period_size_near(period, ValueOr::Nearest)?;
    pcm.hw_params(&hardware)?;
    let software = pcm.sw_params_current()?;
    software.set_start_threshold(periods * period)?;
    software.set_avail_min(period)?;
    pcm.sw_params(&software)?;
    Ok(period)
}

fn os_error(error: alsa::Error) -> io::Error {
    io::Error::from_raw_os_error(error.errno())
}
