//! Parsed MPD commands.

use std::ops::Range;

use super::arguments::{Place, Songs};
use super::filter::Filter;
use super::query::Query;
use super::tag::Tag;
use lanradio_wire::command::Change;
use lanradio_wire::room::VolumeChange;

/// A client's command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Responds with these fixed lines.
    Say(&'static str),
    /// `commands` and `notcommands`: lists the commands that this client may or may not use.
    Commands {
        /// True for `commands`, false for `notcommands`.
        are_allowed: bool,
    },
    /// Lists or selects the tags that responses to this client include.
    TagTypes(TagTypes),
    /// Authenticates with this password.
    Password(String),
    /// Closes the connection.
    Close,
    /// Reports the player's state.
    Status,
    /// Reports the current song.
    CurrentSong,
    /// Lists songs of the queue.
    Queue(Songs),
    /// Lists the position and the URI of each song of the queue.
    QueueFiles,
    /// Lists the songs that have changed since a version of the queue.
    Changes {
        /// The version that the client has.
        since: u32,
        /// The songs to consider.
        within: Songs,
        /// Lists only positions and ids, without tags.
        brief: bool,
    },
    /// Searches the queue.
    Find(Query),
    /// Reads the library.
    Lookup(Lookup),
    /// Sets the site's crossfade, in seconds.
    Crossfade(u32),
    /// Makes every computer rescan its folders.
    Update,
    /// Adds songs to the queue or to a saved playlist.
    Add(Add),
    /// Reads or changes the saved playlists.
    Stored(Stored),
    /// Fetches a part of a song's picture.
    Picture {
        /// The song's file.
        file: String,
        /// The offset of the part, in bytes.
        from: usize,
        /// The command is `albumart` instead of `readpicture`: a missing picture is an error, and the response has no media type.
        is_old: bool,
    },
    /// `binarylimit`: sets the size of a picture's parts, in bytes.
    PictureBytes(usize),
    /// Reports the volume.
    Volume,
    /// Lists the rooms as outputs.
    Outputs,
    /// Changes the queue or the playback.
    Order(Order),
    /// Changes the volume of all rooms together.
    Turn(VolumeChange),
    /// Unmutes (`true`), mutes (`false`) or toggles (`None`) the room with this output id.
    Switch(u32, Option<bool>),
}

/// A command that changes the queue or the playback.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Order {
    /// A change that names no song.
    Plain(Change),
    /// Resume, or start the queue that was built after a `clear`.
    Start,
    /// Play this song from the given frame.
    Seek(Songs, u64),
    /// Play this song from its beginning, even if playback is paused.
    Play(Songs),
    /// Remove songs.
    Remove(Songs),
    /// Move songs.
    Move(Songs, Place),
    /// Swap two songs.
    Swap(Songs, Songs),
    /// Turn repeating the queue on or off.
    Repeat(bool),
    /// Repeat only the current song (`true`), or the whole queue.
    Single(bool),
    /// Turn on or off the shuffling of the queue and of what is added to it.
    Random(bool),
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
    /// `listfiles`: the names of its own songs and folders.
    Names,
    /// `listall`: the URIs of everything in and below it.
    All,
    /// `listallinfo`: everything in and below it, with tags.
    AllInfo,
}

/// A command that adds songs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Add {
    /// The songs to add.
    pub source: Source,
    /// The saved playlist to add to; `None` for the queue.
    pub playlist: Option<String>,
    /// Where to insert the songs; `None` for the end.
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

/// A command about saved playlists. The first field is the playlist's name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stored {
    /// Lists the names of all playlists.
    Names,
    /// Lists the URIs of a playlist's songs.
    Files(String),
    /// Lists a playlist's songs with their tags.
    Songs(String),
    /// Saves the queue under this name.
    Save(String),
    /// Deletes a playlist.
    Delete(String),
    /// Renames a playlist.
    Rename(String, String),
    /// Removes all songs from a playlist.
    Clear(String),
    /// Removes the songs at these positions.
    Remove(String, Range<usize>),
    /// Moves the song at one position to another.
    Move(String, usize, usize),
}
