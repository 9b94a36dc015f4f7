//! Tests that every command and action obeys or refuses its arguments.

use super::settings::Source;
use super::*;

const NEITHER: &[&str] = &[];
const STATION: &[&str] = &["--station"];
const NAME: &[&str] = &["--name"];
const BOTH: &[&str] = &["--station", "--name"];

/// Valid lines for every command and action, and the flags that each refuses. `setup` refuses `--station` only once it runs.
const LINES: &[(&str, &[&str])] = &[
    ("send a.wav", NEITHER),
    ("add a.wav", NEITHER),
    ("add --find jazz", NEITHER),
    ("listen", NEITHER),
    ("announce a.wav", NEITHER),
    ("announce a.wav --room Hall", NEITHER),
    ("announce a.wav --everywhere", STATION),
    ("announce --cancel", NEITHER),
    ("status", NEITHER),
    ("stop", NEITHER),
    ("queue", NEITHER),
    ("next", NEITHER),
    ("prev", NEITHER),
    ("pause", NEITHER),
    ("play 1", NEITHER),
    ("toggle", NEITHER),
    ("seek 10", NEITHER),
    ("remove 1", NEITHER),
    ("move 1 2", NEITHER),
    ("search jazz", NEITHER),
    ("library", NEITHER),
    ("library genres", NEITHER),
    ("library years", NEITHER),
    ("library rescan", NEITHER),
    ("library forget", BOTH),
    ("playlist", NEITHER),
    ("playlist list", NEITHER),
    ("playlist show Mix", NEITHER),
    ("playlist play Mix", NEITHER),
    ("playlist save Mix", NEITHER),
    ("playlist add Mix", NEITHER),
    ("playlist remove Mix 1", NEITHER),
    ("playlist remove Mix", NAME),
    ("playlist move Mix 1 2", NEITHER),
    ("playlist rename Mix New", NEITHER),
    ("playlist delete Mix", NAME),
    ("radio", NEITHER),
    ("radio list", NEITHER),
    ("radio play FM", NEITHER),
    ("radio add FM https://radio.invalid/a", NEITHER),
    ("radio remove FM", NEITHER),
    ("volume", NEITHER),
    ("volume Hall", NEITHER),
    ("volume Hall 10", NEITHER),
    ("volume 10", NAME),
    ("volume mute", NAME),
    ("rooms", NEITHER),
    ("rooms rename Hall Bar", NEITHER),
    ("rooms delay Hall -5ms", NEITHER),
    ("rooms channel Hall left", NEITHER),
    ("rooms bass Hall -3", NEITHER),
    ("rooms treble Hall 3", NEITHER),
    ("rooms device Hall USB", NEITHER),
    ("rooms remove Hall", NEITHER),
    ("tune Hall jazz", NEITHER),
    ("sleep 30m", BOTH),
    ("sleep off", BOTH),
    ("site guests on", STATION),
    ("site crossfade 5s", STATION),
    ("site wish-limit 3", STATION),
    ("site networks 10.88.0.0/24", BOTH),
    ("site max-volume 40", BOTH),
    ("site name Luna", STATION),
    ("site separate-streams on", BOTH),
    ("site remove-station jazz", STATION),
    ("site remove-station bar", NEITHER),
    ("site export", NEITHER),
    ("site import", BOTH),
    ("site reset", BOTH),
    ("site undo", BOTH),
    ("site join", BOTH),
    ("schedule", NEITHER),
    ("schedule list today", NEITHER),
    ("schedule add 08:00 --announce bell", NAME),
    ("schedule add 08:00 --announce bell --room Hall", STATION),
    ("schedule remove 1a", BOTH),
    ("schedule disable 1a", BOTH),
    ("schedule enable 1a", BOTH),
    ("schedule try 1a", BOTH),
    ("schedule log", NEITHER),
    ("schedule day", NEITHER),
    ("schedule day short wed", BOTH),
    ("schedule day remove wed", BOTH),
    ("schedule no-bells", BOTH),
    ("schedule no-bells --undo", BOTH),
    ("schedule import a.csv", BOTH),
    ("schedule import a.csv --dry-run", STATION),
    ("schedule export", NEITHER),
    ("schedule holidays a.ics", BOTH),
    ("schedule holidays a.ics --dry-run", NEITHER),
    ("schedule sound", NEITHER),
    ("schedule sound list", NEITHER),
    ("schedule sound add a.wav", NAME),
    ("schedule sound replace gong a.wav", BOTH),
    ("schedule sound remove gong", NEITHER),
    ("schedule zone", NEITHER),
    ("schedule zone UTC", STATION),
    ("schedule time", NEITHER),
    ("schedule time now", STATION),
    ("alarm", NEITHER),
    ("alarm siren", BOTH),
    ("alarm --clear", BOTH),
    ("qr", NEITHER),
    ("clear", NEITHER),
    ("undo", NEITHER),
    ("shuffle", NEITHER),
    ("repeat all", NEITHER),
    ("sdp", NEITHER),
    ("relay icecast://me@radio.invalid:8000/a", NEITHER),
    ("bridge", NEITHER),
    ("bridge 239.1.2.3", STATION),
    ("devices", NEITHER),
    ("stations", NEITHER),
    ("setup", NEITHER),
    ("key", NEITHER),
    ("key show", NEITHER),
    ("key page", NEITHER),
    ("key mpd", NEITHER),
    ("key api", NEITHER),
    ("key metrics", NEITHER),
    ("key enter", STATION),
    ("key next", STATION),
    ("key enter-next", STATION),
    ("key switch", STATION),
    ("key retire", STATION),
    ("doctor", NEITHER),
    ("dismiss", NAME),
    ("dismiss Hall", NEITHER),
];

