//! Tests of compilations, discs, tags with several values, genres and years.

use super::*;

#[test]
fn tagged_compilation_is_one_album_across_the_folders_of_its_artists() {
    let lines = [
        "Ann/Sampler/a|2|Ann|Sampler|2||||1",
        "Bob/Sampler/a|3|Bob|Sampler|3|Bob|||1",
        "Cy/Sampler/a|1|Cy|Sampler|1||||1",
        "Di/Sampler/a|x|Di|Sampler|4",
    ];
    assert_eq!(
        albums(&lines),
        ["Di: Sampler: x", "Various Artists: Sampler: 123"]
    );
}

#[test]
fn compilation_tag_neither_mixes_nor_splits_the_albums_of_single_artists() {
    let lines = [
        "a/a|1|ABBA|Hits|1||||1",
        "a/b|2|ABBA|Hits|2||||1",
        "q/a|3|Queen|Hits|1|Queen|||1",
        "q/b|4|Queen|Hits|2|Queen",
    ];
    assert_eq!(albums(&lines), ["ABBA: Hits: 12", "Queen: Hits: 34"]);
}

#[test]
fn discs_are_read_from_the_names_of_folders_and_files() {
    let lines = [
        "Hits (Disc 1)/a|1|A|Hits|1",
        "Hits (Disc 1)/b|2|B|Hits|2",
        "Hits (Disc 2)/a|3|C|Hits|1",
        "Hits (Disc 2)/b|4|D|Hits|2",
        "Live/1-01.flac|1|Di|Live|1",
        "Live/1-02.flac|2|Di|Live|2",
        "Live/2-01.flac|3|Di|Live|1",
        "Live/2-02.flac|4|Di|Live",
        "Wall/a|1|Floyd|Wall|1",
        "Wall CD2/a|2|Floyd|Wall|1",
    ];
    let expected = [
        "Di: Live: 1234",
        "Floyd: Wall: 12",
        "Various Artists: Hits: 1234",
    ];
    assert_eq!(albums(&lines), expected);
    let catalog = catalog(&lines);
    let song = catalog.by_path("Live/2-02.flac").unwrap();
    assert_eq!((song.disc(), song.track()), (Some(2), Some(2)));
}

#[test]
fn legacy_ids_of_the_parts_find_the_whole_album() {
    let catalog = catalog(&[
        "Ann/a|1|Ann|Mix|1||||1",
        "Bob/a|2|Bob|Mix|2||||1",
        "W (Disc 1)/a|3|W|W|1",
        "W (Disc 2)/a|4|W|W|1",
        "W 2001/a|5|W|W|1",
    ]);
    for (identity, titles) in [
        ("ann\nmix\n0", "12"),
        ("bob\nmix\n0", "12"),
        ("w\nw\n0", "34"),
        ("w\nw\n1", "34"),
        ("w\nw\n2", "5"),
    ] {
        let album = catalog.album(AlbumId(hash(identity.as_bytes()))).unwrap();
        assert_eq!(
            String::from_iter(album.songs().map(|song| song.title())),
            titles
        );
    }
}

#[test]
fn duet_is_under_both_artists() {
    let catalog = catalog(&["a||Ann;Bob|Duets|1|Ann;Cy", "b||ann", "c||Crosby, Stills"]);
    let names: Vec<_> = catalog.artists().map(|artist| artist.name()).collect();
    assert_eq!(names, ["Ann", "Bob", "Crosby, Stills", "Cy"]);
    let songs = |name| paths(catalog.artist(name).unwrap().songs());
    assert_eq!(songs("Ann"), ["a", "b"]);
    assert_eq!([songs("Bob"), songs("Cy"), songs("Ann, Bob")], [["a"]; 3]);
    assert_eq!(catalog.artist("Ann").unwrap().albums().len(), 1);
    let artists = |path| Vec::from_iter(catalog.by_path(path).unwrap().artists());
    assert_eq!(
        (artists("a"), artists("b")),
        (vec!["Ann", "Bob"], vec!["ann"])
    );
}

