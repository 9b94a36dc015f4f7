//! The threads that make this node's requests to other nodes: one for each purpose, started on first use.
//!
//! A forwarded request gets a further thread while the others are busy.

use std::collections::VecDeque;

use crossbeam_channel::Receiver;

use crate::network::http_client::{Fetched, Fetcher, Job, MAX_JOBS};
use crate::network::transport::Transport;
use crate::runtime::services::Purpose;

/// Music and sounds are each read no faster than this, which is a third of a 100 Mbit/s network.
const COPY_BYTES_PER_SECOND: u32 = 4 << 20;

/// The most threads, which includes those whose requests the forwarder has given up. Beyond this, forwarded requests take turns.
const MAX_THREADS: usize = 2 * MAX_JOBS;

/// The running fetchers.
#[derive(Default)]
pub(super) struct Fetchers {
    running: Vec<Running>,
    /// The results of the requests that could not be started.
    failed: VecDeque<(Purpose, Fetched)>,
}

struct Running {
    purpose: Purpose,
    fetcher: Fetcher,
    results: Receiver<Fetched>,
    /// The number of requests that have no result yet.
    jobs: usize,
}

impl Fetchers {
    /// Starts a request. The transport is woken when it has a result.
    pub(super) fn submit(&mut self, purpose: Purpose, job: Job, transport: &Transport) {
        let key = job.key;
        let submitted = match self.fetcher(purpose, transport) {
            Ok(one) => one
                .fetcher
                .submit(transport.home(), job)
                .inspect(|()| one.jobs += 1),
            Err(why) => Err(job.failed(why)),
        };
        if let Err(error) = submitted {
            self.failed
                .push_back((purpose, Fetched::failed(key, error)));
            transport.system.waiter.waker().wake();
        }
    }

    /// The next result.
    pub(super) fn poll(&mut self) -> Option<(Purpose, Fetched)> {
        if let Some(failed) = self.failed.pop_front() {
            return Some(failed);
        }
        let mut running = self.running.iter().enumerate();
        let (index, fetched) =
            running.find_map(|(index, one)| Some((index, one.results.try_recv().ok()?)))?;
        let one = &mut self.running[index];
        one.jobs -= 1;
        let (purpose, is_idle) = (one.purpose, one.jobs == 0);
        // One thread of each purpose is kept, except for sounds, which are fetched rarely.
        let is_spare = purpose == Purpose::Sound
            || self.running[..index]
                .iter()
                .any(|one| one.purpose == purpose);
        if is_idle && is_spare {
            self.running.remove(index);
        }
        Some((purpose, fetched))
    }

    fn fetcher(&mut self, purpose: Purpose, transport: &Transport) -> Result<&mut Running, String> {
        let may_wait = purpose != Purpose::Forward || self.running.len() >= MAX_THREADS;
        let fits = |one: &Running| one.purpose == purpose && (may_wait || one.jobs == 0);
        let known = self.running.iter().position(fits);
        let index = known.unwrap_or(self.running.len());
        if known.is_none() {
            let bytes_per_second = match purpose {
                Purpose::Copy | Purpose::Plan | Purpose::Sound => COPY_BYTES_PER_SECOND,
                Purpose::Forward => u32::MAX,
            };
            let client = transport.http_client();
            let started = Fetcher::start(client, transport.system.waiter.waker(), bytes_per_second);
            let (fetcher, results) = started.map_err(|error| error.to_string())?;
            self.running.push(Running {
                purpose,
                fetcher,
                results,
                jobs: 0,
            });
        }
        Ok(&mut self.running[index])
    }
}