/// Every command and action below `parent`, with the words that name it.
pub(super) fn all_commands(parent: &clap::Command) -> Vec<(String, &clap::Command)> {
    let mut all = Vec::new();
    for command in parent.get_subcommands() {
        all.push((command.get_name().to_owned(), command));
        let actions = all_commands(command).into_iter();
        all.extend(actions.map(|(name, action)| (format!("{command} {name}"), action)));
    }
    all
}

/// Parses and checks a command line, which may have single quotes.
pub(super) fn verdict(cli: &mut clap::Command, line: &str) -> Result<Command, String> {
    verdict_with_variable(cli, line, "")
}

/// The same, but the flag with the id `variable` counts as set by its variable.
fn verdict_with_variable(
    cli: &mut clap::Command,
    line: &str,
    variable: &str,
) -> Result<Command, String> {
    let words = typed::words(split(&format!("lanradio {line}")), cli);
    let matches = cli
        .try_get_matches_from_mut(words)
        .map_err(|error| error.to_string())?;
    let mut command = Cli::from_arg_matches(&matches).unwrap().command;
    let source = |flag: &str| {
        if flag == variable {
            Source::Variable
        } else {
            Settings::default().source(&matches, flag)
        }
    };
    conflicts::prefer_typed(&mut command, &source);
    conflicts::check("", &command, &source).map(|()| command)
}

fn split(line: &str) -> Vec<OsString> {
    let parts = line.split(['\'', '"']).enumerate();
    let words = parts.flat_map(|(at, part)| match at % 2 {
        0 => Vec::from_iter(part.split_whitespace()),
        _ => vec![part],
    });
    words.map(OsString::from).collect()
}

