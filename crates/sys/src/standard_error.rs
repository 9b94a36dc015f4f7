//! Character set of the terminal on standard error, with an ASCII fallback.

/// Whether the user's locale uses UTF-8. Without a locale, as in containers, UTF-8 is assumed.
pub fn knows_utf8() -> bool {
    locale().is_none_or(|locale| is_utf8(&locale))
}

/// The locale that the environment sets for characters.
pub(crate) fn locale() -> Option<String> {
    let set = ["LC_ALL", "LC_CTYPE", "LANG"].map(|name| std::env::var(name).unwrap_or_default());
    set.into_iter().find(|locale| !locale.is_empty())
}

/// True for locales such as `de_DE.UTF-8` and `C.utf8`; false for `C`, `POSIX` and `de_DE`.
fn is_utf8(locale: &str) -> bool {
    let charset = locale.split(['.', '@']).nth(1).unwrap_or_default();
    let charset = charset.replace('-', "");
    charset.eq_ignore_ascii_case("utf8")
}

/// Transliterates `text` for an ASCII terminal. Our own symbols become one character each, and other scripts are spelt phonetically.
pub fn in_ascii(text: &str) -> String {
    let ascii = |character| match character {
        '♪' => "*".into(),
        '·' => "|".into(),
        '–' => "-".into(),
        '…' => "~".into(),
        '×' => "x".into(),
        other => any_ascii::any_ascii_char(other).to_owned(),
    };
    text.chars().map(ascii).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn charset_of_a_locale_is_derived_from_its_name() {
        for locale in ["C.UTF-8", "de_DE.utf8", "en_US.UTF-8@euro", "C.utf-8"] {
            assert!(is_utf8(locale), "{locale}");
        }
        for locale in ["C", "POSIX", "de_DE", "de_DE.ISO-8859-1", "ja_JP.eucJP"] {
            assert!(!is_utf8(locale), "{locale}");
        }
    }

    #[test]
    fn non_ascii_text_is_transliterated() {
        let line = "♪ Für Elise – Ludwig van Beet…  0:08 / 5:21 · next: Пётр";
        let ascii = "* Fur Elise - Ludwig van Beet~  0:08 / 5:21 | next: Petr";
        assert_eq!(in_ascii(line), ascii);
        assert!(in_ascii("音楽 🎵").is_ascii());
    }
}