#[test]
fn genres_and_years_have_their_songs() {
    let catalog = catalog(&[
        "a||A|One|1||Jazz;Soul|1961-03-01",
        "b||B|Two|1||jazz|1959",
        "c||||||Rock|1969",
        "d",
    ]);
    let genres = catalog.genres();
    let genres = genres.map(|genre| (genre.name(), genre.songs().len(), genre.albums().len()));
    assert!(genres.eq([("Jazz", 2, 2), ("Rock", 1, 0), ("Soul", 1, 1)]));
    assert!(catalog.genre("SOUL").is_some() && catalog.genre("").is_none());
    assert!(catalog.years().eq([(1959, 1), (1961, 1), (1969, 1)]));
    let from = |years: &str| paths(catalog.songs_from(years.parse().unwrap())).concat();
    assert_eq!(
        ["1959", "60s", "1900-2000", "1960"].map(from),
        ["b", "ac", "bac", ""]
    );
}

#[test]
fn albums_and_folders_are_found_by_their_whole_names() {
    let catalog = catalog(&[
        "x/Jazz/a||ABBA|Hits",
        "jazz/a||Queen|Hits",
        "Jazz Classics/a",
    ]);
    let artists = |name| Vec::from_iter(catalog.albums_named(name).map(|album| album.artist()));
    assert_eq!(artists("hits"), ["ABBA", "Queen"]);
    assert_eq!(artists("Hits by Queen"), ["Queen"]);
    assert!(artists("hit").is_empty() && artists("hits by").is_empty());
    let folders = |name| Vec::from_iter(catalog.folders_named(name).iter().map(Folder::path));
    assert_eq!(folders("JAZZ"), ["jazz", "x/Jazz"]);
    assert_eq!(
        [folders("X/jazz"), folders("Jazz/"), folders("/")],
        [["x/Jazz"], ["jazz"], [""]]
    );
    assert!(folders("Classics").is_empty());
}

#[test]
fn count_that_starts_again_in_a_folder_begins_a_new_disc() {
    let lines = [
        "R/Side A #1.flac|1|Q|Record|1",
        "R/Side A #2.flac|2|Q|Record|2",
        "R/Side B #1.flac|3|Q|Record|1",
        "R/Side B #2.flac|4|Q|Record|2",
        "R/Side B #3.flac|5|Q|Record|3",
        "R/Side C #1.flac|6|Q|Record|1",
    ];
    assert_eq!(albums(&lines), ["Q: Record: 123456"]);
    let catalog = catalog(&lines);
    let discs = catalog.folder("R").unwrap().songs().map(|song| song.disc());
    assert!(discs.eq([1, 1, 2, 2, 2, 3].map(Some)));
}

#[test]
fn number_that_is_merely_repeated_begins_no_disc() {
    let lines = ["a|1|Q|R|1", "b|3|Q|R|3", "c|2|Q|R|2", "d|4|Q|R|3"];
    assert_eq!(albums(&lines), ["Q: R: 1234"]);
    assert!(catalog(&lines).songs().all(|song| song.disc().is_none()));
}

#[test]
fn folder_of_one_album_is_in_its_order_and_any_other_by_name() {
    let listed = |lines: &[&str]| paths(catalog(lines).folder("").unwrap().songs()).concat();
    assert_eq!(listed(&["a|||R|3", "b|||R|1", "c|||R|2"]), "bca");
    for other in ["c|||S|2", "c|||R", "c|||R|1"] {
        assert_eq!(listed(&["a|||R|3", "b|||R|1", other]), "abc", "{other}");
    }
    let catalog = catalog(&["a|1||R|2", "b|2||R|1"]);
    assert_eq!(catalog.by_path("a").unwrap().title(), "1");
}
