//! The routing of the site's messages to the services, and of each service's outputs to their receivers.

use std::io;

use super::{Output, Purpose, Services};
use crate::api::error::RequestError;
use crate::features::announce::service::{self as announce, AnnounceService};
use crate::features::backup;
use crate::features::library::link as library;
use crate::features::resident::service as resident;
use crate::features::site::forwarder::{self, Forwarder};
use crate::features::site::service as site_service;
use crate::features::station::forwarding::standing;
use crate::features::station::member::MemberOutput;
use crate::features::station::tuner::{self, Tuner};
use crate::features::timetable::service::{self as timetable, TimetableService};
use crate::network::transport::Platform;
use crate::reporting::notice::Notice;
use lanradio_core::clips::Peer;
use lanradio_core::site::room_settings::DEVICE;
use lanradio_core::site::{self, Settings};
use lanradio_wire::site::{Body, resume};

impl<P: Platform> Services<P> {
    /// Passes each message of the site to its service. Those with timestamps are answered at once.
    pub(super) fn receive_site_messages(&mut self) {
        while let Some(message) = self.transport.site.poll() {
            let now = self.now();
            let addr = message.from;
            let process = message.process;
            let mut result = Ok(());
            match message.body {
                Body::Resume(body) => {
                    self.resident.handle_message(process, &body, now);
                    // Act on a claim or a stop at once: two leaders resolve their conflict within a few heartbeats, and rooms are playing.
                    if !matches!(body, resume::Message::Offer { .. }) {
                        self.run_resumer();
                    }
                }
                Body::Clip(body) => {
                    let from = Peer { process, addr };
                    self.with_announce(|announce, cx| {
                        announce.handle_message(from, body, message.arrived, cx)
                    });
                    self.flush_clips();
                }
                Body::Time(body) => {
                    result = self.with_timetable(|timetable, cx| {
                        timetable.handle_time_message((addr, process), body, message.arrived, cx)
                    });
                    self.flush_services();
                }
                body => {
                    if body == Body::Goodbye {
                        self.library.handle_goodbye(process);
                    }
                    result = self.site.handle_message(addr, process, body, now);
                }
            }
            if let Err(reason) = result {
                self.participant.member.engine.refuse(reason);
            }
        }
        if std::mem::take(&mut self.transport.site.is_asked_by_stranger) {
            self.site.handle_stranger(self.now());
        }
    }

    /// Sends the site's messages, and routes the services' outputs until none is left.
    pub(super) fn flush_services(&mut self) {
        loop {
            if let Some(output) = self.transport.send_for_site(&mut self.site) {
                self.route_site(output);
            } else if let Some(output) = self.site_service.poll_output() {
                self.route_site_service(output);
            } else if let Some(output) = self.timetable.poll_output() {
                self.route_timetable(output);
            } else if let Some(output) = self.forwarder.poll_output() {
                self.route_forwarder(output);
            } else if let Some(output) = self.resident.poll_output() {
                self.route_resident(output);
            } else if let Some(output) = self.library.poll_output() {
                self.route_library(output);
            } else {
                return;
            }
        }
    }

    pub(super) fn flush_clips(&mut self) {
        while let Some(output) = self.with_announce(AnnounceService::poll_output) {
            match output {
                announce::Output::Send(to, message) => {
                    self.site.send(to, Body::Clip(message));
                    self.flush_services();
                }
                announce::Output::Notice(notice) => self.report(notice),
            }
        }
    }

    /// Routes the participant's outputs, and lets the advertiser and the loudspeaker follow the station.
    pub(super) fn flush_station(&mut self) {
        self.flush_participant();
        let member = &mut self.participant.member;
        let engine = &mut member.engine;
        self.advertiser.handle_timeout(
            &mut self.transport,
            engine,
            &member.artwork,
            self.tuner.is_off(),
        );
        self.loudspeaker.follow(engine.selector_mut());
        self.flush_loudspeaker();
    }

    pub(super) fn flush_participant(&mut self) {
        while let Some(output) = self.participant.poll_output() {
            if let Err(error) = self.route_participant(output)
                && let Some(warning) = self.transport.handle_send_failure(&error)
            {
                self.report(Notice::Warning(warning));
            }
        }
    }

    /// Gives the node, the speaker and the tuner their settings.
    pub(super) fn apply_settings(&mut self, settings: Settings) {
        let now = self.now();
        let member = &mut self.participant.member;
        self.loudspeaker.handle_settings(&settings, member, now);
        self.transport
            .name
            .clone_from(&member.engine.node().config().name);
        self.with_tuner(|tuner, cx| tuner.handle_tuning(settings.tuning, cx));
        self.needs_turn = true;
    }

