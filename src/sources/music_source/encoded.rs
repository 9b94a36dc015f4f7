//! Handling of the encoders' output: packets go into the library, and progress goes to the node.

use crossbeam_channel::TryRecvError;

use super::MusicSource;
use super::scheduling::{FULL_SPEED, Working};
use crate::node::member::Member;
use crate::sources::encoder::{Encoded, Title, name};
use lanradio_core::station::queue::{EntryId, Finished, Label};
use lanradio_core::station::supplier::EncoderEvent;
use lanradio_wire::time::Instant;

/// The most titles that wait: more than there are songs in what is encoded ahead.
const MAX_TITLES: usize = 256;

impl MusicSource {
    /// Takes as much from each encoder as is needed now.
    pub(super) fn take_encoded(&mut self, member: &mut Member, now: Instant) {
        let easy = self.pace.frames(now).min(FULL_SPEED);
        let has_room = member.has_room();
        if !has_room && self.is_urgent && !self.is_scanning() {
            // The node is leaving, and must not wait for songs that it cannot hold.
            member.engine.node.stop_encoding();
        }
        for mut working in std::mem::take(&mut self.encoders) {
            let radio = working.current.filter(|_| working.is_endless);
            let node = &member.engine.node;
            let is_stale =
                radio.is_some_and(|(radio, _)| working.freshness.is_stale(radio, node, now));
            let continues = match self.pace_of(&working, easy, member).filter(|_| !is_stale) {
                None => {
                    self.abandon(&working, member);
                    false
                }
                Some(most) => {
                    working.is_read || !has_room || self.take_from(&mut working, most, member)
                }
            };
            if continues {
                self.encoders.push(working);
            }
        }
    }

    /// Ends standard input or a radio stream with what has come so far.
    pub(super) fn end_stream(&mut self, member: &mut Member) {
        let is_pipe = |working: &Working| {
            !working.is_read && working.song().is_some_and(|song| !member.has_file(song))
        };
        let Some(at) = self
            .encoders
            .iter()
            .position(|working| working.is_endless || is_pipe(working))
        else {
            return;
        };
        // Its thread ends with the pipe, or with this process.
        let mut working = self.encoders.remove(at);
        let song = working
            .song()
            .and_then(|song| member.engine.node.song(song));
        if song.is_some_and(|song| song.is_pick()) {
            // Another node will adopt the radio, so it must not end.
            return self.abandon(&working, member);
        }
        self.take_from(&mut working, FULL_SPEED, member);
        self.handle_encoded(&mut working, Encoded::TrackEnd, member);
        if let Some(song) = working.next {
            self.withdraw(song, member);
        }
    }

    /// Gives each radio stream the title whose frames are going on air. A title arrives with its audio, seconds before that is played.
    pub(super) fn retitle(&mut self, member: &mut Member) {
        let node = &mut member.engine.node;
        self.titles.retain(
            |Title {
                 track,
                 frame,
                 title,
                 artist,
             }| {
                let song = node
                    .plan()
                    .queue()
                    .by_encoding(*track)
                    .map(|entry| entry.id);
                let played = node
                    .current_song()
                    .filter(|(on_air, _)| song.is_some() && on_air.song() == song);
                let is_due = played.map_or(0, |(_, frames)| frames) >= *frame;
                if is_due {
                    node.handle_encoder(
                        *track,
                        EncoderEvent::Titled(title.clone(), artist.clone()),
                    );
                }
                !is_due
            },
        );
    }

    /// Takes up to `most` messages. Returns whether the encoder continues.
    fn take_from(&mut self, working: &mut Working, most: u64, member: &mut Member) -> bool {
        for _ in 0..most {
            let failure = match working.encoder.encoded().try_recv() {
                Err(TryRecvError::Empty) => break,
                Ok(Encoded::Read) => {
                    working.is_read = true;
                    break;
                }
                Ok(Encoded::End) if working.next.is_none() => return false,
                Ok(Encoded::End) => format!("{}: contains no audio", self.name_of(working.next, member)),
                Ok(Encoded::Endless) if self.listing.as_ref().is_some_and(|listing| listing.is_new) => {
                    "cannot add a radio stream or a download of unknown length to the queue; play it with lanradio send".into()
                }
                Err(TryRecvError::Disconnected) => {
                    self.skipped += usize::from(working.next.is_none() && self.listing.is_some());
                    format!(
                        "{}: the encoder failed, so the song will end early; this is a bug in lanradio, please report it with the lines above",
                        self.name_of(working.song(), member)
                    )
                }
                Ok(encoded) => match self.handle_encoded(working, encoded, member) {
                    true => continue,
                    false => return false,
                },
            };
            self.handle_encoded(
                working,
                Encoded::Problem {
                    text: failure,
                    skipped: true,
                },
                member,
            );
            self.handle_encoded(working, Encoded::TrackEnd, member);
            return false;
        }
        true
    }

