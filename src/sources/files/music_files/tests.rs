//! Tests of folders, playlists and cue sheets on a real file system.

use std::fs;
use std::time::Duration;

use super::*;
use crate::sources::item::Part;

/// A temporary folder with files.
struct Shelf(PathBuf);

impl Shelf {
    fn with(files: &[&str]) -> Shelf {
        let name = format!(
            "lanradio-music-{:016x}",
            lanradio_sys::random::node_id().unwrap()
        );
        let shelf = Shelf(std::env::temp_dir().join(name));
        for file in files {
            shelf.write(file, file);
        }
        shelf
    }

    fn write(&self, file: &str, text: &str) {
        let path = self.0.join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    /// The files that these arguments resolve to, relative to the folder.
    fn find(&self, words: &[&str]) -> Result<Vec<String>, String> {
        let words: Vec<_> = words.iter().map(|word| self.0.join(word)).collect();
        let found = find(&words).map_err(|error| error.to_string())?;
        Ok(found.files.iter().map(|item| self.short(item)).collect())
    }

    /// The item's real path relative to the folder, followed by its title if it is part of a file.
    fn short(&self, item: &Item) -> String {
        let real = fs::canonicalize(&item.path).unwrap_or_else(|_| item.path.clone());
        let root = fs::canonicalize(&self.0).unwrap();
        let path = real.strip_prefix(root).or(real.strip_prefix(&self.0));
        let path = path.unwrap_or(&real).display().to_string();
        let path = path.replace(std::path::MAIN_SEPARATOR, "/");
        match (&item.part, &item.title) {
            (Some(_), Some(title)) => format!("{path}: {title}"),
            _ => path,
        }
    }

    /// Writes a playlist with this text, and returns its files and warnings.
    fn listed(&self, playlist: &str, text: &str) -> (Vec<String>, String) {
        self.write(playlist, text);
        let found = find(&[self.0.join(playlist)]).unwrap();
        let files = found.files.iter().map(|item| self.short(item));
        (files.collect(), found.warnings.join("\n"))
    }
}

impl Drop for Shelf {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

fn item(path: &str) -> Item {
    PathBuf::from(path).into()
}

#[test]
fn folder_is_played_in_natural_order() {
    let shelf = Shelf::with(&[
        "Album/CD10/1.mp3",
        "Album/CD2/track 10.flac",
        "Album/CD2/Track 2.FLAC",
        "Album/CD2/track 1.flac",
        "Album/CD1/01 a.ogg",
        "Album/CD1/02 B.ogg",
        "Album/CD1/003 c.ogg",
        "Album/cover.jpg",
        "Album/album.m3u",
        "Album/notes.txt",
        "Album/.hidden.mp3",
        "Album/.trash/old.mp3",
        "Album/no ending",
    ]);
    let order = [
        "Album/CD1/01 a.ogg",
        "Album/CD1/02 B.ogg",
        "Album/CD1/003 c.ogg",
        "Album/CD2/track 1.flac",
        "Album/CD2/Track 2.FLAC",
        "Album/CD2/track 10.flac",
        "Album/CD10/1.mp3",
    ];
    assert_eq!(shelf.find(&["Album"]).unwrap(), order);
    let twice = shelf.find(&["Album/CD10", "Album/CD1/01 a.ogg"]).unwrap();
    assert_eq!(twice, ["Album/CD10/1.mp3", "Album/CD1/01 a.ogg"]);
}

#[test]
fn all_kinds_of_playlists_name_files_beside_them() {
    let shelf = Shelf::with(&["Lists/a b.mp3", "Lists/ü.mp3", "c&d.mp3"]);
    let tracks = |files: &[&str]| {
        let track =
            |file: &&str| format!("<track><location>{file}</location><title>x</title></track>");
        let tracks: String = files.iter().map(track).collect();
        format!(
            "<playlist version=\"1\" xmlns=\"http://xspf.org/ns/0/\"><trackList>{tracks}</trackList></playlist>"
        )
    };
    let xspf = tracks(&["a%20b.mp3", "%C3%BC.mp3", "../c&amp;d.mp3"]);
    shelf.write(
        "Lists/1.xspf",
        &format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n{xspf}"),
    );
    shelf.write(
        "Lists/2.m3u8",
        "#EXTM3U\na b.mp3\r\nü.mp3\r\n..\\c&d.mp3\r\n",
    );
    shelf.write(
        "Lists/3.pls",
        "[playlist]\nFile1=a b.mp3\nTitle1=x\nFile2=ü.mp3\nFile3=../c&d.mp3\n",
    );
    let latin = xspf.replace("%C3%BC", "ü");
    let latin: Vec<u8> = latin.chars().map(|letter| letter as u8).collect();
    let head = b"<?xml version='1.0' encoding='ISO-8859-1'?>";
    fs::write(shelf.0.join("Lists/4.xspf"), [&head[..], &latin].concat()).unwrap();
    for list in ["1.xspf", "2.m3u8", "3.pls", "4.xspf"] {
        let found = shelf.find(&[&format!("Lists/{list}")]).unwrap();
        let expected = ["Lists/a b.mp3", "Lists/ü.mp3", "c&d.mp3"];
        assert_eq!(found, expected, "{list}");
    }
    shelf.write("Lists/5.xspf", "<html>Not found</html>");
    let message = shelf.find(&["Lists/5.xspf"]).unwrap_err();
    assert!(
        message.contains("5.xspf") && message.contains("cannot read"),
        "{message}"
    );
}

#[test]
#[cfg(unix)]
fn symlink_cycle_is_not_followed() {
    let shelf = Shelf::with(&["a/1.mp3"]);
    std::os::unix::fs::symlink(shelf.0.join("a"), shelf.0.join("a/again")).unwrap();
    assert_eq!(shelf.find(&["a"]).unwrap(), ["a/1.mp3"]);
}

#[test]
fn folder_without_music_and_pictures_alone_are_refused_with_the_remedy() {
    let shelf = Shelf::with(&["Photos/a.jpg", "b.png"]);
    for word in ["Photos", "b.png", "Photos/a.jpg"] {
        let message = shelf.find(&[word]).unwrap_err();
        assert!(
            message.contains("no music in") && message.contains("name "),
            "{message}"
        );
        assert!(message.contains(word), "{message}");
    }
}

#[test]
fn folder_and_playlist_without_music_leave_the_rest_of_an_album_alone() {
    let shelf = Shelf::with(&["1.mp3", "2.mp3", "Scans/front.jpg"]);
    shelf.write("album.m3u", "#EXTM3U\n");
    let all = ["1.mp3", "2.mp3", "Scans", "album.m3u"];
    assert_eq!(shelf.find(&all).unwrap(), ["1.mp3", "2.mp3"]);
    for alone in ["Scans", "album.m3u"] {
        let message = shelf.find(&[alone]).unwrap_err();
        assert!(
            message.contains("no music in") && message.contains(alone),
            "{message}"
        );
    }
}

#[test]
fn named_files_are_skipped_only_if_known_not_to_be_music() {
    let shelf = Shelf::with(&["cover.jpg", "b.mp3", "a", "c.xyz", "LICENSE.TXT"]);
    let words = [
        "cover.jpg",
        "b.mp3",
        "a",
        "c.xyz",
        "missing.jpg",
        "LICENSE.TXT",
    ];
    let files = ["b.mp3", "a", "c.xyz", "missing.jpg"];
    assert_eq!(shelf.find(&words).unwrap(), files);
}

#[test]
fn playlist_is_played_but_does_not_repeat_the_files_named_with_it() {
    let shelf = Shelf::with(&["1.mp3", "2.mp3", "Other/Für Elise.mp3"]);
    let lines =
        "\u{feff}#EXTM3U\r\n#EXTINF:12,One\r\n2.mp3\r\n\r\nOther\\Für Elise.mp3\r\ngone.mp3\r\n";
    shelf.write("list.m3u8", lines);
    shelf.write(
        "list.pls",
        "[playlist]\nFile1=1.mp3\nTitle1=One\nNumberOfEntries=1\n",
    );
    let listed = ["2.mp3", "Other/Für Elise.mp3", "gone.mp3"];
    assert_eq!(shelf.find(&["list.m3u8"]).unwrap(), listed);
    assert_eq!(shelf.find(&["list.pls"]).unwrap(), ["1.mp3"]);
    let album = shelf.find(&["1.mp3", "2.mp3", "list.pls"]).unwrap();
    assert_eq!(album, ["1.mp3", "2.mp3"]);
    fs::write(shelf.0.join("old.m3u"), b"Other\\F\xFCr Elise.mp3\r\n").unwrap();
    assert_eq!(shelf.find(&["old.m3u"]).unwrap(), listed[1..2]);
    let lines = "\u{feff}#EXTM3U\r\nOther\\Für Elise.mp3\r\n".encode_utf16();
    let lines: Vec<u8> = lines.flat_map(u16::to_le_bytes).collect();
    fs::write(shelf.0.join("unicode.m3u"), lines).unwrap();
    assert_eq!(shelf.find(&["unicode.m3u"]).unwrap(), listed[1..2]);
    shelf.write("radio.m3u", "rtsp://radio.example/live;a=b&c='d'\n");
    let message = shelf.find(&["radio.m3u"]).unwrap_err();
    #[cfg(windows)]
    let pipe = r#"ffmpeg -nostdin -v error -i "rtsp://radio.example/live;a=b&c='d'" -f wav - | lanradio send -"#;
    #[cfg(unix)]
    let pipe = r"ffmpeg -nostdin -v error -i 'rtsp://radio.example/live;a=b&c='\''d'\''' -f wav - | lanradio send -";
    assert!(message.ends_with(pipe), "{message}");
    shelf.write(
        "mixed.m3u",
        "rtsp://radio.example/live\nOther/F%C3%BCr%20Elise.mp3\n",
    );
    assert_eq!(shelf.find(&["mixed.m3u"]).unwrap(), listed[1..2]);
    shelf.write("radio.m3u", "http://radio.example/live\n");
    let found = find(&[shelf.0.join("radio.m3u")]).unwrap();
    assert_eq!(found.files, [item("http://radio.example/live")]);
}

#[test]
fn urls_and_foreign_paths_are_accepted_or_get_a_remedy() {
    let resolve = |word: &str| find(&[word.into()]).map_err(|error| error.to_string());
    assert!(resolve("https://radio.example/live.mp3").is_ok());
    let address = resolve("rtsp://radio.example/live.mp3").unwrap_err();
    assert!(
        address.contains("ffmpeg") && address.contains("| lanradio send -"),
        "{address}"
    );
    #[cfg(unix)]
    {
        let windows = resolve(r"C:\Users\Ann\My Song.mp3").unwrap_err();
        assert!(
            windows.ends_with("/mnt/c/Users/Ann/My Song.mp3"),
            "{windows}"
        );
    }
    #[cfg(windows)]
    for word in [r"C:\My Song.mp3", "file:///C:/My%20Song.mp3"] {
        assert_eq!(resolve(word).unwrap().files, [item(r"C:\My Song.mp3")]);
    }
    let local = resolve("file:///tmp/My%20Song.mp3").unwrap();
    assert_eq!(local.files, [item("/tmp/My Song.mp3")]);
    for plain in ["-", "a:b.mp3", "missing.mp3"] {
        assert_eq!(resolve(plain).unwrap().files, [item(plain)]);
    }
}

#[test]
fn error_for_an_address_without_a_scheme_suggests_http() {
    let resolve = |word: &str| find(&[word.into()]).map_err(|error| error.to_string());
    for word in [
        "127.0.0.1:8000/live",
        "radio.example/live.mp3",
        "www.radio.example",
        "jazz.fm",
        "nas:8000",
        "[::1]:8000/live",
    ] {
        let error = resolve(word).unwrap_err();
        assert!(error.contains(&format!("http://{word}")), "{error}");
    }
    for file in [
        "a.b.mp3",
        "Dr.Dre/1.mp3",
        "../a.mp3",
        "vol.2/a.mp3",
        ".music/a",
    ] {
        assert_eq!(resolve(file).unwrap().files, [item(file)]);
    }
    let mixed = find(&["a.mp3".into(), "jazz.fm/live".into()]).unwrap();
    assert!(mixed.warnings[0].contains("http://jazz.fm/live"));
}

#[test]
fn messages_show_no_password_or_token() {
    for word in [
        "rtsp://ann:secret@radio.example/live",
        "mms://radio.example/live?token=secret",
        "ann:secret@radio.example/live",
        "radio.example/live?token=secret",
    ] {
        let message = find(&[word.into()]).unwrap_err().to_string();
        assert!(message.contains("radio.example/live"), "{message}");
        assert!(!message.contains("secret"), "{message}");
    }
}

#[test]
fn recycle_bins_are_left_out_but_music_with_dots_is_not() {
    let music = [
        "...And Justice/1.mp3",
        "...Baby.mp3",
        ".38 Special/1.mp3",
        "Recycler/1.mp3",
    ];
    let shelf = Shelf::with(&music);
    for clutter in [
        "$Recycle.Bin/S-1-5/$R1.mp3",
        "#recycle/a.mp3",
        "#snapshot/monday/a.mp3",
        "Recycler/@eaDir/1.mp3/a.mp3",
        "@Recycle/a.mp3",
        ".Trash-1000/a.mp3",
        "._...Baby.mp3",
    ] {
        shelf.write(clutter, "");
    }
    assert_eq!(shelf.find(&[""]).unwrap(), music);
    assert_eq!(shelf.find(&["#recycle", "Recycler"]).unwrap(), music[3..]);
    assert_eq!(shelf.find(&["#recycle"]).unwrap(), ["#recycle/a.mp3"]);
}

#[test]
fn path_from_another_computer_is_found_by_its_longest_tail() {
    let song = "Music/Band/Live/01 Été.mp3";
    let shelf = Shelf::with(&[song, "Music/01 Été.mp3", "Music/Other/Live/01 Été.mp3"]);
    for playlist in [
        "a.m3u",
        "Music/a.m3u",
        "Playlists/a.m3u",
        "Music/Mine/New/a.m3u",
    ] {
        for entry in [
            r"C:\Users\Ann\Music\Band\Live\01 Été.mp3",
            r#""D:\Audio\Band\Live\01 Été.mp3""#,
            r"\\nas\share\band\LIVE\01 éTÉ.MP3",
            r"..\..\..\Elsewhere\Band\Live\01 Été.mp3",
            "/storage/emulated/0/Music/Band/Live/01 E\u{301}te\u{301}.mp3",
            "file:///C:/Music/Band/Live/01%20%C3%89t%C3%A9.mp3",
            "smb://nas/Band/Live/01%20%C3%89t%C3%A9.mp3",
            "content://media/document/primary%3AMusic%2FBand%2FLive%2F01%20Été.mp3",
            "Band/Live/01%20%C3%89t%C3%A9.mp3",
        ] {
            let (files, warnings) = shelf.listed(playlist, entry);
            assert_eq!(
                (&files[0][..], &warnings[..]),
                (song, ""),
                "{playlist}: {entry}"
            );
        }
    }
}

#[test]
fn file_name_alone_suffices_only_beside_the_playlist_or_for_a_foreign_path() {
    let shelf = Shelf::with(&["1.mp3", "A/2.mp3", "B/1.mp3", "#recycle/X/3.mp3"]);
    let list = "C:\\X\\1.mp3\nC:\\X\\2.mp3\nX/1.mp3\nB/2.mp3\n2.mp3\nX/3.mp3\n-";
    let expected = [
        "1.mp3", "A/2.mp3", "1.mp3", "B/2.mp3", "2.mp3", "X/3.mp3", "-",
    ];
    assert_eq!(shelf.listed("a.m3u", list).0, expected);
}

#[test]
fn ambiguity_names_the_candidates() {
    let shelf = Shelf::with(&["Jazz/Band/1.mp3", "Rock/Band/1.mp3", "2.mp3"]);
    let (files, warnings) = shelf.listed("a.m3u", "Pop/Band/1.mp3\n2.mp3");
    assert_eq!(files, ["Pop/Band/1.mp3", "2.mp3"], "the first is missing");
    for named in ["Pop/Band/1.mp3 could be", "Jazz", "Rock"] {
        assert!(warnings.contains(named), "{warnings}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn closest_spelling_wins_where_case_matters() {
    let shelf = Shelf::with(&["a/Song.mp3", "A/Song.mp3", "A/Only.mp3", "É.mp3", "é.mp3"]);
    let (files, warnings) = shelf.listed("a.m3u", "a/song.mp3\na/only.mp3\nE\u{301}.mp3\né.MP3");
    assert_eq!(files, ["a/Song.mp3", "A/Only.mp3", "É.mp3", "é.MP3"]);
    assert!(
        warnings.contains("É.mp3 or ") && warnings.contains("é.mp3;"),
        "{warnings}"
    );
}

#[test]
#[cfg(target_os = "linux")]
fn playlist_in_utf_8_finds_names_in_latin_1() {
    use lanradio_sys::system::files::path_of;

    let shelf = Shelf::with(&["a.mp3"]);
    let song = shelf.0.join(path_of(b"Bj\xF6rk/Caf\xE9.mp3"));
    fs::create_dir(song.parent().unwrap()).unwrap();
    fs::write(&song, "").unwrap();
    shelf.write("list.m3u8", "Björk/Café.mp3\nC:\\Music\\Björk\\café.mp3");
    let found = find(&[shelf.0.join("list.m3u8")]).unwrap();
    assert_eq!(found.files, [song.clone().into(), song.clone().into()]);
    assert!(crate::sources::encoder::name(&song).ends_with("/Björk/Café.mp3"));
}

#[test]
fn playlist_without_any_file_gets_one_message() {
    let shelf = Shelf::with(&[]);
    let (files, warnings) = shelf.listed("a.m3u", "1.mp3\n2.mp3\n3.mp3");
    assert_eq!(files, ["1.mp3"]);
    assert!(warnings.contains("none of the files in"), "{warnings}");
}

#[test]
fn playlist_may_hold_folders_and_playlists_but_not_itself() {
    let shelf = Shelf::with(&["1.mp3", "Album/2.mp3", "Album/3.mp3", "Sub/4.mp3"]);
    shelf.write(
        "Sub/b.wpl",
        r#"<smil><media src="4.mp3"/><media src="..\a.m3u"/></smil>"#,
    );
    let (files, warnings) =
        shelf.listed("a.m3u", "D:\\Music\\album\\\nSub/b.wpl\n1.mp3\nSub/b.wpl");
    assert_eq!(
        files,
        [
            "Album/2.mp3",
            "Album/3.mp3",
            "Sub/4.mp3",
            "1.mp3",
            "Sub/4.mp3"
        ]
    );
    assert!(warnings.contains("a.m3u includes itself"), "{warnings}");
}

#[test]
fn radio_has_its_name_and_its_playable_mirrors() {
    let shelf = Shelf::with(&[]);
    let refs = "<ref href='mms://a/'/><ref href='http://b/'/><ref href='file:///c'/><ref href='http://d/'/>";
    shelf.write(
        "a.asx",
        &format!("<asx><entry><title>Jazz</title>{refs}</entry></asx>"),
    );
    let expected = Item {
        title: Some("Jazz".into()),
        mirrors: ["http://d/".to_owned()].into(),
        ..item("http://b/")
    };
    assert_eq!(find(&[shelf.0.join("a.asx")]).unwrap().files, [expected]);
}

#[test]
fn saved_hls_playlist_plays_only_if_it_names_its_server() {
    let shelf = Shelf::with(&["0.ts"]);
    let variant = |at| format!("#EXT-X-STREAM-INF:BANDWIDTH=1\n{at}.m3u8\n");
    let master = variant("http://a/high") + &variant("http://a/low");
    assert_eq!(shelf.listed("a.m3u8", &master).0, ["http://a/high.m3u8"]);
    for text in [
        &variant("high"),
        "#EXT-X-TARGETDURATION:6\n#EXTINF:6,\n0.ts",
    ] {
        shelf.write("a.m3u8", text);
        let message = shelf.find(&["a.m3u8"]).unwrap_err();
        assert!(
            message.contains("HLS") && message.contains("send the address"),
            "{message}"
        );
    }
}

fn sheet(file: &str) -> String {
    format!(
        "TITLE Album\nPERFORMER Band\nFILE \"{file}\" WAVE\nTRACK 01 AUDIO\nTITLE One\nINDEX 01 00:00:00\n\
         TRACK 02 AUDIO\nPERFORMER Guest\nINDEX 01 00:05:00\n"
    )
}

#[test]
fn cue_sheet_gives_a_part_for_each_track() {
    let shelf = Shelf::with(&["all.flac"]);
    shelf.write("all.cue", &sheet("all.flac"));
    let track = |title: &str, artist: &str, start, end: Option<u64>| Item {
        title: Some(title.into()),
        artist: Some(artist.into()),
        part: Some(Box::new(Part {
            start: Duration::from_secs(start),
            end: end.map(Duration::from_secs),
            album: Some("Album".into()),
        })),
        ..shelf.0.join("all.flac").into()
    };
    let expected = [
        track("One", "Band", 0, Some(5)),
        track("Track 2", "Guest", 5, None),
    ];
    assert_eq!(find(&[shelf.0.join("all.cue")]).unwrap().files, expected);
}

#[test]
fn image_is_found_after_conversion_or_renaming() {
    let shelf = Shelf::with(&["Image.flac"]);
    for (name, file) in [
        ("a.cue", "image.FLAC"),
        ("a.cue", r"C:\Rips\Image.wav"),
        ("Image.cue", "CDImage.wav"),
        ("Image.flac.cue", "CDImage.wav"),
    ] {
        let tracks = ["Image.flac: One", "Image.flac: Track 2"];
        assert_eq!(shelf.listed(name, &sheet(file)).0, tracks, "{name}");
    }
    shelf.write("a.cue", &sheet("gone.wav"));
    assert!(
        shelf
            .find(&["a.cue"])
            .unwrap_err()
            .contains("needs gone.wav")
    );
}

#[test]
fn image_with_its_sheets_gives_its_tracks_once() {
    let shelf = Shelf::with(&["A/all.flac", "A/bonus.mp3"]);
    shelf.write("A/all.cue", &sheet("all.wav"));
    shelf.write("A/all.flac.cue", &sheet("all.flac"));
    shelf.write("A/all.m3u", "all.flac\nbonus.mp3");
    shelf.write("A/old.cue", &sheet("gone.wav"));
    shelf.write("A/broken.cue", "TRACK 01 AUDIO");
    let expected = ["A/all.flac: One", "A/all.flac: Track 2", "A/bonus.mp3"];
    assert_eq!(shelf.find(&["A"]).unwrap(), expected);
    let star = "A/all.cue A/all.flac A/all.flac.cue A/all.m3u A/bonus.mp3 A/broken.cue A/old.cue";
    assert_eq!(
        shelf.find(&Vec::from_iter(star.split(' '))).unwrap(),
        expected
    );
    assert_eq!(shelf.find(&["A/all.flac"]).unwrap(), ["A/all.flac"]);
}

#[test]
fn sheet_for_separate_files_does_not_repeat_them() {
    let shelf = Shelf::with(&["1.flac", "2.flac"]);
    let track = |n| format!("FILE {n}.wav WAVE\nTRACK 0{n} AUDIO\nINDEX 01 00:00:00\n");
    shelf.write("a.cue", &(track(1) + &track(2)));
    for words in [&["a.cue"][..], &[""], &["1.flac", "2.flac", "a.cue"]] {
        assert_eq!(shelf.find(words).unwrap(), ["1.flac", "2.flac"]);
    }
}

#[test]
#[ignore = "slow"]
fn lists_past_a_limit_are_refused() {
    let shelf = Shelf::with(&["a.mp3"]);
    let refusal = |name| find(&[shelf.0.join(name)]).unwrap_err();
    shelf.write("many.m3u", &"a\n".repeat(MAX_FILES + 1));
    assert!(
        refusal("many.m3u")
            .to_string()
            .contains("more than 100000 entries")
    );
    let huge = fs::File::create(shelf.0.join("huge.m3u")).unwrap();
    huge.set_len(budget::MAX_LIST_BYTES as u64 + 1).unwrap();
    assert!(matches!(refusal("huge.m3u"), MusicError::TooLarge(..)));
    for level in 0..30 {
        shelf.write(
            &format!("{level}.m3u"),
            &format!("{}.m3u\n", level + 1).repeat(2),
        );
    }
    shelf.write("30.m3u", "");
    assert!(matches!(refusal("0.m3u"), MusicError::TooManyLists));
}

#[test]
#[cfg(unix)]
fn endless_lists_and_trees_of_links_are_refused() {
    let shelf = Shelf::with(&["0/a.mp3"]);
    let refusal = |name| find(&[shelf.0.join(name)]).unwrap_err();
    for level in 1..30 {
        fs::create_dir(shelf.0.join(level.to_string())).unwrap();
        for name in ["a", "b"] {
            let link = shelf.0.join(format!("{}/{name}", level - 1));
            std::os::unix::fs::symlink(format!("../{level}"), link).unwrap();
        }
    }
    assert!(matches!(refusal("0"), MusicError::TooManyFolders(_)));
    for name in ["pipe.m3u", "pipe.cue"] {
        nix::unistd::mkfifo(&shelf.0.join(name), nix::sys::stat::Mode::S_IRWXU).unwrap();
        assert!(matches!(refusal(name), MusicError::NotAFile(_)));
    }
}

/// Reading the folders anew for each entry would exhaust the limit on lookups, and leave most entries unresolved.
#[test]
fn long_list_of_foreign_paths_reads_each_folder_once() {
    let files: Vec<_> = (0..1_000).map(|n| format!("Rock/Band/{n}.mp3")).collect();
    let shelf = Shelf::with(&files.iter().map(String::as_str).collect::<Vec<_>>());
    let entries = (0..1_000).map(|n| format!("C:\\Music\\band\\{n}.MP3\n"));
    assert_eq!(shelf.listed("a.m3u", &entries.collect::<String>()).0, files);
}

#[test]
fn address_with_one_slash_is_an_address() {
    let found = find(&["http:/u:secret@host/a".into()]).unwrap().files;
    assert_eq!(found[0].path.to_str(), Some("http://u:secret@host/a"));
}

#[test]
fn music_that_is_nested_too_deeply_is_refused_with_the_limit() {
    let song = |folders: usize| format!("{}song.mp3", "a/".repeat(folders));
    assert!(Shelf::with(&[&song(MAX_DEPTH)]).find(&["a"]).is_ok());
    let error = Shelf::with(&[&song(MAX_DEPTH + 1)])
        .find(&["a"])
        .unwrap_err();
    assert!(error.contains("more than 32 folders deep"), "{error}");
}
