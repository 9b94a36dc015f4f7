//! A loop that outlives its sender on a resident's disk.

use std::fs;

use super::building::{Building, cut_power};

const SONGS: usize = 60;

#[test]
fn all_of_a_60_song_loop_plays_without_its_sender() {
    let building = Building::new(2, SONGS, 1);
    let keeper = building.boot(1);
    let sender = building.send(&["--loop", "--bitrate", "256"]);
    building.wait_stored(&[1], SONGS);
    cut_power([&*keeper, &sender]);
    fs::remove_dir_all(building.lan.dir.join("music")).unwrap();

    // The memory of each node holds half of the loop.
    let _keeper = building.listen(1, &["--resident", "--cache", "1MiB"]);
    let guest = building.listen(2, &["--cache", "1MiB"]);
    let heard = guest.wait_heard(SONGS + 5);
    let in_order: Vec<_> = (heard[0]..)
        .map(|song| song % SONGS)
        .take(heard.len())
        .collect();
    assert_eq!(heard, in_order);
    assert!(!building.disk(2).join("resident").exists());
}
