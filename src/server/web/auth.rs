//! Authentication for stations with a passphrase, and the refusal of clients that are not local.
//!
//! Nodes and the web page sign their requests; scripts send a password. The check uses only the request head, before the request takes
//! a connection slot or reaches the node.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::Extension;
use axum::body::{Body, to_bytes};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, Request, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use tokio::sync::Mutex;

use super::proxy;
use crate::api::code::ErrorCode;
#[cfg(test)]
use crate::api::description::Description;
use crate::api::error::RequestError;
use crate::api::http::body;
use crate::api::http::client::{RouteClient, Shared};
use crate::api::http::limits::Limits;
use crate::api::http::response::{content, refused};
use crate::api::json_list::MAX_LIST_BYTES;
use crate::features::outlets::routes::STREAM;
use crate::features::timetable::request::MAX_SOUND_FILE_BYTES;
use crate::network::http_client::NONCE;
use lanradio_core::wording::Wording;
use lanradio_sys::clock::Clock;
use lanradio_sys::random::{self, RandomError};
use lanradio_wire::keys::Password;
use lanradio_wire::signature::{ANSWER_TAG, Signed, Signer, Verifier};

/// The paths that need no authentication, because they reveal nothing about the station.
const PUBLIC_PATHS: [&str; 4] = ["/", "/qr.svg", "/opus-decoder.js", NONCE];

/// The path that tells any client its address, which the staff need to admit its network.
const ME: &str = "/api/v1/me";

/// The header in which the web page sends a signature if the URL has to stay the same, so that the browser can cache the response.
const SIGNATURE: &str = "x-lanradio-signature";

/// The paths to which the command line sends files, which it signs as a whole.
const FILE_PATHS: [&str; 6] = [
    "/api/v1/site/import",
    "/api/v1/schedule/sounds",
    "/api/v1/schedule/import",
    "/api/v1/schedule/import/preview",
    "/api/v1/schedule/holidays",
    "/api/v1/schedule/holidays/preview",
];

/// The access that a request is granted.
#[derive(Clone, Copy)]
pub(super) enum Access {
    /// The request is refused.
    Refused,
    /// The request is for a public path. It does not reach the node, and its connection stays pending.
    Public,
    /// The request has no key, and does not need one.
    Guest,
    /// The request has the password.
    Password,
    /// The request has a valid signature.
    Signed(Signed),
}

impl Access {
    fn has_key(self) -> bool {
        matches!(self, Access::Password | Access::Signed(_))
    }
}

/// The two ends of a request's connection.
#[derive(Clone, Copy)]
pub(super) struct Peer {
    pub(super) from: SocketAddr,
    /// The local address, which a signature covers.
    pub(super) at: SocketAddr,
}

/// The layer that decides a request's [`Access`], and adds that and the [`RouteClient`] to its extensions.
pub(super) async fn identify(
    Extension(authenticator): Extension<Arc<Authenticator>>,
    Extension(peer): Extension<Peer>,
    request: Request<Body>,
    next: Next,
) -> Response {
    let (mut head, body) = request.into_parts();
    let access = authenticator.check(&head, peer.at).await;
    let forwarded_for = proxy::forwarded_for(&head.headers, peer.from.ip());
    head.extensions.insert(access);
    head.extensions.insert(RouteClient {
        shared: Arc::clone(&authenticator.shared),
        from: peer.from,
        has_key: access.has_key(),
        was_staff: Arc::default(),
        forwarded_for,
    });
    next.run(Request::from_parts(head, body)).await
}

