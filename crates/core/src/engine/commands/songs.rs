//! The engine's entry points for this computer's songs and live sound. Each one forwards to the station's node.

use crate::engine::Engine;
use crate::station::queue::{EntryId, Label, SourceId};
use crate::station::supplier::{EncoderEvent, NewSong, Recording};
use lanradio_wire::TrackId;
use lanradio_wire::time::Instant;

impl Engine {
    /// Adds a song to the queue.
    pub fn add_song(&mut self, song: &NewSong) {
        self.node.add_song(song);
    }

    /// Takes one of this node's songs out of the queue, because it cannot be played.
    pub fn withdraw_song(&mut self, song: EntryId) {
        self.node.withdraw_song(song);
    }

    /// Makes this node keep a copy of its station's queue, even if it is not a standby.
    pub fn follow_queue(&mut self) {
        self.node.follow_queue();
    }

    /// Makes this node's songs replace those of senders that are gone.
    pub fn replace_lists(&mut self) {
        self.node.replace_lists();
    }

    /// Sets whether this node is still adding songs.
    pub fn set_listing(&mut self, is_listing: bool) {
        self.node.set_listing(is_listing);
    }

    /// Marks a song's file as missing, which ends its encoding, or as present again.
    pub fn set_song_missing(&mut self, song: EntryId, is_missing: bool) {
        self.node.set_song_missing(song, is_missing);
    }

    /// Gives one of this node's songs the source and the label of its changed file, so that it is encoded afresh.
    pub fn renew_song(&mut self, song: EntryId, source: SourceId, label: &Label) {
        self.node.renew_song(song, source, label);
    }

    /// Offers to take over a pick whose owner is gone.
    pub fn adopt_pick(&mut self, pick: EntryId, keeps_packets: bool) {
        self.node.adopt_pick(pick, keeps_packets);
    }

    /// Leaves this node's picks to other nodes.
    pub fn leave_picks(&mut self) {
        self.node.leave_picks();
    }

    /// Starts an encoding of one of this node's songs at its frame `first`, and returns the id under which to store its packets.
    pub fn begin_encoding(&mut self, song: EntryId, first: u64) -> Option<TrackId> {
        self.node.begin_encoding_at(song, first)
    }

    /// Keeps all of this node's upcoming songs in memory, because it is waiting for others to copy them.
    pub fn keep_upcoming(&mut self, keeps: bool) {
        self.node.keep_upcoming(keeps);
    }

    /// Records that another node was sent the frames of an encoding up to `end`.
    pub fn handle_served(&mut self, encoding: TrackId, end: u64) {
        self.node.handle_served(encoding, end);
    }

    /// Makes a leaving node give up on the copies that other nodes still lack.
    pub fn stop_waiting(&mut self) {
        self.node.stop_waiting();
    }

    /// Stops the encoding of further songs, because this node is leaving and has no room for them.
    pub fn stop_encoding(&mut self) {
        self.node.stop_encoding();
    }

    /// Records the progress of an encoding.
    pub fn handle_encoder(&mut self, encoding: TrackId, event: EncoderEvent) {
        self.node.handle_encoder(encoding, event);
    }

    /// Reports that an encoding has more packets.
    pub fn handle_packets(&mut self) {
        self.node.handle_packets();
    }

    /// Supplies a song from disk.
    pub fn supply(&mut self, song: EntryId, recording: Recording) -> Option<TrackId> {
        self.node.supply(song, recording)
    }

    /// Starts the live input with this title, or stops it with `None`.
    pub fn set_live(&mut self, title: Option<&str>, now: Instant) {
        self.node.set_live(title, now);
    }
}
