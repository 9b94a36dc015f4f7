//! The library's scanner on real folders: what it lists, how it follows changes, and that it stays inside the folder.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::{self, File, Permissions};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, mpsc};

use lanradio::features::library::omissions::Reason;
use lanradio::features::library::scan::{Root, Scan, Scanner};
use lanradio::sources::files::music_files;
use lanradio::sources::files::origin::Origins;
use lanradio::sources::item::Item;
use lanradio_catalog::{Catalog, FolderIndex, FolderIndexBuilder, PlaylistEntry, Record, Renamed};
use nix::sys::stat::Mode;
use testkit::music::tagged_mp3;
use testkit::{Studio, TIMEOUT, wait_until};

const JPEG: &[u8] = b"\xFF\xD8\xFF picture";
const SHEET: &str = "TITLE Live\nPERFORMER Band\nFILE image.mp3 MP3\nTRACK 01 AUDIO\nTITLE One\nINDEX 01 00:00:00\n\
                     TRACK 02 AUDIO\nTITLE Two\nINDEX 01 00:00:15\n";

/// A scanner and its reports.
struct Watch {
    root: Root,
    scanner: Scanner,
    scans: mpsc::Receiver<Scan>,
}

impl Watch {
    fn start(root: Root, stored: Option<Arc<FolderIndex>>) -> Watch {
        let (sender, scans) = mpsc::channel();
        let report = move |scan| drop(sender.send(scan));
        let scanner = Scanner::start(root.clone(), stored, report).unwrap();
        Watch {
            root,
            scanner,
            scans,
        }
    }

    fn music(studio: &Studio) -> Watch {
        Watch::start(Root::Folder(studio.path("music")), None)
    }

    /// The next report of a finished pass.
    fn settled(&self) -> Scan {
        let mut scans = std::iter::repeat_with(|| self.scans.recv_timeout(TIMEOUT).unwrap());
        scans.find(|scan| !scan.is_scanning).unwrap()
    }

    fn rescanned(&self) -> Scan {
        self.scanner.rescan();
        self.settled()
    }

    fn item(&self, scan: &Scan, title: &str) -> Item {
        self.root.item(&scan.index, record(scan, title).id).unwrap()
    }
}

fn put(studio: &Studio, name: impl AsRef<Path>, bytes: impl AsRef<[u8]>) -> PathBuf {
    let path = studio.path("").join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(&path, bytes).unwrap();
    path
}

fn song(studio: &Studio, name: impl AsRef<Path>, title: &str) -> PathBuf {
    put(studio, name, tagged_mp3(&[("TIT2", title)]))
}

/// Each song as `path=title`, sorted.
fn listed(scan: &Scan) -> Vec<String> {
    let records = scan.index.records();
    let mut songs: Vec<_> = records
        .map(|song| format!("{}={}", song.path, song.title))
        .collect();
    songs.sort();
    songs
}

fn record(scan: &Scan, title: &str) -> Record {
    scan.index
        .records()
        .find(|song| song.title == title)
        .unwrap()
}

/// Each reason with the paths that are left out for it, sorted.
fn left_out(scan: &Scan) -> Vec<(Reason, String)> {
    let omissions = scan.omissions.iter().map(|omission| {
        let mut paths = omission.paths.clone();
        paths.sort();
        (omission.reason, paths.join(" "))
    });
    omissions.collect()
}

/// Gives a song another title of the same length, and restores the file's time.
fn retitle(path: &Path, title: &str) {
    let before = fs::metadata(path).unwrap();
    let changed = |file: &fs::Metadata| (file.ctime(), file.ctime_nsec());
    // The kernel's clock for files advances only every few milliseconds.
    wait_until("the change time to advance", || {
        fs::write(path, tagged_mp3(&[("TIT2", title)])).unwrap();
        let file = File::open(path).unwrap();
        file.set_modified(before.modified().unwrap()).unwrap();
        changed(&file.metadata().unwrap()) != changed(&before)
    });
    assert_eq!(fs::metadata(path).unwrap().len(), before.len());
}

