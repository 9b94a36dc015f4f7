//! Tests of the replication of sounds, in virtual time.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use proptest::prelude::*;

use super::*;
use crate::table::{Sound, Timetable};
use lanradio_wire::NodeId;
use lanradio_wire::time::Instant;

fn at(seconds: u64) -> Instant {
    Instant::from_micros(1_000_000 * (100 + seconds))
}

fn recording(number: u8) -> Recording {
    Recording::new([number; 16], &[vec![number; 300], vec![1, 2, 3]]).unwrap()
}

fn listed(name: &str, number: u8) -> Sound {
    recording(number).listed_as(name.into())
}

fn peer(number: u64, digest: u64) -> Peer {
    Peer {
        process: NodeId(number),
        addr: SocketAddr::from(([127, 0, 0, 1], 7_000 + number as u16)),
        digest,
    }
}

/// A node that is not resident, and holds some of the listed sounds.
fn holding(sounds: &[Sound], numbers: &[u8]) -> Copies {
    let mut copies = Copies::new(false, 0);
    copies.handle_listed(sounds, at(0));
    for number in numbers {
        copies.handle_recording(&recording(*number), at(0));
    }
    copies
}

#[derive(Default)]
struct Files {
    stored: BTreeMap<String, Recording>,
    is_full: bool,
    jobs: usize,
}

impl Files {
    fn run(&mut self, job: DiskJob, copies: &mut Copies, now: Instant) {
        self.jobs += 1;
        match job {
            DiskJob::Read => {
                return copies.handle_read(self.stored.clone().into_iter().collect(), now);
            }
            DiskJob::Write(..) if self.is_full => return copies.handle_written(false, now),
            DiskJob::Write(name, recording) => self.stored.insert(name, recording),
            DiskJob::Remove(name) => self.stored.remove(&name),
        };
        copies.handle_written(true, now);
    }
}

/// Carries out every output that is due, with `others` as nodes 0, 1 and so on. Returns the nodes that were asked for a sound.
fn run(copies: &mut Copies, files: &mut Files, others: &[&Copies], now: Instant) -> Vec<u64> {
    let peers = (0..).zip(others).map(|(n, other)| peer(n, other.digest()));
    copies.handle_peers(peers, now);
    let mut asked = Vec::new();
    while let Some(output) = copies.poll_output(now) {
        match output {
            Output::Disk(job) => files.run(job, copies, now),
            Output::Fetch(peer, sound) => {
                asked.push(peer.process.0);
                let file = others[peer.process.0 as usize]
                    .by_id(sound.id)
                    .map(Recording::to_file);
                copies.handle_fetched(file.as_deref().ok_or(FetchFailure::NotHeld), now);
            }
        }
    }
    asked
}

#[test]
fn without_sounds_there_is_no_deadline_and_no_disk_work() {
    let mut copies = Copies::new(true, 0);
    let mut files = Files::default();
    files.stored.insert("a".into(), recording(1));
    copies.handle_listed(&[], at(0));
    run(&mut copies, &mut files, &[], at(100_000));
    assert_eq!((files.jobs, copies.poll_timeout()), (0, None));
    assert_eq!(copies.digest(), 0);
}

#[test]
fn a_node_with_everything_is_preferred_and_the_load_is_spread() {
    let sounds = [listed("a", 1), listed("b", 2)];
    let (some, all) = (holding(&sounds, &[1]), holding(&sounds, &[1, 2]));
    let mut counts = [0; 3];
    for seed in 0..20 {
        let mut copies = Copies::new(true, seed);
        let mut files = Files::default();
        copies.handle_listed(&sounds, at(0));
        for asked in run(&mut copies, &mut files, &[&some, &all, &all], at(0)) {
            counts[asked as usize] += 1;
        }
        assert_eq!((copies.digest(), files.stored.len()), (all.digest(), 2));
        assert_eq!(copies.poll_timeout(), None);
    }
    assert!(
        counts[0] == 0 && counts[1] > 5 && counts[2] > 5,
        "{counts:?}"
    );
}

