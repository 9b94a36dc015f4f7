//! Participants on a virtual network, in virtual time.
//!
//! This is a second driver. Datagrams and node API requests are passed in memory, a [`Disk`] stands in for files and encoders, and the
//! loudspeaker records which frames it is given.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::ops::{Index, IndexMut};
use std::time::Duration;

use serde_json::Value;

use super::command_flags::Flags;
use super::disk::{Disk, Frame};
use super::residence::Residence;
use super::site_library::Offers;
use crate::api::access::Caller;
use crate::api::error::RequestError;
use crate::api::request::{Call, PendingResponse, Reply, Request};
use crate::error::AppError;
use crate::library::service::SiteLibrary;
use crate::network::http_client::{FetchError, Fetched, Job};
use crate::notice::Line;
use crate::sources::radio::Reach;
use crate::station::member::{Member, MemberConfig, Network, Output};
use crate::station::participant::{Participant, Role, Sources, SpeakerState};
use crate::station::request::StationCall;
use crate::station::request::{GetFrames, GetPlan, Propose};
use lanradio_core::engine::{self, Datagram};
use lanradio_core::playout::player;
use lanradio_core::station::node::{self, ProposalFormat};
use lanradio_core::station::random::Random;
use lanradio_core::station::replication::PlanRequest;
use lanradio_sys::clock::Clock;
use lanradio_wire::room::Volume;
use lanradio_wire::time::Instant;
use lanradio_wire::{Channel, FrameIndex, NodeId, PlanDigest, StationId};

const LATENCY: Duration = Duration::from_millis(1);
/// A condition that does not hold by then never will.
const TIMEOUT: Duration = Duration::from_secs(120);
const PORT: u16 = 5007;

/// A participant in a [`World`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Id(usize);

/// A participant, and what it has put out.
pub(super) struct Host {
    /// `None` once it has exited or was killed.
    pub(super) participant: Option<Participant>,
    pub(super) addr: SocketAddr,
    pub(super) exit: Option<Result<(), AppError>>,
    /// Its events, as they appear in the file.
    pub(super) events: Vec<Value>,
    /// Its console, with `-v`.
    pub(super) lines: Vec<String>,
    /// The last live line: title and leader.
    pub(super) status: (String, String),
    /// The same line's song length and next title.
    pub(super) outlook: (Option<Duration>, String),
    /// The frames that it has played; `None` is silence, concealment or a mix.
    pub(super) heard: Vec<Option<Frame>>,
    pub(super) is_stopping: bool,
    /// Datagrams on this channel do not reach it.
    pub(super) blocked: Option<Channel>,
    pub(super) residence: Residence,
    is_cut_off: bool,
    /// The test has acted on the participant, as another thread would.
    is_woken: bool,
    inbox: VecDeque<Input>,
    wakes_at: Instant,
}

enum Input {
    Datagram(Channel, SocketAddr, Vec<u8>),
    Fetched(Fetched),
}

/// See the module.
pub(super) struct World {
    pub(super) disk: Disk,
    pub(super) offers: Offers,
    pub(super) now: Instant,
    pub(super) random: Random,
    hosts: Vec<Host>,
}

impl World {
    pub(super) fn new() -> World {
        World {
            disk: Disk::default(),
            offers: Offers::default(),
            now: Instant::default() + Duration::from_secs(1_000),
            random: Random::new(1),
            hosts: Vec::new(),
        }
    }

