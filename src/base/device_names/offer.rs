//! The sound devices that a computer offers to its site.
//!
//! A choice from the network is only ever compared with this list, and is never passed to the sound system. ALSA would take
//! `file:FILE=PATH` as a name, and write to that path.

use super::{OutputDevice, is_device, outputs, sink_name};
use lanradio_core::site::room_settings::DEFAULT_DEVICE;

/// The most devices that are offered.
const MAX_OFFERED: usize = 64;
/// The kinds of entry that write to a file or a pipe.
const WRITING: [&str; 2] = ["file", "tee"];

/// An output that the site can choose.
#[derive(Debug)]
pub(crate) struct Offered<'a> {
    /// It names the card by its id, because the card's number can change between boots.
    pub(crate) id: String,
    /// For people. No two outputs have the same one.
    pub(crate) name: String,
    /// The entry to open.
    pub(crate) entry: &'a OutputDevice,
}

/// One entry for each output. The desktop's outputs come first, then cards that somebody has added, then those that are built in, and then
/// sound servers and aliases. ALSA's default is left out, because it is what plays without a choice.
pub(crate) fn offer(all: &[OutputDevice]) -> Vec<Offered<'_>> {
    let mut entries = outputs(all.iter().filter(|entry| {
        is_device(entry) && entry.id != DEFAULT_DEVICE && !WRITING.contains(&entry.address().kind)
    }));
    entries.sort_by_key(|entry| {
        (
            sink_name(&entry.id).is_none(),
            !entry.is_on_real_card(),
            entry.is_built_in(),
        )
    });
    let mut offered: Vec<Offered<'_>> = Vec::new();
    for entry in entries.into_iter().take(MAX_OFFERED) {
        let plain = plain_name(entry);
        let namesakes = offered
            .iter()
            .filter(|other| plain_name(other.entry) == plain);
        let name = match namesakes.count() {
            0 => plain.into(),
            count => format!("{plain} ({})", count + 1),
        };
        let id = lasting_id(entry);
        offered.push(Offered { id, name, entry });
    }
    offered
}

fn lasting_id(entry: &OutputDevice) -> String {
    let address = entry.address();
    match (&entry.card, address.card) {
        (Some(card), Some(named)) if named != card.id => {
            format!("{}:CARD={},DEV={}", address.kind, card.id, address.output)
        }
        _ => entry.id.clone(),
    }
}

/// ALSA describes an output as `CARD, OUTPUT`, and many drivers give both the same name.
fn plain_name(entry: &OutputDevice) -> &str {
    let description = entry.description.trim();
    match description.split_once(", ") {
        Some((card, output)) if card == output => card,
        _ if description.is_empty() => &entry.id,
        _ => description,
    }
}
