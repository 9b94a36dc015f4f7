//! The kinds of device, whose timestamps have different errors.

use lanradio_sys::sound::{Backend, Plugin};

/// The source of a device's timestamps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeviceKind {
    /// The kernel's driver for a sound card.
    Card,
    /// PipeWire's plugin for ALSA.
    PipeWire,
    /// PulseAudio's library, through its plugin for ALSA.
    Pulse,
    /// Another sound server, or anything else.
    Server,
}

impl DeviceKind {
    /// Whether the sound goes to PipeWire or PulseAudio.
    pub(crate) fn is_desktop(self) -> bool {
        matches!(self, DeviceKind::PipeWire | DeviceKind::Pulse)
    }
}

impl From<Plugin> for DeviceKind {
    fn from(plugin: Plugin) -> DeviceKind {
        match plugin {
            Plugin::PipeWire => DeviceKind::PipeWire,
            Plugin::Pulse => DeviceKind::Pulse,
        }
    }
}

impl From<Backend> for DeviceKind {
    fn from(backend: Backend) -> DeviceKind {
        match backend {
            Backend::Card { .. } => DeviceKind::Card,
            Backend::Server(plugin) => plugin.into(),
            Backend::Unknown => DeviceKind::Server,
        }
    }
}