/// The layer that refuses a request without access. It also serves nonces, checks signed bodies, and tags the responses to nodes.
pub(super) async fn enforce(
    Extension(authenticator): Extension<Arc<Authenticator>>,
    Extension(access): Extension<Access>,
    request: Request<Body>,
    next: Next,
) -> Response {
    let shared = &authenticator.shared;
    let wants_nonce = request.uri().path() == NONCE && request.method() == Method::GET;
    match access {
        Access::Refused => {
            shared.refusals.keyless.fetch_add(1, Ordering::Relaxed);
            unauthorized(Wording::with_command(
                "this station has a passphrase",
                ": run lanradio key api, and send the password it prints as Authorization: Bearer PASSWORD",
            ))
        }
        _ if wants_nonce => {
            let verifier = authenticator.verifier.lock().await;
            content(
                "text/plain",
                format!("{:x}", verifier.nonce(authenticator.clock.now())),
            )
        }
        Access::Signed(signed) => match with_signed_body(request, signed, shared.limits).await {
            Some(request) if signed.by == Signer::Node => {
                tagged(next.run(request).await, signed).await
            }
            Some(request) => next.run(request).await,
            None => refused(
                ErrorCode::InvalidRequest,
                "the request body does not match its signature",
            ),
        },
        Access::Public | Access::Guest | Access::Password => next.run(request).await,
    }
}

/// The layer that refuses a client which the node does not admit, except at the public paths and [`ME`].
pub(super) async fn admit(client: RouteClient, request: Request<Body>, next: Next) -> Response {
    let path = request.uri().path();
    if is_public(request.method(), path) || path == ME {
        return next.run(request).await;
    }
    let node = client.node();
    match node.admit(client.from, client.shared.limits.answer).await {
        Ok(()) => next.run(request).await,
        // This status makes a client ask for the password, which a media player could not send.
        Err(error @ RequestError::NotLocal) if node.keys().is_some() && path != STREAM => {
            unauthorized(error.wording())
        }
        Err(error) => error.into_response(),
    }
}

#[cfg(test)]
pub(super) fn describe(api: &mut Description) {
    api.get(NONCE, "A nonce for signing requests")
        .public()
        .content(&["text/plain"]);
}

/// Authenticates the requests of one server.
pub(super) struct Authenticator {
    shared: Arc<Shared>,
    /// The lock is never contended, because one thread serves all requests. The router demands `Sync`.
    verifier: Mutex<Verifier>,
    clock: Clock,
}

impl Authenticator {
    pub(super) fn new(shared: Arc<Shared>) -> Result<Authenticator, RandomError> {
        let verifier = Verifier::new(random::secret()?).into();
        Ok(Authenticator {
            shared,
            verifier,
            clock: Clock::new(),
        })
    }

    /// Decides the access for a request that has arrived at the local address `at`.
    async fn check(&self, request: &Parts, at: SocketAddr) -> Access {
        let Some(keys) = self.shared.node.keys() else {
            return Access::Guest;
        };
        let path = request.uri.path();
        let method = &request.method;
        let reads = [Method::GET, Method::HEAD].contains(method);
        if is_public(method, path) {
            return Access::Public;
        }
        let target = signed_target(request);
        let signed = self.verifier.lock().await.verify(
            &keys,
            at,
            method.as_str(),
            &target,
            self.clock.now(),
        );
        let has =
            |password| bearer(request).is_some_and(|given| keys.has_password(password, given));
        match signed {
            Some(signed) if signed.by == Signer::Node => Access::Signed(signed),
            _ if is_for_nodes(path) => Access::Refused,
            Some(signed) => Access::Signed(signed),
            None if has(Password::Api) || reads && path == "/metrics" && has(Password::Metrics) => {
                Access::Password
            }
            // Any local client may listen, as on the multicast group, because an old internet radio cannot send a key.
            None if reads && path == STREAM => Access::Guest,
            None if self.shared.node.is_locked() || ["/stop", "/dismiss"].contains(&path) => {
                Access::Refused
            }
            None => Access::Guest,
        }
    }
}

