//! Analysis of recordings of a sound device.
