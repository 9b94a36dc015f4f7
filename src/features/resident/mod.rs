//! What a resident node keeps on its disk besides the site: each station's queue, and encoded songs.
//!
//! The state machines decide on the node's thread, and hand jobs to other threads, which may block.
//!
//! * [`song_cache`]: which songs are stored, loaded and evicted
//! * [`queue_files`], [`song_files`]: the jobs; those of the queue come from `lanradio_core::resume`
//! * [`disk`]: the files that the jobs work on

pub(crate) mod holdings;
pub(crate) mod queue_files;
pub(crate) mod service;
pub(crate) mod song_cache;
pub(crate) mod song_files;
