//! Gives a release build a version that names its commit, such as `0.1.4+1a2b3c4d`.
//!
//! Debug builds have the plain version, because every commit would otherwise recompile the program and its tests.

use std::env::var;
use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let suffix = commit().map_or(String::new(), |commit| format!("+{commit}"));
    let version = env!("CARGO_PKG_VERSION");
    println!("cargo::rustc-env=BUILD_VERSION={version}{suffix}");
}

fn commit() -> Option<String> {
    // Without a repository of its own, the source may lie inside somebody else's.
    if var("PROFILE").ok()? != "release" || !Path::new(".git").exists() {
        return None;
    }
    // The log of HEAD grows with every commit and checkout.
    let log = git(&["rev-parse", "--git-path", "logs/HEAD"])?;
    if Path::new(&log).exists() {
        println!("cargo::rerun-if-changed={log}");
    }
    git(&["rev-parse", "--short=8", "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}
