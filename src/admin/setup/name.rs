//! The step that names the room.

use super::dialogue::{Answers, Dialogue};
use super::locks::{Lock, NAME};
use super::machine::Machine;
use crate::base::error::AppError;
use lanradio_core::wording::check_line;
use lanradio_sys::host::{MAX_NAME_BYTES, node_name};
use lanradio_wire::directory::is_same_name;

/// Names the box's speaker in the site.
///
/// # Errors
/// If a flag asks for a name that a lock forbids, or the service refuses it.
pub(super) fn choose(
    answers: &Answers,
    machine: &mut dyn Machine,
    user: &mut dyn Dialogue,
) -> Result<(), AppError> {
    let wanted = answers.name.as_deref();
    match NAME.lock(machine)? {
        None => {}
        // The room gets its old name back first, so that the timetable's rules follow it to a new one.
        Some(Lock::Setting(name)) if NAME.offer_to_unlock(&name, machine, user)? => {
            rename(&node_name(&name), machine, user)?;
        }
        Some(lock) => return NAME.leave_locked(&lock, wanted, machine, user),
    }
    if let Some(name) = wanted {
        return rename(name, machine, user);
    }
    if !user.is_attended() {
        return Ok(());
    }
    let present = machine.room()?.name;
    let offline = machine.offline_rooms()?;
    if !offline.is_empty() {
        user.say(&format!(
            "These rooms are offline: {}. If this computer replaces one, enter its name.",
            offline.join(", ")
        ));
    }
    let name = ask(&present, user)?;
    let question = format!("Does this computer replace the offline {name}?");
    // Storing the host name as a chosen one would make a single room of all boxes that are called `raspberrypi`.
    if name == present && !(has_name(&offline, &name) && user.confirm(&question, Some(false))?) {
        return Ok(());
    }
    rename(&name, machine, user)
}

fn ask(present: &str, user: &mut dyn Dialogue) -> Result<String, AppError> {
    loop {
        let name = user.ask_value("The room's name", present)?;
        if node_name(&name) == name {
            return Ok(name);
        }
        let why = check_line("That name", &name, MAX_NAME_BYTES).err();
        user.say(&format!("{}.", why.unwrap_or("Enter a name".into())));
    }
}

fn rename(name: &str, machine: &mut dyn Machine, user: &mut dyn Dialogue) -> Result<(), AppError> {
    let replaces = has_name(&machine.offline_rooms()?, name);
    if !machine.rename(name)? {
        user.say(&format!(
            "No disk has confirmed the name yet. If it is lost at a restart, run `{} doctor`.",
            machine.kind().lanradio()
        ));
    }
    if replaces {
        user.say(&format!("This computer has taken the place of {name}, with its volume, delay, channel, tone and station."));
    } else if machine.room()?.speakers > 1 {
        user.say(&format!(
            "Another speaker is called {name} too. Speakers with the same name form one room."
        ));
    }
    Ok(())
}

fn has_name(names: &[String], name: &str) -> bool {
    names.iter().any(|known| is_same_name(known, name))
}
