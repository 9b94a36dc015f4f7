//! Corrections and hints for command lines that clap would reject.
//!
//! Unambiguous arguments are reordered or joined before clap parses them.

use std::ffi::{OsStr, OsString};
use std::net::SocketAddr;
use std::path::Path;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command, Error};

use super::args::PLAYBACK_ROOM;
use super::tree;
use crate::base::spelling::suggestion;
use crate::sources::files::music_files;
use lanradio_sys::system::console;
use lanradio_sys::terminal::sanitize;

/// The units that are joined to a preceding number if they are typed as a separate word.
const UNITS: [&str; 21] = [
    "%", "us", "µs", "ms", "msec", "s", "sec", "second", "seconds", "min", "minute", "minutes",
    "h", "k", "kbps", "kbit/s", "MB", "MiB", "GB", "GiB", "percent",
];

/// Other programs' words for commands and flags, each with lanradio's. A suggestion by spelling would answer `resume` with `remove`.
const SYNONYMS: [(&str, &str); 13] = [
    ("resume", "play"),
    ("continue", "play"),
    ("unpause", "play"),
    ("skip", "next"),
    ("back", "prev"),
    ("receive", "listen"),
    ("mute", "volume mute"),
    ("unmute", "volume unmute"),
    ("version", "--version"),
    ("--repeat", "--loop"),
    ("--random", "--shuffle"),
    ("--device", "--output"),
    ("--latency", "--buffer"),
];

/// Normalises the arguments for clap.
///
/// `--buffer 500 ms` becomes `--buffer "500 ms"`. `--mpd ADDR:PORT` becomes `--mpd=ADDR:PORT`, which clap requires because a file may
/// follow `--mpd`. A command or an action that follows flags moves in front of them.
pub(super) fn words(typed: impl IntoIterator<Item = OsString>, cli: &Command) -> Vec<OsString> {
    let mut words: Vec<OsString> = Vec::new();
    for word in typed {
        let is_unit = word.to_str().is_some_and(|word| UNITS.contains(&word));
        let last = words.last();
        let flag = words.iter().nth_back(1);
        if is_unit && last.is_some_and(|last| is_value(last, flag)) {
            if let Some(number) = words.last_mut() {
                number.push(" ");
                number.push(word);
            }
        } else if last.is_some_and(|last| last == "--mpd") && is_socket(&word) {
            if let Some(flag) = words.last_mut() {
                flag.push("=");
                flag.push(word);
            }
        } else {
            words.push(word);
        }
    }
    let begins_with_flag = words.get(1).is_some_and(|word| is_flag(word));
    let names_command =
        |at: &usize| is_command(&words[*at], cli) && !takes_value(&words[*at - 1], cli);
    if begins_with_flag && let Some(at) = (1..words.len()).find(names_command) {
        words[1..=at].rotate_right(1);
    }
    match &mut words[..] {
        [_, help, topic @ ..] if help == "help" => {
            // Words after an action are its arguments, as in `help schedule day remove`.
            let depth = tree::path(cli, topic).len();
            if depth > 1 {
                words.truncate(2 + depth);
            }
        }
        [_, name, rest @ ..] => {
            if let Some(command) = cli.find_subcommand(name) {
                put_action_first(rest, command);
            }
        }
        _ => {}
    }
    words
}

/// Moves the action among the `words` after `command` to their front, because only the action knows its flags.
fn put_action_first(words: &mut [OsString], command: &Command) {
    let mut at = 0;
    while let Some(flag) = words.get(at).filter(|word| is_flag(word)) {
        at += if takes_value(flag, command) { 2 } else { 1 };
    }
    if let Some(action) = words.get(at).and_then(|word| command.find_subcommand(word)) {
        words[..=at].rotate_right(1);
        put_action_first(&mut words[1..], action);
    }
}

/// Whether `word` is a flag that requires a value. The next word is then that value, even if it looks like a command.
fn takes_value(word: &OsStr, command: &Command) -> bool {
    let word = word.to_str().unwrap_or_default();
    let mut flags = tree::flags(command);
    flags.retain(|flag| {
        let values = flag.get_num_args();
        flag.get_action().takes_values() && values.is_none_or(|values| values.min_values() > 0)
    });
    if let Some(long) = word.strip_prefix("--") {
        return flags.iter().any(|flag| flag.get_long() == Some(long));
    }
    // `-qs` needs the next word, but `-smain` includes its value.
    let needs_value = |short| flags.iter().any(|flag| flag.get_short() == Some(short));
    word.starts_with('-') && word.find(needs_value) == Some(word.len() - 1)
}

