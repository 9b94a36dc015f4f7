//! The library across computers: sharing, playing from it, and saved radios.

mod clones;
mod picks;
mod saved;
mod sharing;
mod stations;
