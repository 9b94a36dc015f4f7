//! Terminal output of an address as a QR code, for a phone's camera.

use std::io::IsTerminal;

use anstyle::{AnsiColor, Color, Style};

use crate::server::qr_code;
use lanradio_sys::standard_error;

/// Black on white, even on a dark terminal, because some cameras cannot read inverted codes.
const INK: Style = Style::new()
    .fg_color(Some(Color::Ansi(AnsiColor::Black)))
    .bg_color(Some(Color::Ansi(AnsiColor::BrightWhite)));

/// The address, preceded by its QR code if standard output is a terminal that can show one.
pub(super) fn text(address: &str) -> String {
    let shows_codes = std::io::stdout().is_terminal() && standard_error::knows_utf8();
    let code = qr_code::blocks(address).filter(|_| shows_codes);
    let lines = code.iter().flat_map(|code| code.lines());
    let code: String = lines.map(|line| format!("{INK}{line}{INK:#}\n")).collect();
    format!("{code}{address}\n")
}
