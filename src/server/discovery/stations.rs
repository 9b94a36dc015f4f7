//! The `lanradio stations` command, which lists the stations on air on the network.

use serde::Serialize;
use serde_json::json;

use crate::base::console::{Console, title_of};
use crate::base::error::AppError;
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use crate::reporting::monitor::table::columns;
use lanradio_sys::sockets::Join;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::directory::Listing;

/// Returns the list, as a table or as JSON. It shows what the stations report about themselves: no key is needed, and none is checked.
///
/// # Errors
/// If the interface or the sockets cannot be used.
pub fn run(
    config: &NetworkConfig,
    as_json: bool,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let mut transport = Transport::begin(config, &Target::default(), Join::CONTROL, console)?;
    transport.survey(|_| false, |_| {});
    let mut stations: Vec<Station> = transport.directory.on_air().map(Station::of).collect();
    stations.sort_by_key(|station| station.name.as_deref().map(str::to_lowercase));
    Ok(if as_json {
        format!("{}\n", json!({ "stations": stations }))
    } else if stations.is_empty() {
        format!("nothing is on air on {}\n", transport.interface())
    } else {
        table(&stations)
    })
}

/// One entry of the list.
#[derive(Serialize)]
struct Station {
    name: Option<String>,
    group: String,
    station: String,
    sent_by: String,
    title: String,
    artist: String,
    listeners: u64,
    key: bool,
}

impl Station {
    fn of(listing: &Listing) -> Station {
        Station {
            name: Some(sanitize(&listing.name)).filter(|name| !name.is_empty()),
            group: listing.group.to_string(),
            station: listing.station.to_string(),
            sent_by: sanitize(&listing.leader),
            title: sanitize(&listing.title),
            artist: sanitize(&listing.artist),
            listeners: listing.listeners.into(),
            key: listing.has_key,
        }
    }
}

fn table(stations: &[Station]) -> String {
    let mut rows = vec![["name", "group", "rooms", "passphrase", "playing"].map(String::from)];
    rows.extend(stations.iter().map(|station| {
        [
            station.name.as_deref().unwrap_or("–").into(),
            station.group.clone(),
            station.listeners.to_string(),
            if station.key { "yes" } else { "no" }.into(),
            title_of(&station.title, &station.artist),
        ]
    }));
    columns(&rows)
}
