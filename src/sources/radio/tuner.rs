//! One pass over the streams behind an address, through playlists and mirrors.

use std::collections::{HashSet, VecDeque};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};

use super::answer::{Answer, Entry, Hls, MAX_MIRRORS, fetch};
use super::connection::{Extent, RadioClient};
use super::error::RadioError;
use super::mirrors::race;
use super::proxy::Proxies;
use super::reach::Reach;
use super::rejoin::Link;
use super::stream::{Listener, Route, Stream};
use crate::base::address::Address;

/// The maximum number of playlists that one address may lead to.
const MAX_LISTS: usize = 8;
/// Nothing is playing yet, so a slow address gets more time than in a reconnection.
const HEAD_START: Duration = Duration::from_secs(2);

/// Something to decode.
pub(crate) enum Tuned {
    Stream(Box<Stream>),
    /// An HLS stream and its name.
    Hls(Hls, String),
}

/// Yields the streams in order, or the reason why one is not available. Each must have ended before the next is taken.
pub(crate) struct Tuner {
    waiting: VecDeque<Entry>,
    /// The mirrors of the last stream, which are tried next unless it played to its end.
    untried: Option<Entry>,
    /// The addresses that have failed. Entries may be each other's mirrors, and a failed address should not be requested again.
    failed: HashSet<Address>,
    lists: usize,
    client: RadioClient,
    listener: Listener,
    /// Carries the response with which a stream continues if it needs a new decoder. Each stream gets a clone; see [`Stream::new`].
    successor_to: Sender<(Route, Answer)>,
    successor: Receiver<(Route, Answer)>,
}

impl Tuner {
    /// Prepares to fetch `addresses`: an address followed by its mirrors. `name` is its name in a playlist, and `variable` looks up the
    /// proxy settings in the environment.
    ///
    /// # Errors
    /// If none of the addresses is valid.
    pub(crate) fn new<'a>(
        (addresses, name): (impl Iterator<Item = &'a str>, Option<&str>),
        reach: Reach,
        variable: impl Fn(&str) -> Option<String>,
        listener: Listener,
    ) -> Result<Tuner, RadioError> {
        let addresses: Vec<_> = addresses
            .filter_map(Address::parse)
            .take(MAX_MIRRORS)
            .collect();
        if addresses.is_empty() {
            return Err(RadioError::BadAddress);
        }
        let name = name.map(str::to_owned);
        let (successor_to, successor) = bounded(1);
        Ok(Tuner {
            waiting: [Entry { addresses, name }].into(),
            untried: None,
            failed: HashSet::new(),
            lists: 0,
            client: RadioClient {
                proxies: Proxies::read(variable),
                reach,
                ..RadioClient::default()
            },
            listener,
            successor_to,
            successor,
        })
    }

    /// Reports that the last stream was a file that played to its end, so that its mirrors are not played too.
    pub(crate) fn skip_mirrors(&mut self) {
        self.untried = None;
    }

    /// Connects to one address of an entry, and keeps the others as `untried`.
    fn connect(&mut self, mut entry: Entry) -> Result<(Route, Answer), RadioError> {
        let client = self.client.clone();
        let attempt = move |address: Address| fetch(&address, &client);
        let mut won = race(&entry.addresses, HEAD_START, attempt.clone());
        // Supposed mirrors may be different songs, so a file must not overtake a slow predecessor.
        if matches!(&won, Ok((1.., Answer::Audio(audio))) if matches!(audio.extent, Extent::Stated { .. }))
        {
            drop(won);
            won = race(&entry.addresses, Duration::MAX, attempt);
        }
        let (winner, answer) =
            won.inspect_err(|_| self.failed.extend(entry.addresses.iter().cloned()))?;
        entry.addresses.rotate_left(winner);
        let link = Link {
            address: entry.addresses.remove(0),
            name: entry.name.clone(),
        };
        // A radio never ends, so the entries after it in a playlist can serve only as its mirrors.
        let is_radio = matches!(&answer, Answer::Audio(audio) if audio.extent == Extent::Live);
        let spares = self.waiting.iter().filter(|_| is_radio);
        let mut seen = HashSet::from([link.address.clone()]);
        let links = std::iter::once(&entry).chain(spares).flat_map(links_of);
        let mirrors = links.filter(|link| seen.insert(link.address.clone()));
        let mirrors = mirrors.take(MAX_MIRRORS).collect();
        self.untried = Some(entry);
        Ok((
            Route {
                link,
                mirrors,
                tries: 0,
            },
            answer,
        ))
    }

    /// Turns a response into something to decode. Returns `None` for a playlist, whose entries are queued instead.
    fn tune(&mut self, route: Route, answer: Answer) -> Result<Option<Tuned>, RadioError> {
        Ok(Some(match answer {
            Answer::Audio(connection) => {
                let listener = self.listener.clone();
                let successor = self.successor_to.clone();
                Tuned::Stream(Box::new(Stream::new(
                    route, connection, listener, successor,
                )))
            }
            Answer::Hls(hls) => {
                let Link { address, name } = route.link;
                Tuned::Hls(hls, name.unwrap_or_else(|| address.shown()))
            }
            Answer::List(entries, client) => {
                self.client = client;
                return self.queue(entries, route.link.name).map(|()| None);
            }
        }))
    }

    /// Queues the entries of a playlist that is itself called `name`.
    fn queue(&mut self, mut entries: Vec<Entry>, name: Option<String>) -> Result<(), RadioError> {
        self.lists += 1;
        if self.lists > MAX_LISTS {
            return Err(RadioError::TooManyPlaylists);
        }
        if let (Some(last), Some(untried)) = (entries.last_mut(), self.untried.take()) {
            last.addresses.extend(untried.addresses);
            last.addresses.truncate(MAX_MIRRORS);
        }
        let is_single = entries.len() == 1;
        for mut entry in entries.into_iter().rev() {
            if name.is_some() && (is_single || entry.name.is_none()) {
                entry.name.clone_from(&name);
            }
            self.waiting.push_front(entry);
        }
        Ok(())
    }

    /// The next entry with an address that has not failed.
    fn next_entry(&mut self) -> Option<Entry> {
        loop {
            let mut entry = self.untried.take().or_else(|| self.waiting.pop_front())?;
            entry
                .addresses
                .retain(|address| !self.failed.contains(address));
            if !entry.addresses.is_empty() {
                return Some(entry);
            }
        }
    }
}

impl Iterator for Tuner {
    type Item = Result<Tuned, RadioError>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            let reached = match self.successor.try_recv() {
                Ok(successor) => Ok(successor),
                Err(_) => self.next_entry().map(|entry| self.connect(entry))?,
            };
            let tuned = reached.and_then(|(route, answer)| self.tune(route, answer));
            if let Some(tuned) = tuned.transpose() {
                return Some(tuned);
            }
        }
    }
}

fn links_of(entry: &Entry) -> impl Iterator<Item = Link> {
    entry.addresses.iter().map(|address| Link {
        address: address.clone(),
        name: entry.name.clone(),
    })
}
