//! Former paths of `testkit`, kept until all suites use it directly.
#![allow(dead_code, unused_imports, reason = "temporary")]

pub(crate) use testkit::{Finished, Process, Studio, TIMEOUT as PATIENCE, named, parse_events};

pub(crate) fn cannot(what: &str, missing: &str) {
    panic!("{what} needs {missing}");
}

pub(crate) fn tagged(studio: &Studio, name: &str, ms: usize, title: &str, artist: &str) -> bool {
    studio.tagged(name, ms, title, artist);
    true
}

pub(crate) fn feed(process: &mut Process, bytes: Vec<u8>) {
    process.feed(bytes);
}
