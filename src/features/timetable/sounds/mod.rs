//! The timetable's sounds: the built-in ones, and a resident's files.

pub(crate) mod built_in;
pub(crate) mod files;

use std::sync::Arc;

/// The Opus packets of a sound, one for each frame.
pub(crate) type Packets = Arc<Vec<Vec<u8>>>;
