//! Whole computers on a virtual network, in virtual time.
//!
//! Each process runs the real [`Services`] and the real HTTP routes. Only what lies below them is replaced: the clocks, the sockets, the
//! resident's disk, the encoders and the loudspeaker. The library's threads do not run, so tests set each node's catalog.

mod dialect;
mod host;
mod http;
#[path = "../../../../crates/core/tests/sim/simulator/links.rs"]
mod links;
mod network;
mod speaker;
mod system;

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::ops::{Index, IndexMut};
use std::rc::Rc;
use std::time::Duration;

use serde_json::Value;

use super::command_flags::Flags;
use super::disk::Disk;
use super::site_library::Offers;
use crate::api::access::Caller;
use crate::api::calls::{AnyCall, Envelope};
use crate::api::error::RequestError;
use crate::api::request::{Call, PendingResponse, Reply, Request};
use crate::features::station::participant::{Role, Sources};
pub(super) use dialect::Dialect;
use host::Input;
pub(super) use host::{Host, Tcp};
use lanradio_core::station::random::Random;
use lanradio_wire::time::Instant;
pub(super) use links::{Direction, Link};
pub(super) use system::{EPOCH_US, Ether, WallClock};

const LATENCY: Duration = Duration::from_millis(1);
/// A condition that does not hold by then never will.
const TIMEOUT: Duration = Duration::from_secs(120);
const PORT: u16 = 5007;

/// A process in a [`World`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Id(usize);

/// The computers, and the network between them.
pub(super) struct World {
    pub(super) disk: Disk,
    pub(super) offers: Offers,
    pub(super) now: Instant,
    pub(super) random: Random,
    pub(super) network: network::Network,
    hosts: Vec<Host>,
    /// The hosts that nodes have started, by their parent and station; `None` unless they may.
    station_hosts: Option<BTreeMap<(Id, String), Id>>,
    ether: Rc<Ether>,
    http: http::Http,
}

impl World {
    pub(super) fn new() -> World {
        let now = Instant::default() + Duration::from_secs(1_000);
        World {
            disk: Disk::default(),
            offers: Offers::default(),
            now,
            random: Random::new(1),
            network: Default::default(),
            hosts: Vec::new(),
            station_hosts: None,
            ether: Rc::new(Ether::new(now)),
            http: http::Http::new(),
        }
    }

    /// Boots a computer that is called `name`, and starts a command on it.
    pub(super) fn start(&mut self, name: &str, flags: &Flags, role: Role, sources: Sources) -> Id {
        let id = Id(self.hosts.len());
        let [high, low] = (id.0 as u16 + 1).to_be_bytes();
        let addr = match flags.computer {
            Some(ip) => SocketAddr::new(ip, PORT + id.0 as u16),
            None => SocketAddr::new(IpAddr::from([10, 0, high, low]), PORT),
        };
        let system = system::System::new(addr, flags.clock, &self.ether, self.random.bits());
        let waker = self.http.waker();
        self.hosts
            .push(Host::start(name, flags, role, sources, system, waker));
        self.share_library();
        self.finish_turn(id);
        id
    }

    /// The processes that have not exited.
    pub(super) fn running(&self) -> Vec<Id> {
        self.ids().filter(|id| self[*id].is_running()).collect()
    }

    /// Cuts a computer's power.
    pub(super) fn kill(&mut self, id: Id) {
        self[id].cut_power();
        let hosts = self.station_hosts.iter().flatten();
        let own = hosts.filter(|((parent, _), _)| *parent == id);
        for host in Vec::from_iter(own.map(|(_, host)| *host)) {
            self[host].cut_power();
        }
    }

    /// Pulls a computer's network cable, or plugs it in again.
    pub(super) fn set_cut_off(&mut self, id: Id, is_cut_off: bool) {
        self[id].network = if is_cut_off { usize::MAX - id.0 } else { 0 };
    }

    /// Gives another protocol to a computer that has just been started.
    pub(super) fn set_dialect(&mut self, id: Id, dialect: Dialect) {
        self.network.dialects.insert(id.0, dialect);
    }

    /// Gives one of a computer's links a rate and a queue.
    pub(super) fn limit(&mut self, id: Id, direction: Direction, link: Link) {
        self.network.links.limit(id.0, direction, link);
    }

    /// Starts another program's transfer, which fills a limited link of a computer.
    pub(super) fn download(&mut self, id: Id, direction: Direction, length: Duration) {
        let [now, until] = [self.now, self.now + length].map(Instant::as_micros);
        self.network.links.download(id.0, direction, now, until);
    }

    /// The bytes in the bodies of all responses that a computer has sent to other nodes, whether or not they arrived.
    pub(super) fn response_bytes(&self, id: Id) -> u64 {
        self.http.response_bytes(self[id].addr)
    }

    pub(super) fn run(&mut self, seconds: f64) {
        let until = self.now + Duration::from_secs_f64(seconds);
        while self.now < until {
            self.step(until);
        }
    }

    /// Runs until `holds` does.
    #[track_caller]
    pub(super) fn until(&mut self, what: &str, mut holds: impl FnMut(&mut World) -> bool) {
        let until = self.now + TIMEOUT;
        while !holds(self) {
            let consoles = self.hosts.iter().map(|host| &host.lines);
            assert!(
                self.now < until,
                "waited in vain for {what}: {:#?}",
                consoles.collect::<Vec<_>>()
            );
            self.step(until);
        }
    }

