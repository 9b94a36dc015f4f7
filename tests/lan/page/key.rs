//! The web page of a station with a passphrase: it asks for the password, then works as usual.

use nix::sys::signal::Signal;
use testkit::Studio;

use crate::page::browser::Browser;
use crate::page::control::Station;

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
fn password_is_typed_once_never_sent_and_carried_to_another_node() {
    let station = locked();
    let page = station.open(0);
    page.wait("$('#lock') && !$('#wrong')");
    page.enter("#password", "let me in\n");
    page.wait("$('#wrong')");
    let password = printed(&station, "key page");
    page.enter("#password", &format!("{}\n", password.to_uppercase()));
    page.wait("!$('#lock') && $('#title').textContent === 'first'");

    station.studio.tone("it's für you.wav", 2_000, 880.0);
    page.enter(
        "#files",
        station.studio.path("it's für you.wav").to_str().unwrap(),
    );
    page.wait("$('#songs').textContent.includes('für you')");
    let asked = "performance.getEntriesByType('resource').map(entry => entry.name)";
    assert!(
        !page
            .run(&format!("return {asked}"))
            .to_string()
            .contains(&password)
    );
    let again = format!(
        "return fetch({asked}.findLast(name => name.includes('/api/v1/me'))).then(answer => answer.status)"
    );
    assert_eq!(page.run(&again), 401);

    let before = station.address(0);
    station.rooms[0].signal(Signal::SIGKILL);
    page.wait(&format!(
        "!location.href.startsWith({before:?}) && !location.hash && $('#title').textContent === 'first'"
    ));
    page.click("#now .skip");
    testkit::wait_until("a skip", || printed(&station, "queue").contains("▶ 2"));
}

#[test]
fn signing_out_forgets_the_password_at_every_address() {
    let station = locked();
    let password = printed(&station, "key page");
    let bookmark = station.address(0).replace("127.0.0.1", "localhost");
    let page = Browser::open(&station.studio.dir, &format!("{bookmark}/#key={password}"));
    page.tap("Settings");
    page.click(".setting a[href^='http://127.']");
    page.wait("location.hostname === '127.0.0.1' && $('[role=switch]')");
    page.tap("Playing");
    page.tap("Sign out");
    page.wait("$('#lock') && !$('#wrong')");
    page.visit(&bookmark);
    page.wait("location.hostname === 'localhost' && $('#lock') && !localStorage.password");

    // A locked page notices that guests are admitted.
    station.studio.run("site guests wishes").exits(0);
    page.tap("Staff sign-in");
    page.enter("#password", &format!("{password}\n"));
    page.tap("Sign out");
    page.wait("$('#sign-in') && $('.invitation') && !$('#sign-out')");
}

#[test]
fn qr_address_opens_the_page_and_its_blake3_matches() {
    let station = locked();
    let page = Browser::open(&station.studio.dir, &printed(&station, "qr"));
    page.shows("#title", &["first"]);
    for length in [
        0, 1, 63, 64, 65, 1_023, 1_024, 1_025, 2_048, 2_049, 3_072, 5_000,
    ] {
        let bytes: Vec<u8> = (0..length).map(|at| (at % 251) as u8).collect();
        let theirs = page.run(&format!(
            "const from = name => import(new URL(name, document.querySelector('script').src));
             const [{{ blake3 }}, {{ hex }}] = await Promise.all([from('vendor.js'), from('model/browser.js')]);
             return [undefined, Array(32).fill(200)].map(key => hex(blake3({bytes:?}, key))).join()"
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

#[test]
fn guest_wishes_up_to_the_limit_withdraws_a_wish_and_cannot_skip() {
    let station = locked();
    station.studio.run("site guests on").exits(0);
    station.studio.run("site wish-limit 1").exits(0);
    let phone = station.open(0);
    // The room may learn of the settings after the page has asked it.
    phone.wait(
        "$('.invitation')?.textContent.includes('1 song') || ($('#lock') && location.reload())",
    );
    phone.shows("#title", &["first"]);
    phone.shows("#tabs a", &["Playing", "Library"]);
    phone.wait("$('#files') && !$('.skip, .toggle, .volume, .handle, #seek, #clear')");

    phone.tap("Wish for a song");
    phone.enter("#search:focus", "first");
    phone.tap("first");
    phone.shows("dialog .item", &["Wish for this song"]);
    phone.tap("Wish for this song");
    phone.shows(".toast span", &["Your wish “first” is in the queue"]);
    phone.shows(".songs .pill:disabled", &["Wished"]);
    phone.set("#search", "second");
    phone.tap("Wish for second");
    phone.wait("/^(?!Adding|Your wish).*wish/i.test($('.toast').textContent)");
    phone.tap("Playing");
    phone.shows("#songs :is(b, mark)", &["first", "Guest’s wish", "second"]);
    let skip = "return fetch('/api/v1/next', { method: 'POST' }).then(response => response.status)";
    assert_eq!(phone.run(skip), 403);
    phone.reload();
    phone.tap("Withdraw first");
    phone.shows("#songs b", &["second"]);

    station.studio.tone("own.wav", 2_000, 880.0);
    phone.enter("#files", station.studio.path("own.wav").to_str().unwrap());
    phone.shows("#songs mark", &["Guest’s upload"]);
    phone.tap("Library");
    phone.shows(".sections a", &["Albums", "Artists", "Playlists"]);
    phone.tap("Playing");

    phone.tap("Staff sign-in");
    phone.enter("#password", "let me in\n");
    phone.wait("$('#wrong')");
    phone.tap("Continue without it");
    phone.wait("$('.invitation')");
    // An open page notices that guests are locked out.
    station.studio.run("site guests off").exits(0);
    phone.enter("#password", &format!("{}\n", printed(&station, "key page")));
    let tabs = ["Playing", "Library", "Rooms", "Timetable", "Settings"];
    phone.shows("#tabs a", &tabs);
    phone.wait("$('#now .skip')");
}

#[test]
fn guests_get_uploads_only_by_a_second_switch_and_a_link_keeps_the_password() {
    let station = locked();
    let password = printed(&station, "key page");
    let address =
        format!("{}/#key={password}", station.address(0)).replace("127.0.0.1", "localhost");
    let owner = Browser::open(&station.studio.dir, &address);
    owner.tap("Settings");
    owner.tap("Guests can wish for songs");
    owner.settle();
    let guest = station.open(0);
    guest.wait("$('.invitation') && $('#here') && !$('#files')");
    owner.tap("Guests can upload songs");
    guest.wait("$('#files')");
    for is_on in [false, true] {
        owner.tap("Guests can wish for songs");
        owner.settle();
        owner.wait(&format!("$('[role=switch]').checked === {is_on}"));
    }
    owner.wait("$$('[role=switch]')[1].checked");

    // The link leads to the IP address, for which the browser has stored nothing.
    owner.wait(&format!("!$('main').innerHTML.includes({password:?})"));
    owner.click(".setting a[href^='http://127.']");
    owner.wait("location.hostname === '127.0.0.1' && location.hash === '#/settings' && $('[role=switch]').checked");
}
