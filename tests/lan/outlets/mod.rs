//! Tests of the outlets that reach listeners without multicast: the HTTP stream, Icecast and the bridge.

mod bridge;
mod icecast;
mod stream;
