//! The routes of the timetable and the alarm.

use axum::Router;

use super::Client;

pub(super) fn routes() -> Router<Client> {
    Router::new()
}
