//! A loop that outlives its sender on a resident's disk.

use std::fs;

use super::building::{Building, cut_power};

#[test]
fn all_of_a_40_song_loop_plays_without_its_sender() {
    play_loop_without_its_sender(40, "384");
}

/// Each song lasts a second. At `kbps` the loop must take about 2 MB, which is twice the smallest cache.
pub(super) fn play_loop_without_its_sender(songs: usize, kbps: &str) {
    let building = Building::new(2, songs, 1);
    let keeper = building.boot(1);
    let sender = building.send(&["--loop", "--bitrate", kbps]);
    building.wait_stored(&[1], songs);
    cut_power([&*keeper, &sender]);
    fs::remove_dir_all(building.lan.dir.join("music")).unwrap();

    // The memory of each node holds half of the loop.
    let _keeper = building.listen(1, &["--resident", "--cache", "1MiB"]);
    let guest = building.listen(2, &["--cache", "1MiB"]);
    let heard = guest.wait_heard(songs + 5);
    let in_order: Vec<_> = (heard[0]..)
        .map(|song| song % songs)
        .take(heard.len())
        .collect();
    assert_eq!(heard, in_order);
    assert!(!building.disk(2).join("resident").exists());
}
