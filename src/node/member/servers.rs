//! This node's TCP servers: the node API for other computers, and the web page and MPD for people.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use super::{Member, MemberConfig};
use crate::console::Console;
use crate::control::mpd::{MpdError, MpdServer};
use crate::control::publisher;
use crate::control::remotes::ServerAt;
use crate::control::request::NodeHandle;
use crate::control::web::{HttpError, HttpServer, Limits};
use crate::event_loop::EventLoop;
use lanradio_core::playout::Statistics;
use lanradio_wire::at_port;

/// The node API: where the user wants it, or at this node's own address, on one of the nodes' ports.
pub(super) fn open_api(
    servers: &EventLoop,
    http: Option<SocketAddr>,
    own: SocketAddr,
    media_port: u16,
    node: NodeHandle,
) -> Result<HttpServer, HttpError> {
    match http {
        Some(addr) => HttpServer::start(servers, addr, node, Limits::default()),
        None => HttpServer::start_as_node(servers, own, media_port, node, Limits::default()),
    }
}

/// The same for people, if they have an address of their own.
pub(super) fn open_page(
    servers: &EventLoop,
    config: &MemberConfig,
    only_here: bool,
    node: NodeHandle,
) -> Result<Option<HttpServer>, HttpError> {
    let limits = Limits::default();
    let page = match config.remotes.page {
        ServerAt::OwnPort if config.http.is_none() => {
            HttpServer::start_for_people(servers, only_here, node, limits)
        }
        ServerAt::Address(addr) => HttpServer::start(servers, addr, node, limits),
        ServerAt::Off | ServerAt::OwnPort => return Ok(None),
    };
    page.map(Some)
}

/// For apps that speak MPD's protocol, if they are wanted.
pub(super) fn open_mpd(
    servers: &EventLoop,
    config: &MemberConfig,
    only_here: bool,
    node: NodeHandle,
) -> Result<Option<MpdServer>, MpdError> {
    let server = match config.remotes.mpd {
        ServerAt::Off => return Ok(None),
        ServerAt::OwnPort => MpdServer::start_for_people(servers, only_here, node),
        ServerAt::Address(addr) => MpdServer::start(servers, addr, node),
    };
    server.map(Some)
}

/// The port by which others find a server at the address that they know this node by; 0 if they do not.
pub(super) fn port_for_others(at: SocketAddr, local: IpAddr) -> u16 {
    let found = at.ip().is_unspecified() || at.ip() == local;
    if found { at.port() } else { 0 }
}

/// Where a server is found that listens at `at`, on a computer whose own address is `own`.
fn seen_from_outside(at: SocketAddr, own: SocketAddr) -> SocketAddr {
    match at.ip().is_unspecified() {
        true => at_port(own, at.port()),
        false => at,
    }
}

impl Member {
    /// Closes the ports of the web page and MPD on a sender that was stopped, before `lanradio stop` gets its answer. The sender exits a
    /// moment later, and the next `lanradio send` may start before that.
    pub(super) fn release_ports(&mut self) {
        if self.engine.node.config().sends {
            (self.page, self.mpd) = (None, None);
        }
    }

    /// Where people find the page of this computer, whose own address is `own`.
    pub fn page_at(&self, own: SocketAddr) -> SocketAddr {
        let page = self.page.as_ref().unwrap_or(&self.server);
        seen_from_outside(page.local_addr(), own)
    }

    /// Tells people where that is, unless they want none, and what to tell their apps.
    pub fn tell_page(&self, wanted: ServerAt, own: SocketAddr, console: &mut dyn Console) {
        let page = publisher::page(self.page_at(own)).filter(|_| wanted != ServerAt::Off);
        if let Some(page) = page {
            console.note(&format!(
                "to control the music: {}",
                page.trim_end_matches('/')
            ));
        }
        if let Some(mpd) = &self.mpd {
            let at = seen_from_outside(mpd.local_addr(), own);
            let (host, port) = (at.ip(), at.port());
            console.note(&format!("for MPD clients: host {host}, port {port}"));
        }
    }

    /// What was counted since the start, with what the node, its API and its copies refused.
    pub fn statistics(&self) -> Statistics {
        let mut statistics = self.engine.statistics();
        statistics.add_reasons(&self.rejected());
        statistics
    }

    fn rejected(&self) -> BTreeMap<&'static str, u64> {
        let mut all = self.engine.node.rejected().clone();
        let servers = std::iter::once(&self.server).chain(&self.page);
        let now = servers.flat_map(HttpServer::refusals);
        let before = self
            .refused_before
            .iter()
            .map(|(reason, count)| (*reason, *count));
        for (reason, count) in now.chain(before).filter(|(_, count)| *count > 0) {
            *all.entry(reason).or_default() += count;
        }
        all
    }
}
