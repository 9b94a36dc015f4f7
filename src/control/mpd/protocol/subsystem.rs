//! The subsystems that an MPD client can wait for with `idle`.

use super::{Ack, words};

/// What changes here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subsystem {
    /// What plays, whether it is paused, and where it is.
    Player,
    /// The queue.
    Playlist,
    /// How loud it is.
    Mixer,
    /// Whether songs are repeated.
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

/// What there is at MPD, and never changes here.
const STILL: [&str; 6] = [
    "partition",
    "sticker",
    "subscription",
    "message",
    "neighbor",
    "mount",
];

impl Subsystem {
    /// All of them.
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

    /// As clients call it.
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

    /// What is waited for by `idle`, with names or without.
    ///
    /// # Errors
    /// If nothing is called so.
    pub fn awaited(line: &str) -> Result<Vec<Subsystem>, Ack> {
        let names = words(line)?.split_off(1);
        let called = |name: &String| {
            let mut all = Subsystem::ALL.into_iter();
            let found = all.find(|subsystem| subsystem.name() == name);
            match found.is_some() || STILL.contains(&name.as_str()) {
                true => Ok(found),
                false => Err(Ack::argument(format!("unknown subsystem {name}"))),
            }
        };
        match names.is_empty() {
            true => Ok(Subsystem::ALL.to_vec()),
            false => names
                .iter()
                .filter_map(|name| called(name).transpose())
                .collect(),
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
