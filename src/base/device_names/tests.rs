//! Tests of device names, against what libasound lists on a laptop and on a Raspberry Pi.

use super::*;

/// The devices of `table`, on a computer whose cards have these ids.
fn listed_with(card_ids: &[&str], table: &[(&str, &str)]) -> Vec<OutputDevice> {
    let card = |(number, id): (u32, &&str)| Card {
        number,
        id: (*id).into(),
    };
    let cards: Vec<_> = (0..).zip(card_ids).map(card).collect();
    let device = |(id, description): &(&str, &str)| OutputDevice {
        is_default: *id == "default",
        ..OutputDevice::new(id, description, &cards)
    };
    table.iter().map(device).collect()
}

fn listed(table: &[(&str, &str)]) -> Vec<OutputDevice> {
    listed_with(&["PCH", "Device", "Device_1", "M4"], table)
}

/// What is listed on a Raspberry Pi with HDMI, the headphone jack, a loopback card and a USB DAC.
pub(crate) fn raspberry_pi() -> Vec<OutputDevice> {
    let cards = [
        ("vc4hdmi0", "vc4-hdmi-0, MAI PCM i2s-hifi-0"),
        ("Headphones", "bcm2835 Headphones, bcm2835 Headphones"),
        ("Loopback", "Loopback, Loopback PCM"),
        ("DAC", "Acme CD DAC, USB Audio"),
    ];
    let mut table = vec![("default".to_owned(), "Default Audio Device")];
    for (number, (card, description)) in cards.into_iter().enumerate() {
        let ids = [
            format!("hw:CARD={card},DEV=0"),
            format!("plughw:CARD={card},DEV=0"),
            format!("sysdefault:CARD={card}"),
            format!("surround51:CARD={card},DEV=0"),
            format!("hw:CARD={number},DEV=0"),
            format!("plughw:CARD={number},DEV=0"),
        ];
        table.extend(ids.map(|id| (id, description)));
    }
    let table: Vec<_> = table
        .iter()
        .map(|(id, text)| (id.as_str(), *text))
        .collect();
    listed_with(&cards.map(|(card, _)| card), &table)
}

fn devices() -> Vec<OutputDevice> {
    listed(&[
        ("default", "Default Audio Device"),
        ("hw:CARD=PCH,DEV=0", "HDA Intel PCH, ALC257"),
        ("plughw:CARD=PCH,DEV=0", "HDA Intel PCH, ALC257"),
        ("hw", "A card that is called like a prefix"),
        ("pulse", "PulseAudio Sound Server"),
        ("übung", "Übungsraum"),
    ])
}

/// What libasound and cpal list on a laptop with HDMI and two USB cards of one make.
fn laptop() -> Vec<OutputDevice> {
    const ANALOG: &str = "HDA Intel PCH, ALC257 Analog";
    const HDMI: &str = "HDA Intel PCH, HDMI 0";
    const USB: &str = "USB Audio Device, USB Audio";
    listed(&[
        ("default", "Default Audio Device"),
        (
            "null",
            "Discard all samples (playback) or generate zero samples (capture)",
        ),
        ("pulse", "PulseAudio Sound Server"),
        ("hw:CARD=PCH,DEV=0", ANALOG),
        ("hw:CARD=PCH,DEV=3", HDMI),
        ("plughw:CARD=PCH,DEV=0", ANALOG),
        ("plughw:CARD=PCH,DEV=3", HDMI),
        ("default:CARD=PCH", ANALOG),
        ("sysdefault:CARD=PCH", ANALOG),
        ("front:CARD=PCH,DEV=0", ANALOG),
        ("surround51:CARD=PCH,DEV=0", ANALOG),
        ("hdmi:CARD=PCH,DEV=0", HDMI),
        ("dmix:CARD=PCH,DEV=0", ANALOG),
        ("dmix:CARD=PCH,DEV=3", HDMI),
        ("usbstream:CARD=PCH", "HDA Intel PCH"),
        ("hw:CARD=Device,DEV=0", USB),
        ("plughw:CARD=Device,DEV=0", USB),
        ("sysdefault:CARD=Device", USB),
        ("front:CARD=Device,DEV=0", USB),
        ("hw:CARD=Device_1,DEV=0", USB),
        ("sysdefault:CARD=Device_1", USB),
        ("hw:CARD=0,DEV=0", ANALOG),
        ("plughw:CARD=0,DEV=0", ANALOG),
        ("hw:CARD=0,DEV=3", HDMI),
        ("plughw:CARD=0,DEV=3", HDMI),
        ("hw:CARD=1,DEV=0", USB),
        ("plughw:CARD=1,DEV=0", USB),
        ("hw:CARD=2,DEV=0", USB),
        ("plughw:CARD=2,DEV=0", USB),
    ])
}

