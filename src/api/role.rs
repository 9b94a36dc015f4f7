//! The request by which a route learns the role of its client. The site answers it.

use serde::Serialize;

use super::access::{Permission, Role, Scope};
use super::request::Request;

/// What the client may do.
#[derive(Debug)]
pub struct GetRole;

impl Request for GetRole {
    type Response = Me;
    const PERMISSION: Permission = Permission::Read;
    const SCOPE: Scope = Scope::Site;
}

/// The response to [`GetRole`].
#[derive(Clone, Copy, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Me {
    /// The client's role.
    pub role: Role,
    /// Whether the client may upload songs.
    pub may_upload: bool,
    /// How many wishes of one guest can wait.
    pub wish_limit: u16,
}
