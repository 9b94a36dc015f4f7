//! Tests of output latency: frames that are released early, or played at an offset from other rooms.

use std::time::Duration;

use super::harness::*;
use crate::playout::player::{BufferChoice, Config, LEAST_WAIT, Lag};
use lanradio_wire::FrameIndex;
use lanradio_wire::time::{ClockMap, Instant};

const LEAD: Duration = Duration::from_millis(200);

/// Three times in ms: from when frame 40 is due until it is decided and until it is heard, and how far playback is behind.
fn times_ms(config: Config) -> (u64, u64, u64) {
    let mut listener = Listener::with(config);
    for n in 0..40 {
        listener.on_time(packet(n));
    }
    let player = &listener.player;
    let index = FrameIndex(40);
    let after = |at: Option<Instant>| at.unwrap().since(due(40)).as_millis() as u64;
    (
        after(player.play_time(index)),
        after(player.sounds_at(index)),
        player.offset_us() as u64 / 1_000,
    )
}

#[test]
fn frame_is_decided_early_by_the_output_latency_and_heard_on_time() {
    let buffer_ms = BUFFER.as_millis() as u64;
    for (lead_ms, delay_ms, expected) in [
        (0, 0, (buffer_ms, buffer_ms, 0)),
        (150, 0, (buffer_ms - 150, buffer_ms, 0)),
        (150, 30, (buffer_ms - 120, buffer_ms + 30, 0)),
        (0, -30, (buffer_ms - 30, buffer_ms - 30, 0)),
        // At least 40 ms must remain for the network. Otherwise playback moves later.
        (buffer_ms - 40, 0, (40, buffer_ms, 0)),
        (buffer_ms - 39, 0, (40, buffer_ms + 1, 1)),
        // A negative delay that would play the frame before it arrives.
        (0, -10_000, (40, 40, 10_040 - buffer_ms)),
    ] {
        let config = Config {
            output_latency: Duration::from_millis(lead_ms),
            delay_us: delay_ms * 1_000,
            ..config()
        };
        assert_eq!(times_ms(config), expected, "{lead_ms}, {delay_ms}");
    }
}

#[test]
fn output_latency_is_added_to_an_adaptive_buffer() {
    let buffer = BufferChoice::Auto {
        min: Duration::from_millis(60),
        max: Duration::from_secs(2),
    };
    let config = Config {
        buffer,
        output_latency: LEAD,
        ..config()
    };
    let (decided_ms, heard_ms, behind_ms) = times_ms(config);
    assert_eq!((heard_ms - decided_ms, behind_ms), (200, 200));
    assert!(decided_ms >= LEAST_WAIT.as_millis() as u64);
}

#[test]
fn buffer_is_measured_on_the_station_clock() {
    let mut listener = Listener::new();
    for n in 0..40 {
        listener.on_time(packet(n));
    }
    // The station's clock now runs 1,000 ppm faster, without a jump in its reading.
    let shown_us = (40 * 20_000) as f64;
    listener
        .player
        .handle_clock(Some(ClockMap::new(due(40), shown_us, 1_000.0)));
    let heard = listener.player.sounds_at(FrameIndex(40)).unwrap();
    let buffer_us = BUFFER.as_micros() as u64;
    let expected_us = buffer_us - buffer_us / 1_001;
    let off_us = heard.since(due(40)).as_micros() as i64 - expected_us as i64;
    assert!(off_us.abs() <= 1, "{off_us}");
    assert_eq!(listener.player.station_ppm(), 1_000.0);
}

#[test]
fn offset_is_all_lateness_but_the_chosen_delay_and_the_suggested_buffer_removes_it() {
    let ms = Duration::from_millis;
    let measure = |buffer, latency_ms, delay_ms: i64, station_ms: u64| {
        let mut listener = Listener::with(Config {
            buffer,
            output_latency: ms(latency_ms),
            delay_us: delay_ms * 1_000,
            ..config()
        });
        let mut beat = beat(0);
        beat.buffer_ms = station_ms.try_into().unwrap();
        listener.hears(&beat);
        (listener.player.offset_us() / 1_000, listener.player.lag())
    };
    let station = BufferChoice::Station;
    let auto = BufferChoice::Auto {
        min: ms(60),
        max: ms(2_000),
    };
    for (buffer, latency_ms, delay_ms, offset_ms, lag) in [
        (station, 160, 30, 0, None),
        (station, 160, -300, 0, None),
        (station, 160, -320, 20, Some((Lag::Device, 520))),
        (station, 0, -600, 140, Some((Lag::Device, 640))),
        (station, 520, 0, 60, Some((Lag::Device, 560))),
        (
            BufferChoice::Fixed(ms(300)),
            160,
            0,
            -200,
            Some((Lag::OwnBuffer, 300)),
        ),
        (
            BufferChoice::Fixed(ms(100)),
            160,
            0,
            -300,
            Some((Lag::OwnBuffer, 250)),
        ),
        (
            BufferChoice::Fixed(ms(800)),
            160,
            30,
            300,
            Some((Lag::OwnBuffer, 800)),
        ),
        (auto, 160, 0, 160, Some((Lag::OwnBuffer, 660))),
    ] {
        let expected = (offset_ms, lag.map(|(lag, needed_ms)| (lag, ms(needed_ms))));
        assert_eq!(measure(buffer, latency_ms, delay_ms, 500), expected);
        if let Some((_, needed_ms)) = lag {
            assert_eq!(measure(station, latency_ms, delay_ms, needed_ms), (0, None));
        }
    }
}

