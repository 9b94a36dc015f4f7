//! What a running node reports, and how each report reads on the console and in the event file.
//!
//! Nodes emit a [`Notice`] and know neither destination, so a line and its event cannot drift apart.

mod device;
mod merge;
mod timetable;

use std::time::Duration;

use serde_json::{Value, json};

use crate::base::console::title_of;
use crate::base::events::term_json;
use crate::reporting::monitor::health_details::clock;
use crate::reporting::monitor::problem::Problem;
use crate::reporting::monitor::stats::{StatsState, stats_json};
use crate::reporting::monitor::status::{Missing, Unavailable};
pub use device::DeviceNews;
pub(crate) use device::DeviceState;
use lanradio_core::playout::Statistics;
use lanradio_core::station::attendance::Change;
use lanradio_sys::clock::Clock;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::control::EndReason;
use lanradio_wire::room::Volume;
use lanradio_wire::site::SpeakerId;
use lanradio_wire::site::clip::Outcome;
use lanradio_wire::{FrameIndex, NodeId, StationId, Term, TrackId};
pub(crate) use merge::Merge;
pub(crate) use timetable::TimetableNotice;

/// One report. `docs/reference/events.md` describes the events and their fields.
#[derive(Clone, Debug)]
pub(crate) enum Notice {
    /// A line for the console only.
    Note(String),
    /// A report about the timetable.
    Timetable(TimetableNotice),
    /// A line for the console only, shown with `-v`.
    Detail(String),
    /// Something is wrong, and the node continues.
    Warning(String),
    /// The network has recovered or changed. Scripts get this as a `warning`, like the trouble itself.
    Recovered(String),
    /// This room has switched between multicast and unicast, which is normal on Wi-Fi.
    Delivery(String),
    /// A station is on air. The stream of another program has no term.
    OnAir {
        station: StationId,
        term: Option<Term>,
    },
    Leader {
        term: Term,
        reason: &'static str,
    },
    /// Playback has begun, this long after the start of the program.
    TunedIn {
        frame: u64,
        after: Duration,
    },
    Track {
        title: String,
        artist: String,
        album: Option<String>,
        /// The path of its artwork in the HTTP API.
        cover: Option<String>,
        first_frame: FrameIndex,
    },
    OffAir {
        reason: EndReason,
    },
    /// Playback has ended for lack of a quorum. Scripts get this as `off_air`.
    QuorumLost,
    Paused(bool),
    /// The number of songs that cannot play has changed.
    Unavailable {
        now: Unavailable,
        /// The user has already been warned. This avoids repeated warnings while a folder disappears or returns, and the all-clear is
        /// printed only after a warning.
        is_known: bool,
    },
    Volume(Volume),
    /// This room plays another station (empty for the unnamed one), or is off.
    Tuned(Option<String>),
    /// This speaker's name or one of its room settings has changed.
    Speaker {
        name: String,
        /// Its room settings in words.
        summary: String,
        /// The same as a JSON object.
        fields: Value,
    },
    /// Another speaker of the site has started or stopped.
    Room {
        id: SpeakerId,
        name: String,
        is_online: bool,
    },
    /// A merge has overruled edits, or changed site-wide settings.
    Merged(Merge),
    /// A problem has been added to the site's list, or has left it.
    Problem {
        problem: Box<Problem>,
        is_active: bool,
    },
    /// This node has put a station on air from the queue on its disk.
    Restored {
        songs: usize,
        is_paused: bool,
    },
    /// An announcement to this room has begun or ended.
    Clip {
        id: TrackId,
        /// `None` while it plays.
        outcome: Option<Outcome>,
    },
    /// An announcement that this node made to chosen rooms is over.
    Announced {
        id: TrackId,
        played: Vec<String>,
        missed: Vec<String>,
        is_cancelled: bool,
    },
    /// Other nodes hold all of a song that this node sends.
    Safe {
        track: TrackId,
        title: String,
        artist: String,
        nodes: usize,
        other_computers: usize,
        /// Only the first such song is worth a line without `-v`.
        is_first: bool,
    },
    /// The progress of this node's copy of a song.
    Replica {
        track: TrackId,
        held: u64,
        total: u64,
        complete: bool,
        bytes: u64,
    },
    Stats(Box<Stats>),
    Device {
        news: DeviceNews,
        was_missing: bool,
        /// How the command can do without the device.
        remedy: &'static str,
    },
    /// A connection to an Icecast server is up, or has failed for this reason.
    Relay {
        mount: String,
        failure: Option<String>,
    },
    /// A listener has joined, left, gone missing or returned.
    Attendance(Change),
    Covering {
        frame: FrameIndex,
    },
    CoverEnd {
        frame: FrameIndex,
        sent: u64,
    },
    TookOver {
        term: Term,
        frame: FrameIndex,
        silence: Duration,
    },
    Solo {
        frame: FrameIndex,
    },
    SteppedDown {
        reason: &'static str,
    },
    HandedOver {
        to: NodeId,
        frame: FrameIndex,
    },
}

