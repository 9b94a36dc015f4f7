//! Requests between virtual nodes. They pass through the real router, without a socket.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::Method;
use tokio::runtime::{Builder, Runtime};

use super::Id;
use super::host::{Host, Input, Tcp};
use super::links::{self, Links, Step};
use crate::base::stall_timer::StallTimer;
use crate::network::http_client::{Fetched, Job, Stage};
use crate::runtime::services::Purpose;
use crate::server::web::service::HttpService;
use lanradio_core::station::replication::Transfer;
use lanradio_sys::wait::{Waiter, Waker};
use lanradio_wire::time::Instant;

pub(super) type Response = Pin<Box<dyn Future<Output = (u16, Vec<u8>)>>>;

/// The requests in flight.
pub(super) struct Http {
    /// The requests of each client and purpose, which run one after the other. A forwarded request has a lane of its own, by its key.
    lanes: BTreeMap<(Id, Purpose, Option<u64>), VecDeque<Exchange>>,
    /// The bytes in the bodies of the responses that each server has sent.
    response_bytes: BTreeMap<SocketAddr, u64>,
    /// The routes set timers, which never fire because nothing drives this runtime.
    runtime: Runtime,
    /// The servers need a waker, though nobody waits for it.
    waiter: Waiter,
}

struct Exchange {
    job: Job,
    /// `None` until it is first in its lane.
    progress: Option<Progress>,
    /// `None` until the request has reached its server.
    response: Option<Response>,
    /// The status and the body, once the server has answered.
    answer: Option<(u16, Vec<u8>)>,
    /// The connection, if it runs over a limited link.
    connection: Option<links::Exchange>,
}

struct Progress {
    began: Instant,
    timer: StallTimer,
    /// The bytes of the body that have arrived, and when the last of them did.
    received: (u64, Instant),
}

impl Http {
    pub(super) fn new() -> Http {
        Http {
            lanes: BTreeMap::new(),
            response_bytes: BTreeMap::new(),
            runtime: Builder::new_current_thread().enable_time().build().unwrap(),
            waiter: Waiter::new().unwrap(),
        }
    }

    pub(super) fn waker(&self) -> Waker {
        self.waiter.waker()
    }

    pub(super) fn submit(&mut self, client: Id, purpose: Purpose, job: Job) {
        let own_lane = (purpose == Purpose::Forward).then_some(job.key);
        self.lanes
            .entry((client, purpose, own_lane))
            .or_default()
            .push_back(Exchange {
                job,
                progress: None,
                response: None,
                answer: None,
                connection: None,
            });
    }

    /// Lets the first request of each lane make progress, and delivers the results.
    pub(super) fn advance(&mut self, hosts: &mut [Host], links: &mut Links, now: Instant) {
        if self.lanes.is_empty() {
            return;
        }
        let _context = self.runtime.enter();
        self.lanes.retain(|(client, purpose, _), lane| {
            while let Some(fetched) = lane
                .front_mut()
                .and_then(|first| first.poll(*client, hosts, links, now))
            {
                let Exchange { job, answer, .. } = lane.pop_front().unwrap();
                let bytes = answer.map_or(0, |(_, body)| body.len() as u64);
                *self.response_bytes.entry(job.addr).or_default() += bytes;
                if hosts[client.0].is_running() {
                    let log = &hosts[client.0].services().transport.connections;
                    log.record(job.addr, fetched.result.as_ref().err());
                }
                hosts[client.0].deliver(Input::Fetched(*purpose, fetched));
            }
            !lane.is_empty() && hosts[client.0].is_running()
        });
    }

    /// Lets a request of a client that is not a node make progress. Returns its status and body once it is answered.
    pub(super) fn poll_response(&self, response: &mut Response) -> Option<(u16, Vec<u8>)> {
        let _context = self.runtime.enter();
        match poll_once(response) {
            Poll::Ready(answer) => Some(answer),
            Poll::Pending => None,
        }
    }

    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        let first = self.lanes.values().filter_map(VecDeque::front);
        first.filter_map(Exchange::poll_timeout).min()
    }

    pub(super) fn response_bytes(&self, server: SocketAddr) -> u64 {
        self.response_bytes.get(&server).copied().unwrap_or(0)
    }
}

