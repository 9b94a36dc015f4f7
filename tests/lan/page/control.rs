//! Every open web page controls the same station, also while nodes drop out.

use nix::sys::signal::Signal;
use testkit::sound::{tone, wav};
use testkit::{Process, Studio};

use crate::page::browser::Browser;

/// Two rooms that hear two songs. The music is paused: so it waits for slow machines.
pub(crate) struct Station {
    pub(crate) studio: Studio,
    pub(crate) rooms: [Process; 2],
    _sender: Process,
}

impl Station {
    /// The first song is called so.
    pub(crate) fn on_air(title: &str) -> Station {
        Station::in_studio(Studio::new(), title)
    }

    pub(crate) fn in_studio(studio: Studio, title: &str) -> Station {
        for (name, title) in [("a.wav", title), ("b.wav", "second")] {
            let song = wav(
                48_000,
                &tone(1_000, 440.0).repeat(60),
                &[(b"INAM", title.as_bytes())],
            );
            std::fs::write(studio.path(name), song).unwrap();
        }
        // Not the usual page ports: when a room is killed, a node of another test would take its port and answer in its place.
        let rooms = ["kitchen", "bar"].map(|name| {
            studio.listener(&format!(
                "listen --output null --events - --page 127.0.0.1:0 --name {name}"
            ))
        });
        let sender = studio.start("send a.wav b.wav --complexity 0 --events -");
        rooms
            .iter()
            .for_each(|room| drop(room.wait_event("tuned_in")));
        studio.run("pause").exits(0);
        sender.wait_event_that("safe", |event| event["title"] == "second");
        Station {
            studio,
            rooms,
            _sender: sender,
        }
    }

    /// The address of its page, as the room tells people.
    pub(crate) fn address(&self, room: usize) -> String {
        self.rooms[room].wait_stderr("http://");
        let said = self.rooms[room].stderr();
        let (_, address) = said.split_once("http://").unwrap();
        format!("http://{}", address.split_whitespace().next().unwrap())
    }

    /// The page of one of the rooms in a browser of its own.
    pub(crate) fn open(&self, room: usize) -> Browser {
        Browser::open(&self.studio.dir, &self.address(room))
    }
}

pub(crate) const TITLE: &str = "document.querySelector('#title').textContent";
/// How loud it is in the bar.
const BAR: &str = "Number([...document.querySelectorAll('.room')].find(room => room.textContent.includes('bar')).querySelector('input').value)";

#[test]
fn what_is_done_at_one_page_is_seen_at_another() {
    let station = Station::on_air("first");
    let phone = station.open(0);
    let desk = station.open(1);
    let plays = "document.querySelector('#toggle').title === 'Pause'";
    phone.wait(&format!("{TITLE} === 'first' && !({plays})"));
    phone.click("#skip");
    assert_eq!(phone.text("#title"), "second", "at once");
    phone.click("#toggle");
    desk.wait(&format!("{TITLE} === 'second' && {plays}"));

    // If a stall makes one of the rooms lead, only the other one has a delivery.
    desk.wait("[...document.querySelectorAll('.room .delivery')].some(cell => /^(multi|uni)cast$/.test(cell.textContent))");
    desk.wait(&format!("{BAR} === 100"));
    phone.wait(&format!("{BAR} === 100"));
    phone.drag(".room:last-child .slider", -100);
    let turned = phone.run(&format!("return {BAR}"));
    assert!(
        turned
            .as_u64()
            .is_some_and(|volume| (40..95).contains(&volume)),
        "{turned}"
    );
    station.rooms[1].wait_event_that("volume", |event| event["percent"] == turned);
    desk.wait(&format!("{BAR} === {turned}"));

    let song = wav(
        48_000,
        &tone(1_000, 880.0).repeat(10),
        &[(b"INAM", b"from a phone")],
    );
    let file = station.studio.path("phone.wav");
    std::fs::write(&file, song).unwrap();
    phone.enter("#files", file.to_str().unwrap());
    // The answer comes as soon as one computer has a copy.
    phone.wait(
        "/copied to (one|2) other computer/.test(document.querySelector('#uploads').textContent)",
    );
    desk.wait("document.querySelector('#songs').textContent.includes('from a phone')");
}

#[test]
fn the_page_goes_on_at_another_node_when_its_own_dies() {
    let station = Station::on_air("first");
    let page = station.open(0);
    page.wait(&format!("{TITLE} === 'first'"));
    let before = station.address(0);
    station.rooms[0].signal(Signal::SIGKILL);
    page.wait(&format!(
        "!location.href.startsWith({before:?}) && {TITLE} === 'first'"
    ));
    page.click("#skip");
    page.wait(&format!(
        "{TITLE} === 'second' && !document.querySelector('.pending')"
    ));
}

#[test]
fn a_title_made_of_html_stays_text() {
    let title = "<img src=x onerror=\"document.title='taken over'\"><script>document.title='taken over'</script>";
    let station = Station::on_air(title);
    let page = station.open(0);
    page.wait(&format!(
        "{TITLE} !== 'Loading…' && document.title.includes('lanradio')"
    ));
    assert_eq!(page.text("#title"), title);
    assert_eq!(
        page.run("return document.querySelectorAll('#title *').length"),
        0
    );
    // Also what would slip through is not run.
    let slips =
        format!("document.querySelector('#title').innerHTML = {title:?}; return document.title");
    page.run(&slips);
    page.wait("document.querySelector('#title img').complete");
    assert!(
        page.run("return document.title")
            .as_str()
            .unwrap()
            .contains("lanradio")
    );
}
