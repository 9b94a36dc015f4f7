//! ffmpeg and GStreamer play a station undisturbed while one of its listeners is repaired.

use nix::sys::signal::Signal;
use testkit::alignment::assert_whole;

use crate::interop::tools;
use crate::repair::losses::{Loss, Lossy};
use crate::takeover::players::{assert_recorded, record};
use crate::takeover::scene::{Roster, Scene};
use crate::takeover::song::Song;

#[test]
fn ffmpeg_and_gstreamer_hear_nothing_of_the_repairs_of_others() {
    tools::require_gstreamer();
    let scene = Scene::start(&Song::of(20), Roster::of(0, 1).with_spare(2));
    let lossy = Lossy::start(&scene, Loss::Random(10));
    let recording = scene.lan.path("gstreamer.pcm");
    let pipeline = format!(
        "-q udpsrc address=239.255.77.77 port=5004 multicast-iface=lan0 \
         caps=application/x-rtp,media=audio,encoding-name=OPUS,clock-rate=48000,payload=96 \
         ! rtpjitterbuffer latency=2000 ! rtpopusdepay ! opusdec ! audioconvert \
         ! audio/x-raw,format=S16LE,rate=48000,channels=2 ! filesink location={recording}"
    );
    let gstreamer = tools::start(
        &scene.lan,
        scene.spare(1),
        "gstreamer",
        "gst-launch-1.0",
        &pipeline,
    );
    record(&scene).wait();
    let wire = scene.assert_plays_to_the_end(0);
    gstreamer.signal(Signal::SIGKILL);
    gstreamer.wait();

    lossy.assert_accounted(&scene, &wire);
    assert!(wire.repeated().is_empty(), "repairs on the media port");
    assert_recorded(&scene, &wire);
    let heard = tools::raw_stereo(recording.as_ref());
    assert_whole(&scene.song.music.channels, &heard, 6.0, "gstreamer");
}