impl Exchange {
    fn poll(&mut self, id: Id, hosts: &[Host], links: &mut Links, now: Instant) -> Option<Fetched> {
        let progress = self.progress.get_or_insert(Progress {
            began: now,
            timer: StallTimer::new(self.job.timeout),
            received: (0, now),
        });
        if now >= progress.deadline() {
            return Some(self.time_out());
        }
        let began = progress.began;
        let job = &self.job;
        let client = &hosts[id.0];
        if now < began + client.fetch_delay {
            return None;
        }
        let server = hosts.iter().position(|host| host.addr == job.addr);
        let server = server.filter(|server| hosts[*server].network == client.network)?;
        let is_local = job.addr.ip() == client.addr.ip();
        let tcp = if is_local {
            Tcp::Open
        } else {
            hosts[server].tcp
        };
        if tcp == Tcp::Blocked {
            return None;
        }
        let Some(service) = hosts[server].http() else {
            return Some(Fetched::failed(
                job.key,
                job.failed_at(Stage::Connecting, "connection refused".into()),
            ));
        };
        let mut first_byte_at = now;
        if links.are_limited([id.0, server]) {
            let new = || links::Exchange::new(id.0, server, now.as_micros());
            let connection = self.connection.get_or_insert_with(new);
            connection.advance(links, now.as_micros());
            if let Some((first_us, bytes)) = connection.received() {
                first_byte_at = Instant::from_micros(first_us);
                progress.handle_received(bytes, now);
            } else if connection.step < Step::Serving {
                return None;
            }
        }
        if self.answer.is_none() {
            let new = || {
                respond(
                    service,
                    (client.addr, job.addr),
                    None,
                    &job.path,
                    job.body.clone(),
                )
            };
            let Poll::Ready(answer) = poll_once(self.response.get_or_insert_with(new)) else {
                return None;
            };
            self.answer = Some(answer);
        }
        let (status, body) = self.answer.as_ref().filter(|_| tcp != Tcp::Stalled)?;
        match (&mut self.connection, status) {
            (Some(connection), _) if connection.step == Step::Serving => {
                connection.respond(body.len() as u64, now.as_micros());
                None
            }
            (Some(connection), _) if connection.step < Step::Done => None,
            (_, 200) => Some(Fetched {
                key: job.key,
                result: Ok(body.clone()),
                transfer: Some(Transfer {
                    bytes: body.len(),
                    wait: first_byte_at.since(began),
                    duration: now.since(first_byte_at),
                }),
            }),
            _ => Some(Fetched::failed(job.key, job.refused(*status, body))),
        }
    }

    fn time_out(&self) -> Fetched {
        let is_connected = match &self.connection {
            Some(connection) => connection.step >= Step::Request,
            None => self.response.is_some(),
        };
        let stage = match (&self.answer, &self.progress) {
            (Some((200, body)), Some(progress)) => {
                Stage::Receiving(body[..progress.received.0 as usize].to_vec())
            }
            _ if is_connected => Stage::Connected,
            _ => Stage::Connecting,
        };
        Fetched::failed(self.job.key, self.job.failed_at(stage, "timed out".into()))
    }

    fn poll_timeout(&self) -> Option<Instant> {
        let segment = self
            .connection
            .as_ref()
            .and_then(links::Exchange::poll_timeout);
        let deadline = self.progress.as_ref().map(Progress::deadline);
        deadline
            .into_iter()
            .chain(segment.map(Instant::from_micros))
            .min()
    }
}

impl Progress {
    fn handle_received(&mut self, bytes: u64, now: Instant) {
        let (before, at) = self.received;
        if bytes > before {
            self.timer
                .handle_progress(now.since(at), (bytes - before) as usize);
            self.received = (bytes, now);
        }
    }

    fn deadline(&self) -> Instant {
        self.received.1 + self.timer.remaining()
    }
}

/// Passes a request from one address to the server at another. It is a POST if it has a body.
pub(super) fn respond(
    service: HttpService,
    (from, at): (SocketAddr, SocketAddr),
    forwarded_for: Option<&str>,
    path: &str,
    body: Option<Vec<u8>>,
) -> Response {
    let mut request = Request::builder();
    if let Some(client) = forwarded_for {
        request = request.header("x-forwarded-for", client);
    }
    let request = request
        .method(if body.is_some() {
            Method::POST
        } else {
            Method::GET
        })
        .uri(path)
        .header("host", at.to_string())
        .body(Body::from(body.unwrap_or_default()));
    Box::pin(async move {
        let response = service.respond(request.unwrap(), from, at).await;
        let status = response.status().as_u16();
        let body = to_bytes(response.into_body(), usize::MAX).await;
        (status, body.unwrap_or_default().to_vec())
    })
}

fn poll_once(response: &mut Response) -> Poll<(u16, Vec<u8>)> {
    response
        .as_mut()
        .poll(&mut Context::from_waker(std::task::Waker::noop()))
}
