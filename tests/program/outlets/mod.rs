//! Does the station reach those who do not hear its group? By HTTP, through Icecast, and over a bridge.

mod bridge;
mod icecast;
mod stream;
