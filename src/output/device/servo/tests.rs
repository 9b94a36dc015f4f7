//! Tests of the servo on a simulated device with its own clock.

use std::fmt::Write;

use super::*;
use crate::output::device::clock::DeviceClock;
use crate::output::device::clock::model::{Device, LATENCY_US, Noise, PERIOD, known};

/// The pinned table of playback errors.
const TABLE: &str = include_str!("../servo_table.txt");
const FRAME_US: f64 = 20_000.0;
/// How long before its play time a block is written.
const LEAD_US: f64 = LATENCY_US + PERIOD as f64 / 0.048 + 40_000.0;

/// A simulated listener: blocks that are due by the station clock, a ring buffer, and a device that reads from the ring.
struct Room {
    device: Device,
    clock: DeviceClock,
    servo: Servo,
    /// How much faster the station clock runs than the local clock.
    station_ppm: f64,
    due_us: f64,
    /// The number of whole frames written to the ring. `left_over` is the remaining fraction of a frame.
    written: u64,
    left_over: f64,
    /// Frames of silence that the device played because the ring was empty.
    missing: u64,
    most_queued: u64,
    moves: u32,
    cuts: u32,
    ppm: f64,
    fastest_change_ppm: f64,
}

impl Room {
    fn new(device: Device, known_ppm: Option<f64>, station_ppm: f64) -> Room {
        Room {
            clock: DeviceClock::new(48_000, known_ppm.map(known)).of_kind(device.kind()),
            servo: Servo::default(),
            station_ppm,
            // Some time after the device was opened.
            due_us: device.leaves_us + 700_000.0,
            device,
            written: 0,
            left_over: 0.0,
            missing: 0,
            most_queued: 0,
            moves: 0,
            cuts: 0,
            ppm: 0.0,
            fastest_change_ppm: 0.0,
        }
    }

    /// Handles the next block. Returns how late its first sample really leaves the device, in µs, or `None` if it is not played.
    fn block(&mut self) -> Option<f64> {
        let now_us = self.due_us - LEAD_US;
        while self.device.calls_us() <= now_us {
            let queued = self.written + self.missing - self.device.frames;
            self.most_queued = self.most_queued.max(queued);
            let lacking = PERIOD.saturating_sub(queued);
            if lacking > 0 && self.servo.is_playing() {
                self.servo.handle_missing();
            }
            self.missing += lacking;
            self.clock.handle_tick(&self.device.call());
        }
        let place = self.written + self.missing;
        let due_us = self.due_us;
        self.due_us += FRAME_US / (1.0 + self.station_ppm * 1e-6);
        let error_us = self.clock.leaves_us(place)? - due_us;
        if std::mem::replace(&mut self.moves, self.clock.moves()) != self.clock.moves() {
            self.servo.handle_move();
        }
        let slow_ppm = self.clock.slow_ppm() + self.station_ppm;
        let placement = self.servo.handle_block(error_us, slow_ppm);
        let Placement::Play { pad, trim, ppm, .. } = placement else {
            if placement == (Placement::Skip { fade_out: true }) {
                self.written += TAIL.as_millis() as u64 * 48;
            }
            self.cuts += 1;
            return None;
        };
        if (pad + trim).is_zero() {
            self.fastest_change_ppm = self.fastest_change_ppm.max((ppm - self.ppm).abs());
        } else {
            self.cuts += 1;
            self.written += (pad.as_secs_f64() * 48_000.0).round() as u64;
            self.written -= (trim.as_secs_f64() * 48_000.0).round() as u64;
        }
        self.ppm = ppm;
        let late_us =
            self.device.truth_us(self.written + self.missing) - self.left_over / 0.048 - due_us;
        let frames = 960.0 / (1.0 + ppm * 1e-6) + self.left_over;
        self.written += frames as u64;
        self.left_over = frames.fract();
        Some(late_us)
    }

    /// Runs for `seconds`, and returns the error of each played block in µs.
    fn run(&mut self, seconds: u64) -> Vec<f64> {
        (0..seconds * 50).filter_map(|_| self.block()).collect()
    }
}

fn rms(values: &[f64]) -> f64 {
    (values.iter().map(|value| value * value).sum::<f64>() / values.len() as f64).sqrt()
}

fn worst(values: &[f64]) -> f64 {
    values
        .iter()
        .fold(0.0, |worst, value| f64::max(worst, value.abs()))
}

