//! The choice of the node that answers a request for a station or a speaker, and the wait for its response.
//!
//! The site lists a dead node for some seconds, but a dead leader is replaced at once. So the leader is asked first, and a request follows
//! it when it changes. The request's number keeps it from being carried out twice.

use std::any::Any;
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use super::at_station::{Answerer, ForwardCall, Forwardable, from_json};
use super::request::{Devices, GetDevices};
use crate::api::calls::AnyCall;
use crate::api::code::ErrorCode;
use crate::api::error::{ErrorClass, RequestError};
use crate::api::request::{Call, Reply};
use crate::features::library::request::Enqueue;
use crate::network::http_client::{FetchError, Fetched, Job, MAX_JOBS};
use lanradio_core::site::{Neighbour, Refusal, Site};
use lanradio_core::station::directory::{Directory, Listed};
use lanradio_core::station::random::Random;
use lanradio_core::wording::Wording;
use lanradio_wire::at_port;
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Playback, Presence};

/// How long another node has to answer.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(2);
/// The same if it has to open an address first. A running node reports a timeout of its own before that.
const OPENING_TIMEOUT: Duration = Duration::from_secs(7);
/// The same if it has to add songs, which may be a whole library. Its own timeout is shorter here too.
const ADDING_TIMEOUT: Duration = Duration::from_secs(35);
/// The most other nodes that are tried.
const MAX_TRIED: usize = 3;

/// What the forwarder needs from the rest of the node.
pub(crate) enum Output {
    /// Make this request, and pass the result to [`Forwarder::handle_fetched`].
    Fetch(Job),
    /// Carry this authorised request out on this node.
    Local(AnyCall),
    /// Pass these songs to this process's host of the named station, because no node of that station has answered.
    Host(String, Call<Enqueue>),
    /// Respond with the sound devices of this node's own speaker.
    Devices(Reply<Devices>),
}

/// What this node knows of the stations.
pub(crate) struct Context<'a> {
    pub(crate) site: &'a Site,
    pub(crate) directory: &'a Directory,
    pub(crate) standing: Standing,
}

/// This node's part in its own station.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Standing {
    /// It is on its way to another station.
    Moving,
    OffAir,
    Leading,
    Following {
        /// The leader's UDP address, unless it is unknown or behind a bridge.
        leader: Option<SocketAddr>,
        has_latest_queue: bool,
    },
}

/// The requests that wait for other nodes.
pub(crate) struct Forwarder {
    /// The requests by the key of their job.
    waiting: BTreeMap<u64, Waiting>,
    random: Random,
    outputs: VecDeque<Output>,
}

struct Waiting {
    call: ForwardCall,
    asked: Remote,
    /// The nodes that remain to be tried, the best first.
    rest: VecDeque<Candidate>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Candidate {
    Own,
    Remote(Remote),
}

/// Another node that may answer.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Remote {
    /// Its UDP address, by which the site knows it.
    addr: SocketAddr,
    http_port: u16,
    is_leader: bool,
}

impl Forwarder {
    pub(crate) fn new(seed: u64) -> Forwarder {
        Forwarder {
            waiting: BTreeMap::new(),
            random: Random::new(seed),
            outputs: VecDeque::new(),
        }
    }

    /// Passes a request to the best node of its station, which may be this one.
    pub(crate) fn handle_call(&mut self, mut call: ForwardCall, cx: &Context<'_>) {
        let nodes = cx.candidates(&mut call);
        let otherwise = RequestError::nothing_on_air(call.station.as_deref());
        self.forward(call, nodes, otherwise);
    }

    /// Passes a request for a speaker's devices to that speaker's node.
    pub(crate) fn handle_devices(&mut self, mut call: Call<GetDevices>, site: &Site) {
        match locate(&mut call.request, site) {
            Err(error) => call.reply.refuse(error),
            Ok(None) => self.outputs.push_back(Output::Devices(call.reply)),
            Ok(Some(node)) => {
                let call = ForwardCall {
                    station: None,
                    call: Box::new(call),
                };
                self.ask(call, node, VecDeque::new());
            }
        }
    }

    /// Passes another node's response to the waiting client, or tries the next node.
    pub(crate) fn handle_fetched(&mut self, fetched: Fetched) {
        let Some(Waiting { mut call, rest, .. }) = self.waiting.remove(&fetched.key) else {
            return;
        };
        match fetched.result {
            Ok(document) => call.call.respond(Ok(document)),
            Err(FetchError::Refused {
                status, code, why, ..
            }) => {
                let error = RequestError::forwarded(status, code, why);
                let tries_next = match error.code() {
                    // That node is still opening the address or adding the songs, and another would be no faster.
                    ErrorCode::Timeout => enqueue_of(&mut call).is_none(),
                    _ => may_differ(&error, rest.front()),
                };
                if tries_next {
                    self.forward(call, rest, error);
                } else {
                    call.call.respond(Err(error));
                }
            }
            Err(error) => {
                let error = RequestError::System(format!("{error}; try again"));
                self.forward(call, rest, error);
            }
        }
    }