#[test]
fn node_with_some_sounds_serves_them_and_is_asked_again_only_when_it_has_more() {
    let sounds = [listed("a", 1), listed("b", 2), listed("c", 3)];
    let (first, mut second) = (holding(&sounds, &[1]), holding(&sounds, &[2]));
    let mut copies = holding(&sounds, &[]);
    let files = &mut Files::default();
    run(&mut copies, files, &[&first, &second], at(0));
    assert!(copies.by_name("A").is_some() && copies.by_name("b").is_some());
    assert!(copies.is_lost(sounds[2].id) && copies.poll_timeout().is_none());
    assert_eq!(copies.available_digest(), copies.digest());
    assert!(run(&mut copies, files, &[&first, &second], at(999)).is_empty());
    second.handle_recording(&recording(3), at(1_000));
    assert_eq!(run(&mut copies, files, &[&first, &second], at(1_000)), [1]);
    assert!(copies.is_complete());
}

#[test]
fn failed_fetches_back_off_but_a_new_node_is_asked_at_once() {
    let sounds = [listed("a", 1)];
    let mut copies = holding(&sounds, &[]);
    let all = holding(&sounds, &[1]);
    copies.handle_peers([peer(7, all.digest())], at(0));
    let (other, garbage) = (recording(2).to_file(), [0xff; 40]);
    let answers = [
        Err(FetchFailure::Other),
        Err(FetchFailure::NotHeld),
        Ok(&other[..]),
        Ok(&garbage[..]),
    ];
    let mut times = Vec::new();
    for answer in answers.repeat(2) {
        let now = copies.poll_timeout().unwrap();
        assert!(matches!(copies.poll_output(now), Some(Output::Fetch(..))));
        assert_eq!(copies.poll_output(now), None);
        copies.handle_fetched(answer, now);
        assert_eq!(copies.poll_output(now), None);
        times.push(now.since(at(0)).as_secs());
    }
    assert_eq!(times, [0, 1, 3, 7, 15, 31, 63, 123]);
    assert!(copies.by_name("a").is_none() && !copies.is_lost(sounds[0].id));
    copies.handle_peers([7, 8].map(|n| peer(n, all.digest())), at(124));
    let fetch = Output::Fetch(peer(8, all.digest()), sounds[0].clone());
    assert_eq!(copies.poll_output(at(124)), Some(fetch));
}

#[test]
fn a_replaced_sound_keeps_its_old_contents_over_a_restart_until_the_new_ones_come() {
    let (old, new) = ([listed("Bell.mp3", 1)], [listed("Bell.mp3", 2)]);
    let mut copies = Copies::new(true, 0);
    let files = &mut Files::default();
    copies.handle_listed(&old, at(0));
    run(&mut copies, files, &[&holding(&old, &[1])], at(0));
    for mut copies in [copies, Copies::new(true, 0)] {
        copies.handle_listed(&new, at(1));
        run(&mut copies, files, &[], at(100_000));
        assert_eq!(copies.by_name("bell.mp3"), Some(&recording(1)));
        assert_eq!(copies.digest(), 0);
    }
    let mut copies = Copies::new(true, 0);
    copies.handle_listed(&new, at(0));
    run(&mut copies, files, &[&holding(&new, &[2])], at(0));
    assert_eq!(copies.by_name("bell.mp3"), Some(&recording(2)));
    assert_eq!(Vec::from_iter(files.stored.values()), [&recording(2)]);
}

#[test]
fn a_removed_sound_is_deleted_at_once_but_an_unknown_file_only_after_a_while() {
    let mut copies = Copies::new(true, 0);
    let files = &mut Files::default();
    for (name, number) in [("a", 1), ("b", 2), ("c", 3)] {
        files.stored.insert(name.into(), recording(number));
    }
    copies.handle_listed(&[listed("a", 1)], at(0));
    run(&mut copies, files, &[], at(0));
    copies.handle_listed(&[listed("b", 2)], at(60));
    run(&mut copies, files, &[], at(60));
    assert_eq!(Vec::from_iter(files.stored.keys()), ["b", "c"]);
    assert!(copies.is_complete() && copies.by_name("c").is_none());
    assert_eq!(copies.poll_timeout(), Some(at(600)));
    run(&mut copies, files, &[], at(600));
    assert_eq!(Vec::from_iter(files.stored.keys()), ["b"]);
    assert_eq!(copies.poll_timeout(), None);
}

#[test]
fn a_full_disk_leaves_the_sounds_in_memory_and_is_tried_once_a_minute() {
    let sounds = [listed("a", 1), listed("b", 2)];
    let mut copies = Copies::new(true, 0);
    let files = &mut Files::default();
    files.is_full = true;
    copies.handle_listed(&sounds, at(0));
    for second in 0..60 {
        run(
            &mut copies,
            files,
            &[&holding(&sounds, &[1, 2])],
            at(second),
        );
    }
    assert!(copies.is_complete() && files.jobs == 3);
    files.is_full = false;
    run(&mut copies, files, &[], at(60));
    assert_eq!((files.stored.len(), copies.poll_timeout()), (2, None));
}

