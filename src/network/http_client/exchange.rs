//! One request and its response, on a connection of their own.

use std::io::Read;
use std::net::SocketAddr;
use std::time::Duration;

use super::connection::{ConnectError, Route};
use super::{FetchError, Job, Stage};
use lanradio_core::station::replication::Transfer;
use lanradio_sys::clock::Clock;
use lanradio_sys::thread;
use lanradio_wire::protocol::{HTTP_HEADER, PROTOCOL};
use lanradio_wire::signature::{ANSWER_TAG, Signed};

/// The rate limiter pauses after each chunk of this size.
const CHUNK_BYTES: u64 = 64 << 10;
/// The size of a connection's buffers, which must hold the headers. ureq's default is 128 KiB each.
const BUFFER_BYTES: usize = 16 << 10;
/// The most memory that is reserved for a body before it has arrived.
const MAX_RESERVED_BYTES: u64 = 1 << 20;
/// The longest text of a refusal that is passed on, in bytes.
const MAX_REFUSAL_BYTES: u64 = 1_024;

/// A successful response.
pub(super) struct Response {
    pub(super) body: Vec<u8>,
    pub(super) transfer: Transfer,
}

/// Makes a request. `signed` is its signed target, and what the response's tag is checked against.
pub(super) fn exchange(
    route: Route,
    job: &Job,
    signed: Option<(String, Signed)>,
    bytes_per_second: u32,
) -> Result<Response, FetchError> {
    let failed = |why| job.failed_at(Stage::Connected, why);
    let (target, signed) = signed.unzip();
    let config = ureq::Agent::config_builder()
        .http_status_as_error(false)
        .max_redirects(0)
        .proxy(None)
        .input_buffer_size(BUFFER_BYTES)
        .output_buffer_size(BUFFER_BYTES + job.path.len())
        .build();
    let agent = ureq::Agent::with_parts(config, route, route);
    // A URL cannot hold the scope of a link-local IPv6 address, so only the connection gets it.
    let host = SocketAddr::new(job.addr.ip(), job.addr.port());
    let url = format!("http://{host}{}", target.as_ref().unwrap_or(&job.path));
    let clock = Clock::new();
    let began = clock.now();
    let response = match &job.body {
        None => agent
            .get(&url)
            .header("connection", "close")
            .header(HTTP_HEADER, u16::from(PROTOCOL))
            .call(),
        Some(body) => agent
            .post(&url)
            .header("connection", "close")
            .header(HTTP_HEADER, u16::from(PROTOCOL))
            .send(body),
    };
    let mut response = response.map_err(|error| match error {
        ureq::Error::Other(error) if error.is::<ConnectError>() => {
            job.failed_at(Stage::Connecting, error.to_string())
        }
        error => failed(describe(error)),
    })?;
    let wait = clock.now().since(began);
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
    let mut body = Vec::new();
    let duration = match read_body(response.body_mut(), &mut body, job, bytes_per_second) {
        Ok(duration) => duration,
        Err(error) if signed.is_some() => return Err(failed(describe(error))),
        Err(error) => return Err(job.failed_at(Stage::Receiving(body), describe(error))),
    };
    if body.len() > job.limit_bytes {
        return Err(FetchError::TooLong {
            addr: job.addr,
            path: job.path.clone(),
            limit_bytes: job.limit_bytes,
        });
    }
    if signed.is_some_and(|signed| tag != Some(signed.answer_tag(&body))) {
        return Err(failed(
            "the response is not signed with the passphrase".into(),
        ));
    }
    let transfer = Transfer {
        bytes: body.len(),
        wait,
        duration,
    };
    Ok(Response { body, transfer })
}

/// Reads a body at a limited rate, until it ends or exceeds the job's limit. Returns the time that this took, without the pauses.
fn read_body(
    body: &mut ureq::Body,
    bytes: &mut Vec<u8>,
    job: &Job,
    bytes_per_second: u32,
) -> Result<Duration, ureq::Error> {
    let announced = body.content_length().unwrap_or(0).min(MAX_RESERVED_BYTES);
    bytes.reserve_exact(job.limit_bytes.min(announced as usize));
    let clock = Clock::new();
    let mut duration = Duration::ZERO;
    let mut reader = body.as_reader();
    loop {
        let began = clock.now();
        let read = reader.by_ref().take(CHUNK_BYTES).read_to_end(bytes)?;
        duration += clock.now().since(began);
        if read == 0 || bytes.len() > job.limit_bytes {
            return Ok(duration);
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
