//! The manual's recipes for VLC and GStreamer play a station, also after a takeover. Only their outputs are replaced, by files.

use nix::sys::signal::Signal;
use testkit::{Lan, Process, alignment, music, require, wait_until};

use super::tools;
use crate::network::common::BUFFER;

const OTHER_PROGRAMS: &str = include_str!("../../../docs/use/other-programs.md");
/// The seconds that are recorded after the takeover.
const SECONDS: u64 = 6;

/// The first command of a page that runs `program`, as one line.
fn recipe(page: &str, program: &str) -> String {
    let page = page.replace("\\\n", "");
    let start = format!("    {program} ");
    let line = page.lines().find(|line| line.starts_with(&start));
    line.unwrap().trim().to_owned()
}

#[test]
fn recipes_for_vlc_and_gstreamer_play_the_music_after_a_takeover() {
    tools::require_gstreamer();
    require("vlc");
    let lan = Lan::new(5);
    let heirs = [3, 4].map(|host| lan.listen(host, &format!("heir{host}"), &[]));
    let music = music::piece(48_000, 2, 60.0);
    music.save(&lan.dir.join("song.wav"), &[]);
    let sender = lan.start(0, "sender", &["send", BUFFER, &lan.path("song.wav")]);
    sender.wait_event("track");
    wait_until("whole copies", || heirs.iter().all(Process::has_copy));

    let vlc = recipe(OTHER_PROGRAMS, "vlc").replace("kitchen", &lan.hosts[3].ip.to_string());
    // VLC refuses to run as root.
    let vlc = format!(
        "setpriv --reuid=65534 --regid=65534 --clear-groups {vlc} --ignore-config --intf dummy --no-dbus --no-metadata-network-access \
         --aout afile --audiofile-format s16 --audiofile-channels 2 --no-audiofile-wav --audiofile-file -"
    );
    let gstreamer = recipe(OTHER_PROGRAMS, "gst-launch-1.0")
        .replace("gst-launch-1.0", "gst-launch-1.0 -q")
        .replace(
            "autoaudiosink",
            "audio/x-raw,format=S16LE,channels=2 ! fdsink",
        );
    let players = [(1, "vlc", vlc), (2, "gstreamer", gstreamer)].map(|(host, name, line)| {
        let file = lan.dir.join(format!("{name}.pcm"));
        let line = format!("exec {line} > {}", file.display());
        (name, lan.start_tool(host, name, "sh", &["-c", &line]), file)
    });
    for (.., file) in &players {
        tools::await_sound(file, 2);
    }
    sender.signal(Signal::SIGKILL);
    let has_taken_over = |heir: &Process| !heir.events_named("took_over").is_empty();
    wait_until("a successor", || heirs.iter().any(has_taken_over));

    // A player may still hold two seconds from before the takeover.
    let starts_s = players
        .each_ref()
        .map(|(.., file)| tools::recorded_s(file) + 2);
    for ((name, player, file), start_s) in players.iter().zip(starts_s) {
        tools::await_sound(file, start_s + SECONDS);
        player.kill();
        let mut heard = tools::raw_stereo(file);
        for side in &mut heard {
            side.drain(..start_s as usize * 48_000);
        }
        alignment::assert_whole(&music.channels, &heard, SECONDS as f64 - 1.5, name);
    }
}