    /// Starts a participant on a computer of its own.
    pub(super) fn start(&mut self, name: &str, flags: &Flags, role: Role, sources: Sources) -> Id {
        let addr = SocketAddr::from(([10, 0, 0, self.hosts.len() as u8 + 1], PORT));
        let listens = !role.sends() && !matches!(role, Role::Library);
        let node = node::Config {
            node: NodeId::current(self.random.bits()),
            name: name.into(),
            station: StationId(self.random.bits() as u32),
            sends: role.sends(),
            standby: flags.standby,
            priority: flags.priority,
            quorum: flags.quorum.unwrap_or(1),
            http_port: if flags.hides_api { 0 } else { PORT },
            seed: self.random.bits(),
            buffer: flags.buffer,
            first_frame: FrameIndex(0),
        };
        let player = player::Config {
            buffer: flags.listener_buffer,
            ..player::Config::default()
        };
        let config = MemberConfig {
            engine: engine::Config {
                node,
                player: listens.then_some(player),
                seed: self.random.bits(),
                is_down: false,
            },
            cache_bytes: flags.cache_bytes,
            control: flags.control,
            quorum: flags.quorum,
            seed: self.random.bits(),
        };
        let network = Network {
            group: SocketAddr::from(([239, 255, 77, 77], 5004)),
            addr,
            page: addr,
            interface: "virtual0".into(),
            is_wireless: false,
            is_loopback: false,
            is_cut_off: false,
            has_passphrase: false,
            stranger: None,
            must_choose: false,
            refusals: Default::default(),
        };
        let mut member = Member::new(config, network, self.now);
        (member.site_library, member.keeps_running) =
            (SiteLibrary::for_test(), flags.keeps_running);
        let residence = Residence::new(
            &mut member,
            flags.card.clone(),
            flags.disk_cache_bytes,
            self.now,
        );
        let mut participant = Participant::new(member, role, sources, self.now, self.now);
        if listens {
            participant.speaker = Some(SpeakerState::default());
            let volume = Volume {
                percent: 100,
                is_muted: false,
            };
            participant.member.engine.node.set_volume(volume, 100);
        }
        self.hosts.push(Host {
            participant: Some(participant),
            addr,
            exit: None,
            events: Vec::new(),
            lines: Vec::new(),
            status: Default::default(),
            outlook: Default::default(),
            heard: Vec::new(),
            is_stopping: false,
            blocked: None,
            residence,
            is_cut_off: false,
            is_woken: false,
            inbox: VecDeque::new(),
            wakes_at: self.now,
        });
        self.share_library();
        Id(self.hosts.len() - 1)
    }

    /// The participants that have not exited.
    pub(super) fn running(&self) -> Vec<Id> {
        let ids = (0..self.hosts.len()).map(Id);
        ids.filter(|id| self[*id].participant.is_some()).collect()
    }

    /// Like a power cut.
    pub(super) fn kill(&mut self, id: Id) {
        let now = self.now;
        if let Some(mut participant) = self[id].participant.take() {
            self[id].residence.cut_power(&mut participant.member, now);
        }
    }

    /// Pulls a computer's network cable, or plugs it in again.
    pub(super) fn set_cut_off(&mut self, id: Id, is_cut_off: bool) {
        (self[id].is_cut_off, self[id].residence.has_news) = (is_cut_off, true);
    }

