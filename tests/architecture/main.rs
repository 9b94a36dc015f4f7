//! Structural rules that the compiler cannot check.
//!
//! Cargo enforces the layers. Apart from `comments`, these tests read the source as tokens, so comments and test modules do not count.

#![allow(clippy::unwrap_used, reason = "a failed unwrap is a failed test")]

mod circles;
mod comments;
mod layers;
mod layout;
mod messages;
mod roles;
mod tokens;
mod variants;

use std::fs;
use std::path::{Path, PathBuf};

use tokens::{paths, tokens, without_tests};
use walkdir::WalkDir;

/// The parts of `std` that reach outside the process.
const IMPURE: &[&str] = &[
    "Instant",
    "SystemTime",
    "UNIX_EPOCH",
    "thread",
    "fs",
    "env",
    "process",
    "os",
    "stdin",
    "stdout",
    "stderr",
    "UdpSocket",
    "TcpStream",
    "TcpListener",
    "ToSocketAddrs",
    "Mutex",
    "RwLock",
    "Condvar",
    "mpsc",
    "RandomState",
    "*",
];

/// The modules that must not use anything in `IMPURE`.
const PURE: &[&str] = &[
    "crates/wire",
    "crates/core",
    "crates/catalog",
    "crates/timetable",
    "src/server/mpd/protocol",
    "src/features/library/service/manifest",
    "src/features/library/service/replica",
    "src/server/discovery/mdns/alias",
    "src/server/discovery/mdns/names",
    "src/server/discovery/mdns/probing",
    "src/server/discovery/mdns/responder",
    "src/output/device/clock",
    "src/output/device/servo",
    "src/output/device/supervisor",
];

/// The files with code that runs on the sound device's thread, where waiting for a lock would be audible.
const AUDIO_CALLBACK: &[&str] = &[
    "src/output/device/callback.rs",
    "src/output/device/fader.rs",
    "src/output/device/stream/listed.rs",
    "src/output/device/stream/rings.rs",
    "src/output/device/stream/server.rs",
    "crates/media/src/tone/mod.rs",
    "crates/sys/src/clock/mod.rs",
];

/// The names that `AUDIO_CALLBACK` must not use. `lock` finds a mutex that is declared in another file.
const LOCKS: &[&str] = &["Mutex", "RwLock", "Condvar", "lock"];

/// Conditions, crates and keywords that only `lanradio_sys::system` may use.
const PLATFORM_SPECIFIC: &[&str] = &[
    "unix",
    "target_os",
    "target_family",
    "nix",
    "alsa",
    "signal_hook",
    "windows_sys",
    "unsafe",
];

/// The limit for a file, without its test module.
const MAX_LINES: usize = 500;

#[test]
#[ignore = "slow"]
fn pure_modules_use_no_clock_socket_thread_file_or_lock() {
    report("I/O in pure modules", |file| {
        if PURE.iter().any(|folder| file.is_in(folder)) {
            impure_paths(&file.text)
        } else {
            Vec::new()
        }
    });
}

#[test]
fn audio_callback_uses_no_lock() {
    for path in AUDIO_CALLBACK {
        let text = fs::read_to_string(root().join(path)).expect(path);
        for token in without_tests(tokens(&text)) {
            let is_lock = LOCKS.contains(&&*token.text);
            assert!(!is_lock, "{path}:{}: {}", token.line, token.text);
        }
    }
}

/// A module that has moved would otherwise go unchecked.
#[test]
fn pure_modules_exist() {
    let files = sources();
    for module in PURE {
        assert!(files.iter().any(|file| file.is_in(module)), "{module}");
    }
}

#[test]
fn impure_paths_are_found_however_they_are_imported() {
    for impure in [
        "use std::time::{Duration, Instant};",
        "use std::time;",
        "use std::time::*;",
        "use std::sync::{Arc, Mutex};",
        "use std::{collections::BTreeMap, fs::File};",
        "fn f() { std::thread::sleep(d) }",
        "use std::net::UdpSocket as U;",
    ] {
        assert_eq!(impure_paths(impure).len(), 1, "{impure}");
    }
    let pure =
        "use std::time::Duration; use std::net::IpAddr; #[cfg(test)] mod tests { use std::fs; }";
    assert_eq!(impure_paths(pure), [""; 0]);
}

#[test]
fn modules_open_with_a_statement() {
    let folders = [
        "src",
        "crates",
        "tests",
        "benches",
        "examples",
        "fuzz/fuzz_targets",
    ];
    let is_vague = |path: &PathBuf| {
        let text = fs::read_to_string(root().join(path)).unwrap();
        let first = text.lines().next().unwrap_or_default();
        !first.starts_with("//! ") || first.contains("? ") || first.ends_with('?')
    };
    let vague: Vec<_> = folders
        .into_iter()
        .flat_map(rust_files)
        .filter(is_vague)
        .collect();
    assert!(
        vague.is_empty(),
        "these do not open with `//!` and what they are: {vague:#?}"
    );
}

