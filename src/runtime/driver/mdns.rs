//! mDNS advertisement of this node's services, so that phones can find them.

use std::net::IpAddr;

use super::servers::{Servers, port_for_others};
use crate::console::Console;
use crate::discovery::advertiser::station_name;
use crate::discovery::mdns::Responder;
use crate::network::session::Session;
use lanradio_core::station::Node;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::mdns::Service;

/// This node's mDNS advertisement.
#[derive(Default)]
pub(super) struct Advertisement(Option<Binding>);

/// A responder, and where it was started.
struct Binding {
    interface_index: u32,
    address: IpAddr,
    /// `None` if it failed to start. It is started again when the interface or the address changes.
    responder: Option<Responder>,
}

impl Advertisement {
    /// Advertises the current services on the current interface. Call it once a second.
    pub(super) fn handle_tick(
        &mut self,
        session: &Session,
        servers: &Servers,
        node: &Node,
        console: &mut dyn Console,
    ) {
        let interface = session.system.sockets.interface();
        let address = session.system.sockets.local_addr().ip();
        if !servers.has_remote_controls() || interface.loopback {
            self.0 = None;
            return;
        }
        self.0
            .take_if(|old| old.interface_index != interface.index || old.address != address);
        let binding = self.0.get_or_insert_with(|| {
            let started = Responder::start(&servers.event_loop, interface, address);
            if let Err(error) = &started {
                console.detail(&format!(
                    "phones will not discover this computer automatically: {error}"
                ));
            }
            Binding {
                interface_index: interface.index,
                address,
                responder: started.ok(),
            }
        });
        if let Some(responder) = &mut binding.responder {
            let (instance, services) = services(session, servers, node);
            responder.offer(instance, services);
        }
    }
}

/// The name of this node's mDNS instance, and its services.
fn services(session: &Session, servers: &Servers, node: &Node) -> (String, Vec<Service>) {
    let own_ip = session.system.sockets.local_addr().ip();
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
    let txt_records = vec![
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
            txt_records,
        ),
        (
            "_mpd._tcp.local",
            servers.mpd.as_ref().map(|mpd| mpd.local_addr()),
            Vec::new(),
        ),
    ];
    let reachable = all.into_iter().filter_map(|(kind, addr, text)| {
        let port = port_for_others(addr?, own_ip);
        (port != 0).then_some(Service { kind, port, text })
    });
    (instance, reachable.collect())
}