    /// Stops waiting for leaders that have been replaced, and for nodes that have left the site.
    pub(crate) fn review(&mut self, cx: &Context<'_>) {
        let is_replaced = |_: &u64, waiting: &mut Waiting| {
            let station = waiting.call.station.as_deref();
            waiting.asked.is_leader && cx.has_other_leader(station, waiting.asked.addr)
        };
        for (_, waiting) in Vec::from_iter(self.waiting.extract_if(.., is_replaced)) {
            self.handle_call(waiting.call, cx);
        }
        let is_gone = |_: &u64, waiting: &mut Waiting| {
            let mut nodes = cx.site.neighbours();
            !nodes.any(|node| node.addr == waiting.asked.addr)
        };
        for (_, waiting) in Vec::from_iter(self.waiting.extract_if(.., is_gone)) {
            self.forward(waiting.call, waiting.rest, RequestError::Timeout);
        }
    }

    pub(crate) fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Passes a request to the first of `nodes`. If there is none, a host takes it, or it fails with `otherwise`.
    fn forward(
        &mut self,
        mut call: ForwardCall,
        mut nodes: VecDeque<Candidate>,
        otherwise: RequestError,
    ) {
        match nodes.pop_front() {
            Some(Candidate::Remote(node)) => self.ask(call, node, nodes),
            Some(Candidate::Own) => self
                .outputs
                .extend(call.call.into_local().map(Output::Local)),
            None if enqueue_of(&mut call).is_some() => {
                let songs: Box<dyn Any> = call.call;
                let host = call.station.zip(songs.downcast().ok());
                self.outputs
                    .extend(host.map(|(station, songs)| Output::Host(station, *songs)));
            }
            None => call.call.respond(Err(otherwise)),
        }
    }

    fn ask(&mut self, mut call: ForwardCall, asked: Remote, rest: VecDeque<Candidate>) {
        if self.waiting.len() >= MAX_JOBS {
            return match rest.back() {
                Some(Candidate::Own) => {
                    self.forward(call, [Candidate::Own].into(), RequestError::TooManyRequests)
                }
                _ => call.call.respond(Err(RequestError::TooManyRequests)),
            };
        }
        let timeout = match enqueue_of(&mut call) {
            Some(enqueue) if enqueue.is_from_library() => ADDING_TIMEOUT,
            Some(_) => OPENING_TIMEOUT,
            None => FORWARD_TIMEOUT,
        };
        let (path, body) = call.call.to_http();
        let key = self.random.bits();
        self.outputs.push_back(Output::Fetch(Job {
            key,
            addr: at_port(asked.addr, asked.http_port),
            path,
            body,
            limit_bytes: call.call.max_bytes(),
            timeout,
        }));
        self.waiting.insert(key, Waiting { call, asked, rest });
    }
}

