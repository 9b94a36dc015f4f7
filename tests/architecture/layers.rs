//! The top-level modules of `src/` form layers, so that they never import each other in a cycle.
//!
//! Unlike in `circles`, each top-level module is one unit, whether or not it has code of its own.

use crate::circles::{module_of, named_in};
use crate::{Source, sources};

/// The top-level modules, lowest first. Each may import only those before it.
const ORDER: &[&str] = &[
    "version",
    "atomic_file",
    "unsaved",
    "settings_text",
    "console",
    "debug",
    "address",
    "device_names",
    "event_loop",
    "events",
    "error",
    "key",
    "api",
    "network",
    "storage",
    "monitor",
    "notice",
    "output",
    "amplifier",
    "sources",
    "client",
    "resident",
    "library",
    "site",
    "station",
    "saved",
    "announce",
    "timetable",
    "problems",
    "outlets",
    "discovery",
    "server",
    "runtime",
    "doctor",
    "setup",
    "cli",
    "compat",
    "main",
];

#[test]
#[ignore = "slow"]
fn top_level_modules_import_only_lower_ones() {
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
    let files = files.map(|(path, text)| Source {
        path: path.into(),
        text: text.into(),
    });
    let expected = [
        "src/low/a.rs imports high",
        "src/low/b.rs imports high",
        "src/low/d.rs imports io",
        "new has no place in the order",
    ];
    assert_eq!(upward_imports(&files, &["low", "high"]), expected);
}

/// The imports that violate `order`, and the modules missing from it. A name that `compat` re-exports counts as higher than all modules.
fn upward_imports(files: &[Source], order: &[&str]) -> Vec<String> {
    let rank = |module: &str| order.iter().position(|known| *known == module);
    let mut found = Vec::new();
    for file in files.iter().filter(|file| file.is_in("src")) {
        let module = module_of(file);
        let Some(own) = module.get(1) else { continue };
        let Some(own_rank) = rank(own) else {
            found.push(format!("{own} has no place in the order"));
            continue;
        };
        for name in named_in(file) {
            if let Some(used) = name.get(1)
                && rank(used).is_none_or(|used_rank| used_rank > own_rank)
            {
                found.push(format!("{} imports {used}", file.path.display()));
            }
        }
    }
    found.dedup();
    found
}