/// The counters that a node reports once a second.
#[derive(Clone, Debug)]
pub(crate) struct Stats {
    pub(crate) statistics: Statistics,
    pub(crate) state: StatsState,
    /// A sender's frames: sent, and skipped.
    pub(crate) sending: Option<(u64, u64)>,
}

/// A line for the console, by its importance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Line {
    Detail(String),
    Note(String),
    Warning(String),
}

impl Notice {
    /// The line for the console, if people need one. `wall` gives the time of day.
    pub(crate) fn line(&self, wall: Clock) -> Option<Line> {
        use Line::{Detail, Note, Warning};
        Some(match self {
            Notice::Note(text) | Notice::Recovered(text) => Note(text.clone()),
            Notice::Detail(text) | Notice::Delivery(text) => Detail(text.clone()),
            Notice::Warning(text) => Warning(text.clone()),
            Notice::Track { title, artist, .. } => {
                Note(format!("now playing: {}", title_of(title, artist)))
            }
            Notice::OffAir { reason } => Note(off_air(*reason).into()),
            Notice::QuorumLost => Note("off air until enough nodes are connected for the quorum".into()),
            Notice::Merged(merge) => Note(merge.line()),
            Notice::Problem { problem, is_active: true } => Detail(problem.in_words()),
            Notice::Problem { problem, is_active: false } => Detail(format!("solved: {}", problem.text)),
            Notice::Paused(true) => Note("paused (resume with lanradio play)".into()),
            Notice::Paused(false) => Note("resumed".into()),
            Notice::Unavailable { now, is_known } => match now.in_words() {
                None if *is_known => Note("no songs are unavailable any more".into()),
                None => return None,
                Some(words) if *is_known => Detail(words),
                Some(words) => Warning(words),
            },
            Notice::Volume(volume) if volume.is_muted => Note("muted".into()),
            Notice::Volume(volume) => Note(format!("volume {} %", volume.percent)),
            Notice::Restored { is_paused: false, .. } => Note("resuming the queue that this computer has stored".into()),
            Notice::Restored { is_paused: true, .. } => Note("resuming the queue that this computer has stored; it is paused".into()),
            Notice::Tuned(station) => Note(match station.as_deref() {
                None => "this room is off (turn it on with lanradio tune)".into(),
                Some("") => "moved to the main station".into(),
                Some(name) => format!("moved to the station {}", sanitize(name)),
            }),
            Notice::Speaker { name, summary, .. } => {
                Note(format!("this room is {}: {}", sanitize(name), sanitize(summary)))
            }
            Notice::Safe { title, artist, other_computers, is_first, .. } => {
                let holders = match other_computers {
                    0 => "another program on this computer".into(),
                    1 => "1 other computer".into(),
                    count => format!("{count} other computers"),
                };
                let text = format!("{}: copied to {holders}", title_of(title, artist));
                if *is_first { Note(text) } else { Detail(text) }
            }
            Notice::Device { news, was_missing, remedy } => news.line(*was_missing, remedy),
            Notice::Relay { mount, failure: None } => Note(format!("relaying to http://{mount}")),
            Notice::Attendance(change) => attendance_line(change, wall),
            Notice::Covering { frame } => {
                Detail(format!("the sender is silent: covering for it from frame {frame}"))
            }
            Notice::CoverEnd { frame, sent } => {
                Detail(format!("covered {sent} frames for the sender, up to frame {frame}"))
            }
            Notice::TookOver { frame, .. } => Detail(format!("taking over from frame {frame}")),
            Notice::Solo { frame } => Detail(format!("no other computer answers: playing from frame {frame} without one")),
            Notice::SteppedDown { .. } => Detail("this computer no longer sends the music".into()),
            Notice::HandedOver { .. } => Note(
                "another computer has taken over, and the music continues (lanradio stop ends it in all rooms of the station)".into(),
            ),
            Notice::OnAir { .. }
            | Notice::Leader { .. }
            | Notice::TunedIn { .. }
            | Notice::Replica { .. }
            | Notice::Room { .. }
            | Notice::Clip { .. }
            | Notice::Timetable(_)
            | Notice::Announced { .. }
            | Notice::Relay { .. }
            | Notice::Stats(_) => return None,
        })
    }

