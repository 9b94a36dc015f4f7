//! Reading of a file's headers for the library, with a timeout if the file is on a share.

use std::path::Path;

use lanradio_media::source::SourceError;
use lanradio_media::summary::Summary;
use lanradio_sys::shares::{self, WatchedFile};

/// Like [`Summary::read`], for the file with the path `real`. A share that hangs makes it `Unreadable`.
pub(crate) fn read(real: &Path) -> Result<Summary, SourceError> {
    if !shares::is_remote(real) {
        return Summary::read(real);
    }
    let file = WatchedFile::new(real);
    let summary = Summary::read_with(real, file.metadata(), || file.open());
    match file.loss() {
        Some(loss) => Err(SourceError::Unreadable(loss)),
        None => summary,
    }
}
