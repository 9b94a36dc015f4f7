//! What a resident writes once its song cache is full, and what it can then resume with.

use super::storage::Card;
use super::*;

const SONG_S: u64 = 180;
const CACHE_BYTES: u64 = 30 << 20;

/// A resident with a cache for ten songs.
struct Shop {
    world: World,
    card: Card,
    flags: Flags,
    sender: Id,
}

impl Shop {
    /// The resident sends `count` songs of 128 kbit/s in a random order, until its cache is full.
    fn with_full_cache(count: usize, is_looped: bool) -> Shop {
        let mut world = World::new();
        world.disk.set_packet_bytes(320);
        let songs = put(&world, "library", count);
        let card = Card::default();
        let flags = Flags {
            disk_cache_bytes: Some(CACHE_BYTES),
            looped: is_looped,
            ..resident(&card)
        };
        let sender = world.send("shop", &songs, &flags);
        world.run(5.0);
        world.change(sender, Change::Shuffle);
        while card.names("songs").len() < 10 {
            world.run(10.0);
        }
        card.contents().bytes_written = 0;
        card.contents().songs_written = 0;
        Shop {
            world,
            card,
            flags,
            sender,
        }
    }

    /// Skips through songs, which brings new ones to the cache without hours of playing.
    fn skip(&mut self, songs: usize) {
        for _ in 0..songs {
            self.world.change(self.sender, Change::Next(None));
            self.world.run(3.0);
        }
    }

    /// Cuts the power, and returns the songs that the resident plays within five seconds, without their files.
    fn resume(&mut self) -> Vec<&str> {
        self.world.kill(self.sender);
        let room = self.world.listen("shop", &self.flags);
        self.world.run(5.0);
        self.world[room].songs()
    }
}

fn put(world: &World, name: &str, count: usize) -> Vec<String> {
    let songs = Vec::from_iter((0..count).map(|number| format!("{name} {number}")));
    for song in &songs {
        world.disk.put(song, SONG_S);
    }
    songs
}

#[test]
#[ignore = "slow"]
fn list_that_exceeds_the_cache_replaces_few_songs_and_resumes_with_a_stored_one() {
    for (is_looped, most_written) in [(true, 0), (false, 6)] {
        let mut shop = Shop::with_full_cache(200, is_looped);
        shop.skip(50);
        let written = shop.card.contents().songs_written;
        assert!(written <= most_written, "{written}");
        assert_eq!(shop.resume().len(), 1, "looped: {is_looped}");
    }
}

#[test]
#[ignore = "slow"]
fn list_that_fits_replaces_a_full_cache_without_an_allowance() {
    let mut shop = Shop::with_full_cache(200, false);
    shop.skip(30);
    shop.world.change(shop.sender, Change::Clear);
    shop.world.run(2.0);
    shop.card.contents().songs_written = 0;
    let album = put(&shop.world, "album", 8);
    let laptop = shop.world.send("laptop", &album, &looped());
    shop.world.run(2.0);
    shop.world[laptop].is_stopping = true;
    shop.world.run(30.0);
    assert_eq!(shop.card.contents().songs_written, 8);
}

#[test]
#[ignore = "slow"]
fn songs_that_have_vanished_from_a_disk_with_room_are_stored_again() {
    let mut world = World::with(&["a", "b"]);
    let card = Card::default();
    world.send(
        "shop",
        &["a", "b"],
        &Flags {
            looped: true,
            ..resident(&card)
        },
    );
    world.run(60.0);
    let stored = card.names("songs");
    assert_eq!(stored.len(), 2);
    card.contents().files.remove(&stored[0]);
    world.run(600.0);
    assert_eq!(card.names("songs").len(), 2);
}

#[cfg(unix)]
mod figures {
    use testkit::figure::{Figure, Goal, Topic};

    use super::Shop;

    #[test]
    #[ignore = "measured by make figures"]
    fn bytes_written_per_day_by_a_loop() {
        let shop = Shop::with_full_cache(5_000, true);
        record("in a loop", shop, |shop| shop.world.run(3_600.0));
    }

    #[test]
    #[ignore = "measured by make figures"]
    fn bytes_written_per_day_by_a_list_that_plays_once() {
        let store_a_song = |shop: &mut Shop| {
            let before = shop.card.contents().songs_written;
            while shop.card.contents().songs_written == before {
                shop.world.run(10.0);
            }
        };
        let mut shop = Shop::with_full_cache(5_000, false);
        shop.skip(20);
        store_a_song(&mut shop);
        record("played once", shop, store_a_song);
    }

    fn record(how: &str, mut shop: Shop, run: impl Fn(&mut Shop)) {
        let start = shop.world.now;
        shop.card.contents().bytes_written = 0;
        run(&mut shop);
        let days = shop.world.now.since(start).as_secs_f64() / 86_400.0;
        let bytes = shop.card.contents().bytes_written;
        assert_eq!(shop.resume().len(), 1);
        Figure {
            topic: Topic::Cost,
            what: format!("Written to disk in a day of a shuffled library that exceeds the cache, {how}"),
            unit: "MB",
            values: vec![bytes as f64 / 1e6 / days],
            compared_with: Vec::new(),
            goal: Some(Goal::AtMost(100.0)),
            method: "A resident sends 5,000 songs of three minutes at 128 kbit/s with a full cache of 30 MiB, in one process, in virtual \
                     time and on a simulated disk. The writes to all of its files are counted in blocks of 4 KiB, without a file system's \
                     journal, and scaled to 24 hours. The loop is measured for an hour. The other list is measured from one stored song to \
                     the next, after it has used up the 15 MB that it may write at once."
                .into(),
        }
        .record();
    }
}