    /// The name and the fields of the event, if scripts need one.
    pub(crate) fn event(&self, wall: Clock) -> Option<(&'static str, Value)> {
        Some(match self {
            Notice::Note(_) | Notice::Detail(_) => return None,
            Notice::Delivery(text) => ("delivery", json!({ "text": text })),
            Notice::Warning(text) | Notice::Recovered(text) => ("warning", json!({ "text": text })),
            Notice::OnAir { station, term } => (
                "on_air",
                json!({ "station": station.to_string(), "term": term.map(term_json) }),
            ),
            Notice::Leader { term, reason } => (
                "leader",
                json!({ "term": term_json(*term), "leader": term.leader.to_string(), "reason": reason }),
            ),
            Notice::TunedIn { frame, after } => (
                "tuned_in",
                json!({ "frame": frame, "ms": after.as_millis() as u64 }),
            ),
            Notice::Track {
                title,
                artist,
                album,
                cover,
                first_frame,
            } => (
                "track",
                json!({ "title": title, "artist": artist, "album": album, "cover": cover, "first_frame": first_frame.0 }),
            ),
            Notice::OffAir { reason } => ("off_air", json!({ "reason": reason.as_str() })),
            Notice::QuorumLost => (
                "off_air",
                json!({ "reason": EndReason::SourceLost.as_str() }),
            ),
            Notice::Paused(paused) => ("paused", json!({ "paused": paused })),
            Notice::Unavailable { now, .. } => ("unavailable", json!(now)),
            Notice::Volume(volume) => (
                "volume",
                json!({ "percent": volume.percent, "muted": volume.is_muted }),
            ),
            Notice::Tuned(station) => {
                let name = station
                    .as_deref()
                    .filter(|name| !name.is_empty())
                    .map(sanitize);
                (
                    "tuned",
                    json!({ "station": name, "off": station.is_none() }),
                )
            }
            Notice::Speaker { name, fields, .. } => {
                let mut event = fields.clone();
                event["name"] = sanitize(name).into();
                ("speaker", event)
            }
            Notice::Room {
                id,
                name,
                is_online,
            } => (
                "room",
                json!({ "id": id.to_string(), "name": sanitize(name), "online": is_online }),
            ),
            Notice::Restored { songs, is_paused } => {
                ("restored", json!({ "songs": songs, "paused": is_paused }))
            }
            Notice::Merged(merge) => ("site_merged", merge.fields()),
            Notice::Problem { problem, is_active } => {
                let mut fields = json!(problem);
                fields["active"] = json!(is_active);
                ("problem", fields)
            }
            Notice::Timetable(notice) => notice.event(),
            Notice::Clip { id, outcome } => {
                let state = outcome.map_or("playing", Outcome::as_str);
                ("clip", json!({ "id": id.to_string(), "state": state }))
            }
            Notice::Announced {
                id,
                played,
                missed,
                is_cancelled,
            } => (
                "announced",
                json!({ "id": id.to_string(), "played": played, "missed": missed, "cancelled": is_cancelled }),
            ),
            Notice::Safe {
                track,
                title,
                artist,
                nodes,
                ..
            } => (
                "safe",
                json!({ "track": track.to_string(), "title": title, "artist": artist, "nodes": nodes }),
            ),
            Notice::Replica {
                track,
                held,
                total,
                complete,
                bytes,
            } => (
                "replica",
                json!({ "track": track.to_string(), "held": held, "total": total, "complete": complete, "bytes": bytes }),
            ),
            Notice::Stats(stats) => {
                let mut fields = stats_json(&stats.statistics, stats.state);
                if let Some((sent, skipped)) = stats.sending {
                    fields["sent"] = json!(sent);
                    fields["skipped"] = json!(skipped);
                }
                ("stats", fields)
            }
            Notice::Device { news, .. } => (
                "device",
                json!({ "state": news.state, "name": news.name, "reason": news.reason }),
            ),
            Notice::Relay { mount, failure } => (
                "relay",
                json!({ "mount": mount, "connected": failure.is_none(), "reason": failure }),
            ),
            Notice::Attendance(change) => attendance_event(change, wall),
            Notice::Covering { frame } => ("covering", json!({ "frame": frame.0 })),
            Notice::CoverEnd { frame, sent } => {
                ("cover_end", json!({ "frame": frame.0, "sent": sent }))
            }
            Notice::TookOver {
                term,
                frame,
                silence,
            } => (
                "took_over",
                json!({ "term": term_json(*term), "frame": frame.0, "silence_ms": silence.as_millis() as u64 }),
            ),
            Notice::Solo { frame } => ("solo", json!({ "frame": frame.0 })),
            Notice::SteppedDown { reason } => ("stepped_down", json!({ "reason": reason })),
            Notice::HandedOver { to, frame } => (
                "handed_over",
                json!({ "to": to.to_string(), "frame": frame.0 }),
            ),
        })
    }
}

