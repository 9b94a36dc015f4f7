//! Can the modules of `station` be read one after the other? A module and its parts are one unit and may name each other; modules that
//! lie side by side must not do so in a circle.

use std::collections::{BTreeMap, BTreeSet};

use crate::tokens::paths;
use crate::{Source, sources};

type Module = Vec<String>;

fn module_of(file: &Source) -> Module {
    let path = file.path.with_extension("");
    let names = path.iter().take(file.depth());
    names
        .map(|name| name.to_str().unwrap().to_owned())
        .collect()
}

/// What the file names, from the crate's root.
fn named_in(file: &Source) -> Vec<Module> {
    let absolute = |(path, _): (String, usize)| {
        let mut names = module_of(file);
        for name in path.split("::") {
            match name {
                "crate" => names.clear(),
                "super" => _ = names.pop(),
                name => names.push(name.to_owned()),
            }
        }
        names
    };
    paths(&file.text).into_iter().map(absolute).collect()
}

/// The modules that are in a circle or depend on one.
fn circles(files: &[Source]) -> Vec<String> {
    // What a module takes from one of its parts, others can name as the module's own.
    let mut declared = BTreeMap::new();
    for file in files {
        let own = module_of(file);
        for name in named_in(file) {
            if let Some([_, item]) = name.strip_prefix(&own[..]) {
                let mut short = own.clone();
                short.push(item.clone());
                declared.insert(short, name);
            }
        }
    }
    let mut uses: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for file in files {
        let own = module_of(file);
        for name in named_in(file) {
            let name = declared.get(&name).unwrap_or(&name);
            if let Some(at) = own.iter().zip(name).position(|(own, other)| own != other) {
                let used = uses.entry(own[..=at].join("::")).or_default();
                used.insert(name[..=at].join("::"));
            }
        }
    }
    loop {
        let left: BTreeSet<String> = uses.keys().cloned().collect();
        uses.retain(|_, used| !used.is_disjoint(&left));
        if uses.len() == left.len() {
            return left.into_iter().collect();
        }
    }
}

#[test]
fn the_station_has_no_circle_of_imports() {
    let mut files = sources();
    files.retain(|file| file.layer() == "station");
    assert_eq!(circles(&files), [""; 0]);
}

#[test]
fn a_circle_is_found_through_a_part_and_a_reexport() {
    let files = [
        ("station/mod.rs", "pub use a::A;"),
        ("station/a.rs", "use super::{b::B, c::C};"),
        ("station/b/part.rs", "use crate::station::A;"),
        ("station/c.rs", "use crate::wire::Term;"),
    ];
    let files = files.map(|(path, text)| Source {
        path: path.into(),
        text: text.into(),
    });
    assert_eq!(circles(&files), ["station::a", "station::b"]);
}
