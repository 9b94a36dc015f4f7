//! MPD commands, once they are parsed.

use std::ops::Range;

use super::arguments::{Place, Songs};
use super::filter::Filter;
use super::query::Query;
use super::tag::Tag;
use lanradio_wire::command::Change;
use lanradio_wire::room::VolumeChange;

/// What a client wants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// These lines, whatever plays.
    Say(&'static str),
    /// The names of the commands that this client may use, or of the others.
    Commands {
        /// Which of the two.
        are_allowed: bool,
    },
    /// Lists or chooses the tags that responses to this client have.
    TagTypes(TagTypes),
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
    /// The position and the URI of each song of the queue.
    QueueFiles,
    /// The songs of the queue that have changed since a version of the queue.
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
    /// Reads the library.
    Lookup(Lookup),
    /// Has every computer check its folders.
    Update,
    /// Adds songs to the queue or to a saved playlist.
    Add(Add),
    /// Reads or changes the saved playlists.
    Stored(Stored),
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
    /// Resume, or start the queue that was built after a `clear`.
    Start,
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
    /// Begin the queue again after its end, or do not.
    Repeat(bool),
    /// Repeat only the song that plays, or all.
    Single(bool),
}

/// The subcommands of `tagtypes`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TagTypes {
    /// Lists the enabled tags.
    List,
    /// Enables these tags.
    Enable(Vec<Tag>),
    /// Disables these tags.
    Disable(Vec<Tag>),
}

/// A query of the library.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lookup {
    /// `find` and `search`.
    Songs(Query),
    /// `list`: the distinct values of some tags.
    Values {
        /// The outermost group comes first, and the listed tag last.
        tags: Vec<Tag>,
        /// Selects the songs.
        filter: Filter,
    },
    /// `count`: the number and the length of songs.
    Count {
        /// Selects the songs.
        filter: Filter,
        /// Counts for each value of this tag.
        by: Option<Tag>,
    },
    /// The contents of the folder with this URI, or one song.
    Folder(String, Listing),
    /// `stats`.
    Statistics,
}

/// The ways to list a folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Listing {
    /// `lsinfo`: its own songs and folders, with tags.
    Info,
    /// `listfiles`: their names.
    Names,
    /// `listall`: the URIs of everything in and below it.
    All,
    /// `listallinfo`: the same with tags.
    AllInfo,
}

/// A command that adds songs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Add {
    /// What it adds.
    pub source: Source,
    /// The saved playlist that it adds to; none for the queue.
    pub playlist: Option<String>,
    /// Where; none for the end.
    pub place: Option<Place>,
}

/// What an [`Add`] adds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// A song, a folder or an address.
    Uri(String),
    /// `addid`: a song or an address, whose id in the queue is the response.
    One(String),
    /// The result of a query.
    Found(Query),
    /// These positions of a saved playlist.
    Playlist(String, Range<usize>),
}

/// A command about saved playlists. The first text is the playlist's name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stored {
    /// Lists their names.
    Names,
    /// Lists the URIs of its songs.
    Files(String),
    /// Lists its songs with their tags.
    Songs(String),
    /// Saves the queue under this name.
    Save(String),
    /// Deletes it.
    Delete(String),
    /// Gives it another name.
    Rename(String, String),
    /// Removes all its songs.
    Clear(String),
    /// Removes the songs at these positions.
    Remove(String, Range<usize>),
    /// Moves the song at one position to another.
    Move(String, usize, usize),
}