#[test]
fn a_hanging_disk_delays_fetching_by_two_seconds() {
    let sounds = [listed("a", 1)];
    let mut copies = Copies::new(true, 0);
    copies.handle_listed(&sounds, at(0));
    copies.handle_peers([peer(1, holding(&sounds, &[1]).digest())], at(0));
    assert_eq!(copies.poll_output(at(0)), Some(Output::Disk(DiskJob::Read)));
    assert_eq!(copies.poll_output(at(0)), None);
    let due = copies.poll_timeout().unwrap();
    assert_eq!(due.since(at(0)), Duration::from_secs(2));
    assert!(matches!(copies.poll_output(due), Some(Output::Fetch(..))));
    copies.handle_fetched(Ok(&recording(1).to_file()), due);
    assert_eq!(
        (copies.poll_output(due), copies.poll_timeout()),
        (None, None)
    );
    // The read finally completes, with older contents.
    copies.handle_read(vec![("a".into(), recording(9))], at(50));
    let write = DiskJob::Write("a".into(), recording(1));
    assert_eq!(copies.poll_output(at(50)), Some(Output::Disk(write)));
}

#[test]
fn sounds_beyond_the_limits_are_not_fetched() {
    let sized = |number: u8, bytes| Sound {
        bytes,
        ..listed(&number.to_string(), number)
    };
    for (bytes, fitting) in [(1, MAX_COPIES), (1 << 20, 48), (u32::MAX, 0)] {
        let sounds: Vec<_> = (0..=255).map(|number| sized(number, bytes)).collect();
        let copies = holding(&sounds, &[]);
        let taken = sounds.iter().filter(|one| copies.has_room_for(&one.name));
        assert_eq!(taken.count(), fitting);
    }
}

#[test]
fn different_upload_gets_a_numbered_name_and_an_identical_one_keeps_its_name() {
    let table = Timetable {
        sounds: vec![
            listed("Bell.mp3", 1),
            listed("bell-2.mp3", 2),
            listed("lost", 3),
        ],
        ..Timetable::default()
    };
    let copies = holding(&table.sounds, &[1, 2]);
    let entry =
        |upload: &Recording, name, replaces| entry_for(upload, name, replaces, &table, &copies);
    let long = "ü".repeat(100) + ".flac";
    let shortened = "ü".repeat(29) + ".flac";
    for (number, name, replaces, expected) in [
        (1, "bell.mp3", false, "Bell.mp3"),
        (2, "bell.mp3", false, "bell-2.mp3"),
        (4, "bell.mp3", false, "bell-3.mp3"),
        (4, "BELL.mp3", true, "Bell.mp3"),
        (4, "lost", false, "lost"),
        (4, "Siren", false, "Siren-2"),
        (4, &long, false, &shortened),
    ] {
        let got = entry(&recording(number), name, replaces);
        assert_eq!(got, Ok(listed(expected, number)));
    }
    assert!(entry(&recording(4), "chime", true).is_err());
    let encoded_elsewhere = Recording::new([1; 16], &[vec![9; 200]]).unwrap();
    let got = entry(&encoded_elsewhere, "bell.mp3", false);
    assert_eq!(got, Ok(listed("Bell.mp3", 1)));
}

#[test]
fn empty_and_oversized_sounds_are_refused() {
    for packets in [
        vec![],
        vec![vec![]],
        vec![vec![0; 70_000]],
        vec![vec![0; 1]; 4_000],
        vec![vec![0; 1_000]; 3_000],
    ] {
        assert_eq!(Recording::new([0; 16], &packets), None);
    }
}

proptest! {
    #[test]
    fn a_changed_file_is_refused_or_has_another_id(index in 0..323usize, bits in 1..=255u8, is_cut: bool) {
        let mut file = recording(1).to_file();
        prop_assert_eq!(Recording::parse(&file), Some(recording(1)));
        if is_cut {
            file.truncate(index);
        } else {
            file[index] ^= bits;
        }
        prop_assert!(Recording::parse(&file).is_none_or(|other| other.id() != recording(1).id()));
    }
}
