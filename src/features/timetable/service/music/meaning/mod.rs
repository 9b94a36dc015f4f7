//! What the name of a rule's music stands for.
//!
//! A name with a kind means the thing of that kind and name, or nothing. A name without one is tried as each kind in turn. Only then is
//! the library searched, because release 0.1.2 has accepted rules with a part of a song's title.

use std::collections::BTreeSet;

use crate::api::error::RequestError;
use crate::features::library::choice::{Choice, Kind};
use lanradio_catalog::{Catalog, Song, SongId, Years, fold};
use lanradio_core::site::Saved;
use lanradio_sys::system::advice::argument;
use lanradio_timetable::Rule;
use lanradio_timetable::states::MusicKind;

/// The kinds that a name without one is tried as, unless it is that of a saved playlist. Those that release 0.1.2 knows come first, so
/// its rules keep their meaning. The song comes last, so an album is not taken for its title track.
const GUESSES: [MusicKind; 8] = [
    MusicKind::Radio,
    MusicKind::Folder,
    MusicKind::Album,
    MusicKind::Artist,
    MusicKind::Playlist,
    MusicKind::Genre,
    MusicKind::Year,
    MusicKind::Song,
];

/// The music as a rule names it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::features::timetable::service) struct Name {
    pub(in crate::features::timetable::service) text: String,
    pub(in crate::features::timetable::service) kind: Option<MusicKind>,
}

/// The music that a name stands for at the moment.
pub(super) struct Meaning<'a> {
    lookup: Lookup<'a>,
    /// The kind that the rule has given.
    given: Option<MusicKind>,
    /// The kind of `choice`; `None` if only a search has found it.
    kind: Option<MusicKind>,
    choice: Choice,
    /// A radio has none.
    songs: Vec<SongId>,
}

/// A name, and where to look for it.
#[derive(Clone, Copy)]
struct Lookup<'a> {
    text: &'a str,
    catalog: &'a Catalog,
    saved: &'a Saved,
}

impl Name {
    /// The name of a rule's music, if it plays any.
    pub(in crate::features::timetable::service) fn of(rule: &Rule) -> Option<Name> {
        Some(Name {
            text: rule.music()?.into(),
            kind: rule.music_kind,
        })
    }

    pub(super) fn is_of(&self, rule: &Rule) -> bool {
        rule.music() == Some(self.text.as_str()) && rule.music_kind == self.kind
    }

    /// The error for a site that lacks this music.
    pub(super) fn not_found(&self) -> RequestError {
        let text = &self.text;
        match (self.kind, text.parse::<Years>()) {
            (Some(MusicKind::Playlist), _) => RequestError::NoSuchPlaylist(text.clone()),
            (Some(MusicKind::Radio), _) => RequestError::NoSuchRadio(text.clone()),
            (Some(MusicKind::Year), Err(error)) => RequestError::Invalid(error.to_string()),
            (Some(kind), _) => RequestError::NotInLibrary(format!("the {kind} {text:?}")),
            (None, _) => RequestError::NotInLibrary(format!("{text:?}")),
        }
    }
}

impl<'a> Meaning<'a> {
    /// Resolves a name.
    ///
    /// # Errors
    /// If the site has no such music, or it has no songs.
    pub(super) fn of(
        name: &'a Name,
        catalog: &'a Catalog,
        saved: &'a Saved,
    ) -> Result<Meaning<'a>, RequestError> {
        let lookup = Lookup {
            text: &name.text,
            catalog,
            saved,
        };
        let named = match name.kind {
            Some(kind) => lookup.first(kind),
            None => lookup.guess(),
        };
        let (kind, choice) = match named {
            Some((kind, choice)) => (Some(kind), choice),
            None if name.kind.is_none() => (None, lookup.search().ok_or_else(|| name.not_found())?),
            None => return Err(name.not_found()),
        };
        let songs = match choice {
            Choice::Radio(_) => Vec::new(),
            _ => choice.songs(catalog, saved)?,
        };
        Ok(Meaning {
            lookup,
            given: name.kind,
            kind,
            choice,
            songs,
        })
    }

    /// Its kind; `None` if only a search has found it.
    pub(super) fn kind(&self) -> Option<MusicKind> {
        self.kind
    }

    /// A name for its folder that no other folder answers to, if the given name is ambiguous.
    pub(super) fn unique_folder_name(&self) -> Option<String> {
        match &self.choice {
            Choice::Folder(path) if self.lookup.all(MusicKind::Folder).len() > 1 => {
                Some(format!("{path}/"))
            }
            _ => None,
        }
    }

    /// The only song that a name without a kind stands for. It may be all that is left of what was meant. A folder or a playlist with one
    /// song raises no such doubt.
    pub(super) fn single_song(&self) -> Option<Song<'a>> {
        let is_collection = matches!(self.kind, Some(MusicKind::Playlist | MusicKind::Folder));
        match self.songs[..] {
            [song] if self.given.is_none() && !is_collection => self.lookup.catalog.song(song),
            _ => None,
        }
    }

    /// A warning for the author of a rule, who may have meant something else.
    pub(super) fn warning(&self) -> Option<String> {
        let text = self.lookup.text;
        if let Some(song) = self.single_song() {
            return Some(format!(
                "{text:?} is only one song, {:?}, which will repeat; for more, name a folder, an album or a playlist",
                song.title()
            ));
        }
        let kind = self.kind?;
        if let Some(other) = self.other_kind() {
            return Some(format!(
                "{text:?} is taken as the {kind} of that name; for the {other}, write {}",
                argument(&format!("{other}:{text}"))
            ));
        }
        let remedy = match &self.choice {
            Choice::Folder(path) if path != text.trim_matches('/') => "give its whole path",
            Choice::Album(_) => "write \"TITLE by ARTIST\"",
            _ => return None,
        };
        (self.lookup.all(kind).len() > 1).then(|| {
            format!("several {kind}s are named {text:?}, and the first will play; to choose one, {remedy}")
        })
    }

    /// The choice to enqueue.
    ///
    /// # Errors
    /// If the computers or disks of all its songs are offline.
    pub(super) fn into_playable(self) -> Result<Choice, RequestError> {
        let mut songs = self
            .songs
            .iter()
            .filter_map(|song| self.lookup.catalog.song(*song));
        if self.kind == Some(MusicKind::Radio) || songs.any(|song| song.is_available()) {
            Ok(self.choice)
        } else {
            Err(RequestError::Unavailable)
        }
    }

    /// Another kind under which a name without a kind stands for other music. Single songs do not count.
    fn other_kind(&self) -> Option<MusicKind> {
        let Lookup { catalog, saved, .. } = self.lookup;
        let own = BTreeSet::from_iter(&self.songs);
        let differs = |choice: &Choice| {
            let songs = choice.songs(catalog, saved).unwrap_or_default();
            BTreeSet::from_iter(&songs) != own
        };
        GUESSES
            .into_iter()
            .filter(|kind| self.given.is_none() && *kind != MusicKind::Song)
            .filter_map(|kind| self.lookup.first(kind))
            .find_map(|(kind, choice)| differs(&choice).then_some(kind))
    }
}

