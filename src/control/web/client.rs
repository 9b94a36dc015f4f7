//! The client of a route, and its requests to the node.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use serde::Serialize;

use super::{HttpResult, Shared, json};
use crate::api::access::{Role, Scope};
use crate::api::error::RequestError;
use crate::api::request::{Call, Request};
use crate::control::calls::AnyCall;
use crate::control::handle::NodeHandle;
use crate::control::site::request::GetRole;

/// The state of one connection that its routes need. They get it as an extractor.
#[derive(Clone)]
pub(super) struct Client {
    pub(super) shared: Arc<Shared>,
    pub(super) from: SocketAddr,
    pub(super) has_key: bool,
}

impl Client {
    /// The node, with this client's rights.
    pub(super) fn node(&self) -> NodeHandle {
        self.shared.node.for_client(self.has_key)
    }

    /// Sends a request to the node, and waits for its response.
    pub(super) async fn call<R: Request>(&self, request: R) -> HttpResult<R::Response>
    where
        AnyCall: From<Call<R>>,
    {
        let timeout = match R::SCOPE {
            Scope::Station => self.shared.limits.answer,
            Scope::Site => self.shared.limits.command,
        };
        self.node().call(request, self.from, timeout).await
    }

    /// Sends a request to the node, and renders its response as JSON.
    pub(super) async fn call_for_json<R: Request<Response: Serialize>>(
        &self,
        request: R,
    ) -> HttpResult
    where
        AnyCall: From<Call<R>>,
    {
        Ok(json(&self.call(request).await?))
    }

    /// Whether the client may do everything.
    pub(super) async fn is_staff(&self) -> HttpResult<bool> {
        Ok(self.call(GetRole).await?.role == Role::Staff)
    }

    /// Refuses a client that is not staff, with the sentence `why`.
    pub(super) async fn require_staff(&self, why: &'static str) -> HttpResult<()> {
        self.is_staff()
            .await?
            .then_some(())
            .ok_or(RequestError::Forbidden(why))
    }
}

impl FromRequestParts<()> for Client {
    type Rejection = RequestError;

    async fn from_request_parts(parts: &mut Parts, _: &()) -> HttpResult<Client> {
        let client = parts.extensions.get().cloned();
        client.ok_or(RequestError::Internal("the request has no client"))
    }
}
