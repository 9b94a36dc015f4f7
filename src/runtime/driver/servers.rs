//! This node's TCP servers: the node API for other computers, and the web page and MPD for people.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use crossbeam_channel::Receiver;

use crate::api::calls::Envelope;
use crate::api::page_url;
use crate::api::remotes::{Control, Remotes, ServerAt};
use crate::base::error::AppError;
use crate::base::event_loop::EventLoop;
use crate::features::library::service::SiteLibrary;
use crate::network::transport::{Platform, Transport};
use crate::reporting::notice::Notice;
use crate::runtime::services::ServerState;
use crate::server::backend::Backend;
use crate::server::mpd::MpdServer;
use crate::server::web::{HttpError, HttpServer, Limits};
use lanradio_sys::sockets::ports;
use lanradio_wire::at_port;

/// The servers, and the thread that they share.
pub(super) struct Servers {
    /// The servers' handle to the node's thread.
    pub(super) handle: Backend,
    pub(super) requests: Receiver<Envelope>,
    pub(super) event_loop: EventLoop,
    pub(super) api: HttpServer,
    /// Serves the same routes as `api`, on a well-known port.
    page: Option<HttpServer>,
    pub(super) mpd: Option<MpdServer>,
    wants_page: bool,
    /// The API's refusals at its earlier addresses, by reason.
    earlier_refusals: BTreeMap<&'static str, u64>,
}

impl Servers {
    pub(super) fn start(
        transport: &Transport,
        remotes: &Remotes,
        library: SiteLibrary,
    ) -> Result<Servers, AppError> {
        let (mut handle, requests) = Backend::new(transport.system.waiter.waker());
        handle.library = library;
        handle.process = Some(transport.node);
        let admits_guests = remotes.control != Control::Key;
        handle.node = handle
            .node
            .with_names(&remotes.names)
            .with_local_networks(transport.system.local_networks().clone())
            .with_passphrase(transport.target.passphrase.clone(), admits_guests);
        let event_loop = EventLoop::start()?;
        let is_loopback_only = transport.is_loopback_only;
        let limits = Limits::default;
        let api = open_api(&event_loop, transport, handle.clone())?;
        let page = match remotes.page {
            ServerAt::OwnPort if transport.config.http.is_none() => {
                Some(HttpServer::start_on_default_port(
                    &event_loop,
                    is_loopback_only,
                    handle.clone(),
                    limits(),
                )?)
            }
            ServerAt::Address(addr) => Some(HttpServer::start(
                &event_loop,
                addr,
                handle.clone(),
                limits(),
            )?),
            ServerAt::Off | ServerAt::OwnPort => None,
        };
        let mpd = match remotes.mpd {
            ServerAt::OwnPort => Some(MpdServer::start_on_default_port(
                &event_loop,
                is_loopback_only,
                handle.clone(),
            )?),
            ServerAt::Address(addr) => Some(MpdServer::start(&event_loop, addr, handle.clone())?),
            ServerAt::Off => None,
        };
        Ok(Servers {
            handle,
            requests,
            event_loop,
            api,
            page,
            mpd,
            wants_page: remotes.page != ServerAt::Off,
            earlier_refusals: BTreeMap::new(),
        })
    }

    /// Moves the API to the address that this node's packets come from, because that is where others look for it.
    pub(super) fn move_api(&mut self, transport: &Transport) -> Result<(), HttpError> {
        let own = transport.system.sockets.local_addr();
        // This compares the scope, too: a link-local IPv6 address differs on an interface that was recreated.
        if transport.config.http.is_none() && at_port(self.api.local_addr(), own.port()) != own {
            let api = open_api(&self.event_loop, transport, self.handle.clone())?;
            for (reason, count) in std::mem::replace(&mut self.api, api).refusals() {
                *self.earlier_refusals.entry(reason).or_default() += count;
            }
        }
        Ok(())
    }

    pub(super) fn release_ports(&mut self) {
        self.page = None;
        self.mpd = None;
    }

    /// Whether there is a web page or an MPD port to advertise.
    pub(super) fn has_remote_controls(&self) -> bool {
        self.wants_page || self.mpd.is_some()
    }

    /// What the services need to know of the servers.
    pub(super) fn state(&self, transport: &Transport) -> ServerState {
        let own = transport.system.sockets.local_addr();
        ServerState {
            api_port: self.api_port(own.ip()),
            page: self.page_at(own),
            refusals: self.refusals(),
        }
    }

