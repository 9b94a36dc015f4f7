//! Links with a rate and a queue, made with the kernel's token bucket filter. The queue ignores DSCP marks.

use std::time::{Duration, Instant};

use serde_json::Value;

use crate::environment::{require, run};
use crate::net::{Host, inside};
use crate::wait::TIMEOUT;

/// The payload of a download's packets.
const PACKET_BYTES: usize = 1_400;

impl Host {
    /// Limits what this host sends to `kbit_s`. A packet that would wait longer than `queue` is dropped.
    pub fn limit_uplink(&self, kbit_s: usize, queue: Duration) {
        limit(&self.namespace, "lan0", kbit_s, queue);
    }

    /// Like [`Host::limit_uplink`], for what this host receives.
    pub fn limit_downlink(&self, kbit_s: usize, queue: Duration) {
        limit(&self.switch, &self.port, kbit_s, queue);
    }

    /// The bytes that this host has sent so far, with all headers.
    pub fn sent_bytes(&self) -> u64 {
        let output = run(inside(&self.namespace, "ip").args(["-s", "-j", "link", "show", "lan0"]));
        let links: Value = serde_json::from_slice(&output.stdout).unwrap();
        links[0]["stats64"]["tx"]["bytes"].as_u64().unwrap()
    }

    /// Downloads from `server` for `span`, and keeps `window_bytes` in flight. They wait in the queue of the slowest link, which must
    /// have room for them.
    ///
    /// It uses UDP, because the queue that TCP builds depends on the kernel's congestion control.
    pub fn download(&self, server: &Host, window_bytes: usize, span: Duration) {
        let (server, client) = (server.socket(), self.socket());
        server.connect(client.local_addr().unwrap()).unwrap();
        client.set_read_timeout(Some(TIMEOUT)).unwrap();
        let mut packet = [0; PACKET_BYTES];
        for _ in 0..window_bytes / PACKET_BYTES {
            server.send(&packet).unwrap();
        }
        let began = Instant::now();
        while began.elapsed() < span {
            client.recv(&mut packet).unwrap();
            server.send(&packet).unwrap();
        }
    }
}

fn limit(namespace: &str, interface: &str, kbit_s: usize, queue: Duration) {
    require("tc");
    let queue_ms = queue.as_millis();
    let line = format!(
        "qdisc add dev {interface} root tbf rate {kbit_s}kbit burst 4k latency {queue_ms}ms"
    );
    run(inside(namespace, "tc").args(line.split(' ')));
}
