//! A station on a test network: a sender, its listeners, and a host that only captures.

use std::net::IpAddr;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::capture::{self, Capture, Frame};
use testkit::wav::{self, Block};
use testkit::{Host, Lan, Process, now_ns, reference, sleep_until, wait_until};

use crate::takeover::song::Song;
use crate::takeover::wire::{Expected, Wire};

/// The host that sends the song.
pub(crate) const SENDER: usize = 0;
/// A buffer that outlasts the stalls of a busy machine, and an election after them.
pub(crate) const GENEROUS_BUFFER: [&str; 2] = ["--buffer", "2s"];

/// The hosts of a network, besides the sender and the observer.
#[derive(Clone, Copy)]
pub(crate) struct Roster {
    /// Listeners that keep a copy and can take over.
    pub(crate) standbys: usize,
    /// Listeners with `--no-standby`.
    pub(crate) plain: usize,
    /// Hosts that run nothing yet.
    pub(crate) spare: usize,
    /// Whether listeners write what they hear to a file.
    pub(crate) records: bool,
}

impl Roster {
    /// Two standbys on hosts 1 and 2, and two plain listeners on hosts 3 and 4.
    pub(crate) const USUAL: Roster = Roster::of(2, 2);

    pub(crate) const fn of(standbys: usize, plain: usize) -> Roster {
        Roster {
            standbys,
            plain,
            spare: 0,
            records: true,
        }
    }

    pub(crate) const fn with_spare(self, spare: usize) -> Roster {
        Roster { spare, ..self }
    }
}

/// A station on the air.
pub(crate) struct Scene {
    /// `nodes[n]` runs on host number `n`.
    pub(crate) nodes: Vec<Process>,
    pub(crate) song: Arc<Song>,
    pub(crate) observer: Capture,
    /// A host whose packets are not part of the station.
    pub(crate) stranger: Option<IpAddr>,
    roster: Roster,
    /// The nodes that the test has ended.
    gone: Vec<usize>,
    /// When the first frame was captured.
    began_ns: i64,
    /// Dropped last, because nodes print their files from its folder after a failure.
    pub(crate) lan: Lan,
}

impl Scene {
    /// Starts a station with [`GENEROUS_BUFFER`], and returns when its first frame has been captured.
    pub(crate) fn start(song: &Arc<Song>, roster: Roster) -> Scene {
        Scene::with(song, roster, &[])
    }

    /// Like [`Scene::start`], with more flags for `send`.
    pub(crate) fn with(song: &Arc<Song>, roster: Roster, flags: &[&str]) -> Scene {
        Scene::measured(song, roster, &[&GENEROUS_BUFFER, flags].concat())
    }

    /// Starts a station with exactly these flags for `send`: figures are about the buffer that users have.
    pub(crate) fn measured(song: &Arc<Song>, roster: Roster, flags: &[&str]) -> Scene {
        Scene::sent_by(song, roster, |lan| {
            let path = song.save(lan, "song");
            lan.start(SENDER, "sender", &[&["send"], flags, &[&path]].concat())
        })
    }

    /// Starts the listeners, and then calls `send`, which must start the sender on [`SENDER`].
    pub(crate) fn sent_by(
        song: &Arc<Song>,
        roster: Roster,
        send: impl FnOnce(&Lan) -> Process,
    ) -> Scene {
        let observer = 1 + roster.standbys + roster.plain;
        let lan = Lan::new(observer + 1 + roster.spare);
        let listeners: Vec<_> = (1..observer)
            .map(|host| listen(&lan, host, roster))
            .collect();
        listeners.iter().for_each(Process::wait_joined);
        let observer = Capture::at(&lan.hosts[observer]);
        let mut nodes = vec![send(&lan)];
        nodes.extend(listeners);
        wait_until("the first frame", || observer.media_count() > 0);
        Scene {
            nodes,
            song: Arc::clone(song),
            began_ns: capture::media(&observer.so_far())[0].at_ns,
            observer,
            stranger: None,
            roster,
            gone: Vec::new(),
            lan,
        }
    }

