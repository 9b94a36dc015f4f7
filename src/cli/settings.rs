//! Parser for settings files, in which each line sets the default of one flag.
//!
//! Because settings become defaults, clap's own precedence (flag, variable, default) does the rest, every new flag is also a setting, and
//! the help shows the values in effect on this computer.

use std::any::TypeId;
use std::ffi::OsString;
use std::path::PathBuf;

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};

use super::args::PLAYBACK_ROOM;
use super::settings_files::is_open_to_others;
use super::tree;
use crate::base::settings_text::{Line, flag_name};
use crate::base::spelling::suggestion;
use crate::sources::files::names::in_home;
use lanradio_sys::system::files::with_variables;
use lanradio_sys::terminal::{cut, sanitize};

/// Errors truncate an invalid word to this many columns.
const MAX_SHOWN_COLUMNS: usize = 40;
/// Why a file that others can write must not name a program.
const OPEN_TO_OTHERS: &str = "any user can create this file, so it cannot name a program; move this line to your own settings file";

/// The settings of all files. A later one overrides an earlier one.
#[derive(Debug, Default)]
pub(super) struct Settings(Vec<Setting>);

#[derive(Debug)]
struct Setting {
    /// The section's command. `None` applies to all commands that have the flag.
    command: Option<String>,
    flag: clap::Id,
    /// An empty value restores the flag's own default.
    value: OsString,
    /// The file and line number, for error messages.
    place: String,
}

/// The origin of a flag's value, in ascending order of precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    Default,
    /// A settings file, with the setting's index in [`Settings`].
    File(usize),
    Variable,
    Typed,
}

/// Returns the origin of a flag's value, given the flag's id.
pub(super) type Sources<'a> = &'a dyn Fn(&str) -> Source;

impl Settings {
    /// Parses the texts of `files`, which are in ascending order of precedence.
    ///
    /// # Errors
    /// If a line does not set a flag of `cli` to a valid value. The error names the first such line, and suggests a correction.
    pub(super) fn parse(files: &[(PathBuf, String)], cli: &Command) -> Result<Settings, String> {
        let mut settings = Vec::new();
        for (path, text) in files {
            let mut section = None;
            for (line, number) in text.lines().map(Line::parse).zip(1..) {
                let place = format!("{}, line {number}", path.display());
                let wrong = |what| sanitize(&format!("{place}: {what}"));
                match line {
                    Line::Empty => {}
                    Line::Section(name) => section = Some(command_named(name, cli).map_err(wrong)?),
                    Line::Setting(key, value) => {
                        let flag = flag_named(key, section, cli).map_err(wrong)?;
                        if flag.get_id() == "amplifier" && is_open_to_others(path) {
                            return Err(wrong(OPEN_TO_OTHERS.into()));
                        }
                        settings.push(Setting {
                            command: section.map(|command| command.get_name().to_owned()),
                            flag: flag.get_id().clone(),
                            value: expanded(flag, checked(flag, key, value).map_err(wrong)?),
                            place,
                        });
                    }
                }
            }
        }
        Ok(Settings(settings))
    }

    /// Installs the settings as the defaults of `cli`. A command's section holds for all its actions.
    pub(super) fn apply(&self, cli: Command) -> Command {
        cli.mut_subcommands(|command| {
            let name = command.get_name().to_owned();
            tree::map_flags(
                command,
                &|flag| match self.find(&name, flag.get_id().as_str()) {
                    Some(at) => flag.default_value(&self.0[at].value),
                    None => flag,
                },
            )
        })
    }

    /// The origin of the value of the flag with this id.
    pub(super) fn source(&self, matches: &ArgMatches, flag: &str) -> Source {
        let Some((command, matches)) = matches.subcommand() else {
            return Source::Default;
        };
        match tree::innermost(matches).value_source(flag) {
            Some(ValueSource::CommandLine) => Source::Typed,
            Some(ValueSource::EnvVariable) => Source::Variable,
            _ => self
                .find(command, flag)
                .map_or(Source::Default, Source::File),
        }
    }

    /// Lists the values that come from a file, one a line. This explains an error about a flag that the user never typed.
    pub(super) fn in_use(&self, matches: &ArgMatches) -> String {
        let flags = tree::innermost(matches).ids();
        let line = |flag: &clap::Id| match self.source(matches, flag.as_str()) {
            Source::File(at) => Some(format!(
                "--{} comes from {}.\n",
                flag.as_str().replace('_', "-"),
                self.0[at].place
            )),
            _ => None,
        };
        flags.filter_map(line).collect()
    }

    fn find(&self, command: &str, flag: &str) -> Option<usize> {
        let applies = |one: &Setting| {
            one.flag == flag && one.command.as_ref().is_none_or(|only| only == command)
        };
        let last = self.0.iter().rposition(applies);
        last.filter(|at| !self.0[*at].value.is_empty())
    }
}

