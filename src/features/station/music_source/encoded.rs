//! Handling of the encoders' output: packets go into the frame store, and progress goes to the node.

use crossbeam_channel::TryRecvError;

use super::MusicSource;
use super::radio::Outage;
use super::scheduling::{ActiveEncoder, FULL_SPEED, MINUTE};
use crate::features::station::member::Member;
use crate::sources::encoder::{Encoded, Title, name};
use lanradio_core::station::queue::{EntryId, Finished, Label, MAX_FRAMES};
use lanradio_core::station::supplier::EncoderEvent;
use lanradio_wire::frames::Frames;
use lanradio_wire::time::Instant;

/// The maximum number of pending titles. It exceeds the number of songs in the audio that is encoded ahead.
const MAX_TITLES: usize = 256;
/// A radio gets a new encoding after this many frames, a year's worth, because no encoding may exceed [`MAX_FRAMES`].
const RECORDING_FRAMES: u64 = 365 * 24 * 60 * MINUTE;
/// After a seek, this many frames may exceed the cache: 30 s. The old encoding, which may fill it, is freed well before they have played.
const SEEK_RESERVE_FRAMES: u64 = 1_500;
const _: () = assert!(RECORDING_FRAMES < MAX_FRAMES);

impl MusicSource {
    /// Takes as many messages from each encoder as its pace allows.
    pub(super) fn take_encoded(&mut self, member: &mut Member, now: Instant) {
        let background = self.pace.frames(now).min(FULL_SPEED);
        let has_room = member.has_room();
        if !has_room && self.is_urgent && !self.is_leaving {
            // `add` cannot hand everything over at once, so it supplies its songs as their turn comes, like any sender.
            self.is_urgent = false;
            member.note(format!(
                "the music does not fit into the cache of {} MiB, so this command stays to play it",
                member.frames.budget_bytes() >> 20
            ));
        }
        // The node is leaving, and must not wait for songs that it cannot hold.
        let is_cut_short = !has_room && self.is_urgent && !self.is_scanning();
        if is_cut_short && member.engine.node().has_to_encode() {
            member.engine.stop_encoding();
            member.warn(format!(
                "the cache is full at {} MiB, so the other computers get only the songs that fit into it (raise --cache)",
                member.frames.budget_bytes() >> 20
            ));
        }
        for mut active in std::mem::take(&mut self.encoders) {
            let radio = active.current.filter(|_| active.is_endless);
            let node = member.engine.node();
            let is_stale =
                radio.is_some_and(|(radio, _)| active.freshness.is_stale(radio, node, now));
            // No other node can hold all of a song that is never finished.
            let is_stuck = is_cut_short
                && node
                    .plan()
                    .scheduled(node.play_position())
                    .all(|song| Some(song.id) != active.current.map(|(song, _)| song));
            let continues = match self
                .pace_of(&active, background, member)
                .filter(|_| !is_stale && !is_stuck)
            {
                None => {
                    self.abandon(&active, member);
                    false
                }
                Some(limit) => {
                    let may_grow = has_room || is_starting_on_air(&active, member);
                    active.is_read || !may_grow || self.take_from(&mut active, limit, member)
                }
            };
            if continues {
                self.renew_recording(&mut active, member);
                self.encoders.push(active);
            }
        }
    }

    /// Ends standard input or a radio stream after the audio received so far.
    pub(super) fn end_stream(&mut self, member: &mut Member) {
        let is_pipe = |active: &ActiveEncoder| {
            !active.is_read && active.song().is_some_and(|song| !member.has_file(song))
        };
        let Some(at) = self
            .encoders
            .iter()
            .position(|active| active.is_endless || is_pipe(active))
        else {
            return;
        };
        // Its thread ends with the pipe, or with this process.
        let mut active = self.encoders.remove(at);
        let song = active
            .song()
            .and_then(|song| member.engine.node().song(song));
        if song.is_some_and(|song| song.is_pick()) {
            // Another node will adopt the radio, so it must not end.
            return self.abandon(&active, member);
        }
        self.take_from(&mut active, FULL_SPEED, member);
        self.handle_encoded(&mut active, Encoded::TrackEnd, member);
        if let Some(song) = active.next {
            self.withdraw(song, member);
        }
    }

