//! The supported MPD commands and their parsers.
//!
//! [`COMMANDS`] lists them all. Clients show a button for each listed command, so unlisted commands are refused and no command is listed
//! without an effect. On connecting, clients also query features that do not exist here, and get the response of a server that has none.

use super::arguments::{Arguments, Place, Songs, number, time};
use super::filter::{Filter, Query};
use super::tag::Tag;
use super::{Ack, AckCode, words};
use lanradio_wire::command::Change;
use lanradio_wire::room::VolumeChange;

/// What a client wants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// These lines, whatever plays.
    Say(&'static str),
    /// The names of all commands.
    Commands,
    /// It knows this password.
    Password(String),
    /// The end of the connection.
    Close,
    /// What plays, and how.
    Status,
    /// The song that plays.
    CurrentSong,
    /// Songs of the queue.
    Queue(Songs),
    /// Those that have changed since a version of the queue.
    Changes {
        /// Which version.
        since: u32,
        /// Among which songs.
        within: Songs,
        /// What they are is not asked for, only where they stand.
        brief: bool,
    },
    /// Songs of the queue that are looked for.
    Find(Query),
    /// All songs that are known, or those that are looked for.
    Songs(Query),
    /// Their files alone.
    Files,
    /// What there is under some tags.
    Values {
        /// Which; the others are said for each value of the first one.
        tags: Vec<Tag>,
        /// In which songs.
        filter: Filter,
    },
    /// How many songs there are, and how long they take.
    Count {
        /// Which.
        filter: Filter,
        /// One by one for all that there is under this tag.
        by: Option<Tag>,
    },
    /// A part of a song's picture.
    Picture {
        /// The song's file.
        file: String,
        /// From which byte on.
        from: usize,
        /// A song without a picture is an error, and nobody asks what kind of picture it is.
        is_old: bool,
    },
    /// So many bytes of a picture come at a time.
    PictureBytes(usize),
    /// How much there is of everything.
    Statistics,
    /// How loud it is.
    Volume,
    /// The rooms.
    Outputs,
    /// Another queue.
    Order(Order),
    /// Another volume in all rooms together.
    Turn(VolumeChange),
    /// A room that is heard, or is silent; none: whichever it is not.
    Switch(u32, Option<bool>),
}

/// What is to be done with the queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Order {
    /// What needs no song to be named.
    Plain(Change),
    /// Play this song, from one of its frames on.
    Seek(Songs, u64),
    /// Play this song from its beginning, also in a pause.
    Play(Songs),
    /// Take songs out.
    Remove(Songs),
    /// Give songs another place.
    Move(Songs, Place),
    /// Let two songs change places.
    Swap(Songs, Songs),
    /// Play a song again that is known here.
    Add {
        /// Its file.
        file: String,
        /// Where; none: at the end.
        place: Option<Place>,
        /// Whether its number is asked for.
        tells_id: bool,
    },
    /// Begin the queue again after its end, or do not.
    Repeat(bool),
    /// Repeat only the song that plays, or all.
    Single(bool),
}

