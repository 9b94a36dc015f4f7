//! The step that settles a box's passphrase, before its service starts.
//!
//! Silence on the network proves nothing, because the other boxes may be off or out of reach. So only the user decides that a box is the
//! first, and a further box needs an answer from a running one.

use std::net::IpAddr;

use super::dialogue::{Answers, Dialogue};
use super::machine::{Key, Machine};
use crate::base::error::AppError;
use crate::base::key::key_file::{self, Phrases};
use lanradio_sys::system::advice::SHOW_PASSPHRASE;

const OPEN: &str = "This computer has no passphrase, so anybody on the network can control it.";

/// The result of an attempt to join the other boxes.
enum Joining {
    /// The box at this address has no passphrase.
    Open(IpAddr),
    /// The box at this address has accepted the passphrase.
    Accepted(IpAddr, Phrases),
    Failed(Obstacle),
}

/// The reason why a box cannot join.
#[derive(Debug, thiserror::Error)]
enum Obstacle {
    #[error(
        "no other computer answers; switch one on, and check that both are on the same network (see `lanradio doctor`)"
    )]
    NoAnswer,
    #[error(
        "these words are not the passphrase of the computer at {0}; `{SHOW_PASSPHRASE}` on that computer prints it"
    )]
    WrongWords(IpAddr),
    #[error(
        "the computer at {0} has a passphrase; put its six words into a file, and name that with --key-file"
    )]
    NoWords(IpAddr),
    #[error(
        "the computer at {0} has no passphrase to check the words against; to join it as it is, leave out --key-file"
    )]
    NoPassphrase(IpAddr),
}

/// Gives a box without a passphrase a new one, that of its building, or none. An existing one is never replaced, and a box that is in use
/// without one gets one only on request, because that cuts it off from the others.
///
/// # Errors
/// If an answer is missing, or a further box cannot join. Nothing has been saved then.
pub(super) fn settle(
    answers: &Answers,
    machine: &mut dyn Machine,
    user: &mut dyn Dialogue,
) -> Result<(), AppError> {
    let lanradio = machine.kind().lanradio();
    match (machine.key()?, &answers.phrases) {
        (Key::Present(present), Some(given)) if present.first != given.first => {
            Err(AppError::Refused(format!(
                "this computer has another passphrase, which setup never replaces; change it with `{lanradio} key enter`"
            )))
        }
        (Key::Present(present), _) => {
            user.say(&format!(
                "This computer keeps its passphrase. `{lanradio} key show` prints it."
            ));
            check_company(Some(&present), answers, machine, user)
        }
        (Key::Ignored, given) => {
            let file = machine.settings_path().display();
            let fact = format!("`no-key` in {file} makes this computer run without a passphrase");
            if given.is_some() {
                return Err(AppError::Refused(format!("{fact}; remove that line")));
            }
            user.say(&format!("{fact}."));
            Ok(())
        }
        (Key::Missing, None) if machine.was_in_use() && stays_open(answers, user)? => {
            user.say(OPEN);
            check_company(None, answers, machine, user)
        }
        (Key::Missing, _) if is_first_box(answers, machine, user)? => found(answers, machine, user),
        (Key::Missing, _) => join(answers, machine, user),
    }
}

fn stays_open(answers: &Answers, user: &mut dyn Dialogue) -> Result<bool, AppError> {
    if answers.declines_passphrase || !user.is_attended() {
        return Ok(true);
    }
    user.confirm(
        "This computer runs without a passphrase. Keep it that way?",
        Some(true),
    )
}

/// Warns a box that keeps its passphrase, or stays open, if all boxes that answer have another passphrase. They may be a neighbour's.
///
/// # Errors
/// Instead of the warning, if a flag says that this is a further box.
fn check_company(
    own: Option<&Phrases>,
    answers: &Answers,
    machine: &mut dyn Machine,
    user: &mut dyn Dialogue,
) -> Result<(), AppError> {
    // The search for the service comes next, and reports a network that cannot be used.
    let boxes = machine.find_boxes(own).unwrap_or_default();
    user.check_stop()?;
    let (None, Some(at)) = (boxes.matching, boxes.locked) else {
        return Ok(());
    };
    let lanradio = machine.kind().lanradio();
    let remedy = if own.is_some() {
        &format!("type its six words into `{lanradio} key enter`, and run setup again")
    } else {
        "run setup again, and give it the six words at a terminal or with --key-file"
    };
    let text = format!(
        "computer at {at} has a passphrase that this one lacks, so they do not play together; to join it, {remedy}"
    );
    if answers.is_first_box == Some(false) {
        return Err(AppError::Refused(format!("the {text}")));
    }
    user.say(&format!("The {text}."));
    Ok(())
}

fn is_first_box(
    answers: &Answers,
    machine: &mut dyn Machine,
    user: &mut dyn Dialogue,
) -> Result<bool, AppError> {
    if let Some(is_first) = answers.is_first_box {
        return Ok(is_first);
    }
    if !user.is_attended() {
        return Err(AppError::Refused(
            "setup has no terminal to ask whether this is the first computer; add --first-box yes or --first-box no".into(),
        ));
    }
    let boxes = machine.find_boxes(None)?;
    if let Some(at) = boxes.locked.or(boxes.matching) {
        user.say(&format!("lanradio is already running at {at}."));
    }
    let is_first = user.confirm("Is this the first computer in the building?", None)?;
    match boxes.locked {
        Some(at) if is_first => {
            user.say(&format!(
                "The computer at {at} has a passphrase already. A first computer would not play together with it."
            ));
            Ok(!user.confirm("Join that computer instead?", Some(true))?)
        }
        _ => Ok(is_first),
    }
}