    /// Gives a participant a turn, as a waker does.
    pub(super) fn wake(&mut self, id: Id) {
        (self[id].wakes_at, self[id].is_woken) = (self.now, true);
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
        StationCall: From<Call<R>>,
    {
        let response = self.call(from, id, request);
        self.wait_response(response)
    }

    /// Makes a request from the address `from`, without running the world.
    pub(super) fn call<R: Request>(
        &mut self,
        from: SocketAddr,
        id: Id,
        request: R,
    ) -> PendingResponse<R::Response>
    where
        StationCall: From<Call<R>>,
    {
        let (reply, response) = Reply::channel();
        let caller = Caller {
            addr: from,
            has_key: false,
        };
        let now = self.now;
        let member = self[id].member();
        match member.authorise(caller, R::PERMISSION, || true, now) {
            Ok(()) => member.handle_request(Call { request, reply }.into(), caller, now),
            Err(error) => reply.refuse(error),
        }
        self.wake(id);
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

    /// Gives a turn to every participant that has input or a deadline, and advances to the next such time.
    fn step(&mut self, latest: Instant) {
        let inboxes: Vec<_> = self
            .hosts
            .iter_mut()
            .map(|host| std::mem::take(&mut host.inbox))
            .collect();
        for (at, inbox) in inboxes.into_iter().enumerate() {
            if !inbox.is_empty() || self.hosts[at].wakes_at <= self.now {
                self.turn(Id(at), inbox);
            }
        }
        self.disk.work(self.now);
        let running = self.hosts.iter().filter(|host| host.participant.is_some());
        let wakes = running.map(|host| {
            if host.inbox.is_empty() {
                host.wakes_at
            } else {
                self.now
            }
        });
        self.now = wakes.fold(latest, Instant::min).max(self.now + LATENCY);
    }

    fn turn(&mut self, id: Id, inbox: VecDeque<Input>) {
        let Some(mut participant) = self[id].participant.take() else {
            return;
        };
        let now = self.now;
        let is_woken = self[id].is_stopping
            || std::mem::take(&mut self[id].is_woken)
            || self[id]
                .residence
                .poll_timeout()
                .is_some_and(|at| at <= now)
            || inbox.iter().any(|input| matches!(input, Input::Fetched(_)));
        for input in inbox {
            match input {
                Input::Datagram(channel, from, bytes) => {
                    let datagram = Datagram {
                        channel,
                        from,
                        arrived: now,
                        bytes: &bytes,
                    };
                    participant.handle_datagram(&datagram, now);
                }
                Input::Fetched(fetched) => participant.member.handle_fetched(fetched, now),
            }
        }
        if self[id].is_stopping {
            participant.handle_stop(now);
        }
        if is_woken || !participant.handle_short_turn(now) {
            self[id].residence.run(&mut participant.member, now);
            if participant.has_orphans() {
                participant.set_radios(&self.offers.saved, Reach::default());
            }
            participant.handle_sources(now);
            let others = self
                .hosts
                .iter()
                .filter_map(|host| host.participant.as_ref());
            let has_room = others
                .chain([&participant])
                .any(|one| one.speaker.is_some());
            participant.watch_listeners(|| has_room, now);
            participant.handle_timeout(now);
        }
        self.flush(id, &mut participant);
        // No client watches the queue.
        participant.member.engine.node.set_watched(false);
        if participant.is_done() {
            self[id].residence.leave(&mut participant.member, now);
            participant.handle_exit(now);
            self.flush(id, &mut participant);
            self[id].exit = Some(participant.into_outcome());
        } else {
            let wakes_at = participant.poll_timeout(now);
            self[id].wakes_at =
                (self[id].residence.poll_timeout()).map_or(wakes_at, |at| at.min(wakes_at));
            self[id].participant = Some(participant);
        }
        self.share_site(id);
    }

    /// Delivers a node's offers, and merges the documents of all that it can reach.
    fn share_site(&mut self, id: Id) {
        let (now, own) = (self.now, &mut self[id].residence);
        let (offers, process) = (std::mem::take(&mut own.offers), own.process);
        if !std::mem::take(&mut own.has_news) && offers.is_empty() {
            return;
        }
        let is_reached = |other: &Id| {
            *other != id && self[*other].participant.is_some() && self.is_connected(id, *other)
        };
        let others: Vec<Id> = (0..self.hosts.len()).map(Id).filter(is_reached).collect();
        for other in &others {
            let document = self[*other].residence.document.clone();
            self[id].residence.merge(&document);
        }
        let document = self[id].residence.document.clone();
        for other in others {
            let residence = &mut self[other].residence;
            if residence.document != document || !offers.is_empty() {
                residence.merge(&document);
                (offers.iter())
                    .for_each(|offer| residence.resumer.handle_message(process, offer, now));
                self.wake(other);
            }
        }
    }

    fn is_connected(&self, one: Id, other: Id) -> bool {
        one == other || !self[one].is_cut_off && !self[other].is_cut_off
    }

    fn flush(&mut self, id: Id, participant: &mut Participant) {
        while let Some(output) = participant.poll_output() {
            match output {
                Output::Media(bytes) => self.deliver(id, None, Channel::Media, &bytes),
                Output::Rtcp(bytes) => self.deliver(id, None, Channel::Rtcp, &bytes),
                Output::Control { to, message } => {
                    let channel = to.map_or(Channel::Control, |_| Channel::Unicast);
                    self.deliver(id, to, channel, &message.to_bytes());
                }
                Output::Unicast { to, message } => {
                    for to in to {
                        self.deliver(id, Some(to), Channel::Unicast, &message.to_bytes());
                    }
                }
                Output::Fetch(job) => {
                    let fetched = Fetched {
                        key: job.key,
                        result: self.serve(id, job),
                    };
                    self[id].inbox.push_back(Input::Fetched(fetched));
                }
                Output::Respond(response) => response.send(),
                Output::Play(player::Output::Play { index }) => {
                    let player = participant.member.engine.selector.player().unwrap();
                    self[id]
                        .heard
                        .push(player.payload(index).and_then(Frame::parse));
                }
                Output::Play(player::Output::Conceal { .. }) => self[id].heard.push(None),
                Output::Interrupt => self[id].is_stopping = true,
                Output::Notice(notice) => {
                    if let Some(Line::Detail(text) | Line::Note(text) | Line::Warning(text)) =
                        notice.line(Clock::new())
                    {
                        self[id].lines.push(text);
                    }
                    if let Some((name, mut fields)) = notice.event(Clock::new()) {
                        fields["event"] = name.into();
                        self[id].events.push(fields);
                    }
                }
                Output::Tick => participant.show_status(|status| {
                    self[id].status = (status.title.into(), status.leader.into());
                    self[id].outlook = (status.length, status.next.into());
                }),
                _ => {}
            }
        }
    }

    fn deliver(&mut self, sender: Id, to: Option<SocketAddr>, channel: Channel, bytes: &[u8]) {
        let from = self[sender].addr;
        for id in (0..self.hosts.len()).map(Id) {
            let is_addressed = to.is_none_or(|to| to == self[id].addr);
            let receives = self[id].participant.is_some() && self[id].blocked != Some(channel);
            if is_addressed && receives && self.is_connected(sender, id) {
                (self[id].inbox).push_back(Input::Datagram(channel, from, bytes.into()));
            }
        }
    }

    /// Answers a request to the node API, as the HTTP server would.
    fn serve(&mut self, client: Id, job: Job) -> Result<Vec<u8>, FetchError> {
        let Job {
            addr, path, body, ..
        } = job;
        let is_server = |id: &Id| {
            self[*id].addr == addr
                && self[*id].participant.is_some()
                && self.is_connected(client, *id)
        };
        let server = (0..self.hosts.len()).map(Id).find(is_server);
        let Some(server) = server else {
            return Err(FetchError::Failed {
                addr,
                path,
                why: "connection refused".into(),
            });
        };
        let result = self.route(self[client].addr, server, &path, body);
        result.map_err(|error| FetchError::Refused {
            addr,
            path,
            status: error.code().http_status(),
            code: Some(error.code()),
            why: error.to_string(),
        })
    }

    /// Stands in for the HTTP routes that nodes use.
    fn route(
        &mut self,
        from: SocketAddr,
        server: Id,
        path: &str,
        body: Option<Vec<u8>>,
    ) -> Result<Vec<u8>, RequestError> {
        let parts: Vec<&str> = path.split(['/', '?', '=', '&']).collect();
        match (&parts[1..], body) {
            (["queue"], Some(bytes)) => {
                let request = Propose {
                    format: ProposalFormat::Current,
                    bytes,
                };
                self.call(from, server, request).try_recv().unwrap()?;
                Ok(Vec::new())
            }
            (["plan", digest, query @ ..], None) => {
                let digest = PlanDigest(u32::from_str_radix(digest, 16).unwrap());
                let request = GetPlan(PlanRequest::parse(digest, query.get(1).copied()).unwrap());
                self.call(from, server, request).try_recv().unwrap()
            }
            (["tracks", track, "from", first, "once"], None) => {
                let request = GetFrames {
                    track: super::track_id(track),
                    from: first.parse().unwrap(),
                    is_exact: true,
                };
                Ok(self.call(from, server, request).try_recv().unwrap()?.bytes)
            }
            _ => panic!("no route for {path}"),
        }
    }
}

impl Host {
    pub(super) fn member(&mut self) -> &mut Member {
        &mut self.participant.as_mut().expect("it has exited").member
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
