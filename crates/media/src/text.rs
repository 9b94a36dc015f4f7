//! Decoding of text whose encoding is unknown.
//!
//! A declared encoding is often wrong: "Latin-1" may be UTF-8, or the author's own code page, such as a Cyrillic or Japanese one. chardetng
//! guesses the code page, from all texts of a tag or a file together, because one word is too little to go by.
//!
//! An accent or two cannot tell Western from Central European, Baltic or Turkish text, so the computer's country decides between those.
//! The country is set once for the process, because symphonia constructs the readers of tags, and gives them no arguments of ours.

use std::borrow::Cow;
use std::sync::OnceLock;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::Encoding;

/// The most bytes that a guess is based on. Guessing is much slower than decoding.
const MAX_SAMPLE_BYTES: usize = 64 << 10;
/// Stands in for an unknown country. chardetng treats all Western countries alike.
const WESTERN: [u8; 2] = *b"fr";

static COUNTRY: OnceLock<[u8; 2]> = OnceLock::new();

/// A file has zero bytes, which no readable text has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("it is not a text, or is UTF-16 without a byte order mark; save it as UTF-8")]
pub struct NotText;

/// Sets the country whose code pages are preferred, by its two letters in lower case. Only the first call has an effect.
pub fn set_country(country: [u8; 2]) {
    // chardetng has no preference for a few countries, such as India, which would be as bad as no hint.
    if EncodingDetector::tld_may_affect_guess(Some(&country)) {
        COUNTRY.get_or_init(|| country);
    }
}

/// The country whose code pages are preferred. It is a Western one unless another was set.
pub fn country() -> [u8; 2] {
    COUNTRY.get().copied().unwrap_or(WESTERN)
}

/// Guesses the code page of those `texts` that are not UTF-8.
pub fn code_page<'a>(texts: impl IntoIterator<Item = &'a [u8]>) -> &'static Encoding {
    code_page_in(Some(&country()), texts)
}

/// Guesses as [`code_page`] does on a computer in `country`. Without one, no code page is preferred.
pub fn code_page_in<'a>(
    country: Option<&[u8]>,
    texts: impl IntoIterator<Item = &'a [u8]>,
) -> &'static Encoding {
    let legacy = texts
        .into_iter()
        .filter(|text| str::from_utf8(text).is_err());
    // Separate the texts, so that the end of one and the start of the next do not form a word.
    let sample = legacy.flat_map(|text| text.iter().chain(b".\n"));
    let sample = Vec::from_iter(sample.take(MAX_SAMPLE_BYTES).copied());
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&sample, false);
    detector.guess(country, Utf8Detection::Allow)
}

/// Decodes `bytes` with `code_page`, unless they have a byte order mark or are UTF-8. Invalid sequences become U+FFFD.
pub fn decode(bytes: &[u8], code_page: &'static Encoding) -> String {
    if Encoding::for_bom(bytes).is_some() || str::from_utf8(bytes).is_ok() {
        return encoding_rs::UTF_8.decode(bytes).0.into_owned();
    }
    // encoding_rs would reserve three bytes for each, although only those outside ASCII grow. It needs room for one more character.
    let growing = bytes.iter().filter(|byte| !byte.is_ascii()).count();
    let mut text = String::with_capacity(bytes.len() + 2 * growing + size_of::<char>());
    let mut decoder = code_page.new_decoder_without_bom_handling();
    _ = decoder.decode_to_string(bytes, &mut text, true);
    text
}

/// Decodes a file's name or path, which may be in a code page if it comes from an old share or stick. Each name in a path is decoded by
/// itself, so that a folder has the same spelling for all its files.
pub fn of_path(path: &[u8]) -> Cow<'_, str> {
    if let Ok(text) = str::from_utf8(path) {
        return text.into();
    }
    let names = path.split(|byte| *byte == b'/');
    let names = names.map(|name| decode(name, code_page([name])));
    Vec::from_iter(names).join("/").into()
}

/// Decodes a text file as [`as_text`] does.
///
/// # Errors
/// If the text has zeros.
pub fn of_file(bytes: &[u8]) -> Result<String, NotText> {
    let text = as_text(bytes);
    if text.contains('\0') {
        return Err(NotText);
    }
    Ok(text)
}

/// Decodes a file, and normalises its line endings to `\n`. UTF-16 needs a byte order mark, and otherwise yields a text with zeros.
pub fn as_text(bytes: &[u8]) -> String {
    let lines = bytes.split(|byte| matches!(byte, b'\n' | b'\r'));
    normalised(decode(bytes, code_page(lines)))
}

