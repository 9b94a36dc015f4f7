//! Lookup of the web page's address for the `qr` command.

use std::net::SocketAddr;
use std::time::Duration;

use super::news::Rooms;
use super::queue::get;
use super::site::client::find_nodes;
use crate::console::Console;
use crate::error::AppError;
use crate::node::http_client::Job;
use crate::node::session::{CommonConfig, Session};
use crate::node::target::Target;
use lanradio_sys::sockets::{Join, ports};
use lanradio_wire::at_port;
use lanradio_wire::keys::Password;

const ROOMS: &str = "/api/v1/rooms";
/// How long a node may take to answer before the next one is asked.
const NODE_TIMEOUT: Duration = Duration::from_millis(500);
/// The longest answer: a thousand rooms.
const MAX_BYTES: usize = 512 << 10;

/// The page of this computer if it runs a node, or else the leader's. With nothing on air, the page of any node of the site. None if
/// Ctrl-C came first.
///
/// # Errors
/// If there is no such page, or nobody answers.
pub fn find(
    config: &CommonConfig,
    target: &Target,
    console: &mut dyn Console,
) -> Result<Option<String>, AppError> {
    let mut session = Session::begin(config, target, Join::CONTROL, console)?;
    // Browsers keep to themselves what stands behind the #.
    let password = target
        .passphrase
        .as_ref()
        .map(|passphrase| passphrase.keys().first.password(Password::Page));
    let key = password
        .map(|password| format!("/#key={password}"))
        .unwrap_or_default();
    if let Some(page) = of_this_computer(&session) {
        return Ok(Some(page + &key));
    }
    let rooms = match get(&mut session, ROOMS, console) {
        Ok(Some(rooms)) => rooms,
        Ok(None) => return Ok(None),
        Err(error @ AppError::NoStation { .. }) => {
            return Ok(Some(of_any_node(&mut session).ok_or(error)? + &key));
        }
        Err(error) => return Err(error),
    };
    let none =
        "the sender has no web page that other devices can open (see lanradio help send, --page)";
    let page = page_of(&rooms).ok_or_else(|| AppError::Refused(none.into()));
    page.map(|page| Some(page + &key))
}

/// Asks on the ports that nodes of this station take, at this computer's own address: there is nobody on most of them.
fn of_this_computer(session: &Session) -> Option<String> {
    let own = session.sockets.local_addr();
    ports::of_nodes(session.group.port()).find_map(|port| page_at(at_port(own, port), session))
}

fn of_any_node(session: &mut Session) -> Option<String> {
    let mut nodes = find_nodes(session).into_iter();
    nodes.find_map(|addr| page_at(addr, session))
}

fn page_at(addr: SocketAddr, session: &Session) -> Option<String> {
    let job = Job {
        key: 0,
        addr,
        path: ROOMS.into(),
        body: None,
        limit_bytes: MAX_BYTES,
        patience: NODE_TIMEOUT,
    };
    let answer = session.fetch(&job);
    page_of(&serde_json::from_slice(&answer.ok()?).ok()?)
}

/// The page of the one that answers.
fn page_of(rooms: &Rooms) -> Option<String> {
    let here = rooms.rooms.iter().find(|room| room.is_here)?;
    let page = here.page.as_ref()?;
    Some(page.trim_end_matches('/').to_owned())
}
