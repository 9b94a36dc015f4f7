//! The services that this node offers to phones by mDNS.

use std::net::IpAddr;

use super::servers::{Servers, port_for_others};
use crate::console::Console;
use crate::discovery::advertiser::station_name;
use crate::discovery::mdns::Responder;
use crate::network::session::Session;
use lanradio_core::station::Node;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::mdns::Service;

/// The mDNS responder of this node.
#[derive(Default)]
pub(super) struct Offers {
    /// The responder, with the interface index and address that it was started on. The inner `None` means that it failed to start.
    responder: Option<((u32, IpAddr), Option<Responder>)>,
}

impl Offers {
    /// Advertises this node's services by mDNS. Call it once a second.
    pub(super) fn handle_tick(
        &mut self,
        session: &Session,
        servers: &Servers,
        node: &Node,
        console: &mut dyn Console,
    ) {
        if !servers.has_remote_controls() || session.system.sockets.interface().loopback {
            self.responder = None;
            return;
        }
        let interface = session.system.sockets.interface();
        let address = session.system.sockets.local_addr().ip();
        let here = (interface.index, address);
        let (instance, services) = services(session, servers, node);
        self.responder.take_if(|(at, _)| *at != here);
        let (_, responder) = self.responder.get_or_insert_with(|| {
            let report = |error| {
                console.detail(&format!(
                    "phones will not discover this computer automatically: {error}"
                ))
            };
            (
                here,
                Responder::start(&servers.event_loop, interface, address)
                    .map_err(report)
                    .ok(),
            )
        });
        if let Some(responder) = responder {
            responder.offer(instance, services);
        }
    }
}

/// The name of this node's mDNS instance, and its services.
fn services(session: &Session, servers: &Servers, node: &Node) -> (String, Vec<Service>) {
    let own = session.system.sockets.local_addr().ip();
    let name = sanitize(station_name(session, node));
    let instance = format!(
        "{} on {}",
        if name.is_empty() { "lanradio" } else { &name },
        session.name
    );
    let role = match node.term() {
        Some(_) => "leader",
        None if node.config().standby => "standby",
        None => "listener",
    };
    let about = vec![
        format!("station={name}"),
        format!("group={}", session.group),
        format!("version={}", crate::version::VERSION),
        format!("role={role}"),
        format!("key={}", session.target.passphrase.is_some()),
    ];
    let page = servers.page().local_addr();
    // The first service is used to resolve name conflicts, so it must be the one that always exists.
    let all = [
        ("_http._tcp.local", Some(page), vec!["path=/".into()]),
        (
            "_lanradio._tcp.local",
            node.followed_term().map(|_| servers.api.local_addr()),
            about,
        ),
        (
            "_mpd._tcp.local",
            servers.mpd.as_ref().map(|mpd| mpd.local_addr()),
            Vec::new(),
        ),
    ];
    let reached = all.into_iter().filter_map(|(kind, at, text)| {
        let port = port_for_others(at?, own);
        (port != 0).then_some(Service { kind, port, text })
    });
    (instance, reached.collect())
}