/// Whether `word` is, or ends in, a flag's numeric value, as in `--buffer 500` or `--buffer=500`.
fn is_value(word: &OsStr, before: Option<&OsString>) -> bool {
    let number = match word.to_str() {
        Some(word) if is_flag(OsStr::new(word)) => word.split_once('=').map(|(_, value)| value),
        word => word.filter(|_| before.is_some_and(|before| is_flag(before))),
    };
    let number = number.map(|number| number.replace(',', "."));
    number.is_some_and(|number| number.parse::<f64>().is_ok())
}

fn is_socket(word: &OsStr) -> bool {
    let word = word.to_str().unwrap_or_default();
    word.parse::<SocketAddr>().is_ok()
}

fn is_flag(word: &OsStr) -> bool {
    word.len() > 1 && word.as_encoded_bytes().starts_with(b"-")
}

fn is_command(word: &OsStr, cli: &Command) -> bool {
    cli.find_subcommand(word).is_some()
}

/// The error to print if the first word is not a command: how to send the music that it names, or else a similar command.
pub(super) fn answer(words: &[OsString], cli: &Command) -> Option<String> {
    let asks_about = |word: &&[OsString]| matches!(word, [help, _, ..] if help == "help");
    let words = words.get(1..)?;
    let words = Some(words)
        .filter(asks_about)
        .map_or(words, |words| &words[1..]);
    let word = words.first()?;
    // `play` takes the number of a song in the queue. If it is given music instead, suggest `send`.
    let is_number = |word: &OsString| {
        word.to_str()
            .is_some_and(|word| word.parse::<usize>().is_ok())
    };
    if word == "play"
        && let Some(music) = words.get(1).filter(|word| !is_number(word))
        && is_music(music)
    {
        return Some(how_to_send(&words[1..]) + "\n");
    }
    let clap_knows = ["-h", "--help", "help", "-V", "--version"];
    if is_command(word, cli) || clap_knows.iter().any(|known| word == known) {
        return None;
    }
    let shown = sanitize(&word.to_string_lossy());
    let bare = shown.trim_start_matches('-');
    if is_command(OsStr::new(bare), cli) {
        return Some(format!(
            "commands are written without dashes: lanradio {bare}\n"
        ));
    }
    if is_music(word) {
        return Some(how_to_send(words) + "\n");
    }
    let lowercase = shown.to_lowercase();
    let question = synonym(&lowercase)
        .map(|meant| format!("did you mean '{meant}'?"))
        .or_else(|| suggestion(&lowercase, cli.get_subcommands().map(Command::get_name)));
    let mistake = match question {
        _ if is_flag(word) => format!("'{shown}' needs a command."),
        Some(question) => format!("there is no command '{shown}'; {question}"),
        None => format!("there is no command '{shown}'."),
    };
    Some(format!("{mistake}\n{FIRST_COMMANDS}"))
}

/// A hint for an argument that clap rejects. `path` holds the command and the actions that were named.
pub(super) fn hint(error: &Error, path: &[&Command]) -> Option<String> {
    let (command, action) = (path.first()?, path.last()?);
    match (error.kind(), error.get(ContextKind::InvalidArg)) {
        (ErrorKind::UnknownArgument, Some(ContextValue::String(arg))) => {
            hint_for_synonym(arg, action).or_else(|| hint_for_unknown(arg, command))
        }
        (ErrorKind::ValueValidation | ErrorKind::InvalidValue, Some(ContextValue::String(arg)))
            if !arg.starts_with('-') && error.get(ContextKind::SuggestedValue).is_none() =>
        {
            hint_for_room(&error.get(ContextKind::InvalidValue)?.to_string(), command)
        }
        (ErrorKind::InvalidSubcommand, _) if action.has_subcommands() => {
            let names = Vec::from_iter(action.get_subcommands().map(Command::get_name));
            Some(format!("The actions are: {}.", names.join(", ")))
        }
        (ErrorKind::MissingRequiredArgument, _) => {
            Some(action.get_before_help()?.to_string().trim_end().into())
        }
        _ => None,
    }
}

fn synonym(word: &str) -> Option<&'static str> {
    let found = SYNONYMS.iter().find(|(other, _)| *other == word);
    found.map(|(_, meant)| *meant)
}

/// Suggests the flag for which `arg` is another word, if the help of `action` lists that flag.
fn hint_for_synonym(arg: &str, action: &Command) -> Option<String> {
    let long = synonym(arg)?.strip_prefix("--")?;
    let mut flags = action.get_arguments();
    let has_flag = flags.any(|flag| flag.get_long() == Some(long) && !flag.is_hide_set());
    has_flag.then(|| format!("Did you mean '--{long}'?"))
}

