//! The commands that show and change the queue.

use super::console::{Adapter, Console};
use super::session::CommonConfig;
use crate::base::error::AppError;
#[doc(inline)]
pub use crate::features::station::commands::queue::SeekTo;
use crate::features::station::commands::queue::{self, QueueCommand};
use crate::network::target::Target;
use lanradio_wire::command::Repeat;

/// A change to the queue that the user has asked for. Songs are numbered from 1, as `lanradio queue` shows them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wish {
    /// `next`, `previous`, `pause`, `resume`, `toggle`, `clear` or `shuffle`.
    Plain(&'static str),
    /// Play this song.
    Play(usize),
    /// Seek in the current song.
    Seek(SeekTo),
    /// Remove these songs.
    Remove(Vec<usize>),
    /// Move the song with the first number to the position of the second.
    Move(usize, usize),
    /// Set the repeat mode: `off`, `all` or `one`.
    Repeat(&'static str),
}

/// Returns the output of `queue`: a list, or the leader's own JSON.
///
/// # Errors
/// If no station is heard, or its leader does not answer.
pub fn show(
    config: &CommonConfig,
    target: &Target,
    as_json: bool,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    queue::show(&config.network(), target, as_json, &mut Adapter(console))
}

/// Changes the station's queue.
///
/// # Errors
/// If no station is heard, its leader refuses or does not answer, or no song has that number.
pub fn change(
    config: &CommonConfig,
    target: &Target,
    wish: &Wish,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    queue::change(
        &config.network(),
        target,
        &wish.command()?,
        &mut Adapter(console),
    )
}

impl Wish {
    fn command(&self) -> Result<QueueCommand, AppError> {
        Ok(match *self {
            Wish::Plain("next") => QueueCommand::Next,
            Wish::Plain("previous") => QueueCommand::Previous,
            Wish::Plain("pause") => QueueCommand::Pause,
            Wish::Plain("resume" | "play") => QueueCommand::Resume,
            Wish::Plain("toggle") => QueueCommand::Toggle,
            Wish::Plain("clear") => QueueCommand::Clear,
            Wish::Plain("shuffle") => QueueCommand::Shuffle,
            Wish::Play(number) => QueueCommand::Play(number),
            Wish::Seek(to) => QueueCommand::Seek(to),
            Wish::Remove(ref numbers) => QueueCommand::Remove(numbers.clone()),
            Wish::Move(from, to) => QueueCommand::Move(from, to),
            Wish::Repeat("off") => QueueCommand::Repeat(Repeat::Off),
            Wish::Repeat("all") => QueueCommand::Repeat(Repeat::All),
            Wish::Repeat("one") => QueueCommand::Repeat(Repeat::One),
            Wish::Plain(word) | Wish::Repeat(word) => {
                let why = format!("{word} is unknown; the documentation of Wish lists the words");
                return Err(AppError::Refused(why));
            }
        })
    }
}
