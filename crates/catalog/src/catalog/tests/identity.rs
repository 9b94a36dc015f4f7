//! Tests of songs with several files, and of songs that have moved.

use super::*;
use crate::former::MAX_FORMER_SONGS;

const ALBUM: [&str; 2] = ["Jazz/1.flac|One|Vee|Door|1", "Jazz/2.flac|Two|Vee|Door|2"];

/// A folder index whose files all have this size.
fn sized(computer: u64, bytes: u64, lines: &[&str]) -> Arc<FolderIndex> {
    let record = |line: &&str| Record {
        bytes,
        frames: 500,
        ..record(computer, line)
    };
    folder_index(computer, lines.iter().map(record))
}

fn of(folder_indexes: &[(&Arc<FolderIndex>, bool)]) -> Catalog {
    let folder_indexes = folder_indexes
        .iter()
        .map(|(folder_index, is_there)| (Arc::clone(folder_index), *is_there));
    Catalog::new(folder_indexes.collect(), &BTreeSet::new())
}

#[test]
fn folder_on_two_computers_is_listed_once_and_is_available_while_either_is() {
    let (counter, terrace) = (sized(1, 900, &ALBUM), sized(2, 900, &ALBUM));
    let mut listed = BTreeSet::new();
    for states in [[true, true], [true, false], [false, true], [false, false]] {
        let catalog = of(&[(&counter, states[0]), (&terrace, states[1])]);
        let expected = ["Jazz/1.flac", "Jazz/2.flac"];
        assert_eq!(paths(catalog.songs()), expected);
        assert_eq!(paths(catalog.folder("Jazz").unwrap().songs()), expected);
        assert_eq!(paths(catalog.artist("Vee").unwrap().songs()), expected);
        assert_eq!(paths(catalog.search("door").songs), expected);
        assert_eq!((catalog.len(), catalog.albums().len()), (2, 1));
        for id in counter.ids().chain(terrace.ids()) {
            let song = catalog.song(id).unwrap();
            assert_eq!((song.id(), song.source()), (id, id.location()));
            assert_eq!(catalog.by_location(id.location()).unwrap().id(), id);
            assert_eq!(song.is_available(), states.contains(&true));
            assert_eq!(Vec::from_iter(song.files()), [id, SongId(id.0 ^ 1 ^ 2)]);
        }
        listed.insert(Vec::from_iter(catalog.songs().map(|song| song.id())));
    }
    assert_eq!(listed.len(), 1, "the listed ids depend on availability");
}

#[test]
fn copy_in_another_folder_stays_there_and_the_album_keeps_its_own_file() {
    let lines = ["Evening/x.flac|Two|Vee|Door|2", ALBUM[0], ALBUM[1]];
    let catalog = of(&[(&sized(1, 900, &lines), true)]);
    assert_eq!(paths(catalog.songs()), ["Jazz/1.flac", "Jazz/2.flac"]);
    assert_eq!(paths(catalog.search("evening").songs), ["Evening/x.flac"]);
    assert_eq!(paths(catalog.search("two").songs), ["Jazz/2.flac"]);
    let copy = catalog.folder("Evening").unwrap().songs().next().unwrap();
    assert_eq!(copy.main().path(), "Jazz/2.flac");
    assert_eq!(copy.album_id(), Some(catalog.albums().next().unwrap().id()));
    let everything = catalog.folder("").unwrap().distinct_songs();
    assert_eq!(paths(everything), ["Jazz/1.flac", "Jazz/2.flac"]);
    let evening = catalog.folder("Evening").unwrap().distinct_songs();
    assert_eq!(paths(evening), ["Evening/x.flac"]);
}

#[test]
fn files_that_differ_in_size_length_or_a_tag_are_different_songs() {
    let line = "a.mp3|One|Vee|Door|1";
    let longer = Record {
        bytes: 900,
        frames: 501,
        ..record(2, line)
    };
    let others = [
        sized(2, 901, &[line]),
        folder_index(2, [longer]),
        sized(2, 900, &["a.mp3|Won|Vee|Door|1"]),
        sized(2, 900, &["a.mp3|One|Ann|Door|1"]),
        sized(2, 900, &["a.mp3|One|Vee|Door|2"]),
        sized(2, 900, &["a.mp3|One|Vee|Door|1||Jazz"]),
    ];
    for other in &others {
        assert_eq!(
            of(&[(&sized(1, 900, &[line]), true), (other, true)]).len(),
            2
        );
    }
    let unknown = [sized(1, 0, &[line]), sized(2, 0, &[line])];
    assert_eq!(of(&[(&unknown[0], true), (&unknown[1], true)]).len(), 2);
}

