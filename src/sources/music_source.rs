//! The songs that a node brings to the station: the files of its command, uploads, and picks from the library.
//!
//! All songs are queued at once but encoded one by one, shortly before they play, so a playlist can be of any length.
//!
//! * `listing`: the command's files go into the queue
//! * `uploads`: so do songs that arrive by HTTP
//! * `folders`: a loop follows the changes in its folders
//! * `requests`: users pick songs and `streams`, or `undo` an edit; `batches`: these go into the queue
//! * `replacing`: or they take the place of all that it has
//! * `review`: picks change their owner, go missing and return
//! * `scheduling`: which song is encoded next, and how fast
//! * `encoded`: the encoders' packets go into the library
//! * `radio`: radios are connected only around their turn
//! * `missing`: files that have gone away are watched until they return

mod batches;
mod encoded;
mod folders;
mod listing;
mod missing;
mod pace;
mod radio;
mod replacing;
mod requests;
mod review;
mod scheduling;
mod streams;
mod undo;
mod uploads;

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use super::encoder::{Encoding, Title};
use super::radio::Reach;
use super::song_list::Songs;
use super::workers::Workers;
use crate::error::AppError;
use crate::node::member::Member;
use batches::Batches;
pub(crate) use folders::MAX_FALLBACK;
use lanradio_core::site::Saved;
use lanradio_core::station::queue::EntryId;
use lanradio_wire::FRAME;
use lanradio_wire::time::Instant;
use listing::Listing;
use missing::MissingFiles;
use pace::EasyPace;
pub(crate) use replacing::has_replaced;
use requests::Requests;
pub(crate) use requests::Terms;
use review::Review;
use scheduling::Working;
use uploads::Uploads;

/// How often an idle source checks whether there is something to encode.
const IDLE_POLL: Duration = Duration::from_secs(1);

/// The state machine that queues and encodes this node's songs.
pub(crate) struct MusicSource {
    pub(crate) workers: Rc<dyn Workers>,
    pub(crate) encoding: Encoding,
    /// `None` if the command has no files.
    listing: Option<Listing>,
    uploads: Uploads,
    requests: Requests,
    batches: Batches,
    review: Review,
    missing: MissingFiles,
    /// The songs whose files were missing during the scan, so that their tags are unknown.
    untagged: BTreeSet<EntryId>,
    /// The picked radios that have played before, and are therefore tried for as long as it takes.
    proven_radios: BTreeSet<EntryId>,
    encoders: Vec<Working>,
    /// Titles of radio streams that are not on air yet.
    titles: Vec<Title>,
    pace: EasyPace,
    /// Everything is encoded at once, because the node waits for others to copy it.
    is_urgent: bool,
    /// Somebody has stopped the command or the station.
    is_stopped: bool,
    /// The node is leaving its station.
    is_leaving: bool,
    /// Something is still to be queued or encoded.
    is_open: bool,
    /// How many of the command's files are playable, as far as is known.
    playable: usize,
    /// How many are not.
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
            batches: Batches::default(),
            review: Review::default(),
            missing: MissingFiles::default(),
            untagged: BTreeSet::new(),
            proven_radios: BTreeSet::new(),
            encoders: Vec::new(),
            titles: Vec::new(),
            pace: EasyPace::default(),
            is_urgent: false,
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
    /// If the system has no thread for the scan.
    pub(crate) fn list(&mut self, songs: Songs) -> Result<(), AppError> {
        (self.is_urgent, self.is_open) = (songs.is_new, true);
        self.listing = Some(Listing::start(songs, &*self.workers)?);
        Ok(())
    }

    /// Queues what has been scanned, stores what has been encoded, and starts the next encoding.
    ///
    /// # Errors
    /// If a thread is needed and the system has none.
    pub(crate) fn feed(&mut self, member: &mut Member, now: Instant) -> Result<(), AppError> {
        self.review.advance(member, now);
        self.proven_radios
            .extend(self.review.adopted_radios.drain(..));
        if self.is_idle(member) {
            return Ok(());
        }
        self.skipped += self.missing.probe(member, &*self.workers, now)?;
        self.queue_files(member)?;
        self.follow_folders(member);
        self.batches.advance(member, self.encoding);
        self.requests.advance(member, &mut self.batches, now);
        self.uploads.advance(member, now);
        member.drop_truncated();
        self.take_encoded(member, now);
        self.retitle(member);
        self.schedule(member)?;
        // The station waits for the rest of the list, and briefly for files that may return. A loop never ends, and would fall silent.
        let waits = (self.missing.may_return() && !self.is_stopped
            || self.requests.may_fail() && !self.is_leaving)
            && !member.engine.node.plan().queue().is_looped();
        let is_listing = self.listing.as_ref().is_some_and(Listing::is_scanning)
            || self.batches.has_more()
            || waits;
        member.engine.node.set_listing(is_listing);
        self.is_open = is_listing
            || self.is_scanning()
            || self.is_picking()
            || !self.encoders.is_empty()
            || member.engine.node.has_to_encode();
        Ok(())
    }

    /// The user wants to leave. A pipe or a radio stream may never end, so it ends here, and all other songs are encoded at once.
    pub(crate) fn handle_leave(&mut self, member: &mut Member) {
        (self.is_stopped, self.is_urgent, self.is_leaving) = (true, true, true);
        self.end_stream(member);
    }

    /// Somebody has stopped the station.
    pub(crate) fn handle_stop(&mut self) {
        self.is_stopped = true;
        self.listing.iter_mut().for_each(Listing::end);
    }

    /// Says which radios are saved, so that they can be adopted.
    pub(crate) fn set_radios(&mut self, saved: &Saved, reach: Reach) {
        self.review.set_radios(saved, reach);
    }

    /// When to call [`MusicSource::feed`] again.
    pub(crate) fn poll_timeout(&self, now: Instant) -> Option<Instant> {
        let is_busy = self.is_scanning()
            || self.is_picking()
            || self.review.is_running()
            || self.encoders.iter().any(|working| !working.is_read);
        let poll = match is_busy {
            true => Some(now + FRAME),
            false => self.is_open.then_some(now + IDLE_POLL),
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

    /// A file that was not played is a failure, unless the command was stopped: a service manager would restart what was meant to end.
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

    /// Whether this is a listener that has no song of its own.
    fn is_idle(&self, member: &Member) -> bool {
        let node = &member.engine.node;
        let mut owners = node.plan().queue().pick_owners();
        !self.is_open
            && self.listing.is_none()
            && self.uploads.is_empty()
            && member.encodings.is_empty()
            && !owners.any(|owner| owner == node.config().node)
            && !(node.plan().queue().awaited_owners()).any(|owner| owner == node.config().node)
    }

    fn is_picking(&self) -> bool {
        !self.requests.is_empty() || !self.batches.is_empty()
    }

    fn is_scanning(&self) -> bool {
        self.listing.as_ref().is_some_and(Listing::is_scanning) || self.uploads.is_scanning()
    }
}
