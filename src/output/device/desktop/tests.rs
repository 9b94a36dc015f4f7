//! Both tools' answers, and the reasons for silence that follow from them.

use serde_json::json;

use super::*;

/// A server with these sinks, of which the first is the default one.
pub(in crate::output::device) fn desktop(is_pipewire: bool, sinks: &[(&str, &str)]) -> Desktop {
    let sink = |(id, (name, description)): (u64, &(&str, &str))| Sink {
        id,
        name: name.to_string(),
        description: description.to_string(),
        is_muted: false,
    };
    Desktop {
        is_pipewire,
        sinks: (1..).zip(sinks).map(sink).collect(),
        default_sink: sinks[0].0.into(),
        stream: None,
    }
}

/// Process 70 plays on the second sink, which is turned down.
fn laptop() -> Desktop {
    let mut laptop = desktop(true, &[("pci", "Speakers"), ("bluez", "Küche")]);
    laptop.sinks[1].is_muted = true;
    laptop.stream = Some(Stream {
        sink_id: Some(2),
        is_muted: false,
    });
    laptop
}

#[test]
fn pactl_gives_the_sinks_and_the_stream_of_this_process() {
    let info = "Is Local: yes\nServer Name: PulseAudio (on PipeWire 1.4.2)\nDefault Sink: pci\n";
    let list = "Module #1\n\tName: rt\n\n\
        Sink #1\n\tName: pci\n\tDescription: Speakers\n\tMute: no\n\tVolume: left: 0 /   0% / -inf dB,   right: 65536 / 100% / 0.00 dB\n\n\
        Sink #2\n\tName: bluez\n\tDescription: Küche\n\tMute: no\n\tVolume: mono: 0 /   0% / -inf dB\n\n\
        Sink Input #8\n\tSink: 1\n\tMute: yes\n\t\tapplication.process.id = \"700\"\n\n\
        Sink Input #9\n\tSink: 2\n\tMute: no\n\t\tapplication.process.id = \"70\"\n";
    assert_eq!(pactl::parse(info, list, 70), Some(laptop()));
    assert!(
        pactl::parse(info, list, 700)
            .unwrap()
            .stream
            .unwrap()
            .is_muted
    );
    assert!(
        !pactl::parse(&info.replace("yes", "no"), list, 70)
            .unwrap()
            .is_pipewire
    );
    let unused = list.replace("Sink #2\n", "Sink #2\n\tState: SUSPENDED\n");
    assert!(!pactl::parse(info, &unused, 70).unwrap().sinks[1].is_muted);
    assert_eq!(pactl::parse("", "", 70), None);
}

#[test]
fn pw_dump_gives_the_same() {
    let node = |id: u64, props, volume: f64| {
        let params = json!({"Props": [{"mute": false, "channelVolumes": [0.0, volume]}]});
        json!({"id": id, "type": "PipeWire:Interface:Node", "info": {"props": props, "params": params}})
    };
    let sink = |name, description| json!({"media.class": "Audio/Sink", "node.name": name, "node.description": description});
    let stream =
        |id: u32| json!({"media.class": "Stream/Output/Audio", "application.process.id": id});
    let dump = json!([
        node(1, sink("pci", "Speakers"), 1.0),
        node(2, sink("bluez", "Küche"), 0.0),
        node(8, stream(700), 0.0),
        node(9, stream(70), 0.5),
        {"id": 10, "info": {"output-node-id": 9, "input-node-id": 2}},
        {"id": 11, "metadata": [{"key": "default.audio.sink", "value": {"name": "pci"}}]},
    ]);
    assert_eq!(pw_dump::parse(&format!("{dump}\n[]"), 70), Some(laptop()));
    for useless in ["", "[]", "[1, null]", "[{"] {
        assert_eq!(pw_dump::parse(useless, 70), None);
    }
}

#[test]
fn only_the_sink_that_is_or_would_be_used_counts() {
    let mut laptop = laptop();
    assert_eq!(laptop.silence("default"), Some(Silence::SinkMuted));
    assert_eq!(laptop.silence("sink:usb"), Some(Silence::SinkGone));
    laptop.stream = Some(Stream {
        sink_id: Some(1),
        is_muted: true,
    });
    assert_eq!(laptop.silence("default"), Some(Silence::StreamMuted));
    laptop.stream = None;
    assert_eq!(laptop.silence("default"), None);
    assert_eq!(laptop.silence("sink:bluez"), Some(Silence::SinkMuted));
    laptop.default_sink = "bluez".into();
    assert_eq!(laptop.silence("default"), Some(Silence::SinkMuted));
    assert_eq!(laptop.silence("an_alias"), None);
}

#[test]
fn dummy_and_capture_sinks_are_no_outputs() {
    let laptop = desktop(
        true,
        &[("auto_null", "Dummy Output"), ("lanradio", "lanradio")],
    );
    assert_eq!(laptop.outputs(), []);
    assert_eq!(laptop.silence("default"), Some(Silence::Dummy));
}
