//! Cross-origin requests from a web page whose own node is gone.
//!
//! A page that is playing the station cannot move to another node's address, because the browser would silence it there. It stays open and
//! sends its requests to the other node, with that node's id in the parameter `node`. The id is random and only the API reveals it, so it
//! serves as a CSRF token: a foreign web site cannot know it. Everything else about access control applies as usual.

use axum::body::Body;
use axum::http::{HeaderName, Request, header};
use axum::response::Response;

use crate::server::news::Rooms;
use crate::server::web::Client;
use crate::server::web::auth::{Access, NONCE};
use crate::station::request::GetRooms;

/// Lets the page read the timestamps from which it estimates the station's clock.
const TIMING_ALLOW_ORIGIN: HeaderName = HeaderName::from_static("timing-allow-origin");

/// Gets the response from `answer`. A cross-origin request with this node's id is handled like one from its own page, and may read the
/// response.
pub(in crate::server::web) async fn serve(
    client: &Client,
    access: Access,
    mut request: Request<Body>,
    answer: impl AsyncFnOnce(Request<Body>) -> Response,
) -> Response {
    let mut parameters = request.uri().query().unwrap_or_default().split('&');
    let is_visitor = match (parameters.find_map(|one| one.strip_prefix("node=")), access) {
        (None, _) | (_, Access::Refused) => false,
        // A request without the key must not reach the node's thread, and a nonce is no secret.
        (Some(_), Access::Public) => request.uri().path() == NONCE,
        (Some(id), _) => is_own_id(client, id).await,
    };
    let origin = is_visitor.then(|| request.headers_mut().remove(header::ORIGIN));
    let mut response = answer(request).await;
    if let Some(origin) = origin.flatten() {
        let headers = response.headers_mut();
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
        headers.insert(TIMING_ALLOW_ORIGIN, origin);
        headers.append(header::VARY, header::ORIGIN.into());
    }
    response
}

async fn is_own_id(client: &Client, id: &str) -> bool {
    let Ok(Rooms { rooms }) = client.call(GetRooms).await else {
        return false;
    };
    rooms
        .iter()
        .any(|room| room.is_here && room.id.to_string() == id)
}
