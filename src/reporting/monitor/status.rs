//! The document of `GET /status`, shared by the server and the commands.
//!
//! Other releases send fewer or more fields, so every field has a default and unknown ones are ignored. `docs/reference/api.md` defines them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::api::endpoint::{Endpoint, Form, Timeout};
use lanradio_core::playout::histogram::BURST_BUCKETS;
use lanradio_core::station::{Node, delivery};
use lanradio_sys::clock::{Clock, local_time};
use lanradio_sys::terminal::sanitize;
use lanradio_wire::NodeId;
use lanradio_wire::presence::Absence;
use lanradio_wire::report::Report;

/// The status of the station.
pub(crate) const STATUS: Endpoint<StatusQuery, StationStatus> =
    Endpoint::new(Form::Get, "/status", Timeout::Ordinary);

/// The query of `GET /status`.
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct StatusQuery {
    /// The most upcoming songs to list.
    pub(crate) limit: Option<usize>,
}

/// What is on air, and the health of each node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct StationStatus {
    /// The station's id.
    pub(crate) station: String,
    /// The leader's name.
    pub(crate) name: String,
    /// The leader's term.
    pub(crate) term: TermStatus,
    /// The leader's id.
    pub(crate) leader: String,
    /// How many nodes must agree (`--quorum`).
    pub(crate) quorum: u16,
    /// The station's buffer.
    pub(crate) buffer_ms: u64,
    /// The current song; null if nothing is playing.
    pub(crate) playing: Option<Playing>,
    /// Whether the music is paused.
    pub(crate) paused: bool,
    /// True while the current song has been chosen but does not sound yet. Otherwise it is left out.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) starting: bool,
    /// Whether live sound is on air.
    pub(crate) live: bool,
    /// How many announcements are playing or waiting.
    pub(crate) announcements: usize,
    /// The upcoming songs that can play, up to the request's limit. The server appends them piece by piece.
    #[serde(skip_serializing)]
    #[cfg_attr(test, schemars(!skip_serializing))]
    pub(crate) queue: Vec<SongSummary>,
    /// The number of upcoming songs, whatever the limit.
    pub(crate) waiting: Option<usize>,
    /// The number of upcoming songs that cannot play.
    pub(crate) unavailable: Unavailable,
    /// This node, followed by all other nodes that it knows.
    pub(crate) nodes: Vec<NodeStatus>,
    /// The listeners that are gone or silent.
    pub(crate) missing: Vec<Missing>,
}

/// The leader's term.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct TermStatus {
    /// Increases with each new leader.
    pub(crate) counter: u32,
    /// The leader's node id.
    pub(crate) leader: String,
}

/// A song's tags and length.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct SongSummary {
    /// The title from the tags, or else from the file's name.
    pub(crate) title: String,
    /// The artist; may be empty.
    pub(crate) artist: String,
    /// The album; null if there is no album tag.
    pub(crate) album: Option<String>,
    /// The URL path of the artwork; null if there is none, or it has not been copied yet.
    pub(crate) cover: Option<String>,
    /// The length. Until encoding finishes, it is the length that the file states, or null.
    pub(crate) duration_ms: Option<u64>,
}

/// The current song.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Playing {
    #[serde(flatten)]
    pub(crate) song: SongSummary,
    /// The position in the song.
    pub(crate) position_ms: u64,
}

/// Why a song in the queue cannot play.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(
    test,
    derive(schemars::JsonSchema),
    schemars(rename = "UnavailableReason")
)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// The computer that has the file has left.
    SenderGone,
    /// The file cannot be read, or the library's computer that has it is offline.
    FileMissing,
    /// The leader cannot copy the encoded song from any computer.
    NoCopy,
    /// A reason that only a later release knows.
    #[serde(other)]
    #[cfg_attr(test, schemars(skip))]
    Other,
}

impl Reason {
    /// The reason in a few words.
    pub fn in_words(self) -> &'static str {
        match self {
            Reason::SenderGone => "sender gone",
            Reason::FileMissing => "computer off or file missing",
            Reason::NoCopy => "no copy",
            Reason::Other => "unknown reason",
        }
    }
}

/// The number of songs that cannot play, in total and by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub struct Unavailable {
    /// The total.
    pub(crate) songs: usize,
    /// Those whose computer has left.
    pub(crate) sender_gone: usize,
    /// Those whose file cannot be read.
    pub(crate) file_missing: usize,
    /// Those that the leader cannot copy from any computer.
    pub(crate) no_copy: usize,
}

