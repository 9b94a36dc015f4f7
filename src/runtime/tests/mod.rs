//! Tests of whole commands in virtual time, and the steps that they share.

mod amplifier;
mod announcing;
mod awake;
mod buffer_advice;
mod command_flags;
mod commands;
mod concurrent_edits;
mod copy_problems;
mod demands;
mod devices;
mod disk;
mod ended_stations;
mod events;
mod files;
mod interludes;
mod joining;
mod laptops;
mod leaving;
mod listing;
mod live;
mod other_protocols;
mod partitions;
mod picks;
mod problem_causes;
mod problems;
mod quorum;
mod radio;
mod resuming;
mod rooms;
mod seeking;
mod short_songs;
mod simulation;
mod site_library;
mod sleep;
mod slow_links;
mod song_cache;
mod status;
mod storage;
mod takeover_lines;
mod temporary_moves;
mod timetable;
mod tone;
mod trimming;
mod tuning;
mod unicast;
mod unused_stations;
mod uploads;
mod waiting;
mod wear;
mod world;

use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use serde_json::{Value, json};
use tokio::sync::Semaphore;

use crate::api::calls::AnyCall;
use crate::api::error::RequestError;
use crate::api::json_list::JsonList;
use crate::api::request::{Call, Done, Request};
use crate::features::site::request::EditSite;
use crate::features::station::announcement::Announcement;
use crate::features::station::participant::{Place, Role, Sources};
use crate::features::station::request::{AddUpload, ChangeQueue, GetQueue, GetStatus, Stop};
use crate::features::station::songs::Selection;
use crate::sources::song_list::Songs;
use crate::sources::upload::spool::Spool;
use crate::sources::upload::uploads::{self as upload, Upload};
use crate::sources::workers::Workers;
use command_flags::Flags;
use lanradio_core::site;
use lanradio_wire::TrackId;
use lanradio_wire::command::Change;
use world::{Host, Id, World};

/// The result of an upload.
struct Uploaded {
    /// The lines of the response.
    lines: Vec<Value>,
    path: PathBuf,
    content: String,
}

impl Uploaded {
    /// Whether the node still keeps the file. Its path may name another file by now.
    fn has_file(&self) -> bool {
        self.path.is_file()
            && std::fs::read(&self.path).is_ok_and(|bytes| bytes == self.content.as_bytes())
    }
}

impl World {
    /// A world with these songs, each one minute long.
    fn with(songs: &[&str]) -> World {
        let world = World::new();
        for song in songs {
            world.disk.put(song, 60);
        }
        world
    }

    /// `lanradio listen`.
    fn listen(&mut self, name: &str, flags: &Flags) -> Id {
        let role = Role::Listen {
            once: false,
            timeout: None,
        };
        self.start(name, flags, role, self.sources(flags))
    }

    /// `lanradio listen --once`.
    fn listen_once(&mut self, name: &str, flags: &Flags) -> Id {
        let role = Role::Listen {
            once: true,
            timeout: None,
        };
        self.start(name, flags, role, self.sources(flags))
    }

    /// `lanradio send`.
    fn send(&mut self, name: &str, files: &[impl AsRef<Path>], flags: &Flags) -> Id {
        let sources = self.music(files, false, flags);
        self.start(name, flags, Role::Send, sources)
    }

    /// Runs `lanradio add` to its end.
    fn add(&mut self, files: &[&str], place: Place) -> Id {
        let sources = self.music(files, true, &Flags::default());
        let role = Role::Add(place);
        let adder = self.start("adder", &Flags::default(), role, sources);
        self.until("the end of add", |world| world[adder].exit.is_some());
        adder
    }

    /// `lanradio announce`, with a recording of this length.
    fn announce(&mut self, seconds: u64) -> Id {
        self.announce_with(seconds, &no_standby())
    }

