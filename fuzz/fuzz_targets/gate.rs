//! Fuzz target for the gate that authenticates datagrams.
//!
//! A sender without the key uses a member's address or alters a member's datagram. Nothing is accepted, and nothing is answered.
#![no_main]

use std::cell::RefCell;
use std::net::SocketAddr;

use lanradio_core::engine::Datagram;
use lanradio_core::engine::gate::Gate;
use lanradio_wire::keys::Key;
use lanradio_wire::time::Instant;
use lanradio_wire::{Channel, seal};
use libfuzzer_sys::fuzz_target;

const CHANNELS: [Channel; 4] = [
    Channel::Media,
    Channel::Rtcp,
    Channel::Control,
    Channel::Unicast,
];
const NOW: Instant = Instant::from_micros(0);

thread_local! {
    /// A gate that has authenticated host 1, and for each port a genuine datagram from that host which the gate has not seen.
    static AUTHENTICATED: RefCell<(Gate, [Vec<u8>; 4])> = RefCell::new(handshake());
}

fuzz_target!(|input: &[u8]| {
    let [how, rest @ ..] = input else { return };
    let port = usize::from(how % 4);
    AUTHENTICATED.with_borrow_mut(|(gate, genuine)| {
        let mut bytes = rest.to_vec();
        if how & 4 != 0 {
            bytes
                .iter_mut()
                .zip(&genuine[port])
                .for_each(|(byte, was)| *byte ^= was);
        }
        if bytes != genuine[port] {
            assert!(
                gate.handle_datagram(&from(1 + (how & 8), CHANNELS[port], &bytes))
                    .is_err()
            );
            assert_eq!(gate.poll_greeting(NOW), None);
            let _ = seal::overhear(&bytes);
        }
    });
});

fn address(host: u8) -> SocketAddr {
    ([10, 0, 0, host], 5_010).into()
}

fn from(host: u8, channel: Channel, bytes: &[u8]) -> Datagram<'_> {
    Datagram {
        channel,
        from: address(host),
        arrived: NOW,
        bytes,
    }
}

fn handshake() -> (Gate, [Vec<u8>; 4]) {
    let [mut member, mut gate] = [1, 2].map(|host| {
        Gate::new(
            Key::new([1; 32]).into(),
            u64::from(host) << 50,
            address(host),
            address(0),
            NOW,
        )
    });
    let hello = gate.seal(Channel::Control, None, b"hello", NOW);
    member
        .handle_datagram(&from(2, Channel::Control, &hello))
        .expect("held");
    let (_, greeting) = member.poll_greeting(NOW).expect("a greeting");
    gate.handle_datagram(&from(1, Channel::Unicast, &greeting))
        .expect("proven");
    gate.poll_greeting(NOW).expect("an answer");
    (
        gate,
        CHANNELS.map(|channel| member.seal(channel, Some(address(2)), &[0x90; 40], NOW)),
    )
}