/// Offers the first box a passphrase.
fn found(
    answers: &Answers,
    machine: &mut dyn Machine,
    user: &mut dyn Dialogue,
) -> Result<(), AppError> {
    if let Some(given) = &answers.phrases {
        return save(given, machine, user);
    }
    if answers.declines_passphrase || user.is_attended() && !wants_passphrase(machine, user)? {
        user.say(OPEN);
        return Ok(());
    }
    let phrases = Phrases {
        first: key_file::draw()?,
        second: None,
    };
    save(&phrases, machine, user)?;
    let lanradio = machine.kind().lanradio();
    if user.is_attended() {
        user.say(&format!("This is the passphrase. The other computers will ask for it, and `{lanradio} key show` prints it again:"));
        user.say(&format!("    {}", phrases.first));
    } else {
        // Unattended output ends up in logs.
        user.say(&format!(
            "This computer has a new passphrase. `{lanradio} key show` prints it."
        ));
    }
    Ok(())
}

fn wants_passphrase(machine: &dyn Machine, user: &mut dyn Dialogue) -> Result<bool, AppError> {
    user.say(
        "Without a passphrase, anybody on the network can change the music and the timetable.",
    );
    if machine.was_in_use() {
        user.say(
            "If you create one now, run setup again on all other computers, and enter it there.",
        );
    }
    user.confirm("Create a passphrase?", Some(true))
}

/// Joins the running boxes. A user who types the answers can try again.
fn join(
    answers: &Answers,
    machine: &mut dyn Machine,
    user: &mut dyn Dialogue,
) -> Result<(), AppError> {
    loop {
        user.say("Looking for the other computers.");
        let joining = try_joining(answers, machine, user)?;
        // Ctrl-C cuts a search short, so its result may be wrong.
        user.check_stop()?;
        let obstacle = match joining {
            Joining::Open(at) => {
                user.say(&format!(
                    "The computer at {at} has no passphrase, so this one joins it without."
                ));
                return Ok(());
            }
            Joining::Accepted(at, phrases) => {
                user.say(&format!(
                    "The computer at {at} has accepted the passphrase."
                ));
                return save(&phrases, machine, user);
            }
            Joining::Failed(obstacle) => obstacle,
        };
        if types_words(answers, user) {
            user.say(&format!("This computer cannot join: {obstacle}."));
            if user.confirm("Try again?", Some(true))? {
                continue;
            }
        }
        return Err(AppError::Refused(format!("nothing was saved: {obstacle}")));
    }
}

fn try_joining(
    answers: &Answers,
    machine: &mut dyn Machine,
    user: &mut dyn Dialogue,
) -> Result<Joining, AppError> {
    let boxes = machine.find_boxes(None)?;
    let phrases = match (&answers.phrases, boxes.locked, boxes.matching) {
        (_, None, None) => return Ok(Joining::Failed(Obstacle::NoAnswer)),
        (Some(given), Some(_), _) => given.clone(),
        (Some(_), None, Some(open)) => return Ok(Joining::Failed(Obstacle::NoPassphrase(open))),
        (None, None, Some(open)) => return Ok(Joining::Open(open)),
        (None, Some(_), Some(open)) if answers.declines_passphrase => {
            return Ok(Joining::Open(open));
        }
        (None, Some(locked), _) if !types_words(answers, user) => {
            return Ok(Joining::Failed(Obstacle::NoWords(locked)));
        }
        (None, Some(locked), Some(open)) if prefers_open(locked, open, user)? => {
            return Ok(Joining::Open(open));
        }
        (None, Some(_), _) => ask_words(user)?,
    };
    let boxes = machine.find_boxes(Some(&phrases))?;
    Ok(match (boxes.matching, boxes.locked) {
        (Some(at), _) => Joining::Accepted(at, phrases),
        (None, Some(at)) => Joining::Failed(Obstacle::WrongWords(at)),
        (None, None) => Joining::Failed(Obstacle::NoAnswer),
    })
}

/// Whether the passphrase, if one is needed, comes from the terminal.
fn types_words(answers: &Answers, user: &dyn Dialogue) -> bool {
    user.is_attended() && answers.phrases.is_none() && !answers.declines_passphrase
}

/// Asks which site is meant, if one with a passphrase and one without share the network.
fn prefers_open(locked: IpAddr, open: IpAddr, user: &mut dyn Dialogue) -> Result<bool, AppError> {
    user.say(&format!(
        "The computer at {locked} has a passphrase, and the one at {open} has none."
    ));
    Ok(!user.confirm("Does your building have a passphrase?", None)?)
}

fn ask_words(user: &mut dyn Dialogue) -> Result<Phrases, AppError> {
    loop {
        let typed = user.ask("The six words of the passphrase:")?;
        if let Some(first) = key_file::normalize(&typed) {
            return Ok(Phrases {
                first,
                second: None,
            });
        }
    }
}

fn save(
    phrases: &Phrases,
    machine: &mut dyn Machine,
    user: &mut dyn Dialogue,
) -> Result<(), AppError> {
    if let Some(note) = machine.save_key(phrases)? {
        user.say(&note);
    }
    Ok(())
}