#[test]
fn windows_device_is_found_by_the_text_in_brackets() {
    let all = [
        ("{1}", "Speakers (Realtek Audio)"),
        ("{2}", "Speakers (USB Audio)"),
    ]
    .map(|(id, description)| OutputDevice::new(id, description, &[]));
    assert_eq!(find(&all, "usb").unwrap().id, "{2}");
    assert!(matches!(
        find(&all, "Speakers"),
        Err(NameError::Several { .. })
    ));
}

#[test]
fn device_is_found_by_its_name_or_by_the_beginning_of_it() {
    let devices = devices();
    for (wanted, id) in [
        ("pulse", "pulse"),
        ("pul", "pulse"),
        ("PulseAudio", "pulse"),
        ("hw", "hw"),
        ("HW:card=pch", "hw:CARD=PCH,DEV=0"),
        ("Ü", "übung"),
        ("plughw:", "plughw:CARD=PCH,DEV=0"),
    ] {
        assert_eq!(find(&devices, wanted).unwrap().id, id, "{wanted}");
    }
}

#[test]
fn one_output_of_a_card_is_one_device_however_often_it_is_listed() {
    let devices = laptop();
    for (wanted, id) in [
        ("HDA Intel PCH, ALC", "plughw:CARD=PCH,DEV=0"),
        ("hda intel pch, h", "plughw:CARD=PCH,DEV=3"),
        ("hdmi", "hdmi:CARD=PCH,DEV=0"),
        ("hw:CARD=PCH,DEV=3", "hw:CARD=PCH,DEV=3"),
        ("hw:CARD=Device,", "hw:CARD=Device,DEV=0"),
        ("front:CARD=PCH", "front:CARD=PCH,DEV=0"),
        ("sysdefault:CARD=P", "sysdefault:CARD=PCH"),
        ("hw:CARD=2", "hw:CARD=2,DEV=0"),
    ] {
        let found = find(&devices, wanted).map(|device| device.id.as_str());
        assert_eq!(found.map_err(|e| e.to_string()), Ok(id), "{wanted}");
    }
}

#[test]
fn different_outputs_and_cards_are_several_devices_and_each_is_named_once() {
    let devices = laptop();
    let first = ["plughw:CARD=PCH,DEV=0", "plughw:CARD=PCH,DEV=3"];
    for (wanted, ids) in [
        ("HDA Intel", &first[..]),
        (
            "USB",
            &["plughw:CARD=Device,DEV=0", "sysdefault:CARD=Device_1"],
        ),
        ("hw:CARD=PCH", &["hw:CARD=PCH,DEV=0", "hw:CARD=PCH,DEV=3"]),
        ("hw:CARD=0", &["hw:CARD=0,DEV=0", "hw:CARD=0,DEV=3"]),
        (
            "front",
            &["front:CARD=PCH,DEV=0", "front:CARD=Device,DEV=0"],
        ),
    ] {
        let Err(NameError::Several { matching, .. }) = find(&devices, wanted) else {
            panic!("{wanted}: {:?}", find(&devices, wanted));
        };
        let matching: Vec<&str> = matching.0.iter().map(|d| d.id.as_str()).collect();
        assert_eq!(matching, ids, "{wanted}");
    }
}

#[test]
fn two_pieces_of_hardware_described_alike_are_two_devices() {
    let devices = listed(&[
        ("hw:CARD=M4,DEV=0", "M4, USB Audio"),
        ("plughw:CARD=M4,DEV=0", "M4, USB Audio"),
        ("hw:CARD=M4,DEV=1", "M4, USB Audio"),
        ("plughw:CARD=M4,DEV=1", "M4, USB Audio"),
    ]);
    assert!(
        matches!(find(&devices, "M4"), Err(NameError::Several { matching, .. }) if matching.0.len() == 2)
    );
}

#[test]
fn converters_match_only_their_full_name() {
    let mut all = devices();
    all.extend(listed(&[
        ("speex", "Rate Converter"),
        ("speexrate", "Rate Converter"),
        ("speakers", "In the hall"),
    ]));
    assert_eq!(find(&all, "spe").unwrap().id, "speakers");
    assert_eq!(find(&all, "speex").unwrap().id, "speex");
    assert!(find(&all, "Rate").is_err());
}

