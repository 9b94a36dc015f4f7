//! The reasons why an edit of the site is refused.

use crate::wording::Wording;
use lanradio_wire::site::Key;

/// The most rooms or ids that an error lists.
const MAX_LISTED: usize = 12;

/// Why an edit is refused. Its [`wording`](Refusal::wording) includes the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum Refusal {
    #[error("there is no room {}; {}", called(name), list_rooms(rooms))]
    NoSuchRoom { name: String, rooms: Vec<String> },
    #[error(
        "{name} can mean several speakers; use one of their ids instead: {}",
        list(ids)
    )]
    Ambiguous { name: String, ids: Vec<String> },
    #[error("no room is listening")]
    NoRooms,
    #[error(
        "{room} has its own {flag}, which beats the site; remove that flag or setting on its computer, and restart lanradio there"
    )]
    Fixed { room: String, flag: &'static str },
    #[error("{0} is tied to its station, because it sends or has its own setting")]
    Tied(String),
    #[error("{0} runs an older lanradio, which does not have that setting; update that computer")]
    Outdated(String),
    #[error("{0} is online; stop lanradio there first, or silence it")]
    Online(String),
    #[error("there is no station named {0}")]
    NoSuchStation(String),
    #[error("the station {0} is in use; tune its rooms to another station, and stop its senders")]
    StationInUse(String),
    #[error("there is no playlist named {0}")]
    NoSuchPlaylist(String),
    #[error("there is no radio named {0}")]
    NoSuchRadio(String),
    #[error("the playlist {name} has no song at that position: it has {songs}")]
    NoSuchPosition { name: String, songs: usize },
    #[error("that song is no longer in the playlist {0}; check the list, and try again")]
    NoSuchEntry(String),
    #[error("there is already a radio named {0}; choose another name, or delete that one first")]
    RadioExists(String),
    #[error("there is already a playlist named {0}; choose another name, or delete that one first")]
    PlaylistExists(String),
    #[error("a playlist can hold at most {0} songs; choose fewer, or use a second playlist")]
    PlaylistTooLong(usize),
    #[error(
        "the site has no room for more: it holds at most {playlists} playlists, with {songs} songs in all; delete a playlist first"
    )]
    TooManyPlaylists { playlists: usize, songs: usize },
    #[error(
        "the site has no room for more: it holds at most {0} radios, or fewer with long addresses; remove a radio first"
    )]
    TooManyRadios(usize),
    #[error(
        "this address has a login, which anybody on the network could read; give the site a passphrase"
    )]
    LoginWithoutPassphrase,
    #[error("the site remembers no change that can be undone")]
    NothingToUndo,
    #[error("the site does not remember that change, so it cannot be undone")]
    NoSuchChange,
    #[error(
        "cannot undo the change that {0}, because somebody has changed the same thing since; edit it instead"
    )]
    ChangedSince(String),
    #[error("somebody else has just {0}; check that, and try again")]
    Stale(String),
    #[error("this needs confirmation: {}", .0.join(" "))]
    SideEffects(Vec<String>),
    #[error("no computer of another site is running on this network, so there is nothing to join")]
    NoOtherSite,
    #[error("{0}")]
    Invalid(String),
    #[error(
        "the site is full or holds a forged entry; make a backup, reset every resident computer, and restore the backup"
    )]
    Full,
    #[error("nothing was changed, because the disk of {0} is full; free some space on it")]
    DiskFull(String),
    #[error(
        "nothing was changed, because the disk of {0} cannot be written; check that disk, and restart that computer"
    )]
    DiskBroken(String),
    #[error(
        "nothing was changed, because no running computer has a working disk; switch on a resident computer, or check its disk"
    )]
    NoDisk,
    #[error("too many changes at once; try again")]
    Busy,
}

impl Refusal {
    /// The reason and the remedy, with the command that a terminal adds.
    pub fn wording(&self) -> Wording {
        const LISTEN: &str = "; run lanradio listen in a room first";
        let command = match self {
            Self::NoRooms => LISTEN,
            Self::NoSuchRoom { rooms, .. } if rooms.is_empty() => LISTEN,
            Self::Ambiguous { .. } => " (see lanradio rooms)",
            Self::Tied(_) => " (--station); run lanradio listen there without that flag or setting",
            Self::Online(_) => " with lanradio tune",
            Self::NoSuchStation(_) => "; see lanradio rooms",
            Self::NoSuchPlaylist(_) => "; see lanradio playlist",
            Self::NoSuchRadio(_) => "; see lanradio radio",
            Self::NoSuchPosition { .. } => " (see lanradio playlist show)",
            Self::LoginWithoutPassphrase => {
                " with lanradio key, or run lanradio send with the address"
            }
            Self::Full => " (lanradio site export, site reset and site import)",
            _ => "",
        };
        Wording::with_command(self.to_string(), command)
    }

    /// The refusal of a backup with a wrong value at this key.
    pub(super) fn invalid_backup(Key { table, row, column }: &Key) -> Refusal {
        Refusal::Invalid(format!(
            "{table}.{row}.{column} is not valid; compare it with a new backup"
        ))
    }
}

/// The web page asks for rooms by id, which would mean nothing to its user.
fn called(name: &str) -> String {
    if name.len() == 16 && name.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        "like that any more".into()
    } else {
        format!("named {name}")
    }
}

fn list_rooms(rooms: &[String]) -> String {
    match rooms {
        [] => "no room is listening".into(),
        rooms => format!("the rooms are: {}", list(rooms)),
    }
}

fn list(words: &[String]) -> String {
    let more = if words.len() > MAX_LISTED {
        ", …"
    } else {
        ""
    };
    words[..words.len().min(MAX_LISTED)].join(", ") + more
}