/// A copy of a folder index in which every record is changed.
fn edited(index: &FolderIndex, edit: impl Fn(Record) -> Record) -> Option<Arc<FolderIndex>> {
    let mut builder = FolderIndexBuilder::new(index.id());
    for record in index.records() {
        builder.push(&edit(record)).unwrap();
    }
    Some(Arc::new(builder.build()))
}

/// The titles in a playlist file, and `?` before the name of a missing entry.
fn playlist(scan: &Scan, name: &str) -> String {
    let catalog = Catalog::new(vec![(scan.index.clone(), true)], &BTreeSet::new());
    let entries = catalog.playlist(name).unwrap().entries();
    let titles = entries.map(|entry| match entry {
        PlaylistEntry::Song(song) => song.title().into(),
        PlaylistEntry::Missing(name) => format!("?{name}"),
    });
    titles.collect::<Vec<_>>().join(" ")
}

/// Root may read anything, so the scanner inherits another user from the thread that starts it.
fn watch_as_nobody(studio: &Studio) -> Watch {
    let start = || {
        nix::unistd::setfsuid(65_534.into());
        Watch::music(studio)
    };
    std::thread::scope(|scope| scope.spawn(start).join().unwrap())
}

#[test]
fn tags_and_lengths_of_the_common_formats_are_listed() {
    let studio = Studio::new();
    let formats = ["flac", "m4a", "mp3", "ogg", "opus", "wma"];
    fs::create_dir(studio.path("music")).unwrap();
    let mut ffmpeg = Command::new("ffmpeg");
    ffmpeg.args("-nostdin -v error -f lavfi -i sine=d=1".split(' '));
    for format in formats {
        let tags = format!(
            "title={format} artist=Édith album=A album_artist=B genre=Jazz date=1960 track=3 disc=2 compilation=1"
        );
        ffmpeg.args(tags.split(' ').flat_map(|tag| ["-metadata", tag]));
        ffmpeg.arg(studio.path(&format!("music/song.{format}")));
    }
    testkit::require("ffmpeg");
    testkit::run(&mut ffmpeg);
    let scan = Watch::music(&studio).settled();
    for song in formats.map(|format| record(&scan, format)) {
        let texts = [
            &song.artist,
            &song.album,
            &song.album_artist,
            &song.genre,
            &song.date,
        ];
        assert_eq!(texts, ["Édith", "A", "B", "Jazz", "1960"], "{song:?}");
        assert_eq!((song.disc, song.track), (Some(2), Some(3)), "{song:?}");
        assert!(song.is_compilation, "{song:?}");
        let file = fs::metadata(studio.path("music").join(&song.path)).unwrap();
        assert_eq!(song.bytes, file.len());
        assert!((48..=56).contains(&song.frames), "{song:?}");
    }
}

#[test]
fn library_lists_the_same_songs_and_sources_as_send() {
    let studio = Studio::new();
    song(&studio, "music/a/01 untitled.mp3", "");
    song(
        &studio,
        OsStr::from_bytes(b"music/caf\xE9/50% #1\n.mp3"),
        "Odd",
    );
    song(&studio, "music/.hidden/x.mp3", "Hidden");
    song(&studio, "music/live/image.mp3", "Whole");
    put(&studio, "music/live/image.cue", SHEET);
    let watch = Watch::music(&studio);
    let scan = watch.settled();
    let expected = [
        "a/01 untitled.mp3=01 untitled",
        "café/50% #1 .mp3=Odd",
        "live/image #1.mp3=One",
        "live/image #2.mp3=Two",
    ];
    assert_eq!(listed(&scan), expected);
    let sent = music_files::find(&[studio.path("music")]).unwrap().files;
    let titles = ["01 untitled", "Odd", "One", "Two"];
    assert_eq!(titles.map(|title| watch.item(&scan, title)), sent[..]);
    let sources: Vec<u64> = sent
        .iter()
        .map(|item| Origins::new().of(item).unwrap().0)
        .collect();
    assert_eq!(titles.map(|title| record(&scan, title).source), sources[..]);
    let two = record(&scan, "Two");
    assert_eq!((two.track, two.frames, &*two.album), (Some(2), 30, "Live"));

    put(
        &studio,
        "music/live/image.cue",
        SHEET.replace("Two", "Second"),
    );
    assert_eq!(record(&watch.rescanned(), "Second").id, two.id);
}