    /// The hosts of the listeners that can take over.
    pub(crate) fn standbys(&self) -> Range<usize> {
        1..1 + self.roster.standbys
    }

    /// The hosts of the listeners that hold no copy.
    pub(crate) fn plain(&self) -> Range<usize> {
        self.standbys().end..self.nodes.len()
    }

    /// The hosts of all listeners that the test has not ended.
    pub(crate) fn listeners(&self) -> Vec<usize> {
        let all = 1..self.nodes.len();
        all.filter(|host| !self.gone.contains(host)).collect()
    }

    /// The host of spare number `n`.
    pub(crate) fn spare(&self, n: usize) -> usize {
        self.nodes.len() + 1 + n
    }

    pub(crate) fn host(&self, host: usize) -> &Host {
        &self.lan.hosts[host]
    }

    pub(crate) fn ip_of(&self, host: usize) -> IpAddr {
        self.host(host).ip.into()
    }

    pub(crate) fn host_of(&self, address: IpAddr) -> usize {
        let found = self.lan.hosts.iter().position(|host| host.ip == address);
        found.unwrap_or_else(|| panic!("{address} is not a host of this network"))
    }

    /// The media packets captured so far, without those of [`Scene::stranger`].
    pub(crate) fn frames(&self) -> Vec<Frame> {
        let mut packets = self.observer.so_far();
        packets.retain(|packet| self.stranger != Some(packet.from.ip()));
        capture::media(&packets)
    }

    pub(crate) fn wire(&self) -> Wire {
        Wire::of(self.frames())
    }

    /// Waits until the song has been on air for `seconds`.
    pub(crate) fn sleep_until_s(&self, seconds: f64) {
        sleep_until(self.began_ns + (seconds * 1e9) as i64);
    }

    /// Waits until every standby holds the whole song, and the song has been on air for at least `seconds`.
    pub(crate) fn wait_copies_and_s(&self, seconds: f64) {
        wait_until("complete copies", || {
            self.standbys().all(|host| self.nodes[host].has_copy())
        });
        self.sleep_until_s(seconds);
    }

    /// The host that sent the newest frame that is not a cover. After a stall that need not be the sender.
    pub(crate) fn leader(&self) -> usize {
        let frames = self.frames();
        let newest = frames.iter().rfind(|frame| !Wire::is_cover(frame));
        self.host_of(newest.expect("a leader's frame").from.ip())
    }

    /// Waits until a node that is still running leads, and returns its host.
    pub(crate) fn wait_successor(&self) -> usize {
        wait_until("a successor", || !self.gone.contains(&self.leader()));
        self.leader()
    }

    /// Sends SIGKILL to the node on `host`, and returns when that was.
    pub(crate) fn kill(&mut self, host: usize) -> i64 {
        let at_ns = now_ns();
        self.nodes[host].signal(Signal::SIGKILL);
        self.gone.push(host);
        at_ns
    }

    /// Asks the node on `host` to leave, and waits for it to exit successfully.
    pub(crate) fn dismiss(&mut self, host: usize, signal: Signal) {
        self.nodes[host].signal(signal);
        self.nodes[host].wait_for_code(0);
        self.gone.push(host);
    }

    /// Runs a command on `host`, which must succeed, and returns its standard output.
    pub(crate) fn run(&self, host: usize, arguments: &[&str]) -> Vec<u8> {
        let command = self.spawn(host, arguments);
        command.wait_for_code(0);
        command.stdout()
    }

    /// Starts a command on `host`.
    pub(crate) fn spawn(&self, host: usize, arguments: &[&str]) -> Process {
        let name = format!("{}-{}", arguments[0], now_ns());
        self.lan.start(host, &name, arguments)
    }

    /// The output of `lanradio COMMAND --json` on `host`.
    pub(crate) fn query(&self, host: usize, command: &str) -> Value {
        serde_json::from_slice(&self.run(host, &[command, "--json"])).unwrap()
    }

