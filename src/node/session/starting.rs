//! Start-up of a command, and the wait for a network.
//!
//! After a power cut, programs start seconds before the router gives their machine an address, so long-running commands
//! wait for one.

use std::mem::{Discriminant, discriminant};
use std::time::Duration;

use super::CommonConfig;
use crate::console::Console;
use crate::error::AppError;
use crate::monitor::events::Events;
use lanradio_sys::clock::Clock;
use lanradio_sys::interface::{self, Choice, InterfaceError};
use lanradio_sys::interface_watch::InterfaceWatch;
use lanradio_sys::signals::{self, Signals};
use lanradio_sys::sockets::{Join, SocketConfig, StationSockets};
use lanradio_sys::wait::Waiter;
use lanradio_wire::time::Instant;

/// How often it is tried at least: the kernel says when an address is there, not what is right with it.
const TRY_EVERY: Duration = Duration::from_secs(1);
/// An IPv6 address can be used a second or two after it is there; before that nobody is told.
const ADDRESS_SETTLES: Duration = Duration::from_secs(3);

/// Of several networks the one with the default route is taken, and DHCP may answer one of them later than another.
const ROUTE_SETTLES: Duration = Duration::from_secs(10);

/// A command that has begun and has no network yet.
pub(super) struct Start {
    pub(super) clock: Clock,
    pub(super) started: Instant,
    pub(super) waiter: Waiter,
    pub(super) signals: Signals,
    pub(super) events: Events,
    pub(super) watch: InterfaceWatch,
}

/// The interface, and the station's sockets on it.
pub(super) type Network = (Choice, StationSockets);

/// Takes the network that is there.
pub(super) fn find(config: &CommonConfig, join: Join) -> Result<Network, AppError> {
    let choice = interface::choose(config.group.ip(), config.interface.as_deref())?;
    let mut socket_config = SocketConfig::new(config.group, &choice, u32::from(config.ttl));
    socket_config.join = join;
    let sockets = StationSockets::open(&socket_config)?;
    Ok((choice, sockets))
}

impl Start {
    pub(super) fn new(config: &CommonConfig) -> Result<Start, AppError> {
        let clock = Clock::new();
        let started = clock.now();
        let waiter = Waiter::new().map_err(|source| AppError::Os {
            action: "setting up the event loop",
            source,
        })?;
        let signals = signals::install(&waiter.waker())?;
        let events = Events::open(config.events.as_deref(), clock)?;
        Ok(Start {
            clock,
            started,
            waiter,
            signals,
            events,
            watch: InterfaceWatch::new(started),
        })
    }

    /// Waits for a network, and says for what. None if the user has had enough.
    pub(super) fn await_network(
        &mut self,
        config: &CommonConfig,
        join: Join,
        timeout: Option<Duration>,
        console: &mut dyn Console,
    ) -> Result<Option<Network>, AppError> {
        self.events.follow(console.marker());
        let give_up = timeout.map(|timeout| self.started + timeout);
        let mut told = None;
        loop {
            let now = self.clock.now();
            let missing = match find(config, join) {
                Err(error) if may_pass(&error, config) => error,
                Err(error) if is_ambiguous(&error) && now < self.started + ROUTE_SETTLES => error,
                found => return found.map(Some),
            };
            if let Some(timeout) = timeout.filter(|_| give_up.is_some_and(|at| now >= at)) {
                return Err(AppError::NoStation {
                    timeout,
                    group: config.group,
                    interface: config.interface.clone().unwrap_or("any network".into()),
                });
            }
            let kind = kind_of(&missing);
            if told != Some(kind) && (kind.is_some() || now >= self.started + ADDRESS_SETTLES) {
                told = Some(kind);
                let text = match &missing {
                    // Nobody has asked for `lo`.
                    AppError::Interface(InterfaceError::LoopbackIpv6 { .. }) => {
                        "there is no network with IPv6 yet; waiting for one".into()
                    }
                    missing if is_ambiguous(missing) => {
                        format!("{missing} (waiting for a default route)")
                    }
                    missing => format!("{missing} (waiting for it)"),
                };
                console.warn(&text);
                self.events.warning(&text);
            }
            let next = now + TRY_EVERY;
            self.watch.look_at(give_up.map_or(next, |at| at.min(next)));
            if !self.await_news() {
                return Ok(None);
            }
        }
    }

    /// Waits until it is time to look again; `false` if the user has had enough.
    fn await_news(&mut self) -> bool {
        while !self.signals.stop_asked() && !self.events.is_closed() {
            if self.watch.is_time(self.clock.now()) {
                return true;
            }
            let (fd, until) = (self.watch.poll_fd(), self.watch.poll_timeout());
            if self.waiter.wait(fd, until, &self.clock).any_readable() {
                self.watch.handle_ready(self.clock.now());
            }
        }
        false
    }
}

/// Whether it is worth waiting.
fn may_pass(error: &AppError, config: &CommonConfig) -> bool {
    match error {
        AppError::Interface(error) => error.may_pass(config.interface.as_deref()),
        AppError::Sockets(error) => error.may_pass(),
        _ => false,
    }
}

/// Whether several networks are there, and nothing says which is meant.
fn is_ambiguous(error: &AppError) -> bool {
    matches!(error, AppError::Interface(InterfaceError::Several { .. }))
}

/// What is said once, though its list of interfaces may change; none if it is no interface that is missing.
fn kind_of(error: &AppError) -> Option<Discriminant<InterfaceError>> {
    match error {
        AppError::Interface(error) => Some(discriminant(error)),
        _ => None,
    }
}
