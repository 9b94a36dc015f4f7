//! The library of several nodes on one computer: browsing, sharing, storing, and playing another node's files.

mod identity;

use std::fs;
use std::net::SocketAddr;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use testkit::music::tagged_mp3;
use testkit::sound::{tone, wav};
use testkit::{Process, Studio, wait_until};

use crate::scene::{get, request};

const JPEG: &[u8] = b"\xFF\xD8\xFFcover";

/// A node, and the address of its page.
struct Node {
    process: Process,
    at: SocketAddr,
}

impl Node {
    /// Starts a node. `name` is used for both the node and its state directory.
    fn start(studio: &Studio, name: &str, line: &str) -> Node {
        let state = studio.path(name);
        let line = format!("{line} --name {name} --page 127.0.0.1:0 --events -");
        let process = studio.start_with(&[("STATE_DIRECTORY", state.to_str().unwrap())], &line);
        let page = process.page();
        let at = page.trim_start_matches("http://").trim_end_matches('/');
        let at = at.parse().unwrap();
        Node { process, at }
    }

    fn room(studio: &Studio, name: &str, flags: &str) -> Node {
        Node::start(studio, name, &format!("listen --output null {flags}"))
    }

    #[track_caller]
    fn get(&self, path: &str) -> Value {
        serde_json::from_slice(&get(self.at, &format!("/api/v1/library{path}"))).unwrap()
    }

    #[track_caller]
    fn post(&self, path: &str, body: &Value) {
        let body = body.to_string();
        let (status, answer) = request(self.at, &format!("/api/v1/{path}"), Some(body.as_bytes()));
        assert_eq!(status, 200, "{}", String::from_utf8_lossy(&answer));
    }

    /// The status and the body of the response to any request.
    fn api(&self, path: &str, body: Option<Value>) -> (u16, Value) {
        let body = body.map(|body| body.to_string());
        let (status, answer) = request(
            self.at,
            &format!("/api/v1/{path}"),
            body.as_deref().map(str::as_bytes),
        );
        (status, serde_json::from_slice(&answer).unwrap())
    }

    /// Sends a file of the studio, and returns the status and the last line of the response.
    fn upload(&self, studio: &Studio, path: &str, file: &str) -> (u16, Value) {
        let file = fs::read(studio.path(file)).unwrap();
        let (status, answer) = request(self.at, &format!("/api/v1/{path}"), Some(&file));
        let answer = String::from_utf8(answer).unwrap();
        (
            status,
            serde_json::from_str(answer.lines().last().unwrap()).unwrap(),
        )
    }

    #[track_caller]
    fn wait_songs(&self, songs: u64, unavailable: u64) {
        wait_until(&format!("{songs} songs, {unavailable} unavailable"), || {
            let all = self.get("");
            all["songs"] == songs && all["unavailable"] == unavailable && all["scanning"] == false
        });
    }

    fn stop(self) {
        self.process.signal(Signal::SIGTERM);
        self.process.wait();
    }
}

fn put(studio: &Studio, path: &str, title: &str) {
    let path = studio.path(path);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    let tags: [(&[u8; 4], &[u8]); 3] = [
        (b"INAM", title.as_bytes()),
        (b"IART", "Édith".as_bytes()),
        (b"IPRD", b"Live"),
    ];
    fs::write(path, wav(48_000, &tone(1_000, 440.0).repeat(2), &tags)).unwrap();
}

fn studio_with_music() -> Studio {
    let studio = Studio::new();
    put(&studio, "music/live/1.wav", "One");
    put(&studio, "music/live/2.wav", "Two");
    put(&studio, "music/loose.wav", "Loose");
    fs::write(studio.path("music/live/cover.jpg"), JPEG).unwrap();
    studio
}

fn text_of(studio: &Studio, line: &str) -> String {
    String::from_utf8(studio.run(line).stdout).unwrap()
}

fn column(page: &Value, list: &str, field: &str) -> Value {
    let items = page[list].as_array().unwrap().iter();
    items.map(|item| item[field].clone()).collect()
}

