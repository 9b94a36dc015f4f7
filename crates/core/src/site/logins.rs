//! The logins in the addresses of radios, which travel only under the site's key.
//!
//! A sealed address is still an address: the part that anybody may see, with the encrypted whole as its fragment. The query is kept secret
//! too, because it often holds a token.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};

use lanradio_wire::keys::{Key, Keyring};

const MARK: &str = "#lanradio-sealed=";

/// The address without its user name and password.
pub fn without_login(address: &str) -> String {
    let address = address.split(MARK).next().unwrap_or_default();
    let Some((scheme, rest)) = address.split_once("://") else {
        return address.into();
    };
    let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
    let host_at = authority.rfind('@').map_or(0, |at| at + 1);
    format!("{scheme}://{}", &rest[host_at..])
}

/// Whether the address has a user name or a password in plain text.
pub fn has_login(address: &str) -> bool {
    !is_sealed(address) && without_login(address) != address
}

/// Whether the address is the result of [`seal`].
pub fn is_sealed(address: &str) -> bool {
    address.contains(MARK)
}

/// Encrypts the address, if it has a login or a query.
pub fn seal(address: &str, key: &Key) -> String {
    let listed = without_login(address);
    let public = listed.split('?').next().unwrap_or_default();
    if public == address || is_sealed(address) {
        return address.into();
    }
    let secret = BASE64_URL_SAFE_NO_PAD.encode(key.encrypt(address.as_bytes()));
    format!("{public}{MARK}{secret}")
}

/// Seals an address with the first of the `keys`, if one of them opens it or it is plain. Without keys, it stays as it is.
pub(super) fn reseal(address: &str, keys: Option<&Keyring>) -> String {
    keys.map_or_else(
        || address.into(),
        |all| seal(&open(address, keys), &all.first),
    )
}

/// Like [`reseal`], but removes a login that would stay in plain text, or under a key that the site no longer has.
pub(super) fn conceal(address: &str, keys: Option<&Keyring>) -> String {
    let is_unprotected = match keys {
        Some(_) => is_sealed(&open(address, keys)),
        None => has_login(address),
    };
    if is_unprotected {
        without_login(address)
    } else {
        reseal(address, keys)
    }
}

/// Decrypts a sealed address. One that none of the `keys` fits stays as it is.
pub fn open(address: &str, keys: Option<&Keyring>) -> String {
    let opened = || {
        let (_, secret) = address.split_once(MARK)?;
        let secret = BASE64_URL_SAFE_NO_PAD.decode(secret).ok()?;
        String::from_utf8(keys?.all().find_map(|key| key.decrypt(&secret))?).ok()
    };
    opened().unwrap_or_else(|| address.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sealed_address_shows_no_secret_and_opens_only_with_its_key() {
        let [own, other] = [1, 2].map(|byte| Keyring::from(Key::new([byte; 32])));
        for (address, listed) in [
            ("http://ann:wal@nut@fm.test/a@b", "http://fm.test/a@b"),
            ("https://fm.test/?key=nut", "https://fm.test/?key=nut"),
        ] {
            let sealed = seal(address, &own.first);
            assert!(!sealed.contains("nut") && !has_login(&sealed), "{sealed}");
            assert_eq!(open(&sealed, Some(&own)), address);
            assert_eq!(open(&sealed, Some(&other)), sealed);
            assert_eq!(open(&format!("{sealed}AAAA"), Some(&own)), sealed + "AAAA");
            assert_eq!(without_login(address), listed);
        }
        assert_eq!(seal("http://fm.test/a", &own.first), "http://fm.test/a");
    }
}