#[test]
fn folder_of_an_older_release_joins_its_copy_without_the_sizes() {
    let (old, new) = (sized(1, 0, &ALBUM), sized(2, 900, &ALBUM));
    let catalog = of(&[(&old, false), (&new, true)]);
    assert!(catalog.songs().all(|song| new.contains(song.id())));
    assert!(old.ids().all(|id| catalog.song(id).unwrap().is_available()));
}

#[test]
fn different_uploads_with_one_name_stay_apart() {
    let upload = |computer| Record {
        bytes: 900,
        locator: format!("/{computer}"),
        ..record(computer, "Uploads/take.wav")
    };
    assert_eq!(of(&[(&folder_index(1, [1, 2].map(upload)), true)]).len(), 2);
}

#[test]
fn old_id_still_finds_a_moved_song_after_its_tags_are_edited() {
    let file = |stamp, line| {
        let record = Record {
            bytes: 900,
            stamp,
            ..record(1, line)
        };
        folder_index(1, [record])
    };
    let (old, moved, edited) = (
        file(1, "a.mp3|Won"),
        file(2, "b.mp3|Won"),
        file(3, "b.mp3|One"),
    );
    let former = FormerSongs::of(&old, |_| true).retagged(&moved, &edited);
    let catalog = of(&[(&edited, true)]).remembering(Arc::new(former));
    assert!(
        old.ids()
            .all(|id| catalog.song(id).unwrap().title() == "One")
    );
}

#[test]
fn untagged_files_are_told_apart_by_their_names() {
    let files = sized(1, 900, &["a/rain.wav", "b/rain.wav", "b/wind.wav"]);
    assert_eq!(
        paths(of(&[(&files, true)]).songs()),
        ["b/rain.wav", "b/wind.wav"]
    );
}

#[test]
fn old_id_finds_a_moved_song_and_names_a_lost_one() {
    // A folder index of release 0.1.2 has no sizes.
    for old_bytes in [900, 0] {
        let old = sized(1, old_bytes, &ALBUM);
        let former = FormerSongs::of(&old, |_| true);
        let former = Arc::new(FormerSongs::from_bytes(&former.to_bytes()).unwrap());
        let new = sized(1, 900, &["Vee/renamed.flac|One|Vee|Door|1"]);
        let catalog = of(&[(&new, true)]).remembering(former);
        let [moved, lost] = ALBUM.map(|line| record(1, line).id);
        assert_eq!(catalog.song(moved).unwrap().path(), "Vee/renamed.flac");
        assert_eq!(
            catalog.by_location(moved.location()).unwrap().title(),
            "One"
        );
        assert!(catalog.song(lost).is_none());
        assert_eq!(&*catalog.former().get(lost).unwrap().title, "Two");
    }
}

#[test]
fn old_id_does_not_find_a_file_of_another_size() {
    let old = sized(1, 900, &ALBUM);
    let former = Arc::new(FormerSongs::of(&old, |_| true));
    let catalog = of(&[(&sized(2, 901, &ALBUM), true)]).remembering(former);
    assert!(old.ids().all(|id| catalog.song(id).is_none()));
}

#[test]
#[ignore = "slow"]
fn oldest_former_songs_make_room_unless_they_are_wanted() {
    let numbered = |ids: Range<u64>| {
        let record = |id| Record {
            id: SongId(id),
            path: format!("{id}.mp3"),
            ..Record::default()
        };
        FormerSongs::of(&folder_index(1, ids.map(record)), |_| true)
    };
    let wanted = BTreeSet::from([SongId(0)]);
    let mut former = FormerSongs::default();
    former.extend(numbered(0..2), &wanted);
    former.extend(numbered(2..MAX_FORMER_SONGS as u64 + 1), &wanted);
    let is_kept = [0, 1, 2].map(|id| former.get(SongId(id)).is_some());
    assert_eq!(is_kept, [true, false, true]);
    let bytes = former.to_bytes();
    assert_eq!(FormerSongs::from_bytes(&bytes), Some(former));
    assert_eq!(FormerSongs::from_bytes(&bytes[..bytes.len() - 1]), None);
}

#[test]
fn song_is_deleted_only_from_a_folder_that_is_still_there() {
    let earlier = catalog(&["a|A", "b|B"]);
    let location = earlier.by_path("b").unwrap().id().location();
    for (index, is_available, expected) in [
        (on(1, &["a|A"]), true, true),
        (on(1, &["a|A", "b|B"]), true, false),
        (on(1, &["a|A"]), false, false),
        (on(1, &[]), true, false),
        (on(2, &["a|A"]), true, false),
    ] {
        let later = Catalog::new(vec![(index, is_available)], &BTreeSet::new());
        assert_eq!(later.has_deleted(location, &earlier), expected);
    }
}