    /// Gives each radio stream the title whose frames are going on air. A title arrives with its audio, seconds before that is played.
    pub(super) fn retitle(&mut self, member: &mut Member) {
        let engine = &mut member.engine;
        self.titles.retain(
            |Title {
                 track,
                 frame,
                 title,
                 artist,
             }| {
                let song = engine
                    .node()
                    .plan()
                    .queue()
                    .by_encoding(*track)
                    .map(|entry| entry.id);
                let played = engine
                    .node()
                    .current_song()
                    .filter(|(on_air, _)| song.is_some() && on_air.song() == song);
                let is_due = played.map_or(0, |(_, frames)| frames) >= *frame;
                if is_due {
                    engine.handle_encoder(
                        *track,
                        EncoderEvent::Titled(title.clone(), artist.clone()),
                    );
                }
                !is_due
            },
        );
    }

    /// Continues a radio in a new encoding before its frame numbers run out. The connection stays, and the leader plays the old encoding to
    /// its end first.
    fn renew_recording(&mut self, active: &mut ActiveEncoder, member: &mut Member) {
        let Some((radio, old)) = active.current.filter(|_| active.is_endless) else {
            return;
        };
        let frames = member.frames.end(old);
        let is_due = frames >= crate::base::debug::recording_frames().unwrap_or(RECORDING_FRAMES);
        if !is_due {
            return;
        }
        let Some(new) = member.begin_encoding(radio, 0) else {
            return;
        };
        member.engine.handle_encoder(new, EncoderEvent::Endless);
        active.current = Some((radio, new));
        active.earlier_frames += frames;
        for title in self.titles.iter_mut().filter(|title| title.track == old) {
            title.track = new;
            title.frame = 0;
        }
    }

    /// Takes up to `limit` messages. Returns whether the encoder continues.
    fn take_from(&mut self, active: &mut ActiveEncoder, limit: u64, member: &mut Member) -> bool {
        for _ in 0..limit {
            let failure = match active.encoder.try_recv() {
                Err(TryRecvError::Empty) => break,
                Ok(Encoded::Read) => {
                    active.is_read = true;
                    break;
                }
                Ok(Encoded::End) if active.next.is_none() => return false,
                Ok(Encoded::End) => format!("{}: contains no audio", self.name_of(active.next, member)),
                Ok(Encoded::Endless) if self.listing.as_ref().is_some_and(|listing| listing.is_new) => {
                    "cannot add a radio stream or a download of unknown length to the queue; play it with lanradio send".into()
                }
                Err(TryRecvError::Disconnected) => {
                    self.skipped += usize::from(active.next.is_none() && self.listing.is_some());
                    format!(
                        "{}: the encoder failed, so the song will end early; this is a bug in lanradio, please report it with the lines above",
                        self.name_of(active.song(), member)
                    )
                }
                Ok(encoded) => {
                    if self.handle_encoded(active, encoded, member) {
                        continue;
                    }
                    return false;
                }
            };
            self.handle_encoded(
                active,
                Encoded::Problem {
                    text: failure,
                    skipped: true,
                },
                member,
            );
            self.handle_encoded(active, Encoded::TrackEnd, member);
            return false;
        }
        true
    }

