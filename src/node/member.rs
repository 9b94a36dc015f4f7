//! Station membership, shared by `send` and `listen`.
//!
//! Both are nodes of a station: they hold its frames, copy the frames they have not received, answer other nodes, and take
//! over when the leader is gone.
//!
//! The command's own thread owns all of this state. HTTP has a server thread and a client thread, which talk to it through
//! channels and the waker.

pub(crate) mod commands;
mod copies;
mod memory;
mod multicast_health;
mod on_air;
mod publicity;
mod relays;
mod servers;
mod succession;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use crossbeam_channel::Receiver;

use super::session::{CommonConfig, Session};
use crate::console::Console;
use crate::control::answers;
use crate::control::artwork::Artwork;
use crate::control::mpd::MpdServer;
use crate::control::publisher::Publisher;
use crate::control::remotes::{Control, Remotes, ServerAt};
use crate::control::request::{NodeHandle, Request};
use crate::control::web::HttpServer;
use crate::error::AppError;
use crate::event_loop::EventLoop;
use crate::monitor::absences;
use crate::node::http_client::{Client, Fetched, Fetcher, Job};
use crate::sources::upload::worker::{AddUpload, Uploads};
use lanradio_core::engine::{self, Engine, Output};
use lanradio_core::playout::player;
use lanradio_core::station::node::{self, Event, Fetch};
use lanradio_core::station::programme::MAX_PLAN_BYTES;
use lanradio_media::library::Library;
use lanradio_media::mixer::{Desk, Mixer};
use lanradio_sys::{host, random};
use lanradio_wire::time::Instant;
use lanradio_wire::{FrameIndex, PlanDigest, StationId, TrackId};
use servers::{open_api, open_mpd, open_page, port_for_others};
use succession::tell_succession;

/// Copies are made no faster than this: a third of a 100 Mbit/s network, whatever plays.
const COPY_BYTES_PER_SECOND: u32 = 4 << 20;
/// The most that one answer may have.
const MAX_ANSWER_BYTES: usize = answers::PIECE_BYTES + (128 << 10);
/// How long one may take.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(900);
/// So many refusals in a row are told of: 1.5 s.
const TOLD_REFUSAL: u32 = 3;

/// Within this time after a packet could not be sent, the next one is the same trouble.
const FAILS_AGAIN: Duration = Duration::from_secs(60);

/// What a leader says that is asked to leave.
pub const HANDING_OVER: &str = "another computer takes over as soon as it has all of the music; press Ctrl-C again to leave now, or run lanradio stop \
 to end the music for everybody";

/// What kind of member a command is.
#[derive(Clone, Debug)]
pub struct MemberConfig {
    /// It has something to send.
    pub sends: bool,
    /// It takes over if it has to.
    pub standby: bool,
    /// Its place among heirs that are as good.
    pub priority: i16,
    /// Memory for encoded frames.
    pub cache_bytes: u64,
    /// Where the node API listens; none: at this node's own address, on one of the nodes' ports.
    pub http: Option<SocketAddr>,
    /// What people control it by.
    pub remotes: Remotes,
    /// Adds the songs and announcements that are uploaded to it.
    pub(crate) add_upload: AddUpload,
    /// How many nodes have to agree, if it founds the station; none: 1.
    pub quorum: Option<u16>,
    /// The station's buffer, if it founds one.
    pub buffer: Duration,
    /// Play the list for ever.
    pub looped: bool,
    /// The station and the first frame, if it founds one.
    pub found: (StationId, FrameIndex),
    /// How it plays; none where nothing is to be heard.
    pub player: Option<player::Config>,
}

impl MemberConfig {
    /// A member that receives and repairs the stream in order to pass it on, and is no room.
    pub(crate) fn passing_on(
        common: &CommonConfig,
        standby: bool,
        add_upload: AddUpload,
    ) -> MemberConfig {
        MemberConfig {
            sends: false,
            standby,
            priority: 0,
            cache_bytes: host::cache_mib() << 20,
            http: common.http,
            remotes: Remotes::default(),
            add_upload,
            quorum: common.quorum,
            buffer: Duration::ZERO,
            looped: false,
            found: (StationId(0), FrameIndex(0)),
            player: Some(player::Config::default()),
        }
    }
}

