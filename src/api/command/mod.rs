//! Commands: the `POST` routes that take their arguments as a JSON body.
//!
//! Each command is a type. Its fields are the body, its [`Command`] implementation is the handler, and its row in [`commands!`] is the
//! route. It does not compile without all three. The command line sends that same type, and the OpenAPI description is derived from it: the
//! first paragraph of its doc comment is the summary.

mod route;

use std::marker::PhantomData;

use axum::http::Extensions;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::calls::AnyCall;
use super::endpoint::{Endpoint, Form, Timeout};
use super::error::RequestError;
use super::http::arguments::fields_of;
use super::http::body::MAX_COMMAND_BYTES;
use super::http::client::RouteClient;
use super::http::response::HttpResult;
use super::request::{Call, Request};
use lanradio_core::site::Guard;
pub(crate) use route::{Received, Route, router};

/// The body of a command, and its handler.
pub(crate) trait Command:
    Routed + Serialize + DeserializeOwned + Schema + Send + 'static
{
    /// The request that carries it out on the node's thread. That names the permission which a client needs.
    type Request: Request;
    /// The body of its response.
    type Response: Serialize + Schema;
    /// The fields that it accepts without using them, besides those of its group.
    const IGNORED: &[Ignored] = &[];
    /// The fields that its group ignores, but with which a client would mean something else here, as in `next` with `by`.
    const REFUSED: &[&str] = &[];

    /// Checks the arguments, and only then carries the command out.
    fn handle(
        self,
        cx: Context<Self::Request>,
    ) -> impl Future<Output = HttpResult<Self::Response>> + Send;

    /// The names of its fields. A body that flattens another has to list them itself.
    fn fields() -> Vec<&'static str> {
        fields_of::<Self>().to_vec()
    }

    /// Where a client sends it.
    fn endpoint() -> Endpoint<Self, Self::Response> {
        Endpoint::new(Form::Command, Self::PATH, Self::GROUP.timeout)
    }
}

/// A command that has a route. Only [`commands!`] implements this.
pub(crate) trait Routed {
    const PATH: &str;
    const GROUP: Group;
}

/// What the commands of one table have in common.
#[derive(Clone, Copy)]
pub(crate) struct Group {
    pub(crate) timeout: Timeout,
    /// The longest body; `None` for the server's own limit.
    pub(crate) max_bytes: Option<usize>,
    /// The fields that all of them accept without using them.
    pub(crate) ignored: &'static [Ignored],
}

impl Group {
    /// Commands with a short body and a prompt response.
    pub(crate) const ORDINARY: Group = Group {
        timeout: Timeout::Ordinary,
        max_bytes: Some(MAX_COMMAND_BYTES),
        ignored: &[],
    };
}

/// A field that clients may send, and without which the change is neither wider nor different.
#[derive(Clone, Copy)]
pub(crate) enum Ignored {
    /// These fields, with any value.
    Any(&'static [&'static str]),
    /// This field, with this value.
    If(&'static str, bool),
}

/// What a handler needs besides the body. `R` is the command's request.
pub(crate) struct Context<R> {
    pub(crate) client: RouteClient,
    /// Identifies the command across retries.
    pub(crate) number: u64,
    /// The conditions of an edit of the site.
    pub(crate) guard: Guard,
    /// The station that the path names, as it is written there.
    pub(crate) station: Option<String>,
    extensions: Extensions,
    request: PhantomData<fn(R)>,
}

impl<R: Request> Context<R> {
    /// Sends the command's request to the node, and waits for its response.
    pub(crate) async fn send(&self, request: R) -> HttpResult<R::Response>
    where
        AnyCall: From<Call<R>>,
    {
        self.client.call(request).await
    }

    /// A handle that the server gives to every request, such as the library's.
    pub(crate) fn extension<T: Send + Sync + 'static>(&self) -> HttpResult<&T> {
        self.extensions
            .get()
            .ok_or(RequestError::Internal("the request lacks an extension"))
    }
}

#[cfg(test)]
pub(crate) use schemars::JsonSchema as Schema;

/// Stands in for `JsonSchema`, which only the tests derive.
#[cfg(not(test))]
pub(crate) trait Schema {}

#[cfg(not(test))]
impl<T> Schema for T {}

/// Gives each command its path, and defines `table()`, which returns their routes.
macro_rules! commands {
    ($group:expr; $($path:expr => $command:ty,)+) => {
        $(impl $crate::api::command::Routed for $command {
            const PATH: &str = $path;
            const GROUP: $crate::api::command::Group = $group;
        })+

        /// The routes of this module's commands.
        pub(super) fn table() -> Vec<$crate::api::command::Route> {
            vec![$($crate::api::command::Route::of::<$command>()),+]
        }
    };
}
pub(crate) use commands;