#[test]
fn unknown_name_is_refused_with_a_list_of_devices() {
    let devices = laptop();
    let none = find(&devices, "attic").unwrap_err().to_string();
    for id in [
        "default",
        "pulse",
        "plughw:CARD=PCH,DEV=3",
        "plughw:CARD=Device,DEV=0",
    ] {
        assert!(none.contains(id), "{id}: {none}");
    }
    assert!(
        !none.contains("surround51") && !none.contains("null"),
        "{none}"
    );
}

#[test]
fn customary_alsa_names_are_understood() {
    let devices = raspberry_pi();
    for (wanted, id) in [
        ("hw:1,0", "hw:CARD=Headphones,DEV=0"),
        ("hw:3", "hw:CARD=DAC,DEV=0"),
        ("hw:Headphones,DEV=0", "hw:CARD=Headphones,DEV=0"),
        ("plughw:Headphones", "plughw:CARD=Headphones,DEV=0"),
        ("plughw:1,0", "plughw:CARD=Headphones,DEV=0"),
        ("sysdefault:0", "sysdefault:CARD=vc4hdmi0"),
        ("Headphones", "plughw:CARD=Headphones,DEV=0"),
        ("vc4", "plughw:CARD=vc4hdmi0,DEV=0"),
        ("vc4hdmi0", "plughw:CARD=vc4hdmi0,DEV=0"),
        ("HDMI", "plughw:CARD=vc4hdmi0,DEV=0"),
        ("USB", "plughw:CARD=DAC,DEV=0"),
        ("cd dac", "plughw:CARD=DAC,DEV=0"),
    ] {
        let found = find(&devices, wanted).map(|device| device.id.as_str());
        assert_eq!(found.map_err(|e| e.to_string()), Ok(id), "{wanted}");
    }
    for wanted in ["hw:4,0", "hw:1,1", "plughw:Head", "phones", "hw:,"] {
        let found = find(&devices, wanted);
        assert!(matches!(found, Err(NameError::NoneSuch { .. })), "{wanted}");
    }
}

#[test]
fn card_id_tells_two_cards_of_one_make_apart() {
    let devices = laptop();
    for (wanted, id) in [
        ("Device", "plughw:CARD=Device,DEV=0"),
        ("Device_1", "sysdefault:CARD=Device_1"),
        ("plughw:2", "plughw:CARD=2,DEV=0"),
    ] {
        assert_eq!(find(&devices, wanted).unwrap().id, id, "{wanted}");
    }
}

/// The id and the name of each device that is offered to the site.
fn offered(all: &[OutputDevice]) -> Vec<String> {
    let line = |device: Offered<'_>| format!("{} {}", device.id, device.name);
    offer(all).into_iter().map(line).collect()
}

#[test]
fn each_output_is_offered_once_with_added_cards_first() {
    assert_eq!(
        offered(&raspberry_pi()),
        [
            "plughw:CARD=DAC,DEV=0 Acme CD DAC, USB Audio",
            "plughw:CARD=vc4hdmi0,DEV=0 vc4-hdmi-0, MAI PCM i2s-hifi-0",
            "plughw:CARD=Headphones,DEV=0 bcm2835 Headphones",
            "plughw:CARD=Loopback,DEV=0 Loopback, Loopback PCM",
        ]
    );
    assert_eq!(
        offered(&laptop()),
        [
            "plughw:CARD=PCH,DEV=0 HDA Intel PCH, ALC257 Analog",
            "plughw:CARD=Device,DEV=0 USB Audio Device, USB Audio",
            "sysdefault:CARD=Device_1 USB Audio Device, USB Audio (2)",
            "plughw:CARD=PCH,DEV=3 HDA Intel PCH, HDMI 0",
            "pulse PulseAudio Sound Server",
        ]
    );
}

#[test]
fn offered_id_has_no_card_number_and_writes_no_file() {
    let all = listed(&[
        ("file", "Writes the samples to a file"),
        ("tee:default,out.raw", "Copies the samples to a file"),
        ("patio", ""),
        ("hw:CARD=3,DEV=1", "M4, Line Out"),
        ("plughw:CARD=3,DEV=1", "M4, Line Out"),
    ]);
    assert_eq!(
        offered(&all),
        ["plughw:CARD=M4,DEV=1 M4, Line Out", "patio patio"]
    );
    assert_eq!(offer(&all)[0].entry.id, "plughw:CARD=3,DEV=1");
}
