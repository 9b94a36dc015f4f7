//! The routes of the timetable's sounds.

use axum::Router;

use super::Client;

pub(super) fn routes() -> Router<Client> {
    Router::new()
}
