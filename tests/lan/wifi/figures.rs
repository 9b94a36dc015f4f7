//! The section "Bad Wi-Fi" of the measurements, at the default bitrate.

mod advice;
mod faults;
mod full_queue;
mod slow_sender;
