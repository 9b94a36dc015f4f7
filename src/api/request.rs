//! Typed requests, and the way back for their responses.
//!
//! A request is made on a server's thread and answered on the node's, often much later. So it travels with a [`Reply`], which accepts only
//! the response type that the request names.

use std::fmt;

use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

use super::access::{Permission, Scope};
use super::error::RequestError;
use lanradio_core::site::{ChangeId, Confirmation};

/// A request to a node.
pub trait Request: fmt::Debug + Send + 'static {
    /// What the node responds if it succeeds.
    type Response: Send + 'static;
    /// What the client must be allowed to do. There is no default, so that no request is open to guests by accident.
    const PERMISSION: Permission;
    /// How far the request reaches.
    const SCOPE: Scope = Scope::Station;
    /// Whether its commands take the fields of a [`Guard`](lanradio_core::site::Guard).
    const IS_GUARDED: bool = false;
    /// Whether its response may wait until a disk has stored an edit of the site.
    const MAY_AWAIT_DISK: bool = false;
}

/// A request that waits for its response.
pub struct Call<R: Request> {
    /// The request itself.
    pub request: R,
    /// Where the response goes.
    pub reply: Reply<R::Response>,
}

impl<R: Request> Call<R> {
    /// Responds at once, with the result of `handle`.
    pub fn respond(self, handle: impl FnOnce(R) -> Result<R::Response, RequestError>) {
        self.reply.send(handle(self.request));
    }
}

/// The way back to a client. Dropping it makes the client's request time out at once.
pub struct Reply<T>(Box<dyn FnOnce(Result<T, RequestError>) + Send>);

/// The client's end of a [`Reply`].
pub type PendingResponse<T> = oneshot::Receiver<Result<T, RequestError>>;

impl<T: Send + 'static> Reply<T> {
    /// Creates a reply, and the receiver of its response.
    pub fn channel() -> (Reply<T>, PendingResponse<T>) {
        let (sender, receiver) = oneshot::channel();
        // Sending fails only if the client has gone.
        let send = move |result| drop(sender.send(result));
        (Reply(Box::new(send)), receiver)
    }

    /// Sends the response or the error.
    pub fn send(self, result: Result<T, RequestError>) {
        (self.0)(result);
    }

    /// Sends an error.
    pub fn refuse(self, error: RequestError) {
        self.send(Err(error));
    }

    /// A reply for another request that is made in place of this one. `convert` turns that request's response into this one's.
    pub fn map<U>(self, convert: impl FnOnce(U) -> T + Send + 'static) -> Reply<U> {
        Reply(Box::new(move |result: Result<U, RequestError>| {
            self.send(result.map(convert))
        }))
    }

    /// Fixes the result now, and leaves it to the caller when to send it.
    pub fn prepare(self, result: Result<T, RequestError>) -> PreparedResponse {
        PreparedResponse(Box::new(move || self.send(result)))
    }
}

/// A response of any type that is ready to be sent.
pub struct PreparedResponse(Box<dyn FnOnce() + Send>);

impl PreparedResponse {
    /// Sends it to its client.
    pub fn send(self) {
        (self.0)();
    }
}

/// The response to a command that has been carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Done {
    /// Always true.
    done: bool,
    /// For an edit of the site: whether every room that it concerns has applied it.
    #[serde(skip_serializing_if = "Option::is_none")]
    applied: Option<bool>,
    /// For an edit of the site: whether a disk has it. Only a volume or a move is confirmed without that.
    #[serde(skip_serializing_if = "Option::is_none")]
    stored: Option<bool>,
    /// For a change of something saved: the id by which `POST /api/v1/site/undo` takes it back. For `remove` and `clear`: the `edit`
    /// of `POST /api/v1/undo`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    change: Option<ChangeId>,
    /// True if that change has replaced or removed something.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    replaced: bool,
}

impl Done {
    /// The response to a command that is not an edit of the site.
    pub const PLAIN: Done = Done {
        done: true,
        applied: None,
        stored: None,
        change: None,
        replaced: false,
    };

    /// The response to an edit of the queue that can be undone, by the number of its command.
    pub(crate) fn undoable(command: u64) -> Done {
        Done {
            change: Some(command.into()),
            ..Done::PLAIN
        }
    }

    /// Whether this was an edit of the site, and every room that it concerns has applied it.
    pub fn is_applied(self) -> bool {
        self.applied == Some(true)
    }

    /// Whether this was an edit of the site, and a disk has it.
    pub fn is_stored(self) -> bool {
        self.stored == Some(true)
    }

    /// The id by which this change can be undone.
    pub fn change(self) -> Option<ChangeId> {
        self.change
    }

    /// Whether this was a change that has replaced or removed something saved.
    pub fn has_replaced(self) -> bool {
        self.replaced
    }
}

impl From<Confirmation> for Done {
    fn from(confirmation: Confirmation) -> Done {
        Done {
            done: true,
            applied: Some(confirmation.is_applied),
            stored: Some(confirmation.is_stored),
            change: confirmation.change,
            replaced: confirmation.has_replaced,
        }
    }
}

impl<R: Request> fmt::Debug for Call<R> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.request.fmt(out)
    }
}

impl<T> fmt::Debug for Reply<T> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Reply")
    }
}

impl fmt::Debug for PreparedResponse {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("PreparedResponse")
    }
}
