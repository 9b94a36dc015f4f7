//! Facts about the sound hardware that cpal does not report.

pub use crate::system::sound::{card_rate, cards, mixer_level, with_messages};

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