/// A node with what it holds, and its connections.
pub struct Member {
    /// The state machines.
    pub engine: Engine,
    /// The frames.
    pub library: Library,
    /// Makes those that are no frames of a track.
    pub mixer: RefCell<Mixer>,
    relays: relays::Running,
    /// Songs that people send here are brought to the same loudness.
    levels: bool,
    /// From which files this node's own tracks are made.
    pub files: BTreeMap<TrackId, PathBuf>,
    /// By which servers reach this thread.
    handle: NodeHandle,
    requests: Receiver<Request>,
    servers: EventLoop,
    server: HttpServer,
    /// The same for people, on a port that they know.
    page: Option<HttpServer>,
    /// For apps that know MPD.
    mpd: Option<MpdServer>,
    publisher: Publisher,
    /// Where the user wants the node API to listen.
    http: Option<SocketAddr>,
    /// What servers before this one refused.
    refused_before: BTreeMap<&'static str, u64>,
    fetcher: Fetcher,
    fetched: Receiver<Fetched>,
    asked: BTreeMap<u64, Asked>,
    next_key: u64,
    /// What the last `replica` events said: held frames by track of the list, of which there are at most `MAX_TRACKS`.
    told: BTreeMap<TrackId, (u64, Option<u64>)>,
    pub(crate) artwork: Artwork,
    /// That the cache is full was said.
    full_told: bool,
    /// How often in a row the leader did not take what is sent here, and that it was said.
    refusals: u32,
    refusal_told: bool,
    /// When a packet could not be sent last.
    send_failed: Option<Instant>,
    /// Hands songs over that people have sent; none before the first one.
    uploads: Option<Uploads>,
    add_upload: AddUpload,
    /// What people here have asked for, until the leader has answered.
    commands: commands::Commands,
    control: Control,
    /// It has a page, or a port for apps.
    is_for_people: bool,
    publicity: publicity::Publicity,
    /// The quorum that the user asked for, until it is known whether the station has it.
    quorum: Option<u16>,
}

/// What is under way.
#[derive(Clone, Copy, Debug)]
enum Asked {
    Plan(PlanDigest),
    Frames(TrackId),
    Submission,
}

impl Member {
    /// Starts the node and its API.
    ///
    /// # Errors
    /// If the API's address cannot be had, or the system gives no threads or random numbers.
    pub fn start(
        config: &MemberConfig,
        session: &mut Session,
        console: &mut dyn Console,
    ) -> Result<Member, AppError> {
        let local = session.sockets.local_addr().ip();
        let waker = session.waiter.waker();
        let own = session.sockets.local_addr();
        let (handle, requests) = NodeHandle::new(waker.clone());
        let passphrase = session.target.passphrase.clone();
        let handle = handle
            .called(&config.remotes.names)
            .behind(passphrase.clone(), config.remotes.control != Control::Key);
        let servers = EventLoop::start()?;
        let media_port = session.group.port();
        let server = open_api(&servers, config.http, own, media_port, handle.clone())?;
        let page = open_page(&servers, config, session.only_here, handle.clone())?;
        let mpd = open_mpd(&servers, config, session.only_here, handle.clone())?;
        let (fetcher, fetched) =
            Fetcher::start(Client::new(passphrase), waker, COPY_BYTES_PER_SECOND)?;
        let at = server.local_addr();
        session.judge_port("UDP", own.port(), console);
        if config.http.is_none() {
            session.judge_port("TCP", at.port(), console);
        }
        let http_port = port_for_others(at, local);
        if server.is_early {
            let text = format!(
                "this computer does not have the address {at} yet; other computers can reach it there as soon as it \
                 does (see --http)"
            );
            session.warn(console, &text);
        } else if http_port == 0 && config.standby {
            let any = match local {
                IpAddr::V4(_) => IpAddr::from(Ipv4Addr::UNSPECIFIED),
                IpAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
            };
            let remedy = SocketAddr::new(any, at.port());
            let text = format!(
                "other computers cannot reach this one at {at}, so they cannot take over from it, add music or stop it. \
                 Use --http {remedy} to allow that"
            );
            session.warn(console, &text);
        }
        let node = node::Config {
            node: session.node,
            name: session.name.clone(),
            station: config.found.0,
            sends: config.sends,
            standby: config.standby,
            priority: config.priority,
            quorum: config.quorum.unwrap_or(1),
            http_port,
            seed: random::node_id()?,
            buffer: config.buffer,
            looped: config.looped,
            first_frame: config.found.1,
        };
        let config_of_engine = engine::Config {
            node,
            player: config.player,
            seed: random::node_id()?,
            is_down: session.began_down,
        };
        let mut engine = Engine::new(config_of_engine, session.clock.now());
        if let Some(every) = crate::debug::renewal() {
            engine.multicast.set_renewal(every);
        }
        Ok(Member {
            engine,
            library: Library::new(config.cache_bytes),
            mixer: RefCell::default(),
            relays: relays::Running::new(),
            levels: config.remotes.levels,
            files: BTreeMap::new(),
            handle,
            requests,
            servers,
            server,
            page,
            mpd,
            publisher: Publisher::default(),
            http: config.http,
            refused_before: BTreeMap::new(),
            fetcher,
            fetched,
            asked: BTreeMap::new(),
            next_key: 0,
            told: BTreeMap::new(),
            artwork: Artwork::default(),
            full_told: false,
            refusals: 0,
            refusal_told: false,
            send_failed: None,
            uploads: None,
            add_upload: config.add_upload,
            commands: Vec::new(),
            control: config.remotes.control,
            is_for_people: [config.remotes.page, config.remotes.mpd] != [ServerAt::Off; 2],
            publicity: publicity::Publicity::default(),
            quorum: config.quorum,
        })
    }

