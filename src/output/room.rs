//! Initial volume of this room: the last volume, capped by the configured maximum.

use super::writer::OutputConfig;
use crate::console::Console;
use crate::output::room_memory::RoomMemory;
use lanradio_wire::room::{MAX_VOLUME, Volume};

/// The settings for a room's maximum and initial volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Room {
    /// The maximum volume in per cent, which no request can exceed.
    pub most: u16,
    /// Whether the volume is stored for the next run.
    pub remembers: bool,
    /// Whether the room starts at the configured volume instead of the stored one.
    pub ignores_stored: bool,
}

impl Default for Room {
    fn default() -> Room {
        Room {
            most: MAX_VOLUME,
            remembers: false,
            ignores_stored: true,
        }
    }
}

impl Room {
    /// Starts reading the stored volume of `output`; `None` if its volume is not stored.
    pub(crate) fn memory(self, output: &OutputConfig) -> Option<RoomMemory> {
        output
            .name()
            .filter(|_| self.remembers)
            .map(RoomMemory::of_user)
    }

    /// The initial volume: the stored one if it applies, or else `percent`.
    pub(crate) fn first_volume(
        self,
        percent: u16,
        memory: Option<&mut RoomMemory>,
        name: &str,
        console: &mut dyn Console,
    ) -> Volume {
        let known = memory.as_deref().filter(|_| !self.ignores_stored);
        let volume = known.and_then(RoomMemory::recall).unwrap_or(Volume {
            percent,
            is_muted: false,
        });
        let volume = Volume {
            percent: volume.percent.min(self.most),
            ..volume
        };
        if let Some(memory) = memory.filter(|_| self.ignores_stored) {
            memory.keep(volume);
        }
        if volume.is_muted {
            console.note(&format!(
                "this room is muted; to unmute it, run: lanradio volume {name} unmute"
            ));
        }
        volume
    }
}
