//! The request by which a route learns the role of its client. The site answers it.

use std::net::IpAddr;

use serde::Serialize;

use super::access::{ClientNetwork, Permission, Role, Scope};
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
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Me {
    /// The client's role.
    pub role: Role,
    /// Whether the client may read and listen. One that may not gets only the web page's files and this response.
    pub may_read: bool,
    /// Whether the client may upload songs.
    pub may_upload: bool,
    /// How many wishes of one guest can wait.
    pub wish_limit: u16,
    /// For a guest: the digits with which the ids of its own wishes end, on every computer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wish_tag: Option<String>,
    /// The address from which the request came. Behind a proxy or NAT, it is not the client's own.
    pub address: IpAddr,
    /// The network of that address, which explains why a client is a viewer.
    pub network: ClientNetwork,
}
