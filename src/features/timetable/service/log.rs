//! The requests for the log of the bells. They wait until this node has read its own record.

use std::sync::Arc;
use std::time::Duration;

use super::bells::Bells;
use super::context::{Context, Output, Outputs};
use super::gathering::Gathering;
use crate::api::error::RequestError;
use crate::api::request::Reply;
use crate::features::timetable::report;
use crate::features::timetable::request::OwnLog;
use lanradio_timetable::Timetable;
use lanradio_timetable::bells::MAX_ENTRIES;
use lanradio_timetable::clock::SiteTime;
use lanradio_wire::time::Instant;

/// How long a request waits for this node's disk.
const DISK_TIMEOUT: Duration = Duration::from_millis(500);
const MAX_WAITING: usize = 32;
/// The most logs that are gathered concurrently.
const MAX_GATHERING: usize = 4;

/// The pending requests for the log.
#[derive(Default)]
pub(super) struct Log {
    waiting: Vec<Waiting>,
    /// Counts the gatherings, each of which holds a clone.
    gathering: Arc<()>,
}

struct Waiting {
    reply: LogReply,
    limit: usize,
    deadline: Instant,
}

/// The client of a request for the log.
pub(super) enum LogReply {
    /// It wants the log of the whole site.
    Site(Reply<report::Log>),
    /// It wants that of this room.
    Own(Reply<OwnLog>),
}

impl Log {
    /// Responds, now or later, with the latest `limit` bells.
    pub(super) fn handle_request(
        &mut self,
        limit: usize,
        reply: LogReply,
        bells: &mut Bells,
        now: Instant,
    ) {
        if self.waiting.len() == MAX_WAITING {
            return match reply {
                LogReply::Site(reply) => reply.refuse(RequestError::TooManyRequests),
                LogReply::Own(reply) => reply.refuse(RequestError::TooManyRequests),
            };
        }
        bells.open_log();
        self.waiting.push(Waiting {
            reply,
            limit: limit.min(MAX_ENTRIES),
            deadline: now + DISK_TIMEOUT,
        });
    }

    pub(super) fn handle_timeout(
        &mut self,
        table: &Arc<Timetable>,
        time: Option<SiteTime>,
        bells: &mut Bells,
        cx: &Context<'_>,
        outputs: &mut Outputs,
    ) {
        if self.waiting.is_empty() {
            return;
        }
        let is_read = cx.speaker.is_none() || bells.open_log();
        let now = cx.now();
        for one in self
            .waiting
            .extract_if(.., |one| is_read || now >= one.deadline)
        {
            let own = bells.log(one.limit);
            match one.reply {
                LogReply::Own(reply) => reply.send(Ok(own)),
                LogReply::Site(reply) if Arc::strong_count(&self.gathering) > MAX_GATHERING => {
                    reply.refuse(RequestError::TooManyRequests);
                }
                LogReply::Site(reply) => outputs.push_back(Output::Gather(Box::new(Gathering {
                    table: Arc::clone(table),
                    view: cx.site.view(),
                    time: time.filter(SiteTime::is_trusted).map(|time| time.at(now)),
                    own,
                    limit: one.limit,
                    reply,
                    _token: Arc::clone(&self.gathering),
                }))),
            }
        }
    }
}