#[test]
fn cue_sheet_is_a_source_of_tags_and_its_edits_are_followed() {
    let studio = Studio::new();
    song(&studio, "music/image.mp3", "Whole");
    let remarks = "REM GENRE \"Jazz; Soul\"\nrem date 1974\nREM DISCNUMBER 2\n";
    put(&studio, "music/image.cue", format!("{remarks}{SHEET}"));
    let watch = Watch::music(&studio);
    let two = record(&watch.settled(), "Two");
    assert_eq!(two.genres, ["Jazz", "Soul"]);
    assert_eq!(
        (&*two.date, two.disc, two.track),
        ("1974", Some(2), Some(2))
    );
    put(&studio, "music/image.cue", SHEET);
    assert_eq!(record(&watch.rescanned(), "Two").date, "");
}

#[test]
fn sheet_with_a_file_for_each_track_fills_in_the_missing_tags() {
    let studio = Studio::new();
    song(&studio, "music/b.mp3", "");
    song(&studio, "music/a.mp3", "Tagged");
    let sheet = SHEET
        .replace("image", "b")
        .replace("TRACK 02", "FILE a.mp3 MP3\nTRACK 02");
    put(&studio, "music/live.cue", sheet);
    let scan = Watch::music(&studio).settled();
    assert_eq!(listed(&scan), ["a.mp3=Tagged", "b.mp3=One"]);
    let song = record(&scan, "Tagged");
    assert_eq!(
        (&*song.artist, &*song.album, song.track),
        ("Band", "Live", Some(2))
    );
}

#[test]
fn flac_is_divided_by_its_own_sheet_in_the_library_and_in_a_sent_folder() {
    let studio = Studio::new();
    fs::create_dir(studio.path("music")).unwrap();
    let tag = format!("CUESHEET=REM GENRE Jazz\n{SHEET}");
    let music = testkit::music::tones(44_100, &[440.0], 1.0);
    music.save(&studio.path("music/live.flac"), &["-metadata", &tag]);
    let watch = Watch::music(&studio);
    let scan = watch.settled();
    assert_eq!(listed(&scan), ["live #1.flac=One", "live #2.flac=Two"]);
    assert_eq!(record(&scan, "Two").genre, "Jazz");
    let sent = music_files::find(&[studio.path("music")]).unwrap().files;
    assert_eq!(
        ["One", "Two"].map(|title| watch.item(&scan, title)),
        sent[..]
    );
}

#[test]
#[ignore = "slow"]
fn side_of_a_record_is_its_disc_in_the_common_formats() {
    let studio = Studio::new();
    fs::create_dir(studio.path("music")).unwrap();
    let music = testkit::music::tones(48_000, &[440.0], 0.2);
    for format in ["flac", "mka", "mp3", "ogg", "opus", "wv"] {
        let path = studio.path(&format!("music/{format}.{format}"));
        music.save(&path, &["-metadata", "track=B3"]);
    }
    let scan = Watch::music(&studio).settled();
    assert_eq!(scan.index.len(), 6);
    for song in scan.index.records() {
        assert_eq!((song.disc, song.track), (Some(2), Some(3)), "{song:?}");
    }
}