#[test]
#[ignore = "slow"]
fn files_stay_under_500_lines_without_their_tests() {
    report("files that are too long", |file| {
        let lines = lines_without_tests(&file.text);
        Vec::from_iter((lines >= MAX_LINES).then(|| format!("{lines} lines")))
    });
}

#[test]
fn lines_are_counted_without_test_modules() {
    let code =
        "//! A file.\nfn f() {}\n\n#[cfg(test)]\nmod tests {\n    fn g() {}\n    // a comment\n}\n";
    assert_eq!(lines_without_tests(code), 3);
    assert_eq!(lines_without_tests("//! A file.\nfn f() {\n}\n"), 3);
    let between = "fn f() {}\n#[cfg(test)]\nmod tests {\n}\nfn g() {}\n";
    assert_eq!(lines_without_tests(between), 2);
}

#[test]
#[ignore = "slow"]
fn only_the_system_module_is_platform_specific() {
    report("platform-specific code", |file| {
        if file.is_in("crates/sys/src/system") {
            return Vec::new();
        }
        let tokens = without_tests(tokens(&file.text));
        // `windows` is also a signal processing term, so it counts only on a line with `cfg`, `cfg_attr` or `os`.
        let is_condition = |line| {
            let mut on_line = tokens.iter().filter(|token| token.line == line);
            on_line.any(|token| ["cfg", "cfg_attr", "os"].contains(&&*token.text))
        };
        let named = tokens.iter().filter(|token| {
            PLATFORM_SPECIFIC.contains(&&*token.text)
                || token.text == "windows" && is_condition(token.line)
        });
        named
            .map(|token| format!("line {}: {}", token.line, token.text))
            .collect()
    });
}

/// A source file, with its path from the workspace's root.
struct Source {
    path: PathBuf,
    text: String,
}

impl Source {
    /// True if the file is the module at `path`, or lies below it.
    fn is_in(&self, path: &str) -> bool {
        self.path.with_extension("").starts_with(path)
    }
}

/// Runs `check` on all sources, and fails with everything that it finds.
fn report(what: &str, check: impl Fn(&Source) -> Vec<String>) {
    let mut found = Vec::new();
    for file in sources() {
        for fault in check(&file) {
            found.push(format!("  {}: {fault}", file.path.display()));
        }
    }
    assert!(found.is_empty(), "{what}:\n{}", found.join("\n"));
}

/// The program's source, without files that hold only tests.
fn sources() -> Vec<Source> {
    let folders = [
        "src",
        "crates/wire/src",
        "crates/core/src",
        "crates/catalog/src",
        "crates/timetable/src",
        "crates/media/src",
        "crates/sys/src",
    ];
    let paths = folders.into_iter().flat_map(rust_files);
    paths
        .filter(|path| !path.with_extension("").iter().any(|name| name == "tests"))
        .map(|path| Source {
            text: fs::read_to_string(root().join(&path)).unwrap(),
            path,
        })
        .collect()
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn rust_files(folder: &str) -> Vec<PathBuf> {
    let entries = WalkDir::new(root().join(folder)).sort_by_file_name();
    let paths = entries.into_iter().map(|entry| entry.unwrap().into_path());
    paths
        .filter(|path| path.extension().is_some_and(|extension| extension == "rs"))
        .map(|path| path.strip_prefix(root()).unwrap().to_owned())
        .collect()
}

fn impure_paths(text: &str) -> Vec<String> {
    let is_impure = |path: &str| {
        // Importing a whole module would let its impure items in under another path.
        ["std::time", "std::net"].contains(&path)
            || path.starts_with("std::") && path.split("::").any(|name| IMPURE.contains(&name))
    };
    let found = paths(text).into_iter().filter(|(path, _)| is_impure(path));
    found
        .map(|(path, line)| format!("line {line}: {path}"))
        .collect()
}

/// The number of lines outside test modules.
fn lines_without_tests(text: &str) -> usize {
    let all = tokens(text);
    let total = text.lines().count();
    let kept: std::collections::BTreeSet<usize> = without_tests(all.clone())
        .iter()
        .map(|token| token.line)
        .collect();
    // Test lines run from the first removed token to the next token that was kept.
    let mut tests = 0;
    let mut start = None;
    for token in &all {
        match (kept.contains(&token.line), start) {
            (false, None) => start = Some(token.line),
            (true, Some(from)) => {
                tests += token.line - from;
                start = None;
            }
            _ => {}
        }
    }
    if let Some(from) = start {
        tests += total + 1 - from;
    }
    total - tests
}
