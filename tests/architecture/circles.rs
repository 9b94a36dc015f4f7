//! No files import each other in a circle.
//!
//! A module with code of its own and the files below it count as one unit towards other modules, and may name each other. A
//! folder whose `mod.rs` only lists modules is not a unit: each of its files counts separately.

use std::collections::{BTreeMap, BTreeSet};

use crate::tokens::{paths, tokens, without_tests};
use crate::{Source, sources};

/// A path from the workspace's root, such as `crates/core/src`, `station`, `node`.
type Module = Vec<String>;

#[test]
#[ignore = "slow"]
fn no_files_import_each_other_in_a_circle() {
    let found = circles(&sources());
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn circle_is_found_through_a_part_and_a_reexport() {
    let files = [
        ("src/station/mod.rs", "pub use a::A;"),
        ("src/station/a.rs", "use super::{b::B, c::C};"),
        ("src/station/b.rs", "struct B;"),
        (
            "src/station/b/part.rs",
            "use crate::station::A; use super::B;",
        ),
        ("src/station/c.rs", "use crate::error::Error;"),
        ("src/error.rs", "use crate::station::d::D;"),
        ("src/station/d.rs", ""),
    ];
    let files = files.map(|(path, text)| Source {
        path: path.into(),
        text: text.into(),
    });
    let expected = [
        "src/station/a -> src/station/b",
        "src/station/b -> src/station/a",
    ];
    assert_eq!(circles(&files), expected);
}

/// The imports that are part of a circle.
fn circles(files: &[Source]) -> Vec<String> {
    let imports = imports(files);
    let reachable: BTreeMap<&Module, BTreeSet<&Module>> = imports
        .keys()
        .map(|start| {
            let mut seen = BTreeSet::new();
            let mut next = vec![start];
            while let Some(unit) = next.pop() {
                if seen.insert(unit) {
                    next.extend(imports.get(unit).into_iter().flatten());
                }
            }
            (start, seen)
        })
        .collect();
    let reaches =
        |from: &Module, to: &Module| reachable.get(from).is_some_and(|seen| seen.contains(to));
    let all = imports
        .iter()
        .flat_map(|(from, used)| used.iter().map(move |to| (from, to)));
    all.filter(|(from, to)| reaches(to, from))
        .map(|(from, to)| format!("{} -> {}", from.join("/"), to.join("/")))
        .collect()
}

/// The units that each unit imports.
fn imports(files: &[Source]) -> BTreeMap<Module, BTreeSet<Module>> {
    let modules: BTreeMap<Module, &Source> =
        files.iter().map(|file| (module_of(file), file)).collect();
    let named: BTreeMap<&Module, Vec<Module>> = modules
        .iter()
        .map(|(own, file)| (own, named_in(file)))
        .collect();
    let mut reexports = BTreeMap::new();
    for (&own, names) in &named {
        for name in names {
            if let Some([_, item]) = name.strip_prefix(&own[..])
                && item != "*"
            {
                reexports.insert(
                    [&own[..], std::slice::from_ref(item)].concat(),
                    name.clone(),
                );
            }
        }
    }
    let with_code: BTreeSet<&Module> = modules
        .iter()
        .filter(|(_, file)| has_code(file))
        .map(|(module, _)| module)
        .collect();
    // Finds the unit that contains `module`, considering only modules deeper than the first `shared` path segments.
    let unit = |module: &[String], shared: usize| {
        let ancestors = (shared + 1..=module.len()).map(|depth| module[..depth].to_vec());
        let ancestors: Vec<_> = ancestors
            .filter(|name| modules.contains_key(name))
            .collect();
        let outermost = ancestors.iter().find(|name| with_code.contains(name));
        outermost.or(ancestors.last()).cloned()
    };
    let mut imports: BTreeMap<Module, BTreeSet<Module>> = BTreeMap::new();
    for (&own, names) in &named {
        let distinct: BTreeSet<&Module> = names.iter().collect();
        for name in distinct {
            let name = if modules.contains_key(name) {
                name
            } else {
                reexports.get(name).unwrap_or(name)
            };
            let shared = own.iter().zip(name).take_while(|(a, b)| a == b).count();
            if let (Some(from), Some(to)) = (unit(own, shared), unit(name, shared)) {
                imports.entry(from).or_default().insert(to);
            }
        }
    }
    imports
}

fn has_code(file: &Source) -> bool {
    let tokens = without_tests(tokens(&file.text));
    tokens
        .iter()
        .any(|token| ["fn", "struct", "enum"].contains(&&*token.text))
}

pub(crate) fn module_of(file: &Source) -> Module {
    let path = file.path.with_extension("");
    let path = path.to_str().unwrap();
    let (package, inside) = path.split_once("src/").unwrap();
    let names = inside
        .split('/')
        .filter(|name| !["mod", "lib"].contains(name));
    [format!("{package}src")]
        .into_iter()
        .chain(names.map(str::to_owned))
        .collect()
}

/// The paths that the file names, made absolute.
pub(crate) fn named_in(file: &Source) -> Vec<Module> {
    let own = module_of(file);
    let absolute = |(path, _): (String, usize)| {
        let mut names = own.clone();
        for name in path.split("::") {
            match name {
                "crate" => names.truncate(1),
                "super" => _ = names.pop(),
                name => names.push(name.to_owned()),
            }
        }
        names
    };
    paths(&file.text).into_iter().map(absolute).collect()
}
