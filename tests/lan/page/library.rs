//! Browsing the library, playing from it, and editing the queue and playlists on a phone.

use std::fs;

use serde_json::{Value, json};
use testkit::sound::{tone, wav};
use testkit::{Process, Studio, wait_until};

use super::browser::Browser;

/// WebDriver's code for the key.
const ARROW_UP: &str = "\u{e013}";
/// The height of a row in pixels.
const ROW: i32 = 60;

/// A room with a library and nothing on air, and a phone with its page. The fields are dropped in this order.
struct Cafe {
    phone: Browser,
    _room: Process,
    studio: Studio,
}

impl Cafe {
    /// The library has the album "Dawn", a song called "Été" on another one, and `fillers` short songs in a folder.
    fn open(fillers: usize) -> Cafe {
        let studio = Studio::new();
        for folder in ["music/a", "music/fillers"] {
            fs::create_dir_all(studio.path(folder)).unwrap();
        }
        // The order of the files is not that of the tracks.
        for (file, title, track) in [
            ("d", "One", "1"),
            ("c", "Two", "2"),
            ("b", "Three", "3"),
            ("a", "Four", "4"),
        ] {
            write_song(&studio, &format!("a/{file}"), 120, [title, "Dawn", track]);
        }
        write_song(&studio, "summer", 120, ["Été", "Seasons", "1"]);
        for number in 0..fillers {
            write_song(
                &studio,
                &format!("fillers/{number:03}"),
                3,
                [&format!("Filler {number}"), "Fillers", "1"],
            );
        }
        let room = studio.listener("listen --output null --library music");
        let phone = Browser::open(&studio.dir, &room.page());
        phone.shows("#title", &["Nothing is playing"]);
        Cafe {
            phone,
            _room: room,
            studio,
        }
    }

    /// Plays "Dawn", and pauses it so that the queue waits for a slow machine.
    fn play_album(&self) {
        self.phone.tap("Library");
        self.phone.tap("Dawn");
        self.phone
            .shows(".songs b", &["One", "Two", "Three", "Four"]);
        self.phone.click("#play");
        self.phone.shows("#mini b", &["One"]);
        self.phone.tap("Pause");
        self.phone.settle();
    }

    /// Waits until both the page and the station have these songs waiting.
    #[track_caller]
    fn has_waiting(&self, titles: &[&str]) {
        self.phone.shows("#songs b", titles);
        wait_until(&format!("the station has {titles:?}"), || {
            let status: Value = serde_json::from_slice(&self.studio.run("status --json").stdout)
                .unwrap_or_default();
            let queue = status["queue"].as_array();
            queue.is_some_and(|queue| queue.iter().map(|song| &song["title"]).eq(titles))
        });
        self.phone.settle();
    }
}

/// Writes a song with these tags into the folder `music`.
pub(super) fn write_song(
    studio: &Studio,
    file: &str,
    seconds: usize,
    [title, album, track]: [&str; 3],
) {
    let tags = [
        (b"INAM", title),
        (b"IART", "Trio"),
        (b"IPRD", album),
        (b"IPRT", track),
    ];
    let song = wav(
        8_000,
        &tone(500, 2_640.0).repeat(seconds / 3),
        &tags.map(|(name, text)| (name, text.as_bytes())),
    );
    fs::write(studio.path(&format!("music/{file}.wav")), song).unwrap();
}

#[test]
fn tapped_track_replaces_the_queue_but_for_wishes_and_undo_brings_it_back() {
    let cafe = Cafe::open(0);
    let phone = &cafe.phone;
    cafe.play_album();
    phone.enter("main", " ");
    phone.wait("$('#mini .toggle').title === 'Pause'");
    let wish = r#"{ method: 'POST', body: new Blob(['{"find": "ete", "when": "wish"}']) }"#;
    let wish = format!("return fetch('/api/v1/enqueue', {wish}).then(response => response.status)");
    assert_eq!(phone.run(&wish), 200);

    phone.tap("Three");
    phone.shows(".toast span", &["Playing “Three”"]);
    phone.shows(".songs .current b", &["Three"]);
    let waiting = "(await (await fetch('/api/v1/queue')).json()).songs.filter(song => song.state === 'waiting').map(song => song.title)";
    phone.wait(&format!("{waiting}.join() === 'Été,Four'"));
    phone.tap("Undo");
    phone.shows("#mini b", &["One"]);
    phone.tap("Playing");
    cafe.has_waiting(&["Été", "Two", "Three", "Four"]);
}

#[test]
fn tapped_song_of_a_folder_leaves_out_its_subfolders_and_is_forgotten_after_its_end() {
    let cafe = Cafe::open(0);
    let phone = &cafe.phone;
    for label in ["Library", "Folders", "Été"] {
        phone.tap(label);
    }
    phone.shows(".toast span", &["Playing “Été”"]);
    phone.tap("Playing");
    cafe.has_waiting(&[]);

    phone.tap("Next song");
    phone.shows("#title", &["Nothing is playing"]);
    phone.tap("Played");
    phone.shows(
        "#queue .hint",
        &["Played songs are listed while the music is on."],
    );
    phone.wait("$('#now .toggle').disabled");
}

