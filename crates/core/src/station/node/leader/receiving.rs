//! A leader's handling of other nodes' messages, and the ranking of its heirs that results.

use std::net::SocketAddr;
use std::ops::ControlFlow::{Break, Continue};
use std::time::Duration;

use super::Leader;
use super::split_brain::CONTEST;
use crate::station::clock::ProbeOutcome;
use crate::station::election::Stance;
use crate::station::node::flow::{Flow, FormerLoop, Transition};
use crate::station::node::plausibility::{SOLO, compare, is_final};
use crate::station::node::{Common, Event, Verdict};
use crate::station::rejections::Rejection;
use lanradio_wire::control::{Heartbeat, Hello, Message};
use lanradio_wire::election::Confirm;
use lanradio_wire::media::{Flags, MediaPacket};
use lanradio_wire::probe::Probe;
use lanradio_wire::time::Instant;

/// Two stations of one site settle their contest within this time, so no warning is given earlier.
const SETTLED_WITHIN: Duration = Duration::from_millis(800);
/// The most other stations on the group that the user is warned about.
const MAX_STATION_WARNINGS: usize = 16;

impl Leader {
    /// Handles a control message. Returns true if it is accepted.
    pub(in crate::station::node) fn handle_message(
        &mut self,
        node: &mut Common,
        from: SocketAddr,
        message: &Message,
        arrived: Instant,
    ) -> Flow<bool> {
        if node.rejects_term(self.term, from, message) {
            return Continue(false);
        }
        match message {
            Message::Heartbeat(beat) if beat.station == node.config.station => {
                self.handle_rival_heartbeat(node, from, beat, arrived)?
            }
            Message::Heartbeat(beat) if !is_final(beat) => {
                self.handle_other_station(node, from, beat, arrived)?;
                return Continue(false);
            }
            Message::Confirm(confirm) => return Continue(self.handle_confirm(node, from, confirm)),
            Message::Hello(hello) => self.handle_hello(node, from, hello),
            Message::Ask(request) => _ = node.vote(from, request, Stance::Leading(self.term)),
            Message::Stale(stale) => self.handle_stale(node, stale)?,
            Message::Probe(probe) => self.handle_probe(node, from, probe, arrived)?,
            Message::Report(report) => node.record_report(from, report),
            Message::Command(command) => self.handle_forwarded(node, from, command),
            Message::Lead(request) => self.handle_lead_request(node, from, request),
            _ => return Continue(false),
        }
        Continue(true)
    }

    /// Handles a media packet of this station.
    pub(in crate::station::node) fn handle_media(
        &mut self,
        node: &mut Common,
        packet: &MediaPacket<'_>,
    ) -> (Verdict, Flow) {
        let element = packet.element;
        if let Err(verdict) = node.check_term(self.term, element.term) {
            return (verdict, Continue(()));
        }
        let verdict = if element.flags.has(Flags::SOLO) {
            SOLO
        } else {
            compare(
                (self.term, Some(node.session.plan.digest())),
                element.term,
                element.plan,
            )
        };
        let index = node.session.numbering.index(element.index_high, packet.seq);
        let flow = self.handle_others_frame(node, element.term, index, element.flags.stands_in());
        (verdict, flow)
    }

    /// Ranks the heirs.
    pub(in crate::station::node) fn order_heirs(&self, node: &mut Common) {
        // A leader sends no hellos, so it uses the hello timer to expire nodes that are gone.
        if node.latest >= node.timers.hello_at {
            node.session.roster.forget(node.latest);
            node.timers.hello_at = node.latest + node.session.roster.hello_every();
        }
        node.session.roster.order_heirs(self.term, node.latest);
    }

