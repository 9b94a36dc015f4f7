//! Random orders in which no artist follows itself while that can be avoided.
//!
//! Each artist's songs are spread over the whole order, and the copies of one song are spread among its artist's in the same way. The
//! result depends only on the seed and the credits, so every node finds the same. Stored queues hold only the seed, so it must never change.

use std::collections::{BTreeSet, BinaryHeap};

use super::Entry;
use super::mastering::{artist_key, name_key};
use crate::station::random::Random;

/// What a shuffle keeps apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Credit {
    artist: u64,
    song: u64,
}

impl Credit {
    /// The credit of the `song` with this number. If its `artist` is empty, its `folder` stands for the artist, or else the song itself.
    pub fn new(artist: &str, folder: &str, song: u64) -> Credit {
        let artist = artist_key(artist).or_else(|| name_key(folder));
        Credit {
            artist: artist.unwrap_or(song),
            song,
        }
    }

    /// The credit of a song in the queue.
    pub fn of(entry: &Entry) -> Credit {
        let id = u128::from_le_bytes(entry.id.0);
        let own = id as u64 ^ (id >> 64) as u64;
        let song = entry.source.map_or(own, |source| source.location());
        Credit::new(&entry.label.artist, "", song)
    }

    /// How much is repeated if `next` follows this song: 1 for the artist, and 2 for the song too.
    pub fn repetition(self, next: Credit) -> i32 {
        i32::from(self.artist == next.artist) + i32::from(self == next)
    }
}

/// Puts `songs` in a random order, which is to follow the song `before`.
pub fn shuffle<T>(
    songs: Vec<T>,
    credit: impl Fn(&T) -> Credit,
    before: Option<Credit>,
    seed: u64,
) -> Vec<T> {
    let mut random = Random::new(seed);
    let mut order: Vec<Numbered> = songs.iter().map(credit).zip(0..).collect();
    order.sort_unstable();
    let has_same_artist = |one: &Numbered, other: &Numbered| one.0.artist == other.0.artist;
    for own in order.chunk_by_mut(has_same_artist) {
        interleave(own, |one, other| one.0 == other.0, &mut random);
    }
    interleave(&mut order, has_same_artist, &mut random);
    if let Some(before) = before {
        open_after(before, &mut order, |(credit, _)| *credit);
    }
    let mut songs = Vec::from_iter(songs.into_iter().map(Some));
    let shuffled = order.into_iter().filter_map(|(_, at)| songs[at].take());
    shuffled.collect()
}

/// Gives a shuffled loop another last song, if that avoids a repetition where it starts again. The first song stays.
pub fn close_loop<T>(songs: &mut [T], credit: impl Fn(&T) -> Credit) {
    if let Some(first) = songs.first().map(&credit) {
        songs.reverse();
        open_after(first, songs, credit);
        songs.reverse();
    }
}

/// A song's credit, and its position before the shuffle.
type Numbered = (Credit, usize);

/// Songs that are to be kept apart. A group of n divides the order into n equal parts, and is due at a random place in each.
struct Group<'a> {
    size: usize,
    /// The songs that have no place yet.
    rest: &'a [Numbered],
    due_at: u64,
}

impl Group<'_> {
    fn draw_place(&mut self, random: &mut Random) -> u64 {
        let part = (self.size - self.rest.len()) as u64;
        self.due_at = (part << 32 | random.bits() >> 32) / self.size as u64;
        self.due_at
    }
}

/// Mixes the groups of neighbours that `are_alike`, keeping the order within each. A group follows itself only if it outnumbers all others
/// together.
fn interleave(
    songs: &mut [Numbered],
    are_alike: fn(&Numbered, &Numbered) -> bool,
    random: &mut Random,
) {
    if songs.len() == 1 {
        random.bits(); // every song draws one number
        return;
    }
    let sorted = songs.to_vec();
    let mut groups = Vec::from_iter(sorted.chunk_by(are_alike).map(|rest| Group {
        size: rest.len(),
        rest,
        due_at: 0,
    }));
    let places = groups.iter_mut().map(|group| group.draw_place(random));
    let mut due = BTreeSet::from_iter(places.zip(0..));
    // A length in this heap is brought up to date only when it claims the majority.
    let sizes = groups.iter().map(|group| group.size).zip(0..);
    let mut by_length = BinaryHeap::from_iter(sizes.filter(|(size, _)| *size > 1));
    let mut previous = None;
    for (song, left) in songs.iter_mut().zip((1..=sorted.len()).rev()) {
        while let Some(mut longest) = by_length.peek_mut()
            && 2 * longest.0 > left
            && longest.0 > groups[longest.1].rest.len()
        {
            longest.0 = groups[longest.1].rest.len();
        }
        let mut earliest = due.iter().map(|(_, group)| *group);
        // A majority needs every other place. Beyond that it has to repeat, which costs the same anywhere.
        let next = match by_length.peek().filter(|(length, _)| 2 * length > left) {
            Some((_, majority)) if previous == Some(*majority) => earliest.next(),
            Some((_, majority)) => Some(*majority),
            None => earliest.find(|group| Some(*group) != previous),
        };
        let Some(at) = next.or(previous) else { return };
        let group = &mut groups[at];
        due.remove(&(group.due_at, at));
        *song = group.rest[0];
        group.rest = &group.rest[1..];
        if !group.rest.is_empty() {
            due.insert((group.draw_place(random), at));
        }
        previous = Some(at);
    }
}

