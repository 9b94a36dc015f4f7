//! The refusal of requests from nodes with another protocol.
//!
//! A node states its protocol in every request. Browsers and users' programs state none, and are served as the API documents.

use axum::extract::Request;
use axum::middleware::Next;
use axum::response::Response;

use crate::api::code::ErrorCode;
use crate::api::http::response::refused;
use lanradio_wire::protocol::{HTTP_HEADER, PROTOCOL};

/// The layer that refuses a request with another protocol, without reading more of it.
pub(super) async fn check(request: Request, next: Next) -> Response {
    let Some(stated) = request.headers().get(HTTP_HEADER) else {
        return next.run(request).await;
    };
    let stated = stated
        .to_str()
        .ok()
        .and_then(|text| text.parse::<u8>().ok());
    let older = match stated {
        Some(PROTOCOL) => return next.run(request).await,
        Some(..PROTOCOL) => "the computer that asks",
        Some(_) => "the computer that answers",
        None => {
            let why = format!("the header {HTTP_HEADER} is not a protocol number; leave it out");
            return refused(ErrorCode::InvalidRequest, why);
        }
    };
    let why = format!("{older} runs an older lanradio, with another protocol; upgrade it");
    refused(ErrorCode::OutdatedNode, why)
}