    /// The API's port for nodes that know this one as `own`; 0 if they cannot reach it.
    fn api_port(&self, own: IpAddr) -> u16 {
        port_for_others(self.api.local_addr(), own)
    }

    /// The server that serves the web page.
    pub(super) fn page(&self) -> &HttpServer {
        self.page.as_ref().unwrap_or(&self.api)
    }

    /// The page's address, on a computer whose own address is `own`.
    fn page_at(&self, own: SocketAddr) -> SocketAddr {
        seen_from_outside(self.page().local_addr(), own)
    }

    /// How many requests were refused since the start, by reason.
    fn refusals(&self) -> BTreeMap<&'static str, u64> {
        let mut all = self.earlier_refusals.clone();
        for (reason, count) in std::iter::once(&self.api)
            .chain(&self.page)
            .flat_map(HttpServer::refusals)
        {
            if count > 0 {
                *all.entry(reason).or_default() += count;
            }
        }
        all.retain(|_, count| *count > 0);
        all
    }

    /// The warnings about addresses that other computers may not reach, and the addresses of the web page and MPD.
    pub(super) fn notices(&self, transport: &Transport, is_standby: bool) -> Vec<Notice> {
        let own = transport.system.sockets.local_addr();
        let api = self.api.local_addr();
        let mut notices = Vec::from_iter(check_port("UDP", own.port(), transport));
        if transport.config.http.is_none() {
            notices.extend(check_port("TCP", api.port(), transport));
        }
        if self.api.is_early {
            notices.push(Notice::Warning(format!(
                "this computer does not have the address {api} yet; other computers can reach it there as soon as it \
                 does (see --http)"
            )));
        } else if self.api_port(own.ip()) == 0 && is_standby {
            let any = match own.ip() {
                IpAddr::V4(_) => IpAddr::from(Ipv4Addr::UNSPECIFIED),
                IpAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
            };
            let remedy = SocketAddr::new(any, api.port());
            notices.push(Notice::Warning(format!(
                "other computers cannot reach this one at {api}, so they cannot take over from it, add music or stop it. \
                 Use --http {remedy} to allow that"
            )));
        }
        if let Some(page) = page_url::page(self.page_at(own)).filter(|_| self.wants_page) {
            notices.push(Notice::Note(format!(
                "to control the music: {}",
                page.trim_end_matches('/')
            )));
        }
        if let Some(mpd) = &self.mpd {
            let at = seen_from_outside(mpd.local_addr(), own);
            notices.push(Notice::Note(format!(
                "for MPD clients: host {}, port {}",
                at.ip(),
                at.port()
            )));
        }
        notices
    }
}

/// A warning if `port` is outside the range that people open in a firewall.
fn check_port(protocol: &str, port: u16, transport: &Transport) -> Option<Notice> {
    let media = transport.group.port();
    let is_usual = ports::of_nodes(media).any(|usual| usual == port);
    (!is_usual).then(|| {
        let last = ports::last(media);
        Notice::Warning(format!(
            "none of the {protocol} ports {media} to {last} is free on this computer: using port {port}, which a \
             firewall may block (a --group with a different port uses a different range)"
        ))
    })
}

/// The port of a server that listens at `at`, for nodes that know this one as `own`; 0 if they cannot reach it.
pub(super) fn port_for_others(at: SocketAddr, own: IpAddr) -> u16 {
    let is_reachable = at.ip().is_unspecified() || at.ip() == own;
    if is_reachable { at.port() } else { 0 }
}

/// Opens the node API where the user wants it, or else at this node's own address, on one of the nodes' ports.
fn open_api(
    event_loop: &EventLoop,
    transport: &Transport,
    node: Backend,
) -> Result<HttpServer, HttpError> {
    let own = transport.system.sockets.local_addr();
    let limits = Limits::default();
    match transport.config.http {
        Some(addr) => HttpServer::start(event_loop, addr, node, limits),
        None => HttpServer::start_as_node(event_loop, own, transport.group.port(), node, limits),
    }
}

fn seen_from_outside(at: SocketAddr, own: SocketAddr) -> SocketAddr {
    if at.ip().is_unspecified() {
        at_port(own, at.port())
    } else {
        at
    }
}
