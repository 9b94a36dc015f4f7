//! The order of the search's results.

use std::fs;

use testkit::Studio;

use super::browser::Browser;
use super::library::write_song;

#[test]
fn exact_match_comes_first_whatever_its_kind() {
    let studio = Studio::new();
    fs::create_dir(studio.path("music")).unwrap();
    write_song(&studio, "a", 3, ["Before dawn", "Dawn", "1"]);
    write_song(&studio, "b", 3, ["Dusk", "After dusk", "1"]);
    let room = studio.listener("listen --output null --library music");
    let phone = Browser::open(&studio.dir, &room.page());
    for (query, sections) in [
        ("dawn", ["Albums", "Songs"]),
        ("dusk", ["Songs", "Albums"]),
        ("DAWN", ["Albums", "Songs"]),
        ("daw", ["Songs", "Albums"]),
    ] {
        phone.set("#search", query);
        phone.shows(".results h2", &sections);
    }
}
