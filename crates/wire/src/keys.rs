//! The keys derived from one passphrase.
//!
//! Each purpose has its own key, so traffic captured for one purpose is useless against another.

use std::fmt;
use std::net::{IpAddr, SocketAddr};

use blake3::{Hash, Hasher, derive_key};
use constant_time_eq::constant_time_eq;

/// Crockford's base 32 alphabet, in which no two characters are easily confused.
const ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";

/// The number of characters in a password. They hold 80 bits, at least as many as the passphrase.
const PASSWORD_LENGTH: usize = 16;
/// What encryption adds to the length of a secret.
pub const NONCE_BYTES: usize = 16;

/// The kind of traffic that a key protects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// RTP packets.
    Media,
    /// All other datagrams of a station.
    Control,
    /// Requests to the node API, and their responses.
    Http,
    /// The passwords of relays and radios, which are encrypted.
    Secret,
}

/// The kinds of client that authenticate with a derived password instead of the passphrase.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Password {
    /// Browsers. They sign requests with their password, whereas the other clients send theirs in clear text.
    Page,
    /// Scripts that use the HTTP API.
    Api,
    /// MPD clients.
    Mpd,
    /// Prometheus, which only reads `/metrics`.
    Metrics,
}

/// The keys and passwords derived from one passphrase.
#[derive(Clone, PartialEq, Eq)]
pub struct Key {
    secret: [u8; 32],
    by_purpose: [[u8; 32]; 4],
}

impl Key {
    /// Derives the keys from `secret`, the Argon2id hash of a passphrase.
    pub fn new(secret: [u8; 32]) -> Key {
        let contexts = [
            "lanradio 2026 media",
            "lanradio 2026 control",
            "lanradio 2026 http",
            "lanradio 2026 secret",
        ];
        let by_purpose = contexts.map(|context| derive_key(context, &secret));
        Key { secret, by_purpose }
    }

    /// The keyed BLAKE3 hash of `parts`, concatenated. At most one of them may vary in length.
    pub fn tag(&self, purpose: Purpose, parts: &[&[u8]]) -> Hash {
        let mut hasher = Hasher::new_keyed(&self.by_purpose[purpose as usize]);
        for part in parts {
            hasher.update(part);
        }
        hasher.finalize()
    }

    /// Encrypts and authenticates a secret. The nonce is a tag of the secret itself (SIV, RFC 5297), so equal secrets give equal results.
    pub fn encrypt(&self, secret: &[u8]) -> Vec<u8> {
        let nonce = self.nonce_of(secret);
        [&nonce[..], &self.cipher(&nonce, secret)].concat()
    }

    /// The reverse of [`Key::encrypt`]; `None` if another key was used, or the bytes were altered.
    pub fn decrypt(&self, bytes: &[u8]) -> Option<Vec<u8>> {
        let (nonce, encrypted) = bytes.split_first_chunk()?;
        let secret = self.cipher(nonce, encrypted);
        constant_time_eq(&self.nonce_of(&secret), nonce).then_some(secret)
    }

    /// The password for one kind of client: sixteen letters and digits.
    pub fn password(&self, of: Password) -> String {
        let context = match of {
            Password::Page => "lanradio 2026 password page",
            Password::Api => "lanradio 2026 password api",
            Password::Mpd => "lanradio 2026 password mpd",
            Password::Metrics => "lanradio 2026 password metrics",
        };
        let bytes = derive_key(context, &self.secret);
        let character = |byte: &u8| char::from(ALPHABET[usize::from(byte % 32)]);
        bytes[..PASSWORD_LENGTH].iter().map(character).collect()
    }

    fn nonce_of(&self, secret: &[u8]) -> [u8; NONCE_BYTES] {
        let tag = self.tag(Purpose::Secret, &[b"nonce", secret]);
        std::array::from_fn(|at| tag.as_bytes()[at])
    }

    /// The exclusive or of `bytes` and BLAKE3's output stream for this nonce.
    fn cipher(&self, nonce: &[u8; NONCE_BYTES], bytes: &[u8]) -> Vec<u8> {
        let key = self.tag(Purpose::Secret, &[b"stream", nonce]);
        let mut stream = vec![0; bytes.len()];
        Hasher::new_keyed(key.as_bytes())
            .finalize_xof()
            .fill(&mut stream);
        stream
            .iter()
            .zip(bytes)
            .map(|(key, byte)| key ^ byte)
            .collect()
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Key(..)")
    }
}

/// The keys of a computer. It has two while the passphrase is being changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keyring {
    /// The key that tags outgoing traffic.
    pub first: Key,
    /// Another key that is accepted for incoming traffic.
    pub second: Option<Key>,
}

impl Keyring {
    /// The keys that are accepted.
    pub fn all(&self) -> impl Iterator<Item = &Key> {
        std::iter::once(&self.first).chain(&self.second)
    }

    /// Whether `tag` is a prefix of the tag that any accepted key gives for `parts`. `N` must be at most 32.
    pub fn accepts<const N: usize>(
        &self,
        purpose: Purpose,
        parts: &[&[u8]],
        tag: &[u8; N],
    ) -> bool {
        self.all()
            .any(|key| constant_time_eq(&key.tag(purpose, parts).as_bytes()[..N], tag))
    }

    /// Whether `said` is the password of this kind for any accepted key.
    pub fn has_password(&self, of: Password, said: &str) -> bool {
        self.all()
            .any(|key| constant_time_eq(key.password(of).as_bytes(), said.as_bytes()))
    }
}

impl From<Key> for Keyring {
    fn from(first: Key) -> Keyring {
        Keyring {
            first,
            second: None,
        }
    }
}

/// The form in which tags cover an address: IPv6 or IPv4-mapped, followed by the port. The scope is left out, because it means nothing on
/// another machine.
pub(super) fn address_bytes(address: SocketAddr) -> [u8; 18] {
    let ip = match address.ip() {
        IpAddr::V4(ip) => ip.to_ipv6_mapped(),
        IpAddr::V6(ip) => ip,
    };
    let mut bytes = [0; 18];
    bytes[..16].copy_from_slice(&ip.octets());
    bytes[16..].copy_from_slice(&address.port().to_be_bytes());
    bytes
}
