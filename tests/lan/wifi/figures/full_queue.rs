//! The offset between two rooms while a download fills the queue of one room's link. That delays clock probes in only one direction.

use std::thread::sleep;
use std::time::Duration;

use testkit::figure::{Figure, Goal, Topic};
use testkit::{Lan, binary, music, now_ns, on};

use crate::wifi::snapcast::Snapcast;
use crate::wifi::timed_sound::TimedSound;

const LINK_KBIT_S: usize = 2_000;
/// The link's queue is longer than what the download keeps in it, so no packet is lost.
const QUEUE: Duration = Duration::from_millis(400);
const QUEUED_MS: usize = 170;
/// Both programs play for this long before the download, to synchronise their clocks.
const SETTLING: Duration = Duration::from_secs(10);
/// Longer than either program needs to replace the clock samples from before the download.
const DOWNLOAD: Duration = Duration::from_secs(120);
/// lanradio repeats a short song, so that it has nothing left to copy during the download.
const LOOPED_SONG_S: f64 = 20.0;
/// Snapcast plays its song once.
const SNAPCAST_SONG_S: f64 = 160.0;
const MAX_OFFSET_MS: f64 = 10.0;
const SECOND_NS: i64 = 1_000_000_000;
/// The offset of a moment is the median over this many seconds, so that a stall of the machine does not count.
const MEDIAN_OF: usize = 5;

#[test]
#[ignore = "measured by make figures"]
fn offset_between_rooms_during_a_download() {
    let lan = Lan::new(4);
    let [sender, near, far, server] = &lan.hosts[..] else {
        unreachable!()
    };
    let [looped, long] =
        [LOOPED_SONG_S, SNAPCAST_SONG_S].map(|seconds| music::piece(48_000, 2, seconds));
    looped.save(&lan.wav("song"), &[]);
    let ours = [near, far].map(|host| {
        let mut listen = on(host, binary());
        listen.args(["listen", "--quiet", "--output", "-"]);
        TimedSound::record(listen)
    });
    let send = lan.start(0, "sender", &["send", "--loop", &lan.path("song.wav")]);
    send.wait_event_that("safe", |safe| safe["nodes"] == ours.len());
    let snapcast = Snapcast::start(&lan, &long, sender, &lan.hosts[1..3]);
    far.limit_downlink(LINK_KBIT_S, QUEUE);
    sleep(SETTLING);

    let began_ns = now_ns();
    far.download(server, LINK_KBIT_S * QUEUED_MS / 8, DOWNLOAD);
    // The last offset needs the sound that follows it.
    sleep(Duration::from_secs(1));
    let during = |rooms| largest_offset_ms(rooms, began_ns, DOWNLOAD.as_secs() as usize);
    let before = |rooms| largest_offset_ms(rooms, began_ns - 6 * SECOND_NS, MEDIAN_OF);
    Figure {
        topic: Topic::Wifi,
        what: "Largest offset between two rooms while a download fills the queue of one".into(),
        unit: "ms",
        values: vec![during(&ours[..])],
        compared_with: vec![
            ("Snapcast".into(), during(&snapcast.rooms)),
            ("lanradio before the download".into(), before(&ours[..])),
            ("Snapcast before the download".into(), before(&snapcast.rooms)),
        ],
        goal: Some(Goal::AtMost(MAX_OFFSET_MS)),
        method: format!(
            "One room's downlink is a token bucket of 2 Mbit/s that ignores DSCP marks. A download adds {QUEUED_MS} ms to its queue for \
             {} s. Both rooms run lanradio and Snapcast with a buffer of 500 ms, and write their sound to pipes. Once a second, the times \
             at which the rooms wrote the same samples are compared. The figure is the largest median of {MEDIAN_OF} such offsets in a \
             row. The hosts' clocks do not drift.",
            DOWNLOAD.as_secs()
        ),
    }
    .record();
}

/// The largest offset between two rooms in the `seconds` from `from_ns` on. Panics if they did not play the same
/// sound for several seconds.
fn largest_offset_ms(rooms: &[TimedSound], from_ns: i64, seconds: usize) -> f64 {
    let offset = |second: usize| rooms[0].lead_ms(&rooms[1], from_ns + second as i64 * SECOND_NS);
    let offsets: Vec<_> = (0..seconds).map(offset).collect();
    println!("offsets in ms: {offsets:.1?}");
    let median = |window: &[Option<f64>]| {
        // A missing offset sorts last.
        let mut sizes: Vec<_> = window
            .iter()
            .map(|ms| ms.map_or(f64::INFINITY, f64::abs))
            .collect();
        sizes.sort_by(f64::total_cmp);
        let median = sizes[MEDIAN_OF / 2];
        assert!(median.is_finite(), "a room did not play");
        median
    };
    offsets.windows(MEDIAN_OF).map(median).fold(0.0, f64::max)
}
