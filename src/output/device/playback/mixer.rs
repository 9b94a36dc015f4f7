//! The watch over the desktop's mixer, which can silence a room whose device works.

use crossbeam_channel::TryRecvError;

use crate::output::device::clock::DeviceKind;
use crate::output::device::desktop::{Silence, Subscription};
use lanradio_sys::wait::Waker;

/// Follows the sound server that the room's device belongs to, if there is one.
pub(super) struct MixerWatch {
    waker: Waker,
    subscription: Option<Subscription>,
    /// The name of the room's device.
    device: String,
    silence: Option<Silence>,
}

impl MixerWatch {
    /// `waker` is woken when [`MixerWatch::silence`] may have changed.
    pub(super) fn new(waker: Waker) -> MixerWatch {
        MixerWatch {
            waker,
            subscription: None,
            device: String::new(),
            silence: None,
        }
    }

    /// Follows a device that has just been found or opened.
    pub(super) fn follow(&mut self, device: &str, kind: DeviceKind) {
        self.stop();
        if kind.is_desktop() {
            self.device = device.into();
            self.subscription = Subscription::start(self.waker.clone());
        }
    }

    pub(super) fn stop(&mut self) {
        self.subscription = None;
        self.silence = None;
    }

    /// Why the room is silent, according to the server's latest state.
    pub(super) fn silence(&mut self) -> Option<Silence> {
        while let Some(subscription) = &self.subscription {
            match subscription.poll_state() {
                Ok(desktop) => self.silence = desktop.silence(&self.device),
                Err(TryRecvError::Disconnected) => self.stop(),
                Err(TryRecvError::Empty) => break,
            }
        }
        self.silence
    }
}
