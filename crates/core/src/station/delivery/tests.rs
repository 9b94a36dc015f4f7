//! Tests of subscriptions between one publisher and its subscribers.

use std::net::SocketAddr;

use super::*;
use lanradio_wire::StationId;
use lanradio_wire::control::{MAX_BYTES, Message};
use lanradio_wire::subscription::{Cookie, Status, Subscribe, Subscription};
use lanradio_wire::time::Instant;

const STATION: StationId = StationId(7);

fn at(ms: u64) -> Instant {
    Instant::from_micros((100_000 + ms) * 1_000)
}

fn addr(port: usize) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, 1], port as u16))
}

fn request(cookie: Cookie) -> Subscribe {
    Subscribe {
        station: STATION,
        cookie,
        nonce: Cookie::default(),
        cancels: false,
    }
}

fn subscribe(subscribers: &mut Subscribers, port: usize, ms: u64) -> Outcome {
    let cookie = subscribers.cookie(addr(port), at(ms));
    subscribers.handle_request(addr(port), &request(cookie), at(ms))
}

#[test]
fn cookie_works_only_from_its_address_and_only_for_a_while() {
    let mut subscribers = Subscribers::new(1);
    let stolen = request(subscribers.cookie(addr(1), at(0)));
    assert_eq!(
        subscribers.handle_request(addr(2), &stolen, at(0)),
        Outcome::Challenged
    );
    assert_eq!(
        subscribers.handle_request(addr(1), &stolen, at(30_000)),
        Outcome::Challenged
    );
    assert_eq!(
        Subscribers::new(2).handle_request(addr(1), &stolen, at(0)),
        Outcome::Challenged
    );
    assert_eq!(subscribers.addrs().len(), 0);
    assert_eq!(
        subscribers.handle_request(addr(1), &stolen, at(15_000)),
        Outcome::Started
    );
}

#[test]
fn forged_requests_neither_renew_nor_cancel_nor_keep_subscribers_out() {
    let mut subscribers = Subscribers::new(1);
    subscribe(&mut subscribers, 1, 0);
    let outcomes: Vec<Outcome> = (0..3_000)
        .map(|n| {
            let forged = Subscribe {
                cancels: n % 2 == 0,
                ..request(Cookie::default())
            };
            subscribers.handle_request(addr(1), &forged, at(4_000))
        })
        .collect();
    assert_eq!(
        outcomes
            .iter()
            .filter(|outcome| **outcome == Outcome::Challenged)
            .count(),
        1_000
    );
    assert_eq!(subscribe(&mut subscribers, 2, 4_000), Outcome::Started);
    assert!(subscribers.contains(addr(1)));
    subscribers.handle_timeout(at(5_000));
    assert_eq!(subscribers.addrs().collect::<Vec<_>>(), [addr(2)]);
}

#[test]
fn subscriber_beyond_the_limit_is_refused_until_one_expires() {
    let mut subscribers = Subscribers::new(1);
    for port in 0..MAX_SUBSCRIBERS {
        assert_eq!(
            subscribe(&mut subscribers, port, port as u64),
            Outcome::Started
        );
    }
    assert_eq!(subscribe(&mut subscribers, 999, 1_000), Outcome::Full);
    assert_eq!(subscribe(&mut subscribers, 1, 1_000), Outcome::Renewed);
    assert_eq!(subscribe(&mut subscribers, 999, 5_000), Outcome::Started);
}

#[test]
fn each_subscriber_has_its_own_repair_budget() {
    let mut subscribers = Subscribers::new(1);
    for port in 1..=2 {
        let _ = subscribe(&mut subscribers, port, 0);
    }
    assert_eq!(subscribers.grant_repairs(addr(1), 999, at(0)), Some(300));
    assert_eq!(subscribers.grant_repairs(addr(1), 999, at(1_010)), Some(50));
    assert_eq!(subscribers.grant_repairs(addr(2), 20, at(1_010)), Some(20));
    assert_eq!(subscribers.grant_repairs(addr(3), 1, at(1_010)), None);
}

#[test]
fn subscription_is_requested_renewed_and_cancelled() {
    let mut subscriptions = Subscriptions::new(1);
    let cookie = Cookie([1; 8]);
    let wanted = (STATION, &[addr(1)][..]);
    let [(_, first)] = subscriptions.handle_timeout(wanted, at(0))[..] else {
        panic!("one request");
    };
    let request = |cookie| Subscribe { cookie, ..first };
    let answer = |status| Subscription {
        station: STATION,
        cookie,
        nonce: first.nonce,
        status,
        is_unicast_only: false,
    };
    let forged = Subscription {
        nonce: Cookie::default(),
        ..answer(Status::Active { leader: None })
    };
    assert!(!subscriptions.handle_answer(addr(1), &forged, at(0)));
    assert_eq!(subscriptions.active(at(0)).count(), 0);
    assert_eq!(subscriptions.poll_timeout(), Some(at(25)));
    subscriptions.handle_answer(addr(1), &answer(Status::Challenge), at(1));
    assert_eq!(
        subscriptions.handle_timeout(wanted, at(1)),
        [(addr(1), request(cookie))]
    );
    subscriptions.handle_answer(addr(1), &answer(Status::Active { leader: None }), at(2));
    assert_eq!(subscriptions.active(at(2)).collect::<Vec<_>>(), [addr(1)]);
    assert_eq!(subscriptions.poll_timeout(), Some(at(2_002)));

    let cancel = Subscribe {
        cancels: true,
        ..request(cookie)
    };
    assert_eq!(
        subscriptions.handle_timeout((STATION, &[]), at(100)),
        [(addr(1), cancel)]
    );
    assert!(subscriptions.contains(addr(1)) && subscriptions.poll_timeout().is_none());
    assert_eq!(subscriptions.handle_timeout((STATION, &[]), at(5_100)), []);
    assert!(subscriptions.is_empty());
}

#[test]
fn bundles_fit_a_datagram_and_keep_the_order() {
    let from: SocketAddr = "[fd00::1]:65535".parse().unwrap();
    let datagrams: Vec<_> = (0..200).map(|n| (from, vec![n as u8; n * 3])).collect();
    let mut unpacked = Vec::new();
    for bundle in bundles(datagrams.clone()) {
        assert!(bundle.to_bytes().len() <= MAX_BYTES);
        let Ok(Message::Forwarded(bundle)) = Message::parse(&bundle.to_bytes()) else {
            panic!("{bundle:?}");
        };
        unpacked.extend(
            bundle
                .datagrams
                .into_iter()
                .map(|(from, bytes)| (from, Vec::from(bytes))),
        );
    }
    assert_eq!(unpacked, datagrams);
}
