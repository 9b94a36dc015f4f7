//! The request that means "do this at that station".
//!
//! It wraps an ordinary request, and has that request's permission and response. The `forwarder` chooses the node that carries it out.

use std::any::Any;
use std::fmt::Debug;

use serde::de::DeserializeOwned;

use crate::api::access::{Permission, Scope};
use crate::api::calls::{AnyCall, ServiceCall};
use crate::api::error::RequestError;
use crate::api::json_list::MAX_LIST_BYTES;
use crate::api::request::{Call, Request};

/// A request for a station, which any node of the site takes.
#[derive(Clone, Debug)]
pub(crate) struct AtStation<R> {
    /// The station's name, which is empty for the unnamed one; `None` for this node's own station.
    pub(crate) station: Option<String>,
    pub(crate) request: R,
}

impl<R: Request> Request for AtStation<R> {
    type Response = R::Response;
    const PERMISSION: Permission = R::PERMISSION;
    const SCOPE: Scope = Scope::Site;
}

/// A request that another node can carry out.
pub(crate) trait Forwardable: Request + Sized {
    /// The longest response.
    const MAX_BYTES: usize = MAX_LIST_BYTES;

    /// The path and, for a POST, the body that ask another node for it.
    fn to_http(&self) -> (String, Option<Vec<u8>>);

    /// Reads that node's response.
    fn parse(document: Vec<u8>) -> Result<Self::Response, RequestError>;

    /// The node that should answer it.
    fn answerer(&self) -> Answerer {
        Answerer::Other
    }

    /// The call with which this node carries it out. There is none for [`Answerer::Other`].
    fn local(_: Call<Self>) -> Option<AnyCall> {
        None
    }
}

/// The nodes of a station that should answer a request. The leader is asked first, unless this node is among them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answerer {
    /// Any node that is on air.
    Member,
    /// A node that has the whole queue.
    Replica,
    /// The leader.
    Leader,
    /// Any node but this one.
    Other,
}

/// An [`AtStation`] of any type, on its way to the forwarder.
#[derive(Debug)]
pub(crate) struct ForwardCall {
    pub(super) station: Option<String>,
    pub(super) call: Box<dyn Forwarded>,
}

/// The call of a [`Forwardable`], without its type.
pub(super) trait Forwarded: Any + Debug + Send {
    fn permission(&self) -> Permission;
    fn answerer(&self) -> Answerer;
    fn max_bytes(&self) -> usize;
    fn request_mut(&mut self) -> &mut dyn Any;
    fn to_http(&self) -> (String, Option<Vec<u8>>);
    /// Passes another node's response, or an error, to the client.
    fn respond(self: Box<Self>, result: Result<Vec<u8>, RequestError>);
    fn into_local(self: Box<Self>) -> Option<AnyCall>;
}

impl<R: Forwardable> Forwarded for Call<R> {
    fn permission(&self) -> Permission {
        R::PERMISSION
    }

    fn answerer(&self) -> Answerer {
        self.request.answerer()
    }

    fn max_bytes(&self) -> usize {
        R::MAX_BYTES
    }

    fn request_mut(&mut self) -> &mut dyn Any {
        &mut self.request
    }

    fn to_http(&self) -> (String, Option<Vec<u8>>) {
        self.request.to_http()
    }

    fn respond(self: Box<Self>, result: Result<Vec<u8>, RequestError>) {
        self.reply.send(result.and_then(R::parse));
    }

    fn into_local(self: Box<Self>) -> Option<AnyCall> {
        R::local(*self)
    }
}

impl<R: Forwardable> From<Call<AtStation<R>>> for AnyCall {
    fn from(Call { request, reply }: Call<AtStation<R>>) -> AnyCall {
        let AtStation { station, request } = request;
        let call = Box::new(Call { request, reply });
        AnyCall::new(ForwardCall { station, call })
    }
}

impl ServiceCall for ForwardCall {
    fn permission(&self) -> Permission {
        self.call.permission()
    }

    fn scope(&self) -> Scope {
        Scope::Site
    }

    fn request_mut(&mut self) -> &mut dyn Any {
        self.call.request_mut()
    }

    fn refuse_boxed(self: Box<Self>, error: RequestError) {
        self.call.respond(Err(error));
    }
}

/// Reads another node's JSON response.
pub(crate) fn from_json<T: DeserializeOwned>(document: &[u8]) -> Result<T, RequestError> {
    serde_json::from_slice(document)
        .map_err(|_| RequestError::Internal("the other computer's response cannot be read"))
}
