//! The commands that take back a change, or give up the whole site for another.

use serde::{Deserialize, Serialize};

use crate::api::command::{Command, Context, Group, commands};
use crate::api::http::response::HttpResult;
use crate::features::site::request::{JoinSite, Joined, UndoChange, Undone};
use lanradio_core::site::ChangeId;

commands! {
    Group::ORDINARY;
    "/api/v1/site/undo" => UndoSiteChange,
    "/api/v1/site/join" => JoinOtherSite,
}

/// Take back a change of a rule, a playlist, a radio or a setting.
///
/// If somebody has changed the same thing since, the command is refused and changes nothing.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct UndoSiteChange {
    /// The `change` in the response to an edit. Without it, the latest change that can be undone is meant.
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    pub(crate) change: Option<ChangeId>,
}

impl Command for UndoSiteChange {
    type Request = UndoChange;
    type Response = Undone;

    async fn handle(self, cx: Context<UndoChange>) -> HttpResult<Undone> {
        let (number, change) = (cx.number, self.change);
        cx.send(UndoChange { number, change }).await
    }
}

/// Give up this computer's site, and join the other one on its network.
///
/// The other running computers of its site follow. Each first writes a backup.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct JoinOtherSite {}

impl Command for JoinOtherSite {
    type Request = JoinSite;
    type Response = Joined;

    async fn handle(self, cx: Context<JoinSite>) -> HttpResult<Joined> {
        cx.send(JoinSite).await
    }
}
