//! The founder role: starting a station, and deciding which one continues if another already exists.
//!
//! A founder sends two hellos and listens for 250 ms. Any station that it hears keeps the group. If two founders hear each other's hellos,
//! the one with the higher id listens until the other is on air. Founders that miss each other find out while their stations are *young*,
//! in the first 2 s on air, and one of them yields.

use std::net::SocketAddr;
use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::flow::{Flow, FormerLoop, Transition};
use super::plausibility::is_final;
use super::waiting::WhenOffAir;
use super::{Event, NodeContext};
use crate::station::election::Stance;
use lanradio_wire::StationId;
use lanradio_wire::control::{Hello, Message};
use lanradio_wire::time::Instant;

/// How long a founder listens.
const LISTEN: Duration = Duration::from_millis(250);
/// When a founder sends its second hello.
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(100);
/// The longest that a founder listens. Without a limit, founders with lower ids could delay it for ever.
const LISTEN_AT_MOST: Duration = Duration::from_secs(2);
/// The extra listening time after a hello from a founder with a lower id. It lets that founder's first heartbeat arrive, even if its second
/// hello was lost.
const LISTEN_LONGER: Duration = Duration::from_millis(50);
/// How long a listener waits before it tries again to found a station on a group that is busy.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// A node that asks whether a station is on air, and listens for an answer.
#[derive(Debug)]
pub(super) struct Founder {
    /// When to send the second hello.
    ask_at: Option<Instant>,
    /// When listening ends.
    until: Instant,
    /// The limit to which other founders can postpone `until`.
    max_until: Instant,
    /// A station whose media packets were heard, and the time of the last one. Joining it takes a heartbeat.
    media_heard: Option<(StationId, Instant)>,
    /// A follower that can take over was heard.
    has_heard_heir: bool,
}

/// Whether a founder waits, because a resident node is about to resume the station.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Hold {
    #[default]
    Free,
    Held,
    /// The founder is held, and would otherwise be on air by now.
    Overdue,
}

impl Founder {
    /// Sends the first hello, and listens from `at` on.
    pub(super) fn start(ctx: &mut NodeContext, at: Instant) -> Founder {
        send_hello(ctx);
        Founder {
            ask_at: Some(at + ASK_AGAIN_AFTER),
            until: at + LISTEN,
            max_until: at + LISTEN_AT_MOST,
            media_heard: None,
            has_heard_heir: false,
        }
    }

    /// Handles a control message. Returns true if it is accepted.
    pub(super) fn handle_message(
        &mut self,
        ctx: &mut NodeContext,
        from: SocketAddr,
        message: &Message,
        arrived: Instant,
    ) -> Flow<bool> {
        match message {
            Message::Heartbeat(beat) if is_final(beat) => {
                self.media_heard
                    .take_if(|(station, _)| *station == beat.station);
                return Continue(false);
            }
            Message::Heartbeat(beat) => {
                ctx.report_joining(from, beat);
                return Break(Transition::join(beat, arrived, FormerLoop::Drop));
            }
            Message::Hello(hello) => self.handle_hello(ctx, from, hello),
            Message::Ask(request) if ctx.founding_hold == Hold::Free => {
                _ = ctx.vote(from, request, Stance::Founding)
            }
            // A held founder is no rival of the resident that resumes the station.
            Message::Ask(request) => _ = ctx.vote(from, request, Stance::Waiting),
            _ => return Continue(false),
        }
        Continue(true)
    }

    pub(super) fn handle_media(&mut self, station: StationId, now: Instant) {
        self.media_heard = Some((station, now));
    }

    /// Repeats the hello, and founds the station if nobody has answered in time.
    pub(super) fn handle_timeout(&mut self, ctx: &mut NodeContext) -> Flow {
        let now = ctx.now;
        if self.ask_at.take_if(|at| now >= *at).is_some() {
            // If the hello is late, listen for longer, so that an answer has time to arrive.
            self.until = self.until.max(now + (LISTEN - ASK_AGAIN_AFTER));
            send_hello(ctx);
        }
        if now < self.until {
            return Continue(());
        }
        if ctx.founding_hold != Hold::Free {
            // A held founder stays silent, because the resuming node would wait for a founder with a lower id.
            self.until = now + LISTEN;
            ctx.founding_hold = Hold::Overdue;
            return Continue(());
        }
        let covered = self.media_heard.filter(|(_, at)| now.since(*at) < LISTEN);
        if now < self.max_until && (covered.is_some() || self.has_heard_heir) {
            // A leader has just died, and one of its standbys will lead.
            self.until = (now + LISTEN).min(self.max_until);
            send_hello(ctx);
            return Continue(());
        }
        if let Some((station, _)) = covered {
            ctx.emit(Event::Busy { station });
            ctx.timers.found_at = now + RETRY_INTERVAL;
        } else if ctx.expects_sound
            || ctx.supplier.is_adding()
            || ctx.session.is_resumed
            || ctx.awaits_undo()
        {
            return Break(Transition::Found);
        }
        // A listener tries again later if it has songs.
        Break(match ctx.when_off_air {
            WhenOffAir::Leaves => Transition::Leave,
            WhenOffAir::Listens | WhenOffAir::Joins => Transition::Wait(None),
        })
    }

    pub(super) fn poll_timeout(&self) -> Instant {
        self.ask_at.unwrap_or(self.until)
    }

    pub(super) fn handle_hello(&mut self, ctx: &mut NodeContext, from: SocketAddr, hello: &Hello) {
        if ctx.is_from_member(hello) {
            ctx.record_member(from, hello);
        } else if hello.station.is_some() {
            // This follower's leader is not heard. If it can take over, the founder waits for it to do so.
            self.has_heard_heir |= hello.standing.eligible;
        } else if hello.founding && hello.node < ctx.config.node {
            // That founder goes first, and its first heartbeat is due within `LISTEN`.
            let on_air_by = ctx.now + LISTEN + LISTEN_LONGER;
            self.until = self.until.max(on_air_by.min(self.max_until));
        }
    }
}

fn send_hello(ctx: &mut NodeContext) {
    ctx.send_control(None, Message::Hello(ctx.hello(true, None)));
}
