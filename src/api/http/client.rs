//! The client of a route, and its requests to the node.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use serde::Serialize;
use tokio::sync::Semaphore;

use crate::api::access::{Caller, Permission, Role, Scope};
use crate::api::calls::AnyCall;
use crate::api::error::RequestError;
use crate::api::handle::NodeHandle;
use crate::api::http::limits::Limits;
use crate::api::http::response::{HttpResult, json};
use crate::api::request::{Call, Request};
use crate::api::role::GetRole;

/// What all clients of one server share.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) node: NodeHandle,
    pub(crate) limits: Limits,
    /// One permit for each upload that may be in progress.
    pub(crate) uploads: Arc<Semaphore>,
    pub(crate) refusals: Refusals,
}

/// Counters of the requests that were refused before they reached the node.
#[derive(Debug, Default)]
pub(crate) struct Refusals {
    pub(crate) bodies: AtomicU64,
    pub(crate) connections: AtomicU64,
    pub(crate) keyless: AtomicU64,
}

/// The state of one request that its route needs. The route gets it as an extractor.
#[derive(Clone)]
pub(crate) struct RouteClient {
    pub(crate) shared: Arc<Shared>,
    pub(crate) from: SocketAddr,
    pub(crate) has_key: bool,
    /// Rights are checked once, so that a request which takes them away, as a restore can, still runs to its end.
    pub(crate) was_staff: Arc<AtomicBool>,
    /// See [`Caller::forwarded_for`].
    pub(crate) forwarded_for: Option<IpAddr>,
}

impl RouteClient {
    /// The node, with this client's rights.
    pub(crate) fn node(&self) -> NodeHandle {
        self.shared.node.for_caller(self.caller())
    }

    /// The client as the node sees it.
    pub(crate) fn caller(&self) -> Caller {
        Caller {
            addr: self.from,
            has_key: self.has_key,
            was_staff: self.was_staff.load(Ordering::Relaxed),
            forwarded_for: self.forwarded_for,
        }
    }

    /// Sends a request to the node, and waits for its response.
    pub(crate) async fn call<R: Request>(&self, request: R) -> HttpResult<R::Response>
    where
        AnyCall: From<Call<R>>,
    {
        let timeout = match R::SCOPE {
            Scope::Station => self.shared.limits.answer,
            Scope::Site => self.shared.limits.command,
        };
        let response = self.node().call(request, self.from, timeout).await?;
        if R::PERMISSION == Permission::Control {
            self.was_staff.store(true, Ordering::Relaxed);
        }
        Ok(response)
    }

    /// Sends a request that the node answers with a transfer from another node. It has no deadline, because that transfer fails if it stalls.
    pub(crate) async fn call_for_transfer<R: Request>(&self, request: R) -> HttpResult<R::Response>
    where
        AnyCall: From<Call<R>>,
    {
        self.node().call(request, self.from, Duration::MAX).await
    }

    /// Sends a request to the node, and renders its response as JSON.
    pub(crate) async fn call_for_json<R: Request<Response: Serialize>>(
        &self,
        request: R,
    ) -> HttpResult
    where
        AnyCall: From<Call<R>>,
    {
        Ok(json(&self.call(request).await?))
    }

    /// Whether the client may do everything.
    pub(crate) async fn is_staff(&self) -> HttpResult<bool> {
        Ok(self.call(GetRole).await?.role == Role::Staff)
    }

    /// Refuses a client that is not staff, with the sentence `why`.
    pub(crate) async fn require_staff(&self, why: &'static str) -> HttpResult<()> {
        self.is_staff()
            .await?
            .then_some(())
            .ok_or(RequestError::Forbidden(why))
    }
}

impl FromRequestParts<()> for RouteClient {
    type Rejection = RequestError;

    async fn from_request_parts(parts: &mut Parts, _: &()) -> HttpResult<RouteClient> {
        let client = parts.extensions.get().cloned();
        client.ok_or(RequestError::Internal("the request has no client"))
    }
}