    pub(super) fn with_timetable<T>(
        &mut self,
        run: impl FnOnce(&mut TimetableService, &mut timetable::Context<'_>) -> T,
    ) -> T {
        let mut cx = timetable::Context {
            site: &mut self.site,
            node: self.participant.member.engine.node(),
            speaker: self.loudspeaker.clip_player(),
            clocks: &mut self.transport.system,
            is_moving: self.tuner.is_moving(),
            is_resuming: self.resident.is_resuming(),
        };
        run(&mut self.timetable, &mut cx)
    }

    pub(super) fn with_announce<T>(
        &mut self,
        run: impl FnOnce(&mut AnnounceService, &mut announce::Context<'_>) -> T,
    ) -> T {
        let mut cx = announce::Context {
            now: self.now(),
            is_amplifier_off: self.loudspeaker.is_amplifier_off(),
            site: &self.site,
            speaker: self.loudspeaker.clip_player(),
        };
        run(&mut self.announce, &mut cx)
    }

    pub(super) fn with_tuner(&mut self, run: impl FnOnce(&mut Tuner, &mut tuner::Context<'_, P>)) {
        let mut cx = tuner::Context {
            transport: &mut self.transport,
            participant: &mut self.participant,
            site: &self.site,
            is_resuming: self.resident.is_resuming(),
        };
        run(&mut self.tuner, &mut cx);
    }

    pub(super) fn with_forwarder(
        &mut self,
        run: impl FnOnce(&mut Forwarder, &forwarder::Context<'_>),
    ) {
        let node = self.participant.member.engine.node();
        let cx = forwarder::Context {
            site: &self.site,
            directory: &self.transport.directory,
            standing: standing(node, self.tuner.is_moving()),
        };
        run(&mut self.forwarder, &cx);
    }

    fn route_site(&mut self, output: site::Output) {
        let now = self.now();
        match output {
            site::Output::Write(write) => {
                self.site_service
                    .keeper
                    .handle_write(write, &mut self.site, now)
            }
            site::Output::Settings(settings) => {
                self.apply_settings(settings);
                // The station has to learn of a new volume before the site confirms it, because a client may ask for it at once.
                self.flush_participant();
            }
            site::Output::Replaced(change) => self.site_service.handle_replaced(change),
            site::Output::Done(ticket, confirmation) => {
                self.site_service.handle_confirmation(ticket, confirmation);
                self.with_timetable(|timetable, cx| {
                    timetable.handle_confirmation(ticket, confirmation, cx)
                });
            }
            site::Output::Unstored(ticket) => {
                let error = RequestError::NotStored;
                self.site_service.handle_refusal(ticket, &error);
                self.timetable.handle_refusal(ticket, &error);
            }
            site::Output::GivenUp(document, identity) => {
                let catalog = self.library.handle().catalog();
                let sounds = self.timetable.recordings();
                let backup = backup::stored::of_given_up(
                    &document,
                    identity,
                    self.site.keys(),
                    catalog,
                    sounds,
                );
                self.site_service.keeper.handle_backup(backup);
            }
            // The transport has sent these.
            site::Output::ToGroup { .. } | site::Output::ToNode(..) => {}
        }
    }

    fn route_site_service(&mut self, output: site_service::Output) {
        match output {
            site_service::Output::Notice(notice) => self.report(notice),
            site_service::Output::Respond(response) => {
                self.outputs.push_back(Output::Respond(response))
            }
            site_service::Output::Report(reply) => {
                self.update_activity();
                self.review_problems();
                reply.send(Ok(self.site_report().at(self.now())));
            }
            site_service::Output::Role(caller, reply) => {
                reply.send(Ok(self.rights().describe(caller)))
            }
        }
    }

    fn route_timetable(&mut self, output: timetable::Output) {
        let now = self.now();
        match output {
            timetable::Output::Notice(notice) => self.report(notice),
            timetable::Output::Respond(response) => {
                self.outputs.push_back(Output::Respond(response))
            }
            timetable::Output::Request(call) => self.handle_own_call(call),
            timetable::Output::Announce(audience, packets, reply) => {
                reply.send(
                    self.with_announce(|announce, cx| {
                        announce.handle_packets(audience, packets, cx)
                    }),
                );
            }
            timetable::Output::TestSound(audience, packets, reply) => {
                self.with_announce(|announce, cx| {
                    announce.handle_test_sound(audience, packets, reply, cx)
                })
            }
            timetable::Output::Volume(percent, ramp) => {
                self.loudspeaker
                    .handle_volume_rule(percent, ramp, &mut self.site, now)
            }
            timetable::Output::FadeOut => self.loudspeaker.fade_out(now),
            timetable::Output::FadeIn(ramp) => self.loudspeaker.fade_in(ramp, &self.site, now),
            timetable::Output::Requests(requests) => self
                .participant
                .member
                .engine
                .set_timetable_requests(requests),
            timetable::Output::Fetch(job) => {
                self.outputs.push_back(Output::Fetch(Purpose::Sound, job))
            }
            timetable::Output::Gather(gathering) => {
                self.outputs.push_back(Output::Gather(gathering))
            }
            timetable::Output::Presence => self.update_activity(),
        }
    }

    fn route_forwarder(&mut self, output: forwarder::Output) {
        match output {
            forwarder::Output::Fetch(job) => {
                self.outputs.push_back(Output::Fetch(Purpose::Forward, job))
            }
            forwarder::Output::Local(call) => self.handle_own_call(call),
            forwarder::Output::Devices(reply) => {
                let is_fixed = self.config.site.room.get(&DEVICE).is_some();
                self.loudspeaker.list_devices(is_fixed, reply)
            }
            forwarder::Output::Host(station, call) => {
                self.outputs.push_back(Output::Host(station, call))
            }
        }
    }

    fn route_resident(&mut self, output: resident::Output) {
        match output {
            resident::Output::Resumed => self.participant.member.report_resumed(),
            resident::Output::Refused(why) => self.report(Notice::Detail(why)),
        }
    }

    fn route_library(&mut self, output: library::Output) {
        match output {
            library::Output::Warning(text) => self.report(Notice::Warning(text)),
            library::Output::Trouble(error) => self.resident.handle_disk_error(&error, self.now()),
            library::Output::Digest => self.update_activity(),
        }
    }

    /// Routes one output of the participant. The error is that of a failed multicast.
    fn route_participant(&mut self, output: MemberOutput) -> io::Result<()> {
        let transport = &mut self.transport;
        let engine = &mut self.participant.member.engine;
        let outputs = &mut self.outputs;
        let now = transport.now();
        match (output, self.loudspeaker.speaker()) {
            (MemberOutput::Media(packet), _) => transport.send_media(packet)?,
            (MemberOutput::Rtcp(packet), _) => transport.send_rtcp(packet)?,
            (MemberOutput::Control { to, mut message }, _) => {
                engine.handle_sending(&mut message, now);
                match to {
                    Some(to) => transport.send_to(to, &message),
                    None => transport.send_control(&message)?,
                }
            }
            (MemberOutput::Unicast { to, message }, _) => transport.send_to_all(&to, &message),
            (MemberOutput::Pong(to, ping), _) => {
                transport.answer_ping(to, ping, engine.node().config().http_port, engine.plays())
            }
            (MemberOutput::PrepareSpeaker, Some(speaker)) => speaker.prepare(),
            (MemberOutput::Play(decision), Some(speaker)) => {
                speaker.play(&decision, engine.selector_mut(), now)
            }
            (MemberOutput::PlayForeign(decision), Some(speaker)) => {
                if let Err(error) = speaker.play_foreign(decision, engine.selector_mut(), now) {
                    self.participant.end(Err(error));
                }
            }
            (
                MemberOutput::PrepareSpeaker | MemberOutput::Play(_) | MemberOutput::PlayForeign(_),
                None,
            )
            | (MemberOutput::Upload(_), _) => {}
            (MemberOutput::FetchFrames(job), _) => {
                outputs.push_back(Output::Fetch(Purpose::Copy, job))
            }
            (MemberOutput::Fetch(job), _) => outputs.push_back(Output::Fetch(Purpose::Plan, job)),
            (MemberOutput::Respond(response), _) => outputs.push_back(Output::Respond(response)),
            (MemberOutput::Notice(notice), _) => outputs.push_back(Output::Notice(notice)),
            (MemberOutput::Bridged(bridged), _) => outputs.push_back(Output::Bridged(bridged)),
            (MemberOutput::ReleasePorts, _) => outputs.push_back(Output::ReleasePorts),
            (MemberOutput::Rejoin, _) => outputs.push_back(Output::Rejoin),
            (MemberOutput::Renew, _) => outputs.push_back(Output::Renew),
            (MemberOutput::Interrupt, _) => outputs.push_back(Output::Interrupt),
            (MemberOutput::ToggleStatistics, _) => outputs.push_back(Output::ToggleStatistics),
            (MemberOutput::Tick, _) => outputs.push_back(Output::Tick),
        }
        Ok(())
    }
}