fn command_named<'a>(name: &str, cli: &'a Command) -> Result<&'a Command, String> {
    cli.find_subcommand(name.to_lowercase()).ok_or_else(|| {
        let remedy = suggestion(name, cli.get_subcommands().map(Command::get_name));
        let remedy =
            remedy.unwrap_or("a section heading must name a command, such as [listen]".into());
        format!(
            "there is no command '{}'; {remedy}",
            cut(name, MAX_SHOWN_COLUMNS)
        )
    })
}

fn flag_named<'a>(
    key: &str,
    section: Option<&'a Command>,
    cli: &'a Command,
) -> Result<&'a Arg, String> {
    let name = flag_name(key);
    let name = name.as_str();
    let all = || tree::flags(cli).into_iter();
    let has_name = |flag: &&Arg| flag.get_long() == Some(name) && flag.get_id() != PLAYBACK_ROOM;
    let Some(flag) = all().find(has_name) else {
        let remedy = suggestion(name, all().filter_map(Arg::get_long));
        let remedy =
            remedy.unwrap_or("settings are named like flags (see `lanradio help listen`)".into());
        return Err(format!(
            "there is no setting '{}'; {remedy}",
            cut(key, MAX_SHOWN_COLUMNS)
        ));
    };
    section.map_or(Ok(flag), |command| {
        let elsewhere =
            || format!("{command} has no setting '{key}'; move it above the first section heading");
        tree::flags(command)
            .into_iter()
            .find(has_name)
            .ok_or_else(elsewhere)
    })
}

/// Validates a value with the flag's own parser. A key without a value acts like the bare flag.
fn checked<'a>(flag: &Arg, key: &str, value: Option<&'a str>) -> Result<&'a str, String> {
    let is_switch = flag
        .get_num_args()
        .is_some_and(|count| count.min_values() == 0);
    let value = value.or(is_switch.then_some("on"));
    let value = value.ok_or_else(|| format!("{key} needs a value; write {key} = VALUE"))?;
    let alone = Arg::new("value")
        .value_parser(flag.get_value_parser().clone())
        .value_delimiter(flag.get_value_delimiter());
    match Command::new("")
        .arg(alone)
        .try_get_matches_from(["", "--", value])
    {
        Err(error) if !value.is_empty() => {
            let names: Vec<_> = flag
                .get_possible_values()
                .iter()
                .map(|one| one.get_name().to_owned())
                .collect();
            let remedy = match std::error::Error::source(&error) {
                _ if !flag.get_action().takes_values() => "use yes or no".into(),
                Some(why) => why.to_string(),
                None => format!("use {}", names.join(" or ")),
            };
            Err(format!(
                "{key} cannot be '{}': {remedy}",
                cut(value, MAX_SHOWN_COLUMNS)
            ))
        }
        _ => Ok(value),
    }
}