    fn announce_with(&mut self, seconds: u64, given: &Flags) -> Id {
        self.disk.put("voice", seconds);
        let voice =
            self.disk
                .encode_voice("voice".into(), "voice".into(), false, Default::default());
        let id = TrackId(u128::from(self.random.bits()).to_be_bytes());
        let mut sources = self.music(&[""; 0], false, &flags());
        sources.announcement = Some(Announcement::new(id, voice.unwrap(), None));
        self.start("announcer", given, Role::Announce, sources)
    }

    /// Uploads a recording of this length, or a file that is not audio, and runs until the response ends.
    #[track_caller]
    fn upload(
        &mut self,
        id: Id,
        name: &str,
        seconds: Option<u64>,
        place: upload::Place,
    ) -> Uploaded {
        let mut file = Spool::new(None, 100).unwrap();
        let content = self.random.bits().to_string();
        file.write(content.as_bytes()).unwrap();
        let path = file.path().to_owned();
        self.disk.put_at(&path, name, seconds);
        let permit = Arc::new(Semaphore::new(1)).try_acquire_owned().unwrap();
        let (upload, mut response) = Upload::new(file, (name.into(), place), permit);
        self.ask(id, AddUpload(upload.into())).unwrap();
        self.until("the end of a response", |_| response.is_closed());
        let lines = std::iter::from_fn(|| response.try_recv().ok())
            .map(|line| json!(line))
            .collect();
        Uploaded {
            lines,
            path,
            content,
        }
    }

    fn sources(&self, flags: &Flags) -> Sources {
        Sources::new(flags.encoding, Rc::new(self.disk.clone()))
    }

    fn music(&self, files: &[impl AsRef<Path>], is_new: bool, flags: &Flags) -> Sources {
        let files = files
            .iter()
            .map(|file| file.as_ref().to_owned().into())
            .collect();
        let mut sources = self.sources(flags);
        sources
            .music
            .list(Songs {
                files,
                is_new,
                is_looped: flags.looped,
                ..Songs::default()
            })
            .unwrap();
        sources
    }

    /// Makes a request from the node's own computer.
    #[track_caller]
    fn ask<R: Request>(&mut self, id: Id, request: R) -> Result<R::Response, RequestError>
    where
        AnyCall: From<Call<R>>,
    {
        self.ask_from(self[id].addr, id, request)
    }

    #[track_caller]
    fn change(&mut self, id: Id, change: Change) {
        let number = self.random.bits();
        self.ask(id, ChangeQueue { number, change }).unwrap();
    }

    #[track_caller]
    fn edit_site(&mut self, id: Id, edit: site::Edit) -> Result<Done, RequestError> {
        let number = self.random.bits();
        self.ask(id, EditSite::new(number, edit))
    }

    #[track_caller]
    fn status(&mut self, id: Id) -> Value {
        to_json(self.ask(id, GetStatus { limit: None }).unwrap())
    }

    #[track_caller]
    fn queue(&mut self, id: Id) -> Value {
        self.select(id, &Selection::default())
    }

    #[track_caller]
    fn select(&mut self, id: Id, selection: &Selection) -> Value {
        let queue = self.ask(id, GetQueue).unwrap();
        to_json(queue.to_json(selection, queue.at))
    }

    /// The titles in the queue, with an asterisk after the one that plays.
    #[track_caller]
    fn titles(&mut self, id: Id) -> Vec<String> {
        let title = |song: &Value| {
            let mark = if song["state"] == "playing" { "*" } else { "" };
            song["title"].as_str().unwrap().to_owned() + mark
        };
        self.queue(id)["songs"]
            .as_array()
            .unwrap()
            .iter()
            .map(title)
            .collect()
    }

    /// The id of the first song with this title.
    #[track_caller]
    fn song(&mut self, id: Id, title: &str) -> TrackId {
        let queue = self.queue(id);
        let song = queue["songs"]
            .as_array()
            .unwrap()
            .iter()
            .find(|song| song["title"] == title);
        track_id(song.unwrap()["id"].as_str().unwrap())
    }

