//! The requests about this node's station, which reach it by HTTP or MPD.

use super::{Member, MemberOutput};
use crate::api::error::RequestError;
use crate::api::request::{Call, Done, Reply};
use crate::features::station::answers;
use crate::features::station::request::StationCall;
use crate::features::station::request::{ChangeQueue, FrameRun, GetFrames, GetStatus, Propose};
use crate::features::station::status::status;
use crate::features::station::view::NodeView;
use crate::reporting::monitor::metrics;
use lanradio_wire::asset::Asset;
use lanradio_wire::command::Outcome;
use lanradio_wire::control::EndReason;
use lanradio_wire::control::State;
use lanradio_wire::time::Instant;

impl Member {
    /// Responds to an authorised request, now or once the leader has answered.
    pub(crate) fn handle_request(&mut self, call: StationCall, now: Instant) {
        let view = &mut self.view(now);
        match call {
            StationCall::GetStatus(call) => call.respond(|GetStatus { limit }| status(view, limit)),
            StationCall::GetProgramme(call) => call.respond(|_| Ok(answers::programme(view))),
            StationCall::GetQueue(call) => call.respond(|_| answers::queue(view)),
            StationCall::ListQueue(call) => call.respond(|request| answers::list(view, &request)),
            StationCall::GetAnnouncements(call) => call.respond(|_| answers::announcements(view)),
            StationCall::GetRooms(call) => call.respond(|_| Ok(answers::rooms(view))),
            StationCall::GetArtwork(call) => {
                call.respond(|request| answers::artwork(view, request))
            }
            StationCall::GetPlan(call) => call.respond(|request| answers::plan(view, request)),
            StationCall::GetFrames(call) => call.respond(|request| self.serve_frames(request, now)),
            StationCall::GetFile(call) => call.respond(|request| answers::file(view, request)),
            StationCall::Dismiss(call) => call.respond(|request| answers::dismiss(view, request)),
            StationCall::MayUpload(call) => call.respond(|_| answers::may_upload(view)),
            StationCall::MayAnnounce(call) => call.respond(|_| Ok(())),
            StationCall::GetMetrics(call) => call.respond(|_| Ok(self.metrics(now))),
            StationCall::GetOnAir(call) => call.respond(|request| {
                self.engine.handle_browser_notice(request.notice, now);
                Ok(self.on_air(request, now))
            }),
            StationCall::Propose(call) => {
                call.respond(|request| self.accept_proposal(request, now))
            }
            StationCall::AddUpload(Call { request, reply }) => {
                self.emit(MemberOutput::Upload(request.0));
                reply.send(Ok(()));
            }
            StationCall::ChangeQueue(Call { request, reply }) => {
                let number = self.change_queue(request, now);
                self.await_command(number, reply);
            }
            StationCall::Stop(call) => self.stop_station(call.reply, now),
        }
    }

    /// The state that requests and notifications read.
    pub(crate) fn view(&mut self, now: Instant) -> NodeView<'_> {
        NodeView {
            engine: &mut self.engine,
            store: &self.frames,
            site_library: &self.site_library,
            artwork: &self.artwork,
            addr: self.network.addr,
            page: self.network.page,
            now,
        }
    }

    /// Passes the leader's answer to the clients that wait for it. A refusal that no client waits for goes to the console.
    pub(super) fn answer_command(&mut self, number: u64, outcome: Outcome) {
        let waiting: Vec<_> = self
            .commands
            .extract_if(.., |(known, _)| *known == number)
            .collect();
        if waiting.is_empty()
            && let Err(refusal) = outcome
        {
            self.note(RequestError::from(refusal).wording().to_string());
        }
        for (_, reply) in waiting {
            let result = outcome.map(|()| Done::PLAIN).map_err(RequestError::from);
            self.emit(MemberOutput::Respond(reply.prepare(result)));
        }
    }

    fn serve_frames(&mut self, request: GetFrames, now: Instant) -> Result<FrameRun, RequestError> {
        let asset = request.asset;
        let run = answers::frames(&self.view(now), request)?;
        if let Asset::Audio(track) = asset
            && !run.bytes.is_empty()
        {
            self.engine.handle_served(track, run.next);
        }
        Ok(run)
    }

    fn metrics(&self, now: Instant) -> String {
        let mut text = metrics::text(&self.engine, self.statistics().rejected, now);
        if let Some(bells) = self.bells {
            text += &bells.text();
        }
        text
    }

    fn accept_proposal(
        &mut self,
        Propose { bytes }: Propose,
        now: Instant,
    ) -> Result<(), RequestError> {
        Ok(self.engine.handle_proposal(&bytes, now)?)
    }

    /// Sends the command to the leader, and returns its number.
    fn change_queue(
        &mut self,
        ChangeQueue { number, change }: ChangeQueue,
        now: Instant,
    ) -> Result<u64, RequestError> {
        let engine = &mut self.engine;
        // A leader stays until its last frame has been played, but takes no more commands.
        let is_over = matches!(engine.node().state(), Some(State::Over(_)));
        if is_over || engine.node().followed_term().is_none() {
            return Err(RequestError::nothing_on_air(
                self.network.station.as_deref(),
            ));
        }
        let is_accepted = engine.handle_command(number, change, now);
        is_accepted
            .then_some(number)
            .ok_or(RequestError::TooManyCommands)
    }

    fn await_command(&mut self, number: Result<u64, RequestError>, reply: Reply<Done>) {
        match number {
            Ok(number) => self.commands.push((number, reply)),
            Err(error) => reply.refuse(error),
        }
    }

    fn stop_station(&mut self, reply: Reply<()>, now: Instant) {
        if !self.engine.handle_stop(EndReason::Stopped, now) {
            reply.refuse(RequestError::NotLeader);
        } else if self.engine.node().config().sends && !self.keeps_running {
            // This process is about to exit. Whatever the client starts next must find the well-known ports free.
            self.emit(MemberOutput::ReleasePorts);
            self.emit(MemberOutput::Respond(reply.prepare(Ok(()))));
        } else {
            reply.send(Ok(()));
        }
    }
}