    /// Makes a request from the address `from`, and runs until it is answered.
    #[track_caller]
    pub(super) fn ask_from<R: Request>(
        &mut self,
        from: SocketAddr,
        id: Id,
        request: R,
    ) -> Result<R::Response, RequestError>
    where
        AnyCall: From<Call<R>>,
    {
        let response = self.call(from, id, request);
        self.wait_response(response)
    }

    /// Makes an HTTP request from the address `from`, and returns the status and the JSON of its response. It is a POST if it has a body.
    #[track_caller]
    pub(super) fn fetch_from(
        &mut self,
        from: SocketAddr,
        id: Id,
        path: &str,
        body: Option<&str>,
    ) -> (u16, Value) {
        self.fetch_forwarded((from, None), id, path, body)
    }

    /// Like [`World::fetch_from`], with the header `X-Forwarded-For` if it is given.
    #[track_caller]
    pub(super) fn fetch_forwarded(
        &mut self,
        (from, forwarded_for): (SocketAddr, Option<&str>),
        id: Id,
        path: &str,
        body: Option<&str>,
    ) -> (u16, Value) {
        let service = self[id].http().unwrap();
        let mut response = http::respond(
            service,
            (from, self[id].addr),
            forwarded_for,
            path,
            body.map(Into::into),
        );
        let mut answer = None;
        self.until("a response", |world| {
            answer = world.http.poll_response(&mut response);
            answer.is_some()
        });
        let (status, body) = answer.unwrap();
        (status, serde_json::from_slice(&body).unwrap())
    }

    /// Makes a request from the address `from`, without running the world.
    pub(super) fn call<R: Request>(
        &mut self,
        from: SocketAddr,
        id: Id,
        request: R,
    ) -> PendingResponse<R::Response>
    where
        AnyCall: From<Call<R>>,
    {
        let (reply, response) = Reply::channel();
        let caller = Caller {
            addr: from,
            has_key: false,
            was_staff: false,
            forwarded_for: None,
        };
        let call = Call { request, reply }.into();
        self[id].deliver(Input::Call(Envelope { caller, call }));
        response
    }

    #[track_caller]
    pub(super) fn wait_response<T>(
        &mut self,
        mut response: PendingResponse<T>,
    ) -> Result<T, RequestError> {
        self.until("a response", |_| !response.is_empty());
        response.try_recv().unwrap()
    }

    fn ids(&self) -> impl Iterator<Item = Id> + use<> {
        (0..self.hosts.len()).map(Id)
    }

    /// Gives a turn to every process that has input or a deadline, and advances to the next such time.
    fn step(&mut self, latest: Instant) {
        self.network.advance(&mut self.hosts, self.now);
        for id in self.ids() {
            if self[id].wakes_at().is_some_and(|at| at <= self.now) {
                self[id].turn();
                self.finish_turn(id);
            }
        }
        self.http
            .advance(&mut self.hosts, &mut self.network.links, self.now);
        self.disk.work(self.now);
        for sent in self.ether.take_sent() {
            self.network.send(sent, &mut self.hosts, self.now);
        }
        let wakes = self
            .hosts
            .iter()
            .filter_map(Host::wakes_at)
            .chain(self.http.poll_timeout())
            .chain(self.network.poll_timeout());
        self.now = wakes.fold(latest, Instant::min).max(self.now + LATENCY);
        self.ether.set_now(self.now);
    }

    fn finish_turn(&mut self, id: Id) {
        for (purpose, job) in std::mem::take(&mut self[id].fetches) {
            self.http.submit(id, purpose, job);
        }
        for (station, call) in std::mem::take(&mut self[id].for_hosts) {
            match self.host_of(id, station) {
                Some(host) => self[host].services().handle_own_call(call.into()),
                None => call.reply.refuse(RequestError::System(
                    "a virtual computer starts no host".into(),
                )),
            }
        }
    }

    /// The host of a station on the computer of `parent`, which is started if necessary; `None` if this world has no hosts.
    fn host_of(&mut self, parent: Id, station: String) -> Option<Id> {
        let key = (parent, station);
        let known = self.station_hosts.as_ref()?.get(&key).copied();
        if let Some(host) = known.filter(|host| self[*host].is_running()) {
            return Some(host);
        }
        let flags = Flags {
            station: Some(&*key.1.clone().leak()),
            is_host: true,
            computer: Some(self[parent].addr.ip()),
            network: self[parent].network,
            ..super::flags()
        };
        let host = self.start("host", &flags, Role::Library, self.sources(&flags));
        let site = self[parent].services().site();
        let (document, identity) = (site.document().clone(), site.presence().identity);
        self[host].services().inherit(&document, identity);
        self.station_hosts.as_mut()?.insert(key, host);
        self.share_library();
        Some(host)
    }

    /// The node that has started this host, and whose folders it shares. Any other node is its own parent.
    pub(super) fn parent_of(&self, id: Id) -> Id {
        let mut hosts = self.station_hosts.iter().flatten();
        let found = hosts.find(|(_, host)| **host == id);
        found.map_or(id, |((parent, _), _)| *parent)
    }

    /// Lets nodes start hosts from now on. Otherwise such requests are refused.
    pub(super) fn allow_hosts(&mut self) {
        self.station_hosts = Some(BTreeMap::new());
    }
}

impl Index<Id> for World {
    type Output = Host;

    fn index(&self, id: Id) -> &Host {
        &self.hosts[id.0]
    }
}

impl IndexMut<Id> for World {
    fn index_mut(&mut self, id: Id) -> &mut Host {
        &mut self.hosts[id.0]
    }
}
