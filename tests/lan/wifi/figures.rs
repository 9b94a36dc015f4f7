//! The section "Bad Wi-Fi" of the measurements, at the default buffer and bitrate.

mod faults;
mod full_queue;
mod slow_sender;