#[test]
fn errors_of_5_ms_and_50_ppm_are_corrected_inaudibly_within_half_a_minute() {
    for seed in 0..10 {
        for (off_us, wrong_ppm) in [(5_000.0, 50.0), (-5_000.0, 50.0), (5_000.0, -50.0)] {
            // The device's rate is unknown, and is off by `wrong_ppm`.
            let device = Device::new(wrong_ppm, Noise::White(100.0), seed);
            let mut room = Room::new(device, None, 0.0);
            // Just after playback has begun, the schedule shifts by `off_us`.
            room.run(1);
            room.due_us += off_us;
            let (missing, cuts) = (room.missing, room.cuts);
            room.run(30);
            let after = room.run(60);
            assert!(
                worst(&after) <= 100.0,
                "{seed} {off_us} {wrong_ppm}: {} us",
                worst(&after)
            );
            assert_eq!((room.missing, room.cuts), (missing, cuts));
            assert!(room.fastest_change_ppm <= MAX_STEP_PPM + 1e-9);
        }
    }
}

#[test]
fn pulseaudio_is_within_half_a_millisecond_at_once_and_within_a_tenth_after_20_s() {
    for (seed, slow_ppm) in [(1, -100.0), (2, 0.0), (3, 60.0), (4, 100.0)] {
        let device = Device::new(slow_ppm, Noise::Readings(0.02, 4_000.0), seed);
        let mut room = Room::new(device, None, 0.0);
        room.run(1);
        let cuts = room.cuts;
        let [early_us, settled_us] = [19, 60].map(|s| worst(&room.run(s)));
        assert!(
            early_us < 500.0 && settled_us < 100.0 && room.cuts == cuts,
            "{slow_ppm} ppm: {early_us:.0} us, then {settled_us:.0} us"
        );
    }
}

#[test]
#[ignore = "slow"]
fn playback_errors_match_the_pinned_table() {
    let mut table = String::from(
        "How far what is heard is off, from 30 s to 10 min after the device was opened, in microseconds: root mean square and worst of\n\
         all, of 60 runs (devices 400 ppm fast, right, 400 ppm slow; the station's clock 200 ppm slow, right, fast).\n\n",
    );
    for (name, noise) in [
        ("0.1 ms of noise", Noise::White(100.0)),
        ("0.3 ms for seconds", Noise::Excursions(300.0)),
        ("2 ms for seconds", Noise::Excursions(2_000.0)),
        ("9 ms for seconds", Noise::Excursions(9_000.0)),
    ] {
        let mut all = Vec::new();
        for seed in 0..20 {
            for slow_ppm in [-400.0, 0.0, 400.0] {
                let device = Device::new(slow_ppm, noise, seed);
                let station_ppm = [-200.0, 0.0, 200.0][seed as usize % 3];
                let mut room = Room::new(device, Some(slow_ppm + 1.5), station_ppm);
                room.run(30);
                let (missing, cuts) = (room.missing, room.cuts);
                all.extend(room.run(570));
                assert_eq!((room.missing, room.cuts), (missing, cuts), "{name}");
            }
        }
        let (rms, worst) = (rms(&all), worst(&all));
        writeln!(table, "{name:<20} rms {rms:>6.1}   worst {worst:>6.1}").expect("a string");
        if matches!(noise, Noise::White(_)) {
            assert!(rms <= 30.0, "{name}: {rms} us");
        }
    }
    if std::env::var_os("LANRADIO_BLESS").is_some() {
        let path = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/src/output/device/servo_table.txt"
        );
        std::fs::write(path, &table).expect("a file");
        return;
    }
    assert_eq!(table, TABLE, "LANRADIO_BLESS=1 pins it anew");
}

#[test]
#[ignore = "slow"]
fn days_pass_without_a_sample_missing_or_too_many() {
    let days = std::env::var_os("LANRADIO_SOAK").map_or(2, |_| 30);
    for (slow_ppm, station_ppm) in [(420.0, -150.0)] {
        let device = Device::new(slow_ppm, Noise::Excursions(1_000.0), 5);
        let mut room = Room::new(device, None, station_ppm);
        room.run(30);
        let (missing, cuts) = (room.missing, room.cuts);
        room.most_queued = 0;
        for _ in 0..days {
            let day = room.run(86_400);
            assert_eq!(day.len(), 86_400 * 50);
            assert!(worst(&day[50 * 300..]) < 500.0, "{} us", worst(&day));
        }
        assert_eq!((room.missing, room.cuts), (missing, cuts));
        // The ring holds at most the lead minus the device's own latency, plus one block.
        assert!(room.most_queued < 48 * 120, "{}", room.most_queued);
    }
}

