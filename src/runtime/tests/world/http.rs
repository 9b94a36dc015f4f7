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
use super::host::{Host, Input};
use crate::network::http_client::{FetchError, Fetched, Job, Stage};
use crate::runtime::services::Purpose;
use crate::server::web::service::HttpService;
use lanradio_sys::wait::{Waiter, Waker};
use lanradio_wire::time::Instant;

pub(super) type Response = Pin<Box<dyn Future<Output = (u16, Vec<u8>)>>>;

/// The requests in flight.
pub(super) struct Http {
    /// The requests of each client and purpose, which run one after the other.
    lanes: BTreeMap<(Id, Purpose), VecDeque<Exchange>>,
    /// The routes set timers, which never fire because nothing drives this runtime.
    runtime: Runtime,
    /// The servers need a waker, though nobody waits for it.
    waiter: Waiter,
}

struct Exchange {
    job: Job,
    /// `None` until it is first in its lane.
    deadline: Option<Instant>,
    /// `None` until the request has reached its server.
    response: Option<Response>,
}

impl Http {
    pub(super) fn new() -> Http {
        Http {
            lanes: BTreeMap::new(),
            runtime: Builder::new_current_thread().enable_time().build().unwrap(),
            waiter: Waiter::new().unwrap(),
        }
    }

    pub(super) fn waker(&self) -> Waker {
        self.waiter.waker()
    }

    pub(super) fn submit(&mut self, client: Id, purpose: Purpose, job: Job) {
        self.lanes
            .entry((client, purpose))
            .or_default()
            .push_back(Exchange {
                job,
                deadline: None,
                response: None,
            });
    }

    /// Lets the first request of each lane make progress, and delivers the results.
    pub(super) fn advance(&mut self, hosts: &mut [Host], now: Instant) {
        if self.lanes.is_empty() {
            return;
        }
        let _context = self.runtime.enter();
        self.lanes.retain(|(client, purpose), lane| {
            while let Some(result) = lane
                .front_mut()
                .and_then(|first| first.poll(&hosts[client.0], hosts, now))
            {
                let key = lane.pop_front().unwrap().job.key;
                hosts[client.0].deliver(Input::Fetched(*purpose, Fetched { key, result }));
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
        self.lanes
            .values()
            .filter_map(|lane| lane.front()?.deadline)
            .min()
    }
}

impl Exchange {
    fn poll(
        &mut self,
        client: &Host,
        hosts: &[Host],
        now: Instant,
    ) -> Option<Result<Vec<u8>, FetchError>> {
        let job = &self.job;
        let deadline = *self.deadline.get_or_insert(now + job.timeout);
        if now >= deadline {
            let stage = match self.response {
                Some(_) => Stage::Connected,
                None => Stage::Connecting,
            };
            return Some(Err(job.failed_at(stage, "timed out".into())));
        }
        if now + job.timeout < deadline + client.fetch_delay {
            return None;
        }
        let server = hosts.iter().find(|host| host.addr == job.addr);
        let server = server.filter(|server| server.network == client.network)?;
        let Some(service) = server.http() else {
            return Some(Err(job.failed("connection refused".into())));
        };
        let response = self.response.get_or_insert_with(|| {
            respond(
                service,
                (client.addr, job.addr),
                &job.path,
                job.body.clone(),
            )
        });
        match poll_once(response) {
            Poll::Pending => None,
            Poll::Ready((200, body)) => Some(Ok(body)),
            Poll::Ready((status, body)) => Some(Err(job.refused(status, &body))),
        }
    }
}

/// Passes a request from one address to the server at another. It is a POST if it has a body.
pub(super) fn respond(
    service: HttpService,
    (from, at): (SocketAddr, SocketAddr),
    path: &str,
    body: Option<Vec<u8>>,
) -> Response {
    let request = Request::builder()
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
