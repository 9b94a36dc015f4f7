//! The web page with a full queue, served by a mock node.

use std::net::Ipv4Addr;
use std::sync::Arc;

use lanradio::api::access::{ClientNetwork, Role};
use lanradio::api::request::Done;
use lanradio::api::role::Me;
use lanradio::base::event_loop::EventLoop;
use lanradio::features::site::request::SiteCall;
use lanradio::features::station::news::{News, Queue};
use lanradio::features::station::request::StationCall;
use lanradio::features::station::songs::{Song, SongState};
use lanradio::reporting::monitor::status::Reason;
use lanradio::server::backend::Backend;
use lanradio::server::web::{HttpServer, Limits};
use lanradio::wire::TrackId;
use lanradio::wire::command::Change;
use lanradio_sys::wait::Waiter;
use serde_json::json;
use testkit::{Studio, TIMEOUT};

use super::browser::Browser;

fn song(number: u128) -> Song {
    Song {
        id: TrackId(number.to_be_bytes()),
        title: format!("Song {number}"),
        artist: String::new(),
        album: None,
        cover: None,
        duration_ms: Some(61_000),
        state: match number {
            ..20_000 => SongState::Played,
            20_000 => SongState::Playing,
            _ => SongState::Waiting,
        },
        unavailable: (number == 20_001).then_some(Reason::SenderGone),
        source: None,
        wish: false,
        guest_upload: false,
        library_id: None,
    }
}

#[test]
fn the_page_shows_a_window_of_a_full_queue_and_searches_all_of_it() {
    let queue = Arc::new(Queue {
        songs: Vec::from_iter((0..100_000).map(song)).into(),
        position_ms: Some(0),
        paused: true,
        unavailable: serde_json::from_value(json!({ "songs": 1, "sender_gone": 1 })).unwrap(),
        ..Queue::default()
    });
    let waiter = Waiter::new().unwrap();
    let (node, requests) = Backend::new(waiter.waker());
    node.news.write(News {
        queue: Arc::clone(&queue),
        rooms: Arc::default(),
        site: Arc::default(),
    });
    let any = (Ipv4Addr::LOCALHOST, 0).into();
    let server =
        HttpServer::start(&EventLoop::start().unwrap(), any, node, Limits::default()).unwrap();
    let (changes, changed) = std::sync::mpsc::channel();
    let node = move || {
        for envelope in requests {
            let call = match envelope.call.into_of() {
                Ok(SiteCall::GetRole(call)) => {
                    call.reply.send(Ok(Me {
                        may_read: true,
                        role: Role::Staff,
                        may_upload: true,
                        wish_limit: 1,
                        wish_tag: None,
                        address: std::net::Ipv4Addr::LOCALHOST.into(),
                        network: ClientNetwork::Local,
                    }));
                    continue;
                }
                Ok(other) => panic!("{other:?}"),
                Err(call) => call,
            };
            match call.into_of() {
                Ok(StationCall::GetQueue(call)) => call.reply.send(Ok(Queue::clone(&queue))),
                Ok(StationCall::ChangeQueue(call)) => {
                    changes.send(call.request.change).unwrap();
                    call.reply.send(Ok(Done::PLAIN));
                }
                other => panic!("{other:?}"),
            }
        }
    };
    lanradio_sys::thread::spawn("node", node).unwrap();
    let studio = Studio::new();
    let page = Browser::open(&studio.dir, &format!("http://{}", server.local_addr()));
    let lists = |count: usize| {
        page.wait(&format!(
            "$$('#songs li').length === {count} && $('#queue .more')"
        ))
    };

    lists(25);
    assert_eq!(page.text("#title"), "Song 20000");
    assert_eq!(page.text("#count"), "79,999");
    let received = "const { state } = await import(new URL('model/store.js', document.querySelector('script').src));
                    return state.queue.songs.length";
    assert_eq!(page.run(received), 55);
    assert_eq!(
        page.text("#unavailable"),
        "1 song is unavailable: 1 whose sender is gone."
    );
    assert_eq!(
        page.text("#songs .unavailable .words"),
        "Song 20001Unavailable: sender gone"
    );
    for count in [100, 400] {
        page.run("document.querySelector('#queue .more').scrollIntoView()");
        lists(count);
    }

    page.enter("#find", "song 99998");
    page.shows("#songs b", &["Song 99998"]);
    page.tap("Song 99998");
    page.shows("dialog .item", &["Play now", "Play next", "Remove"]);
    page.tap("Play now");
    // It is moved up first, so the songs in between keep waiting.
    let (song, before) = (song(99_998).id, Some(song(20_001).id));
    for change in [Change::Move { song, before }, Change::Play(song)] {
        assert_eq!(changed.recv_timeout(TIMEOUT), Ok(change));
    }
}
