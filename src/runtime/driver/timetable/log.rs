//! The requests for the log of the bells. They wait until this node has read its own record.

mod gathering;

use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;

use super::super::Driver;
use crate::api::error::RequestError;
use crate::api::request::{Call, Reply};
use crate::timetable::request::{GetLog, GetOwnLog, OwnLog};
use gathering::Gathering;
use lanradio_sys::thread;
use lanradio_timetable::bells::MAX_ENTRIES;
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
    /// Counts the gathering threads, each of which holds a clone.
    gathering: Arc<()>,
}

struct Waiting {
    reply: LogReply,
    limit: usize,
    deadline: Instant,
}

enum LogReply {
    Site(Reply<Value>),
    Own(Reply<OwnLog>),
}

impl Driver<'_> {
    pub(super) fn run_log(&mut self) {
        if self.timetable.log.waiting.is_empty() {
            return;
        }
        let is_read = self.speaker.is_none() || self.timetable.bells.machine.get_mut().open_log();
        let now = self.now();
        let is_due = |one: &mut Waiting| is_read || now >= one.deadline;
        let due: Vec<_> = self.timetable.log.waiting.extract_if(.., is_due).collect();
        for one in due {
            let entries = self.timetable.bells.machine.get_mut().log(one.limit);
            match one.reply {
                LogReply::Site(reply) => self.start_gathering(OwnLog { entries }, one.limit, reply),
                LogReply::Own(reply) => reply.send(Ok(OwnLog { entries })),
            }
        }
    }

    /// Responds, now or later, with the log of the whole site.
    pub(super) fn gather_log(&mut self, call: Call<GetLog>) {
        self.queue_for_log(call.request.limit, LogReply::Site(call.reply));
    }

    /// Responds, now or later, with this room's log.
    pub(super) fn serve_log(&mut self, call: Call<GetOwnLog>) {
        self.queue_for_log(call.request.limit, LogReply::Own(call.reply));
    }

    fn queue_for_log(&mut self, limit: usize, reply: LogReply) {
        if self.timetable.log.waiting.len() == MAX_WAITING {
            return match reply {
                LogReply::Site(reply) => reply.refuse(RequestError::TooManyRequests),
                LogReply::Own(reply) => reply.refuse(RequestError::TooManyRequests),
            };
        }
        self.timetable.bells.machine.get_mut().open_log();
        let deadline = self.now() + DISK_TIMEOUT;
        self.timetable.log.waiting.push(Waiting {
            reply,
            limit: limit.min(MAX_ENTRIES),
            deadline,
        });
    }

    fn start_gathering(&mut self, own: OwnLog, limit: usize, reply: Reply<Value>) {
        if Arc::strong_count(&self.timetable.log.gathering) > MAX_GATHERING {
            return reply.refuse(RequestError::TooManyRequests);
        }
        let time = self.site_time().filter(|time| time.is_trusted());
        let gathering = Gathering {
            table: Arc::clone(&self.timetable.table),
            view: self.site.view(),
            time: time.map(|time| time.at(self.now())),
            own,
            limit,
            home: self.session.home(),
            passphrase: self.session.target.passphrase.clone(),
        };
        let token = Arc::clone(&self.timetable.log.gathering);
        // If the thread cannot be spawned, the request is dropped, and its client is told to try again.
        drop(thread::spawn("bell log", move || {
            reply.send(Ok(gathering.run()));
            drop(token);
        }));
    }
}
