//! Cross-origin requests from a web page whose own node is gone.
//!
//! A page that moved to another node's address at once would lose its pending commands, and the browser would silence it there. It stays
//! open and sends its requests to the other node, with that node's id in the parameter `node`. The id is random and only the API reveals
//! it, so it serves as a CSRF token: a foreign web site cannot know it. Everything else about access control applies as usual.

use axum::Extension;
use axum::body::Body;
use axum::http::{HeaderName, Request, header};
use axum::middleware::Next;
use axum::response::Response;

use super::auth::Access;
use crate::api::http::client::RouteClient;
use crate::features::station::news::Rooms;
use crate::features::station::request::GetRooms;
use crate::network::http_client::NONCE;
use lanradio_wire::NodeId;

/// Lets the page read the timestamps from which it estimates the station's clock.
const TIMING_ALLOW_ORIGIN: HeaderName = HeaderName::from_static("timing-allow-origin");

/// The layer that treats a cross-origin request with this node's id as same-origin, and adds the CORS headers to its response.
pub(super) async fn allow(
    client: RouteClient,
    Extension(access): Extension<Access>,
    Extension(process): Extension<Option<NodeId>>,
    mut request: Request<Body>,
    next: Next,
) -> Response {
    let uri = request.uri();
    let mut parameters = uri.query().unwrap_or_default().split('&');
    let is_visitor = match (parameters.find_map(|one| one.strip_prefix("node=")), access) {
        (None, _) | (_, Access::Refused) => false,
        // A request without the key must not reach the node's thread, and a nonce is no secret.
        (Some(_), Access::Public) => uri.path() == NONCE,
        (Some(id), _) => is_own_id(&client, process, id).await,
    };
    let origin = is_visitor.then(|| request.headers_mut().remove(header::ORIGIN));
    let mut response = next.run(request).await;
    if let Some(origin) = origin.flatten() {
        let headers = response.headers_mut();
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
        headers.insert(TIMING_ALLOW_ORIGIN, origin);
        headers.append(header::VARY, header::ORIGIN.into());
    }
    response
}

/// Whether `id` is this node's, in its site or in its station.
async fn is_own_id(client: &RouteClient, process: Option<NodeId>, id: &str) -> bool {
    if process.is_some_and(|process| process.to_string() == id) {
        return true;
    }
    let Ok(Rooms { rooms }) = client.call(GetRooms).await else {
        return false;
    };
    rooms
        .iter()
        .any(|room| room.is_here && room.id.to_string() == id)
}
