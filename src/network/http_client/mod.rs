//! HTTP/1.1 client for copying from other nodes and submitting to them.
//!
//! Requests run one at a time on a thread of their own. Responses are limited in size, and are read at a limited rate so that
//! the music on air has priority. A request is given up only when it stalls. It is then still reported, so the caller knows that
//! nothing is in flight.

mod connection;
mod exchange;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};

use crate::api::code::ErrorCode;
use crate::base::key::passphrase::Passphrase;
use connection::Route;
use exchange::{Response, exchange};
use lanradio_core::station::replication::Transfer;
use lanradio_core::wording::Wording;
use lanradio_sys::clock::Clock;
use lanradio_sys::wait::Waker;
use lanradio_sys::{random, thread};
use lanradio_wire::signature::sign;
use lanradio_wire::time::Instant;

/// The path at which a client gets the nonce for signing its requests.
pub(crate) const NONCE: &str = "/nonce";
/// How long a server's nonce is reused. This is well within its lifetime.
const NONCE_KEPT: Duration = Duration::from_secs(15);

/// The timeout for establishing a connection. It is short, because another node can often be asked instead.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);
/// After a slow request, the timeouts of the next one to that server are at least twice its duration, up to this limit. A link with a
/// long queue could otherwise never connect.
const MAX_BACKED_OFF_TIMEOUT: Duration = Duration::from_secs(2);

/// The most requests that can be queued.
pub(crate) const MAX_JOBS: usize = 16;

/// The body of a refusal.
#[derive(serde::Deserialize)]
struct ErrorBody {
    error: String,
    plain: Option<String>,
    /// Not an [`ErrorCode`], so that an unknown code does not hide the message.
    #[serde(default)]
    code: serde_json::Value,
}

/// An HTTP request.
#[derive(Clone, Debug)]
pub struct Job {
    /// Identifies the request, and is returned with its result.
    pub key: u64,
    /// The server's address.
    pub addr: SocketAddr,
    /// Path and query.
    pub path: String,
    /// The body of a POST, or `None` for a GET.
    pub body: Option<Vec<u8>>,
    /// The maximum size of the response's body.
    pub limit_bytes: usize,
    /// How long the request may make no progress, which includes the time that the server takes to respond.
    pub timeout: Duration,
}

/// The local end of a request. Connections use the station's ports, so that a firewall that allows those lets the response in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Home {
    /// This node's own address, on the interface by which others are reached.
    pub addr: SocketAddr,
    /// The station's media port.
    pub media_port: u16,
}

/// The result of a `Job`.
#[derive(Debug)]
pub struct Fetched {
    /// The job's key.
    pub key: u64,
    /// The response's body, or the error.
    pub result: Result<Vec<u8>, FetchError>,
    /// The size and timing of the response; `None` if the request has failed.
    pub transfer: Option<Transfer>,
}

impl Fetched {
    /// The result of a request that has failed.
    pub fn failed(key: u64, error: FetchError) -> Fetched {
        Fetched {
            key,
            result: Err(error),
            transfer: None,
        }
    }
}

/// The failure of a request.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    /// The connection failed or timed out, or the response was invalid.
    #[error("cannot request {path} from {addr}: {why}")]
    Failed {
        /// The server's address.
        addr: SocketAddr,
        /// The requested path.
        path: String,
        /// The cause.
        why: String,
        /// How far the request got.
        stage: Stage,
    },
    /// The server answered with an error status.
    #[error("{addr} refused the request for {path}: {why} (HTTP {status})")]
    Refused {
        /// The server's address.
        addr: SocketAddr,
        /// The requested path.
        path: String,
        /// The HTTP status.
        status: u16,
        /// The error's code, unless the response is not lanradio's.
        code: Option<ErrorCode>,
        /// The server's error message.
        why: Wording,
    },
    /// The response exceeded the job's size limit.
    #[error("{addr} sent more than {limit_bytes} bytes for {path}")]
    TooLong {
        /// The server's address.
        addr: SocketAddr,
        /// The requested path.
        path: String,
        /// The limit.
        limit_bytes: usize,
    },
}

/// How far a failed request got.
#[derive(Debug, PartialEq, Eq)]
pub enum Stage {
    /// This computer could not make the request.
    Unsent,
    /// No connection was made.
    Connecting,
    /// The server accepted the connection.
    Connected,
    /// This much of the body has arrived. A signed response never has this stage, because its tag covers only the whole body.
    Receiving(Vec<u8>),
}