/// Whether this is a path that other nodes use to copy music or to hand theirs over.
pub(super) fn is_for_nodes(path: &str) -> bool {
    let is_frames = path.starts_with("/tracks/") && !path.ends_with(".opus");
    is_frames
        || path.starts_with("/plan/")
        || path.starts_with("/library/")
        || path.starts_with("/api/v1/schedule/sounds/")
        || path == "/queue"
}

fn is_public(method: &Method, path: &str) -> bool {
    [Method::GET, Method::HEAD].contains(method)
        && (PUBLIC_PATHS.contains(&path) || path.starts_with("/page/"))
}

/// The request's target as it was signed, with the signature at its end.
fn signed_target(request: &Parts) -> String {
    let uri = &request.uri;
    let target = uri
        .path_and_query()
        .map_or(uri.path(), |target| target.as_str());
    let signature = request.headers.get(SIGNATURE);
    match signature.and_then(|signature| signature.to_str().ok()) {
        Some(signature) if uri.query().is_some() => format!("{target}&signature={signature}"),
        Some(signature) => format!("{target}?signature={signature}"),
        None => target.to_owned(),
    }
}

fn bearer(request: &Parts) -> Option<&str> {
    let (scheme, password) = request
        .headers
        .get(header::AUTHORIZATION)?
        .to_str()
        .ok()?
        .split_once(' ')?;
    scheme
        .eq_ignore_ascii_case("bearer")
        .then_some(password.trim())
}

fn unauthorized(why: impl Into<Wording>) -> Response {
    let mut response = refused(ErrorCode::PasswordRequired, why);
    response
        .headers_mut()
        .insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
    response
}

/// Reads the body if the signature covers one. Returns `None` if it cannot be read, or does not match.
async fn with_signed_body(
    request: Request<Body>,
    signed: Signed,
    limits: Limits,
) -> Option<Request<Body>> {
    let Some(hash) = signed.body else {
        return Some(request);
    };
    let (head, body) = request.into_parts();
    let limit_bytes = if FILE_PATHS.contains(&head.uri.path()) {
        MAX_SOUND_FILE_BYTES
    } else {
        limits.body_bytes
    };
    let bytes = body::read(body, limit_bytes, limits.idle).await.ok()?;
    (blake3::hash(&bytes) == hash).then(|| Request::from_parts(head, bytes.into()))
}

/// Authenticates a response to another node with a tag. Errors get none, because forging one achieves no more than dropping the response.
async fn tagged(response: Response, signed: Signed) -> Response {
    if !response.status().is_success() {
        return response;
    }
    let (mut head, body) = response.into_parts();
    let Ok(bytes) = to_bytes(body, MAX_LIST_BYTES).await else {
        return refused(ErrorCode::Internal, "the response is too long to sign");
    };
    if let Ok(tag) = HeaderValue::from_str(&signed.answer_tag(&bytes).to_hex()) {
        head.headers.insert(ANSWER_TAG, tag);
    }
    Response::from_parts(head, bytes.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signature_in_the_header_counts_as_the_last_parameter() {
        for (uri, signature, expected) in [
            ("/cover", Some("n.s..t"), "/cover?signature=n.s..t"),
            ("/cover?a=b", Some("n.s..t"), "/cover?a=b&signature=n.s..t"),
            ("/cover?signature=n.s..t", None, "/cover?signature=n.s..t"),
        ] {
            let mut request = Request::get(uri);
            if let Some(signature) = signature {
                request = request.header(SIGNATURE, signature);
            }
            let (head, ()) = request.body(()).unwrap().into_parts();
            assert_eq!(signed_target(&head), expected);
        }
    }

    #[test]
    fn requests_between_nodes_are_recognised_by_their_path() {
        for path in ["/tracks/00", "/plan/00abcd", "/queue"] {
            assert!(is_for_nodes(path), "{path}");
        }
        for path in [
            "/",
            "/status",
            "/programme",
            "/tracks/00.opus",
            "/api/v1/queue",
        ] {
            assert!(!is_for_nodes(path), "{path}");
        }
    }
}
