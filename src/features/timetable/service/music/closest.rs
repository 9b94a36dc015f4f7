//! The closest name to that of a rule's missing music, which may have been renamed or be decoded differently.

use super::meaning::Name;
use crate::base::spelling::suggestion;
use crate::features::library::playlists::Playlist;
use lanradio_catalog::Catalog;
use lanradio_core::site::Saved;
use lanradio_timetable::states::MusicKind;

/// Asks whether the most similar name of the same kind is meant, if any is similar. A name without a kind is compared with all kinds.
pub(super) fn suggest(name: &Name, catalog: &Catalog, saved: &Saved) -> Option<String> {
    let may_be = |kind| name.kind.is_none_or(|given| given == kind);
    let mut names = Vec::new();
    if may_be(MusicKind::Folder) {
        names.extend(folders(catalog, name.text.contains('/')));
    }
    if may_be(MusicKind::Album) {
        names.extend(catalog.albums().map(|album| album.title()));
    }
    if may_be(MusicKind::Artist) {
        names.extend(catalog.artists().map(|artist| artist.name()));
    }
    if may_be(MusicKind::Genre) {
        names.extend(catalog.genres().map(|genre| genre.name()));
    }
    if may_be(MusicKind::Playlist) {
        names.extend(Playlist::all(catalog, saved).map(|playlist| playlist.name(saved)));
    }
    if may_be(MusicKind::Radio) {
        names.extend(saved.radios.iter().map(|radio| radio.name.as_str()));
    }
    if may_be(MusicKind::Song) {
        // A library has too many titles to rate them all, and its search allows for typing errors.
        let songs = catalog.search(&name.text).songs;
        names.extend(songs.iter().map(|song| song.title()));
    }
    // An empty playlist still has its name, and needs no other.
    if names
        .iter()
        .any(|other| other.eq_ignore_ascii_case(&name.text))
    {
        return None;
    }
    suggestion(&name.text, names.into_iter())
}

/// The names of all folders, or their paths.
fn folders(catalog: &Catalog, as_paths: bool) -> Vec<&str> {
    let mut names = Vec::new();
    let mut waiting = Vec::from_iter(catalog.folder(""));
    while let Some(folder) = waiting.pop() {
        names.push(if as_paths {
            folder.path()
        } else {
            folder.name()
        });
        waiting.extend(folder.folders());
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::features::library::choice::tests::catalog;

    #[test]
    fn only_a_similar_name_of_the_same_kind_is_suggested() {
        for (kind, text, closest) in [
            (Some(MusicKind::Album), "Grřen Door", Some("Green Door")),
            (Some(MusicKind::Artist), "Sim & Gřrf", Some("Sim & Garf")),
            (Some(MusicKind::Folder), "Awřy", Some("Away")),
            (Some(MusicKind::Genre), "Fřlk", Some("Folk")),
            (Some(MusicKind::Playlist), "Mix 2", Some("Mix")),
            (Some(MusicKind::Song), "Brřdge", Some("Bridge")),
            (None, "Paper 2", Some("Paper")),
            (Some(MusicKind::Genre), "Paper 2", None),
            (Some(MusicKind::Playlist), "Gone", None),
            (None, "Qux 77", None),
        ] {
            let name = Name {
                text: text.into(),
                kind,
            };
            let expected = closest.map(|name| format!("did you mean '{name}'?"));
            assert_eq!(
                suggest(&name, &catalog(), &Saved::default()),
                expected,
                "{text}"
            );
        }
    }
}