/// Suggests `--room` for a stray word that may be a room's name, if the command has that flag.
fn hint_for_room(word: &str, command: &Command) -> Option<String> {
    let takes_room = command
        .get_arguments()
        .any(|flag| flag.get_id() == PLAYBACK_ROOM);
    let word = sanitize(word);
    (takes_room && word.starts_with(char::is_alphabetic))
        .then(|| format!("If {word} is a room, use --room {}.", quoted(&word)))
}

fn hint_for_unknown(arg: &str, command: &Command) -> Option<String> {
    let is_match = |flag: &Arg| {
        !flag.is_hide_set()
            && flag
                .get_long()
                .is_some_and(|long| arg == format!("--{long}"))
    };
    let owners = command
        .get_subcommands()
        .filter(|action| action.get_arguments().any(is_match));
    let owners = Vec::from_iter(owners.map(Command::get_name)).join(" or ");
    if !owners.is_empty() {
        return Some(format!("{arg} works only with {command} {owners}."));
    }
    let is_word = !is_flag(OsStr::new(arg));
    let hint = match command.get_name() {
        "send" if LISTENER_FLAGS.contains(&arg) => {
            "Set this flag in each room, for example: lanradio listen --volume 50"
        }
        "listen" if is_word => {
            "`lanradio listen` takes no arguments: it finds the music by itself."
        }
        "volume" if arg == "--room" => "Name the room first, as in: lanradio volume kitchen 40",
        "rooms" | "tune" | "dismiss" if arg == "--room" => "Give the room's name without --room.",
        "rooms" | "tune" | "dismiss" | "site" | "playlist" | "radio" if is_word => {
            "Put a name with spaces in quotes."
        }
        "playlist" | "radio" if arg == "--room" => {
            "Use --station here; `lanradio rooms` shows each room's station."
        }
        "send" if arg == "--room" => {
            "To add to a room's music, use: lanradio add --room attic FILE"
        }
        // The room may have been any of the words, and clap names only the last.
        "play" | "seek" | "move" | "repeat" if is_word => "To choose a room, use --room NAME.",
        _ => return hint_for_room(arg, command),
    };
    Some(hint.into())
}

/// The end of the error about an unknown command.
const FIRST_COMMANDS: &str = "\
To play music, use `lanradio listen`, `lanradio send` and `lanradio stop`.
To check it, use `lanradio status` and `lanradio devices`.
For all commands, see `lanradio --help`.
";

/// Flags of `listen` that users often try on `send`.
const LISTENER_FLAGS: [&str; 4] = ["--volume", "--output", "-o", "--delay"];

fn is_music(word: &OsStr) -> bool {
    let path = Path::new(word);
    path.exists() || path.extension().is_some() || is_address(word)
}

fn is_address(word: &OsStr) -> bool {
    word.to_string_lossy().contains("://") || music_files::lacks_scheme(Path::new(word))
}

fn how_to_send(music: &[OsString]) -> String {
    // An invalid URL has a more specific error message.
    if let [word, ..] = music
        && is_address(word)
        && let Err(error) = music_files::find(&[word.into()])
    {
        return sanitize(&error.to_string());
    }
    let words = music
        .iter()
        .map(|word| quoted(&sanitize(&word.to_string_lossy())));
    let words: Vec<_> = words.collect();
    format!(
        "to play this in every room, run: lanradio send {}",
        words.join(" ")
    )
}