/// Expands a leading `~`, and on Windows `%VARIABLE%`, if the flag takes a path, as a shell would on the command line.
fn expanded(flag: &Arg, value: &str) -> OsString {
    let is_output = flag.get_long() == Some("output");
    let takes_path = is_output || flag.get_value_parser().type_id() == TypeId::of::<PathBuf>();
    if !takes_path {
        return value.into();
    }
    let value = with_variables(value);
    let (prefix, path) = match value.strip_prefix("file:") {
        Some(path) if is_output => ("file:", path),
        _ => ("", value.as_str()),
    };
    match in_home(path) {
        Some(path) => [prefix.as_ref(), path.as_os_str()].into_iter().collect(),
        None => value.into(),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::super::commands::Cli;
    use super::*;

    /// The values of the flag with this id, with these files and this command line.
    fn value(texts: &[&str], line: &str, flag: &str) -> Result<String, String> {
        let files: Vec<_> = texts
            .iter()
            .map(|text| ("a.conf".into(), text.to_string()))
            .collect();
        let cli = Settings::parse(&files, &Cli::command())?.apply(Cli::command());
        let matches = cli
            .no_binary_name(true)
            .try_get_matches_from(line.split(' '))
            .unwrap();
        let values = tree::innermost(&matches).get_raw(flag).unwrap_or_default();
        let values: Vec<_> = values.map(|value| value.to_string_lossy()).collect();
        Ok(values.join("|"))
    }

    #[test]
    fn lines_are_read_as_people_write_them() {
        for (text, flag, expected) in [
            ("name=Bar #upstairs", "name", "Bar"),
            ("  Name : 'Ann's bar'\t# upstairs", "name", "Ann's bar"),
            ("--name Room #2", "name", "Room #2"),
            ("name = \"a # b\" # c", "name", "a # b"),
            ("#name = Bar\n; name = Bar\n\n", "name", ""),
            ("LANRADIO_MAX_VOLUME=80 %", "max_volume", "80 %"),
            ("delay = -20ms", "delay", "-20ms"),
            ("group = [ff15::1]:6000", "group", "[ff15::1]:6000"),
            (r"events = C:\new\log", "events", r"C:\new\log"),
            (
                "http-name = a.example,b.example",
                "http_name",
                "a.example|b.example",
            ),
            ("peer = hall,10.0.0.1", "peer", "hall|10.0.0.1"),
            ("no-standby", "no_standby", "on"),
            ("mpd", "mpd", "on"),
            ("mpd = Yes", "mpd", "Yes"),
            ("mpd = false", "mpd", "false"),
            ("loop = yes\nonce = no", "once", "no"),
        ] {
            assert_eq!(
                value(&[text], "listen", flag).as_deref(),
                Ok(expected),
                "{text}"
            );
        }
    }

    #[test]
    fn tilde_is_the_home_folder_in_paths_only() {
        let home = |name| {
            std::env::home_dir()
                .unwrap()
                .join(name)
                .display()
                .to_string()
        };
        for (text, command, flag, expected) in [
            ("fallback = ~/Music", "send", "fallback", home("Music")),
            (
                "key-file = \"~/my key\"",
                "send",
                "key_file",
                home("my key"),
            ),
            ("events = ~", "send", "events", home("")),
            ("output = ~/a.wav", "listen", "output", home("a.wav")),
            (
                "output = file:~/a",
                "listen",
                "output",
                format!("file:{}", home("a")),
            ),
            ("fallback = ~old/~", "send", "fallback", "~old/~".into()),
            ("name = ~/bar", "listen", "name", "~/bar".into()),
        ] {
            assert_eq!(value(&[text], command, flag), Ok(expected), "{text}");
        }
    }

    #[test]
    fn section_holds_for_the_flags_of_actions_and_for_no_other_argument() {
        for (text, line, id, expected) in [
            (
                "[schedule]\nroom = Hall",
                "schedule add 08:00",
                "schedule_room",
                "Hall",
            ),
            (
                "[schedule]\nroom = Hall",
                "schedule import a.csv",
                "schedule_room",
                "Hall",
            ),
            ("[schedule]\nttl = 3", "schedule sound list", "ttl", "3"),
            ("shuffle", "playlist play Mix", "shuffle", "on"),
            ("volume = 5", "schedule add 08:00", "schedule_volume", ""),
            ("room = Hall", "dismiss", "room", ""),
            ("room = Hall", "announce a.wav", "room", "Hall"),
            ("room = Hall", "add a.wav", PLAYBACK_ROOM, ""),
        ] {
            assert_eq!(value(&[text], line, id).unwrap(), expected, "{line}");
        }
    }

    #[test]
    fn listener_takes_its_bitrate_only_from_its_own_section() {
        let bitrate = |text| value(&[text], "listen", "listen_bitrate").unwrap();
        assert_eq!(bitrate("bitrate = 64"), "");
        assert_eq!(bitrate("bitrate = 64\n[listen]\nbitrate = 256"), "256");
        assert_eq!(value(&["bitrate = 64"], "send", "bitrate").unwrap(), "64");
    }

    #[test]
    fn threshold_is_a_setting_although_it_is_negative() {
        let threshold = value(&["live-threshold = -50"], "send", "live_threshold");
        assert_eq!(threshold.unwrap(), "-50");
    }

    #[test]
    fn live_format_is_a_setting() {
        let format = |text| value(&[text], "send", "live_format");
        assert_eq!(format("").as_deref(), Ok("s16le"));
        assert_eq!(format("live-format = S32_LE").as_deref(), Ok("S32_LE"));
        assert!(
            format("live-format = u8")
                .unwrap_err()
                .contains("use one of s16le")
        );
    }

    #[test]
    fn flag_beats_later_file_beats_section_beats_top() {
        let first = "ttl = 2\n[listen]\nttl = 3";
        for (second, line, expected) in [
            ("", "sdp", "2"),
            ("", "listen", "3"),
            ("ttl = 4", "listen", "4"),
            ("ttl = 4", "sdp", "4"),
            ("ttl =", "listen", "1"),
            ("ttl = 4", "listen --ttl 5", "5"),
        ] {
            assert_eq!(value(&[first, second], line, "ttl").unwrap(), expected);
        }
    }

    #[test]
    fn a_mistake_is_named_with_its_line_and_the_remedy() {
        for (text, said) in [
            (
                "\n# x\nvolmue = 5",
                "line 3: there is no setting 'volmue'; did you mean 'volume'?",
            ),
            (
                "\x1b[2Jzzz",
                "line 1: there is no setting 'zzz'; settings are named like flags",
            ),
            ("[lisen]", "did you mean 'listen'?"),
            ("[send]\nvolume = 5", "line 2: send has no setting 'volume'"),
            ("[pause]\nroom = Hall", "pause has no setting 'room'"),
            ("volume", "volume needs a value"),
            ("volume = 900", "200"),
            ("loop = maybe", "loop cannot be 'maybe': use yes or no"),
            ("color = red", "use auto or always or never"),
        ] {
            let error = value(&[text], "sdp", "ttl").unwrap_err();
            assert!(
                error.starts_with("a.conf, line ") && error.contains(said),
                "{error}"
            );
        }
    }
}
