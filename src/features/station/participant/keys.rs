//! Keyboard shortcuts in the terminal.
//!
//! They have the same effect as the commands, for everybody who listens.

use super::{Participant, Role};
use crate::features::station::member::MemberOutput;
use lanradio_core::engine::RoomCommand;
use lanradio_wire::command::Change;
use lanradio_wire::room::{Volume, VolumeChange};
use lanradio_wire::time::Instant;

const HELP: &str = "space: pause or resume · n: next song · p: previous song · + and -: volume · m: mute · q: quit";
/// The change of volume per key press.
const STEP_PERCENT: i16 = 5;

impl Participant {
    /// Whether the command has shortcuts. Short-lived commands have none, and neither has one that reads music from standard input.
    pub(crate) fn takes_keys(&self) -> bool {
        matches!(self.role, Role::Listen { .. } | Role::Send)
            && !self.sources.music.reads_standard_input()
    }

    pub(crate) fn handle_key(&mut self, key: char, now: Instant) {
        self.now = now;
        match key {
            '?' => self.member.note(HELP),
            'q' => self.member.emit(MemberOutput::Interrupt),
            ' ' => self.change_queue(Change::Toggle),
            'n' => self.change_queue(Change::Next(None)),
            'p' => self.change_queue(Change::Previous),
            '+' | '=' => self.change_volume(|_| VolumeChange::By(STEP_PERCENT)),
            '-' => self.change_volume(|_| VolumeChange::By(-STEP_PERCENT)),
            'm' => self.change_volume(|is_muted| VolumeChange::Mute(!is_muted)),
            _ => {}
        }
    }

    fn change_queue(&mut self, change: Change) {
        if self.member.engine.node().followed_term().is_none() {
            return self.member.note("nothing is on air");
        }
        let number = self.member.command_number();
        // The key press is dropped if too many commands are pending.
        let _ = self.member.engine.handle_command(number, change, self.now);
    }

    /// Changes the volume of this room, or of all rooms if this node has no loudspeaker. `change` receives whether they are muted.
    fn change_volume(&mut self, change: fn(bool) -> VolumeChange) {
        let number = self.member.command_number();
        let engine = &mut self.member.engine;
        let now = self.now;
        if let Some(volume) = engine.node().volume() {
            let command = RoomCommand {
                room: engine.node().config().node,
                number,
                change: change(volume.is_muted),
                weight: None,
            };
            engine.handle_volume(command, now);
            return;
        }
        let others = engine
            .node()
            .roster()
            .peers()
            .filter(|(_, peer)| !peer.fell_silent);
        let volumes: Vec<Volume> = others.filter_map(|(_, peer)| peer.volume).collect();
        if volumes.is_empty() {
            return self.member.note("nobody is listening");
        }
        let change = change(volumes.iter().all(|volume| volume.is_muted));
        for command in engine.plan_all_rooms(number, change) {
            engine.handle_volume(command, now);
        }
    }
}