impl Lookup<'_> {
    /// The likeliest thing with this name, of any kind. One with several songs is likelier than a single.
    fn guess(self) -> Option<(MusicKind, Choice)> {
        let is_doubtful = |(kind, choice): &(MusicKind, Choice)| {
            !matches!(kind, MusicKind::Playlist | MusicKind::Folder) && self.is_one_song(choice)
        };
        let mut found = GUESSES.into_iter().filter_map(|kind| self.first(kind));
        let likeliest = self.saved_playlist().or_else(|| found.next())?;
        if is_doubtful(&likeliest) {
            return found.find(|other| !is_doubtful(other)).or(Some(likeliest));
        }
        Some(likeliest)
    }

    fn is_one_song(self, choice: &Choice) -> bool {
        let songs = choice.songs(self.catalog, self.saved);
        songs.is_ok_and(|songs| songs.len() == 1)
    }

    fn saved_playlist(self) -> Option<(MusicKind, Choice)> {
        self.saved.playlist(self.text)?;
        self.first(MusicKind::Playlist)
    }

    fn first(self, kind: MusicKind) -> Option<(MusicKind, Choice)> {
        Some((kind, self.all(kind).into_iter().next()?))
    }

    /// The things of one kind that have this name, the likeliest first.
    fn all(self, kind: MusicKind) -> Vec<Choice> {
        let named = |kind| Choice::named(kind, self.text, self.catalog, self.saved);
        match kind {
            MusicKind::Playlist => named(Kind::Playlist),
            MusicKind::Folder => named(Kind::Folder),
            MusicKind::Album => {
                // A single often has the title of its album.
                let mut albums = named(Kind::Album);
                albums.sort_by_cached_key(|album| self.is_one_song(album));
                albums
            }
            MusicKind::Artist => named(Kind::Artist),
            MusicKind::Genre => named(Kind::Genre),
            MusicKind::Year => named(Kind::Year),
            MusicKind::Radio => {
                let radio = self.saved.radio(self.text);
                Vec::from_iter(radio.map(|radio| Choice::Radio(radio.name.clone())))
            }
            MusicKind::Song => Vec::from_iter(self.song().map(|song| Choice::Songs(vec![song]))),
        }
    }

    /// The song with this title, or "title by artist". A search lists the available ones first.
    fn song(self) -> Option<SongId> {
        let mut songs = self.catalog.search(self.text).songs.into_iter();
        songs
            .find(|song| song.is_named(self.text))
            .map(|song| song.id())
    }

    /// The library's best match. A single song counts only if the words are in its title or artist. One that merely has them in its path,
    /// or nearly has them, is what a renamed folder leaves behind.
    fn search(self) -> Option<Choice> {
        let choice = Choice::Find(self.text.into());
        let [only] = choice.songs(self.catalog, self.saved).ok()?[..] else {
            return Some(choice);
        };
        let song = self.catalog.song(only)?;
        let credit = letters(song.title()) + &letters(song.artist());
        let mut words = self.text.split_whitespace();
        words
            .all(|word| credit.contains(&letters(word)))
            .then(|| Choice::Songs(vec![only]))
    }
}

/// The letters and digits of a text, without case and accents.
fn letters(text: &str) -> String {
    fold(text).chars().filter(|c| c.is_alphanumeric()).collect()
}

#[cfg(test)]
mod tests;
