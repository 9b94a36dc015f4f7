//! A short command's connection to a node, and its standard output.

use std::io::{IsTerminal, Write};

use crate::base::console::Console;
use crate::base::error::AppError;
use crate::network::client::CommandClient;
use crate::network::session::Session;
use lanradio_sys::standard_error;

/// Runs a command that asks a node.
pub(super) fn with_client(
    console: &mut dyn Console,
    connect: impl FnOnce(&mut dyn Console) -> Result<Session, AppError>,
    command: impl FnOnce(&mut CommandClient<'_>) -> Result<(), AppError>,
) -> Result<(), AppError> {
    let mut session = connect(console)?;
    command(&mut CommandClient::new(&mut session, console))
}

/// Writes to standard output. A closed pipe is not an error, but a full disk is.
pub(super) fn print(text: &str) -> Result<(), AppError> {
    let mut out = std::io::stdout();
    let ascii = (out.is_terminal() && !standard_error::knows_utf8())
        .then(|| standard_error::in_ascii(text));
    let text = ascii.as_deref().unwrap_or(text);
    let written = out.write_all(text.as_bytes()).and_then(|()| out.flush());
    match written {
        Err(source) if source.kind() != std::io::ErrorKind::BrokenPipe => Err(AppError::Os {
            action: "writing to standard output",
            source,
        }),
        _ => Ok(()),
    }
}
