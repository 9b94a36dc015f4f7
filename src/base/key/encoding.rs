//! The encoding of a key file that was not saved as UTF-8.
//!
//! The key is derived from the decoded text, so these rules must never change: one letter that is read differently locks a computer out of
//! its site. That is why a key file is not left to chardetng alone, as other texts are. It would read "þú og ég" as "ţú og ég".

use std::collections::BTreeSet;

use encoding_rs::{
    Encoding, ISO_8859_2, ISO_8859_4, SHIFT_JIS, UTF_16BE, UTF_16LE, WINDOWS_1250, WINDOWS_1252,
    WINDOWS_1257,
};

use lanradio_media::text::{code_page_in, decode};

/// The code pages that chardetng confuses with Windows-1252.
const NEARLY_WESTERN: [&Encoding; 4] = [WINDOWS_1250, WINDOWS_1257, ISO_8859_2, ISO_8859_4];
/// The non-ASCII letters of Spanish, French, German, Portuguese, Italian, Norwegian, Swedish and Icelandic.
const WESTERN: [&str; 8] = [
    "áéíóúüñ",
    "àâæçéèêëîïôœùûüÿ",
    "äöüß",
    "àáâãçéêíóôõúü",
    "àèéìíîòóùú",
    "æøåéèòóô",
    "åäöéü",
    "áðéíóúýþæö",
];

/// Decodes a key file. Its lines end with `\n`, and some may be empty.
pub(super) fn as_text(bytes: &[u8]) -> String {
    let text = if bytes.contains(&0) {
        let whole_units = &bytes[..bytes.len() / 2 * 2];
        byte_order(bytes).decode(whole_units).0.into_owned()
    } else {
        let unmarked = bytes.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(bytes);
        decode(unmarked, legacy_page(bytes))
    };
    text.replace('\r', "\n")
}

/// The order of UTF-16 without a byte order mark. The high bytes vary less, because the letters of one script share them.
fn byte_order(bytes: &[u8]) -> &'static Encoding {
    let variety = |first| BTreeSet::from_iter(bytes.iter().skip(first).step_by(2)).len();
    if variety(0) < variety(1) {
        UTF_16BE
    } else {
        UTF_16LE
    }
}

fn legacy_page(bytes: &[u8]) -> &'static Encoding {
    // All computers must read the file alike, whatever their locales.
    match code_page_in(None, [bytes]) {
        _ if has_kana(bytes) => SHIFT_JIS,
        guess if NEARLY_WESTERN.contains(&guess) && is_western(bytes) => WINDOWS_1252,
        guess => guess,
    }
}

fn has_kana(bytes: &[u8]) -> bool {
    let text = SHIFT_JIS.decode_without_bom_handling_and_without_replacement(bytes);
    text.is_some_and(|text| text.matches(|c| matches!(c, 'ぁ'..='ヿ')).count() > 1)
}

fn is_western(bytes: &[u8]) -> bool {
    let text = decode(bytes, WINDOWS_1252).to_lowercase();
    let letters = text
        .chars()
        .filter(|c| !c.is_ascii() && !"’‘“”–…".contains(*c));
    let is_of = |alphabet: &&str| letters.clone().all(|letter| alphabet.contains(letter));
    WESTERN.iter().any(is_of)
}
