//! This node's connections to Icecast servers, and their status messages.
//!
//! `station::relays` decides which node relays.

use std::collections::BTreeMap;

use crossbeam_channel::{Receiver, bounded};

use super::icecast::{Mount, State};
use crate::api::handle::NodeHandle;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::base::event_loop::{self, EventLoop};
use crate::features::station::member::Member;
use crate::network::transport::Transport;
use crate::reporting::notice::Notice;

use lanradio_wire::control::Message;
use lanradio_wire::keys::NONCE_BYTES;
use lanradio_wire::relay::{MAX_TARGET_BYTES, Relaying};

/// After this many consecutive failures, a standby lets another one try. Icecast holds the mount of a vanished source for 10 s.
const MAX_FAILURES: u32 = 15;
/// How many times the end of a relay is sent. If all copies are lost, a standby takes the relay over.
const END_REPEATS: usize = 3;

/// The relays that this node runs.
pub(crate) struct Relays {
    /// The connections, by the hash of their mount.
    connections: BTreeMap<u64, Connection>,
    event_loop: EventLoop,
    node: NodeHandle,
}

struct Connection {
    mount: Mount,
    /// The message that announces the relay, if this node was started with `lanradio relay`.
    origin: Option<Relaying>,
    states: Receiver<State>,
    failures: u32,
    _task: event_loop::Running,
}

impl Relays {
    /// The connections run on `event_loop`, and read the station through `node`.
    pub(crate) fn new(event_loop: EventLoop, node: NodeHandle) -> Relays {
        Relays {
            connections: BTreeMap::new(),
            event_loop,
            node,
        }
    }

    /// Closes all connections, because the node has left their station.
    pub(crate) fn clear(&mut self) {
        self.connections.clear();
    }

    /// Starts to relay the station to `mount`. Without a passphrase, the standbys do not get its password.
    ///
    /// # Errors
    /// If the address is too long for the message that passes it to the standbys.
    pub(crate) fn begin(
        &mut self,
        mount: &Mount,
        transport: &Transport,
        console: &mut dyn Console,
    ) -> Result<(), AppError> {
        if !transport.has_passphrase() {
            console.warn("no other computer can take this relay over, because anybody on the network could read its password; give the site a passphrase with lanradio key");
        }
        let target = target_of(mount, transport).unwrap_or_default();
        if target.len() > MAX_TARGET_BYTES {
            return Err(AppError::Refused(format!(
                "the Icecast address and password are longer than {} bytes together; choose shorter ones",
                MAX_TARGET_BYTES - NONCE_BYTES
            )));
        }
        let name = blake3::hash(mount.to_string().as_bytes())
            .as_bytes()
            .first_chunk()
            .map_or(0, |bytes| u64::from_be_bytes(*bytes));
        self.connect(
            name,
            mount.clone(),
            Some(Relaying {
                node: transport.node,
                mount: name,
                origin: transport.node,
                target,
                ends: false,
            }),
        );
        Ok(())
    }

    /// After Ctrl-C, tells the standbys not to take over the relays that this node started. Any other exit, such as a shutdown, counts as
    /// dropping out.
    pub(crate) fn end(
        &self,
        transport: &mut Transport,
        member: &Member,
        console: &mut dyn Console,
    ) {
        for own in member
            .engine
            .relays()
            .own()
            .filter(|own| own.origin == own.node)
        {
            if !transport.system.signals.was_typed() {
                return console.note("another computer takes over the relay; to end it, start lanradio relay again and press Ctrl-C");
            }
            let message = Message::Relaying(Relaying {
                ends: true,
                ..own.clone()
            });
            for _ in 0..END_REPEATS {
                let _ = transport.send_control(&message);
            }
        }
    }

    /// Opens and closes connections to match the relays that are assigned to this node, and reports their state.
    ///
    /// # Errors
    /// If the server refuses the password that this node was started with.
    pub(crate) fn handle_timeout(
        &mut self,
        transport: &Transport,
        member: &mut Member,
    ) -> Result<(), AppError> {
        let now = transport.now();
        self.connections.retain(|name, connection| {
            connection.origin.is_some()
                || member.engine.relays().own().any(|own| own.mount == *name)
        });
        for (name, connection) in &mut self.connections {
            let Ok(state) = connection.states.try_recv() else {
                continue;
            };
            connection.report(&state, member)?;
            let relays = member.engine.relays_mut();
            match (&connection.origin, state) {
                // Replace the standbys' password only once the server has accepted this one.
                (Some(own), State::Connected | State::Taken) if transport.has_passphrase() => {
                    relays.begin(own.clone(), now)
                }
                (None, _) if connection.failures >= MAX_FAILURES => {
                    relays.handle_failed(*name, now)
                }
                _ => {}
            }
        }
        let relays = member.engine.relays_mut();
        for (name, Connection { mount, .. }) in &self.connections {
            if let Some(target) = target_of(mount, transport) {
                relays.retarget(*name, target);
            }
        }
        let new = relays
            .own()
            .find(|own| !self.connections.contains_key(&own.mount));
        match new.map(|own| (own.mount, mount_of(own, transport))) {
            Some((name, Some(mount))) => self.connect(name, mount, None),
            Some((name, None)) => relays.handle_failed(name, now),
            None => {}
        }
        Ok(())
    }

    fn connect(&mut self, name: u64, mount: Mount, origin: Option<Relaying>) {
        let (to, states) = bounded(8);
        let node = self.node.clone();
        let server = mount.clone();
        let task = self.event_loop.run(|| {
            server.relay(node, move |state| {
                let _ = to.try_send(state);
            })
        });
        self.connections.insert(
            name,
            Connection {
                mount,
                origin,
                states,
                failures: 0,
                _task: task,
            },
        );
    }
}

/// Encrypts the mount's address with the current key, because standbys may have retired the key that the relay started with.
fn target_of(mount: &Mount, transport: &Transport) -> Option<Vec<u8>> {
    let keys = transport.target.passphrase.as_ref()?.keys();
    Some(keys.first.encrypt(mount.in_full().as_bytes()))
}

/// Decrypts the mount of a `Relaying` message, with whichever key fits.
fn mount_of(relaying: &Relaying, transport: &Transport) -> Option<Mount> {
    let keys = transport.target.passphrase.as_ref()?.keys();
    let address = keys.all().find_map(|key| key.decrypt(&relaying.target))?;
    String::from_utf8(address).ok()?.parse().ok()
}

impl Connection {
    fn report(&mut self, state: &State, member: &mut Member) -> Result<(), AppError> {
        let mount = self.mount.to_string();
        let why = match state {
            State::Connected => None,
            State::Unauthorized if self.origin.is_some() => {
                return Err(AppError::Refused(format!(
                    "{mount} rejected the user name or password (401); see source-password in the server's icecast.xml"
                )));
            }
            State::Unauthorized => Some("the server rejected the password"),
            State::Taken => Some("the mount is in use, or the server accepts no more sources"),
            State::Failed(why) => Some(why.as_str()),
        };
        self.failures = why.map_or(0, |_| self.failures + 1);
        if self.failures <= 1 {
            if let Some(why) = why {
                member.warn(format!("cannot relay to {mount}: {why}; trying again"));
            }
            let failure = why.map(str::to_owned);
            member.notify(Notice::Relay { mount, failure });
        }
        Ok(())
    }
}
