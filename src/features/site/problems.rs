//! The problems that follow from the site's document: rooms that are offline, another site, radios' logins, and the name of an edit that was overruled.

use crate::reporting::monitor::problem::{Code, Condition, list};
use lanradio_core::site::{Site, Symptom, View, logins};
use lanradio_core::wording::Wording;
use lanradio_wire::site::{Cause, Key};

/// The resident speakers that are not running.
pub(crate) fn offline_speakers(view: &View) -> impl Iterator<Item = Condition> {
    view.rooms.iter().flat_map(|room| {
        let offline = room.speakers.iter().filter(|speaker| !speaker.is_online());
        offline.map(|speaker| {
            let id = speaker.info.id.to_string();
            offline_speaker(room.name(), &id, room.main().is_online())
        })
    })
}

/// The condition of a site that stays apart from another on its network.
pub(crate) fn other_site(site: &Site) -> Option<Condition> {
    let names = list(site.nodes_apart().map(|node| node.presence.name.as_str()))?;
    let text = format!(
        "another site is running on this network, on {names}; the two share no rules, settings or alarm"
    );
    let remedy = Wording::with_command(
        "",
        "run lanradio site join on the computer that was brought here; it leaves its own rules and settings in a backup",
    );
    Some(Condition::new(Code::OtherSite, text, remedy).about("site"))
}

/// The radios whose logins anybody can read, or this node cannot.
pub(crate) fn radio_logins(site: &Site) -> Vec<Condition> {
    let condition = |name: &str, address: &str| {
        let (state, remedy) = if logins::is_sealed(address) {
            (
                "was saved under another passphrase",
                "save the radio again with its whole address".into(),
            )
        } else if site.keys().is_none() && logins::has_login(address) {
            (
                "can be read by anybody on the network",
                Wording::with_command(
                    "remove the radio, or give the site a passphrase",
                    " with lanradio key",
                ),
            )
        } else {
            return None;
        };
        Some(Condition::new(
            Code::RadioLogin,
            format!("the login of the radio {name} {state}"),
            remedy,
        ))
    };
    let saved = site.saved();
    saved
        .radios
        .iter()
        .filter_map(|radio| condition(&radio.name, &radio.address))
        .collect()
}

/// The condition of a site whose rules have no trusted time.
pub(crate) fn untrusted_clock() -> Condition {
    Condition::new(
        Code::ClockUntrusted,
        "no clock can be trusted, so the timetable does nothing",
        Wording::new(
            "set the time on the web page or with lanradio schedule time, or give one computer NTP or a battery clock",
            "set the time, or give one computer NTP or a battery clock",
        ),
    )
}

/// The symptom of an edit that was made at this node and has been overruled.
pub(crate) fn overruled_edit(site: &Site) -> Option<Symptom> {
    let setting = setting_name(site.overruled_edit()?, site);
    Some(Symptom::about(Cause::EditOverruled, &setting))
}

fn offline_speaker(room: &str, id: &str, has_other_speaker: bool) -> Condition {
    let text = if has_other_speaker {
        format!("a speaker of {room} is offline")
    } else {
        format!("{room} is offline")
    };
    let remedy = Wording::with_command(
        format!(
            "check its power and its network. To replace its computer and keep its settings, set up a new one and name it \"{room}\". \
         If it is no longer needed, remove it"
        ),
        format!(" in the web page's settings or with lanradio rooms remove {id:.8}"),
    );
    Condition::new(Code::RoomOffline, text, remedy)
        .in_room(room)
        .about(id)
}

/// What people call the setting in this field.
fn setting_name(key: &Key, site: &Site) -> String {
    let column = key.column.replace('_', " ");
    match (key.table.as_str(), key.row.as_str()) {
        ("timetable", "site") => "the time zone".into(),
        ("timetable", _) => "a day without bells".into(),
        ("settings", _) => format!("the site's {column}"),
        ("speakers", id) => {
            let view = site.view();
            let room = view.find_room(id).map_or("a room", |room| room.name());
            format!("the {} of {room}", column.trim_end_matches(" us"))
        }
        ("rules", _) => "a rule of the timetable".into(),
        ("days", _) => "the special days".into(),
        (table, _) => format!("the {table}"),
    }
}
