//! The name that an uploaded sound gets.
//!
//! Two people may each have a `bell.mp3`. Adding a rule must not change what the other rules ring, so the second file is numbered.

use super::copies::Copies;
use super::recording::Recording;
use crate::refusal::Refusal;
use crate::table::{BUILT_IN_SOUNDS, Sound, Timetable, numbered};
use lanradio_wire::directory::is_same_name;

/// The timetable's entry for an upload. It is an existing one if the same file has been uploaded under this name before.
///
/// # Errors
/// If a built-in sound is to be replaced.
pub fn entry_for(
    upload: &Recording,
    name: &str,
    replaces: bool,
    table: &Timetable,
    copies: &Copies,
) -> Result<Sound, Refusal> {
    let is_built_in = |name: &str| BUILT_IN_SOUNDS.iter().any(|own| is_same_name(own, name));
    if replaces && is_built_in(name) {
        return Err(Refusal::invalid(format!(
            "the sound {name} is built in, and cannot be replaced; choose another name"
        )));
    }
    // There are more candidates than sounds, so at least one is free.
    let count = if replaces { 1 } else { table.sounds.len() + 2 };
    let names = (1..=count).map(|number| numbered(name, number));
    let names: Vec<_> = names.filter(|name| !is_built_in(name)).collect();
    let is_same = |sound: &&Sound| {
        let copy = copies.by_id(sound.id);
        sound.id == upload.id()
            || !replaces && copy.is_some_and(|copy| copy.has_same_origin(upload))
    };
    if let Some(same) = names
        .iter()
        .find_map(|name| table.sound(name).filter(is_same))
    {
        return Ok(same.clone());
    }
    // A lost sound's plain name may be reused. A numbered name belongs to a different file, which may come back.
    let may_take = |(index, name): &(usize, &String)| {
        table
            .sound(name)
            .is_none_or(|old| replaces || *index == 0 && copies.is_lost(old.id))
    };
    let name = names.iter().enumerate().find(may_take);
    let name = name.map_or("", |(_, name)| name);
    Ok(upload.listed_as(table.sound(name).map_or(name, |old| &old.name).to_owned()))
}
