//! The step that offers a music folder to the library.
//!
//! The folder goes into the settings file, where `lanradio-mirror.service` finds it too, and mounts it for the service if it is private.
//! Permissions are never changed. Whether they suffice is left to the service, which reads the folder as its own user.

use std::fs;
use std::path::{Component, Path, PathBuf};

use super::dialogue::{Answers, Dialogue};
use super::machine::Machine;
use crate::error::AppError;
use lanradio_sys::system::console::quoted;
use lanradio_sys::system::users::home_of_sudo_user;

/// The name of the setting.
const LIBRARY: &str = "library";
/// The answer of a box without music.
const NONE: &str = "none";

/// Sets the folders of `library`, and checks that the service can read them. If it cannot, the previous setting returns.
///
/// # Errors
/// If a flag names no folder, or the service can read no music in one.
pub(super) fn choose(
    answers: &Answers,
    machine: &mut dyn Machine,
    user: &mut dyn Dialogue,
) -> Result<(), AppError> {
    let present = machine.settings()?.value(LIBRARY).map(String::from);
    let present = present.as_deref().unwrap_or(NONE);
    let chosen = match &answers.music {
        Some(answer) => interpret(answer, present).map_err(AppError::Refused)?,
        None if user.is_attended() => ask(present, user)?,
        None => return Ok(()),
    };
    if chosen == present {
        return check(&chosen, false, machine, user);
    }
    let before = machine.settings()?;
    save(&chosen, machine)?;
    machine.restart()?;
    let result = check(&chosen, true, machine, user);
    if result.is_err() {
        user.say(&format!(
            "Returning to the previous music folder: {present}."
        ));
        machine.save_settings(&before)?;
        machine.restart()?;
    }
    result
}

/// Checks that the service can read the `folders` of the setting. `is_restarted` means that it has just read the settings file.
fn check(
    folders: &str,
    mut is_restarted: bool,
    machine: &mut dyn Machine,
    user: &mut dyn Dialogue,
) -> Result<(), AppError> {
    if folders == NONE {
        return Ok(());
    }
    for folder in split(folders) {
        let shown = folder.display();
        if !fs::read_dir(&folder).is_ok_and(|mut entries| entries.next().is_some()) {
            user.say(&format!(
                "{shown} is empty or not there now. Music that appears there must be readable by all users."
            ));
            continue;
        }
        let mut songs = machine.songs_in(&folder)?;
        // The user may have edited the setting since the service started.
        if songs.is_none() && !is_restarted {
            machine.restart()?;
            is_restarted = true;
            songs = machine.songs_in(&folder)?;
        }
        let songs = songs.ok_or_else(|| unreadable(&folder))?;
        user.say(&format!(
            "The service can read {shown}. Songs found so far: {songs}."
        ));
    }
    Ok(())
}

fn ask(present: &str, user: &mut dyn Dialogue) -> Result<String, AppError> {
    loop {
        let answer = user.ask_value("The music folder on this computer, or none", present)?;
        match interpret(&answer, present) {
            Ok(chosen) => return Ok(chosen),
            Err(why) => user.say(&why),
        }
    }
}

/// The setting's value for an answer, or [`NONE`]. The `present` value is accepted even while its disk is away.
fn interpret(answer: &str, present: &str) -> Result<String, String> {
    if answer == present {
        return Ok(present.into());
    }
    if answer.eq_ignore_ascii_case(NONE) {
        return Ok(NONE.into());
    }
    let folders = split(answer).into_iter().map(|folder| {
        let path = absolute(&folder).filter(|path| path.is_dir());
        let path = path.and_then(|path| path.into_os_string().into_string().ok());
        path.ok_or_else(|| {
            let shown = folder.display();
            format!("{shown} is not a folder on this computer; give the path of one, or {NONE}")
        })
    });
    Ok(folders.collect::<Result<Vec<_>, _>>()?.join(":"))
}

/// The folders of a value, which may list several as PATH does.
fn split(value: &str) -> Vec<PathBuf> {
    if Path::new(value).exists() {
        vec![value.into()]
    } else {
        std::env::split_paths(value).collect()
    }
}

/// The path by which the service finds `folder`. `~` is the home of the user who typed it, not root's.
fn absolute(folder: &Path) -> Option<PathBuf> {
    let path = match folder.strip_prefix("~") {
        Ok(rest) => home_of_sudo_user().or_else(std::env::home_dir)?.join(rest),
        Err(_) => std::path::absolute(folder).ok()?,
    };
    // The mirror refuses paths with `..`. Other paths keep their links, which the user may redirect later.
    if path.components().any(|part| part == Component::ParentDir) {
        path.canonicalize().ok()
    } else {
        Some(path.components().collect())
    }
}

fn save(chosen: &str, machine: &mut dyn Machine) -> Result<(), AppError> {
    let mut settings = machine.settings()?;
    if chosen == NONE {
        settings.comment_out(LIBRARY);
    } else if settings.set(LIBRARY, chosen).is_err() {
        return Err(AppError::Refused(format!(
            "a settings file cannot hold the path {chosen}; rename the folder"
        )));
    }
    machine.save_settings(&settings)
}

fn unreadable(folder: &Path) -> AppError {
    let path = folder.to_string_lossy();
    AppError::Refused(format!(
        "the service can read no music in {path}. If there is some, let all users read it with `sudo chmod -R a+rX {}`, and run setup again. On a disk that ignores chmod, such as a FAT stick, copy the music to /srv first",
        quoted(&path)
    ))
}
