//! Tests of the parsers of MPD commands.

use super::*;

fn read(line: &str) -> Command {
    let (name, command) = Command::read(line);
    assert!(line.starts_with(name) && !name.is_empty(), "{line}");
    command.unwrap_or_else(|ack| panic!("{line}: {}", ack.text))
}

fn at(position: usize) -> Songs {
    Songs::At(position..position + 1)
}

#[test]
fn playback_queue_picture_and_volume_commands_are_parsed() {
    let plain = [
        ("next", Change::Next(None)),
        ("pause 1", Change::Pause),
        ("pause", Change::Toggle),
        ("stop", Change::Pause),
        ("shuffle", Change::Shuffle),
        ("seekcur 41.5", Change::Seek(2_075)),
        ("seekcur +10", Change::SeekBy(500)),
        ("seekcur -10", Change::SeekBy(-500)),
    ];
    for (line, change) in plain {
        assert_eq!(read(line), Command::Order(Order::Plain(change)), "{line}");
    }
    let orders = [
        ("play", Order::Start),
        ("play \"-1\"", Order::Start),
        ("pause 0", Order::Start),
        ("play 3", Order::Play(at(3))),
        ("playid 3", Order::Play(Songs::Id(3))),
        ("seek 3 41.5", Order::Seek(at(3), 2_075)),
        ("delete 3:5", Order::Remove(Songs::At(3..5))),
        ("moveid 7 +0", Order::Move(Songs::Id(7), Place::After(0))),
        ("swap 1 2", Order::Swap(at(1), at(2))),
        ("repeat 1", Order::Repeat(true)),
        ("random 1", Order::Random(true)),
        ("random 0", Order::Random(false)),
    ];
    for (line, order) in orders {
        assert_eq!(read(line), Command::Order(order), "{line}");
    }
    assert_eq!(read("binarylimit 262144"), Command::PictureBytes(262_144));
    let of = |is_old| Command::Picture {
        file: "a.opus".into(),
        from: 8_192,
        is_old,
    };
    assert_eq!(read("readpicture a.opus 8192"), of(false));
    assert_eq!(read("albumart \"a.opus\" \"8192\""), of(true));
    assert_eq!(read("setvol 40"), Command::Turn(VolumeChange::To(40)));
    assert_eq!(read("volume -5"), Command::Turn(VolumeChange::By(-5)));
    assert_eq!(read("volume +5"), read("volume 5"));
}

#[test]
fn commands_that_clients_send_on_connecting_are_parsed() {
    for line in ["consume 0", "partition default", "decoders"] {
        assert_eq!(read(line), Command::Say(""), "{line}");
    }
    assert_eq!(read("crossfade 0"), Command::Crossfade(0));
    let values = read("list album group albumartist group date");
    let Command::Lookup(Lookup::Values { tags, filter }) = values else {
        panic!("{values:?}")
    };
    let names: Vec<&str> = tags.iter().map(|tag| tag.name).collect();
    assert_eq!(names, ["Date", "AlbumArtist", "Album"]);
    assert_eq!(filter, Filter::All(vec![]));
    assert_eq!(read("list album Miles"), read("list album artist Miles"));
    assert_ne!(read("list album \"(artist == 'a')\""), read("list album"));
}

#[test]
fn invalid_and_unsupported_commands_are_refused_with_the_reason() {
    for (line, code, why) in [
        ("", AckCode::Unknown, ""),
        (
            "sticker get song a b",
            AckCode::Unknown,
            "unknown command sticker",
        ),
        ("findadd position 0", AckCode::Argument, "filter is missing"),
        ("consume 1", AckCode::Argument, "stay in the queue"),
        ("play x", AckCode::Argument, "not a non-negative integer"),
        ("play 1 2", AckCode::Argument, "too many"),
        ("seek 1", AckCode::Argument, "missing"),
        ("repeat 2", AckCode::Argument, "neither 0 nor 1"),
        ("setvol 101", AckCode::Argument, "100 per cent"),
        ("shuffle 1:3", AckCode::Argument, "leave out the range"),
        ("list album group album", AckCode::Argument, "named twice"),
        ("tagtypes some", AckCode::Argument, "enable and disable"),
        ("list colour", AckCode::Argument, "no tag"),
    ] {
        match Command::read(line).1 {
            Err(ack) => {
                assert_eq!(ack.code, code, "{line}: {}", ack.text);
                assert!(ack.text.contains(why), "{line}: {}", ack.text);
            }
            Ok(_) => assert!(line.is_empty(), "{line}"),
        }
    }
}

#[test]
fn each_command_is_listed_once_in_order() {
    let names: Vec<&str> = Command::names().collect();
    assert!(names.is_sorted() && names.len() > 50);
    assert!(!names.contains(&"consume"));
}
