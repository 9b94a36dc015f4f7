//! The leader's part in bringing the usual music back after an interlude.
//!
//! It records where its music comes from, and the timetable on any node acts on that. It needs neither rules nor a time, so a host or a
//! standby that has just taken over does it too.

use super::context::Context;
use lanradio_core::site::{Occasion, Site};
use lanradio_core::station::Node;
use lanradio_core::station::queue::{EntryId, Stamp, Turn};
use lanradio_timetable::states::Source;
use lanradio_wire::control::{EndReason, State};
use lanradio_wire::time::Instant;

/// What this node has seen of the station that it leads.
#[derive(Default)]
pub(super) struct Interludes {
    /// The song that was checked last, and the revision of the records at that time.
    checked: Option<(EntryId, u64)>,
    /// The latest song and its source. Each is recorded once, so that two leaders of one name do not keep overwriting each other.
    recorded: Option<(EntryId, Source)>,
    /// The state of the queue in which it was last found to have run out.
    run_out: Option<Stamp>,
    /// The request of the interlude that has ended last.
    ended: Option<u64>,
    /// Its station, and when the rooms there have played its last frame.
    played_out: Option<(String, Instant)>,
}

impl Interludes {
    pub(super) fn handle_timeout(&mut self, cx: &mut Context<'_>) {
        let now = cx.now();
        if let Some((station, _)) = self.played_out.take_if(|(_, at)| *at <= now) {
            cx.site.end_overrides(Occasion::PlayedOut(&station));
        }
        if cx.node.state().is_none() || cx.is_moving {
            self.checked = None;
            self.recorded = None;
        } else if has_run_out(cx.node) {
            self.handle_end(cx);
        } else {
            self.follow_song(cx);
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.played_out.as_ref().map(|(_, at)| *at)
    }

    fn handle_end(&mut self, cx: &mut Context<'_>) {
        let queue = cx.node.plan().queue();
        if self.run_out.replace(queue.stamp()) != self.run_out
            && let Some(request) = queue.state().interlude
            && self.ended.replace(request) != Some(request)
            && let Some(station) = cx.site.presence().station.clone()
        {
            // Music that is lost here may play on beyond a partition. If it does not, the timetable restarts the station anyway.
            if cx.node.state() != Some(State::Over(EndReason::SourceLost)) {
                record(Source::InterludeOver, &station, cx.site);
            }
            self.await_last_frame(station, cx);
        }
    }

    fn await_last_frame(&mut self, station: String, cx: &Context<'_>) {
        let buffer = cx.node.station_buffer().unwrap_or_default();
        self.played_out = Some((station, cx.now() + buffer));
    }

    /// A wish does not change the source, because it belongs to whatever plays around it.
    fn follow_song(&mut self, cx: &mut Context<'_>) {
        let song = cx.node.current_song().and_then(|(on_air, _)| on_air.song());
        let song = song.and_then(|song| cx.node.song(song));
        if let Some((song, intent)) = song.map(|song| (song.id, song.intent))
            && intent.wisher.is_none()
            && self
                .checked
                .replace((song, Source::revision(cx.site.document())))
                != self.checked
            && let Some(station) = cx.site.presence().station.clone()
        {
            let source = Source::of_song(intent, cx.site.document(), &station);
            let before = self.recorded.replace((song, source));
            if before == self.recorded {
                return;
            }
            record(source, &station, cx.site);
            match (before, source) {
                (_, Source::Chosen) => self.played_out = None,
                // A single song has only interrupted the rule's music, so the queue never runs out.
                (Some((_, Source::Chosen)), _)
                    if cx.node.plan().queue().state().interlude.is_some() =>
                {
                    self.await_last_frame(station, cx)
                }
                _ => {}
            }
        }
    }
}

/// Whether the queue has nothing more to play. A station with a live input or a fallback stays on air then.
fn has_run_out(node: &Node) -> bool {
    if let Some(State::Over(reason)) = node.state() {
        return matches!(reason, EndReason::Ended | EndReason::SourceLost);
    }
    let plan = node.plan();
    let mut coming = plan
        .scheduled(node.play_position())
        .chain(plan.queue().upcoming().take(1));
    plan.has_whole_queue()
        && !plan.queue().is_paused()
        && coming.all(|song| song.turn == Turn::Fallback)
}

fn record(source: Source, station: &str, site: &mut Site) {
    if let Some((key, value)) = source.field(site.document(), station) {
        // This fails only if the document is full.
        let _ = site.write(vec![(key, Some(value))]);
    }
}
