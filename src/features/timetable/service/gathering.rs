//! The site's log of the bells, which is gathered from the rooms on request.
//!
//! All of this blocks, so it runs on its own threads. No node keeps the logs of others, so there is nothing to replicate.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::{after, bounded, select};
use jiff::Timestamp;

use crate::api::request::Reply;
use crate::features::timetable::report::{self, Bell, Log};
use crate::features::timetable::request::OwnLog;
use crate::network::http_client::{Home, HttpClient, Job};
use lanradio_core::site::{SpeakerView, View};
use lanradio_core::wording::Wording;
use lanradio_sys::{random, thread};
use lanradio_timetable::Timetable;
use lanradio_timetable::bells::{self, Line, Outcome, Room, RoomLog};
use lanradio_wire::at_port;

/// How long one room has to answer.
const ROOM_TIMEOUT: Duration = Duration::from_millis(1_000);
/// How long all rooms together have to answer.
const TIMEOUT: Duration = Duration::from_millis(1_200);
/// The most rooms that are queried concurrently.
const MAX_PARALLEL: usize = 16;
/// The maximum size of an entry in JSON.
const ENTRY_BYTES: usize = 4 << 10;

/// A snapshot of all that is needed to gather the log.
pub(crate) struct Gathering {
    pub(super) table: Arc<Timetable>,
    pub(super) view: View,
    /// The site's time, if that is trusted.
    pub(super) time: Option<Timestamp>,
    pub(super) own: OwnLog,
    pub(super) limit: usize,
    pub(super) reply: Reply<Log>,
    /// Counts this gathering as running, until it is dropped.
    pub(super) _token: Arc<()>,
}

impl Gathering {
    /// Gathers the log on a thread, and responds to the client. The requests to the rooms come from `home`.
    pub(crate) fn start(self, home: Home, client: HttpClient) {
        // If the thread cannot be spawned, the request is dropped, and its client is told to try again.
        drop(thread::spawn("bell log", move || {
            let log = self.run(home, &client);
            self.reply.send(Ok(log));
        }));
    }

    /// Asks all running speakers, and returns the log as the API shows it.
    fn run(&self, home: Home, client: &HttpClient) -> Log {
        let speakers = self.view.rooms.iter().flat_map(|room| &room.speakers);
        let speakers: Vec<_> = speakers.collect();
        let answers = self.ask(&speakers, home, client);
        let mut warnings = BTreeSet::new();
        let logs = speakers.iter().zip(&answers).map(|(speaker, answer)| {
            let is_own = speaker.node.is_some_and(|node| node.addr.is_none());
            let log = if is_own {
                Some(&self.own)
            } else {
                answer.as_ref()
            };
            if log.is_none() {
                warnings.insert(warning(speaker));
            }
            RoomLog {
                room: Room {
                    name: &speaker.name,
                    id: speaker.info.id,
                    station: speaker.station.as_deref(),
                },
                entries: log.map_or(&[], |log| &log.entries),
                is_complete: log.is_some_and(|log| !log.catching_up),
            }
        });
        let logs: Vec<_> = logs.collect();
        let lines = bells::merge(&self.table, &logs, self.time, self.limit);
        let bells: Vec<_> = lines
            .iter()
            .map(|line| self.show(line, &speakers))
            .collect();
        Log {
            bells,
            warnings: Vec::from_iter(warnings),
        }
    }

    /// The logs of the other nodes that answer in time, in the order of `speakers`.
    fn ask(
        &self,
        speakers: &[&SpeakerView],
        home: Home,
        client: &HttpClient,
    ) -> Vec<Option<OwnLog>> {
        let (jobs, waiting) = bounded(speakers.len());
        for (index, speaker) in speakers.iter().enumerate() {
            if let Some(addr) = address(speaker) {
                drop(jobs.try_send((index, self.job(addr))));
            }
        }
        let (done, answers) = bounded(speakers.len());
        for _ in 0..waiting.len().min(MAX_PARALLEL) {
            let waiting = waiting.clone();
            let done = done.clone();
            let mut client = client.clone();
            drop(thread::spawn("bell log fetch", move || {
                for (index, job) in waiting.try_iter() {
                    let bytes = client.fetch(home, &job, u32::MAX).unwrap_or_default();
                    if done
                        .send((index, serde_json::from_slice(&bytes).ok()))
                        .is_err()
                    {
                        return;
                    }
                }
            }));
        }
        drop(done);
        let mut logs = Vec::from_iter(speakers.iter().map(|_| None));
        let timeout = after(TIMEOUT);
        while let Some((index, log)) = select! {
            recv(answers) -> answer => answer.ok(),
            recv(timeout) -> _ => None,
        } {
            logs[index] = log;
        }
        logs
    }

    fn job(&self, addr: SocketAddr) -> Job {
        Job {
            key: random::seed().unwrap_or_default(),
            addr,
            path: format!("/api/v1/schedule/log/own?limit={}", self.limit),
            body: None,
            // Silenced bells come on top of the limit.
            limit_bytes: (bells::MAX_ENTRIES + 1) * ENTRY_BYTES,
            timeout: ROOM_TIMEOUT,
        }
    }

    /// One bell as the API shows it. The speakers of a room share a row, unless their outcomes differ.
    fn show(&self, Line { bell, rooms }: &Line, speakers: &[&SpeakerView]) -> Bell {
        let rooms = rooms.iter().map(|(index, outcome)| {
            let speaker = speakers[*index];
            let unknown = || Some(format!("the room {}", absence(speaker)));
            report::Outcome {
                name: speaker.name.clone(),
                outcome: outcome.map_or("unknown", Outcome::as_str).into(),
                reason: outcome.map_or_else(unknown, Outcome::reason),
            }
        });
        let mut rooms: Vec<_> = rooms.collect();
        rooms.dedup();
        Bell {
            at: bell.due_text(&self.table),
            label: bell.label.clone(),
            rooms,
            rule: bell.rule.to_string(),
            sound: bell.sound.clone(),
        }
    }
}

fn address(speaker: &SpeakerView) -> Option<SocketAddr> {
    let node = speaker.node.filter(|node| node.http_port != 0)?;
    Some(at_port(node.addr?, node.http_port))
}

fn absence(speaker: &SpeakerView) -> &'static str {
    if speaker.is_online() {
        "does not answer, or has only just started"
    } else {
        "is offline"
    }
}

fn warning(speaker: &SpeakerView) -> Wording {
    let name = &speaker.name;
    let text = format!(
        "the log of {name} is missing, because it {}",
        absence(speaker)
    );
    if speaker.is_online() {
        Wording::with_command(text, "; run lanradio doctor there")
    } else {
        format!("{text}; switch it on to see its bells").into()
    }
}
