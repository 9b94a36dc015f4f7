//! Does all that sounds get on air, in its order, and go on where it was interrupted? Judged by what listeners write down.

mod announcing;
mod drifting;
mod live;
mod loudness;
mod radio;
pub(crate) mod signal;