/// Moves the earliest song to the front that leaves fewer repetitions there and in its old place.
fn open_after<T>(before: Credit, songs: &mut [T], credit: impl Fn(&T) -> Credit) {
    let first = songs.first().map(&credit);
    let Some(first) = first.filter(|first| before.repetition(*first) > 0) else {
        return;
    };
    let helps = |at: &usize| {
        let (previous, song) = (credit(&songs[at - 1]), credit(&songs[*at]));
        let next = songs.get(at + 1).map(&credit);
        let into_next = |song: Credit| next.map_or(0, |next| song.repetition(next));
        before.repetition(song) + song.repetition(first) + into_next(previous)
            < before.repetition(first) + previous.repetition(song) + into_next(song)
    };
    if let Some(at) = (1..songs.len()).find(helps) {
        songs[..=at].rotate_right(1);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// A song's number and its artist's.
    type Song = (u64, u64);

    fn credit(&(song, artist): &Song) -> Credit {
        Credit { artist, song }
    }

    fn repeats(songs: impl Iterator<Item = Song>) -> usize {
        let songs = Vec::from_iter(songs);
        songs.windows(2).filter(|two| two[0].1 == two[1].1).count()
    }

    /// The fewest repeats in any order. The artist `outside` also plays at this many `ends`, before or after the songs.
    fn fewest(songs: &[Song], outside: u64, ends: usize) -> usize {
        let surplus = |artist| {
            let own = songs.iter().filter(|song| song.1 == artist).count();
            let ends = if artist == outside { ends } else { 0 };
            (2 * own + ends).saturating_sub(songs.len() + 1)
        };
        songs.iter().map(|song| surplus(song.1)).max().unwrap_or(0)
    }

    /// Up to 60 songs by up to five artists, of whom one often has half of the songs or more.
    fn songs() -> impl Strategy<Value = Vec<Song>> {
        let artists = (1..6_u64, 0..5_u64).prop_flat_map(|(artists, extra)| {
            let artist = (0..artists + extra).prop_map(move |n| n.saturating_sub(extra));
            prop::collection::vec(artist, 0..60)
        });
        artists.prop_map(|artists| (0..).zip(artists).collect())
    }

    proptest! {
        #[test]
        fn artist_follows_itself_no_more_often_than_it_must(
            songs in songs(),
            artist in prop::option::of(0..3_u64),
            seed: u64,
        ) {
            let before = artist.map(|artist| (u64::MAX, artist));
            let order = || shuffle(songs.clone(), credit, before.as_ref().map(credit), seed);
            let mut heard = order();
            prop_assert_eq!(&heard, &order());
            let least = fewest(&songs, artist.unwrap_or(0), before.iter().len());
            prop_assert_eq!(repeats(before.into_iter().chain(heard.iter().copied())), least);
            heard.sort_unstable();
            prop_assert_eq!(heard, songs);
        }

        #[test]
        fn loop_starts_again_with_another_artist_if_it_can(songs in songs(), seed: u64) {
            prop_assume!(songs.len() > 1);
            let mut lap = shuffle(songs, credit, None, seed);
            let first = lap[0];
            close_loop(&mut lap, credit);
            prop_assert_eq!(lap[0], first);
            let least = fewest(&lap[1..], first.1, 2);
            prop_assert_eq!(repeats(lap.into_iter().chain([first])), least);
        }

        #[test]
        fn copies_of_a_song_stay_apart_in_a_list_of_one_artist(seed: u64) {
            let songs = [0, 0, 0, 1, 1, 2, 3].map(|song| (song, 7));
            let order = shuffle(songs.into(), credit, Some(credit(&(0, 7))), seed);
            prop_assert!(order[0].0 != 0 && order.windows(2).all(|two| two[0] != two[1]));
        }
    }

    #[test]
    fn seed_in_a_stored_queue_keeps_its_order() {
        for (artists, expected) in [
            (
                24,
                "12 17 1 7 11 16 18 2 19 6 0 3 15 14 21 10 9 20 22 23 4 8 13 5",
            ),
            (
                5,
                "18 11 10 9 5 3 4 16 2 0 6 12 7 19 14 1 13 8 23 22 20 17 15 21",
            ),
            (
                2,
                "18 17 2 3 14 19 6 1 0 15 4 11 10 23 12 7 13 22 21 16 5 8 9 20",
            ),
        ] {
            let song = |at: &u64| credit(&(at % 20, (at % 20 % artists).min(at % 20 % 7)));
            let order = shuffle(Vec::from_iter(0..24), song, Some(song(&0)), 119);
            let order = Vec::from_iter(order.iter().map(u64::to_string));
            assert_eq!(order.join(" "), expected);
        }
    }

    #[test]
    fn any_song_can_come_first_and_a_rare_artist_is_spread_over_the_order() {
        let songs = Vec::from_iter((0..30).map(|song| (song, song % 5)));
        let firsts = (0..400).map(|seed| shuffle(songs.clone(), credit, None, seed)[0]);
        assert_eq!(BTreeSet::from_iter(firsts).len(), songs.len());

        let songs = Vec::from_iter((0..5_000).map(|song| (song, u64::from(song % 50 == 0))));
        for part in shuffle(songs, credit, None, 1).chunks(500) {
            let rare = part.iter().filter(|song| song.1 == 1).count();
            assert!((9..=11).contains(&rare), "{rare}");
        }
    }

    #[test]
    fn guests_and_spelling_make_no_other_artist_and_a_folder_stands_for_a_missing_one() {
        let ann = Credit::new("Ann", "Mix", 0);
        for (artist, folder, repetition) in [
            ("ANN", "Other", 1),
            ("Ann feat. Bob", "", 1),
            ("Ann, Bob", "", 1),
            ("", "ann", 1),
            ("Anna", "Mix", 0),
            ("", "", 0),
        ] {
            let other = Credit::new(artist, folder, 1);
            assert_eq!(ann.repetition(other), repetition, "{artist} in {folder}");
        }
    }
}
