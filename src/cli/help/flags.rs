//! Selection of the flags that each command's help shows, their headings, and the footer.
//!
//! Every command accepts all shared flags ([`CommonArgs`]), so that one set of flags, variables and settings works everywhere. Listing them
//! all would bury the few that matter to a small command such as `next`. Only the long help of `send` and `listen` lists them all; the other
//! commands point there. A command's own flags say for themselves whether the short help shows them.

use std::sync::LazyLock;

use clap::{Arg, Args, Command, Id};

use super::Length;
use crate::cli::args::{CommonArgs, PLAYBACK_ROOM};
use crate::cli::tree::variable_of;
use lanradio_core::site::room_settings::ROOM_SETTINGS;

/// The last line of a long help that leaves out shared flags.
pub(super) const POINTER: &str =
    "For more flags (network, passphrase, logging), see `lanradio help listen`.";

/// How every long help explains variables.
pub(super) const VARIABLES: &str =
    "Flags are also variables: --key-file is LANRADIO_KEY_FILE, and so on.";

const ROOM: &str = "Room";

/// The headings in the long help of `send` and `listen`, in order, with the ids of their flags. The room settings are under [`ROOM`] too.
const HEADINGS: [(&str, &[&str]); 7] = [
    (
        ROOM,
        &[
            "name",
            "listen",
            "output",
            "volume",
            "max_volume",
            "amplifier",
            "amplifier_idle",
        ],
    ),
    ("Library", &["library", "allow_private_addresses"]),
    (
        "Live sound",
        &[
            "input",
            "input_channel",
            "live",
            "live_rate",
            "live_format",
            "live_idle",
            "live_threshold",
        ],
    ),
    (
        "Storage and takeover",
        &[
            "resident",
            "disk_cache",
            "upload_quota",
            "cache",
            "no_standby",
            "priority",
            "quorum",
        ],
    ),
    (
        "Access",
        &[
            "page",
            "http_name",
            "control",
            "mpd",
            "key_file",
            "ask_key",
            "no_key",
        ],
    ),
    (
        "Network",
        &[
            "buffer",
            "min_buffer",
            "max_buffer",
            "interface",
            "peer",
            "unicast",
            "group",
            "ttl",
            "http",
        ],
    ),
    ("Logging", &["verbose", "quiet", "color", "events"]),
];

/// Whether this is one of the flags that every command accepts.
pub fn is_shared(flag: &Arg) -> bool {
    static SHARED: LazyLock<Vec<Id>> = LazyLock::new(|| {
        let shared = CommonArgs::augment_args(Command::new(""));
        shared.get_arguments().map(Arg::get_id).cloned().collect()
    });
    SHARED.contains(flag.get_id())
}

/// Hides the shared flags that have no effect on the command or action at `path`.
pub(super) fn without_idle(command: Command, path: &[&str]) -> Command {
    command.mut_args(|flag| match (path, flag.get_id().as_str()) {
        (["schedule", "add"], "station") => flag.help("Only in the rooms of this station"),
        (["playlist", "play" | "save" | "add"] | ["radio", "play"], "station") => flag,
        (_, id) if is_shared(&flag) && has_no_effect(path[0], id) => flag.hide(true),
        _ => flag,
    })
}

/// Hides the shared flags that a command rarely needs, from its short help or from both.
pub(super) fn without_rare(command: Command, path: &[&str]) -> Command {
    let lists_all = lists_all(path[0]);
    let (common, further) = usual_flags(path[0]);
    command.mut_args(|flag| {
        let id = flag.get_id().as_str();
        if !is_shared(&flag) || common.contains(&id) {
            flag
        } else if lists_all || further.contains(&id) {
            flag.hide_short_help(true)
        } else {
            flag.hide(true)
        }
    })
}

