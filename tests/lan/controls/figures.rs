//! The size of the album grid's covers. The other figures of the part `controls` are a scene of `benches/figures`.

use std::fs;
use std::thread::sleep;
use std::time::Duration;

use serde_json::json;
use testkit::Studio;
use testkit::figure::{Figure, Goal, Topic};
use testkit::sound::{tone, wav};

use crate::page::browser::Browser;
use crate::sources::signal::ffmpeg;

const ALBUMS: usize = 20;
/// The tiles that show their cover.
const SHOWN: &str = "$$('.albums .cover img').filter(image => image.naturalWidth >= 150).length";
/// The bytes of each cover that the page has fetched.
const SIZES: &str = "performance.getEntriesByType('resource').filter(entry => entry.name.includes('/cover') && !entry.name.endsWith('.js'))\
    .map(entry => entry.transferSize)";

#[test]
#[ignore = "measured by make figures"]
fn first_screen_of_albums() {
    let studio = Studio::new();
    let pictures = "mandelbrot=s=1000x1000,noise=alls=12:allf=t";
    ffmpeg(
        &studio,
        &format!("-f lavfi -i {pictures} -frames:v {ALBUMS} -q:v 2 %d.jpg"),
    );
    for album in 1..=ALBUMS {
        let folder = studio.path(&format!("music/{album}"));
        fs::create_dir_all(&folder).unwrap();
        let title = format!("Album {album}");
        let song = wav(8_000, &tone(20, 440.0), &[(b"IPRD", title.as_bytes())]);
        fs::write(folder.join("song.wav"), song).unwrap();
        fs::rename(
            studio.path(&format!("{album}.jpg")),
            folder.join("cover.jpg"),
        )
        .unwrap();
    }
    let node = studio.listener("listen --output null --library music");
    let phone = Browser::open(&studio.dir, "about:blank");
    let screen = json!({ "width": 390, "height": 844, "deviceScaleFactor": 2, "mobile": true });
    phone.devtools("Emulation.setDeviceMetricsOverride", &screen);
    phone.visit(&format!("{}/#/library/albums", node.page()));
    phone.wait(&format!("{SHOWN} >= 4"));
    let sizes =
        || -> Vec<f64> { serde_json::from_value(phone.run(&format!("return {SIZES}"))).unwrap() };
    // The page has all that it wants once it has fetched nothing for a while.
    let mut fetched = Vec::new();
    while fetched != sizes() {
        fetched = sizes();
        sleep(Duration::from_secs(2));
    }
    assert!(fetched.len() >= 4, "the covers' requests: {fetched:?}");
    Figure {
        topic: Topic::Cost,
        what: "Covers of the album grid's first screen".into(),
        unit: "kB",
        values: vec![fetched.iter().sum::<f64>() / 1e3],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(500.0)),
        method: "Chromium shows the albums on a phone's screen of 390 × 844 points, at two pixels to the point. The covers are \
                 synthetic JPEG files of 1,000 × 1,000 pixels. The bytes include HTTP headers."
            .into(),
    }
    .record();
}