    /// Reads all that has arrived.
    pub fn drain(&mut self, session: &mut Session) {
        let clock = session.clock;
        session.drain(|datagram| match datagram {
            Ok(datagram) => self
                .engine
                .handle_datagram(&datagram, &mut self.library, clock.now()),
            Err(reason) => self.engine.refuse(reason),
        });
    }

    /// One turn: what came from other threads, then what is due. Call it after all sockets were read. Where that took so long that more has
    /// come meanwhile, what is due waits for the next turn.
    pub fn turn(&mut self, session: &mut Session, console: &mut dyn Console) {
        while let Ok(fetched) = self.fetched.try_recv() {
            self.take(fetched, session, console);
        }
        while let Ok(request) = self.requests.try_recv() {
            self.take_request(request, session);
        }
        self.attend_link(session, console);
        let now = session.clock.now();
        if !session.sockets.is_behind(now) {
            self.engine
                .handle_timeout(now, &Desk(&self.library, &self.mixer));
        }
        self.with_view(session, |view, news, board| news.publish(view, board));
    }

    /// Does what the engine wants done, up to something that the owner of this member has to do or to tell.
    pub fn act(&mut self, session: &mut Session, console: &mut dyn Console) -> Option<Output> {
        loop {
            let Some(output) = self.engine.poll_output() else {
                self.advertise(session); // after the frames, which have their times
                return None;
            };
            let output = match output {
                Output::Node(output) => output,
                Output::Multicast(output) => {
                    self.attend_multicast(output, session, console);
                    continue;
                }
                Output::Attendance(change) => {
                    absences::tell(&change, session, console);
                    continue;
                }
                Output::Ping(from, ping) => {
                    session.answer_ping(
                        from,
                        ping,
                        self.engine.node.config().http_port,
                        self.engine.plays(),
                    );
                    continue;
                }
                other => return Some(other),
            };
            let sent = match output {
                node::Output::Media(frame) => session.send_media(frame.to_bytes()),
                node::Output::Rtcp(bytes) => session.send_rtcp(bytes),
                node::Output::Control { to: None, message } => session.send_control(&message),
                node::Output::Control {
                    to: Some(to),
                    message,
                } => {
                    session.send_to(to, &message);
                    Ok(())
                }
                node::Output::Repair(_) => Ok(()), // the player has it
                node::Output::Submit { to, bytes } => {
                    let (path, body) = ("/programme".into(), Some(bytes));
                    self.ask(session, to, path, body, Asked::Submission, 1 << 10);
                    Ok(())
                }
                node::Output::Fetch(fetch) => {
                    self.fetch(fetch, session);
                    Ok(())
                }
                node::Output::Event(Event::Commanded { number, outcome }) => {
                    self.with_view(session, |view, news, board| news.publish_now(view, board));
                    if !self.answer_command(number, outcome)
                        && let Err(refusal) = outcome
                    {
                        console.note(&refusal.to_string()); // of a key
                    }
                    Ok(())
                }
                node::Output::Event(event) => {
                    if let Some(event) = tell_succession(event, session, console) {
                        return Some(Output::Node(node::Output::Event(event)));
                    }
                    Ok(())
                }
            };
            if let Err(error) = sent
                && !self.fails_again(session.clock.now())
            {
                let text = format!(
                    "cannot send on {}: {error}; the music resumes when the network is back",
                    session.interface()
                );
                session.warn(console, &text);
            }
        }
    }

