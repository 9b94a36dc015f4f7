//! The request for a plan, and its response: the timeline, and the part of the queue that the node lacks.

use minicbor::{Decode, Encode};

use crate::station::plan::{Jump, Name};
use crate::station::plan_error::{MAX_PLAN_BYTES, PlanError};
use crate::station::queue::{Item, MAX_FRAMES, Op, Stamp, State};
use crate::station::timeline::Timeline;
use lanradio_wire::{PlanDigest, cbor};

/// A request for a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PlanRequest {
    /// The plan that the leader has named.
    pub digest: PlanDigest,
    /// What the node needs of the queue.
    pub want: Want,
}

/// What a node needs of the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Want {
    /// Only its [`State`], for a node that keeps no copy.
    State,
    /// The operations after this state, or else a snapshot.
    Since(Stamp),
    /// The items of the snapshot with this stamp, from this one on.
    Page(Stamp, usize),
}

impl PlanRequest {
    /// The path and query to request.
    pub fn target(&self) -> String {
        let path = format!("/plan/{:06x}", self.digest.0);
        match self.want {
            Want::State => format!("{path}?queue=0"),
            Want::Since(Stamp { author, number }) => format!("{path}?queue={author}.{number}"),
            Want::Page(Stamp { author, number }, first) => {
                format!("{path}?queue={author}.{number}.{first}")
            }
        }
    }

    /// The request with this digest and this value of the `queue` parameter, or `None` if the value is malformed.
    pub fn parse(digest: PlanDigest, queue: &str) -> Option<PlanRequest> {
        let numbers = queue.split('.').take(4);
        let numbers: Vec<u64> = numbers
            .map(|number| number.parse().ok())
            .collect::<Option<_>>()?;
        let want = match numbers[..] {
            [0] => Want::State,
            [author, number] => Want::Since(Stamp { author, number }),
            [author, number, first] => Want::Page(Stamp { author, number }, first.try_into().ok()?),
            _ => return None,
        };
        Some(PlanRequest { digest, want })
    }
}

/// The content of a response.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub(super) struct Update {
    /// The timeline and its name. A page has none if the responding node has moved on to another plan.
    #[n(0)]
    pub(super) timeline: Option<(Name, Timeline)>,
    /// The state of the responding node's queue.
    #[n(1)]
    pub(super) stamp: Stamp,
    #[n(2)]
    pub(super) queue: CatchUp,
    #[n(3)]
    pub(super) jump: Option<Jump>,
}

#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(flat)]
pub(super) enum CatchUp {
    /// The operations after this state, each with its author. More may follow.
    #[n(0)]
    Ops(#[n(0)] Stamp, #[n(1)] Vec<(u64, Op)>),
    #[n(1)]
    Page(#[n(0)] Box<Page>),
    #[n(2)]
    State(#[n(0)] Box<State>),
}

/// A part of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub(super) struct Page {
    #[n(0)]
    pub(super) stamp: Stamp,
    /// The queue's state, which only the first page carries.
    #[n(1)]
    pub(super) state: Option<State>,
    #[n(2)]
    pub(super) first: usize,
    #[n(3)]
    pub(super) total: usize,
    #[n(4)]
    pub(super) items: Vec<Item>,
}

impl Update {
    pub(super) fn to_bytes(&self) -> Vec<u8> {
        cbor::encode(self, Vec::new())
    }
}

/// A parsed response.
#[derive(Debug)]
pub struct Response(pub(super) Box<Update>);

impl Response {
    /// Parses the response to a request for the plan `digest`.
    ///
    /// # Errors
    /// If the bytes are too long, malformed or out of range, or have another digest.
    pub fn from_bytes(bytes: &[u8], digest: PlanDigest) -> Result<Response, PlanError> {
        if bytes.len() > MAX_PLAN_BYTES {
            return Err(PlanError::TooLong(bytes.len()));
        }
        let mut update: Update = cbor::decode(bytes).ok_or(PlanError::Malformed(bytes.len()))?;
        update.jump = update.jump.filter(|jump| jump.frame <= MAX_FRAMES);
        if let Some((name, timeline)) = &mut update.timeline {
            timeline.check().map_err(PlanError::Range)?;
            if name.digest != digest {
                return Err(PlanError::Digest {
                    asked: digest.0,
                    got: name.digest.0,
                });
            }
            if name.version.max(update.stamp.number) >= 1 << 60 {
                return Err(PlanError::Range("version"));
            }
        }
        Ok(Response(Box::new(update)))
    }

    /// The version and digest of the plan, if the response has a timeline.
    pub fn name(&self) -> Option<(u64, PlanDigest)> {
        let (name, _) = self.0.timeline.as_ref()?;
        Some((name.version, name.digest))
    }
}
