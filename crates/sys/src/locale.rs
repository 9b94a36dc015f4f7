//! The country of this computer's locale, which tells in what code page its old files are likely to be.

use super::system;

/// The country's two letters in lower case; `None` for a locale without one, such as `C.UTF-8`.
pub fn country() -> Option<[u8; 2]> {
    country_of(&system::locale()?)
}

/// Finds the country in a name such as `pl_PL.UTF-8`, or Windows's `sr-Latn-RS`.
fn country_of(locale: &str) -> Option<[u8; 2]> {
    let name = locale.split(['.', '@']).next()?.to_ascii_lowercase();
    name.split(['_', '-'])
        .skip(1)
        .filter(|part| part.bytes().all(|byte| byte.is_ascii_lowercase()))
        .find_map(|part| part.as_bytes().try_into().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn country_is_found_in_the_names_of_unix_and_windows() {
        for (locale, country) in [
            ("pl_PL.UTF-8", b"pl"),
            ("cs_CZ", b"cz"),
            ("de_AT@euro", b"at"),
            ("tr-TR", b"tr"),
            ("sr-Latn-RS", b"rs"),
            ("hu-HU_technl", b"hu"),
        ] {
            assert_eq!(country_of(locale), Some(*country), "{locale}");
        }
        for locale in ["", "C", "C.UTF-8", "POSIX", "UTF-8", "eo", "es-419", "x_é"] {
            assert_eq!(country_of(locale), None, "{locale}");
        }
    }
}