#[test]
fn new_changed_and_deleted_files_are_followed() {
    let studio = Studio::new();
    let [a, b] = ["a", "b"].map(|name| song(&studio, format!("music/{name}.mp3"), name));
    put(
        &studio,
        "music/copying.mp3",
        &tagged_mp3(&[("TIT2", "Copied")])[..20],
    );
    let watch = Watch::music(&studio);
    let before = watch.settled();
    assert_eq!(listed(&before), ["a.mp3=a", "b.mp3=b"]);
    song(&studio, &a, "Retagged");
    let copied = song(&studio, "music/copying.mp3", "Copied");
    fs::remove_file(b).unwrap();
    let after = watch.rescanned();
    assert_eq!(listed(&after), ["a.mp3=Retagged", "copying.mp3=Copied"]);
    assert_eq!(record(&before, "a").id, record(&after, "Retagged").id);
    for path in [a, copied] {
        fs::remove_file(path).unwrap();
    }
    let emptied = watch.rescanned();
    assert!(emptied.is_available && emptied.index.is_empty());
}

#[test]
fn stored_index_comes_first_and_spares_reading_unchanged_files() {
    let studio = Studio::new();
    song(&studio, "music/a.mp3", "On disk");
    let stored = edited(&Watch::music(&studio).settled().index, |record| Record {
        title: "Stored".into(),
        ..record
    });
    song(&studio, "music/b.mp3", "Added");
    let watch = Watch::start(Root::Folder(studio.path("music/")), stored);
    let first = watch.scans.recv_timeout(TIMEOUT).unwrap();
    assert!(first.is_available && listed(&first) == ["a.mp3=Stored"]);
    assert_eq!(listed(&watch.settled()), ["a.mp3=Stored", "b.mp3=Added"]);
}

#[test]
fn edit_that_keeps_time_and_size_is_read_also_after_a_restart() {
    let studio = Studio::new();
    let path = song(&studio, "music/a.mp3", "One");
    let watch = Watch::music(&studio);
    assert_eq!(listed(&watch.settled()), ["a.mp3=One"]);
    retitle(&path, "Two");
    let stored = watch.rescanned();
    assert_eq!(listed(&stored), ["a.mp3=Two"]);
    retitle(&path, "Six");
    let restarted = Watch::start(watch.root.clone(), Some(stored.index));
    assert_eq!(listed(&restarted.settled()), ["a.mp3=Six"]);
}

#[test]
fn index_of_an_older_release_gains_the_facts_that_it_lacks() {
    let studio = Studio::new();
    let tags = [
        ("TIT2", "Duet"),
        ("TPE1", "Ann\0Bob"),
        ("TCON", "Jazz; Soul"),
        ("TCMP", "1"),
    ];
    put(&studio, "music/a.mp3", tagged_mp3(&tags));
    let tags = [
        ("TIT2", "Credit"),
        ("TPE1", "Cy & Di"),
        ("TXXX", "ARTISTS\0Cy\0Di"),
    ];
    put(&studio, "music/b.mp3", tagged_mp3(&tags));
    let fresh = Watch::music(&studio).settled();
    let duet = record(&fresh, "Duet");
    assert!(duet.artist == "Ann, Bob" && duet.is_compilation);
    assert_eq!(
        [duet.artists, duet.genres],
        [["Ann", "Bob"], ["Jazz", "Soul"]]
    );
    assert_eq!(record(&fresh, "Credit").artists, ["Cy", "Di"]);
    let legacy = edited(&fresh.index, |record| Record {
        artists: Vec::new(),
        genres: Vec::new(),
        is_compilation: false,
        bytes: 0,
        stamp: 0,
        ..record
    });
    let upgraded = Watch::start(Root::Folder(studio.path("music")), legacy);
    assert_eq!(upgraded.settled().index, fresh.index);
}

