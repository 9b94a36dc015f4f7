//! QR codes for the web page's address, as SVG or terminal text.

use qrcode::render::{svg, unicode::Dense1x2};
use qrcode::{EcLevel, QrCode};

/// The smallest QR code for `text`; none if the text is too long.
fn code(text: &str) -> Option<QrCode> {
    QrCode::with_error_correction_level(text, EcLevel::L).ok()
}

/// Renders `text` as a QR code in SVG; none if the text is too long.
pub fn svg(text: &str) -> Option<String> {
    Some(code(text)?.render::<svg::Color>().build())
}

/// Renders `text` as a QR code for a terminal; none if the text is too long. Blocks stand for black, and each line holds two rows of the
/// code.
pub fn blocks(text: &str) -> Option<String> {
    Some(code(text)?.render::<Dense1x2>().build())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_fits_on_a_phone_and_a_terminal() {
        let address = "http://[2001:db8:1111:2222:3333:4444:5555:6666]:7777";
        assert!(svg(address).is_some_and(|svg| svg.contains("<svg")));
        let blocks = blocks(address).unwrap();
        assert!(blocks.lines().count() < 24, "{blocks}");
        assert!(svg(&"x".repeat(5_000)).is_none());
    }
}
