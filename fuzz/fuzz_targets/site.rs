//! Fuzz target for the site: its file, and its datagrams, which include those of clips and of resuming.
//!
//! A resident node reads any file and takes any datagrams, with edits in between. It never panics, its flags hold, what it sends is valid
//! and small, and its file ends up with its document.
#![no_main]

#[allow(dead_code, reason = "the seeds are for tests/fuzz_corpus")]
mod site_node;

use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| drop(site_node::run(input)));
