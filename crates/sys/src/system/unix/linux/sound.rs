//! Queries of ALSA's cards and mixers, and capture of libasound's messages.

use alsa::mixer::{MilliBel, Mixer, Selem, SelemChannelId, SelemId};
use alsa::pcm::{HwParams, PCM};
use alsa::{Ctl, Direction, ValueOr};

use crate::sound::{Card, MixerLevel};

/// The mixer controls that all sound passes through. `Digital` is that of most I2S HATs.
const MAIN_CONTROLS: [&str; 3] = ["Master", "PCM", "Digital"];
/// The controls of single outputs. It is usual for one of them to be muted.
const OUTPUT_CONTROLS: [&str; 2] = ["Speaker", "Headphone"];
/// A control is very low at -40 dB or, if it has no scale, in the lowest tenth of its range.
const VERY_LOW: MilliBel = MilliBel(-4_000);
const VERY_LOW_PERCENT: i64 = 10;

/// Runs `body`, and returns with its result what libasound would have written to standard error meanwhile.
pub fn with_messages<T>(body: impl FnOnce() -> T) -> (T, String) {
    // The handler collects this thread's lines until another handler replaces it.
    let lines = alsa::Output::local_error_handler();
    let result = body();
    let lines = lines.map_or_else(|_| String::new(), |lines| lines.borrow().to_string());
    (result, lines)
}

/// The cards that this user may use.
pub fn cards() -> Vec<Card> {
    let describe = |card: alsa::Card| {
        let info = Ctl::from_card(&card, false).ok()?.card_info().ok()?;
        Some(Card {
            number: u32::try_from(card.get_index()).ok()?,
            id: info.get_id().ok()?.to_owned(),
        })
    };
    let cards = alsa::card::Iter::new().flatten();
    cards.filter_map(describe).collect()
}

/// The rate nearest to `wanted_hz` at which the card behind `device` plays without ALSA's resampler.
///
/// Returns `None` if the device cannot be opened, or is not backed by a card, as with a sound server.
pub fn card_rate(device: &str, wanted_hz: u32) -> Option<u32> {
    let pcm = PCM::new(device, Direction::Playback, true).ok()?;
    if pcm.info().ok()?.get_card() < 0 {
        return None;
    }
    let parameters = HwParams::any(&pcm).ok()?;
    parameters.set_rate_resample(false).ok()?;
    parameters.set_rate_near(wanted_hz, ValueOr::Nearest).ok()
}

/// The setting of the mixer that belongs to `device`; `None` if there is none.
pub fn mixer_level(device: &str) -> Option<MixerLevel> {
    let card = device
        .split_once("CARD=")
        .and_then(|(_, rest)| rest.split(',').next());
    let name = card.map_or(device.into(), |card| format!("hw:{card}"));
    let mixer = Mixer::new(&name, false).ok()?;
    let level = |name: &str| Some(level_of(&mixer.find_selem(&SelemId::new(name, 0))?));
    let loudest_output = OUTPUT_CONTROLS.into_iter().filter_map(level).max();
    let main = MAIN_CONTROLS.into_iter().filter_map(level);
    main.chain(loudest_output).min()
}

fn level_of(control: &Selem<'_>) -> MixerLevel {
    let channel = SelemChannelId::mono();
    if control.get_playback_switch(channel) == Ok(0) {
        return MixerLevel::Muted;
    }
    let Ok(volume) = control.get_playback_volume(channel) else {
        return MixerLevel::Audible;
    };
    let (lowest, highest) = control.get_playback_volume_range();
    let is_very_low = match control.get_playback_vol_db(channel) {
        Ok(gain) => gain <= VERY_LOW,
        Err(_) => 100 * (volume - lowest) < VERY_LOW_PERCENT * (highest - lowest),
    };
    if volume == lowest {
        MixerLevel::Muted
    } else if is_very_low {
        MixerLevel::VeryLow
    } else {
        MixerLevel::Audible
    }
}