#[test]
fn every_command_and_action_has_a_line() {
    let cli = Cli::command();
    let named = Vec::from_iter(
        LINES
            .iter()
            .filter_map(|(line, _)| tree::path(&cli, &split(line)).pop()),
    );
    for (name, command) in all_commands(&cli) {
        let has_line = named.iter().any(|one| std::ptr::eq(*one, command));
        assert!(has_line || command.is_subcommand_required_set(), "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn station_and_name_are_refused_only_if_typed_where_they_would_mislead() {
    let cli = &mut Cli::command();
    for (line, refused) in LINES {
        verdict(cli, line).expect(line);
        for flag in BOTH {
            for line in [format!("{line} {flag} bar"), format!("{flag} bar {line}")] {
                let error = verdict(cli, &line).err();
                assert_eq!(error.is_some(), refused.contains(flag), "{line}: {error:?}");
                assert!(error.is_none_or(|error| error.contains(flag)), "{line}");
                verdict_with_variable(cli, &line, &flag[2..]).expect(&line);
            }
        }
    }
}

#[test]
fn room_and_extra_words_are_refused_unless_the_command_takes_them() {
    let take_rooms = [
        "announce a.wav",
        "schedule add",
        "schedule import",
        "add",
        "stop",
        "queue",
        "next",
        "prev",
        "pause",
        "play 1",
        "toggle",
        "seek",
        "remove",
        "move",
        "clear",
        "undo",
        "shuffle",
        "repeat",
        "sleep",
    ];
    let take_lists = [
        "send",
        "add a.wav",
        "search",
        "playlist save",
        "playlist add",
        "schedule remove",
        "schedule disable",
        "schedule enable",
    ];
    let cli = &mut Cli::command();
    for (line, _) in LINES {
        for (extra, takers) in [("--room Hall", &take_rooms[..]), ("x y z", &take_lists)] {
            let is_taken = takers.iter().any(|taker| line.starts_with(taker))
                && !line.contains("--everywhere");
            let line = format!("{line} {extra}");
            assert_eq!(verdict(cli, &line).is_ok(), is_taken, "{line}");
        }
    }
}

#[test]
fn flag_that_would_be_dropped_is_refused_by_name() {
    let cli = &mut Cli::command();
    for line in [
        "add a.wav --find=jazz",
        "send a.wav --input-channel=left",
        "send --live pipe --input-channel=left",
        "send --input --input-channel=middle",
        "send a.wav --live-threshold -50",
        "send --input --live-threshold -50",
        "send --input --live-idle 0 --live-threshold -50",
        "send --live pipe --live-threshold 50",
        "send --live pipe --live-threshold -121",
        "add a.wav --now --next",
        "pause --room Hall --station=jazz",
        "add a.wav --next --at=3",
        "add --find jazz --now --next",
        "add --find jazz --now --at=3",
        "add --find jazz --bitrate=64",
        "add --find jazz --no-loudness",
        "announce a.wav --cancel",
        "announce --cancel --input",
        "announce --cancel --everywhere",
        "bridge 239.1.2.3 --group=239.1.2.4",
        "playlist play Mix --next --end",
        "playlist save Mix --shuffle",
        "playlist add Mix --next",
        "playlist remove Mix --end",
        "playlist --shuffle",
        "playlist show --next",
        "playlist ls Mix --loop",
        "radio list --next",
        "radio play FM --next --end",
        "radio add FM https://radio.invalid/a --next",
        "schedule remove 1a --dry-run",
        "schedule day short wed --undo",
        "site reset --peer=hall",
    ] {
        let flag = line
            .split([' ', '='])
            .rfind(|word| word.starts_with("--"))
            .unwrap();
        let error = verdict(cli, line).expect_err(line);
        assert!(error.contains(flag), "{line}: {error}");
    }
}

#[test]
fn playlist_delete_refuses_the_number_of_a_song() {
    let error = verdict(&mut Cli::command(), "playlist delete Mix 2").unwrap_err();
    assert!(error.contains("unexpected argument '2'"), "{error}");
}

#[test]
fn harmless_flags_and_undocumented_spellings_are_accepted() {
    let cli = &mut Cli::command();
    for line in [
        "add a.wav --now",
        "alarm --clear --volume 80",
        "announce --cancel --chime",
        "library rescan --json",
        "playlist add Mix --end",
        "rooms --expect 2 rename Hall '' --json",
        "schedule days list",
        "schedule sounds rm gong --json",
        "site guests YES",
    ] {
        verdict(cli, line).expect(line);
    }
}

#[test]
fn variable_does_not_override_a_typed_target() {
    let cli = &mut Cli::command();
    let add = verdict_with_variable(cli, "add --find jazz --now --at 3", "now");
    assert!(matches!(add, Ok(Command::Add(args)) if !args.now));
    let announce = verdict_with_variable(cli, "announce a.wav --everywhere -s bar", "everywhere");
    assert!(matches!(announce, Ok(Command::Announce(args)) if !args.everywhere));
}

#[test]
fn flags_for_live_sound_reach_the_input_that_they_are_for() {
    use crate::sources::live::channel::InputChannel;

    let cli = &mut Cli::command();
    let mut live = |line: &str, variable: &str| {
        let Ok(Command::Send(args)) = verdict_with_variable(cli, line, variable) else {
            panic!("{line}");
        };
        let source = |flag: &str| match flag {
            "input" if line.contains("--input ") => Source::Typed,
            _ => Source::Default,
        };
        let live = node::live(&args.order, &source).unwrap();
        let idle_s = live.idle_time().map(|idle| idle.as_secs());
        (live.channel, idle_s, live.threshold_dbfs)
    };
    assert_eq!(
        live("send --input USB", ""),
        (InputChannel::Stereo, None, None)
    );
    let all = "send --input USB --input-channel left --live-idle 30s --live-threshold -47.5dB";
    assert_eq!(live(all, ""), (InputChannel::Left, Some(30), Some(-47.5)));
    let pipe = "send --live pipe --input-channel left --live-threshold -60";
    let expected = (InputChannel::Stereo, Some(5), Some(-60.0));
    assert_eq!(live(pipe, "input_channel"), expected);
}
