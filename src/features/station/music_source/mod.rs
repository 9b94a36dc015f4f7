//! The songs that a node brings to the station: the files of its command, uploads, and picks from the library.
//!
//! All songs are queued at once but encoded one by one, shortly before they play, so a playlist can be of any length.
//!
//! * `listing`: queues the command's files
//! * `uploads`: queues songs that arrive by HTTP
//! * `folders`: keeps a loop in step with its folders
//! * `requests`: accepts users' requests to add `choices` of songs or `streams`, or to undo an edit; `wishes`: the rules for guests
//! * `opening`: opens a request's address before the queue changes
//! * `batches`: adds the songs of those requests to the queue; `pending`: answers the requests once it has all of them
//! * `review`: adopts picks whose owner has gone, and keeps songs as the library has them
//! * `scheduling`: decides which song is encoded next, and how fast
//! * `encoded`: stores the encoders' packets in the library
//! * `radio`: connects radios only around their turn
//! * `missing`: watches files that have gone away until they return

mod batches;
mod choices;
mod encoded;
mod folders;
mod listing;
mod missing;
mod opening;
mod pace;
mod pending;
mod radio;
mod requests;
mod review;
mod scheduling;
mod streams;
mod uploads;
pub(crate) mod wishes;

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use crate::base::error::AppError;
use crate::features::station::member::Member;
use crate::sources::encoder::{Encoding, Title};
use crate::sources::radio::Reach;
use crate::sources::song_list::Songs;
use crate::sources::workers::Workers;
use batches::Batches;
pub(crate) use folders::MAX_FALLBACK;
use lanradio_core::site::Saved;
use lanradio_core::station::queue::EntryId;
use lanradio_wire::time::Instant;
use lanradio_wire::{FRAME, PlanDigest};
use listing::Listing;
use missing::MissingFiles;
use pace::BackgroundPace;
use pending::Pending;
use requests::Requests;
pub(crate) use requests::Terms;
use review::Review;
use scheduling::ActiveEncoder;
use uploads::Uploads;

/// How often an idle source checks whether there is something to encode.
const IDLE_POLL: Duration = Duration::from_secs(1);
/// How often the encoders are checked while the rooms wait for one of their songs. Their threads do not wake the runtime.
const AWAITED_POLL: Duration = Duration::from_millis(4);
/// How long they are checked that often. After that, a few milliseconds make no difference.
const AWAITED_POLL_FOR: Duration = Duration::from_secs(2);

/// The state machine that queues and encodes this node's songs.
pub(crate) struct MusicSource {
    pub(crate) workers: Rc<dyn Workers>,
    pub(crate) encoding: Encoding,
    /// `None` if the command has no files.
    listing: Option<Listing>,
    uploads: Uploads,
    requests: Requests,
    pending: Pending,
    batches: Batches,
    review: Review,
    missing: MissingFiles,
    /// The songs whose files were missing during the scan, so that their tags are unknown.
    untagged: BTreeSet<EntryId>,
    /// The picked radios that have played before, and are therefore retried without limit.
    proven_radios: BTreeSet<EntryId>,
    radio_outage: Option<radio::Outage>,
    encoders: Vec<ActiveEncoder>,
    /// Titles of radio streams that are not on air yet.
    titles: Vec<Title>,
    pace: BackgroundPace,
    /// True if everything is encoded at full speed, because the node is waiting for others to copy it.
    is_urgent: bool,
    /// Since when the rooms have been waiting for a song of this node.
    awaited_since: Option<Instant>,
    /// The plan at the latest [`MusicSource::feed`].
    fed_plan: PlanDigest,
    /// Somebody has stopped the command or the station.
    is_stopped: bool,
    /// The node is leaving its station.
    is_leaving: bool,
    /// Something is still to be queued or encoded.
    is_open: bool,
    /// How many of the command's files are playable, as far as is known.
    playable: usize,
    /// How many of the command's files cannot be played.
    skipped: usize,
}

