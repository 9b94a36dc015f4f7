//! The library's folders that are away.

use crate::library::service::SiteLibrary;
use crate::monitor::problem::{Code, Condition};

/// The `--library` folders whose songs cannot be read, because their computer or their disk is away.
pub(super) fn conditions(library: &SiteLibrary) -> Vec<Condition> {
    let snapshot = library.snapshot();
    let listings = snapshot.volumes.values().map(|(listing, _)| listing);
    let away = listings.filter(|listing| listing.is_lasting && !listing.is_offered());
    away.map(|listing| {
        let computer = &listing.computer;
        // Guests see the list too, so it has no paths.
        let folder = listing.folder_name();
        Condition::new(
            Code::FolderUnavailable,
            format!("the music folder {folder} of {computer} is unavailable"),
            "check that computer and its disk or share; if the folder is gone for good, run lanradio library forget",
        )
        .on_computer(computer)
        .about(format!("{:016x}", listing.id.0))
    })
    .collect()
}
