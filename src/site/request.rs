//! The requests about the whole site, and those that reach another station through this node.

use std::sync::Arc;

use super::report::Report;
use crate::api::access::{Permission, Scope};
use crate::api::calls::calls;
use crate::api::request::{Done, Request};
use crate::api::role::GetRole;
use crate::library::request::EnqueueAt;
use lanradio_core::site::{Edit, Saved};

calls! {
    /// A request about the whole site.
    SiteCall { GetSite, ExportSite, EditSite, GetSaved, GetRole }
}

calls! {
    /// A request for a station that the client names.
    ForwardCall { ForwardQuery, ForwardCommand, EnqueueAt }
}

/// The rooms and stations.
#[derive(Debug)]
pub struct GetSite;

impl Request for GetSite {
    type Response = Report;
    const PERMISSION: Permission = Permission::Read;
    const SCOPE: Scope = Scope::Site;
}

/// A backup of the site, as the text of its file.
#[derive(Debug)]
pub struct ExportSite;

impl Request for ExportSite {
    type Response = String;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// Edits the site, and responds once the edit is confirmed.
#[derive(Debug)]
pub struct EditSite {
    /// Identifies the command across retries.
    pub number: u64,
    /// The edit to make.
    pub edit: Edit,
}

impl Request for EditSite {
    type Response = Done;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}

/// The saved playlists and radios.
#[derive(Debug)]
pub struct GetSaved;

impl Request for GetSaved {
    type Response = Arc<Saved>;
    const PERMISSION: Permission = Permission::Read;
}

/// A GET request for a node of a station. The response is that node's JSON document.
#[derive(Debug)]
pub struct ForwardQuery {
    /// The station's name; empty for the unnamed one.
    pub station: String,
    /// The path and query to request from that node.
    pub path: String,
}

impl Request for ForwardQuery {
    type Response = Vec<u8>;
    const PERMISSION: Permission = Permission::Read;
    const SCOPE: Scope = Scope::Site;
}

/// A command for a node of a station. The response is that node's JSON document.
#[derive(Debug)]
pub struct ForwardCommand {
    /// The station's name; empty for the unnamed one.
    pub station: String,
    /// The path to request from that node.
    pub path: String,
    /// The command's JSON body.
    pub body: Vec<u8>,
}

impl Request for ForwardCommand {
    type Response = Vec<u8>;
    const PERMISSION: Permission = Permission::Control;
    const SCOPE: Scope = Scope::Site;
}