#[test]
fn any_node_browses_the_whole_site_and_rescans_it() {
    let studio = studio_with_music();
    let _attic = Node::room(&studio, "attic", "--library music");
    let bar = Node::room(&studio, "bar", "");
    bar.wait_songs(3, 0);
    assert_eq!(
        column(&bar.get(""), "sources", "computer"),
        json!(["attic"])
    );

    let found = bar.get("/search?q=edith+two");
    assert_eq!(column(&found, "songs", "path"), json!(["live/2.wav"]));
    assert_eq!(
        get(bar.at, found["songs"][0]["cover"].as_str().unwrap()),
        JPEG
    );
    let album = bar.get(&format!(
        "/albums/{}",
        found["songs"][0]["album_id"].as_str().unwrap()
    ));
    assert_eq!(album["album"]["title"], "Live");
    assert_eq!(column(&bar.get("/artists"), "artists", "songs"), json!([3]));
    for (offset, folders, songs) in [
        (0, json!(["live"]), json!([])),
        (1, json!([]), json!(["Loose"])),
    ] {
        let page = bar.get(&format!("/folders?limit=1&offset={offset}"));
        assert_eq!(column(&page, "folders", "name"), folders);
        assert_eq!(column(&page, "songs", "title"), songs);
        assert_eq!(page["total"], 2);
    }
    for (path, status) in [
        ("songs/0", 404),
        ("folders?path=..", 404),
        ("songs?limit=x", 400),
    ] {
        assert_eq!(
            request(bar.at, &format!("/api/v1/library/{path}"), None).0,
            status
        );
    }

    put(&studio, "music/new.wav", "New");
    bar.post("library/rescan", &json!({}));
    bar.wait_songs(4, 0);
}

#[test]
#[ignore = "slow"]
fn genres_years_and_playlist_files_are_browsed_and_played_on_another_node() {
    let studio = Studio::new();
    fs::create_dir(studio.path("music")).unwrap();
    for (title, genre, date) in [("a", "Jazz\0Soul", "1961"), ("b", "Jazz", "1959-08-17")] {
        let tags = [
            ("TIT2", title),
            ("TALB", title),
            ("TCON", genre),
            ("TDRC", date),
        ];
        fs::write(
            studio.path(&format!("music/{title}.mp3")),
            tagged_mp3(&tags),
        )
        .unwrap();
    }
    fs::write(studio.path("music/Mix.m3u"), "b.mp3\ngone.mp3\na.mp3\n").unwrap();
    let _attic = Node::room(&studio, "attic", "--library music");
    let bar = Node::room(&studio, "bar", "");
    bar.wait_songs(2, 0);
    assert_eq!(
        column(&bar.get("/genres"), "genres", "songs"),
        json!([2, 1])
    );
    assert_eq!(
        column(&bar.get("/years"), "years", "year"),
        json!([1959, 1961])
    );
    assert_eq!(
        column(&bar.get("/songs?genre=jazz&year=50s"), "songs", "title"),
        json!(["b"])
    );
    assert_eq!(
        column(&bar.get("/albums?genre=Soul"), "albums", "title"),
        json!(["a"])
    );
    assert!(text_of(&studio, "library genres").contains("Soul"));

    let file =
        json!({ "name": "Mix", "songs": 3, "missing": 1, "path": "Mix.m3u", "read_only": true });
    assert_eq!(
        bar.api("playlists", None),
        (200, json!({ "playlists": [file] }))
    );
    let (_, mix) = bar.api("playlists?name=mix", None);
    assert_eq!(
        column(&mix, "songs", "title"),
        json!(["b", "gone.mp3", "a"])
    );
    assert_eq!(
        bar.api("playlists/delete", Some(json!({ "name": "Mix" })))
            .0,
        409
    );
    for (choice, expected) in [
        (json!({ "playlist": "Mix" }), [2, 1]),
        (json!({ "genre": "soul" }), [1, 0]),
        (json!({ "year": 1959 }), [1, 0]),
    ] {
        let (_, added) = bar.api("enqueue", Some(choice));
        assert_eq!(
            json!([added["added"], added["skipped"]]),
            json!(expected),
            "{added}"
        );
    }
    wait_until("the missing entry to be a problem", || {
        column(&bar.api("problems", None).1, "problems", "code") == json!(["playlist_incomplete"])
    });
}

#[test]
#[ignore = "slow"]
fn files_that_are_left_out_are_a_problem_on_every_node_until_they_are_gone() {
    let studio = studio_with_music();
    fs::write(studio.path("music/live/torn.flac"), "").unwrap();
    let attic = Node::room(&studio, "attic", "--library music");
    let bar = Node::room(&studio, "bar", "");
    let problems = |node: &Node| column(&node.api("problems", None).1, "problems", "text");
    let text = "The library leaves out torn.flac in the music folder music of attic (damaged, or no audio).";
    wait_until("both nodes to list it", || {
        problems(&attic) == json!([text]) && problems(&bar) == json!([text])
    });
    let left_out = json!([{ "reason": "damaged", "count": 1, "paths": ["live/torn.flac"] }]);
    assert_eq!(bar.get("")["sources"][0]["left_out"], left_out);
    for output in [text_of(&studio, "library"), attic.process.stderr()] {
        assert!(
            output.contains("left out live/torn.flac (damaged"),
            "{output}"
        );
    }
    fs::remove_file(studio.path("music/live/torn.flac")).unwrap();
    bar.post("library/rescan", &json!({}));
    wait_until("the problem to end", || problems(&bar) == json!([]));
}

