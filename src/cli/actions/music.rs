//! The actions of `library`, `playlist` and `radio`.

use super::Action;

pub(super) fn library() -> Vec<Action> {
    let list = |name| {
        Action::new(name)
            .flags(&["json"])
            .example("", "of the whole library")
    };
    vec![
        Action::bare().flags(&["json"]),
        list("genres"),
        list("years"),
        Action::new("rescan").example("", "now, instead of within a minute"),
        Action::new("forget")
            .details("The songs of an unavailable folder otherwise stay in the library, ready for its return.")
            .example("", "when a computer has gone for good"),
    ]
}

pub(super) fn playlist() -> Vec<Action> {
    const WORDS: &str =
        "Words to search the library for; omit them to take the current and upcoming songs";
    let named = |name| Action::new(name).argument("<NAME>", "The playlist's name");
    vec![
        Action::bare().flags(&["json"]),
        Action::new("list")
            .flags(&["json"])
            .example("", "the same as lanradio playlist"),
        named("show")
            .flags(&["json"])
            .example("Morning", "its songs, with their numbers"),
        named("play")
            .flags(&["shuffle", "loop", "next", "end", "station"])
            .example("Morning", "now")
            .example("Morning --shuffle --loop", "in random order, on repeat")
            .example("Morning --end", "after the songs in the queue"),
        named("save")
            .argument("[TEXT]...", WORDS)
            .flags(&["station"])
            .example("Morning", "the current and upcoming songs")
            .example("Evening miles davis", "an artist's songs"),
        named("add")
            .argument("[TEXT]...", WORDS)
            .flags(&["station"])
            .example("Morning take five", "a song from the library")
            .example("Morning", "the current and upcoming songs"),
        named("remove")
            .argument(
                "[N]...",
                "The songs' numbers in `lanradio playlist show`; omit them to delete the playlist",
            )
            .example("Morning 2 5", "its second and fifth songs"),
        named("move")
            .argument("<N>", "The song's number in `lanradio playlist show`")
            .argument("<TO>", "The song's new number")
            .example("Morning 5 1", "make the fifth song the first"),
        named("rename")
            .argument("<NEW_NAME>", "Its new name")
            .example("Morning 'Early shift'", ""),
        named("delete").example("Morning", "its songs stay in the library"),
    ]
}

pub(super) fn radio() -> Vec<Action> {
    let named = |name| Action::new(name).argument("<NAME>", "The radio's name");
    vec![
        Action::bare().flags(&["json"]),
        Action::new("list")
            .flags(&["json"])
            .example("", "the same as lanradio radio"),
        Action::new("play")
            .argument(
                "<NAME>",
                "A saved radio's name, or the http or https address of a stream",
            )
            .flags(&["next", "end", "station"])
            .example("Jazz", "now")
            .example("Jazz --station bar", "in the rooms of the station bar"),
        named("add")
            .argument(
                "<ADDRESS>",
                "The http or https address of its stream or playlist",
            )
            .example("Jazz https://example.org/jazz.mp3", ""),
        named("remove").example("Jazz", ""),
    ]
}
