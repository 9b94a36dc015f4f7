//! Execution of the engines' outputs: packets go onto the network, HTTP requests are scheduled, and events are recorded.

use lanradio_core::engine::EngineOutput;
use lanradio_core::station::multicast_health::{self, HealthEvent};
use lanradio_core::station::node::{Event, Fetch, NodeOutput};
use lanradio_wire::control::Message;
use lanradio_wire::subscription::{Cookie, Status};

use crate::simulator::counters::Counter;
use crate::simulator::faults::Fault;
use crate::simulator::world::{Channel, What, World};

impl World {
    /// Executes all pending outputs of a host's engine.
    pub(crate) fn act(&mut self, number: usize) {
        while let Some(output) = self.hosts[number].engine.poll_output() {
            if !self.hosts[number].up {
                continue; // it has just crashed
            }
            match output {
                EngineOutput::Node(output) => self.carry_out(number, output),
                EngineOutput::Player(decision) => self.hosts[number].listen(&decision),
                EngineOutput::Unicast { to, message } => self.unicast(number, &to, &message),
                EngineOutput::Multicast(multicast_health::Output::Report(told)) => {
                    self.count(
                        Counter::MulticastOutages,
                        (told == HealthEvent::Outage).into(),
                    );
                    self.say(&format!("{number} reports {told:?}"));
                    self.hosts[number].watch.told.push(told);
                }
                _ => {}
            }
        }
    }

    fn carry_out(&mut self, number: usize, output: NodeOutput) {
        match output {
            NodeOutput::Media(frame) => {
                let bytes = frame.to_bytes();
                self.count(Counter::MulticastFrames, 1);
                self.sent_media(number, &bytes);
                self.multicast(number, Channel::Media, &bytes);
                self.kill_if_new(number);
            }
            NodeOutput::Control { to: None, message } => {
                let bytes = message.to_bytes();
                self.sent_control(number, &bytes);
                self.multicast(number, Channel::Control, &bytes);
                if matches!(message, Message::Hello(hello) if hello.station.is_none()) {
                    self.search(number);
                }
            }
            NodeOutput::Control {
                to: Some(to),
                mut message,
            } => {
                if let Message::Subscription(answer) = &mut message
                    && self.refuses_subscriptions
                {
                    answer.status = Status::Full;
                    answer.cookie = Cookie::default();
                }
                let bytes = message.to_bytes();
                self.sent_control(number, &bytes);
                let to = self.host_at(to);
                let bytes = self.seal(number, Channel::Unicast, Some(to), &bytes);
                self.send(number, to, Channel::Unicast, &bytes);
            }
            NodeOutput::Repair(frame) => self.has_repaired(number, &frame.packet()),
            NodeOutput::Rtcp(_) => {}
            NodeOutput::Fetch(Fetch::Plan { from, request }) => {
                self.count(Counter::PlanRequests, 1);
                let errand = self.errand(number, from);
                self.later(What::Plan(errand, request));
            }
            NodeOutput::Fetch(Fetch::Frames {
                from,
                asset,
                first,
                bytes,
            }) => {
                let errand = self.errand(number, from);
                self.request_piece(errand, asset.id(), first, bytes);
            }
            NodeOutput::Propose { to, bytes } => {
                let errand = self.errand(number, to);
                self.later(What::Proposal(errand, bytes));
            }
            NodeOutput::Event(event) => self.note(number, &event),
        }
    }

    fn kill_if_new(&mut self, number: usize) {
        let leads = self.hosts[number].engine.node().term().is_some();
        if leads && self.kill_new_leaders > 0 && self.hosts[number].watch.has_taken_over {
            self.kill_new_leaders -= 1;
            self.strike(&Fault::Crash(number));
        }
    }

    fn note(&mut self, number: usize, event: &Event) {
        let count = match event {
            Event::Covering { .. } => Counter::Covers,
            Event::TookOver { .. } => Counter::Claims,
            Event::Solo { .. } => Counter::Solos,
            Event::SteppedDown { reason } if reason.contains("quorum") => Counter::LeasesLost,
            Event::SteppedDown { .. } => Counter::Merges,
            Event::HandedOver { .. } => Counter::Handovers,
            Event::Idle => Counter::IdleTimes,
            _ => Counter::OtherEvents,
        };
        self.count(count, 1);
        if let Some(line) = self.describe(event) {
            self.say(&format!("{number} {line}"));
        }
        self.noted(number, event);
    }
}
