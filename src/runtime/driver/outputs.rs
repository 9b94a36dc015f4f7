//! The I/O for each output of the participant.

use std::time::Duration;

use super::Driver;
use crate::notice::Notice;
use crate::station::member::Output;
use lanradio_sys::signals;

/// A failure to send within this time of the previous one is not reported again.
const FAILURE_QUIET_TIME: Duration = Duration::from_secs(60);

impl Driver<'_> {
    /// Performs the I/O for one output of the participant.
    pub(super) fn carry_out(&mut self, output: Output) {
        let session = &mut self.session;
        let member = &mut self.participant.member;
        let engine = &mut member.engine;
        let now = session.clock.now();
        let mut sent = Ok(());
        match (output, &mut self.speaker) {
            (Output::Media(packet), _) => sent = session.send_media(packet),
            (Output::Rtcp(packet), _) => sent = session.send_rtcp(packet),
            (Output::Control { to, mut message }, _) => {
                engine.node.handle_sending(&mut message, now);
                match to {
                    Some(to) => session.send_to(to, &message),
                    None => sent = session.send_control(&message),
                }
            }
            (Output::Unicast { to, message }, _) => session.send_to_all(&to, &message),
            (Output::Pong(to, ping), _) => {
                session.answer_ping(to, ping, engine.node.config().http_port, engine.plays());
            }
            (Output::Fetch(job), _) => {
                if let Err(refused) = self.fetcher.submit(session.home(), job) {
                    member.handle_fetched(refused, now);
                }
            }
            (Output::Respond(response), _) => {
                self.publish_now();
                response.send();
            }
            (Output::ReleasePorts, _) => self.servers.release_ports(),
            (Output::Rejoin, _) => {
                let moved = session.rejoin(self.console);
                self.handle_moved(moved);
            }
            (Output::Renew, _) => session.sockets.renew(),
            (Output::PrepareSpeaker, Some(speaker)) => speaker.output.prepare(),
            (Output::Play(decision), Some(speaker)) => {
                speaker.play(&decision, &mut engine.selector, now)
            }
            (Output::PlayForeign(decision), Some(speaker)) => {
                if let Err(error) = speaker.play_foreign(decision, &mut engine.selector, now) {
                    self.participant.end(Err(error));
                }
            }
            (Output::Volume(volume), Some(speaker)) => {
                speaker.set_volume(volume);
                self.site.handle_volume(volume);
                if let Some(settings) = &mut self.link.settings {
                    settings.speaker.volume = volume;
                }
            }
            (
                Output::PrepareSpeaker
                | Output::Play(_)
                | Output::PlayForeign(_)
                | Output::Volume(_),
                None,
            ) => {}
            (Output::Upload(_), _) => {}
            (Output::Crossing(crossing), _) => self.crossings.push(crossing),
            (Output::Interrupt, _) => signals::interrupt(),
            (Output::Notice(notice), _) => self.report(&notice),
            (Output::Tick, _) => self.tick(),
        }
        if let Err(error) = sent
            && self
                .send_failed_at
                .replace(now)
                .is_none_or(|at| now.since(at) >= FAILURE_QUIET_TIME)
        {
            self.report(&Notice::Warning(format!(
                "cannot send on {}: {error}; the music resumes when the network is back",
                self.session.interface()
            )));
        }
    }
}
