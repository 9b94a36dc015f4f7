//! Rules as a CSV file that spreadsheet programs open correctly, and that is read back as the same rules.

use super::cells::{ALL_ROOMS, UNNAMED_STATION, is_blank, means_all_rooms};
use super::days::ANY_TYPE;
use super::grid::{escape, trimmed};
use crate::days::DayType;
use crate::rule::{Action, MusicKind, Rule};
use crate::when::{Times, format_time};

/// "24h" keeps the night's times unambiguous after a spreadsheet program has dropped their leading zeros.
const HEADER: [&str; 14] = [
    "day type",
    "days",
    "start (24h)",
    "end",
    "every",
    "sound",
    "play",
    "shuffle",
    "volume",
    "rooms",
    "station",
    "label",
    "enabled",
    "ramp",
];
/// Without a byte order mark, Excel assumes a legacy code page.
const BYTE_ORDER_MARK: &str = "\u{feff}";

/// Writes a file that [`read`](super::read) turns into the same rules, except that playlists, radios and folders lose their
/// kind. No cell can become a formula.
pub fn write(rules: &[Rule]) -> Vec<u8> {
    // The last column is there only if a rule needs it.
    let has_ramps = rules.iter().any(|rule| rule.ramp.is_some());
    let width = HEADER.len() - usize::from(!has_ramps);
    let rows = rules
        .iter()
        .map(|rule| cells(rule).map(|cell| quoted(&escape(&cell)))[..width].join(","));
    let lines = [HEADER[..width].join(",")].into_iter().chain(rows);
    let text: String = lines.map(|line| line + "\r\n").collect();
    [BYTE_ORDER_MARK, &text].concat().into_bytes()
}

/// Whether a text begins like an export, which a spreadsheet program may have saved again with its own separators and quotes.
pub fn is_export(text: &str) -> bool {
    let header = text.lines().next().unwrap_or_default();
    let cells = header
        .split([',', ';', '\t'])
        .map(|cell| cell.trim_matches('"'));
    cells.take(2).eq(HEADER.into_iter().take(2))
}

fn cells(rule: &Rule) -> [String; 14] {
    let day_type = rule.when.day_type().map_or(ANY_TYPE, DayType::as_str);
    let days = rule.when.days().to_string();
    let (start, end) = match rule.when.times() {
        Times::At(time) => (time, None),
        Times::Span(start, end) | Times::Every(start, end, _) => (start, Some(end)),
    };
    let when = rule.when.to_string();
    let every = when.rsplit_once(" every ").map_or("", |(_, every)| every);
    let yes_or_no = |is_yes| if is_yes { "yes" } else { "no" };
    let music = match rule.music_kind {
        // An import tries these kinds first, so the plain name is enough.
        Some(MusicKind::Playlist | MusicKind::Radio | MusicKind::Folder)
            if rule.music().is_some_and(|name| !name.contains(':')) =>
        {
            rule.music().map(Into::into)
        }
        _ => rule.typed_music(),
    };
    let music = music.unwrap_or_default();
    let (sound, play, shuffle) = match &rule.action {
        Action::Announce(sound) => (&**sound, "", ""),
        Action::Play { shuffle, .. } => ("", &*music, yes_or_no(*shuffle)),
        Action::Volume(_) => ("", "", ""),
    };
    let volume = rule.volume().map(|percent| percent.to_string());
    let rooms = if rule.rooms.is_empty() && rule.station.is_none() && play.is_empty() {
        ALL_ROOMS.to_owned()
    } else {
        Vec::from_iter(rule.rooms.iter().map(|name| room(name))).join(", ")
    };
    let station = match rule.station.as_deref() {
        Some("") => UNNAMED_STATION,
        station => station.unwrap_or_default(),
    };
    let (start, end) = (format_time(start), end.map(format_time).unwrap_or_default());
    [
        day_type,
        &days,
        &start,
        &end,
        every,
        sound,
        play,
        shuffle,
        &volume.unwrap_or_default(),
        &rooms,
        station,
        &rule.label,
        yes_or_no(rule.is_enabled),
        &rule.ramp.map(|ramp| ramp.to_string()).unwrap_or_default(),
    ]
    .map(str::to_owned)
}

/// Formats a name for a list of rooms. It is quoted if it would otherwise be misread.
fn room(name: &str) -> String {
    if trimmed(name) == name && !is_blank(name) && !means_all_rooms(name) {
        quoted(name)
    } else {
        format!("\"{}\"", name.replace('"', "\"\""))
    }
}

/// Quotes a text as in RFC 4180, if it contains anything that a reader may take for a separator.
fn quoted(text: &str) -> String {
    if text.contains(|c: char| ",;|\"".contains(c) || c.is_control()) {
        format!("\"{}\"", text.replace('"', "\"\""))
    } else {
        text.to_owned()
    }
}