#[test]
fn file_that_needs_a_missing_ffmpeg_is_named() {
    let studio = studio_with_music();
    testkit::music::piece(48_000, 2, 1.0).save(&studio.path("music/a.wma"), &[]);
    let line = "listen --output null --library music";
    let room = studio.start_with(&[("PATH", studio.dir.to_str().unwrap())], line);
    wait_until("the warning", || {
        room.stderr()
            .contains("left out a.wma (cannot be read without ffmpeg)")
    });
}

#[test]
fn file_that_has_become_a_link_out_of_the_folder_is_not_served() {
    let studio = studio_with_music();
    let attic = Node::room(&studio, "attic", "--library music");
    attic.wait_songs(3, 0);
    let song = attic.get("/search?q=loose")["songs"][0]["id"].take();
    let path = format!("/library/songs/{}", song.as_str().unwrap());
    assert_eq!(request(attic.at, &path, None).0, 200);

    // The file keeps its size and time.
    fs::rename(studio.path("music/loose.wav"), studio.path("secret.wav")).unwrap();
    std::os::unix::fs::symlink(studio.path("secret.wav"), studio.path("music/loose.wav")).unwrap();
    assert_eq!(request(attic.at, &path, None).0, 404);
}

#[test]
fn resident_remembers_an_absent_folder_but_not_a_finished_send() {
    let studio = studio_with_music();
    put(&studio, "party/1.wav", "Party");
    let attic = Node::room(&studio, "attic", "--library music");
    let bar = Node::room(&studio, "bar", "--resident");
    let sender = Node::start(&studio, "laptop", "send --loop party --station party");
    bar.wait_songs(4, 0);
    sender.stop();
    attic.stop();
    bar.wait_songs(3, 3);
    bar.stop();

    let bar = Node::room(&studio, "bar", "--resident");
    let hall = Node::room(&studio, "hall", "");
    hall.wait_songs(3, 3);
    hall.post("library/rescan", &json!({ "forget": true }));
    bar.wait_songs(0, 0);
    hall.wait_songs(0, 0);
}

#[test]
#[ignore = "slow"]
fn songs_of_several_computers_play_in_their_order() {
    let studio = studio_with_music();
    put(&studio, "own/near.wav", "Near");
    let _attic = Node::room(&studio, "attic", "--library music --station attic");
    let bar = Node::room(&studio, "bar", "--library own --station bar");
    bar.wait_songs(4, 0);
    let titles = ["One", "Two", "Near", "Loose"];
    let id = |title| bar.get(&format!("/search?q={title}"))["songs"][0]["id"].take();
    bar.post("enqueue", &json!({ "songs": titles.map(id) }));
    let tracks = || bar.process.events_named("track");
    wait_until("the last song", || tracks().len() >= titles.len());
    let played = Vec::from_iter(tracks().iter().map(|track| track["title"].clone()));
    assert_eq!(played, titles);
    assert!(bar.process.events_named("warning").is_empty());
}

#[test]
#[ignore = "slow"]
fn song_plays_from_another_node_and_then_from_a_cached_copy() {
    let studio = studio_with_music();
    let attic = Node::room(&studio, "attic", "--library music --station attic");
    let bar = Node::room(&studio, "bar", "--resident --station bar");
    let hall = Node::room(&studio, "hall", "--station hall");
    bar.wait_songs(3, 0);
    let songs = json!({ "songs": [bar.get("/search?q=two")["songs"][0]["id"]] });
    bar.post("enqueue", &songs);
    assert_eq!(bar.process.wait_event("track")["title"], "Two");
    wait_until("the song in the cache", || {
        let files = fs::read_dir(studio.path("bar/resident/1/songs"));
        files
            .into_iter()
            .flatten()
            .flatten()
            .any(|file| file.path().extension().is_none())
    });

    attic.stop();
    hall.wait_songs(3, 2);
    hall.post("enqueue", &songs);
    assert_eq!(hall.process.wait_event("track")["title"], "Two");
    assert!(hall.process.events_named("warning").is_empty());
}

