//! The return of rooms whose temporary station has gone off air.
//!
//! Such a room stays silent while the main station continues with what it had, and joins it when new music starts there. Every node sees
//! the main station go on air, but only its leader sees a song that was added later. They all amend the same fields to the same version, so
//! they need no turns, and an amendment loses to any later move.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::features::site::report::now_playing::NowPlaying;
use lanradio_core::site::{Occasion, Site, View, temporary_stations};
use lanradio_core::station::Node;
use lanradio_core::station::directory::Directory;
use lanradio_core::station::queue::EntryId;
use lanradio_wire::StationId;
use lanradio_wire::site::Playback;
use lanradio_wire::time::Instant;

/// A station that this node has not seen on air has this long to start, or to resume after a power cut.
const STARTS_WITHIN: Duration = Duration::from_secs(30);

/// The temporary stations that have a running room, by name.
#[derive(Default)]
pub(super) struct EndedStations(BTreeMap<String, Stage>);

/// What this node knows of the main station.
pub(super) struct MainStation<'a> {
    pub(super) directory: &'a Directory,
    /// This node, if it is the leader.
    pub(super) leader: Option<&'a Node>,
}

enum Stage {
    Starting { until: Instant },
    OnAir,
    Ended(OldMusic),
}

/// What the main station had when a temporary one ended.
struct OldMusic {
    /// `None` if it had no music.
    station: Option<StationId>,
    /// Its songs; `None` unless this node leads it.
    songs: Option<BTreeSet<EntryId>>,
}

impl EndedStations {
    /// Moves the rooms that are due. `has_rule` says whether the timetable names a station. Call it once a second.
    pub(super) fn handle_tick(
        &mut self,
        site: &mut Site,
        main: &MainStation<'_>,
        has_rule: impl Fn(&str) -> bool,
        now: Instant,
    ) {
        let mut stages = std::mem::take(&mut self.0);
        let names = temporary_stations(site.document()).map(|(name, _)| name.to_owned());
        let names = Vec::from_iter(names.filter(|name| !has_rule(name)));
        if names.is_empty() {
            return;
        }
        let view = site.view();
        for name in names {
            if view.rooms_on(&name).next().is_none() {
                continue;
            }
            let until = now + STARTS_WITHIN;
            let stage = match stages.remove(&name).unwrap_or(Stage::Starting { until }) {
                _ if is_on_air(&name, &view, main.directory) => Stage::OnAir,
                Stage::Starting { until } if now < until => Stage::Starting { until },
                Stage::Starting { .. } | Stage::OnAir => Stage::Ended(OldMusic::of(main)),
                Stage::Ended(old) if old.is_followed_by_new(main) => {
                    site.end_overrides(Occasion::MainFollows(&name));
                    continue;
                }
                Stage::Ended(old) => Stage::Ended(old.with_leader(main.leader)),
            };
            self.0.insert(name, stage);
        }
    }
}

impl MainStation<'_> {
    /// Its id, if it has music. An announcement alone is no music.
    fn with_music(&self) -> Option<StationId> {
        let listed = self.directory.get_by_name("")?;
        NowPlaying::of(None, listed).map(|_| listed.listing().station)
    }

    /// The current song, unless a guest has wished for it.
    fn chosen_song(&self) -> Option<EntryId> {
        let leader = self.leader?;
        let song = leader.song(leader.current_song()?.0.song()?)?;
        song.intent.wisher.is_none().then_some(song.id)
    }
}

impl OldMusic {
    fn of(main: &MainStation<'_>) -> OldMusic {
        let old = OldMusic {
            station: main.with_music(),
            songs: None,
        };
        old.with_leader(main.leader)
    }

    /// Records the songs once this node leads, and forgets them when it no longer does.
    fn with_leader(self, leader: Option<&Node>) -> OldMusic {
        let songs = leader.map(|node| self.songs.unwrap_or_else(|| songs_of(node)));
        OldMusic { songs, ..self }
    }

    fn is_followed_by_new(&self, main: &MainStation<'_>) -> bool {
        let has_started = main.with_music().is_some_and(|id| self.station != Some(id));
        let song = self.songs.as_ref().zip(main.chosen_song());
        has_started || song.is_some_and(|(old, song)| !old.contains(&song))
    }
}

fn is_on_air(station: &str, view: &View, directory: &Directory) -> bool {
    let known = view.station(station);
    known.is_some_and(|known| known.playback != Playback::Waiting)
        || directory.listing_of(station).is_some()
}

fn songs_of(node: &Node) -> BTreeSet<EntryId> {
    let queue = node.plan().queue();
    let songs = queue.entries().chain(queue.fallback_entries());
    songs.map(|song| song.id).collect()
}