impl MusicSource {
    /// A source that has no songs until some are uploaded or picked.
    pub(crate) fn new(encoding: Encoding, workers: Rc<dyn Workers>) -> MusicSource {
        MusicSource {
            workers,
            encoding,
            listing: None,
            uploads: Uploads::default(),
            requests: Requests::default(),
            pending: Pending::default(),
            batches: Batches::default(),
            review: Review::default(),
            missing: MissingFiles::default(),
            untagged: BTreeSet::new(),
            proven_radios: BTreeSet::new(),
            radio_outage: None,
            encoders: Vec::new(),
            titles: Vec::new(),
            pace: BackgroundPace::default(),
            is_urgent: false,
            awaited_since: None,
            fed_plan: PlanDigest::default(),
            is_stopped: false,
            is_leaving: false,
            is_open: false,
            playable: 0,
            skipped: 0,
        }
    }

    /// Starts to scan the command's files. They are queued after [`MusicSource::set_place`].
    ///
    /// # Errors
    /// If the scan's thread cannot be started.
    pub(crate) fn list(&mut self, songs: Songs) -> Result<(), AppError> {
        self.is_urgent = songs.is_new;
        self.is_open = true;
        self.listing = Some(Listing::start(songs, &*self.workers)?);
        Ok(())
    }

    /// Queues what has been scanned, stores what has been encoded, and starts the next encoding.
    ///
    /// # Errors
    /// If a worker thread cannot be started.
    pub(crate) fn feed(&mut self, member: &mut Member, now: Instant) -> Result<(), AppError> {
        self.fed_plan = member.engine.node().plan().digest();
        let has_list = self.listing.is_some();
        self.review.advance(member, has_list, self.encoding, now);
        radio::Outage::follow_wait(&mut self.radio_outage, member, now);
        self.proven_radios
            .extend(self.review.adopted_radios.drain(..));
        for radio in self.review.corrected_radios.drain(..) {
            // An encoder that has had no sound yet would go on trying the old address.
            self.encoders.retain(|active| active.next != Some(radio));
        }
        self.follow_awaited(member, now);
        if self.is_idle(member) {
            return Ok(());
        }
        member.engine.keep_upcoming(self.is_urgent);
        self.skipped += self.missing.probe(member, &*self.workers, now)?;
        self.queue_files(member)?;
        self.play_first_file(member, now);
        self.follow_folders(member);
        self.accept_requests(member, now);
        self.batches.advance(member, self.encoding);
        self.pending.advance(member, &self.batches, now);
        self.follow_awaited(member, now);
        self.uploads.advance(member, now);
        member.drop_truncated();
        member.give_up_unsuitable();
        self.take_encoded(member, now);
        self.retitle(member);
        self.schedule(member)?;
        // The station waits for the rest of the list, and briefly for files that may return. A loop does not wait: it never ends, so
        // waiting would only silence it.
        let awaits_share = self.listing.as_ref().is_some_and(Listing::is_waiting);
        let waits = (awaits_share
            || self.missing.may_return() && !self.is_stopped
            || self.pending.may_fail() && !self.is_leaving)
            && !member.engine.node().plan().queue().is_looped();
        let is_listing = self.listing.as_ref().is_some_and(Listing::is_scanning) && !awaits_share
            || self.batches.has_more()
            || waits;
        member.engine.set_listing(is_listing);
        self.is_open = is_listing
            || self.is_scanning()
            || self.is_picking()
            || !self.encoders.is_empty()
            || member.engine.node().has_to_encode();
        Ok(())
    }

    /// Whether [`MusicSource::feed`] is due at once, because the plan has changed and the rooms wait for a song of this node.
    pub(crate) fn is_feed_urgent(&self, member: &Member) -> bool {
        self.fed_plan != member.engine.node().plan().digest() && self.is_awaited(member)
    }

    /// Prepares the node to leave. A pipe or a radio stream may never end, so it is cut off here. All other songs are encoded at once.
    pub(crate) fn handle_leave(&mut self, member: &mut Member) {
        self.is_stopped = true;
        self.is_urgent = true;
        self.is_leaving = true;
        self.end_stream(member);
    }

