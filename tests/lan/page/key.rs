//! The web page of a station with a passphrase: it asks for the password, then works as usual.

use nix::sys::signal::Signal;
use testkit::Studio;

use crate::page::browser::Browser;
use crate::page::control::{Station, TITLE};

fn locked() -> Station {
    let studio = Studio::new();
    studio.run("key").exits(0);
    Station::in_studio(studio, "first")
}

fn printed(station: &Station, line: &str) -> String {
    String::from_utf8(station.studio.run(line).exits(0).stdout)
        .unwrap()
        .trim()
        .into()
}

#[test]
fn the_password_is_typed_once_never_sent_and_goes_along_to_another_node() {
    let station = locked();
    let page = station.open(0);
    page.wait("!$('lock').hidden && $('wrong').hidden");
    page.enter("#password", "let me in\n");
    page.wait("!$('wrong').hidden");
    let password = printed(&station, "key page");
    page.enter("#password", &format!("{}\n", password.to_uppercase()));
    page.wait(&format!("$('lock').hidden && {TITLE} === 'first'"));

    station.studio.tone("it's für you.wav", 2_000, 880.0);
    page.enter(
        "#files",
        station.studio.path("it's für you.wav").to_str().unwrap(),
    );
    page.wait("$('songs').textContent.includes('für you')");
    let asked = "performance.getEntriesByType('resource').map(entry => entry.name)";
    assert!(
        !page
            .run(&format!("return {asked}"))
            .to_string()
            .contains(&password)
    );
    let again = format!(
        "return fetch({asked}.findLast(name => name.includes('rooms'))).then(answer => answer.status)"
    );
    assert_eq!(page.run(&again), 401);

    let before = station.address(0);
    station.rooms[0].signal(Signal::SIGKILL);
    page.wait(&format!(
        "!location.href.startsWith({before:?}) && !location.hash && {TITLE} === 'first'"
    ));
    page.click("#skip");
    testkit::wait_until("a skip", || printed(&station, "queue").contains("▶ 2"));
}

#[test]
fn the_address_in_the_code_opens_the_page_whose_hash_is_blake3() {
    let station = locked();
    let page = Browser::open(&station.studio.dir, &printed(&station, "qr"));
    page.wait(&format!("{TITLE} === 'first'"));
    for length in [
        0, 1, 63, 64, 65, 1_023, 1_024, 1_025, 2_048, 2_049, 3_072, 5_000,
    ] {
        let bytes: Vec<u8> = (0..length).map(|at| (at % 251) as u8).collect();
        let theirs = page.run(&format!(
            "return [undefined, Array(32).fill(200)].map(key => hex(blake3({bytes:?}, key))).join()"
        ));
        assert_eq!(
            theirs,
            format!(
                "{},{}",
                blake3::hash(&bytes),
                blake3::keyed_hash(&[200; 32], &bytes)
            ),
            "{length}"
        );
    }
}
