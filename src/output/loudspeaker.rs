//! Local playback of a station, for `listen` and `send --listen`.
//!
//! The frames that the player schedules are decoded and passed to the output: a sound device, a file or a pipe.

use super::external_rtp::ExternalDecoder;
use super::frame_decoder::FrameDecoder;
use super::writer::{Output, OutputConfig};
use crate::error::AppError;
use crate::notice::Notice;
use crate::output::room_memory::RoomMemory;
use lanradio_core::playout::external_rtp::Output as ForeignDecision;
use lanradio_core::playout::player::Output as Decision;
use lanradio_core::playout::station_selector::StationSelector;
use lanradio_sys::wait::Waker;
use lanradio_wire::FrameIndex;
use lanradio_wire::room::Volume;
use lanradio_wire::time::Instant;

/// A decoder and the output that it plays to.
pub(crate) struct Loudspeaker {
    decoder: FrameDecoder,
    /// Created for the first stream from another program, which most rooms never receive.
    external: Option<ExternalDecoder>,
    pub(crate) output: Output,
    remedy: &'static str,
    /// Stores the volume for the next run.
    memory: Option<RoomMemory>,
    /// The first frame of the last hush that was passed to the output.
    hushed_from: Option<FrameIndex>,
}

impl Loudspeaker {
    /// Opens the output. A sound device need not be present yet; `remedy` tells the user how to run this command without one.
    ///
    /// # Errors
    /// If the output cannot be opened, a thread cannot be started, or the decoder cannot be created.
    pub(crate) fn open(
        config: &OutputConfig,
        (volume, memory): (Volume, Option<RoomMemory>),
        remedy: &'static str,
        waker: Waker,
    ) -> Result<Loudspeaker, AppError> {
        let percent = if volume.is_muted { 0 } else { volume.percent };
        let output = Output::open(config, percent, waker)?;
        Ok(Loudspeaker {
            decoder: FrameDecoder::new()?,
            external: None,
            output,
            remedy,
            memory,
            hushed_from: None,
        })
    }

    /// Changes the volume, and stores it for the next run.
    pub(crate) fn set_volume(&mut self, volume: Volume) {
        self.output.set_volume(volume);
        if let Some(memory) = &mut self.memory {
            memory.keep(volume);
        }
    }

    /// Carries out one of the player's decisions.
    pub(crate) fn play(
        &mut self,
        decision: &Decision,
        selector: &mut StationSelector,
        now: Instant,
    ) {
        if self.decoder.act(decision, selector, &mut self.output, now) {
            return;
        }
        match decision {
            Decision::Leader { .. } => {
                self.output
                    .set_budget(selector.player().and_then(|player| player.device_budget()));
                self.output.prepare();
            }
            Decision::OffAir { .. } => {
                // The next sound is a fresh start, not the end of a gap.
                self.decoder.end();
                self.output.pause();
            }
            _ => {}
        }
    }

    /// Plays the stream of another program.
    ///
    /// # Errors
    /// If there is no memory for its decoder.
    pub(crate) fn play_foreign(
        &mut self,
        decision: ForeignDecision,
        selector: &mut StationSelector,
        now: Instant,
    ) -> Result<(), AppError> {
        let external = match &mut self.external {
            Some(external) => external,
            None => self.external.insert(ExternalDecoder::new()?),
        };
        external.play(decision, selector.foreign_mut(), &mut self.output, now);
        Ok(())
    }

    /// The next change of the sound device.
    pub(crate) fn poll_notice(&mut self) -> Option<Notice> {
        self.output.poll_notice(self.remedy)
    }

    /// Passes the player's hushes, pauses and gaps to the output, and the output's latency to the player. Call it after all decisions of a
    /// turn.
    pub(crate) fn follow(&mut self, selector: &mut StationSelector) {
        if let Some(player) = selector.player()
            && let Some(from) = player.hushed_from()
            && self.hushed_from.replace(from) != Some(from)
            && let Some(at) = player.sounds_at(from)
        {
            self.output.hush(at);
        }
        match selector.player() {
            Some(player) if player.is_resting() => self.output.pause(),
            Some(player) if player.has_gap() => self.output.interrupt(),
            _ => {}
        }
        if selector.foreign().stands_still() {
            self.output.pause();
        } else if selector.foreign().has_gap() {
            self.output.interrupt();
        }
        selector.handle_output_latency(self.output.output_latency());
    }

    /// Handles a change of the room's delay. A sound device jumps to the new time instead of drifting there.
    pub(crate) fn realign(&mut self) {
        self.output.realign();
    }

    /// Gets ready for another station, after [`Loudspeaker::leave`].
    ///
    /// # Errors
    /// If the decoder cannot be created.
    pub(crate) fn restart(&mut self) -> Result<(), AppError> {
        self.decoder = FrameDecoder::new()?;
        self.external = None;
        self.hushed_from = None;
        self.output.pause();
        Ok(())
    }

    /// Makes the next block the last one, which fades out.
    pub(crate) fn leave(&mut self) {
        self.decoder.leave();
        if let Some(external) = &mut self.external {
            external.leave();
        }
    }
}