/// A listener of a station with this buffer, whose device needs at least `least_ms` and takes up to 200 ms if it may.
fn on_device(buffer: BufferChoice, delay_ms: i64, station_ms: u64, least_ms: u64) -> Listener {
    let ms = Duration::from_millis;
    let mut listener = Listener::with(Config {
        buffer,
        delay_us: delay_ms * 1_000,
        ..config()
    });
    let mut beat = beat(0);
    beat.buffer_ms = station_ms.try_into().unwrap();
    listener.hears(&beat);
    let budget = listener.player.device_budget();
    let latency = budget.map_or(LEAD, |budget| budget.min(LEAD));
    listener
        .player
        .handle_output_latency(latency.max(ms(least_ms)));
    listener
}

#[test]
fn length_of_an_adaptive_buffer_does_not_change_the_budget_of_the_device() {
    let ms = Duration::from_millis;
    for length_ms in [40, 60, 70, 79, 80, 200] {
        let auto = BufferChoice::Auto {
            min: ms(length_ms),
            max: ms(length_ms),
        };
        let player = on_device(auto, 0, 80, 0).player;
        assert_eq!(player.buffer(), ms(length_ms));
        assert_eq!(player.device_budget(), Some(ms(40)));
    }
}

#[test]
fn delay_never_rises_as_the_buffer_falls() {
    let ms = Duration::from_millis;
    let auto = BufferChoice::Auto {
        min: ms(60),
        max: ms(2_000),
    };
    for least_ms in [0, 30, 70, 300] {
        for delay_ms in [-60, -20, 0, 30] {
            let heard = |buffer, station_ms| {
                let player = on_device(buffer, delay_ms, station_ms, least_ms).player;
                player.wait() + player.config.output_latency
            };
            let station = (20..600).map(|n| heard(BufferChoice::Station, n));
            let own = (20..600).map(|n| heard(BufferChoice::Fixed(ms(n)), 500));
            let adaptive = (20..600).map(|n| heard(auto, n));
            assert!(
                station.is_sorted() && own.is_sorted() && adaptive.is_sorted(),
                "{least_ms}, {delay_ms}"
            );
        }
    }
    let adaptive = on_device(auto, 0, 80, 0).player;
    assert_eq!(adaptive.config.output_latency, ms(40));
}

#[test]
fn short_buffer_is_obeyed_and_shared_between_the_network_and_the_device() {
    let ms = Duration::from_millis;
    for (station_ms, wait_ms, budget_ms) in [
        (20, 5, 15),
        (40, 10, 30),
        (60, 20, 40),
        (80, 40, 40),
        (100, 40, 60),
    ] {
        let player = on_device(BufferChoice::Station, 0, station_ms, 0).player;
        assert_eq!(
            (player.wait(), player.device_budget()),
            (ms(wait_ms), Some(ms(budget_ms)))
        );
        assert_eq!((player.offset_us(), player.lag()), (0, None));
    }
}

#[test]
fn room_that_cannot_meet_a_short_buffer_plays_late_and_names_one_that_works() {
    for (station_ms, delay_ms, least_ms, offset_ms, needed_ms) in [
        (20, 0, 30, 15, 80),
        (20, -10, 0, 10, 90),
        (80, -20, 0, 20, 100),
    ] {
        let player = on_device(BufferChoice::Station, delay_ms, station_ms, least_ms).player;
        assert_eq!(player.offset_us(), offset_ms * 1_000);
        let needed = Duration::from_millis(needed_ms);
        assert_eq!(player.lag(), Some((Lag::Device, needed)));
        let player = on_device(BufferChoice::Station, delay_ms, needed_ms, least_ms).player;
        assert_eq!(player.lag(), None);
    }
}

#[test]
fn frames_wait_for_a_device_that_is_opening_and_keep_their_times() {
    let mut listener = Listener::new();
    listener.hears(&beat(0));
    listener.on_time(packet(0).marker());
    for n in 1..4 {
        listener.on_time(packet(n));
    }
    listener.run_until(due(4));
    assert_eq!(listener.stretches(), []);
    listener.player.handle_output_latency(BUFFER - LEAST_WAIT);
    listener.player.handle_timeout(due(4));
    listener.drain();
    assert_eq!(listener.stretches(), [(0, 3, true)]);
    assert_eq!(listener.player.sounds_at(FrameIndex(0)), Some(play(0)));
}
