//! The subsystems that an MPD client can wait for with `idle`.

use super::{Ack, words};

/// A part of the server's state whose changes `idle` reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subsystem {
    /// The current song, the pause state and the position.
    Player,
    /// The queue.
    Playlist,
    /// The volume.
    Mixer,
    /// The repeat mode.
    Options,
    /// The rooms.
    Output,
    /// The library.
    Database,
    /// A scan of the library has begun or ended.
    Update,
    /// The saved playlists and radios.
    StoredPlaylist,
}

/// How often each [`Subsystem`] has changed.
pub type Changes = [u32; Subsystem::ALL.len()];

/// MPD's other subsystems. Clients may wait for them, but they never change here.
const UNCHANGING: [&str; 6] = [
    "partition",
    "sticker",
    "subscription",
    "message",
    "neighbor",
    "mount",
];

impl Subsystem {
    /// All subsystems, in the order of their indices in `Changes`.
    pub const ALL: [Subsystem; 8] = [
        Subsystem::Player,
        Subsystem::Playlist,
        Subsystem::Mixer,
        Subsystem::Options,
        Subsystem::Output,
        Subsystem::Database,
        Subsystem::Update,
        Subsystem::StoredPlaylist,
    ];

    /// The subsystem's name in the protocol.
    pub fn name(self) -> &'static str {
        match self {
            Subsystem::Player => "player",
            Subsystem::Playlist => "playlist",
            Subsystem::Mixer => "mixer",
            Subsystem::Options => "options",
            Subsystem::Output => "output",
            Subsystem::Database => "database",
            Subsystem::Update => "update",
            Subsystem::StoredPlaylist => "stored_playlist",
        }
    }

    /// Parses an `idle` line into the subsystems to wait for. A line without names means all of them.
    ///
    /// # Errors
    /// If a name is unknown.
    pub fn awaited(line: &str) -> Result<Vec<Subsystem>, Ack> {
        let names = words(line)?.split_off(1);
        let by_name = |name: &String| {
            let mut all = Subsystem::ALL.into_iter();
            let found = all.find(|subsystem| subsystem.name() == name);
            if found.is_some() || UNCHANGING.contains(&name.as_str()) {
                Ok(found)
            } else {
                Err(Ack::argument(format!("unknown subsystem {name}")))
            }
        };
        if names.is_empty() {
            Ok(Subsystem::ALL.to_vec())
        } else {
            names
                .iter()
                .filter_map(|name| by_name(name).transpose())
                .collect()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_wait_for_all_or_for_what_they_name() {
        let awaited = |line: &str| Subsystem::awaited(line).ok();
        assert_eq!(awaited("idle"), Some(Subsystem::ALL.to_vec()));
        let some = vec![Subsystem::Mixer, Subsystem::Player];
        assert_eq!(awaited("idle mixer \"player\" sticker"), Some(some));
        assert_eq!(awaited("idle mount"), Some(vec![]));
        assert_eq!(awaited("idle weather"), None);
    }
}
