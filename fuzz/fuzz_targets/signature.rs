//! Fuzz target for signed HTTP requests.
//!
//! Any change made without the key causes the request to be rejected.
#![no_main]

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::LazyLock;

use lanradio_wire::keys::{Key, Keyring};
use lanradio_wire::signature::{Verifier, sign};
use lanradio_wire::time::Instant;
use libfuzzer_sys::fuzz_target;

const NOW: Instant = Instant::from_micros(0);
const SERVER: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 5_010);
const SECRET: [u8; 32] = [2; 32];

static KEYS: LazyLock<Keyring> = LazyLock::new(|| Key::new([1; 32]).into());
static GENUINE: LazyLock<String> = LazyLock::new(|| {
    sign(
        &KEYS.first,
        SERVER,
        (Verifier::new(SECRET).nonce(NOW), 7),
        "/status",
        None,
    )
    .0
});

fuzz_target!(|input: &[u8]| {
    let [at, cut, put @ ..] = input else { return };
    let Ok(put) = std::str::from_utf8(put) else {
        return;
    };
    let (before, after) = GENUINE.split_at(usize::from(*at).min(GENUINE.len()));
    let target = [
        before,
        put,
        after.get(usize::from(*cut)..).unwrap_or_default(),
    ]
    .concat();
    match Verifier::new(SECRET).verify(&KEYS, SERVER, "GET", &target, NOW) {
        Some(_) => assert!(target.eq_ignore_ascii_case(&GENUINE)),
        None => assert_ne!(target, *GENUINE),
    }
});
