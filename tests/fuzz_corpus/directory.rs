//! The corpus of the directory's port: notices, and the messages of the search.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use lanradio::wire::directory::song::{Current, Song};
use lanradio::wire::directory::{Listing, Notice};
use lanradio::wire::search::{Here, SearchMessage};
use lanradio::wire::{StationId, TrackId};

use crate::corpus::read;

pub(crate) fn directory_seeds() -> Vec<Vec<u8>> {
    let group = SocketAddr::from(([239, 255, 200, 1], 5_004));
    let station = StationId(7);
    let listing = Listing {
        name: "jazz".into(),
        group,
        station,
        leader: "hall".into(),
        title: "Song".into(),
        artist: "Band".into(),
        listeners: 2,
        has_key: false,
        is_over: false,
    };
    let song = Song {
        artwork: Some(TrackId([7; 16])),
        duration_ms: Some(180_000),
        ..Song::default()
    };
    let notices = [
        Notice::Query,
        Notice::Listing(listing.clone(), Current::Nothing),
        Notice::Listing(listing, Current::Song(song)),
    ];
    let searches = [
        SearchMessage::Query {
            token: 7,
            wants_referral: true,
        },
        SearchMessage::Here(Here {
            group,
            station,
            is_unicast_only: false,
        }),
        SearchMessage::Referral {
            token: 7,
            group,
            leaders: vec![([10, 0, 0, 1], 5_010).into()],
        },
    ];
    let notices = notices.iter().map(Notice::to_bytes);
    notices
        .chain(searches.iter().map(SearchMessage::to_bytes))
        .collect()
}

#[test]
fn directory_corpus_reaches_every_notice_and_every_message_of_the_search() {
    let name = |bytes: &Vec<u8>| match (Notice::parse(bytes), SearchMessage::parse(bytes)) {
        (Ok(Notice::Query), _) => Some("query"),
        (Ok(Notice::Listing(_, Current::Nothing)), _) => Some("listing"),
        (Ok(Notice::Listing(_, Current::Song(_))), _) => Some("song"),
        (_, Ok(SearchMessage::Query { .. })) => Some("search"),
        (_, Ok(SearchMessage::Here(_))) => Some("here"),
        (_, Ok(SearchMessage::Referral { .. })) => Some("referral"),
        (Err(_), Err(_)) => None,
    };
    let reached = BTreeSet::from_iter(read("directory").iter().filter_map(name));
    let all = ["query", "listing", "song", "search", "here", "referral"];
    assert_eq!(reached, BTreeSet::from(all));
}
