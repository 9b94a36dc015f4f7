//! The groups in which the top-level help lists the commands.

/// Commands that the help lists under one heading.
#[derive(Clone, Copy, Debug)]
pub struct Group {
    /// The heading.
    pub title: &'static str,
    /// The names of the commands, the most useful first.
    pub commands: &'static [&'static str],
}

/// All groups, in the order of the help. Each command is in exactly one.
pub const GROUPS: [Group; 6] = [
    Group {
        title: "Play",
        commands: &[
            "send", "listen", "status", "qr", "search", "library", "playlist", "radio", "announce",
        ],
    },
    Group {
        title: "Queue",
        commands: &[
            "queue", "add", "play", "pause", "toggle", "stop", "next", "prev", "seek", "move",
            "remove", "clear", "undo", "shuffle", "repeat",
        ],
    },
    Group {
        title: "Rooms",
        commands: &["rooms", "volume", "stations", "tune", "sleep"],
    },
    Group {
        title: "Timetable",
        commands: &["schedule", "alarm"],
    },
    Group {
        title: "Set-up",
        commands: &["setup", "devices", "key", "site", "doctor"],
    },
    Group {
        title: "Advanced",
        commands: &["relay", "bridge", "sdp", "dismiss"],
    },
];
