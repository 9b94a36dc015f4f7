//! The page's view of the site.

use testkit::Studio;

use super::browser::Browser;

#[test]
fn one_page_moves_rooms_and_controls_another_station() {
    let studio = Studio::new();
    studio.tagged("jazz.wav", 20_000, "<b>Blue</b>", "Trio");
    let office = studio.listener("listen --output null --name office --station silent");
    let bar = studio.listener("listen --output null --name <i>bar --events -");
    let phone = Browser::open(&studio.dir, &office.page());
    let control = |label: &str| format!("#site [aria-label=\"{label}\"]");
    let element = |label: &str| format!("document.querySelector('{}')", control(label));
    phone.wait(&format!("{}?.disabled", element("Station, office")));
    phone.wait(&element("Quieter, <i>bar"));
    phone.click(&control("Quieter, <i>bar"));
    bar.wait_event_that("volume", |event| event["percent"] == 95);
    phone.click(&format!("{} [value=off]", control("Station, <i>bar")));
    bar.wait_event_that("tuned", |event| event["off"] == true);

    let _jazz = studio.start("send jazz.wav --loop --station jazz");
    phone.wait("document.querySelector('#station-list').innerText.includes('<b>Blue</b> · Trio')");
    phone.click(&format!("{} [value=\":jazz\"]", control("Station, <i>bar")));
    bar.wait_event_that("track", |event| event["artist"] == "Trio");
    phone.click(&control("Pause, jazz"));
    phone.wait(&element("Resume, jazz"));
    assert_eq!(phone.text("#line"), "");
}