#[test]
fn phone_shows_all_sections_the_lengths_of_tracks_and_an_artist_first() {
    let cafe = Cafe::open(0);
    let phone = &cafe.phone;
    phone.tap("Library");
    phone.wait("$$('.sections a').at(-1)?.getBoundingClientRect().right <= innerWidth");
    phone.tap("Playlists");
    phone.tap("New playlist");
    phone.enter("dialog input", "Lunch\n");
    phone.wait("$('.toast').textContent.includes('Created “Lunch”')");
    phone.tap("Albums");
    phone.tap("Dawn");
    phone.wait("$$('.songs .row > small').filter(length => length.offsetWidth).length === 4");
    phone.enter("#search", "trio");
    phone.wait("$('.results').ariaLabel === 'Artists'");
}

#[test]
fn page_reloads_once_if_a_module_fails_to_load() {
    let cafe = Cafe::open(0);
    let phone = &cafe.phone;
    let page = phone.run("return location.origin");
    let block = |urls: &[&str]| phone.devtools("Network.setBlockedURLs", &json!({ "urls": urls }));
    phone.devtools("Network.enable", &json!({}));
    block(&["*/views/app.js"]);
    phone.visit("about:blank");
    phone.visit(page.as_str().unwrap());
    phone.wait("performance.getEntriesByType('navigation')[0].type === 'reload' && $('#unloaded')");
    block(&[]);
    phone.reload();
    phone.wait("$('#title') && !$('#unloaded')");
}

#[test]
fn album_plays_and_a_found_song_plays_next_in_three_taps() {
    let cafe = Cafe::open(0);
    let phone = &cafe.phone;
    cafe.play_album();
    phone.click("#search");
    phone.enter("#search:focus", "ete");
    phone.tap("Été");
    phone.tap("Play next");
    phone.shows(".toast p", &["“Été” plays next"]);
    phone.back();
    phone.shows(".heading h1", &["Dawn"]);
    phone.tap("Playing");
    cafe.has_waiting(&["Été", "Two", "Three", "Four"]);

    // Playing a song of the queue keeps those before it.
    phone.tap("Three");
    phone.tap("Play now");
    phone.shows("#title", &["Three"]);
    cafe.has_waiting(&["Été", "Two", "Four"]);
}

#[test]
fn queue_is_reordered_by_dragging_and_removals_are_undone() {
    let cafe = Cafe::open(0);
    let phone = &cafe.phone;
    cafe.play_album();
    phone.tap("Playing");
    cafe.has_waiting(&["Two", "Three", "Four"]);
    let handle = |title: &str| format!("[aria-label^='Reorder {title},']");
    phone.drag(&handle("Four"), "touch", (0, -2 * ROW));
    cafe.has_waiting(&["Four", "Two", "Three"]);
    phone.drag(&handle("Four"), "mouse", (0, ROW));
    cafe.has_waiting(&["Two", "Four", "Three"]);
    phone.enter(&handle("Three"), ARROW_UP);
    cafe.has_waiting(&["Two", "Three", "Four"]);
    phone.wait(&format!(
        "$({:?}) === document.activeElement",
        handle("Three")
    ));

    phone.tap("Three");
    phone.tap("Remove");
    phone.shows("#songs b", &["Two", "Four"]);
    phone.tap("Undo");
    phone.shows(".toast p", &["Put back 1 song"]);
    cafe.has_waiting(&["Two", "Three", "Four"]);
    phone.tap("Clear");
    cafe.has_waiting(&[]);
    phone.tap("More for the queue");
    phone.tap("Put back the songs removed last");
    cafe.has_waiting(&["Two", "Three", "Four"]);
}

#[test]
fn long_folder_is_paged_by_scrolling_and_a_playlist_is_edited() {
    let cafe = Cafe::open(130);
    let phone = &cafe.phone;
    phone.tap("Library");
    phone.wait("$('.title small').textContent === '135 songs'");
    phone.tap("Folders");
    phone.tap("fillers");
    for count in [60, 120] {
        phone.wait(&format!("$$('.songs li').length === {count}"));
        phone.run("document.querySelector('.more').scrollIntoView()");
    }
    phone.wait("$$('.songs li').length === 130 && !$('.more')");
    phone.back();

    phone.tap("More for a");
    phone.tap("Add to a playlist");
    phone.tap("New playlist");
    phone.enter("dialog input", "<i>Lunch\n");
    phone.tap("Playlists");
    phone.shows(".columns b", &["<i>Lunch"]);
    phone.enter("#search", "fillers");
    phone.shows("[aria-label=Folders] b", &["fillers"]);
    phone.set("#search", "lunch");
    phone.shows("[aria-label=Playlists] b", &["<i>Lunch"]);
    phone.tap("<i>Lunch");
    // The folder holds one album, so the track numbers give the order, and not the names of the files.
    phone.shows(".songs b", &["One", "Two", "Three", "Four"]);
    phone.drag("[aria-label^='Reorder One,']", "touch", (0, ROW));
    phone.tap("More for Three");
    phone.tap("Remove from the playlist");
    phone.shows(".heading p", &["3 songs"]);
    phone.run("location.reload()");
    phone.shows(".songs b", &["Two", "One", "Four"]);

    phone.tap("More for <i>Lunch");
    phone.tap("Rename");
    phone.enter("dialog input", "<i>Lunch break\n");
    phone.shows(".heading h1", &["<i>Lunch break"]);
    phone.click("#play");
    phone.shows("#mini b", &["Two"]);
    phone.tap("More for <i>Lunch break");
    phone.tap("Delete");
    phone.tap("Delete the playlist");
    phone.shows(".empty h2", &["No playlists yet"]);
}