/// How the words after a command are read.
type Reader = fn(&mut Arguments<'_>) -> Result<Command, Ack>;

const COMMANDS: &[(&str, Reader)] = &[
    ("add", |words| add(words, false)),
    ("addid", |words| add(words, true)),
    ("albumart", |words| picture(words, true)),
    ("binarylimit", |words| {
        Ok(Command::PictureBytes(words.number()? as usize))
    }),
    ("channels", |_| NOTHING),
    ("clear", |_| plain(Change::Clear)),
    ("clearerror", |_| NOTHING),
    ("close", |_| Ok(Command::Close)),
    ("commands", |_| Ok(Command::Commands)),
    ("count", count),
    ("currentsong", |_| Ok(Command::CurrentSong)),
    ("decoders", |_| NOTHING),
    ("delete", |words| order(Order::Remove(words.range()?))),
    ("deleteid", |words| order(Order::Remove(words.id()?))),
    ("disableoutput", |words| switch(words, Some(false))),
    ("enableoutput", |words| switch(words, Some(true))),
    ("find", |words| {
        Ok(Command::Songs(Query::read(words, false)?))
    }),
    ("getvol", |_| Ok(Command::Volume)),
    ("list", values),
    ("listall", |words| folder(words).and(Ok(Command::Files))),
    ("listallinfo", folder),
    ("listpartitions", |_| say("partition: default\n")),
    ("listplaylists", |_| NOTHING),
    ("lsinfo", folder),
    ("move", |words| {
        order(Order::Move(words.range()?, words.place()?))
    }),
    ("moveid", |words| {
        order(Order::Move(words.id()?, words.place()?))
    }),
    ("next", |_| plain(Change::Next(None))),
    ("notcommands", |_| NOTHING),
    ("outputs", |_| Ok(Command::Outputs)),
    ("partition", partition),
    ("password", |words| {
        Ok(Command::Password(words.word()?.into()))
    }),
    ("pause", |words| match words.is_empty() {
        true => plain(Change::Toggle),
        false if words.switch()? => plain(Change::Pause),
        false => plain(Change::Resume),
    }),
    ("ping", |_| NOTHING),
    ("play", |words| play(words, |words| words.position())),
    ("playid", |words| play(words, |words| words.id())),
    ("playlistfind", |words| {
        Ok(Command::Find(Query::read(words, false)?))
    }),
    ("playlistid", |words| match words.is_empty() {
        true => Ok(Command::Queue(Songs::ALL)),
        false => Ok(Command::Queue(words.id()?)),
    }),
    ("playlistinfo", |words| {
        Ok(Command::Queue(words.range_or_all()?))
    }),
    ("playlistsearch", |words| {
        Ok(Command::Find(Query::read(words, true)?))
    }),
    ("plchanges", |words| changes(words, false)),
    ("plchangesposid", |words| changes(words, true)),
    ("previous", |_| plain(Change::Previous)),
    ("random", |words| match words.switch()? {
        // Who presses this button wants the songs mixed. It does not stay pressed.
        true => plain(Change::Shuffle),
        false => NOTHING,
    }),
    ("readpicture", |words| picture(words, false)),
    ("repeat", |words| order(Order::Repeat(words.switch()?))),
    ("replay_gain_status", |_| say("replay_gain_mode: off\n")),
    ("search", |words| {
        Ok(Command::Songs(Query::read(words, true)?))
    }),
    ("seek", |words| {
        order(Order::Seek(words.position()?, words.time()?))
    }),
    ("seekcur", seek_current),
    ("seekid", |words| {
        order(Order::Seek(words.id()?, words.time()?))
    }),
    ("setvol", |words| {
        turn(percent(words.word()?).map(VolumeChange::To))
    }),
    ("shuffle", |words| {
        match words.range_or_all()? == Songs::ALL {
            true => plain(Change::Shuffle),
            false => Err(Ack::argument(
                "shuffle always applies to all upcoming songs: leave out the range",
            )),
        }
    }),
    ("single", |words| order(Order::Single(words.switch()?))),
    ("stats", |_| Ok(Command::Statistics)),
    ("status", |_| Ok(Command::Status)),
    ("stop", |_| plain(Change::Pause)),
    ("swap", |words| {
        order(Order::Swap(words.position()?, words.position()?))
    }),
    ("swapid", |words| {
        order(Order::Swap(words.id()?, words.id()?))
    }),
    ("tagtypes", tag_types),
    ("toggleoutput", |words| switch(words, None)),
    ("urlhandlers", |_| NOTHING),
    ("volume", |words| {
        let (sign, number) = words.signed()?;
        let by = percent(number)?.cast_signed();
        turn(Ok(VolumeChange::By(if sign == Some('-') {
            -by
        } else {
            by
        })))
    }),
];

/// What clients switch off when they connect, and cannot switch on: which word means off, and why.
const ALWAYS_OFF: [(&str, &str, &str); 3] = [
    (
        "consume",
        "0",
        "consume is not supported: played songs stay in the queue",
    ),
    ("crossfade", "0", "crossfade is not supported"),
    (
        "replay_gain_mode",
        "off",
        "replay_gain_mode is not supported",
    ),
];

const NOTHING: Result<Command, Ack> = Ok(Command::Say(""));

impl Command {
    /// Reads a line; also answers the name of the command, if there is one that is called so.
    pub fn read(line: &str) -> (&'static str, Result<Command, Ack>) {
        let words = match words(line) {
            Ok(words) => words,
            Err(ack) => return ("", Err(ack)),
        };
        let Some((name, words)) = words.split_first() else {
            return ("", NOTHING);
        };
        if let Some((known, off, why)) = ALWAYS_OFF.iter().find(|(known, ..)| known == name) {
            return match words == [*off] {
                true => (known, NOTHING),
                false => (known, Err(Ack::argument(*why))),
            };
        }
        let Some((known, read)) = COMMANDS.iter().find(|(known, _)| known == name) else {
            let text = format!("unknown command {name}");
            return ("", Err(Ack::new(AckCode::Unknown, text)));
        };
        let mut words = Arguments(words);
        let command = read(&mut words);
        match command.is_ok() && !words.is_empty() {
            true => (known, Err(Ack::argument("too many arguments"))),
            false => (known, command),
        }
    }

    /// The names of all commands that do something.
    pub fn names() -> impl Iterator<Item = &'static str> {
        COMMANDS.iter().map(|(name, _)| *name)
    }
}