impl Unavailable {
    /// Describes the counts, each with its remedy. Returns `None` if all songs are available.
    pub fn in_words(&self) -> Option<String> {
        let reasons = [
            (
                self.sender_gone,
                "whose sender is gone (start lanradio send there again)",
            ),
            (
                self.file_missing,
                "whose computer is offline or whose file is missing (check the computer with the music, and its disk)",
            ),
            (
                self.no_copy,
                "that no computer has a copy of (add the music again)",
            ),
        ];
        let reasons = reasons.iter().filter(|(count, _)| *count > 0);
        let reasons: Vec<_> = reasons
            .map(|(count, why)| format!("{count} {why}"))
            .collect();
        let songs = match self.songs {
            0 => return None,
            1 => "1 song is".into(),
            count => format!("{count} songs are"),
        };
        Some(format!("{songs} unavailable: {}", reasons.join(", ")))
    }
}

/// What a computer does for its station.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "NodeRole"))]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// It sends the stream.
    Leader,
    /// It can take over from the leader.
    Standby,
    /// It only listens.
    #[default]
    #[serde(other)]
    Listener,
}

impl Role {
    pub(crate) fn of(leads: bool, standby: bool) -> Role {
        match (leads, standby) {
            (true, _) => Role::Leader,
            (false, true) => Role::Standby,
            (false, false) => Role::Listener,
        }
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Role::Leader => "leader",
            Role::Standby => "standby",
            Role::Listener => "listener",
        }
    }
}

/// How a room gets its sound.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum Delivery {
    /// From the station's multicast group.
    Multicast,
    /// In packets addressed to this room alone.
    Unicast,
    /// A method that only a later release knows.
    #[serde(other)]
    #[cfg_attr(test, schemars(skip))]
    Other,
}

impl Delivery {
    /// The delivery to the node `id`, as far as `node` knows it. `None` for the leader.
    pub(crate) fn of(node: &Node, id: NodeId) -> Option<Delivery> {
        node.delivery_of(id).map(|delivery| match delivery {
            delivery::Delivery::Multicast => Delivery::Multicast,
            delivery::Delivery::Unicast => Delivery::Unicast,
        })
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Delivery::Multicast => "multicast",
            Delivery::Unicast => "unicast",
            Delivery::Other => "other",
        }
    }
}

/// One node of the station.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct NodeStatus {
    /// The node's id.
    pub(crate) id: String,
    /// Its name.
    pub(crate) name: String,
    /// Its UDP address and port.
    pub(crate) addr: String,
    /// Its role in the station.
    pub(crate) role: Role,
    /// Its position in the takeover order, from 0; null if it would not take over.
    pub(crate) rank: Option<usize>,
    /// How it gets its sound; null for the leader.
    pub(crate) delivery: Option<Delivery>,
    /// Its volume; null if it plays no sound, or has not reported yet.
    pub(crate) volume_percent: Option<u16>,
    /// Whether it is muted; null if it plays no sound, or has not reported yet.
    pub(crate) muted: Option<bool>,
    #[serde(flatten)]
    pub(crate) health: Health,
}

/// A node's latest report. The figures are null until there is one.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Health {
    #[serde(flatten)]
    pub(crate) counters: Counters,
    /// How much of the queue it has copied.
    pub(crate) replica_percent: Option<u8>,
    /// Its buffer.
    pub(crate) buffer_ms: Option<u32>,
    /// The shortest buffer with which it would have had no gap in the last ten minutes; null if it has not played in that time.
    pub(crate) needed_buffer_ms: Option<u32>,
    /// Whether it plays or records, rather than only sending.
    pub(crate) listens: Option<bool>,
    /// The variation in the arrival times of its packets.
    pub(crate) jitter_ms: Option<f64>,
    /// How late its sound leaves the sound device; null while nothing is playing.
    pub(crate) sync_us: Option<i32>,
    /// How much faster the station's clock runs than its sound device's; null while nothing is playing.
    pub(crate) drift_ppm: Option<f64>,
    /// The share of frames lost in the last ten seconds; null if it received nothing in that time.
    pub(crate) loss_percent: Option<f64>,
    /// The share of frames concealed in the last ten seconds; null if it received nothing in that time.
    pub(crate) concealed_percent: Option<f64>,
    /// Whether the room has gaps or no sound.
    pub(crate) suffers: Option<bool>,
    /// Whether there is no sound at all.
    pub(crate) silent: Option<bool>,
    /// The health in words.
    pub(crate) fares: Option<String>,
    /// The time since its last report.
    pub(crate) report_age_s: Option<f64>,
}

