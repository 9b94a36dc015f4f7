//! The library's folders that are away.

use crate::library::service::SiteLibrary;
use crate::library::upload_folder::LISTED_IN;
use crate::monitor::problem::{Code, Condition};

/// The `--library` folders whose songs cannot be read, because their computer or their disk is away.
pub(super) fn conditions(library: &SiteLibrary) -> Vec<Condition> {
    let snapshot = library.snapshot();
    let away = snapshot.volumes.values().filter(|(listing, volume)| {
        // A resident whose uploads were all deleted has nothing to miss.
        let is_unused = listing.folder == LISTED_IN && volume.is_empty();
        listing.is_lasting && !listing.is_offered() && !is_unused
    });
    away.map(|(listing, _)| {
        let computer = &listing.computer;
        // Guests see the list too, so it has no paths.
        let folder = listing.folder_name();
        Condition::new(
            Code::FolderUnavailable,
            format!("the music folder {folder} of {computer} is unavailable"),
            "check that computer and its disk or share; if the folder is gone for good, remove it on the web page or with lanradio library forget",
        )
        .on_computer(computer)
        .about(format!("{:016x}", listing.id.0))
    })
    .collect()
}