fn say(lines: &'static str) -> Result<Command, Ack> {
    Ok(Command::Say(lines))
}

fn order(order: Order) -> Result<Command, Ack> {
    Ok(Command::Order(order))
}

fn plain(change: Change) -> Result<Command, Ack> {
    order(Order::Plain(change))
}

fn turn(change: Result<VolumeChange, Ack>) -> Result<Command, Ack> {
    change.map(Command::Turn)
}

fn switch(words: &mut Arguments<'_>, is_on: Option<bool>) -> Result<Command, Ack> {
    Ok(Command::Switch(words.number()?, is_on))
}

fn add(words: &mut Arguments<'_>, tells_id: bool) -> Result<Command, Ack> {
    let file = words.word()?.to_owned();
    let place = match words.is_empty() {
        true => None,
        false => Some(words.place()?),
    };
    order(Order::Add {
        file,
        place,
        tells_id,
    })
}

fn picture(words: &mut Arguments<'_>, is_old: bool) -> Result<Command, Ack> {
    Ok(Command::Picture {
        file: words.word()?.to_owned(),
        from: words.number()? as usize,
        is_old,
    })
}

/// Plays a song that is named by `song`, or goes on.
fn play(
    words: &mut Arguments<'_>,
    song: fn(&mut Arguments<'_>) -> Result<Songs, Ack>,
) -> Result<Command, Ack> {
    if words.is_empty() || words.0 == ["-1"] {
        words.skip();
        return plain(Change::Resume);
    }
    order(Order::Play(song(words)?))
}

fn seek_current(words: &mut Arguments<'_>) -> Result<Command, Ack> {
    let (sign, seconds) = words.signed()?;
    let frames = time(seconds)?;
    plain(match sign {
        None => Change::Seek(frames),
        Some('-') => Change::SeekBy(-frames.cast_signed()),
        Some(_) => Change::SeekBy(frames.cast_signed()),
    })
}

fn changes(words: &mut Arguments<'_>, brief: bool) -> Result<Command, Ack> {
    Ok(Command::Changes {
        since: words.number()?,
        within: words.range_or_all()?,
        brief,
    })
}

/// Everything lies in one folder.
fn folder(words: &mut Arguments<'_>) -> Result<Command, Ack> {
    let named = match words.is_empty() {
        true => "",
        false => words.word()?,
    };
    match named.trim_matches('/') {
        "" => Query::read(words, false).map(Command::Songs),
        other => Err(Ack::new(
            AckCode::NotThere,
            format!("there is no folder {other}"),
        )),
    }
}

/// `list TAG [FILTER] [group TAG]…`
fn values(words: &mut Arguments<'_>) -> Result<Command, Ack> {
    let mut tags = vec![words.tag()?];
    while let Some(name) = words.last_after("group") {
        tags.insert(0, Tag::called(name)?);
    }
    // Before there were filters, the albums of an artist were asked for by his name alone.
    let filter = match words.0 {
        [artist] if !artist.starts_with('(') => {
            let pair = ["Artist".to_owned(), artist.clone()];
            words.skip();
            Filter::read(&mut Arguments(&pair), false)?
        }
        _ => Filter::read(words, false)?,
    };
    Ok(Command::Values { tags, filter })
}

fn count(words: &mut Arguments<'_>) -> Result<Command, Ack> {
    let by = words.last_after("group").map(Tag::called).transpose()?;
    let filter = Filter::read(words, false)?;
    Ok(Command::Count { filter, by })
}

fn partition(words: &mut Arguments<'_>) -> Result<Command, Ack> {
    match words.word()? {
        "default" => NOTHING,
        other => Err(Ack::new(
            AckCode::NotThere,
            format!("there is no partition {other}"),
        )),
    }
}

fn tag_types(words: &mut Arguments<'_>) -> Result<Command, Ack> {
    if words.is_empty() {
        return say("tagtype: Artist\ntagtype: Album\ntagtype: Title\n");
    }
    // Who wants fewer tags passes over the others.
    words.skip();
    NOTHING
}

/// The loudest that clients know is 100.
fn percent(word: &str) -> Result<u16, Ack> {
    let percent = number(word)?;
    let percent = u16::try_from(percent)
        .ok()
        .filter(|percent| *percent <= 100);
    percent.ok_or_else(|| Ack::argument(format!("{word} is more than 100 per cent")))
}

#[cfg(test)]
mod tests {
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
    fn the_queue_is_changed_in_many_words() {
        let plain = [
            ("next", Change::Next(None)),
            ("play", Change::Resume),
            ("play \"-1\"", Change::Resume),
            ("pause 1", Change::Pause),
            ("pause 0", Change::Resume),
            ("pause", Change::Toggle),
            ("stop", Change::Pause),
            ("random 1", Change::Shuffle),
            ("shuffle", Change::Shuffle),
            ("seekcur 41.5", Change::Seek(2_075)),
            ("seekcur +10", Change::SeekBy(500)),
            ("seekcur -10", Change::SeekBy(-500)),
        ];
        for (line, change) in plain {
            assert_eq!(read(line), Command::Order(Order::Plain(change)), "{line}");
        }
        let add = |place, tells_id| Order::Add {
            file: "a.opus".into(),
            place,
            tells_id,
        };
        let orders = [
            ("play 3", Order::Play(at(3))),
            ("playid 3", Order::Play(Songs::Id(3))),
            ("seek 3 41.5", Order::Seek(at(3), 2_075)),
            ("delete 3:5", Order::Remove(Songs::At(3..5))),
            ("moveid 7 +0", Order::Move(Songs::Id(7), Place::After(0))),
            ("swap 1 2", Order::Swap(at(1), at(2))),
            ("add a.opus", add(None, false)),
            ("addid a.opus 2", add(Some(Place::At(2)), true)),
            ("repeat 1", Order::Repeat(true)),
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
    fn what_clients_say_when_they_connect_is_understood() {
        for line in [
            "tagtypes clear",
            "tagtypes enable Artist Album Title Track Disc",
            "consume 0",
            "crossfade 0",
            "random 0",
            "partition default",
            "decoders",
            "listplaylists",
        ] {
            assert_eq!(read(line), Command::Say(""), "{line}");
        }
        assert_eq!(read("lsinfo \"/\""), read("listallinfo"));
        let values = read("list album group albumartist group date");
        let Command::Values { tags, filter } = values else {
            panic!("{values:?}")
        };
        let names: Vec<&str> = tags.iter().map(|tag| tag.name).collect();
        assert_eq!(names, ["AlbumArtist", "Date", "Album"]);
        assert_eq!(filter, Filter::All(vec![]));
        assert_eq!(read("list album Miles"), read("list album artist Miles"));
        assert_ne!(read("list album \"(artist == 'a')\""), read("list album"));
    }

    #[test]
    fn what_cannot_be_done_is_refused_with_the_reason() {
        for (line, code, why) in [
            ("", AckCode::Unknown, ""),
            (
                "sticker get song a b",
                AckCode::Unknown,
                "unknown command sticker",
            ),
            ("update", AckCode::Unknown, "update"),
            ("consume 1", AckCode::Argument, "stay in the queue"),
            ("play x", AckCode::Argument, "not a non-negative integer"),
            ("play 1 2", AckCode::Argument, "too many"),
            ("seek 1", AckCode::Argument, "missing"),
            ("repeat 2", AckCode::Argument, "neither 0 nor 1"),
            ("setvol 101", AckCode::Argument, "100 per cent"),
            ("shuffle 1:3", AckCode::Argument, "leave out the range"),
            ("lsinfo /etc", AckCode::NotThere, "no folder"),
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
}