/// A node's counters since it started. The `stats` event has the same fields.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Counters {
    /// Frames received.
    pub(crate) received: Option<u64>,
    /// Frames that arrived too late to play.
    pub(crate) late: Option<u64>,
    /// Frames that never arrived.
    pub(crate) lost: Option<u64>,
    /// Frames that were lost in transit, but replaced in time.
    pub(crate) repaired: Option<u64>,
    /// The repaired frames, by source.
    pub(crate) repaired_by: Option<RepairedBy>,
    /// Frames that were concealed.
    pub(crate) concealed: Option<u64>,
    /// Packets that arrived twice.
    pub(crate) duplicate: Option<u64>,
    /// Packets that arrived out of order.
    pub(crate) reordered: Option<u64>,
    /// How often the sound device ran out of samples.
    pub(crate) underruns: Option<u64>,
    /// How often the sound was cut to bring the room back in step.
    pub(crate) cuts: Option<u64>,
    /// Packets that were rejected.
    pub(crate) rejected: Option<u64>,
    /// How often each number of frames was lost in a row. The keys are [`BURST_BUCKETS`].
    pub(crate) loss_bursts: Option<BTreeMap<String, u64>>,
    /// The most frames that were lost in a row.
    pub(crate) longest_burst: Option<u32>,
    /// The median time of a repair; null before the first one.
    pub(crate) repair_ms_p50: Option<f64>,
    /// The 99th percentile of that time; null before the first repair.
    pub(crate) repair_ms_p99: Option<f64>,
}

/// Repaired frames by their source.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct RepairedBy {
    /// From the node's own copy of the song.
    pub(crate) replica: u64,
    /// From a packet to this node alone.
    pub(crate) unicast: u64,
    /// From a packet to the group.
    pub(crate) multicast: u64,
}

impl Counters {
    pub(crate) fn of(report: &Report) -> Counters {
        let totals = &report.totals;
        let repair = report.repair;
        let bursts = BURST_BUCKETS
            .map(String::from)
            .into_iter()
            .zip(report.bursts.0);
        Counters {
            received: Some(totals.received),
            late: Some(totals.late),
            lost: Some(totals.lost),
            repaired: Some(totals.repaired()),
            repaired_by: Some(RepairedBy {
                replica: totals.repaired_by_replica,
                unicast: totals.repaired_by_unicast,
                multicast: totals.repaired_by_multicast,
            }),
            concealed: Some(totals.concealed),
            duplicate: Some(totals.duplicate),
            reordered: Some(totals.reordered),
            underruns: Some(totals.underruns),
            cuts: Some(report.cuts.into()),
            rejected: Some(totals.rejected),
            loss_bursts: Some(bursts.collect()),
            longest_burst: Some(report.longest_burst),
            repair_ms_p50: repair.map(|times| to_ms(times.p50_us)),
            repair_ms_p99: repair.map(|times| to_ms(times.p99_us)),
        }
    }
}

/// Converts microseconds to milliseconds, rounded to a hundredth.
pub(crate) fn to_ms(us: u32) -> f64 {
    (f64::from(us) / 10.0).round() / 100.0
}

/// A listener that is gone or silent. The `missing` and `returned` events have the same fields.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(
    test,
    derive(schemars::JsonSchema),
    schemars(rename = "MissingListener")
)]
#[serde(default)]
pub(crate) struct Missing {
    /// Its node id.
    node: String,
    /// Its name.
    pub(crate) name: String,
    /// Whether it is gone (`lost`) or has no sound (`silent`).
    reason: MissingReason,
    /// When that began, in UTC.
    since: String,
    /// How long it has lasted.
    for_s: u32,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
enum MissingReason {
    Silent,
    #[default]
    #[serde(other)]
    Lost,
}

impl Missing {
    pub(crate) fn of(absence: &Absence, clock: Clock) -> Missing {
        Missing {
            node: absence.node.to_string(),
            name: sanitize(&absence.name),
            reason: if absence.is_silent {
                MissingReason::Silent
            } else {
                MissingReason::Lost
            },
            since: clock.wall_before(absence.for_s).to_string(),
            for_s: absence.for_s,
        }
    }

    /// Describes the absence, with a remedy. The time comes from this computer's clock, because the leader's may not be set.
    pub(crate) fn in_words(&self) -> String {
        let name = sanitize(&self.name);
        let since = local_time(Clock::new().wall_before(self.for_s));
        match self.reason {
            MissingReason::Silent => {
                format!("{name} has been silent since {since}: run lanradio doctor there")
            }
            MissingReason::Lost => {
                format!("{name} has been missing since {since}: check its power and network")
            }
        }
    }
}

impl Unavailable {
    /// Counts the upcoming songs that cannot play.
    pub(crate) fn of(node: &Node) -> Unavailable {
        let counts = node.plan().queue().count_unavailable();
        Unavailable {
            songs: counts.total(),
            sender_gone: counts.sender_gone,
            file_missing: counts.file_missing,
            no_copy: counts.no_copy,
        }
    }
}
