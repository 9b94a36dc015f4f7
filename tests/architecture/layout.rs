//! The top level of `src/` fits on one screen, `lib.rs` is its map, and all modules have one style.

use std::fs;

use crate::{root, rust_files};

/// The limit for the files and folders in `src/`.
const MAX_ENTRIES: usize = 16;

#[test]
fn src_has_at_most_16_entries() {
    let entries = entries();
    assert!(entries.len() <= MAX_ENTRIES, "{entries:#?}");
}

#[test]
fn module_with_a_folder_is_in_its_mod_rs() {
    let beside: Vec<_> = ["src", "crates"]
        .into_iter()
        .flat_map(rust_files)
        .filter(|path| path.iter().any(|name| name == "src"))
        .filter(|path| root().join(path).with_extension("").is_dir())
        .collect();
    assert!(
        beside.is_empty(),
        "move each to `mod.rs` in its folder: {beside:#?}"
    );
}

#[test]
fn map_has_a_line_for_each_folder() {
    let map = map();
    for folder in entries().iter().filter(|name| !name.ends_with(".rs")) {
        assert!(map.contains(&format!("//! | `{folder}` |")), "{folder}");
    }
}

/// The links lead to rustdoc's pages of source, which rustdoc does not check.
#[test]
fn map_links_to_files_that_exist() {
    let map = map();
    let links: Vec<_> = map
        .lines()
        .filter_map(|line| line.strip_prefix("//! [`")?.split_once("`]: ../src/"))
        .collect();
    assert!(!links.is_empty());
    for (file, page) in links {
        assert!(root().join(file).is_file(), "{file}");
        let (_, inside) = file.split_once("src/").unwrap();
        assert!(page.ends_with(&format!("/{inside}.html")), "{page}");
    }
}

fn map() -> String {
    fs::read_to_string(root().join("src/lib.rs")).unwrap()
}

/// The names in `src/`, without hidden files such as an editor's.
fn entries() -> Vec<String> {
    fs::read_dir(root().join("src"))
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .filter(|name| !name.starts_with('.'))
        .collect()
}
