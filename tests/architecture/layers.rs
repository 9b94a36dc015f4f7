//! The folders of `src/` form layers, and so do the modules inside them, so that they never import each other in a cycle.
//!
//! Unlike in `circles`, each layer is one unit, whether or not it has code of its own.

use crate::circles::{module_of, named_in};
use crate::{Source, sources};

/// A folder of `src/`, and its modules from the lowest to the highest.
type Folder = (&'static str, &'static [&'static str]);

/// All modules of a folder that are not listed by name. They are one layer, within which `circles` applies.
const REST: &str = "*";

/// The folders, lowest first. Each folder and each module may import only those before it.
const ORDER: &[Folder] = &[
    (
        "base",
        &[
            "version",
            "spelling",
            "state_folder",
            "atomic_file",
            "file_kind",
            "export_file",
            "unsaved",
            "stall_timer",
            "settings_text",
            "console",
            "debug",
            "address",
            "device_names",
            "event_loop",
            "events",
            "error",
            "key",
            "storage",
        ],
    ),
    ("api", &[REST]),
    ("network", &[REST, "client"]),
    ("reporting", &["monitor", "notice"]),
    ("output", &[REST, "amplifier"]),
    ("sources", &[REST]),
    (
        "features",
        &[
            "resident",
            "library",
            "site",
            "station",
            "saved",
            "announce",
            "timetable",
            "backup",
            "problems",
            "outlets",
        ],
    ),
    ("server", &["discovery", REST]),
    ("runtime", &[REST]),
    ("admin", &["doctor", "setup"]),
    ("cli", &[REST]),
    ("compat", &[REST]),
    ("main", &[REST]),
];

#[test]
#[ignore = "slow"]
fn folders_and_their_modules_import_only_lower_ones() {
    let found = upward_imports(&sources(), ORDER);
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn upward_import_is_found_however_it_is_written() {
    let files = [
        ("src/low/mod.rs", "mod a; mod b;"),
        ("src/low/a.rs", "use crate::{high::x::X, low::b};"),
        ("src/low/b.rs", "fn f() { super::super::high::f() }"),
        (
            "src/low/c.rs",
            "#[cfg(test)] mod tests { use crate::high; }",
        ),
        ("src/low/d.rs", "use crate::io::thread;"),
        ("src/high.rs", "use crate::low::a::A;"),
        ("src/new.rs", ""),
        ("crates/core/src/low.rs", "use crate::high;"),
    ];
    let expected = [
        "src/low/a.rs imports high::x::X",
        "src/low/b.rs imports high::f",
        "src/low/d.rs imports io::thread",
        "src/new.rs has no place in the order",
    ];
    let order: &[Folder] = &[("low", &[REST]), ("high", &[REST])];
    assert_eq!(upward_imports(&files.map(source), order), expected);
}

#[test]
fn upward_import_is_found_inside_a_folder() {
    let files = [
        ("src/low/mod.rs", "pub mod a; pub(crate) mod b;"),
        ("src/low/a.rs", "use super::b::B;"),
        ("src/low/b.rs", "use crate::low::a::A;"),
        ("src/low/new.rs", ""),
        ("src/high/mod.rs", "mod top; mod x;"),
        ("src/high/top.rs", "use super::x::X;"),
        ("src/high/x.rs", "use crate::{high::top, low::b};"),
    ];
    let expected = [
        "src/low/a.rs imports low::b::B",
        "src/low/new.rs has no place in the order",
        "src/high/x.rs imports high::top",
    ];
    let order: &[Folder] = &[("low", &["a", "b"]), ("high", &[REST, "top"])];
    assert_eq!(upward_imports(&files.map(source), order), expected);
}

fn source((path, text): (&str, &str)) -> Source {
    Source {
        path: path.into(),
        text: text.into(),
    }
}

/// The imports that violate `order`, and the files missing from it. A name that `compat` re-exports counts as higher than all modules.
fn upward_imports(files: &[Source], order: &[Folder]) -> Vec<String> {
    let mut found = Vec::new();
    for file in files
        .iter()
        .filter(|file| file.is_in("src") && !file.is_in("src/lib"))
    {
        let path = file.path.display();
        let module = module_of(file);
        let Some(own_rank) = rank(&module[1..], order) else {
            found.push(format!("{path} has no place in the order"));
            continue;
        };
        for name in named_in(file) {
            // Neither `pub(crate)` nor a single word, as in `mod a;`, imports anything.
            if name.len() < 2 || name[..name.len() - 1] == module {
                continue;
            }
            if rank(&name[1..], order).is_none_or(|used_rank| used_rank > own_rank) {
                found.push(format!("{path} imports {}", name[1..].join("::")));
            }
        }
    }
    found.dedup();
    found
}

/// The positions of a path's folder and of its module. A folder's `mod.rs` belongs to `REST`, or else comes last.
fn rank(path: &[String], order: &[Folder]) -> Option<(usize, usize)> {
    let folder = order.iter().position(|(name, _)| *name == path[0])?;
    let (_, modules) = order[folder];
    let position = |module: &str| modules.iter().position(|known| *known == module);
    let module = match path.get(1) {
        Some(module) => position(module).or(position(REST))?,
        None => position(REST).unwrap_or(modules.len()),
    };
    Some((folder, module))
}