#[test]
fn files_that_are_left_out_are_named_until_they_are_mended() {
    let studio = Studio::new();
    let allow =
        |name, mode| fs::set_permissions(studio.path(name), Permissions::from_mode(mode)).unwrap();
    for name in ["open", "locked", "shut/a", &format!("{}a", "d/".repeat(40))] {
        song(&studio, format!("music/{name}.mp3"), "A");
    }
    put(&studio, "music/empty.flac", "");
    put(&studio, "music/locked.cue", SHEET);
    put(&studio, "music/locked.m3u", "open.mp3");
    symlink(studio.path("nowhere"), studio.path("music/link.mp3")).unwrap();
    testkit::run(
        Command::new("chmod")
            .args(["-R", "a+rX"])
            .arg(studio.path("")),
    );
    let locked = [
        "music/locked.cue",
        "music/locked.m3u",
        "music/locked.mp3",
        "music/shut",
    ];
    for name in locked {
        allow(name, 0);
    }
    let watch = watch_as_nobody(&studio);
    let scan = watch.settled();
    assert_eq!(listed(&scan), ["open.mp3=A"]);
    let expected = [
        (
            Reason::NoPermission,
            "locked.cue locked.m3u locked.mp3 shut".into(),
        ),
        (Reason::Damaged, "empty.flac".into()),
        (Reason::BadLink, "link.mp3".into()),
        (Reason::PathTooLong, ["d"; 32].join("/")),
    ];
    assert_eq!(left_out(&scan), expected);
    for name in locked {
        allow(name, 0o755);
    }
    let scan = watch.rescanned();
    // The cue sheet now divides locked.mp3 into two songs.
    assert_eq!(
        (scan.index.len(), &left_out(&scan)[..]),
        (4, &expected[1..])
    );
}

#[test]
fn folder_without_a_readable_song_says_why() {
    let studio = Studio::new();
    put(&studio, "music/empty.mp3", "");
    let scan = Watch::music(&studio).settled();
    assert!(!scan.is_available);
    assert_eq!(left_out(&scan), [(Reason::Damaged, "empty.mp3".into())]);
}

#[test]
fn index_of_release_0_1_4_is_corrected_and_keeps_its_ids() {
    let studio = Studio::new();
    let name = OsStr::from_bytes(b"music/Caf\xE9.mp3");
    let path = put(
        &studio,
        name,
        tagged_mp3(&[("TSP ", "Tides"), ("TPE1", "The Tides")]),
    );
    let fresh = Watch::music(&studio).settled();
    assert_eq!(listed(&fresh), ["Café.mp3=Café"]);
    assert_eq!(record(&fresh, "Café").artist, "The Tides");
    let file = fs::metadata(path).unwrap();
    let modified_ns = file.mtime() * 1_000_000_000 + file.mtime_nsec();
    let changed = lanradio_sys::system::files::change_time(&file);
    let state = [file.len(), modified_ns as u64, changed].map(u64::to_be_bytes);
    let hash = blake3::hash(state.as_flattened());
    let legacy = edited(&fresh.index, |record| Record {
        path: "Caf\u{FFFD}.mp3".into(),
        title: "Caf\u{FFFD}".into(),
        artist: String::new(),
        stamp: u32::from_be_bytes(*hash.as_bytes().first_chunk().unwrap()),
        ..record
    });
    let upgraded = Watch::start(Root::Folder(studio.path("music")), legacy);
    assert_eq!(upgraded.settled().index, fresh.index);
}

/// A saved playlist holds ids, and follows renamed files.
#[test]
fn playlists_keep_a_song_whose_name_is_decoded_differently() {
    let studio = Studio::new();
    let name = OsStr::from_bytes(b"music/Max\xEFmo Park.mp3");
    put(&studio, name, tagged_mp3(&[("TPE1", "Ann")]));
    song(&studio, "music/Band/Maxïmo.mp3", "Other");
    put(
        &studio,
        "music/Old.m3u",
        b"Max\xEFmo Park.mp3\r\nBand\\Max\xEFmo.mp3\r\n",
    );
    let fresh = Watch::music(&studio).settled();
    let guessed = fresh
        .index
        .records()
        .find(|song| song.artist == "Ann")
        .unwrap();
    assert_eq!(playlist(&fresh, "Old"), format!("{} Other", guessed.title));

    let stored = edited(&fresh.index, |record| {
        if record.id != guessed.id {
            return record;
        }
        Record {
            path: "Maxïmo Park.mp3".into(),
            title: "Maxïmo Park".into(),
            stamp: 1,
            ..record
        }
    });
    let upgraded = Watch::start(Root::Folder(studio.path("music")), stored.clone()).settled();
    let renamed = Renamed::between(&stored.unwrap(), &upgraded.index);
    assert!(renamed.new_ids.is_empty(), "{renamed:?}");
    assert_eq!(record(&upgraded, &guessed.title).id, guessed.id);
}

