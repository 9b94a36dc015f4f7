//! Queries of ALSA's configuration, cards and mixers, and capture of libasound's messages.

mod playback;
mod pulse;

use alsa::mixer::{MilliBel, Mixer, Selem, SelemChannelId, SelemId};
use alsa::pcm::{HwParams, PCM};
use alsa::{Ctl, Direction, ValueOr};

use crate::sound::{Backend, Card, DefaultDevice, MixerLevel, Plugin};
pub use playback::{Playback, name_streams};
pub use pulse::PulseStream;

/// The mixer controls that all sound passes through. `Digital` is that of most I2S HATs.
const MAIN_CONTROLS: [&str; 3] = ["Master", "PCM", "Digital"];
/// The controls of single outputs. It is usual for one of them to be muted.
const OUTPUT_CONTROLS: [&str; 2] = ["Speaker", "Headphone"];
/// A control is very low at -40 dB or, if it has no scale, in the lowest tenth of its range.
const VERY_LOW: MilliBel = MilliBel(-4_000);
const VERY_LOW_PERCENT: i64 = 10;
/// The beginnings of the lines, apart from the type, with which distributions define a sound server as the default device.
const STOCK_FIELDS: [&str; 7] = [
    "hint",
    "show ",
    "description ",
    "}",
    "fallback ",
    "capture_node ",
    "playback_node '-1'",
];

/// Runs `body`, and returns with its result what libasound would have written to standard error meanwhile.
pub fn with_messages<T>(body: impl FnOnce() -> T) -> (T, String) {
    // The handler collects this thread's lines until another handler replaces it.
    let lines = alsa::Output::local_error_handler();
    let result = body();
    let lines = lines.map_or_else(|_| String::new(), |lines| lines.borrow().to_string());
    (result, lines)
}

/// Whether libasound's `timespec` is wider than this program's, as on 32-bit Debian 13. Reading a timestamp then overwrites the stack.
pub fn has_wider_time() -> bool {
    timestamp_bytes() > size_of::<alsa_sys::snd_htimestamp_t>()
}

/// How many bytes libasound writes for a timestamp.
#[expect(unsafe_code, reason = "the alsa crate assumes the size")]
fn timestamp_bytes() -> usize {
    // SAFETY: the function only returns a constant.
    let status_bytes = unsafe { alsa_sys::snd_pcm_status_sizeof() };
    let status = vec![0_u64; status_bytes.div_ceil(size_of::<u64>())];
    let mut words = [u64::MAX; 2];
    // SAFETY: a zeroed status is valid, and there is room for either kind of `timespec`.
    unsafe {
        alsa_sys::snd_pcm_status_get_htstamp(status.as_ptr().cast(), words.as_mut_ptr().cast());
    }
    size_of::<u64>() * words.iter().filter(|word| **word != u64::MAX).count()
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

/// What plays the sound of `device`, if that is opened at about `wanted_hz`.
pub fn backend(device: &str, wanted_hz: u32) -> Backend {
    let probe = || -> alsa::Result<Backend> {
        let pcm = PCM::new(device, Direction::Playback, true)?;
        if pcm.info()?.get_card() >= 0 {
            let parameters = HwParams::any(&pcm)?;
            parameters.set_rate_resample(false)?;
            let rate_hz = parameters.set_rate_near(wanted_hz, ValueOr::Nearest)?;
            return Ok(Backend::Card { rate_hz });
        }
        // Only the dump names the plugin behind an alias.
        let mut dump = alsa::Output::buffer_open()?;
        pcm.dump(&mut dump)?;
        Ok(match dump.to_string() {
            dump if dump.contains("PipeWire") => Backend::Server(Plugin::PipeWire),
            dump if dump.contains("PulseAudio") => Backend::Server(Plugin::Pulse),
            _ => Backend::Unknown,
        })
    };
    probe().unwrap_or(Backend::Unknown)
}

/// How the default device is configured. It is not opened, because that could take a card away from a sound server.
pub fn default_device() -> DefaultDevice {
    let read = || -> alsa::Result<DefaultDevice> {
        let mut config = alsa::Output::buffer_open()?;
        alsa::config::update_ref()?.save(&mut config)?;
        Ok(default_device_in(&config.to_string()))
    };
    read().unwrap_or(DefaultDevice::Other)
}

/// Reads the default device from a configuration as libasound writes it.
fn default_device_in(config: &str) -> DefaultDevice {
    let mut lines = config.lines();
    let definition = match lines.find_map(|line| line.strip_prefix("pcm.default ")) {
        Some("{") => {
            let fields = lines.take_while(|line| *line != "}").map(str::trim);
            fields
                .filter(|field| !STOCK_FIELDS.iter().any(|start| field.starts_with(start)))
                .collect()
        }
        alias => Vec::from_iter(alias),
    };
    match definition[..] {
        ["'cards.pcm.default'" | "cards.pcm.default"] => DefaultDevice::BareCard,
        ["pipewire" | "type pipewire"] => DefaultDevice::Server(Plugin::PipeWire),
        ["pulse" | "type pulse"] => DefaultDevice::Server(Plugin::Pulse),
        _ => DefaultDevice::Other,
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn measured_timestamp_has_the_size_that_the_bindings_declare() {
        assert_eq!(timestamp_bytes(), size_of::<alsa_sys::snd_htimestamp_t>());
        assert!(!has_wider_time());
    }

    #[test]
    fn default_that_names_a_card_a_server_or_a_sink_is_the_users_own() {
        for (definition, expected) in [
            ("'cards.pcm.default'", DefaultDevice::BareCard),
            (
                "{\n\ttype pipewire\n\tplayback_node '-1'\n\thint {\n\t\tshow on\n\t}\n}",
                DefaultDevice::Server(Plugin::PipeWire),
            ),
            (
                "{\n\ttype pipewire\n\tplayback_node patio\n}",
                DefaultDevice::Other,
            ),
            ("pulse", DefaultDevice::Server(Plugin::Pulse)),
            (
                "{\n\ttype pulse\n\tfallback sysdefault\n}",
                DefaultDevice::Server(Plugin::Pulse),
            ),
            ("{\n\ttype pulse\n\tdevice patio\n}", DefaultDevice::Other),
            ("{\n\ttype pulse\n\tserver attic\n}", DefaultDevice::Other),
            ("{\n\ttype hw\n\tcard 1\n}", DefaultDevice::Other),
        ] {
            let config =
                format!("pcm.default {definition}\npcm.pulse {{\n\ttype pulse\n\tdevice x\n}}\n");
            assert_eq!(default_device_in(&config), expected, "{definition}");
        }
    }
}
