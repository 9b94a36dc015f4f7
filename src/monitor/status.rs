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
    pub(crate) station: String,
    /// The leader's name.
    pub(crate) name: String,
    pub(crate) term: TermStatus,
    /// The leader's id.
    pub(crate) leader: String,
    pub(crate) quorum: u16,
    pub(crate) buffer_ms: u64,
    pub(crate) playing: Option<Playing>,
    pub(crate) paused: bool,
    pub(crate) live: bool,
    pub(crate) announcements: usize,
    /// The upcoming songs, up to the request's limit. The server appends them piece by piece.
    #[serde(skip_serializing)]
    #[cfg_attr(test, schemars(!skip_serializing))]
    pub(crate) queue: Vec<SongSummary>,
    /// The number of upcoming songs, whatever the limit.
    pub(crate) waiting: Option<usize>,
    pub(crate) unavailable: Unavailable,
    pub(crate) nodes: Vec<NodeStatus>,
    pub(crate) missing: Vec<Missing>,
}

/// The leader's term.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct TermStatus {
    pub(crate) counter: u32,
    pub(crate) leader: String,
}

/// A song's tags and length.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct SongSummary {
    pub(crate) title: String,
    pub(crate) artist: String,
    pub(crate) album: Option<String>,
    pub(crate) cover: Option<String>,
    pub(crate) duration_ms: Option<u64>,
}

/// The current song.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Playing {
    #[serde(flatten)]
    pub(crate) song: SongSummary,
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
    /// That computer cannot read the file.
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
            Reason::FileMissing => "file missing",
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
    pub(crate) songs: usize,
    pub(crate) sender_gone: usize,
    pub(crate) file_missing: usize,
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
                "whose file is missing (check the sender's disk or folder)",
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
    /// The delivery to the node `id`, as far as `node` knows it. `None` for the leader, and for older releases, which do not report it.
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
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) addr: String,
    pub(crate) role: Role,
    /// Its position in the takeover order.
    pub(crate) rank: Option<usize>,
    pub(crate) delivery: Option<Delivery>,
    pub(crate) volume_percent: Option<u16>,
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
    pub(crate) replica_percent: Option<u8>,
    pub(crate) buffer_ms: Option<u32>,
    pub(crate) listens: Option<bool>,
    pub(crate) jitter_ms: Option<f64>,
    pub(crate) sync_us: Option<i32>,
    pub(crate) drift_ppm: Option<f64>,
    pub(crate) loss_percent: Option<f64>,
    pub(crate) concealed_percent: Option<f64>,
    pub(crate) suffers: Option<bool>,
    pub(crate) silent: Option<bool>,
    /// The health in words.
    pub(crate) fares: Option<String>,
    pub(crate) report_age_s: Option<f64>,
}

/// A node's counters since it started. The `stats` event has the same fields.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct Counters {
    pub(crate) received: Option<u64>,
    pub(crate) late: Option<u64>,
    pub(crate) lost: Option<u64>,
    pub(crate) repaired: Option<u64>,
    pub(crate) repaired_by: Option<RepairedBy>,
    pub(crate) concealed: Option<u64>,
    pub(crate) duplicate: Option<u64>,
    pub(crate) reordered: Option<u64>,
    pub(crate) underruns: Option<u64>,
    pub(crate) cuts: Option<u64>,
    pub(crate) rejected: Option<u64>,
    /// A histogram over [`BURST_BUCKETS`].
    pub(crate) loss_bursts: Option<BTreeMap<String, u64>>,
    pub(crate) longest_burst: Option<u32>,
    pub(crate) repair_ms_p50: Option<f64>,
    pub(crate) repair_ms_p99: Option<f64>,
}

/// Repaired frames by their source.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(default)]
pub(crate) struct RepairedBy {
    pub(crate) replica: u64,
    pub(crate) unicast: u64,
    pub(crate) multicast: u64,
}

impl Counters {
    pub(crate) fn of(report: &Report, cuts: u64) -> Counters {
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
            cuts: Some(cuts),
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
    node: String,
    pub(super) name: String,
    reason: MissingReason,
    since: String,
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
