//! The supported MPD commands and their parsers.
//!
//! [`COMMANDS`] lists them all. Clients show a button for each listed command, so unlisted commands are refused and no command is listed
//! without an effect. On connecting, clients also query features that do not exist here, and get the response of a server that has none.

use super::arguments::{Arguments, Place, Songs, number, place, range, time};
use super::command::{Add, Command, Listing, Lookup, Order, Source, Stored, TagTypes};
use super::filter::Filter;
use super::query::Query;
use super::tag::Tag;
use super::{Ack, AckCode, words};
use lanradio_wire::command::Change;
use lanradio_wire::room::VolumeChange;

/// A parser for the arguments of one command.
type Parser = fn(&mut Arguments<'_>) -> Result<Command, Ack>;

const COMMANDS: &[(&str, Parser)] = &[
    ("add", |words| add(Source::Uri(words.text()?), words)),
    ("addid", |words| add(Source::One(words.text()?), words)),
    ("albumart", |words| picture(words, true)),
    ("binarylimit", |words| {
        Ok(Command::PictureBytes(words.number()? as usize))
    }),
    ("channels", |_| NOTHING),
    ("clear", |_| plain(Change::Clear)),
    ("clearerror", |_| NOTHING),
    ("close", |_| Ok(Command::Close)),
    ("commands", |_| Ok(Command::Commands { are_allowed: true })),
    ("count", count),
    ("crossfade", |words| Ok(Command::Crossfade(words.number()?))),
    ("currentsong", |_| Ok(Command::CurrentSong)),
    ("decoders", |_| NOTHING),
    ("delete", |words| order(Order::Remove(words.range()?))),
    ("deleteid", |words| order(Order::Remove(words.id()?))),
    ("disableoutput", |words| switch(words, Some(false))),
    ("enableoutput", |words| switch(words, Some(true))),
    ("find", |words| {
        look_up(Lookup::Songs(Query::read(words, false)?))
    }),
    ("findadd", |words| add_found(None, words, false)),
    ("getvol", |_| Ok(Command::Volume)),
    ("list", values),
    ("listall", |words| folder(words, Listing::All)),
    ("listallinfo", |words| folder(words, Listing::AllInfo)),
    ("listfiles", |words| folder(words, Listing::Names)),
    ("listmounts", |_| fixed_response("mount: \n")),
    ("listpartitions", |_| fixed_response("partition: default\n")),
    ("listplaylist", |words| stored(Stored::Files(words.text()?))),
    ("listplaylistinfo", |words| {
        stored(Stored::Songs(words.text()?))
    }),
    ("listplaylists", |_| stored(Stored::Names)),
    ("load", load),
    ("lsinfo", |words| folder(words, Listing::Info)),
    ("move", |words| {
        order(Order::Move(words.range()?, words.place()?))
    }),
    ("moveid", |words| {
        order(Order::Move(words.id()?, words.place()?))
    }),
    ("next", |_| plain(Change::Next(None))),
    ("notcommands", |_| {
        Ok(Command::Commands { are_allowed: false })
    }),
    ("outputs", |_| Ok(Command::Outputs)),
    ("partition", partition),
    ("password", |words| {
        Ok(Command::Password(words.word()?.into()))
    }),
    ("pause", |words| {
        if words.is_empty() {
            plain(Change::Toggle)
        } else if words.switch()? {
            plain(Change::Pause)
        } else {
            order(Order::Start)
        }
    }),
    ("ping", |_| NOTHING),
    ("play", |words| play(words, |words| words.position())),
    ("playid", |words| play(words, |words| words.id())),
    ("playlist", |_| Ok(Command::QueueFiles)),
    ("playlistadd", add_to_playlist),
    ("playlistclear", |words| {
        stored(Stored::Clear(words.text()?))
    }),
    ("playlistdelete", |words| {
        stored(Stored::Remove(words.text()?, range(words.word()?)?))
    }),
    ("playlistfind", |words| {
        Ok(Command::Find(Query::read(words, false)?))
    }),
    ("playlistid", |words| {
        if words.is_empty() {
            Ok(Command::Queue(Songs::ALL))
        } else {
            Ok(Command::Queue(words.id()?))
        }
    }),
    ("playlistinfo", |words| {
        Ok(Command::Queue(words.range_or_all()?))
    }),
    ("playlistmove", |words| {
        stored(Stored::Move(
            words.text()?,
            words.number()? as usize,
            words.number()? as usize,
        ))
    }),
    ("playlistsearch", |words| {
        Ok(Command::Find(Query::read(words, true)?))
    }),
    ("plchanges", |words| changes(words, false)),
    ("plchangesposid", |words| changes(words, true)),
    ("previous", |_| plain(Change::Previous)),
    ("random", |words| order(Order::Random(words.switch()?))),
    ("readcomments", |words| words.word().and(NOTHING)),
    ("readpicture", |words| picture(words, false)),
    ("rename", |words| {
        stored(Stored::Rename(words.text()?, words.text()?))
    }),
    ("repeat", |words| order(Order::Repeat(words.switch()?))),
    ("replay_gain_status", |_| {
        fixed_response("replay_gain_mode: off\n")
    }),
    ("rescan", update),
    ("rm", |words| stored(Stored::Delete(words.text()?))),
    ("save", |words| stored(Stored::Save(words.text()?))),
    ("search", |words| {
        look_up(Lookup::Songs(Query::read(words, true)?))
    }),
    ("searchadd", |words| add_found(None, words, true)),
    ("searchaddpl", |words| {
        add_found(Some(words.text()?), words, true)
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
        if words.range_or_all()? == Songs::ALL {
            plain(Change::Shuffle)
        } else {
            Err(Ack::argument(
                "shuffle always applies to all upcoming songs: leave out the range",
            ))
        }
    }),
    ("single", |words| order(Order::Single(words.single_mode()?))),
    ("stats", |_| look_up(Lookup::Statistics)),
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
    ("update", update),
    ("urlhandlers", |_| {
        fixed_response("handler: http://\nhandler: https://\n")
    }),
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

/// Unsupported features that clients turn off when they connect: the command, its argument for off, and the error for any other argument.
const ALWAYS_OFF: [(&str, &str, &str); 2] = [
    (
        "consume",
        "0",
        "consume is not supported: played songs stay in the queue",
    ),
    (
        "replay_gain_mode",
        "off",
        "replay_gain_mode is not supported",
    ),
];

const NOTHING: Result<Command, Ack> = Ok(Command::Say(""));

impl Command {
    /// Parses a line. Also returns the command's name, which is empty if the command is unknown.
    pub fn read(line: &str) -> (&'static str, Result<Command, Ack>) {
        let words = match words(line) {
            Ok(words) => words,
            Err(ack) => return ("", Err(ack)),
        };
        let Some((name, words)) = words.split_first() else {
            return ("", NOTHING);
        };
        if let Some((known, off, why)) = ALWAYS_OFF.iter().find(|(known, ..)| known == name) {
            return if words == [*off] {
                (known, NOTHING)
            } else {
                (known, Err(Ack::argument(*why)))
            };
        }
        let Some((known, read)) = COMMANDS.iter().find(|(known, _)| known == name) else {
            let text = format!("unknown command {name}");
            return ("", Err(Ack::new(AckCode::Unknown, text)));
        };
        let mut words = Arguments(words);
        let command = read(&mut words);
        if command.is_ok() && !words.is_empty() {
            (known, Err(Ack::argument("too many arguments")))
        } else {
            (known, command)
        }
    }

    /// The names of all supported commands.
    pub fn names() -> impl Iterator<Item = &'static str> {
        COMMANDS.iter().map(|(name, _)| *name)
    }
}

fn fixed_response(lines: &'static str) -> Result<Command, Ack> {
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

fn look_up(lookup: Lookup) -> Result<Command, Ack> {
    Ok(Command::Lookup(lookup))
}

fn stored(stored: Stored) -> Result<Command, Ack> {
    Ok(Command::Stored(stored))
}

fn add(source: Source, words: &mut Arguments<'_>) -> Result<Command, Ack> {
    let place = words.optional(Arguments::place)?;
    Ok(Command::Add(Add {
        source,
        playlist: None,
        place,
    }))
}

/// `FILTER [sort TAG] [window START:END] [position PLACE]`
fn add_found(
    playlist: Option<String>,
    words: &mut Arguments<'_>,
    is_search: bool,
) -> Result<Command, Ack> {
    let place = words.last_after("position").map(place).transpose()?;
    // Without this check, a client that forgets the filter would add the whole library.
    if words.is_empty() {
        return Err(Ack::argument("the filter is missing"));
    }
    let source = Source::Found(Query::read(words, is_search)?);
    Ok(Command::Add(Add {
        source,
        playlist,
        place,
    }))
}

fn add_to_playlist(words: &mut Arguments<'_>) -> Result<Command, Ack> {
    let playlist = Some(words.text()?);
    let source = Source::Uri(words.text()?);
    let place = words
        .optional(Arguments::number)?
        .map(|at| Place::At(at as usize));
    Ok(Command::Add(Add {
        source,
        playlist,
        place,
    }))
}

/// `load NAME [START:END] [PLACE]`
fn load(words: &mut Arguments<'_>) -> Result<Command, Ack> {
    let name = words.text()?;
    let part = words.optional(|words| range(words.word()?))?;
    add(Source::Playlist(name, part.unwrap_or(0..usize::MAX)), words)
}

/// A scan always covers the whole library, whichever folder is named.
fn update(words: &mut Arguments<'_>) -> Result<Command, Ack> {
    words.optional(Arguments::word)?;
    Ok(Command::Update)
}

fn picture(words: &mut Arguments<'_>, is_old: bool) -> Result<Command, Ack> {
    Ok(Command::Picture {
        file: words.word()?.to_owned(),
        from: words.number()? as usize,
        is_old,
    })
}

/// `play` and `playid`: plays the song that `song` parses, or resumes if there is no argument.
fn play(
    words: &mut Arguments<'_>,
    song: fn(&mut Arguments<'_>) -> Result<Songs, Ack>,
) -> Result<Command, Ack> {
    if words.is_empty() || words.0 == ["-1"] {
        words.skip();
        return order(Order::Start);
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

fn folder(words: &mut Arguments<'_>, listing: Listing) -> Result<Command, Ack> {
    let uri = words.optional(Arguments::text)?;
    look_up(Lookup::Folder(uri.unwrap_or_default(), listing))
}

/// `list TAG [FILTER] [group TAG]…`
fn values(words: &mut Arguments<'_>) -> Result<Command, Ack> {
    let mut tags = vec![words.tag()?];
    while let Some(name) = words.last_after("group") {
        let group = Tag::by_name(name)?;
        if tags.contains(&group) {
            return Err(Ack::argument(format!("the tag {name} is named twice")));
        }
        tags.push(group);
    }
    tags.rotate_left(1);
    // The oldest clients ask for the albums of an artist with the name alone.
    let filter = match words.0 {
        [artist] if !artist.starts_with('(') => {
            let pair = ["Artist".to_owned(), artist.clone()];
            words.skip();
            Filter::read(&mut Arguments(&pair), false)?
        }
        _ => Filter::read(words, false)?,
    };
    look_up(Lookup::Values { tags, filter })
}

fn count(words: &mut Arguments<'_>) -> Result<Command, Ack> {
    let by = words.last_after("group").map(Tag::by_name).transpose()?;
    let filter = Filter::read(words, false)?;
    look_up(Lookup::Count { filter, by })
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
    let subcommand = words.optional(Arguments::word)?;
    // Ignore unknown tags, which a newer client may name.
    let named = words
        .0
        .iter()
        .filter_map(|name| Tag::by_name(name).ok())
        .collect();
    words.skip();
    Ok(Command::TagTypes(match subcommand {
        None => TagTypes::List,
        Some("all") => TagTypes::Enable(Tag::supported().collect()),
        Some("clear") => TagTypes::Disable(Tag::supported().collect()),
        Some("enable") => TagTypes::Enable(named),
        Some("disable") => TagTypes::Disable(named),
        Some(other) => {
            return Err(Ack::argument(format!(
                "{other} is none of all, clear, enable and disable"
            )));
        }
    }))
}

/// Parses a volume. MPD's scale ends at 100.
fn percent(word: &str) -> Result<u16, Ack> {
    let percent = number(word)?;
    let percent = u16::try_from(percent)
        .ok()
        .filter(|percent| *percent <= 100);
    percent.ok_or_else(|| Ack::argument(format!("{word} is more than 100 per cent")))
}

#[cfg(test)]
mod tests;
