//! The timetable's sounds.

use std::sync::Arc;

/// The Opus packets of a sound, one for each frame.
pub(crate) type Packets = Arc<Vec<Vec<u8>>>;
