//! A full disk causes one error and exit code 1, but does not stop playback, and loses no backup.

use std::fs;

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use serde_json::Value;
use testkit::sound::blocks;
use testkit::{Studio, named, wait_until};

/// A tmpfs of 256 KiB at `small` in the studio. It is unmounted when dropped.
struct SmallDisk<'a>(&'a Studio);

impl SmallDisk<'_> {
    fn at(studio: &Studio) -> SmallDisk<'_> {
        let path = studio.path("small");
        fs::create_dir(&path).unwrap();
        let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV;
        mount(
            Some("tmpfs"),
            &path,
            Some("tmpfs"),
            flags,
            Some("size=256k"),
        )
        .expect("mounting a small tmpfs needs root");
        SmallDisk(studio)
    }

    fn fill(&self) {
        assert!(fs::write(self.0.path("small/filler"), vec![1; 1 << 20]).is_err());
    }
}

impl Drop for SmallDisk<'_> {
    fn drop(&mut self) {
        let _ = umount2(&self.0.path("small"), MntFlags::MNT_DETACH);
    }
}

#[test]
fn full_disk_is_reported_once_and_the_listener_plays_to_the_end() {
    let studio = Studio::new();
    let _disk = SmallDisk::at(&studio);
    // 4 s take 768 kB, so the disk is full after a third of the song.
    studio.tone("a.wav", 4_000, 440.0);
    let listener = studio.listener("listen --output file:small/out.wav --once --events -");
    studio.run("send a.wav").exits(0);
    let finished = listener.finish().exits(1).says(&["small/out.wav", "space"]);
    let errors = finished.stderr.to_lowercase().matches("no space").count();
    assert_eq!(
        errors, 1,
        "one error, not one per block:\n{}",
        finished.stderr
    );

    let events = finished.events();
    assert_eq!(named(&events, "off_air")[0]["reason"], "ended");
    let last: Value = named(&events, "stats").pop().unwrap();
    let played = last["received"].as_u64().unwrap() + last["concealed"].as_u64().unwrap();
    assert_eq!(played, 201, "the frames after the error were played, too");
    let kept = blocks(&studio.recording("small/out.wav"));
    assert!(
        (50..=68).contains(&kept),
        "what fits is kept, whole: {kept} blocks"
    );
}

#[test]
fn export_to_a_full_disk_keeps_the_previous_file() {
    let studio = Studio::new();
    let disk = SmallDisk::at(&studio);
    let _room = studio.listener("listen --output null --resident");
    studio.run("schedule add 08:00 --announce bell").exits(0);
    let exports = ["site export small/site", "schedule export small/rules"];
    let read = || ["small/site", "small/rules"].map(|name| fs::read(studio.path(name)).unwrap());
    for line in exports {
        studio.run(line).exits(0);
    }
    let before = read();
    studio.run("schedule add 09:00 --announce bell").exits(0);
    disk.fill();
    for line in exports {
        studio.run(line).exits(1).says(&["small/", "space"]);
        assert_eq!(read(), before);
        assert_eq!(fs::read_dir(studio.path("small")).unwrap().count(), 3);
    }
}

#[test]
fn restore_onto_a_full_disk_names_the_sounds_that_are_not_stored() {
    let studio = Studio::new();
    studio.tone("gong.wav", 10_000, 440.0);
    let old = studio.listener("listen --output null --resident");
    studio
        .run("schedule add 08:00 --announce gong.wav")
        .exits(0);
    studio.run("site export site.json").exits(0);
    drop(old);

    let disk = SmallDisk::at(&studio);
    let state = studio.path("small");
    let on_small_disk = [("XDG_STATE_HOME", state.to_str().unwrap())];
    let _new = studio.start_with(&on_small_disk, "listen --output null --resident");
    wait_until("the new room", || studio.run("rooms").code() == Some(0));
    disk.fill();
    // The first import is in force but not stored, if no write has failed before it.
    wait_until("the refusal", || {
        let refused = studio.run("site import site.json").exits(1);
        refused.stderr.contains("nothing was changed") && refused.stderr.contains("is full")
    });

    // This leaves space for the site's file, but not for the sound.
    let filler = studio.path("small/filler");
    let bytes = fs::read(&filler).unwrap();
    fs::write(&filler, &bytes[24 << 10..]).unwrap();
    wait_until("a working disk", || {
        studio.run("site max-volume 90").code() == Some(0)
    });
    let restored = studio.run("site import site.json").exits(0);
    restored.says(&["could not store these sounds: gong.wav"]);
}