impl FetchError {
    /// The cause alone, without the address and the path.
    pub fn why(&self) -> &str {
        match self {
            FetchError::Failed { why, .. } => why,
            FetchError::Refused { why, .. } => why,
            FetchError::TooLong { .. } => "the response is too long",
        }
    }
}

/// The servers that have been asked, each with whether it has accepted any of the connections.
pub(crate) type Attempts = BTreeMap<SocketAddr, bool>;

/// The attempts to connect that a node's clients have made lately, on whichever thread.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConnectionLog(Arc<Mutex<Attempts>>);

impl ConnectionLog {
    /// Records a request to `addr`, which has ended with this error or without one.
    pub(crate) fn record(&self, addr: SocketAddr, error: Option<&FetchError>) {
        let has_connected = match error {
            Some(FetchError::Failed {
                stage: Stage::Unsent,
                ..
            }) => return,
            Some(FetchError::Failed { stage, .. }) => *stage != Stage::Connecting,
            _ => true,
        };
        let mut attempts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        *attempts.entry(addr).or_default() |= has_connected;
    }

    /// The attempts since the previous call.
    pub(crate) fn take(&self) -> Attempts {
        std::mem::take(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// A thread that runs requests. It ends when this handle is dropped.
#[derive(Debug)]
pub struct Fetcher {
    jobs: Sender<(Home, Job)>,
}

impl Fetcher {
    /// Starts the thread, which reads at most `bytes_per_second`. Results arrive on the receiver, and `waker` fires after each.
    ///
    /// # Errors
    /// If the thread cannot be spawned.
    pub fn start(
        mut client: HttpClient,
        waker: Waker,
        bytes_per_second: u32,
    ) -> Result<(Fetcher, Receiver<Fetched>), thread::ThreadError> {
        let (jobs, waiting) = bounded::<(Home, Job)>(MAX_JOBS);
        let (answers, receiver) = bounded(MAX_JOBS * 2);
        thread::spawn("fetch", move || {
            while let Ok((home, job)) = waiting.recv() {
                let fetched = match client.measure(home, &job, bytes_per_second) {
                    Ok(Response { body, transfer }) => Fetched {
                        key: job.key,
                        result: Ok(body),
                        transfer: Some(transfer),
                    },
                    Err(error) => Fetched::failed(job.key, error),
                };
                if answers.send(fetched).is_err() {
                    return;
                }
                waker.wake();
            }
        })?;
        Ok((Fetcher { jobs }, receiver))
    }

    /// Queues a request.
    ///
    /// # Errors
    /// If the queue is full.
    pub fn submit(&self, home: Home, job: Job) -> Result<(), FetchError> {
        self.jobs.try_send((home, job)).map_err(|refused| {
            let (_, job) = refused.into_inner();
            job.failed("too many requests are waiting".into())
        })
    }
}

/// Makes one unsigned request from an arbitrary port, and waits for the response.
///
/// # Errors
/// If the request fails. The error names the server, the path and the cause.
pub fn fetch(job: &Job, bytes_per_second: u32) -> Result<Vec<u8>, FetchError> {
    let route = job.route(None, Duration::ZERO);
    Ok(exchange(route, job, None, bytes_per_second)?.body)
}

/// A node's client, which connects from the station's ports, and signs its requests if there is a passphrase.
#[derive(Clone, Debug, Default)]
pub struct HttpClient {
    passphrase: Option<Passphrase>,
    log: ConnectionLog,
    /// The address and nonce of the server that answered last, and when the nonce was fetched.
    nonce: Option<(SocketAddr, u128, Instant)>,
    /// The server of the last request, and the time that the request took.
    last: Option<(SocketAddr, Duration)>,
}

impl HttpClient {
    /// Creates a client. With a passphrase, it signs its requests and accepts only signed responses.
    pub fn new(passphrase: Option<Passphrase>) -> HttpClient {
        HttpClient {
            passphrase,
            ..HttpClient::default()
        }
    }

    /// Makes the client and its clones record their attempts to connect in `log`.
    pub(crate) fn with_log(self, log: ConnectionLog) -> HttpClient {
        HttpClient { log, ..self }
    }

    /// Makes a request, and waits for the response.
    ///
    /// # Errors
    /// If the request fails. The error names the server, the path and the cause.
    pub fn fetch(
        &mut self,
        home: Home,
        job: &Job,
        bytes_per_second: u32,
    ) -> Result<Vec<u8>, FetchError> {
        Ok(self.measure(home, job, bytes_per_second)?.body)
    }

    fn measure(
        &mut self,
        home: Home,
        job: &Job,
        bytes_per_second: u32,
    ) -> Result<Response, FetchError> {
        let last = self.last.filter(|(addr, _)| *addr == job.addr);
        let backed_off = last.map_or(Duration::ZERO, |(_, took)| 2 * took);
        let route = job.route(Some(home), backed_off.min(MAX_BACKED_OFF_TIMEOUT));
        let clock = Clock::new();
        let began = clock.now();
        let response = self.sign_and_send(route, job, bytes_per_second, began);
        self.last = Some((job.addr, clock.now().since(began)));
        self.log.record(job.addr, response.as_ref().err());
        response
    }

    fn sign_and_send(
        &mut self,
        route: Route,
        job: &Job,
        bytes_per_second: u32,
        now: Instant,
    ) -> Result<Response, FetchError> {
        let Some(keys) = self.passphrase.as_ref().map(Passphrase::keys) else {
            return exchange(route, job, None, bytes_per_second);
        };
        let (nonce, at) = match self.nonce.take() {
            Some((addr, nonce, at)) if addr == job.addr && now.since(at) < NONCE_KEPT => {
                (nonce, at)
            }
            _ => (fetch_nonce(route)?, now),
        };
        let salt = random::seed().map_err(|error| job.failed(error.to_string()))?;
        let signed = sign(
            &keys.first,
            job.addr,
            (nonce, salt),
            &job.path,
            job.body.as_deref(),
        );
        let response = exchange(route, job, Some(signed), bytes_per_second)?;
        self.nonce = Some((job.addr, nonce, at));
        Ok(response)
    }
}

/// Fetches the nonce with which requests to `addr` must be signed. This request needs no signature.
///
/// # Errors
/// If the request fails.
pub fn nonce(home: Home, addr: SocketAddr, timeout: Duration) -> Result<u128, FetchError> {
    fetch_nonce(Job::for_nonce(addr, timeout).route(Some(home), Duration::ZERO))
}

fn fetch_nonce(route: Route) -> Result<u128, FetchError> {
    let job = Job::for_nonce(route.to, route.stall_timeout);
    let route = Route {
        port_seed: job.key,
        ..route
    };
    let text = exchange(route, &job, None, u32::MAX)?.body;
    u128::from_str_radix(&String::from_utf8_lossy(&text), 16)
        .map_err(|_| job.failed_at(Stage::Connected, "the response is not a valid nonce".into()))
}

impl Job {
    fn for_nonce(addr: SocketAddr, timeout: Duration) -> Job {
        Job {
            key: random::seed().unwrap_or_default(),
            addr,
            path: NONCE.into(),
            body: None,
            limit_bytes: 32,
            timeout,
        }
    }

    /// The job's connection, whose timeouts are at least `min_timeout`.
    fn route(&self, home: Option<Home>, min_timeout: Duration) -> Route {
        Route {
            home,
            to: self.addr,
            port_seed: self.key,
            connect_timeout: CONNECT_TIMEOUT.max(min_timeout),
            stall_timeout: self.timeout.max(min_timeout),
        }
    }

    /// The error for a response with this status and body.
    pub(crate) fn refused(&self, status: u16, body: &[u8]) -> FetchError {
        let (code, why) = match serde_json::from_slice(body) {
            Ok(ErrorBody { error, plain, code }) => {
                let why = Wording::new(&error, plain.as_ref().unwrap_or(&error));
                (serde_json::from_value(code).ok(), why)
            }
            Err(_) => (None, "no reason given".into()),
        };
        FetchError::Refused {
            addr: self.addr,
            path: self.path.clone(),
            status,
            code,
            why,
        }
    }

    /// The error for a request that was not made.
    pub(crate) fn failed(&self, why: String) -> FetchError {
        self.failed_at(Stage::Unsent, why)
    }

    pub(crate) fn failed_at(&self, stage: Stage, why: String) -> FetchError {
        FetchError::Failed {
            addr: self.addr,
            path: self.path.clone(),
            why,
            stage,
        }
    }
}
