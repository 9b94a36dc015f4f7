//! A command's part in playing from the library: it takes requests, and stays for as long as others need its files.

use super::{Participant, Phase, Role};
use crate::api::error::RequestError;
use crate::features::library::request::PickCall;
use crate::features::station::member::library_song;
use crate::features::station::music_source::Terms;
use crate::features::station::music_source::wishes::Uploader;
use crate::features::station::request::StationCall;
use crate::sources::radio::Reach;
use lanradio_core::site::Saved;
use lanradio_wire::time::Instant;

impl Participant {
    /// Takes an authorised request to enqueue, undo or withdraw, and answers it once the queue shows the effect.
    pub(crate) fn handle_pick_request(&mut self, call: PickCall, terms: Terms, now: Instant) {
        if !matches!(self.phase, Phase::Running) || matches!(self.role, Role::Bridge(_)) {
            let why = "this computer cannot add songs at the moment; try again, or ask another one";
            return call.refuse(RequestError::System(why.into()));
        }
        self.match_senders_bitrate();
        self.sources
            .music
            .handle_request(call, terms, &mut self.member, now);
    }

    /// Takes a guest's request to upload, or the upload itself.
    pub(crate) fn handle_guest_upload(&mut self, call: StationCall, guest: Uploader, now: Instant) {
        self.sources
            .music
            .handle_guest_upload(call, guest, &mut self.member, now);
    }

    /// Sets the saved radios, and the addresses that this node may connect to.
    pub(crate) fn set_radios(&mut self, saved: &Saved, reach: Reach) {
        self.sources.music.set_radios(saved, reach);
    }

    /// Whether this node exists only to carry a station that was started from the library.
    pub(crate) fn is_library_only(&self) -> bool {
        matches!(self.role, Role::Library)
    }

    /// Whether this node's station has music that is playing, paused or queued, or this node is about to add some.
    pub(crate) fn has_music_to_come(&self) -> bool {
        let node = self.member.engine.node();
        let queue = node.plan().queue();
        self.sources.music.is_open()
            || self.sources.is_speaking()
            || node.is_founding()
            || node.current_song().is_some()
            || queue.next().or_else(|| queue.next_fallback()).is_some()
    }

    /// Whether this is a `send` that stays when its music is over, because it offers a library.
    pub(super) fn outlasts_its_music(&self) -> bool {
        self.member.keeps_running && matches!(self.role, Role::Send)
    }

    /// Whether a pick that is still to come needs one of this node's files. The queue is searched again only when that pick is over.
    pub(super) fn is_needed_by_picks(&mut self) -> bool {
        let node = self.member.engine.node();
        let library = &self.member.site_library;
        let plan = node.plan();
        let position = node.play_position();
        if !self
            .needed_by
            .is_some_and(|pick| plan.is_to_come(pick, position))
        {
            let catalog = library.catalog();
            let has_picks = plan.queue().pick_owners().next().is_some();
            let coming = plan.scheduled(position).chain(plan.queue().upcoming());
            let mut picks = coming
                .take_while(|_| has_picks)
                .filter(|entry| entry.is_pick());
            let needing_file = picks.find(|pick| {
                library_song(&catalog, pick).is_some_and(|song| library.is_offered_here(song.id()))
            });
            self.needed_by = needing_file.map(|pick| pick.id);
        }
        self.needed_by.is_some()
    }

    /// Makes a listener encode at the bitrate of the sender whose music it plays. Picks are ignored, or the bitrate could drift.
    fn match_senders_bitrate(&mut self) {
        let node = self.member.engine.node();
        let current = node
            .current_song()
            .and_then(|(on_air, _)| node.song(on_air.song()?));
        if current.is_some_and(|song| !song.is_pick()) {
            self.sources.follow_bitrate(&self.bitrate);
        }
    }
}
