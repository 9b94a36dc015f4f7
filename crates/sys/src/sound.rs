//! The parts of the sound system that cpal does not reach.

pub use crate::system::sound::{
    Playback, PulseStream, backend, cards, default_device, has_wider_time, mixer_level,
    name_streams, with_messages,
};

/// What plays the sound of a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backend {
    /// A card.
    Card {
        /// The rate nearest to the wanted one at which it plays without ALSA's resampler.
        rate_hz: u32,
    },
    /// A sound server, through this plugin.
    Server(Plugin),
    /// Anything else, or a device that cannot be opened.
    Unknown,
}

/// One of ALSA's plugins for a sound server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Plugin {
    /// PipeWire's native plugin.
    PipeWire,
    /// The PulseAudio plugin, which PipeWire serves too.
    Pulse,
}

impl Plugin {
    /// The name of its ALSA device.
    pub fn name(self) -> &'static str {
        match self {
            Plugin::PipeWire => "pipewire",
            Plugin::Pulse => "pulse",
        }
    }
}

/// How ALSA's default device is configured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DefaultDevice {
    /// It is not configured, and so is a bare card.
    BareCard,
    /// It is this plugin, without a server, a sink or any other setting of its own.
    Server(Plugin),
    /// Anything else.
    Other,
}

/// A sound card.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Card {
    /// Its number, as in `hw:1`. It can change between boots.
    pub number: u32,
    /// Its id, as in `hw:CARD=Headphones`.
    pub id: String,
}

/// The setting of a device's mixer, from the quietest to the loudest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MixerLevel {
    /// It is switched off, or turned all the way down.
    Muted,
    /// It is so low that the music is barely audible.
    VeryLow,
    /// Anything louder.
    Audible,
}