#[test]
#[ignore = "slow"]
fn upload_stays_in_the_library_after_it_has_played_until_its_node_exits() {
    let studio = studio_with_music();
    let bar = Node::room(&studio, "bar", "--station bar");
    let hall = Node::room(&studio, "hall", "--station hall");
    let file = fs::read(studio.path("music/loose.wav")).unwrap();
    assert_eq!(
        request(bar.at, "/api/v1/songs?name=mine.wav", Some(&file)).0,
        200
    );
    bar.process.wait_event("off_air");
    hall.wait_songs(1, 0);
    let uploads = hall.get("/folders?path=Uploads");
    assert_eq!(
        column(&uploads, "songs", "path"),
        json!(["Uploads/mine.wav"])
    );
    hall.post("enqueue", &json!({ "folder": "Uploads" }));
    assert_eq!(hall.process.wait_event("track")["title"], "Loose");
    bar.stop();
    hall.wait_songs(0, 0);
}

#[test]
#[ignore = "slow"]
fn uploads_to_a_resident_survive_a_kill_and_are_played_and_deleted_from_another_node() {
    let studio = studio_with_music();
    let bar = Node::room(&studio, "bar", "--resident --station bar");
    let (status, last) = bar.upload(&studio, "songs?name=one.wav", "music/live/1.wav");
    assert!(status == 200 && last["lasting"] == true, "{last}");
    let (status, two) = bar.upload(
        &studio,
        "library/uploads/add?name=../two",
        "music/live/2.wav",
    );
    assert!(status == 200 && two["title"] == "Two", "{two}");
    let (_, again) = bar.upload(
        &studio,
        "library/uploads/add?name=again.wav",
        "music/live/2.wav",
    );
    assert_eq!(again["id"], two["id"]);
    let (status, refusal) = bar.upload(
        &studio,
        "library/uploads/add?name=a.mp3",
        "music/live/cover.jpg",
    );
    assert_eq!(status, 422, "{refusal}");
    bar.wait_songs(2, 0);
    let before = bar.get("/uploads");
    assert_eq!(
        column(&before, "songs", "path"),
        json!(["Uploads/one.wav", "Uploads/two"])
    );
    assert_eq!(column(&before, "songs", "uploaded"), json!([true, true]));
    bar.process.signal(Signal::SIGKILL);
    bar.process.wait();

    let bar = Node::room(&studio, "bar", "--resident --station bar");
    let hall = Node::room(&studio, "hall", "--station hall");
    hall.wait_songs(2, 0);
    assert_eq!(hall.get("/uploads")["songs"], before["songs"]);
    assert_eq!(bar.get("/uploads")["used_bytes"], before["used_bytes"]);
    hall.post("enqueue", &json!({ "songs": [two["id"]] }));
    assert_eq!(hall.process.wait_event("track")["title"], "Two");
    hall.post("library/uploads/remove", &json!({ "song": two["id"] }));
    hall.wait_songs(1, 0);
    assert_eq!(hall.process.wait_event("off_air")["reason"], "ended");
    let files = fs::read_dir(studio.path("bar/resident/1/uploads")).unwrap();
    assert_eq!(files.count(), 1);

    bar.stop();
    hall.wait_songs(1, 1);
    let body = json!({ "song": before["songs"][0]["id"] }).to_string();
    let (status, why) = request(
        hall.at,
        "/api/v1/library/uploads/remove",
        Some(body.as_bytes()),
    );
    let why = String::from_utf8_lossy(&why);
    assert!(status == 409 && why.contains("bar has this song"), "{why}");
}

#[test]
#[ignore = "slow"]
fn upload_over_the_quota_is_refused_but_plays_from_the_queue() {
    let studio = Studio::new();
    let long = wav(48_000, &tone(1_000, 440.0).repeat(12), &[]);
    fs::write(studio.path("long.wav"), long).unwrap();
    let bar = Node::room(&studio, "bar", "--resident --upload-quota 1MiB");
    let (status, refusal) = bar.upload(&studio, "library/uploads/add?name=long.wav", "long.wav");
    let why = refusal["error"].as_str().unwrap();
    assert!(status == 507 && why.contains("quota of 1 MiB"), "{why}");

    let (status, last) = bar.upload(&studio, "songs?name=long.wav", "long.wav");
    let warning = last["warning"].as_str().unwrap();
    assert!(
        status == 200 && last["lasting"] == false && warning.ends_with(why),
        "{last}"
    );
    assert_eq!(bar.process.wait_event("track")["title"], "long");
    bar.wait_songs(1, 0);
    let uploads = bar.get("/uploads");
    assert!(
        uploads["total"] == 0 && uploads["free_bytes"] == 1 << 20,
        "{uploads}"
    );
}