    /// Returns whether the encoder is still wanted.
    fn handle_encoded(
        &mut self,
        working: &mut Working,
        encoded: Encoded,
        member: &mut Member,
    ) -> bool {
        let has_gone_away = || {
            (working.current)
                .is_some_and(|(song, _)| member.has_file(song) && member.item(song).is_none())
        };
        let encoded = match encoded {
            Encoded::Problem {
                text,
                skipped: false,
            } if has_gone_away() => Encoded::Lost(text),
            encoded => encoded,
        };
        let (node, library) = (&mut member.engine.node, &mut member.library);
        match (encoded, working.encoding()) {
            (
                Encoded::Track {
                    id,
                    title,
                    artist,
                    album,
                    cover,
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
                let Some(encoding) = member.begin_encoding(song) else {
                    return false;
                };
                self.uploads.handle_begun(song);
                (working.previous, working.current, working.next) =
                    (working.encoding(), Some((song, encoding)), None);
                let cover = cover.and_then(|cover| member.library.keep_picture(&cover));
                member
                    .engine
                    .node
                    .handle_encoder(encoding, EncoderEvent::Labelled(album, cover));
                if working.is_endless {
                    let node = &mut member.engine.node;
                    node.handle_encoder(encoding, EncoderEvent::Endless);
                    self.proven_radios.extend(
                        node.song(song)
                            .filter(|song| song.is_pick())
                            .map(|song| song.id),
                    );
                }
                // The scan knows nothing of a file that was missing then.
                if self.untagged.remove(&song) {
                    member
                        .engine
                        .node
                        .handle_encoder(encoding, EncoderEvent::Titled(title, artist));
                }
                self.titles
                    .extend(working.titles.drain(..).map(|title| Title {
                        track: encoding,
                        ..title
                    }));
            }
            (Encoded::Packet(packet), Some(encoding)) => {
                library.push_to(encoding, &packet);
                node.handle_packets();
            }
            (Encoded::Apart(_, joints), Some(encoding)) => {
                if let Some(previous) = working.previous {
                    library.keep_apart([previous, encoding], &joints);
                    node.handle_encoder(encoding, EncoderEvent::Follows(previous));
                }
            }
            (Encoded::Lap([_, first], lap), Some(encoding)) => {
                library.keep_lap(encoding, &lap);
                node.handle_encoder(
                    encoding,
                    EncoderEvent::Laps(first, lap.beginning.len() as u16),
                );
            }
            (Encoded::TrackEnd, Some(encoding)) => {
                if let Some((frames, hash)) = library.finish_track(encoding) {
                    node.handle_encoder(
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
                    &mut working.titles
                };
                titles.dedup_by(|later, earlier| {
                    (later.track, &later.title) == (earlier.track, &earlier.title)
                });
                titles.truncate(MAX_TITLES);
                titles.push(Title {
                    track: encoding.unwrap_or(title.track),
                    ..title
                });
            }
            (Encoded::Unopened(text), _) | (Encoded::Lost(text), None) => {
                let has_file = |song: &mut EntryId| {
                    member.has_file(*song) && self.uploads.name_of(*song).is_none()
                };
                match working.next.take_if(has_file) {
                    Some(song) if member.given_item(song).is_none() => {
                        self.missing.mark(song, &text, member);
                        self.requests.handle_failure(song, &text);
                        self.review.handle_missing();
                    }
                    Some(song) => self.missing.insert(song, &text, member),
                    None => self.handle_problem(working, text, true, member),
                }
            }
            // The song must not be finished, or it would be stored and played cut short from now on.
            (Encoded::Lost(text), Some(_)) => {
                if let Some((song, _)) = working.current {
                    self.missing.mark(song, &text, member);
                    self.review.handle_missing();
                }
                return false;
            }
            (Encoded::Problem { text, skipped }, _) => {
                self.handle_problem(working, text, skipped, member)
            }
            (Encoded::Endless, encoding) => {
                working.is_endless = true;
                if let Some(encoding) = encoding {
                    node.handle_encoder(encoding, EncoderEvent::Endless);
                }
            }
            _ => {}
        }
        true
    }

    /// Reports a problem. If nothing of the song can be played, it is `skipped`, and leaves the queue.
    fn handle_problem(
        &mut self,
        working: &mut Working,
        mut text: String,
        skipped: bool,
        member: &mut Member,
    ) {
        if let Some(item) = working.song().and_then(|song| member.files.get(&song)) {
            // The encoder knows an upload only by its temporary file.
            text = text.replacen(&name(&item.path), &self.name_of(working.song(), member), 1);
        }
        if let Some(song) = working.next.take_if(|_| skipped) {
            let is_pick = member
                .engine
                .node
                .song(song)
                .is_some_and(|song| song.is_pick());
            self.withdraw(song, member);
            self.requests.handle_failure(song, &text);
            if self.uploads.handle_failure(song, &text) {
                return;
            }
            // The command's exit code is about its own files.
            self.playable = self.playable.saturating_sub(usize::from(!is_pick));
            self.skipped += usize::from(!is_pick);
        }
        member.warn(text);
    }

    fn withdraw(&mut self, song: EntryId, member: &mut Member) {
        member.files.remove(&song);
        if (self.listing.as_mut())
            .and_then(|listing| listing.pipe.take_if(|pipe| *pipe == song))
            .is_none()
        {
            member.engine.node.withdraw_song(song);
        }
    }

    /// Ends an encoding whose song was skipped or removed, or that has fallen behind its radio.
    fn abandon(&mut self, working: &Working, member: &mut Member) {
        let Some((song, encoding)) = working.current else {
            return;
        };
        self.titles.retain(|title| title.track != encoding);
        if member.has_file(song) {
            // Its last frames are still to be sent, so the packets stay until the timeline has no use for them.
            (member.engine.node).handle_encoder(encoding, EncoderEvent::Dropped);
        } else if let Some((frames, hash)) = member.library.finish_track(encoding) {
            // A pipe cannot be read again, so what has come through it is kept.
            (member.engine.node).handle_encoder(
                encoding,
                EncoderEvent::Finished(Finished {
                    frames,
                    hash: hash.0,
                }),
            );
        }
    }

    /// What messages call a song.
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
