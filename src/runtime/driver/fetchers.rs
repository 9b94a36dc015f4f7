//! The threads that make this node's requests to other nodes: one for each purpose, started on first use.

use std::collections::VecDeque;

use crossbeam_channel::Receiver;

use crate::network::http_client::{Fetched, Fetcher, Job};
use crate::network::transport::Transport;
use crate::runtime::services::Purpose;

/// Music and sounds are each read no faster than this, which is a third of a 100 Mbit/s network.
const COPY_BYTES_PER_SECOND: u32 = 4 << 20;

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
}

impl Fetchers {
    /// Starts a request. The transport is woken when it has a result.
    pub(super) fn submit(&mut self, purpose: Purpose, job: Job, transport: &Transport) {
        let key = job.key;
        let submitted = match self.fetcher(purpose, transport) {
            Ok(fetcher) => fetcher.submit(transport.home(), job),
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
        let finished = |one: &Running| Some((one.purpose, one.results.try_recv().ok()?));
        let (purpose, fetched) = self
            .failed
            .pop_front()
            .or_else(|| self.running.iter().find_map(finished))?;
        // Sounds are fetched rarely and one at a time, so their thread is not kept.
        if purpose == Purpose::Sound {
            self.running.retain(|one| one.purpose != purpose);
        }
        Some((purpose, fetched))
    }

    fn fetcher(&mut self, purpose: Purpose, transport: &Transport) -> Result<&Fetcher, String> {
        let known = self.running.iter().position(|one| one.purpose == purpose);
        let index = known.unwrap_or(self.running.len());
        if known.is_none() {
            let bytes_per_second = match purpose {
                Purpose::Copy | Purpose::Plan | Purpose::Sound => COPY_BYTES_PER_SECOND,
                Purpose::Forward | Purpose::Artwork | Purpose::Opening => u32::MAX,
            };
            let client = transport.http_client();
            let started = Fetcher::start(client, transport.system.waiter.waker(), bytes_per_second);
            let (fetcher, results) = started.map_err(|error| error.to_string())?;
            self.running.push(Running {
                purpose,
                fetcher,
                results,
            });
        }
        Ok(&self.running[index].fetcher)
    }
}