    /// Waits until all nodes that the test has not ended have exited successfully.
    pub(crate) fn end(&self) {
        for host in (0..self.nodes.len()).filter(|host| !self.gone.contains(host)) {
            self.nodes[host].wait_for_code(0);
        }
    }

    /// Waits for the end of the song. All of it must have been sent, a single node must have been sending at some time after
    /// `settled_after_ns`, and every remaining listener must have played every frame.
    pub(crate) fn assert_plays_to_the_end(&self, settled_after_ns: i64) -> Wire {
        self.end();
        let wire = self.wire();
        wire.assert(&self.expected(settled_after_ns));
        self.assert_heard(&self.listeners(), &wire);
        wire
    }

    /// Expects the whole song and nothing else.
    pub(crate) fn expected(&self, settled_after_ns: i64) -> Expected<'_> {
        Expected {
            payloads: self.song.payloads.iter().map(Vec::as_slice).collect(),
            may_end_early: false,
            settled_after_ns,
        }
    }

    /// What the listener on `host` wrote.
    pub(crate) fn heard(&self, host: usize) -> Vec<Block> {
        wav::read_blocks(&self.lan.wav(&listener_name(host)))
    }

    /// Asserts that the listeners on `hosts` wrote exactly what was sent, and concealed nothing.
    pub(crate) fn assert_heard(&self, hosts: &[usize], wire: &Wire) {
        let sent = wire.blocks();
        for &host in hosts {
            let name = listener_name(host);
            reference::assert_same(&self.heard(host), &sent, &name);
            let counts = ["concealed", "received"].map(|field| self.nodes[host].last_stat(field));
            assert_eq!(
                counts,
                [0, sent.len() as u64],
                "{name}: concealed, received"
            );
        }
    }

    /// The reason in the only `off_air` event of `host`.
    pub(crate) fn off_air(&self, host: usize) -> String {
        let events = self.nodes[host].events_named("off_air");
        let [event] = &events[..] else {
            panic!("expected one off_air event on host {host}: {events:?}")
        };
        event["reason"].as_str().unwrap().to_owned()
    }

    /// Cuts the network between the nodes of `side` and all others for `duration`. Returns the time during which the cut was complete.
    pub(crate) fn partition(&self, side: &[usize], duration: Duration) -> Range<i64> {
        let hosts = &self.lan.hosts[..self.nodes.len()];
        let numbers = || 0..hosts.len();
        // All at once, or the cut would work in one direction only for a while.
        in_parallel(numbers(), |host| {
            let others = numbers().filter(|other| side.contains(other) != side.contains(&host));
            hosts[host].part_from(others.map(|other| &hosts[other]));
        });
        let from_ns = now_ns();
        std::thread::sleep(duration);
        let until_ns = now_ns();
        in_parallel(hosts, Host::join_again);
        from_ns..until_ns
    }
}

/// The name of the listener on `host`, and of its files.
pub(crate) fn listener_name(host: usize) -> String {
    format!("listener-{host}")
}

fn listen(lan: &Lan, host: usize, roster: Roster) -> Process {
    let name = listener_name(host);
    let output = if roster.records {
        format!("file:{}", lan.wav(&name).display())
    } else {
        "null".to_owned()
    };
    let mut arguments = vec!["listen", "--once", "--output", &output];
    if host > roster.standbys {
        arguments.push("--no-standby");
    }
    lan.start(host, &name, &arguments)
}

/// Calls `work` for each item on a thread of its own, and returns the results in order.
pub(crate) fn in_parallel<I: Send, T: Send>(
    items: impl IntoIterator<Item = I>,
    work: impl Fn(I) -> T + Sync,
) -> Vec<T> {
    std::thread::scope(|scope| {
        let work = &work;
        let spawn = |item| scope.spawn(move || work(item));
        let threads: Vec<_> = items.into_iter().map(spawn).collect();
        let results = threads.into_iter().map(|thread| thread.join().unwrap());
        results.collect()
    })
}
