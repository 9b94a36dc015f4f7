//! The command with which a guest takes a wish back.

use super::remote::at_station;
use crate::api::command::{Command, Context, Group, commands};
use crate::api::error::RequestError;
use crate::api::http::response::HttpResult;
use crate::api::request::Done;
use crate::features::library::request::{Withdraw, WithdrawBody};
use crate::features::station::songs::track_id;
use lanradio_core::station::queue::EntryId;

commands! {
    Group::ORDINARY;
    "/api/v1/withdraw" => WithdrawBody,
}

impl Command for WithdrawBody {
    type Request = Withdraw;
    type Response = Done;

    async fn handle(self, cx: Context<Withdraw>) -> HttpResult<Done> {
        cx.client.call(at_station(&cx, to_request(&self)?)).await
    }
}

fn to_request(given: &WithdrawBody) -> HttpResult<Withdraw> {
    let song = given.song.as_deref().and_then(track_id).ok_or_else(|| {
        RequestError::Invalid(
            "withdraw needs a wish: set song to its id from GET /api/v1/queue".into(),
        )
    })?;
    Ok(Withdraw {
        song: EntryId(song.0),
        guest: given.guest,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(body: &str) -> HttpResult<Withdraw> {
        to_request(&serde_json::from_str(body).unwrap())
    }

    #[test]
    fn withdrawal_needs_a_song() {
        let withdraw = Withdraw {
            song: EntryId([9; 16]),
            guest: Some(3),
        };
        let body = format!(r#"{{"song":"{}","guest":3}}"#, withdraw.song);
        assert_eq!(parse(&body), Ok(withdraw));
        for body in ["{}", r#"{"song":"9"}"#] {
            let why = parse(body).unwrap_err().to_string();
            assert!(why.contains("needs a wish"), "{why}");
        }
    }
}