#[test]
fn playlist_in_utf_16_without_a_mark_is_listed_as_left_out() {
    let studio = Studio::new();
    song(&studio, "music/a.mp3", "A");
    put(&studio, "music/Wide.m3u", b"a\0.\0m\0p\x003\0");
    let scan = Watch::music(&studio).settled();
    assert_eq!(left_out(&scan), [(Reason::Damaged, "Wide.m3u".into())]);
}

#[test]
fn playlist_files_are_read_in_any_encoding_and_follow_the_disk() {
    let studio = Studio::new();
    let one = song(&studio, "music/Band/Café del Mar.mp3", "One");
    song(&studio, "music/Band/2.mp3", "Two");
    song(&studio, OsStr::from_bytes(b"music/\xE9t\xE9.mp3"), "Odd");
    let absolute = format!(
        "#EXTM3U\n{}\n../Band/3.mp3\nfile://{0}\n../été.mp3\n",
        one.display()
    );
    put(&studio, "music/Lists/Here.m3u8", absolute);
    put(
        &studio,
        "music/Old.M3U",
        b"C:\\Music\\Band\\Caf\xE9 del Mar.mp3\r\n\xE9t\xE9.mp3\r\n",
    );
    let wide = "\u{FEFF}[playlist]\nFile2=Band\\2.mp3\nFile1=http://me:secret@radio.test/a\n";
    let wide: Vec<u8> = wide.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let wide = put(&studio, "music/Wide.pls", wide);
    put(&studio, "music/Huge.m3u", "a\n".repeat(100_001));
    let watch = Watch::music(&studio);
    let scan = watch.settled();
    let all = ["Here", "Old", "Wide"].map(|name| playlist(&scan, name));
    assert_eq!(all, ["One ?3.mp3 One Odd", "One Odd", "?radio.test Two"]);
    assert_eq!(
        left_out(&scan),
        [(Reason::PlaylistTooLarge, "Huge.m3u".into())]
    );
    let public = String::from_utf8_lossy(&scan.index.to_bytes()).into_owned();
    assert!(!public.contains("secret") && !public.contains(&*studio.path("").to_string_lossy()));

    song(&studio, "music/Band/3.mp3", "Three");
    put(&studio, "music/Old.M3U", "Band/2.mp3");
    fs::remove_file(wide).unwrap();
    let scan = watch.rescanned();
    assert_eq!(
        ["Here", "Old"].map(|name| playlist(&scan, name)),
        ["One Three One Odd", "Two"]
    );
    assert_eq!(scan.index.playlists().len(), 2);
}

#[test]
fn missing_folder_and_empty_mount_point_keep_their_songs() {
    let studio = Studio::new();
    let (music, away) = (studio.path("music"), studio.path("away"));
    song(&studio, "music/a.mp3", "A");
    let watch = Watch::music(&studio);
    let stored = watch.settled().index;
    for leaves_mount_point in [false, true] {
        fs::rename(&music, &away).unwrap();
        if leaves_mount_point {
            fs::create_dir(&music).unwrap();
        }
        let restarted = Watch::start(watch.root.clone(), Some(stored.clone()));
        for scan in [watch.rescanned(), restarted.settled()] {
            assert!(!scan.is_available && scan.index == stored);
        }
        // The folder is unavailable even without a stored folder index. Otherwise the other nodes would drop their copies.
        assert!(!Watch::music(&studio).settled().is_available);
        fs::rename(&away, &music).unwrap();
        assert!(watch.rescanned().is_available);
    }
}