/// Puts the flags of `send` and `listen` under headings. The other commands have too few to need them.
pub(super) fn with_headings(mut command: Command) -> Command {
    if !lists_all(command.get_name()) {
        return command;
    }
    for (heading, ids) in HEADINGS {
        let mut ids = Vec::from_iter(ids.iter().map(ToString::to_string));
        if heading == ROOM {
            ids.extend(
                ROOM_SETTINGS
                    .iter()
                    .map(|setting| setting.name().replace('-', "_")),
            );
        }
        for (place, id) in ids.iter().enumerate() {
            if command.get_arguments().any(|flag| flag.get_id() == id) {
                // This also moves the flag to the end, which puts the headings in order.
                command =
                    command.mut_arg(id, |flag| flag.help_heading(heading).display_order(place));
            }
        }
    }
    command
}

/// Ends a help page with the rule for variables, and the places that have more.
pub(super) fn with_footer(page: Command, path: &[&str], length: Length) -> Command {
    let name = path.join(" ");
    let mut lines = Vec::new();
    if length == Length::Long {
        lines.push(VARIABLES.into());
        lines.extend(exceptions(&page));
    }
    if page.has_subcommands() {
        lines.push(format!(
            "Each action has its own help: `lanradio help {name} ACTION`."
        ));
    }
    match (lists_all(&name), length) {
        (true, Length::Short) => lines.push(format!("For all flags, see `lanradio help {name}`.")),
        (false, Length::Long) => lines.push(POINTER.into()),
        _ => {}
    }
    if lines.is_empty() {
        page
    } else {
        page.after_help(lines.join("\n"))
    }
}

/// A sentence that names the exceptions to [`VARIABLES`] among the flags of `page`, if there are any.
fn exceptions(page: &Command) -> Option<String> {
    let exception = |flag: &Arg| {
        if flag.get_id() == PLAYBACK_ROOM {
            return Some("--room has none".into());
        }
        let (long, variable) = (flag.get_long()?, flag.get_env()?.to_str()?);
        (variable != variable_of(long)).then(|| format!("--{long} is {variable}"))
    };
    let shown = page.get_arguments().filter(|flag| !flag.is_hide_set());
    let all = Vec::from_iter(shown.filter_map(exception));
    (!all.is_empty()).then(|| format!("However, {}.", all.join(", ")))
}

fn lists_all(command: &str) -> bool {
    matches!(command, "send" | "listen")
}

/// The shared flags in a command's short help, and those that its long help adds.
fn usual_flags(command: &str) -> (&'static [&'static str], &'static [&'static str]) {
    match command {
        "send" => (&["station", "buffer", "verbose", "quiet"], &[]),
        "listen" => (&["station", "name", "buffer", "verbose", "quiet"], &[]),
        // These flags either end up in the SDP file or control logging.
        "sdp" => (
            &["station", "group"],
            &[
                "interface",
                "ttl",
                "name",
                "events",
                "verbose",
                "quiet",
                "color",
            ],
        ),
        "bridge" => (&["station", "interface"], &["ttl", "quiet"]),
        "doctor" => (&["station"], &["group", "interface", "peer"]),
        "rooms" | "tune" | "sleep" | "site" | "search" | "library" | "alarm" => (&[], &["quiet"]),
        "stations" => (&[], &["group", "interface", "peer"]),
        "devices" => (&[], &["group", "interface"]),
        "status" => (&["station", "verbose"], &[]),
        "key" => (&[], &["key_file", "quiet"]),
        "setup" => (&["name", "key_file", "no_key"], &[]),
        _ => (&["station"], &["quiet"]),
    }
}

fn has_no_effect(command: &str, flag: &str) -> bool {
    match (command, flag) {
        ("send" | "add" | "listen" | "announce", _) | ("relay", "http") => false,
        ("key", _) => !matches!(
            flag,
            "key_file" | "quiet" | "color" | "group" | "interface" | "peer" | "ttl"
        ),
        ("setup", _) => !matches!(flag, "name" | "key_file" | "no_key"),
        ("stations" | "devices", "station" | "key_file" | "ask_key" | "no_key") => true,
        ("schedule" | "alarm" | "site" | "library" | "playlist" | "radio", "station") => true,
        ("devices", "peer") => true,
        _ => matches!(flag, "buffer" | "quorum" | "http"),
    }
}