impl Context<'_> {
    /// The nodes to try for a request, the best first. A node that is off air still qualifies: it can undo, and a host can restart the
    /// station. This node is the last, because its answer is final.
    fn candidates(&self, call: &mut ForwardCall) -> VecDeque<Candidate> {
        let is_for_songs = enqueue_of(call).is_some();
        let station = call.station.as_deref();
        let leader = self.leader_of(station);
        let is_leader = |node: &Neighbour| Some(node.addr) == leader;
        let can_answer = |node: &&Neighbour| {
            let is_tuned = station.is_some_and(|name| is_tuned_to(name, &node.presence));
            node.presence.http_port != 0
                && (is_tuned || is_leader(node) && self.is_own(station))
                && (is_leader(node) || !(is_for_songs && is_idle_room(&node.presence)))
        };
        let mut others = Vec::from_iter(self.site.neighbours().filter(can_answer));
        others.sort_by_key(|node| (!is_leader(node), rank(&node.presence)));
        others.truncate(MAX_TRIED);

        let own = self.site.presence();
        let before_own = match (call.call.answerer(), self.standing) {
            (Answerer::Other, _) => None,
            _ if !self.is_own(station) => None,
            (_, Standing::Moving | Standing::Leading) => Some(0),
            // A room lets a host start a named station, because the room may be tuned away later.
            (_, Standing::OffAir) if is_for_songs => {
                (station.is_none_or(str::is_empty) || own.speaker.is_none()).then_some(0)
            }
            (_, Standing::OffAir) => {
                let is_better = |node: &&&Neighbour| rank(&node.presence) < rank(own);
                Some(others.iter().take_while(is_better).count())
            }
            (Answerer::Member, _) => Some(0),
            (
                Answerer::Replica,
                Standing::Following {
                    has_latest_queue, ..
                },
            ) => Some(if has_latest_queue { 0 } else { others.len() }),
            (Answerer::Leader, _) => {
                let first = others.first();
                Some(usize::from(first.is_some_and(|node| {
                    is_leader(node) && stays(&node.presence)
                })))
            }
        };
        others.truncate(before_own.unwrap_or(MAX_TRIED));
        let others = others.into_iter().map(|node| {
            Candidate::Remote(Remote {
                addr: node.addr,
                http_port: node.presence.http_port,
                is_leader: is_leader(node),
            })
        });
        others.chain(before_own.map(|_| Candidate::Own)).collect()
    }

    fn is_own(&self, station: Option<&str>) -> bool {
        station.is_none_or(|name| {
            !matches!(self.standing, Standing::Moving) && is_tuned_to(name, self.site.presence())
        })
    }

    /// The UDP address of a station's leader. A follower learns of a takeover before the directory does.
    fn leader_of(&self, station: Option<&str>) -> Option<SocketAddr> {
        match self.standing {
            Standing::Following { leader, .. } if self.is_own(station) => leader,
            _ => self.directory.get_by_name(station?).map(Listed::leader),
        }
    }

    fn has_other_leader(&self, station: Option<&str>, former: SocketAddr) -> bool {
        let leads = matches!(self.standing, Standing::Leading) && self.is_own(station);
        leads || self.leader_of(station).is_some_and(|now| now != former)
    }
}

impl Forwardable for GetDevices {
    fn to_http(&self) -> (String, Option<Vec<u8>>) {
        (format!("/api/v1/site/devices?room={}", self.0), None)
    }

    fn parse(document: Vec<u8>) -> Result<Devices, RequestError> {
        from_json(&document)
    }
}

fn enqueue_of(call: &mut ForwardCall) -> Option<&mut Enqueue> {
    call.call.request_mut().downcast_mut()
}

/// Whether the `next` node may do what another has refused. This node may know of music that has not reached the leader's library yet.
fn may_differ(error: &RequestError, next: Option<&Candidate>) -> bool {
    match (error.class(), error.code()) {
        (ErrorClass::Unavailable, _) | (_, ErrorCode::NoQueueCopy | ErrorCode::RoomIsOff) => true,
        (ErrorClass::NotFound, _) | (_, ErrorCode::MusicUnavailable) => {
            next == Some(&Candidate::Own)
        }
        _ => false,
    }
}

/// Whether a node outlasts its own music. A plain `send` does not, and other people's songs would keep it from exiting.
fn stays(node: &Presence) -> bool {
    node.speaker.is_some() || node.is_host || node.library != 0
}

fn is_tuned_to(station: &str, node: &Presence) -> bool {
    node.station
        .as_deref()
        .is_some_and(|name| is_same_name(name, station))
}

fn is_idle_room(node: &Presence) -> bool {
    node.playback == Playback::Waiting && node.speaker.is_some()
}

/// Orders the nodes of a station, the best first: those on air, then those without a speaker.
fn rank(node: &Presence) -> Option<bool> {
    (node.playback == Playback::Waiting).then_some(node.speaker.is_some())
}

/// The node that has the speaker; `None` if this node has. The request is changed to name the speaker by its id.
fn locate(GetDevices(room): &mut GetDevices, site: &Site) -> Result<Option<Remote>, RequestError> {
    let view = site.view();
    let speakers = view.find(room)?;
    let [speaker] = speakers[..] else {
        let ids = speakers.iter().map(|one| one.info.id.to_string()).collect();
        let name = room.clone();
        return Err(Refusal::Ambiguous { name, ids }.into());
    };
    let name = &speaker.name;
    let Some(node) = speaker.node else {
        let why = format!("{name} is offline; switch its computer on, and try again");
        return Err(RequestError::new(ErrorCode::Conflict, why));
    };
    if node.addr.is_some() && node.http_port == 0 {
        let why = Wording::with_command(
            format!("other computers cannot reach the API of {name}; ask on its own computer"),
            ", or remove its --http",
        );
        return Err(RequestError::new(ErrorCode::Conflict, why));
    }
    *room = speaker.info.id.to_string();
    Ok(node.addr.map(|addr| Remote {
        addr,
        http_port: node.http_port,
        is_leader: false,
    }))
}
