//! Checks of the manual against the program, and the generators of its reference pages.

#![allow(clippy::unwrap_used, reason = "a test that cannot go on panics")]

mod commands;
mod constants;
mod events;
mod flags;
mod generated;
mod links;
mod markdown;
mod routes;
mod settings;
mod shells;

use std::fs;
use std::path::{Path, PathBuf};

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The files in and below a folder of the repository.
fn files_in(folder: &str) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = walkdir::WalkDir::new(root().join(folder)).into_iter();
    let paths = entries.map(|entry| entry.unwrap().into_path());
    paths.filter(|path| path.is_file())
}

fn is_page(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "md")
}

/// The pages at the top of the repository and under `docs`, each with its text.
fn pages() -> Vec<(PathBuf, String)> {
    let top = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md"].map(|name| root().join(name));
    let paths = files_in("docs").filter(|path| is_page(path)).chain(top);
    paths
        .map(|path| (path.clone(), fs::read_to_string(path).unwrap()))
        .collect()
}
