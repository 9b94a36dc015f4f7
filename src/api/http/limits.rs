//! The limits of an HTTP server.

use std::time::Duration;

/// Server limits. A client that exceeds one gets an error that names it.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The most open connections. One address may use half of this limit, and half of each of the next four.
    pub connections: usize,
    /// The most connections from other nodes of the station. Each standby uses one to copy music.
    pub nodes: usize,
    /// The most event streams, which web pages keep open to be notified of changes.
    pub pages: usize,
    /// The most listeners to `/stream.opus`.
    pub streams: usize,
    /// The most connections for all other requests.
    pub people: usize,
    /// The largest request head.
    pub head_bytes: usize,
    /// The largest request body.
    pub body_bytes: usize,
    /// The largest uploaded song.
    pub file_bytes: u64,
    /// The most uploads in progress. An upload counts until it is encoded.
    pub uploads: usize,
    /// The timeout for receiving a request head.
    pub head: Duration,
    /// The timeout for a client that reads or sends nothing, and for a growing track that does not grow.
    pub idle: Duration,
    /// The timeout for the node's answer.
    pub answer: Duration,
    /// The timeout for a command, which the leader or its successor has to answer.
    pub command: Duration,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits {
            connections: 384,
            streams: 64,
            nodes: 32,
            pages: 200,
            people: 64,
            head_bytes: 16 << 10, // hyper takes no less than 8 KiB
            body_bytes: 1 << 20,
            file_bytes: 1 << 30,
            uploads: 16,
            head: Duration::from_secs(5),
            idle: Duration::from_secs(10),
            answer: Duration::from_secs(2),
            command: Duration::from_secs(6),
        }
    }
}
