//! Keyboard shortcuts in the terminal.
//!
//! Those that control the music have the same effect as the commands, for everybody who listens.

use super::{Participant, Role};
use crate::features::site::request::VolumeTarget;
use crate::features::station::member::MemberOutput;
use lanradio_wire::command::Change;
use lanradio_wire::room::{Volume, VolumeChange};
use lanradio_wire::time::Instant;

const HELP: &str = "space: pause or resume · n: next song · p: previous song · + and -: volume · m: mute · v: statistics · q: quit";
/// The change of volume per key press.
const STEP_PERCENT: i16 = 5;

impl Participant {
    /// Whether the command has shortcuts. Short-lived commands have none, and neither has one that reads music from standard input.
    pub(crate) fn takes_keys(&self) -> bool {
        matches!(self.role, Role::Listen { .. } | Role::Send)
            && !self.sources.music.reads_standard_input()
    }

    /// Carries out a shortcut. A change of volume is returned instead, because the site makes it.
    pub(crate) fn handle_key(
        &mut self,
        key: char,
        now: Instant,
    ) -> Option<(VolumeTarget, VolumeChange)> {
        self.now = now;
        match key {
            '?' => self.member.note(HELP),
            'q' => self.member.emit(MemberOutput::Interrupt),
            'v' => self.member.emit(MemberOutput::ToggleStatistics),
            ' ' => self.change_queue(Change::Toggle),
            'n' => self.change_queue(Change::Next(None)),
            'p' => self.change_queue(Change::Previous),
            '+' | '=' => return self.volume_change(|_| VolumeChange::By(STEP_PERCENT)),
            '-' => return self.volume_change(|_| VolumeChange::By(-STEP_PERCENT)),
            'm' => return self.volume_change(|is_muted| VolumeChange::Mute(!is_muted)),
            _ => {}
        }
        None
    }

    fn change_queue(&mut self, change: Change) {
        if self.member.engine.node().followed_term().is_none() {
            return self.member.note("nothing is on air");
        }
        let number = self.member.command_number();
        // The key press is dropped if too many commands are pending.
        let _ = self.member.engine.handle_command(number, change, self.now);
    }

    /// The change for this room, or for all rooms if this node has no loudspeaker. `change` receives whether they are muted.
    fn volume_change(
        &mut self,
        change: fn(bool) -> VolumeChange,
    ) -> Option<(VolumeTarget, VolumeChange)> {
        let node = self.member.engine.node();
        if let Some(volume) = node.volume() {
            return Some((VolumeTarget::Own, change(volume.is_muted)));
        }
        let others = node.roster().peers().filter(|(_, peer)| !peer.fell_silent);
        let volumes: Vec<Volume> = others.filter_map(|(_, peer)| peer.volume).collect();
        if volumes.is_empty() {
            self.member.note("nobody is listening");
            return None;
        }
        let is_muted = volumes.iter().all(|volume| volume.is_muted);
        Some((VolumeTarget::Station, change(is_muted)))
    }
}
