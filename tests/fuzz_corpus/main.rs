//! Checks that the committed fuzz corpus reaches every rejection reason and every kind of accepted input.
//!
//! Regenerate the corpus with `cargo test --test fuzz_corpus on_request -- --ignored`, and the seeds of `upload` with `fuzz/upload-seeds.sh`.

#[path = "../../fuzz/fuzz_targets/site_node.rs"]
mod site_node;
#[path = "../../fuzz/fuzz_targets/station.rs"]
mod station;
#[path = "../../fuzz/fuzz_targets/timetable_input.rs"]
mod timetable_input;
#[path = "../../fuzz/fuzz_targets/uploaded_file.rs"]
mod uploaded_file;
#[path = "../../fuzz/fuzz_targets/volume_bytes.rs"]
mod volume_bytes;

mod control;
mod corpus;
mod directory;
mod files;
mod mpd;
mod nodes;
mod packets;
mod site;

use std::fs;

use corpus::corpus;

mod on_request {
    use super::*;

    #[test]
    #[ignore = "writes the corpus"]
    fn write_the_corpus() {
        for (target, seeds) in [
            ("media", packets::media_seeds()),
            ("control", control::control_seeds()),
            ("directory", directory::directory_seeds()),
            ("rtcp", packets::rtcp_seeds()),
            ("node", nodes::node_seeds()),
            ("http", nodes::http_seeds()),
            ("plan", nodes::plan_seeds()),
            ("mpd", mpd::mpd_seeds()),
            ("site", site_node::seeds()),
            ("timetable", timetable_input::seeds()),
            ("volume", volume_bytes::seeds()),
        ] {
            fs::create_dir_all(corpus(target)).expect("a folder");
            for file in fs::read_dir(corpus(target)).expect("a folder").flatten() {
                if file.file_name().to_string_lossy().starts_with("seed-") {
                    fs::remove_file(file.path()).expect("an old seed");
                }
            }
            for (number, seed) in seeds.iter().enumerate() {
                fs::write(corpus(target).join(format!("seed-{number:02}")), seed).expect("a file");
            }
        }
    }
}
