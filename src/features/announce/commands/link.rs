//! A short command's membership in the site, with its part in the clip protocol.

use std::time::Duration;

use crate::base::console::Console;
use crate::base::error::AppError;
use crate::network::transport::Transport;
use lanradio_core::clips::{Clips, Output, Peer};
use lanradio_core::site::{Config, Flags, Site};
use lanradio_core::wording::Wording;
use lanradio_sys::random;
use lanradio_wire::site::Body;
use lanradio_wire::time::Instant;

/// The interval of the transport's housekeeping.
const TICK: Duration = Duration::from_secs(1);

/// Runs the site and the clip protocol on a transport's sockets. Dropping it leaves the site.
pub(super) struct Link<'a> {
    pub(super) transport: &'a mut Transport,
    pub(super) site: Site,
    pub(super) clips: Clips,
    next_tick: Instant,
}

impl<'a> Link<'a> {
    /// Joins the site as a node without a speaker.
    pub(super) fn new(transport: &'a mut Transport) -> Result<Link<'a>, AppError> {
        let config = Config {
            version: crate::base::version::VERSION,
            process: transport.node,
            residence: lanradio_core::site::Residence::Diskless,
            flags: Flags {
                host: transport.name.clone(),
                ..Flags::default()
            },
            speaker: None,
            seed: random::seed()?,
        };
        let now = transport.now();
        Ok(Link {
            site: Site::new(config, now),
            clips: Clips::new(transport.node),
            next_tick: now + TICK,
            transport,
        })
    }

    pub(super) fn now(&self) -> Instant {
        self.transport.now()
    }

    pub(super) fn warn(&mut self, warnings: Vec<Wording>, console: &mut dyn Console) {
        for text in warnings {
            self.transport.warn(console, &text);
        }
    }

    /// Handles timeouts, sends pending datagrams and returns the other outputs. If there are none, it waits for input until `until` at the
    /// latest.
    pub(super) fn turn(
        &mut self,
        until: Option<Instant>,
        console: &mut dyn Console,
    ) -> Vec<Output> {
        if self.now() >= self.next_tick {
            self.next_tick = self.now() + TICK;
            self.transport.tick(console);
        }
        self.site.handle_timeout(self.now());
        self.flush();
        self.clips.handle_timeout(self.now());
        let mut outputs = Vec::new();
        while let Some(output) = self.clips.poll_output(self.now()) {
            match output {
                Output::Send { to, message } => {
                    self.site.send(Peer::destination(to), Body::Clip(message));
                    self.flush();
                }
                output => outputs.push(output),
            }
        }
        if outputs.is_empty() {
            let deadlines = [
                until,
                self.clips.poll_timeout(),
                Some(self.site.poll_timeout()),
            ];
            self.receive(
                deadlines
                    .into_iter()
                    .flatten()
                    .fold(self.next_tick, Instant::min),
            );
        }
        outputs
    }

    fn receive(&mut self, until: Instant) {
        self.transport
            .system
            .sockets
            .wait(&self.transport.system.waiter, Some(until));
        self.transport.drain(|_| {});
        while let Some(message) = self.transport.site.poll() {
            let addr = message.from;
            let process = message.process;
            let now = self.now();
            match message.body {
                Body::Clip(clip) => {
                    self.clips
                        .handle_message(Peer { process, addr }, clip, message.arrived, now)
                }
                body => {
                    // A short command keeps no counters of rejected messages.
                    let _ = self.site.handle_message(addr, process, body, now);
                }
            }
        }
    }

    /// Sends the site's datagrams. Its other outputs concern speakers and disks.
    fn flush(&mut self) {
        while self.transport.send_for_site(&mut self.site).is_some() {}
    }
}

impl Drop for Link<'_> {
    fn drop(&mut self) {
        self.site.handle_exit(self.now());
        self.flush();
    }
}
