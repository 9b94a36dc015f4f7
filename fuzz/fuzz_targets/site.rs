//! Fuzz target for the site: its file, and its datagrams, which include those of clips and of resuming.
//!
//! A resident node reads an arbitrary file and receives arbitrary datagrams, with edits in between. It never panics, obeys its command-line
//! flags, sends only valid and small datagrams, and ends with its document stored in its file.
#![no_main]

#[allow(dead_code, reason = "the seeds are for tests/fuzz_corpus")]
mod site_node;

use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| drop(site_node::run(input)));
