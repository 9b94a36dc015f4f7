//! The `lanradio stations` command, which lists the stations on air on the network.

use serde_json::{Value, json};

use crate::console::{Console, title_of};
use crate::error::AppError;
use crate::monitor::table::aligned;
use crate::node::session::{CommonConfig, Session};
use crate::node::target::Target;
use lanradio_sys::sockets::Join;
use lanradio_sys::terminal::sanitize;
use lanradio_wire::control::{Message, State};
use lanradio_wire::directory::Listing;

/// The list, for people or as JSON. It is what the stations say of themselves: no key is needed, and none is checked.
///
/// # Errors
/// If the interface or the sockets cannot be used.
pub fn run(
    config: &CommonConfig,
    as_json: bool,
    console: &mut dyn Console,
) -> Result<String, AppError> {
    let mut session = Session::begin(config, &Target::default(), Join::CONTROL, console)?;
    let mut heard = None;
    session.survey(
        |_| false,
        |datagram| {
            if let Ok(Message::Heartbeat(beat)) = Message::parse(datagram.bytes) {
                heard = Some(beat).filter(|beat| !matches!(beat.state, State::Over(_)));
            }
        },
    );
    let mut stations: Vec<Value> = session.directory.on_air().map(to_json).collect();
    // A leader of the first release lists nothing.
    if let Some(beat) = heard.filter(|beat| {
        session
            .directory
            .name_of(config.group, beat.station)
            .is_none()
    }) {
        let (title, artist) = beat.tracks[0]
            .clone()
            .map(|song| (song.title, song.artist))
            .unwrap_or_default();
        let mut station = to_json(&Listing {
            name: String::new(),
            group: config.group,
            station: beat.station,
            leader: beat.name,
            title,
            artist,
            listeners: 0,
            has_key: false,
            is_over: false,
        });
        station["listeners"] = Value::Null;
        stations.push(station);
    }
    stations.sort_by_key(|station| station["name"].as_str().map(str::to_lowercase));
    Ok(match as_json {
        true => format!("{}\n", json!({ "stations": stations })),
        false if stations.is_empty() => format!("nothing is on air on {}\n", session.interface()),
        false => table(&stations),
    })
}

fn to_json(listing: &Listing) -> Value {
    json!({
        "name": Some(sanitize(&listing.name)).filter(|name| !name.is_empty()),
        "group": listing.group.to_string(), "station": listing.station.to_string(), "sent_by": sanitize(&listing.leader),
        "title": sanitize(&listing.title), "artist": sanitize(&listing.artist),
        "listeners": listing.listeners, "key": listing.has_key,
    })
}

fn table(stations: &[Value]) -> String {
    let mut rows = vec![["name", "group", "listeners", "passphrase", "playing"].map(String::from)];
    rows.extend(stations.iter().map(|station| {
        let text = |field: &str| station[field].as_str().unwrap_or("–");
        [
            text("name").into(),
            text("group").into(),
            station["listeners"]
                .as_u64()
                .map_or("–".into(), |count| count.to_string()),
            if station["key"] == true { "yes" } else { "no" }.into(),
            title_of(text("title"), text("artist")),
        ]
    }));
    aligned(&rows, [2; 5]).collect()
}
