//! Keyboard shortcuts in the terminal.
//!
//! They have the same effect as the commands, for everybody who listens.

use super::Participant;
use crate::console::Console;
use lanradio_sys::keys::Keys;
use lanradio_sys::{random, signals};
use lanradio_wire::command::Change;
use lanradio_wire::room::{Volume, VolumeChange};

const HELP: &str = "space: pause or resume · n: next song · p: previous song · + and -: volume · m: mute · q: quit";
/// By so much a key turns the volume, in per cent.
const STEP: i16 = 5;

impl Participant {
    /// Takes keys from now on, if somebody can type some.
    pub(super) fn take_keys(&mut self, console: &mut dyn Console) {
        // What is typed may be meant for a file called "-"; and who only adds songs is about to go.
        let reads_stdin =
            (self.source.as_ref()).is_some_and(|source| source.reads_standard_input());
        if reads_stdin || self.adding.is_some() || self.announcement.is_some() {
            return;
        }
        match Keys::start(&self.session.signals, self.session.waiter.waker()) {
            Ok(keys) => self.keys = keys,
            Err(error) => console.detail(&format!("keyboard shortcuts are unavailable: {error}")),
        }
        if self.keys.is_some() {
            console.note("press ? for keyboard shortcuts");
        }
    }

    /// Does what was typed.
    pub(super) fn obey_keys(&mut self, console: &mut dyn Console) {
        while let Some(key) = self.keys.as_ref().and_then(Keys::typed) {
            match key {
                '?' => console.note(HELP),
                'q' => signals::interrupt(),
                ' ' => self.want(Change::Toggle, console),
                'n' => self.want(Change::Next(None), console),
                'p' => self.want(Change::Previous, console),
                '+' | '=' => self.turn_rooms(|_| VolumeChange::By(STEP), console),
                '-' => self.turn_rooms(|_| VolumeChange::By(-STEP), console),
                'm' => self.turn_rooms(|is_muted| VolumeChange::Mute(!is_muted), console),
                _ => {}
            }
        }
    }

    fn want(&mut self, change: Change, console: &mut dyn Console) {
        let (node, now) = (&mut self.member.engine.node, self.session.clock.now());
        if node.followed_term().is_none() {
            return console.note("nothing is on air");
        }
        // Without a number it could not be asked for twice; without room for it, too much was typed.
        let _taken = random::node_id().map(|number| node.handle_command(number, change, now));
    }

    /// Turns the volume here; where nothing is heard, as at a sender, in all rooms. `change` is told whether it is silent there.
    fn turn_rooms(&mut self, change: fn(bool) -> VolumeChange, console: &mut dyn Console) {
        let (node, now) = (&mut self.member.engine.node, self.session.clock.now());
        let Ok(number) = random::node_id() else {
            return;
        };
        if let Some(volume) = node.volume() {
            node.handle_volume(number, node.config().node, change(volume.is_muted), now);
            return;
        }
        let others = node.roster().peers().filter(|(_, peer)| !peer.fell_silent);
        let volumes: Vec<Volume> = others.filter_map(|(_, peer)| peer.volume).collect();
        if volumes.is_empty() {
            return console.note("nobody is listening");
        }
        let change = change(volumes.iter().all(|volume| volume.is_muted));
        for command in node.plan_all_rooms(number, change) {
            node.handle_volume(command.number, command.room, command.change, now);
        }
    }
}
