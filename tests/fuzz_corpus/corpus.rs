//! The files of the committed corpus.

use std::fs;
use std::path::PathBuf;

pub(crate) fn corpus(target: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
        .join("fuzz/corpus")
        .join(target)
}

pub(crate) fn read(target: &str) -> Vec<Vec<u8>> {
    let files = fs::read_dir(corpus(target)).expect("the corpus is committed");
    files
        .map(|file| fs::read(file.expect("an entry").path()).expect("a file"))
        .collect()
}