fn off_air(reason: EndReason) -> &'static str {
    match reason {
        EndReason::Ended => "off air: the music is over",
        EndReason::Stopped => "off air: somebody has stopped the music",
        EndReason::Left => "off air: the sender has left, and no other computer has taken over",
        EndReason::SourceLost => {
            "off air: the sender is gone, and no other computer has a copy of the rest"
        }
    }
}

fn attendance_line(change: &Change, wall: Clock) -> Line {
    match change {
        Change::Joined(_, name) => Line::Detail(format!("{name} started listening")),
        Change::Quit(_, name) | Change::Lost(_, name) => {
            Line::Detail(format!("{name} stopped listening"))
        }
        Change::Missing(absence) => Line::Warning(Missing::of(absence, wall).in_words()),
        Change::Back(absence) => {
            let after = clock(Duration::from_secs(absence.for_s.into()));
            Line::Note(format!("{} is back after {after}", absence.name))
        }
    }
}

fn attendance_event(change: &Change, wall: Clock) -> (&'static str, Value) {
    let left = |node: &NodeId, name: &str, reason: &str| {
        (
            "left",
            json!({ "node": node.to_string(), "name": sanitize(name), "reason": reason }),
        )
    };
    match change {
        Change::Joined(node, name) => (
            "joined",
            json!({ "node": node.to_string(), "name": sanitize(name) }),
        ),
        Change::Quit(node, name) => left(node, name, "quit"),
        Change::Lost(node, name) => left(node, name, "lost"),
        Change::Missing(absence) => ("missing", json!(Missing::of(absence, wall))),
        Change::Back(absence) => ("returned", json!(Missing::of(absence, wall))),
    }
}
