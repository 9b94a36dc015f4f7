//! The public API that `examples/` shows, as re-exports and conversions.
//!
//! Programs that follow the examples must keep compiling. They build the structs with literals, so these structs cannot gain a field. The
//! program therefore has its own types, and never imports this module.

pub mod app;

pub use lanradio_media as media;
pub use lanradio_wire as wire;
pub use lanradio_wire::time;

#[doc(hidden)]
pub use lanradio_core::playout;

/// The choice of a sound device, which is part of the configuration of [`app::listen`].
#[doc(hidden)]
pub mod io {
    pub use crate::output::device::sound;
}
