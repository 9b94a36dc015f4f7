//! Authentication for stations with a passphrase.
//!
//! Nodes and the web page sign their requests; scripts send a password. The check uses only the request head, before the request takes
//! a connection slot or reaches the node.

use std::cell::RefCell;
use std::net::SocketAddr;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::{HeaderValue, Method, Request, header};
use axum::response::Response;

use super::places::is_for_nodes;
use super::{Limits, body, content, refused};
use crate::control::json_list::MAX_LIST_BYTES;
use crate::control::request::NodeHandle;
use crate::control::timetable::request::MAX_SOUND_FILE_BYTES;
pub(super) use crate::node::http_client::NONCE;
use lanradio_sys::clock::Clock;
use lanradio_sys::random::{self, RandomError};
use lanradio_wire::keys::Password;
use lanradio_wire::signature::{ANSWER_TAG, Signed, Signer, Verifier};

/// What is the same at every station.
const PUBLIC: [&str; 4] = ["/", "/qr.svg", "/opus-decoder.js", NONCE];

/// The paths to which the command line sends files, which it signs as a whole.
const TAKE_FILES: [&str; 3] = [
    "/api/v1/schedule/sounds",
    "/api/v1/schedule/import",
    "/api/v1/schedule/holidays",
];
/// How long such a file may take to arrive.
const FILE_WITHIN: Duration = Duration::from_secs(60);

/// On what terms a request is served.
#[derive(Clone, Copy)]
pub(super) enum Pass {
    /// It is not.
    Refused,
    /// In the lobby: it asks nothing of the node.
    Public,
    /// Without the key, which is not demanded of it.
    Guest,
    /// It has the password.
    Password,
    /// It is signed.
    Signed(Signed),
}

impl Pass {
    pub(super) fn has_key(self) -> bool {
        matches!(self, Pass::Password | Pass::Signed(_))
    }
}

/// One server's door.
pub(super) struct Door {
    node: NodeHandle,
    verifier: RefCell<Verifier>,
    clock: Clock,
}

impl Door {
    pub(super) fn new(node: NodeHandle) -> Result<Door, RandomError> {
        let verifier = Verifier::new(random::secret()?).into();
        Ok(Door {
            node,
            verifier,
            clock: Clock::new(),
        })
    }

    /// Judges a request that has come to the address `at`.
    pub(super) fn pass<B>(&self, request: &Request<B>, at: SocketAddr) -> Pass {
        let Some(keys) = self.node.keys() else {
            return Pass::Guest;
        };
        let (path, method) = (request.uri().path(), request.method());
        let reads = [Method::GET, Method::HEAD].contains(method);
        if reads && (PUBLIC.contains(&path) || path.starts_with("/page/")) {
            return Pass::Public;
        }
        let target = request
            .uri()
            .path_and_query()
            .map_or(path, |target| target.as_str());
        let signed =
            self.verifier
                .borrow_mut()
                .verify(&keys, at, method.as_str(), target, self.clock.now());
        let has = |password| bearer(request).is_some_and(|said| keys.has_password(password, said));
        match signed {
            Some(signed) if signed.by == Signer::Node => Pass::Signed(signed),
            _ if is_for_nodes(path) && !(reads && path == "/programme") => Pass::Refused,
            Some(signed) => Pass::Signed(signed),
            None if has(Password::Api) || reads && path == "/metrics" && has(Password::Metrics) => {
                Pass::Password
            }
            // Anybody may listen, as on the group: an old radio cannot show a key.
            None if reads && path == super::listening::STREAM => Pass::Guest,
            None if self.node.is_locked()
                || ["/stop", "/programme", "/dismiss"].contains(&path) =>
            {
                Pass::Refused
            }
            None => Pass::Guest,
        }
    }

    /// Answers a request, by `route` if it gets that far.
    pub(super) async fn answer(
        &self,
        pass: Pass,
        request: Request<Body>,
        limits: Limits,
        route: impl AsyncFnOnce(Request<Body>) -> Response,
    ) -> Response {
        match pass {
            Pass::Refused => unauthorized(),
            _ if request.uri().path() == NONCE && request.method() == Method::GET => content(
                "text/plain",
                format!("{:x}", self.verifier.borrow().nonce(self.clock.now())),
            ),
            Pass::Signed(signed) => match with_signed_body(request, signed, limits).await {
                Some(request) if signed.by == Signer::Node => {
                    tagged(route(request).await, signed).await
                }
                Some(request) => route(request).await,
                None => refused(400, "the request body does not match its signature"),
            },
            Pass::Public | Pass::Guest | Pass::Password => route(request).await,
        }
    }
}

fn bearer<B>(request: &Request<B>) -> Option<&str> {
    let (scheme, password) = request
        .headers()
        .get(header::AUTHORIZATION)?
        .to_str()
        .ok()?
        .split_once(' ')?;
    scheme
        .eq_ignore_ascii_case("bearer")
        .then_some(password.trim())
}

fn unauthorized() -> Response {
    let why = "this station has a passphrase: run lanradio key api, and send the password it prints as Authorization: Bearer PASSWORD";
    let mut response = refused(401, why);
    response
        .headers_mut()
        .insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
    response
}

async fn with_signed_body(
    request: Request<Body>,
    signed: Signed,
    limits: Limits,
) -> Option<Request<Body>> {
    let Some(hash) = signed.body else {
        return Some(request);
    };
    let (head, body) = request.into_parts();
    let (timeout, limit_bytes) = match TAKE_FILES.contains(&head.uri.path()) {
        true => (FILE_WITHIN, MAX_SOUND_FILE_BYTES),
        false => (limits.idle, limits.body_bytes),
    };
    let bytes = tokio::time::timeout(timeout, body::read(body, limit_bytes))
        .await
        .ok()?
        .ok()?;
    (blake3::hash(&bytes) == hash).then(|| Request::from_parts(head, bytes.into()))
}

/// Only success has a tag: a refusal is worth no more than silence.
async fn tagged(response: Response, signed: Signed) -> Response {
    if !response.status().is_success() {
        return response;
    }
    let (mut head, body) = response.into_parts();
    let Ok(bytes) = to_bytes(body, MAX_LIST_BYTES).await else {
        return refused(500, "the response is too long to sign");
    };
    if let Ok(tag) = HeaderValue::from_str(&signed.answer_tag(&bytes).to_hex()) {
        head.headers.insert(ANSWER_TAG, tag);
    }
    Response::from_parts(head, bytes.into())
}