    /// Whether sending fails, now and lately: that was said.
    fn fails_again(&mut self, now: Instant) -> bool {
        let before = self.send_failed.replace(now);
        before.is_some_and(|before| now.since(before) < FAILS_AGAIN)
    }

    fn fetch(&mut self, fetch: Fetch, session: &Session) {
        let (addr, path, asked, limit_bytes) = match fetch {
            Fetch::Plan { from, digest } => {
                let path = format!("/plan/{:06x}", digest.0);
                (from, path, Asked::Plan(digest), MAX_PLAN_BYTES)
            }
            Fetch::Frames { from, track, first } => {
                let path = format!("/tracks/{track}?from={first}&once");
                (from, path, Asked::Frames(track), MAX_ANSWER_BYTES)
            }
        };
        let is_asked = self.ask(session, addr, path, None, asked, limit_bytes);
        if let (false, Asked::Frames(_)) = (is_asked, asked) {
            self.engine.node.handle_frames(false, session.clock.now());
        }
    }

    fn ask(
        &mut self,
        session: &Session,
        addr: SocketAddr,
        path: String,
        body: Option<Vec<u8>>,
        asked: Asked,
        limit_bytes: usize,
    ) -> bool {
        self.next_key += 1;
        let key = self.next_key;
        let job = Job {
            key,
            addr,
            path,
            body,
            limit_bytes,
            patience: REQUEST_TIMEOUT,
        };
        let is_asked = self.fetcher.submit(session.home(), job);
        if is_asked {
            self.asked.insert(key, asked);
        }
        is_asked
    }

    /// Once a second: makes room, and says how far the copies are.
    pub fn look_after(&mut self, session: &mut Session, console: &mut dyn Console) {
        self.compare_quorum(session, console);
        self.offer_services(session, console);
        if !session.is_cut_off() {
            self.engine.call_roll();
        }
        self.tidy();
        self.forget_played();
        self.artwork.refresh(&self.engine.node, &mut self.library);
        let programme = self.engine.node.programme();
        let listed = programme.list().tracks();
        let planned = programme.tracks_from(FrameIndex(0));
        let held = listed.iter().filter(|track| !track.hints.is_unencoded);
        let mut needed: BTreeSet<TrackId> = held.map(|track| track.id).collect();
        self.told.retain(|track, _| needed.contains(track));
        let own = self.engine.node.own_tracks();
        let own: BTreeSet<TrackId> = own.chain(listed.iter().map(|track| track.id)).collect();
        self.files.retain(|track, _| own.contains(track));
        needed.extend(planned.map(|entry| entry.track));
        needed.extend(programme.overlay().voices.iter().map(|voice| voice.id));
        self.library.retain(|track| needed.contains(&track));
        // Who is no standby keeps no copies worth a word.
        let stays = self.engine.node.config().standby;
        let copied = (listed.iter()).filter(|track| stays && track.owner != session.node);
        let copied: Vec<_> = copied.map(|track| (track.id, track.frames)).collect();
        for (track, frames) in copied {
            self.tell_copied(track, frames, session, console);
        }
    }

    /// Says so if the station's quorum is not the one that the user asked for.
    fn compare_quorum(&mut self, session: &mut Session, console: &mut dyn Console) {
        if let (Some(asked), Some(rules)) = (self.quorum, self.engine.node.station_quorum()) {
            self.quorum = None;
            if asked != rules {
                let text = format!(
                    "--quorum {asked} has no effect: the first sender has set it to {rules}"
                );
                session.warn(console, &text);
            }
        }
    }
}