/// Quotes `word` for the shell, if necessary.
fn quoted(word: &str) -> String {
    let is_plain = |character: char| character.is_alphanumeric() || "/._-+:@%".contains(character);
    if word.chars().all(is_plain) {
        word.to_owned()
    } else {
        console::quoted(word)
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::cli::commands::Cli;

    fn read(line: &[&str]) -> Vec<OsString> {
        let typed = std::iter::once("lanradio").chain(line.iter().copied());
        words(typed.map(OsString::from), &Cli::command())
    }

    #[test]
    fn separate_address_or_unit_is_joined_to_its_flag() {
        let table: [(&[&str], &[&str]); 9] = [
            (
                &["listen", "--mpd", "[::1]:6601", "--once"],
                &["listen", "--mpd=[::1]:6601", "--once"],
            ),
            (&["send", "--mpd", "a.mp3"], &["send", "--mpd", "a.mp3"]),
            (
                &["listen", "--buffer", "500", "ms"],
                &["listen", "--buffer", "500 ms"],
            ),
            (
                &["listen", "--buffer=0,5", "s"],
                &["listen", "--buffer=0,5 s"],
            ),
            (
                &["listen", "-b", "1", "s", "--once"],
                &["listen", "-b", "1 s", "--once"],
            ),
            (
                &["send", "-b", "500", "ms", "a.mp3"],
                &["send", "-b", "500 ms", "a.mp3"],
            ),
            // These words may be file names.
            (&["send", "500", "ms"], &["send", "500", "ms"]),
            (&["send", "--name", "s", "s"], &["send", "--name", "s", "s"]),
            (&["send", "s"], &["send", "s"]),
        ];
        for (typed, meant) in table {
            assert_eq!(read(typed)[1..], *meant);
        }
    }

    #[test]
    fn flags_may_precede_the_command() {
        let table: [(&[&str], &[&str]); 6] = [
            (&["-v", "listen"], &["listen", "-v"]),
            (
                &["--name", "queue", "send", "x"],
                &["send", "--name", "queue", "x"],
            ),
            (&["-qo", "queue", "listen"], &["listen", "-qo", "queue"]),
            (
                &["--group", "239.1.2.3", "send", "a.mp3"],
                &["send", "--group", "239.1.2.3", "a.mp3"],
            ),
            (&["--help"], &["--help"]),
            (&["send", "listen"], &["send", "listen"]),
        ];
        for (typed, meant) in table {
            assert_eq!(read(typed)[1..], *meant);
        }
    }

    #[test]
    fn flags_may_precede_the_action() {
        for (typed, meant) in [
            (
                "schedule --label import add 8",
                "schedule add --label import 8",
            ),
            (
                "--room log schedule -q add 8",
                "schedule add --room log -q 8",
            ),
            (
                "schedule -q sounds --json rm a",
                "schedule sounds rm -q --json a",
            ),
            ("playlist -smain add delete", "playlist add -smain delete"),
            ("playlist -qs add play a", "playlist play -qs add a"),
            ("rooms -- remove -a", "rooms remove -- -a"),
            ("playlist -q dance delete", "playlist -q dance delete"),
        ] {
            let words = read(&Vec::from_iter(typed.split(' ')));
            assert_eq!(words[1..].join(OsStr::new(" ")), meant);
        }
    }

    #[test]
    fn synonym_wins_over_similar_spelling() {
        let cli = Cli::command();
        for (typed, meant) in [
            ("resume", "play"),
            ("Skip", "next"),
            ("receive", "listen"),
            ("mute", "volume mute"),
            ("version", "--version"),
            ("remvoe", "remove"),
        ] {
            let answer = answer(&read(&[typed]), &cli).unwrap();
            assert!(answer.contains(&format!("mean '{meant}'?")), "{answer}");
        }
    }

    #[test]
    fn synonym_of_a_flag_is_suggested_only_where_the_flag_exists() {
        let cli = Cli::command();
        for (line, hinted) in [
            (["send", "--repeat"], Some("Did you mean '--loop'?")),
            (["listen", "--device=2"], Some("Did you mean '--output'?")),
            (["listen", "--latency"], Some("Did you mean '--buffer'?")),
            (["listen", "--repeat"], None),
        ] {
            let words = read(&line);
            let error = cli.clone().try_get_matches_from(&words).unwrap_err();
            let hint = hint(&error, &tree::path(&cli, &words[1..]));
            assert_eq!(hint.as_deref(), hinted, "{line:?}");
        }
    }

    #[test]
    fn missing_or_unknown_command_gets_a_suggestion() {
        let cli = Cli::command();
        let answer = |line: &[&str]| answer(&read(line), &cli);
        for line in [&["listen"][..], &["help"], &["-h"], &["--version"], &[]] {
            assert_eq!(answer(line), None, "{line:?}");
        }
        assert_eq!(answer(&["help", "send"]), None);
        assert!(
            answer(&["help", "begin"])
                .unwrap()
                .contains("lanradio send")
        );
        for word in ["begin", "loud", "start", "--loud"] {
            let answer = answer(&[word]).unwrap();
            for command in ["send", "listen", "status", "stop", "devices"] {
                assert!(answer.contains(&format!("lanradio {command}")), "{answer}");
            }
            assert!(answer.contains(word), "{answer}");
        }
        let table: [(&[&str], &str); 8] = [
            (&["song.mp3"], "lanradio send song.mp3"),
            (
                &["My Song.mp3", "b.mp3", "--loop"],
                "lanradio send 'My Song.mp3' b.mp3 --loop",
            ),
            (&["play", "song.mp3"], "lanradio send song.mp3"),
            (
                &["rtsp://radio.example/live"],
                "ffmpeg -nostdin -v error -i 'rtsp://radio.example/live' -f wav - | lanradio send -",
            ),
            (
                &["http://radio.example/live"],
                "lanradio send http://radio.example/live",
            ),
            (&["radio.example/live"], "'http://radio.example/live'"),
            (&["--listen"], "lanradio listen"),
            (&["-send"], "lanradio send"),
        ];
        for (words, said) in table {
            let answer = answer(words).unwrap();
            let said = said.replace('\'', &console::quoted("")[..1]);
            assert!(answer.ends_with(&format!("{said}\n")), "{answer}");
        }
    }
}
