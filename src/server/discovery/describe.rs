//! The `lanradio sdp` command, which queries the leader and writes the station's session description.

use std::net::IpAddr;
use std::time::Duration;

use crate::base::console::{Console, title_of};
use crate::base::error::AppError;
use crate::network::client::find::find_leader;
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use lanradio_sys::sockets::Join;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::control::Heartbeat;
use lanradio_wire::sdp::Description;

/// How long a station has to answer.
const DESCRIBE_TIMEOUT: Duration = Duration::from_millis(300);

/// The low bits of a version, which hold twice a frame index.
const FRAME_BITS: u32 = 41;
/// The largest term counter in a version, so that players can store the version in 63 bits.
const MAX_COUNTER: u32 = (1 << (63 - FRAME_BITS)) - 1;

/// Returns the description of the station, or of the group if no station answers.
///
/// # Errors
/// If the interface or the sockets cannot be used.
pub fn of(
    config: &NetworkConfig,
    target: &Target,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let mut transport = Transport::begin(config, target, Join::CONTROL, console)?;
    let answer = find_leader(&mut transport, DESCRIBE_TIMEOUT, console);
    let version = answer.as_ref().map_or(1, |(beat, _)| version_of(beat));
    let description = match &answer {
        Some((beat, from)) => Description {
            origin: u64::from(beat.station.0),
            address: from.ip(),
            group: transport.group,
            ttl: u32::from(config.ttl),
            name: name_of(beat),
        },
        None => Description {
            origin: 0,
            address: source_of(&transport),
            group: transport.group,
            ttl: u32::from(config.ttl),
            name: "lanradio".into(),
        },
    };
    Ok(description.edition(version).to_string())
}

fn name_of(beat: &Heartbeat) -> String {
    let playing = beat.tracks[0]
        .as_ref()
        .map(|track| title_of(&track.title, &track.artist));
    let name = playing.filter(|title| !title.is_empty()).map_or_else(
        || beat.name.clone(),
        |title| format!("{}: {title}", beat.name),
    );
    sanitize(&name)
}

/// The description's version. It increases whenever the leader or the playing track changes, and is constant otherwise.
fn version_of(beat: &Heartbeat) -> u64 {
    // While nothing plays, the next frame is constant. It may become a track's first frame, so the low bit tells the two cases apart.
    let since = match &beat.tracks[0] {
        Some(track) => track.first.0 * 2 + 1,
        None => beat.next.0 * 2,
    };
    debug_assert!(since < 1 << FRAME_BITS);
    u64::from(beat.term.counter.min(MAX_COUNTER)) << FRAME_BITS | since
}

fn source_of(transport: &Transport) -> IpAddr {
    transport.system.sockets.local_addr().ip()
}

#[cfg(test)]
mod tests {
    use super::*;
    use lanradio_wire::control::State;
    use lanradio_wire::control::TrackInfo;
    use lanradio_wire::election::Succession;
    use lanradio_wire::{FrameIndex, NodeId, PlanDigest, StationId, Term};

    /// A leader's heartbeat before frame `next`. `first` is the first frame of the current track, if one is playing.
    fn beat(counter: u32, next: u64, first: Option<u64>) -> Heartbeat {
        let track = first.map(|first| TrackInfo {
            first: FrameIndex(first),
            frames: None,
            title: "a song".into(),
            artist: String::new(),
        });
        Heartbeat {
            station: StationId(9),
            term: Term {
                counter,
                leader: NodeId(7),
            },
            number: next,
            sent_at_us: 0,
            young: false,
            state: State::Playing,
            next: FrameIndex(next),
            buffer_ms: 500,
            plan: PlanDigest(0),
            run: None,
            tracks: [track, None],
            name: "kitchen".into(),
            succession: Succession::default(),
            cut: Default::default(),
        }
    }

    #[test]
    fn version_rises_only_when_the_track_or_the_term_changes() {
        let station = [
            (beat(1, 0, None), true),
            (beat(1, 0, Some(0)), true),
            (beat(1, 99, Some(0)), false),
            (beat(1, 100, None), true),
            (beat(1, 100, Some(100)), true),
            (beat(1, 250, Some(200)), true),
            (beat(2, 251, Some(200)), true),
            (beat(2, 300, Some(200)), false),
            (beat(u32::MAX, 1 << 38, Some(1 << 38)), true),
        ];
        for pair in station.array_windows() {
            let [before, after] = pair.each_ref().map(|(beat, _)| version_of(beat));
            assert_eq!(after > before, pair[1].1, "{:?}", pair[1].0);
            assert!(after >= before && after < 1 << 63);
        }
    }
}
