//! The library's problems: folders that are away, files that are left out, and playlists with gaps.

use crate::features::library::omissions::{Omission, Omissions};
use crate::features::library::service::manifest::{Listing, State};
use crate::features::library::service::{SiteLibrary, Snapshot};
use crate::features::library::upload_folder::LISTED_IN;
use crate::reporting::monitor::problem::{Code, Condition};
use lanradio_catalog::SongId;
use lanradio_core::site::Saved;
use lanradio_core::wording::Wording;

pub(super) fn conditions(library: &SiteLibrary, saved: &Saved) -> Vec<Condition> {
    let snapshot = library.snapshot();
    let mut conditions = away(&snapshot);
    for (id, (listing, _)) in &snapshot.indexes {
        let omissions = snapshot
            .omissions
            .get(id)
            .into_iter()
            .flat_map(Omissions::iter);
        conditions.extend(omissions.map(|omission| left_out(listing, omission)));
    }
    conditions.extend(incomplete_playlists(&snapshot));
    conditions.extend(lost_songs(&snapshot, saved));
    if snapshot.is_full {
        conditions.push(Condition::new(
            Code::FilesLeftOut,
            "the library is full, so the songs of some computers are missing",
            "offer fewer or smaller folders",
        ));
    }
    conditions
}

/// The `--library` folders whose songs cannot be read, because their computer or their disk is away.
fn away(snapshot: &Snapshot) -> Vec<Condition> {
    let away = snapshot.indexes.values().filter(|(listing, index)| {
        // A resident whose uploads were all deleted has nothing to miss.
        let is_unused = listing.folder == LISTED_IN && index.is_empty();
        listing.is_lasting && !listing.is_offered() && !is_unused
    });
    away.map(|(listing, _)| {
        let computer = &listing.computer;
        // Guests see the list too, so it has no paths.
        let folder = listing.folder_name();
        Condition::new(
            Code::FolderUnavailable,
            format!("the music folder {folder} of {computer} is unavailable"),
            Wording::with_command("check that computer and its disk or share; if the folder is gone for good, remove it", " on the web page or with lanradio library forget"),
        )
        .on_computer(computer)
        .about(format!("{:016x}", listing.id.0))
    })
    .collect()
}

fn left_out(listing: &Listing, omission: &Omission) -> Condition {
    let (computer, folder, reason) = (&listing.computer, listing.folder_name(), omission.reason);
    // Guests see the list too, so it has no paths.
    let first = omission
        .paths
        .first()
        .and_then(|path| path.rsplit('/').next());
    let names = omission.names(first.into_iter());
    Condition::new(
        Code::FilesLeftOut,
        format!(
            "the library leaves out {names} in the music folder {folder} of {computer} ({})",
            reason.cause()
        ),
        Wording::with_command(reason.remedy(), "; lanradio library shows the paths"),
    )
    .on_computer(computer)
    .about(format!("{} {reason:?}", listing.id))
}

/// One condition for all playlist files of `--library` folders. While a scan runs, their songs may yet appear.
fn incomplete_playlists(snapshot: &Snapshot) -> Option<Condition> {
    let mut incomplete = snapshot.catalog.playlists().filter(|playlist| {
        let is_offered =
            |(listing, _): &(Listing, _)| listing.is_lasting && listing.state == State::Ready;
        playlist.missing() > 0
            && snapshot
                .indexes
                .get(&playlist.folder_index())
                .is_some_and(is_offered)
    });
    let name = incomplete.next().filter(|_| !snapshot.is_scanning)?.name();
    let which = match incomplete.count() {
        0 => format!("the playlist file {name} has"),
        more => format!("the playlist files {name} and {more} more have"),
    };
    let condition = Condition::new(
        Code::PlaylistIncomplete,
        format!("{which} entries that are not in the library"),
        Wording::with_command(
            "correct or remove them in the file",
            "; lanradio playlist show NAME lists them",
        ),
    );
    Some(condition.about("playlists"))
}

/// One condition for all saved playlists whose songs are known to have left the library. While a scan runs, they may yet reappear.
fn lost_songs(snapshot: &Snapshot, saved: &Saved) -> Option<Condition> {
    let catalog = &snapshot.catalog;
    if snapshot.is_scanning || catalog.former().is_empty() {
        return None;
    }
    let mut lost = saved.playlists.iter().flat_map(|playlist| {
        playlist.songs.iter().copied().map(SongId).filter_map(|id| {
            let song = catalog.former().get(id)?;
            catalog.song(id).is_none().then_some((&playlist.name, song))
        })
    });
    let (playlist, song) = lost.next()?;
    let others = match lost.count() {
        0 => String::new(),
        more => format!(", like {more} more of the playlists' songs"),
    };
    let condition = Condition::new(
        Code::PlaylistIncomplete,
        format!(
            "the playlist {playlist} skips {}, which has left the library{others}",
            song.title
        ),
        Wording::with_command(
            "bring the files back, or remove the songs",
            " on the web page or with lanradio playlist remove",
        ),
    );
    Some(condition.about("saved"))
}
