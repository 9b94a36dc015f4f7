//! The computers named by `--peer`, and the lookup of their addresses.
//!
//! Each name has its own thread, because a lookup can block for many seconds. Lookups are repeated: at boot the name server may come up
//! after this program, and DHCP may give a peer another address.

use std::net::{IpAddr, ToSocketAddrs};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};

use lanradio_sys::clock::Clock;
use lanradio_sys::thread::{self, ThreadError};
use lanradio_wire::search::is_remote_host;

/// The maximum number of peers for one command. One running peer is enough to find the station.
pub(crate) const MAX_PEERS: usize = 16;
/// The maximum number of addresses tried for one name, such as a computer's Ethernet and Wi-Fi addresses.
const MAX_ADDRESSES: usize = 2;
/// How long a command waits for the first lookups, so that a sender asks its peers before it founds a second station.
const FIRST_LOOKUP: Duration = Duration::from_secs(2);
const RETRY_AFTER: Duration = Duration::from_secs(3);
const REFRESH_AFTER: Duration = Duration::from_secs(60);

/// A peer's addresses, or why it has none.
type Lookup = Result<Vec<IpAddr>, String>;

/// The peers with their latest addresses.
#[derive(Debug, Default)]
pub(crate) struct Peers(Vec<Peer>);

#[derive(Debug)]
struct Peer {
    host: String,
    lookups: Receiver<Lookup>,
    /// A failed lookup keeps the last addresses, which probably still work.
    addresses: Vec<IpAddr>,
    has_failed: bool,
    warning: Option<String>,
}

impl Peers {
    /// Looks up the addresses of `hosts` in the IP version of `group`, and waits briefly for the results.
    pub(crate) fn start(
        hosts: &[String],
        group: IpAddr,
        clock: Clock,
    ) -> Result<Peers, ThreadError> {
        let peers = hosts.iter().map(|host| Peer::start(host, group));
        let mut peers = Peers(peers.collect::<Result<_, _>>()?);
        let deadline = clock.now() + FIRST_LOOKUP;
        for peer in &mut peers.0 {
            let lookup = peer.lookups.recv_timeout(deadline.since(clock.now()));
            peer.handle_lookup(lookup.unwrap_or(Err("the name server does not answer".into())));
        }
        Ok(peers)
    }

    /// The addresses that have been resolved so far.
    pub(crate) fn addresses(&mut self) -> Vec<IpAddr> {
        for peer in &mut self.0 {
            if let Ok(lookup) = peer.lookups.try_recv() {
                peer.handle_lookup(lookup);
            }
        }
        let all = self.0.iter().flat_map(|peer| &peer.addresses);
        all.copied().collect()
    }

    /// The next warning about a peer without an address. Each peer causes at most one.
    pub(crate) fn poll_warning(&mut self) -> Option<String> {
        self.0.iter_mut().find_map(|peer| peer.warning.take())
    }
}

impl Peer {
    fn start(host: &str, group: IpAddr) -> Result<Peer, ThreadError> {
        let (results, lookups) = bounded(1);
        if host.parse::<IpAddr>().is_ok() {
            // The channel is new, so it has room.
            let _ = results.send(look_up(host, group));
        } else {
            let host = host.to_owned();
            thread::spawn("peer", move || keep_looking_up(&host, group, &results))?;
        }
        Ok(Peer {
            host: host.into(),
            lookups,
            addresses: Vec::new(),
            has_failed: false,
            warning: None,
        })
    }

    fn handle_lookup(&mut self, lookup: Lookup) {
        match lookup {
            Ok(addresses) => self.addresses = addresses,
            Err(why) if self.addresses.is_empty() && !self.has_failed => {
                self.has_failed = true;
                self.warning = Some(format!("cannot use --peer {}: {why}", self.host));
            }
            Err(_) => {}
        }
    }
}

fn keep_looking_up(host: &str, group: IpAddr, results: &Sender<Lookup>) {
    loop {
        let lookup = look_up(host, group);
        let pause = match lookup {
            Ok(_) => REFRESH_AFTER,
            Err(_) => RETRY_AFTER,
        };
        if results.send(lookup).is_err() {
            return;
        }
        thread::rest(pause);
    }
}

fn look_up(host: &str, group: IpAddr) -> Lookup {
    let found = (host, 0).to_socket_addrs().map_err(|error| {
        format!("the name does not resolve ({error}); check the spelling, or give the computer's IP address")
    })?;
    let found: Vec<IpAddr> = found.map(|address| address.ip()).collect();
    let mut usable: Vec<IpAddr> = found
        .iter()
        .copied()
        .filter(|address| address.is_ipv4() == group.is_ipv4() && is_remote_host(*address))
        .collect();
    usable.truncate(MAX_ADDRESSES);
    // A computer's own name often resolves to a loopback address. That is no error: all rooms may share one list of peers.
    if usable.is_empty() && !found.iter().any(IpAddr::is_loopback) {
        let version = if group.is_ipv4() { "IPv4" } else { "IPv6" };
        return Err(format!(
            "the group {group} needs a peer with an {version} address; give one, or choose another --group"
        ));
    }
    Ok(usable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_of_the_other_ip_version_is_reported_once() {
        let hosts = ["10.0.0.1", "fd77::1", "127.0.0.1"].map(String::from);
        let mut peers = Peers::start(&hosts, [239, 1, 1, 1].into(), Clock::new()).unwrap();
        assert_eq!(peers.addresses(), [IpAddr::from([10, 0, 0, 1])]);
        let warning = peers.poll_warning().unwrap();
        assert!(warning.contains("--peer fd77::1") && warning.contains("IPv4"));
        peers.0[1].handle_lookup(Err("again".into()));
        assert_eq!(peers.poll_warning(), None);
    }

    #[test]
    fn failed_lookup_keeps_the_last_address() {
        let mut peers =
            Peers::start(&["10.0.0.1".into()], [239, 1, 1, 1].into(), Clock::new()).unwrap();
        peers.0[0].handle_lookup(Err("no name server".into()));
        assert_eq!((peers.addresses().len(), peers.poll_warning()), (1, None));
    }
}