    /// Handles one message of an encoder. Returns whether the encoder is still wanted.
    fn handle_encoded(
        &mut self,
        active: &mut ActiveEncoder,
        encoded: Encoded,
        member: &mut Member,
    ) -> bool {
        let has_gone_away = || {
            active
                .current
                .is_some_and(|(song, _)| member.has_file(song) && member.item(song).is_none())
        };
        let encoded = match encoded {
            Encoded::Problem {
                text,
                skipped: false,
            } if has_gone_away() => Encoded::Lost(text),
            encoded => encoded,
        };
        let engine = &mut member.engine;
        let library = &mut member.frames;
        match (encoded, active.encoding()) {
            (
                Encoded::Track {
                    id,
                    title,
                    artist,
                    album,
                    artwork,
                },
                _,
            ) => {
                let song = EntryId(id.0);
                if let Some(listing) = self
                    .listing
                    .as_mut()
                    .filter(|listing| listing.pipe == Some(song))
                {
                    listing.pipe = None;
                    listing.add(song, None, Label::new(&title, &artist), false, member);
                }
                let Some(encoding) =
                    member.begin_encoding(song, std::mem::take(&mut active.first_frame))
                else {
                    return false;
                };
                self.uploads.handle_begun(song);
                active.previous = active.encoding();
                active.current = Some((song, encoding));
                active.next = None;
                let artwork = artwork.and_then(|artwork| member.frames.keep_picture(&artwork));
                member
                    .engine
                    .handle_encoder(encoding, EncoderEvent::Labelled(album, artwork));
                if active.is_endless {
                    let engine = &mut member.engine;
                    engine.handle_encoder(encoding, EncoderEvent::Endless);
                    self.proven_radios.extend(
                        engine
                            .node()
                            .song(song)
                            .filter(|song| song.is_pick())
                            .map(|song| song.id),
                    );
                }
                // The file was missing during the scan, so this is the first time that its tags are known.
                if self.untagged.remove(&song) {
                    member
                        .engine
                        .handle_encoder(encoding, EncoderEvent::Titled(title, artist));
                }
                self.titles
                    .extend(active.titles.drain(..).map(|title| Title {
                        track: encoding,
                        ..title
                    }));
            }
            (Encoded::Packet(packet), Some(encoding)) => {
                library.push_to(encoding, &packet);
                engine.handle_packets();
                self.radio_outage
                    .take_if(|outage| active.song() == Some(outage.radio));
            }
            (Encoded::Apart(_, joints), Some(encoding)) => {
                if let Some(previous) = active.previous {
                    library.keep_apart([previous, encoding], &joints);
                    engine.handle_encoder(encoding, EncoderEvent::Follows(previous));
                }
            }
            (Encoded::Lap([_, first], lap), Some(encoding)) => {
                library.keep_lap(encoding, &lap);
                engine.handle_encoder(
                    encoding,
                    EncoderEvent::Laps(first, lap.beginning.len() as u16),
                );
            }
            (Encoded::TrackEnd, Some(encoding)) => {
                if let Some((frames, hash)) = library.finish_track(encoding) {
                    engine.handle_encoder(
                        encoding,
                        EncoderEvent::Finished(Finished {
                            frames,
                            hash: hash.0,
                        }),
                    );
                }
            }
            (Encoded::Title(title), encoding) => {
                let titles = if encoding.is_some() {
                    &mut self.titles
                } else {
                    &mut active.titles
                };
                titles.dedup_by(|later, earlier| {
                    (later.track, &later.title) == (earlier.track, &earlier.title)
                });
                titles.truncate(MAX_TITLES);
                titles.push(Title {
                    track: encoding.unwrap_or(title.track),
                    frame: title.frame.saturating_sub(active.earlier_frames),
                    ..title
                });
            }
            (Encoded::Unopened(text), _) => self.handle_unopened(active, text, member),
            // The song must not be finished, or it would be stored and played cut short from now on.
            (Encoded::Lost(text), _) => {
                match active.current.filter(|_| active.next.is_none()) {
                    Some((song, encoding)) => {
                        engine.handle_encoder(encoding, EncoderEvent::Dropped);
                        self.mark_missing(song, &text, member);
                    }
                    None => self.handle_unopened(active, text, member),
                }
                return false;
            }
            // The scheduler starts another encoder, which looks for the file again.
            (Encoded::Declined, _) => return false,
            (Encoded::Interrupted, _) => {
                self.abandon(active, member);
                return false;
            }
            (Encoded::Problem { text, skipped }, _) => {
                self.handle_problem(active, text, skipped, member)
            }
            (Encoded::Endless, encoding) => {
                active.is_endless = true;
                if let Some(encoding) = encoding {
                    engine.handle_encoder(encoding, EncoderEvent::Endless);
                }
            }
            _ => {}
        }
        true
    }