/// Removes byte order marks from the start, and ends all lines with `\n`. It works in place, because a file may have megabytes.
fn normalised(mut text: String) -> String {
    text.drain(..text.len() - text.trim_start_matches('\u{feff}').len());
    let mut bytes = text.into_bytes();
    let mut is_after_return = false;
    bytes.retain_mut(|byte| {
        let is_kept = !(is_after_return && *byte == b'\n');
        is_after_return = *byte == b'\r';
        if is_after_return {
            *byte = b'\n';
        }
        is_kept
    });
    String::from_utf8(bytes).expect("only ASCII has changed")
}

#[cfg(test)]
mod tests {
    use super::*;
    use encoding_rs::{
        BIG5, EUC_KR, GBK, SHIFT_JIS, UTF_8, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252,
        WINDOWS_1253, WINDOWS_1254,
    };

    /// Old programs wrote their local code page into tags that are declared as Latin-1.
    #[test]
    fn code_page_of_titles_is_detected_from_their_content() {
        let table: &[(&'static Encoding, &[&str])] = &[
            (WINDOWS_1252, &["Café del Mar", "Énergie"]),
            (WINDOWS_1252, &["Girl from Ipanema", "João Gilberto"]),
            (WINDOWS_1252, &["Für Elise", "Blümchen & Söhne"]),
            (WINDOWS_1252, &["Army of Me", "Björk"]),
            (WINDOWS_1252, &["Sous le ciel de Paris", "Édith Piaf"]),
            (WINDOWS_1252, &["Kickstart My Heart", "Mötley Crüe"]),
            (WINDOWS_1252, &["¿Dónde estás, corazón?", "Año Nuevo"]),
            (WINDOWS_1252, &["Don’t Stop", "The “Quotes”"]),
            (WINDOWS_1251, &["Группа крови", "Кино"]),
            (WINDOWS_1251, &["Звезда по имени Солнце", "Виктор Цой"]),
            (WINDOWS_1253, &["Τα παιδιά του Πειραιά", "Μελίνα"]),
            (SHIFT_JIS, &["上を向いて", "坂本九"]),
            (GBK, &["月亮代表我的心", "邓丽君"]),
            (BIG5, &["月亮代表我的心", "鄧麗君"]),
            (EUC_KR, &["아리랑 목동", "김세레나"]),
            (UTF_8, &["Café", "Кино", "上を向いて歩こう"]),
        ];
        for (encoding, texts) in table {
            let bytes: Vec<_> = texts.iter().map(|text| encoding.encode(text).0).collect();
            let found = code_page(bytes.iter().map(|bytes| &bytes[..]));
            let read: Vec<_> = bytes.iter().map(|bytes| decode(bytes, found)).collect();
            assert_eq!(read, *texts, "{encoding:?} taken for {found:?}");
        }
    }

    #[test]
    fn code_page_that_resembles_the_western_one_is_detected_in_its_country() {
        for (country, encoding, texts) in [
            (
                "pl",
                WINDOWS_1250,
                ["Dziś są moje urodziny", "Zażółć gęślą"],
            ),
            ("cz", WINDOWS_1250, ["Novosvětská", "Antonín Dvořák"]),
            ("cz", WINDOWS_1250, ["Příliš žluťoučký kůň", "Jiří Suchý"]),
            ("tr", WINDOWS_1254, ["Şımarık", "Barış Manço"]),
            ("pl", WINDOWS_1251, ["Группа крови", "Кино"]),
        ] {
            let bytes = texts.map(|text| encoding.encode(text).0);
            let samples = bytes.iter().map(|bytes| &bytes[..]);
            let found = code_page_in(Some(country.as_bytes()), samples);
            assert_eq!(bytes.map(|bytes| decode(&bytes, found)), texts);
        }
    }

    #[test]
    fn first_country_with_code_pages_stays() {
        set_country(*b"in");
        set_country(WESTERN);
        set_country(*b"pl");
        assert_eq!(country(), WESTERN);
    }

    #[test]
    fn single_western_name_is_read_as_windows_1252() {
        let names = "Beyoncé,Motörhead,Sigur Rós,Ænima,Håkan Hellström,Zoë,Mägo de Oz,Blue Öyster Cult,Queensrÿche,\
            Hüsker Dü,Röyksopp,José González,Céline Dion,Jónsi,Mö,Señorita,Déjà Vu,À la claire fontaine,Noël,Façade,Garçon,Über,\
            Schöne Grüße,Straße,Tränen,Größenwahn,Mañana,Corazón,Adiós,Canción del mariachi,São Paulo,Ação,Coração,Água de Beber,\
            Perché,Città vuota,Più bella cosa,L’été indien,Où va le monde,Cœur,Ça plane pour moi,Ålesund,Blåbær,Fjäril,Älskar,\
            Ólafur Arnalds,Águas de Março,Bésame mucho,Volaré,Amélie,Édith Piaf,Étude,Prélude,Für Elise,Dvořák,Träumerei,\
            Clair de lune – Suite,Don’t,“Heroes”,It’s 5 o’clock,20 °C,½,© 1999,Rock ’n’ Roll,…Baby One More Time,Yé-yé,é,ü,\
            Poème,Château,Così,La fête,Sirène,Rivière,Più";
        let wrong: Vec<String> = names
            .split(',')
            .map(str::trim)
            .filter_map(|name| {
                let (bytes, _, lost) = WINDOWS_1252.encode(name);
                let page = code_page([&b"Song"[..], &bytes]);
                let read = decode(&bytes, page);
                (read != name && !lost).then(|| format!("{name}: {read} ({page:?})"))
            })
            .collect();
        assert!(wrong.is_empty(), "{wrong:#?}");
    }

    #[test]
    fn each_name_in_a_path_is_decoded_by_itself() {
        let names = "Café,été,Björk,01 Für Elise,Müller,03 - El niño,Déjà Vu,Größenwahn,São Paulo,À la claire fontaine,Blåbær,Ça,Où,é,\
            Beyoncé - Halo,Sigur Rós,Motörhead,Die Ärzte,Straße,Garçon,Noël,Città,Ação,Tänze,Übermut,Crème brûlée,Señor,Été indien";
        for name in names.split(',') {
            let file = format!("{name}.mp3");
            let [folder, file] = [name, &file].map(|name| WINDOWS_1252.encode(name).0);
            let path = ["Кино".as_bytes(), &folder, &file].join(&b'/');
            assert_eq!(of_path(&path), format!("Кино/{name}/{name}.mp3"));
        }
        let russian = "Группа крови.mp3";
        assert_eq!(of_path(&WINDOWS_1251.encode(russian).0), russian);
    }

    #[test]
    fn utf_16_is_read_with_a_mark_and_refused_without() {
        for text in ["Between Worlds", "Кино", "上を向いて歩こう", "Ö", ""] {
            let line = format!("{text}\n");
            let little: Vec<u8> = line.encode_utf16().flat_map(u16::to_le_bytes).collect();
            let big: Vec<u8> = line.encode_utf16().flat_map(u16::to_be_bytes).collect();
            for (mark, bytes) in [(b"\xFF\xFE", little), (b"\xFE\xFF", big)] {
                assert_eq!(of_file(&[mark, &bytes[..]].concat()).unwrap(), line);
                assert_eq!(of_file(&bytes), Err(NotText));
            }
        }
    }

    #[test]
    #[ignore = "slow"]
    fn any_bytes_are_decoded_to_their_end() {
        let pairs = (0..=u16::MAX).map(u16::to_be_bytes);
        let inputs = Vec::from_iter(pairs.map(|[first, second]| [0xE9, b' ', first, second]));
        for page in [
            WINDOWS_1252,
            WINDOWS_1251,
            SHIFT_JIS,
            GBK,
            BIG5,
            EUC_KR,
            UTF_8,
        ] {
            for bytes in &inputs {
                assert_eq!(
                    decode(bytes, page),
                    page.decode_without_bom_handling(bytes).0
                );
            }
        }
    }

    #[test]
    fn lines_of_a_file_end_with_a_line_feed() {
        assert_eq!(
            as_text(b"\xEF\xBB\xBF\xEF\xBB\xBFa\r\nb\r\rc\n\r\n"),
            "a\nb\n\nc\n\n"
        );
    }

    #[test]
    #[ignore = "slow"]
    fn code_page_of_a_large_file_is_detected_wherever_it_shows() {
        for (page, line) in [
            (WINDOWS_1251, "Звезда по имени Солнце\n"),
            // From the first title alone, however often it is repeated, chardetng guesses Windows-1251.
            (SHIFT_JIS, "上を向いて歩こう\n見上げてごらん夜の星を\n"),
        ] {
            let text = "8:00\n".repeat(MAX_SAMPLE_BYTES) + &line.repeat(MAX_SAMPLE_BYTES);
            assert!(as_text(&page.encode(&text).0) == text, "{page:?}");
        }
    }

    #[test]
    fn utf_8_among_texts_in_a_code_page_stays_what_it_is() {
        let page = code_page([&b"F\xFCr Elise"[..], "Ludwig Müller".as_bytes()]);
        assert_eq!(decode(b"F\xFCr Elise", page), "Für Elise");
        assert_eq!(decode("Ludwig Müller".as_bytes(), page), "Ludwig Müller");
        assert_eq!(decode(b"\xEF\xBB\xBFAir", page), "Air", "marked");
        assert_eq!(decode(b"Caf\xE9", code_page([&b"Caf\xE9"[..]])), "Café");
    }
}
