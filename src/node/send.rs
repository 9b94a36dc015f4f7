//! The `send`, `add` and `announce` commands: nodes that bring audio to a station.

use super::participant::Adding;
pub use super::participant::Place;
use super::sender::{self, Errand};
pub use super::sender::{Options, SendConfig};
use super::target::Target;
use crate::console::Console;
use crate::error::AppError;
use crate::sources::announcement::Announcement;
pub use crate::sources::announcement::Speech;
pub use crate::sources::live::capture::Input;
use crate::sources::live::sample_format::SampleFormat;
use crate::sources::upload::temporary_node;

/// Runs until the programme has been heard to its end, or Ctrl-C.
///
/// # Errors
/// If it cannot begin, if another station is on air, or if a file could not be played.
pub fn run(config: &SendConfig, console: &mut dyn Console) -> Result<(), AppError> {
    run_with(config, &Target::default(), &Options::default(), console)
}

/// The same with all options.
///
/// # Errors
/// As above.
pub fn run_with(
    config: &SendConfig,
    target: &Target,
    options: &Options,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    run_with_format(config, target, options, SampleFormat::default(), console)
}

/// The same with the sample format of raw PCM in a live pipe. [`Options`] and [`Input`] are released, so they cannot gain a field for it.
pub(crate) fn run_with_format(
    config: &SendConfig,
    target: &Target,
    options: &Options,
    live_format: SampleFormat,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    sender::start(
        config,
        target,
        options,
        Errand::Send { live_format },
        temporary_node::add,
        console,
    )
}

/// Adds the files to what is on air, and is done when others have copied them. If nothing is on air, they play at those who listen.
///
/// # Errors
/// As above.
pub fn add(
    config: &SendConfig,
    target: &Target,
    options: &Options,
    place: Place,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    sender::start(
        config,
        target,
        options,
        Errand::Add(Adding::new(place, Box::new(|_| {}))),
        temporary_node::add,
        console,
    )
}

/// Speaks over what is on air, after a chime if it `chimes`, and is done when that was heard.
///
/// # Errors
/// As above, and if the station does not take it.
pub fn announce(
    config: &SendConfig,
    target: &Target,
    options: &Options,
    (speech, chimes): (&Speech, bool),
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let encoding = options.encoding(config.encoder);
    let announcement = Announcement::start(speech, None, chimes, encoding, Box::new(|_, _| {}))?;
    sender::start(
        config,
        target,
        options,
        Errand::Announce(announcement),
        temporary_node::add,
        console,
    )
}