/// Plays for `seconds` on a card with a coarse position. Returns the earliest and latest offset of the sound after the first 20 s.
fn play_without_a_cut(noise: Noise, seed: u64, seconds: u64) -> (f64, f64) {
    let slow_ppm = (seed * 37 % 200) as f64 - 100.0;
    let mut room = Room::new(Device::new(slow_ppm, noise, seed), None, 30.0);
    room.run(1);
    let missing = room.missing;
    room.run(19);
    let late_us = room.run(seconds - 20).into_iter();
    assert_eq!((room.servo.cuts(), room.missing), (0, missing), "{noise:?}");
    late_us.fold((0.0, 0.0), |(earliest, latest), us| {
        (us.min(earliest), us.max(latest))
    })
}

#[test]
#[ignore = "slow"]
fn card_with_steps_of_up_to_20_ms_plays_a_day_without_a_cut() {
    for noise in [
        Noise::Steps(288),
        Noise::Steps(960),
        Noise::UnevenSteps(960),
    ] {
        play_without_a_cut(noise, 1, 86_400);
    }
}

/// Steps that nearly divide the period are the hardest: the callbacks then seem to drift, and jump back.
#[test]
#[ignore = "slow"]
fn cards_with_any_steps_have_no_cut_and_up_to_10_ms_are_within_a_millisecond_of_each_other() {
    let (mut earliest_us, mut latest_us) = (0.0, 0.0);
    for step in 1..=960 {
        for noise in [Noise::Steps(step), Noise::UnevenSteps(step)] {
            let (early_us, late_us) = play_without_a_cut(noise, step, 120);
            if step <= 480 {
                earliest_us = f64::min(earliest_us, early_us);
                latest_us = f64::max(latest_us, late_us);
                assert!(
                    latest_us - earliest_us < 1_000.0,
                    "{noise:?}: {earliest_us} to {latest_us} us"
                );
            }
        }
    }
}

#[test]
fn stalled_device_costs_one_cut_and_is_in_step_again() {
    for us in [45_000.0, 200_000.0, 2e6] {
        let device = Device::new(50.0, Noise::White(50.0), 7);
        let mut room = Room::new(device, Some(50.0), 20.0);
        room.run(120);
        room.device.stand_still(us);
        if us > 1e6 {
            // The whole machine stalled, not only the device.
            room.due_us += us;
        }
        room.run(3);
        let cuts = room.cuts;
        let after = room.run(20);
        assert!(worst(&after) < 300.0, "{us}: {} us", worst(&after));
        assert_eq!(room.cuts, cuts, "{us}");
    }
}

#[test]
fn late_blocks_are_skipped_and_the_first_block_is_placed_exactly() {
    let mut servo = Servo::default();
    let skip = |fade_out| Placement::Skip { fade_out };
    let placed = |ms: u64, fade_out, ppm| Placement::Play {
        pad: Duration::from_millis(ms),
        trim: Duration::ZERO,
        fade_out,
        fade_in: true,
        ppm,
    };
    assert_eq!(servo.handle_block(15_000.0, 7.0), skip(false));
    assert_eq!(servo.error_us(), None);
    assert_eq!(servo.handle_block(-5_000.0, 7.0), placed(5, false, 7.0));
    assert!(servo.is_playing() && servo.error_us() == Some(0.0));
    // Errors of up to 30 ms are corrected by changing the rate slowly.
    for (n, error_us) in [30_000.0, 29_000.0, 28_000.0].into_iter().enumerate() {
        let Placement::Play { pad, ppm, .. } = servo.handle_block(error_us, 7.0) else {
            panic!("{error_us}");
        };
        assert_eq!((pad, ppm), (Duration::ZERO, 9.0 + 2.0 * n as f64));
    }
    assert!(servo.error_us().is_some_and(|us| us > 1_000.0));
    assert_eq!(servo.handle_block(30_001.0, 7.0), skip(true));
    assert_eq!(servo.handle_block(14_001.0, 7.0), skip(false));
    assert_eq!(servo.handle_block(-10_000.0, 7.0), placed(10, false, 7.0));
    // The timeline moves: from now on everything is heard later.
    assert_eq!(servo.handle_block(-31_000.0, 7.0), placed(31, true, 7.0));
    servo.handle_missing();
    assert!(!servo.is_playing());
    assert_eq!(servo.handle_block(-1_000.0, 7.0), placed(1, false, 7.0));
    servo.handle_pause();
    assert_eq!(servo.error_us(), None);
}