    /// Runs until a node has written `count` events of this name, and returns the last of them.
    #[track_caller]
    fn wait_events(&mut self, id: Id, name: &str, count: usize) -> Value {
        self.until(name, |world| world[id].events(name).len() >= count);
        self[id].events(name)[count - 1].clone()
    }

    #[track_caller]
    fn wait_event(&mut self, id: Id, name: &str) -> Value {
        self.wait_events(id, name, 1)
    }

    /// Runs until a command has failed, and returns its message.
    #[track_caller]
    fn wait_failure(&mut self, id: Id) -> String {
        self.until("an exit", |world| world[id].exit.is_some());
        let Some(Err(error)) = &self[id].exit else {
            panic!("it has succeeded: {:#?}", self[id].lines);
        };
        assert_eq!(error.exit_code(), 1);
        error.to_string()
    }

    /// Runs until a command has ended, which it must do with exit code 0.
    #[track_caller]
    fn wait_success(&mut self, id: Id) {
        self.until("an exit", |world| world[id].exit.is_some());
        assert!(
            matches!(self[id].exit, Some(Ok(()))),
            "{:?}: {:#?}",
            self[id].exit,
            self[id].lines
        );
    }
}

impl Host {
    fn events(&self, name: &str) -> Vec<&Value> {
        self.events
            .iter()
            .filter(|event| event["event"] == name)
            .collect()
    }

    fn warnings(&self) -> Vec<&str> {
        let warnings = self.events("warning").into_iter();
        warnings
            .map(|warning| warning["text"].as_str().unwrap())
            .collect()
    }

    /// The number of warnings that the node has given about its disk.
    fn disk_warnings(&self) -> usize {
        let is_about_disk = |text: &&str| text.contains("disk") || text.contains("newer lanradio");
        self.warnings().into_iter().filter(is_about_disk).count()
    }

    /// The number of songs for which the node has reported a complete copy.
    fn copied(&self) -> usize {
        let complete = self
            .events("replica")
            .into_iter()
            .filter(|event| event["complete"] == true);
        complete
            .map(|event| event["track"].as_str())
            .collect::<std::collections::BTreeSet<_>>()
            .len()
    }

    fn says(&self, words: &str) -> bool {
        self.lines.iter().any(|line| line.contains(words))
    }

    /// The frames that the node has played, as consecutive runs: the song, the first frame and the number of frames.
    fn runs(&self) -> Vec<(&str, u64, u64)> {
        let mut runs: Vec<(&str, u64, u64)> = Vec::new();
        for frame in self.heard.iter().flatten() {
            match runs.last_mut() {
                Some((song, first, count))
                    if *song == frame.song && *first + *count == frame.number =>
                {
                    *count += 1
                }
                _ => runs.push((&frame.song, frame.number, 1)),
            }
        }
        runs
    }

    /// The songs that the node has played, in order.
    fn songs(&self) -> Vec<&str> {
        self.runs().into_iter().map(|(song, ..)| song).collect()
    }
}

fn flags() -> Flags {
    Flags::default()
}

fn no_standby() -> Flags {
    Flags {
        standby: false,
        ..flags()
    }
}

fn resident(card: &storage::Card) -> Flags {
    Flags {
        card: Some(card.clone()),
        ..flags()
    }
}

fn looped() -> Flags {
    Flags {
        looped: true,
        ..flags()
    }
}

fn track_id(text: &str) -> TrackId {
    TrackId(u128::from_str_radix(text, 16).unwrap().to_be_bytes())
}

/// The entry of a node in a status.
#[track_caller]
fn node<'a>(status: &'a Value, name: &str) -> &'a Value {
    let mut nodes = status["nodes"].as_array().unwrap().iter();
    nodes
        .find(|node| node["name"] == name)
        .unwrap_or_else(|| panic!("no {name} in {status}"))
}

fn to_json(list: JsonList) -> Value {
    serde_json::from_slice(&Vec::from_iter(list.flatten())).unwrap()
}