    /// How many others follow this leader now.
    pub(in crate::station::node) fn supporters(&self, node: &Common) -> u16 {
        let since = match &self.contact {
            // In a contest only recent confirmations count: heartbeats are frequent, and a node heard a moment ago may be cut off now.
            Some(contact) => contact.since.max(node.latest - CONTEST),
            None => node.latest - Duration::from_secs(1),
        };
        let count = node.session.roster.supporters(self.term, since);
        u16::try_from(count).unwrap_or(u16::MAX)
    }

    pub(in crate::station::node) fn handle_hello(
        &mut self,
        node: &mut Common,
        from: SocketAddr,
        hello: &Hello,
    ) {
        if node.owes_heartbeat(from, hello) {
            self.send_heartbeat(node, Some(from));
        } else if node.record_member(from, hello) {
            // Rank a new node at once: it must be able to take over soon, and in a small station every standing matters.
            self.order_heirs(node);
            // `add` and `announce` wait to learn whether there is a room.
            node.announce_volume();
        }
    }

    /// Handles a confirmation. Returns false if its sender is unknown, or it does not confirm this leader.
    fn handle_confirm(&mut self, node: &mut Common, from: SocketAddr, confirm: &Confirm) -> bool {
        if (confirm.station, confirm.term) != (node.config.station, self.term)
            || confirm.number > self.number
        {
            return false;
        }
        let admits_strangers = node.session.quorum > 1;
        let roster = &mut node.session.roster;
        if !roster.handle_confirm(confirm, from, admits_strangers, node.latest) {
            node.refuse(Rejection::UnknownConfirmer, Some(from));
            return false;
        }
        if confirm.plan == node.session.plan.digest() {
            self.commands.copied_version = node.session.plan.version();
        }
        self.renew_lease(node);
        true
    }

    fn handle_probe(
        &self,
        node: &mut Common,
        from: SocketAddr,
        probe: &Probe,
        arrived: Instant,
    ) -> Flow {
        let term = self.term;
        let clock = self.clock;
        let now = node.latest;
        let outcome = node.session.clock.handle_probe(
            (from, probe),
            (term, clock),
            &node.session.roster,
            arrived,
            now,
        );
        match outcome {
            Ok(ProbeOutcome::Answer(time)) => node.send_control(Some(from), Message::Time(time)),
            Ok(ProbeOutcome::Resign) => {
                return Break(Transition::step_down(term, "its clock has jumped"));
            }
            Err(doubt) => node.refuse(doubt, Some(from)),
        }
        Continue(())
    }

    fn handle_other_station(
        &mut self,
        node: &mut Common,
        from: SocketAddr,
        beat: &Heartbeat,
        arrived: Instant,
    ) -> Flow {
        node.record_other_station(beat.station);
        let is_unsettled = node
            .heard_other()
            .is_some_and(|other| node.latest >= other.since + SETTLED_WITHIN);
        let is_young = self.may_yield(node.latest);
        // Of two young stations, the one whose leader has the lower id stays.
        let yields = self.yields_to == Some(beat.station)
            || is_young && !(beat.young && node.config.node < beat.term.leader);
        if yields {
            if self.confirm_sighting(beat, arrived) {
                node.report_joining(from, beat);
                let is_new = !node.session.is_resumed && self.yields_to.is_none();
                let former_loop = if is_new {
                    FormerLoop::Keep
                } else {
                    FormerLoop::Drop
                };
                return Break(Transition::join(beat, arrived, former_loop));
            }
        } else if is_unsettled && !is_young && !beat.young && !node.session.is_resumed {
            warn_of_other_station(node, from, beat);
        }
        Continue(())
    }
}

fn warn_of_other_station(node: &mut Common, from: SocketAddr, beat: &Heartbeat) {
    if !node.warned.stations.contains(&beat.station)
        && node.warned.stations.len() < MAX_STATION_WARNINGS
    {
        node.warned.stations.push(beat.station);
        node.tell(Event::Warning(format!(
            "another station ({}) is on air on the same group, sent by {} at {}: each listener hears only one of \
             the two; stop one, or give it a different --group",
            beat.station, beat.name, from
        )));
    }
}
