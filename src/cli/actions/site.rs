//! The actions of `rooms` and `site`.

use super::Action;
use lanradio_core::site::room_settings::ROOM_SETTINGS;

pub(super) fn rooms() -> Vec<Action> {
    let of_room =
        |name| Action::new(name).argument("<ROOM>", "A room's name or id (see `lanradio rooms`)");
    let mut actions = vec![
        Action::bare().flags(&["expect", "json"]),
        of_room("rename")
            .details("Two computers to which you give the same name form one room, such as a stereo pair.")
            .argument("<NAME>", "Its new name; \"\" restores the computer's name")
            .example("pi-2 Terrace", "")
            .example("Terrace 'Roof terrace'", ""),
    ];
    actions.extend(ROOM_SETTINGS.iter().map(|setting| {
        of_room(setting.name())
            .details("To change one speaker of a stereo pair, give its id. A room that was started with this setting as a flag keeps that value.")
            .argument("<VALUE>", "The new value")
            .example(format!("Terrace {}", setting.example), "")
    }));
    actions.push(of_room("remove").example("Cellar", ""));
    actions
}

pub(super) fn site() -> Vec<Action> {
    vec![
        Action::new("guests")
            .details(
                "Guests can search and wish for songs, but cannot skip, change a volume or move a room. With a passphrase, whoever has its \
                 password is staff. Without one, only the computers that run `send` or `listen` are staff.",
            )
            .argument(
                "<on|wishes|off>",
                "With on, guests can wish for songs and upload them; with wishes, they can only wish; with off, nobody is a guest",
            )
            .example("wishes", "guests can only search and wish")
            .example("on", "they can also upload songs"),
        Action::new("wish-limit")
            .argument("<N>", "From 1 to 100; it is 3 at first")
            .example("5", ""),
        Action::new("max-volume")
            .details("A room that was started with --max-volume keeps its own limit.")
            .argument("<PERCENT>", "The highest volume that anybody can set; 200 removes the limit")
            .example("80", "no room plays louder than 80 %")
            .example("200", "no limit"),
        Action::new("name")
            .argument("<NAME>", "The new name; \"\" removes the name")
            .example("'Café Luna'", ""),
        Action::new("separate-streams")
            .details(
                "Every new station then behaves as with `send --unicast`, so VLC and other RTP players cannot play it. A station that is on \
                 air stays as it is until `lanradio stop`.",
            )
            .argument("<on|off>", "It is off at first")
            .example("on", "saves airtime on Wi-Fi"),
        Action::new("remove-station")
            .argument("<STATION>", "The station's name (see `lanradio rooms`)")
            .example("jazz", ""),
        Action::new("export")
            .details(
                "A backup holds the settings, stations, resident rooms, playlists, radios and timetable, but no queue, songs or sounds.",
            )
            .argument("[FILE]", "The file to write; omit it to print the backup")
            .example("site.json", ""),
        Action::new("import")
            .details("It needs a running `send` or `listen`. Rooms, playlists, radios and rules that are not in the backup stay as they are.")
            .argument("[FILE]", "A file from `lanradio site export`; omit it to read standard input")
            .example("site.json", ""),
        Action::new("reset")
            .details(
                "It deletes this computer's copy of the site, its queues and its cached songs, and keeps its uploads and its passphrase. \
                 Stop lanradio on this computer first. For the packaged services, run it with sudo.",
            )
            .example("", "before it moves to another building"),
    ]
}
