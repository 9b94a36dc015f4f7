//! HTTP/1.1 client for copying from other nodes and submitting to them.
//!
//! Requests run one at a time on a thread of their own. Responses are limited in size and time, and are read at a limited
//! rate so that the music on air has priority. A request that times out is still reported, so the caller knows that nothing
//! is in flight.

mod connection;

use std::io::Read;
use std::net::SocketAddr;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};

use crate::api::code::ErrorCode;
use crate::base::key::passphrase::Passphrase;
use connection::{ConnectError, Route};
use lanradio_sys::clock::Clock;
use lanradio_sys::wait::Waker;
use lanradio_sys::{random, thread};
use lanradio_wire::signature::{ANSWER_TAG, Signed, sign};
use lanradio_wire::time::Instant;

/// The path at which a client gets the nonce for signing its requests.
pub(crate) const NONCE: &str = "/nonce";
/// How long a server's nonce is reused. This is well within its lifetime.
const NONCE_KEPT: Duration = Duration::from_secs(15);

/// The most requests that can be queued.
pub(crate) const MAX_JOBS: usize = 16;
/// The rate limiter pauses after each chunk of this size.
const CHUNK_BYTES: u64 = 64 << 10;
/// The size of a connection's buffers, which must hold the headers. ureq's default is 128 KiB each.
const BUFFER_BYTES: usize = 16 << 10;
/// The most memory that is reserved for a body before it has arrived.
const MAX_RESERVED_BYTES: u64 = 1 << 20;
/// The longest text of a refusal that is passed on, in bytes.
const MAX_REFUSAL_BYTES: u64 = 1_024;

/// The body of a refusal.
#[derive(serde::Deserialize)]
struct ErrorBody {
    error: String,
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
    /// The timeout for the whole request.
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
        /// The error's code. Older releases send none.
        code: Option<ErrorCode>,
        /// The server's error message.
        why: String,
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
    /// No connection was made.
    Connecting,
    /// The server accepted the connection.
    Connected,
}

