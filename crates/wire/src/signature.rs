//! HTTP request signatures.
//!
//! A signature proves that the client has the key, for this server and this one request, without revealing the key.
//!
//! The request target ends in `signature=NONCE.SALT.BODY.TAG`. As in Digest authentication (RFC 7616), the server issues the nonce, which
//! lasts half a minute, and the client chooses the salt. The signature is part of the target because browsers cannot set headers for images
//! and event streams.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use blake3::{Hash, Hasher, keyed_hash};

use super::keys::{Key, Keyring, Password, Purpose, address_bytes};
use crate::time::Instant;

/// The header that carries the tag of a response to a node.
pub const ANSWER_TAG: &str = "x-lanradio-tag";

const PARAMETER: &str = "signature=";
/// How long a nonce is accepted.
const NONCE_LIFE_S: u32 = 30;
/// The number of requests remembered to detect replays, which allows for 2,000 a second. Further requests are refused.
const MAX_SEEN: usize = 65_536;

/// The kind of client that signed a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signer {
    /// A computer that has the passphrase.
    Node,
    /// A browser that has the web page's password.
    Page,
}

/// A request with a valid signature.
#[derive(Clone, Copy)]
pub struct Signed {
    /// The kind of client that signed it.
    pub by: Signer,
    /// The hash that its body must have; `None` if the signature does not cover the body, as when the web page uploads a song.
    pub body: Option<Hash>,
    secret: [u8; 32],
    tag: Hash,
}

impl Signed {
    /// The tag for a response, which binds `body` to this particular request.
    pub fn answer_tag(&self, body: &[u8]) -> Hash {
        let mut hasher = Hasher::new_keyed(&self.secret);
        hasher
            .update(&[0])
            .update(self.tag.as_bytes())
            .update(body)
            .finalize()
    }
}

/// Signs a node's request to the server at `to`, and returns the target to request. The method is POST if there is a body, and GET
/// otherwise. `salt` must be random.
pub fn sign(
    key: &Key,
    to: SocketAddr,
    (nonce, salt): (u128, u64),
    path: &str,
    body: Option<&[u8]>,
) -> (String, Signed) {
    let secret = node_secret(key, to);
    let hash = blake3::hash(body.unwrap_or_default());
    let separator = if path.contains('?') { '&' } else { '?' };
    let target = format!("{path}{separator}{PARAMETER}{nonce:x}.{salt:x}.{hash}");
    let tag = tag_of(
        &secret,
        if body.is_some() { "POST" } else { "GET" },
        &target,
    );
    let signed = Signed {
        by: Signer::Node,
        body: Some(hash),
        secret,
        tag,
    };
    (format!("{target}.{tag}"), signed)
}

/// The server's side of the scheme. It keeps no state for clients that only ask for a nonce.
pub struct Verifier {
    secret: [u8; 32],
    /// The nonce's second and the salt of each accepted request.
    seen: BTreeSet<(u32, u64)>,
}

impl Verifier {
    /// Creates a verifier. `secret` must come from the system's random generator, and be new for each server.
    pub fn new(secret: [u8; 32]) -> Verifier {
        Verifier {
            secret,
            seen: BTreeSet::new(),
        }
    }

    /// The nonce with which clients should sign now.
    pub fn nonce(&self, now: Instant) -> u128 {
        self.nonce_of(second_of(now))
    }

    /// Verifies a request that arrived at the address `at`. Returns `None` if its signature is missing, invalid, expired or replayed.
    pub fn verify(
        &mut self,
        keys: &Keyring,
        at: SocketAddr,
        method: &str,
        target: &str,
        now: Instant,
    ) -> Option<Signed> {
        let (covered, tag) = target.rsplit_once('.')?;
        let mut fields = covered.rsplit_once(PARAMETER)?.1.splitn(3, '.');
        let nonce = u128::from_str_radix(fields.next()?, 16).ok()?;
        let salt = u64::from_str_radix(fields.next()?, 16).ok()?;
        let body = Hash::from_hex(fields.next()?).ok();
        let tag = Hash::from_hex(tag).ok()?;

        let mut secrets = keys.all().flat_map(|key| {
            [
                (Signer::Node, node_secret(key, at)),
                (Signer::Page, page_secret(key)),
            ]
        });
        // Hashes compare in constant time.
        let (by, secret) = secrets.find(|(_, secret)| tag_of(secret, method, covered) == tag)?;

        let second = nonce as u32;
        let oldest = second_of(now).saturating_sub(NONCE_LIFE_S);
        self.seen = self.seen.split_off(&(oldest, 0));
        let is_fresh = second >= oldest && nonce == self.nonce_of(second);
        let is_first = is_fresh && self.seen.len() < MAX_SEEN && self.seen.insert((second, salt));
        is_first.then_some(Signed {
            by,
            body,
            secret,
            tag,
        })
    }

    /// The nonce for `second`: 96 unpredictable bits, followed by the second itself.
    fn nonce_of(&self, second: u32) -> u128 {
        let mut bytes = [0; 16];
        bytes[..12]
            .copy_from_slice(&keyed_hash(&self.secret, &second.to_be_bytes()).as_bytes()[..12]);
        u128::from_be_bytes(bytes) | u128::from(second)
    }
}

fn node_secret(key: &Key, server: SocketAddr) -> [u8; 32] {
    key.tag(Purpose::Http, &[&address_bytes(server)]).into()
}

fn page_secret(key: &Key) -> [u8; 32] {
    blake3::hash(key.password(Password::Page).as_bytes()).into()
}

fn tag_of(secret: &[u8; 32], method: &str, target: &str) -> Hash {
    keyed_hash(secret, format!("{method} {target}").as_bytes())
}

fn second_of(now: Instant) -> u32 {
    (now.as_micros() / 1_000_000) as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn request_is_accepted_only_once_unaltered_by_its_server_within_30_seconds() {
        let at = |second: u64| Instant::from_micros(second * 1_000_000);
        let [here, there] = [1, 2].map(|host| SocketAddr::from(([10, 0, 0, host], 5_010)));
        let [keys, others] = [1, 2].map(|byte| Keyring::from(Key::new([byte; 32])));
        let server = || Verifier::new([3; 32]);
        let (target, sent) = sign(
            &keys.first,
            here,
            (server().nonce(at(100)), 7),
            "/stop",
            Some(b"body"),
        );
        let refused = [
            server().verify(&others, here, "POST", &target, at(100)),
            server().verify(&keys, there, "POST", &target, at(100)),
            server().verify(&keys, here, "GET", &target, at(100)),
            server().verify(
                &keys,
                here,
                "POST",
                &target.replace("stop", "spot"),
                at(100),
            ),
            server().verify(&keys, here, "POST", &target, at(131)),
            Verifier::new([4; 32]).verify(&keys, here, "POST", &target, at(100)),
        ];
        assert_eq!(refused.iter().position(Option::is_some), None);
        let mut server = server();
        let got = server
            .verify(&keys, here, "POST", &target, at(100))
            .unwrap();
        assert_eq!(
            (got.by, got.body),
            (Signer::Node, Some(blake3::hash(b"body")))
        );
        assert_eq!(got.answer_tag(b"yes"), sent.answer_tag(b"yes"));
        assert!((100..140).all(|second| {
            server
                .verify(&keys, here, "POST", &target, at(second))
                .is_none()
        }));
        assert!(server.seen.is_empty());
    }
}
