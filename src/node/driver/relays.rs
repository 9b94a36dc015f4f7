//! This node's connections to Icecast servers, and their status messages.
//!
//! `station::relays` decides which node relays.

use std::collections::BTreeMap;

use crossbeam_channel::{Receiver, bounded};

use super::Driver;
use crate::error::AppError;
use crate::event_loop;
use crate::node::member::Member;
use crate::node::session::Session;
use crate::notice::Notice;
use crate::outlets::icecast::{Mount, State};
use lanradio_wire::NodeId;
use lanradio_wire::control::Message;
use lanradio_wire::keys::Key;
use lanradio_wire::relay::{MAX_TARGET_BYTES, Relaying, cipher};

/// After so many failures in a row a standby lets another one try. Icecast holds the mount of a source that vanished for 10 s.
const TRIES: u32 = 15;
/// The end of a relay is said so often: if it is lost, a standby goes on.
const ENDS: usize = 3;

/// The connections, by their mounts.
pub(super) type Connections = BTreeMap<u64, Connection>;

pub(super) struct Connection {
    mount: Mount,
    /// What is said of it, if this node was started for it.
    origin: Option<Relaying>,
    states: Receiver<State>,
    failures: u32,
    _task: event_loop::Running,
}

impl Driver<'_> {
    /// Relays the station from now on.
    ///
    /// # Errors
    /// If the address is too long to be told to standbys.
    pub(crate) fn begin_relay(&mut self, mount: &Mount) -> Result<(), AppError> {
        let session = &self.session;
        let target = target_of(mount, session.node, session);
        if target.len() > MAX_TARGET_BYTES {
            return Err(AppError::Refused(format!(
                "the Icecast address and password are longer than {MAX_TARGET_BYTES} bytes together; choose shorter ones"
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
                node: session.node,
                mount: name,
                origin: session.node,
                target,
                ends: false,
            }),
        );
        Ok(())
    }

    /// After Ctrl-C, tells the standbys not to go on with what this node was started for. A computer that shuts down has dropped out.
    pub(super) fn end_relays(&mut self) {
        let session = &mut self.session;
        for own in self
            .participant
            .member
            .engine
            .relays
            .own()
            .filter(|own| own.origin == own.node)
        {
            if !session.signals.was_typed() {
                return self.console.note("a standby takes over the relay; to end it, start lanradio relay again and press Ctrl-C");
            }
            let message = Message::Relaying(Relaying {
                ends: true,
                ..own.clone()
            });
            (0..ENDS).for_each(|_| _ = session.send_control(&message));
        }
    }

    /// Connects and hangs up as is this node's to do, and tells how that goes.
    ///
    /// # Errors
    /// If the server refuses the password that this node was started with.
    pub(super) fn run_relays(&mut self) -> Result<(), AppError> {
        let (session, member) = (&self.session, &mut self.participant.member);
        let now = session.clock.now();
        self.relays.retain(|name, connection| {
            connection.origin.is_some() || member.engine.relays.own().any(|own| own.mount == *name)
        });
        for (name, connection) in &mut self.relays {
            let Ok(state) = connection.states.try_recv() else {
                continue;
            };
            connection.report(&state, member)?;
            let relays = &mut member.engine.relays;
            match (&connection.origin, state) {
                // Only a password that is right takes the place of one that standbys have.
                (Some(own), State::Connected | State::Taken) => relays.begin(own.clone(), now),
                (None, _) if connection.failures >= TRIES => relays.handle_failed(*name, now),
                _ => {}
            }
        }
        let relays = &mut member.engine.relays;
        for (name, Connection { mount, .. }) in &self.relays {
            relays.retarget(*name, |origin| target_of(mount, origin, session));
        }
        let new = relays
            .own()
            .find(|own| !self.relays.contains_key(&own.mount));
        match new.map(|own| (own.mount, mount_of(own, session))) {
            Some((name, Some(mount))) => self.connect(name, mount, None),
            Some((name, None)) => relays.handle_failed(name, now),
            None => {}
        }
        Ok(())
    }

    fn connect(&mut self, name: u64, mount: Mount, origin: Option<Relaying>) {
        let ((to, states), node, server) = (bounded(8), self.servers.handle.clone(), mount.clone());
        let task = self
            .servers
            .event_loop
            .run(|| server.relay(node, move |state| _ = to.try_send(state)));
        self.relays.insert(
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

/// With the key that is sent with now: standbys may have dropped the one with which the relay began.
fn target_of(mount: &Mount, origin: NodeId, session: &Session) -> Vec<u8> {
    let keys = (session.target.passphrase.as_ref()).map(|passphrase| passphrase.keys());
    let key = keys.as_ref().map(|keys| &keys.first);
    cipher(mount.in_full().as_bytes(), origin, key)
}

fn mount_of(said: &Relaying, session: &Session) -> Option<Mount> {
    let read = |key: Option<&Key>| {
        String::from_utf8(cipher(&said.target, said.origin, key))
            .ok()?
            .parse()
            .ok()
    };
    match session
        .target
        .passphrase
        .as_ref()
        .map(|passphrase| passphrase.keys())
    {
        Some(keys) => keys.all().find_map(|key| read(Some(key))),
        None => read(None),
    }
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