#[test]
fn unreadable_folders_keep_their_songs() {
    let studio = Studio::new();
    song(&studio, "music/a/a.mp3", "A");
    let allow =
        |name, mode| fs::set_permissions(studio.path(name), Permissions::from_mode(mode)).unwrap();
    for name in ["", "music", "music/a", "music/a/a.mp3"] {
        allow(name, 0o755);
    }
    let watch = watch_as_nobody(&studio);
    assert_eq!(listed(&watch.settled()), ["a/a.mp3=A"]);
    allow("music/a", 0);
    song(&studio, "music/b.mp3", "B");
    allow("music/b.mp3", 0o644);
    assert_eq!(listed(&watch.rescanned()), ["a/a.mp3=A", "b.mp3=B"]);
    allow("music/a", 0o755);
    allow("music", 0);
    let scan = watch.rescanned();
    allow("music", 0o755);
    assert!(!scan.is_available && scan.index.len() == 2);
}

#[test]
fn nothing_outside_the_folder_is_listed_and_a_fifo_does_not_block() {
    let studio = Studio::new();
    let link = |target: &str, name: &str| symlink(studio.path(target), studio.path(name)).unwrap();
    song(&studio, "private/secret.mp3", "Secret");
    put(&studio, "private/cover.jpg", JPEG);
    put(&studio, "private/image.cue", SHEET);
    song(&studio, "music/image.mp3", "Own");
    song(&studio, "music/.store/1", "Annexed");
    put(
        &studio,
        "music/outside.cue",
        SHEET.replace("image.mp3", "../private/secret.mp3"),
    );
    link("private/secret.mp3", "music/file.mp3");
    link("private", "music/folder");
    link("private/cover.jpg", "music/cover.jpg");
    link("private/image.cue", "music/image.cue");
    link("music/image.mp3", "music/alias.mp3");
    link("music/.store/1", "music/annexed.mp3");
    link("music", "music/circle");
    for name in ["music/fifo.mp3", "music/fifo.cue", "music/folder.jpg"] {
        nix::unistd::mkfifo(&studio.path(name), Mode::S_IRWXU).unwrap();
    }
    let watch = Watch::music(&studio);
    let scan = watch.settled();
    assert_eq!(listed(&scan), ["annexed.mp3=Annexed", "image.mp3=Own"]);
    assert_eq!(
        left_out(&scan),
        [(Reason::BadLink, "file.mp3 folder".into())]
    );
    let item = watch.item(&scan, "Own");
    assert!(!record(&scan, "Own").has_artwork_file && watch.root.artwork(&item).is_none());
    assert!(watch.root.confine(&item).is_ok());
    for target in ["private/secret.mp3", "music/fifo.mp3"] {
        fs::remove_file(&item.path).unwrap();
        link(target, "music/image.mp3");
        assert!(watch.root.confine(&item).is_err());
    }
}

#[test]
fn artwork_above_a_disc_counts_only_inside_the_folder() {
    let studio = Studio::new();
    song(&studio, "music/CD1/a.mp3", "A");
    let watch = Watch::music(&studio);
    assert!(!record(&watch.settled(), "A").has_artwork_file);
    put(&studio, "music/Cover.jpg", JPEG);
    let scan = watch.rescanned();
    assert!(record(&scan, "A").has_artwork_file);
    let item = watch.item(&scan, "A");
    assert_eq!(watch.root.artwork(&item).unwrap().as_ref(), JPEG);
    assert!(
        Root::Folder(studio.path("music/CD1"))
            .artwork(&item)
            .is_none()
    );
}

#[test]
fn named_files_are_listed_below_their_common_folder() {
    let studio = Studio::new();
    let [a, b] =
        [("x/a.mp3", "A"), ("y/b.mp3", "B")].map(|(name, title)| song(&studio, name, title));
    let items = [&a, &studio.path("missing.mp3"), &b, &a].map(|path| Item::from(path.clone()));
    let watch = Watch::start(Root::Files(items.to_vec()), None);
    let scan = watch.settled();
    assert_eq!(listed(&scan), ["x/a.mp3=A", "y/b.mp3=B"]);
    assert_eq!(watch.item(&scan, "B").path, b);
    assert!(
        watch
            .root
            .confine(&song(&studio, "x/c.mp3", "C").into())
            .is_err()
    );
}
