//! Fuzz target for notices and search messages on the directory port.
//!
//! A notice is parsed or rejected, and can map a station name only to one of that name's own groups.
#![no_main]

use lanradio_core::station::directory::Directory;
use lanradio_wire::directory::{Notice, groups_of};
use lanradio_wire::search::SearchMessage;
use lanradio_wire::time::Instant;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|bytes: &[u8]| {
    if let Ok(message) = SearchMessage::parse(bytes) {
        assert_eq!(SearchMessage::parse(&message.to_bytes()), Ok(message));
    }
    let Ok(notice) = Notice::parse(bytes) else {
        return;
    };
    assert_eq!(Notice::parse(&notice.to_bytes()).as_ref(), Ok(&notice));
    if let Notice::Listing(listing, current) = notice {
        let name = listing.name.clone();
        let home = ([239, 255, 77, 77], 5_004).into();
        let mut directory = Directory::new(home);
        for second in 0..2 {
            let now = Instant::from_micros(second * 1_000_000);
            directory.handle_listing(listing.clone(), current.clone(), home, now);
        }
        let found = directory.group_for(&name);
        assert!(groups_of(&name, home).any(|group| group == found));
    }
});