    /// Handles a file that has failed before its first packet.
    fn handle_unopened(&mut self, active: &mut ActiveEncoder, text: String, member: &mut Member) {
        let has_file =
            |song: &mut EntryId| member.has_file(*song) && self.uploads.name_of(*song).is_none();
        match active.next.take_if(has_file) {
            Some(song) if member.falls_back_to_cache(song) => {}
            Some(song) => {
                self.mark_missing(song, &text, member);
                self.pending.handle_failure(song, &text);
            }
            None => self.handle_problem(active, text, true, member),
        }
    }

    /// Marks a song as missing until its file returns. A file of the command is probed, and one of the library is reviewed.
    fn mark_missing(&mut self, song: EntryId, why: &str, member: &mut Member) {
        if member.falls_back_to_cache(song) {
            return;
        }
        if member.given_item(song).is_some() {
            self.missing.insert(song, why, member);
        } else {
            self.missing.mark(song, why, member);
            self.review.handle_missing();
        }
    }

    /// Reports a problem. If nothing of the song can be played, it is `skipped`, and leaves the queue.
    fn handle_problem(
        &mut self,
        active: &mut ActiveEncoder,
        mut text: String,
        skipped: bool,
        member: &mut Member,
    ) {
        if let Some(song) = active.song()
            && let Some(item) = member.files.get(&song)
        {
            self.radio_outage = Outage::of(song, item).or(self.radio_outage.take());
            // The encoder knows an upload only by its temporary file.
            text = text.replacen(&name(&item.path), &self.name_of(active.song(), member), 1);
        }
        if let Some(song) = active.next.take_if(|_| skipped) {
            let is_pick = member
                .engine
                .node()
                .song(song)
                .is_some_and(|song| song.is_pick());
            self.withdraw(song, member);
            self.pending.handle_failure(song, &text);
            if self.uploads.handle_failure(song, &text) {
                return;
            }
            // Only the command's own files affect its exit code.
            self.playable = self.playable.saturating_sub(usize::from(!is_pick));
            self.skipped += usize::from(!is_pick);
        } else if let Some((song, _)) = active.current {
            self.uploads.handle_damage(song, &text);
        }
        member.warn(text);
    }

    fn withdraw(&mut self, song: EntryId, member: &mut Member) {
        member.files.remove(&song);
        if self
            .listing
            .as_mut()
            .and_then(|listing| listing.pipe.take_if(|pipe| *pipe == song))
            .is_none()
        {
            member.engine.withdraw_song(song);
        }
    }

    /// Ends an encoding whose song was skipped or removed, that has fallen behind its radio, or whose computer has failed.
    fn abandon(&mut self, active: &ActiveEncoder, member: &mut Member) {
        let Some((song, encoding)) = active.current else {
            return;
        };
        self.titles.retain(|title| title.track != encoding);
        if member.has_file(song) {
            // Its last frames have yet to be sent, so the packets are kept until the timeline no longer needs them.
            member
                .engine
                .handle_encoder(encoding, EncoderEvent::Dropped);
        } else if let Some((frames, hash)) = member.frames.finish_track(encoding) {
            // A pipe cannot be read again, so what has come through it is kept.
            member.engine.handle_encoder(
                encoding,
                EncoderEvent::Finished(Finished {
                    frames,
                    hash: hash.0,
                }),
            );
        }
    }

    /// The name of a song in messages.
    fn name_of(&self, song: Option<EntryId>, member: &Member) -> String {
        let uploaded = song
            .and_then(|song| self.uploads.name_of(song))
            .map(str::to_owned);
        let file = || {
            song.and_then(|song| member.item(song))
                .map(|item| name(&item.path))
        };
        uploaded.or_else(file).unwrap_or_else(|| "stdin".into())
    }
}

/// Whether an encoder has only just begun the song on air, as it has after a seek.
fn is_starting_on_air(active: &ActiveEncoder, member: &Member) -> bool {
    let on_air = member
        .engine
        .node()
        .current_song()
        .and_then(|(on_air, _)| on_air.song());
    let encoding = active.encoding().filter(|_| active.next.is_none());
    let encoded = encoding.map_or(0, |encoding| {
        member
            .frames
            .end(encoding)
            .saturating_sub(member.frames.first_frame(encoding))
    });
    on_air.is_some() && active.song() == on_air && encoded < SEEK_RESERVE_FRAMES
}
