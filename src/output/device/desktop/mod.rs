//! The desktop's sound server, PipeWire or PulseAudio: its sinks, and whether lanradio can be heard on it.
//!
//! The server's own tools are asked, so that a computer without a desktop needs none of its libraries. `pactl` knows both servers, and
//! `pw-dump` is the fallback for a PipeWire desktop without it.

mod pactl;
mod pw_dump;
#[cfg(test)]
pub(super) mod tests;
mod tools;

use crate::base::device_names::{OutputDevice, sink_name};
use lanradio_core::site::room_settings::DEFAULT_DEVICE;
use lanradio_sys::sound::Plugin;
pub(crate) use tools::{Subscription, has_pipewire, query};

/// The sink from which `send --input lanradio` records.
pub(crate) const CAPTURE_SINK: &str = "lanradio";
/// The sink that a server creates when it has no other.
const DUMMY_SINK: &str = "auto_null";

/// The state of a sound server at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Desktop {
    /// It is this computer's PipeWire.
    pub(crate) is_pipewire: bool,
    sinks: Vec<Sink>,
    /// The name of the sink on which a new stream would play.
    default_sink: String,
    /// The stream of this process, if it has one.
    stream: Option<Stream>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Sink {
    id: u64,
    name: String,
    description: String,
    /// It is muted, or turned all the way down.
    is_muted: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Stream {
    sink_id: Option<u64>,
    is_muted: bool,
}

/// Why a sound server plays nothing, although it takes the sound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Silence {
    /// It has only its dummy output.
    Dummy,
    /// The sink that the user has chosen is gone.
    SinkGone,
    SinkMuted,
    StreamMuted,
}

impl Desktop {
    /// The sinks that lead to a loudspeaker.
    pub(crate) fn outputs(&self) -> Vec<OutputDevice> {
        let is_real = |sink: &&Sink| ![DUMMY_SINK, CAPTURE_SINK].contains(&sink.name.as_str());
        let real = self.sinks.iter().filter(is_real);
        real.map(|sink| OutputDevice::of_sink(&sink.name, &sink.description))
            .collect()
    }

    /// The plugins that reach this server, the best one first. On PipeWire, the PulseAudio plugin reports a wrong latency.
    pub(crate) fn plugins(&self) -> &'static [Plugin] {
        if self.is_pipewire {
            &[Plugin::PipeWire, Plugin::Pulse]
        } else {
            &[Plugin::Pulse]
        }
    }

    /// Why this process is not heard on the device with this id, or would not be if it began to play.
    pub(crate) fn silence(&self, device: &str) -> Option<Silence> {
        let named = |name: &str| self.sinks.iter().find(|sink| sink.name == name);
        let sink = match (self.stream, sink_name(device).map(named)) {
            (_, Some(None)) => return Some(Silence::SinkGone),
            (Some(stream), _) if stream.is_muted => return Some(Silence::StreamMuted),
            (Some(stream), _) => self
                .sinks
                .iter()
                .find(|sink| Some(sink.id) == stream.sink_id),
            (None, Some(chosen)) => chosen,
            // An alias may lead to any sink.
            (None, None) => named(&self.default_sink).filter(|_| device == DEFAULT_DEVICE),
        }?;
        if sink.name == DUMMY_SINK {
            Some(Silence::Dummy)
        } else {
            sink.is_muted.then_some(Silence::SinkMuted)
        }
    }
}

/// The sink that the user's environment puts in place of the default one.
pub(crate) fn sink_of_environment() -> Option<String> {
    let mut names = ["PIPEWIRE_NODE", "PULSE_SINK"]
        .into_iter()
        .flat_map(std::env::var);
    names.find(|name| !name.is_empty())
}