impl FetchError {
    /// The cause alone, without the address and the path.
    pub fn why(&self) -> &str {
        match self {
            FetchError::Failed { why, .. } | FetchError::Refused { why, .. } => why,
            FetchError::TooLong { .. } => "the response is too long",
        }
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
                let result = client.fetch(home, &job, bytes_per_second);
                if answers
                    .send(Fetched {
                        key: job.key,
                        result,
                    })
                    .is_err()
                {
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
    /// If the queue is full. The error is the request's failed result.
    pub fn submit(&self, home: Home, job: Job) -> Result<(), Fetched> {
        self.jobs.try_send((home, job)).map_err(|refused| {
            let (_, job) = refused.into_inner();
            let result = Err(job.failed("too many requests are waiting".into()));
            Fetched {
                key: job.key,
                result,
            }
        })
    }
}

/// Makes one unsigned request from an arbitrary port, and waits for the response.
///
/// # Errors
/// If the request fails. The error names the server, the path and the cause.
pub fn fetch(job: &Job, bytes_per_second: u32) -> Result<Vec<u8>, FetchError> {
    exchange(None, job, None, bytes_per_second)
}

/// A node's client, which connects from the station's ports, and signs its requests if there is a passphrase.
#[derive(Debug, Default)]
pub struct HttpClient {
    passphrase: Option<Passphrase>,
    /// The address and nonce of the server that answered last, and when the nonce was fetched.
    nonce: Option<(SocketAddr, u128, Instant)>,
}

impl HttpClient {
    /// Creates a client. With a passphrase, it signs its requests and accepts only signed responses.
    pub fn new(passphrase: Option<Passphrase>) -> HttpClient {
        HttpClient {
            passphrase,
            nonce: None,
        }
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
        let Some(keys) = self.passphrase.as_ref().map(Passphrase::keys) else {
            return exchange(Some(home), job, None, bytes_per_second);
        };
        let now = Clock::new().now();
        let (nonce, at) = match self.nonce.take() {
            Some((addr, nonce, at)) if addr == job.addr && now.since(at) < NONCE_KEPT => {
                (nonce, at)
            }
            _ => (nonce(home, job.addr, job.timeout)?, now),
        };
        let salt = random::seed().map_err(|error| job.failed(error.to_string()))?;
        let signed = sign(
            &keys.first,
            job.addr,
            (nonce, salt),
            &job.path,
            job.body.as_deref(),
        );
        let answer = exchange(Some(home), job, Some(signed), bytes_per_second)?;
        self.nonce = Some((job.addr, nonce, at));
        Ok(answer)
    }
}

/// Fetches the nonce with which requests to `addr` must be signed. This request needs no signature.
///
/// # Errors
/// If the request fails. Release 0.1.0 answers 404.
pub fn nonce(home: Home, addr: SocketAddr, timeout: Duration) -> Result<u128, FetchError> {
    let key = random::seed().unwrap_or_default();
    let job = Job {
        key,
        addr,
        path: NONCE.into(),
        body: None,
        limit_bytes: 32,
        timeout,
    };
    let text = exchange(Some(home), &job, None, u32::MAX)?;
    u128::from_str_radix(&String::from_utf8_lossy(&text), 16)
        .map_err(|_| job.failed_at(Stage::Connected, "the response is not a valid nonce".into()))
}

impl Job {
    /// The error for a response with this status and body.
    pub(crate) fn refused(&self, status: u16, body: &[u8]) -> FetchError {
        let (code, why) = match serde_json::from_slice(body) {
            Ok(ErrorBody { error, code }) => (serde_json::from_value(code).ok(), error),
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
        self.failed_at(Stage::Connecting, why)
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

fn exchange(
    home: Option<Home>,
    job: &Job,
    signed: Option<(String, Signed)>,
    bytes_per_second: u32,
) -> Result<Vec<u8>, FetchError> {
    let failed = |why| job.failed_at(Stage::Connected, why);
    let (target, signed) = signed.unzip();
    let config = ureq::Agent::config_builder()
        .timeout_global(Some(job.timeout))
        .http_status_as_error(false)
        .max_redirects(0)
        .proxy(None)
        .input_buffer_size(BUFFER_BYTES)
        .output_buffer_size(BUFFER_BYTES + job.path.len())
        .build();
    let route = Route {
        home,
        to: job.addr,
        port_seed: job.key,
    };
    let agent = ureq::Agent::with_parts(config, route, route);
    // A URL cannot hold the scope of a link-local IPv6 address, so only the connection gets it.
    let host = SocketAddr::new(job.addr.ip(), job.addr.port());
    let url = format!("http://{host}{}", target.as_ref().unwrap_or(&job.path));
    let response = match &job.body {
        None => agent.get(&url).header("connection", "close").call(),
        Some(body) => agent.post(&url).header("connection", "close").send(body),
    };
    let mut response = response.map_err(|error| match error {
        ureq::Error::Other(error) if error.is::<ConnectError>() => job.failed(error.to_string()),
        error => failed(describe(error)),
    })?;
    let status = response.status().as_u16();
    if status != 200 {
        let mut text = String::new();
        let reader = response.body_mut().as_reader();
        // A partial body fails to parse below, which gives the default reason.
        let _ = reader.take(MAX_REFUSAL_BYTES).read_to_string(&mut text);
        return Err(job.refused(status, text.as_bytes()));
    }
    let tag = response
        .headers()
        .get(ANSWER_TAG)
        .and_then(|tag| blake3::Hash::from_hex(tag).ok());
    let bytes = read_body(response.body_mut(), job, bytes_per_second)?;
    let is_genuine = signed.is_none_or(|signed| tag == Some(signed.answer_tag(&bytes)));
    is_genuine
        .then_some(bytes)
        .ok_or_else(|| failed("the response is not signed with the passphrase".into()))
}

/// Reads a response's body at a limited rate.
fn read_body(
    body: &mut ureq::Body,
    job: &Job,
    bytes_per_second: u32,
) -> Result<Vec<u8>, FetchError> {
    let announced = body.content_length().unwrap_or(0).min(MAX_RESERVED_BYTES);
    let mut bytes = Vec::with_capacity(job.limit_bytes.min(announced as usize));
    let mut reader = body.as_reader();
    loop {
        let mut chunk = reader.by_ref().take(CHUNK_BYTES);
        let read = chunk
            .read_to_end(&mut bytes)
            .map_err(|error| job.failed_at(Stage::Connected, describe(error.into())))?;
        if read == 0 {
            return Ok(bytes);
        }
        if bytes.len() > job.limit_bytes {
            return Err(FetchError::TooLong {
                addr: job.addr,
                path: job.path.clone(),
                limit_bytes: job.limit_bytes,
            });
        }
        pause(read, bytes_per_second);
    }
}

/// Describes an error without ureq's jargon.
fn describe(error: ureq::Error) -> String {
    match error {
        ureq::Error::Timeout(_) => "the request timed out".into(),
        error => error.into_io().to_string(),
    }
}

/// Sleeps for the time that `bytes` take at the given rate.
fn pause(bytes: usize, bytes_per_second: u32) {
    let micros = bytes as u64 * 1_000_000 / u64::from(bytes_per_second.max(1));
    thread::rest(Duration::from_micros(micros));
}