    /// Stops listing songs, because a user has stopped the station.
    pub(crate) fn handle_stop(&mut self) {
        self.is_stopped = true;
        if let Some(listing) = &mut self.listing {
            listing.end();
        }
    }

    /// Sets the saved radios, so that this node can adopt them and follow their addresses.
    pub(crate) fn set_radios(&mut self, saved: &Saved, reach: Reach) {
        self.review.set_radios(saved, reach);
    }

    /// When to call [`MusicSource::feed`] again.
    pub(crate) fn poll_timeout(&self, now: Instant) -> Option<Instant> {
        let is_busy = self.is_scanning()
            || self.is_picking()
            || self.review.is_running()
            || self.encoders.iter().any(|active| !active.is_read);
        let is_recent = |since| now.since(since) < AWAITED_POLL_FOR;
        let poll = if self.awaited_since.is_some_and(is_recent) {
            Some(now + AWAITED_POLL)
        } else if is_busy {
            Some(now + FRAME)
        } else {
            self.is_open.then_some(now + IDLE_POLL)
        };
        poll.into_iter().chain(self.review.poll_timeout()).min()
    }

    /// Whether something is still to be queued or encoded.
    pub(crate) fn is_open(&self) -> bool {
        self.is_open
    }

    /// Whether somebody has stopped the command or the station.
    pub(crate) fn is_stopped(&self) -> bool {
        self.is_stopped
    }

    /// How many of the command's files are playable, as far as is known.
    pub(crate) fn playable(&self) -> usize {
        self.playable
    }

    /// Whether some of this node's files have gone away.
    pub(crate) fn has_missing_files(&self) -> bool {
        self.missing.len() > 0
    }

    /// The name of a radio that does not answer, or that has just been given up.
    pub(crate) fn unreachable_radio(&mut self, now: Instant) -> Option<&str> {
        let outage = self.radio_outage.as_mut()?;
        let mut songs = self.encoders.iter().filter_map(ActiveEncoder::song);
        let is_retried = songs.any(|song| song == outage.radio);
        outage.poll_name(is_retried, now)
    }

    /// Fails if a file was not played. If the command was stopped and anything was playable, it succeeds: otherwise a service manager would
    /// restart a command that was meant to end.
    pub(crate) fn outcome(&self) -> Result<(), AppError> {
        let missing = self.missing.len();
        let text = match (self.skipped + missing, self.playable) {
            (0, _) => return Ok(()),
            (_, 0) => "nothing to play".into(),
            _ if self.is_stopped => return Ok(()),
            (1, _) => "1 file was skipped, see above".into(),
            (n, _) => format!("{n} files were skipped, see above"),
        };
        Err(AppError::Files(text))
    }

    fn follow_awaited(&mut self, member: &Member, now: Instant) {
        let since = self.awaited_since.unwrap_or(now);
        self.awaited_since = self.is_awaited(member).then_some(since);
    }

    /// Whether a song of this node is to play as soon as its first second is encoded.
    fn is_awaited(&self, member: &Member) -> bool {
        let node = member.engine.node();
        let mut awaited = node.plan().awaited_songs().filter_map(|id| node.song(id));
        self.pending.may_fail() || awaited.any(|song| song.owner == node.config().node)
    }

    /// Whether this is a listener that has no song of its own.
    fn is_idle(&self, member: &Member) -> bool {
        let node = member.engine.node();
        let mut owners = node.plan().queue().pick_owners();
        !self.is_open
            && self.awaited_since.is_none()
            && self.listing.is_none()
            && self.uploads.is_empty()
            && member.encodings.is_empty()
            && !owners.any(|owner| owner == node.config().node)
            && !(node.plan().queue().awaited_owners()).any(|owner| owner == node.config().node)
    }

    fn is_picking(&self) -> bool {
        !self.requests.is_empty() || !self.pending.is_empty() || !self.batches.is_empty()
    }

    fn is_scanning(&self) -> bool {
        self.listing.as_ref().is_some_and(Listing::is_scanning) || self.uploads.is_scanning()
    }
}
