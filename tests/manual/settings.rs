//! The page of settings. Its table of variables is generated from the definition of the command line.

use std::collections::BTreeSet;

use clap::{Arg, Command};
use lanradio::cli::help::variable_of;

use crate::commands::SOURCE;
use crate::markdown::{Page, code, joined};

const INTRODUCTION: &str = r#"Every flag in [Commands](commands.md) can also be an environment variable or a line in a settings file. The only exception is the `--room` of the
queue commands and of `sleep`. Where a value is given more than once, the first of these wins:

1. the flag: `--max-volume 80`
2. the variable: `LANRADIO_MAX_VOLUME=80`
3. the user's settings file: `max-volume = 80`
4. the system's settings file

## Settings files

    # The loudspeaker in the kitchen
    name = Kitchen
    output = USB
    max-volume = 80

    [listen]
    mpd = yes

    [send]
    shuffle = yes

| file | Linux, macOS | Windows |
|---|---|---|
| system | `/etc/lanradio.conf` | `C:\ProgramData\lanradio.conf` |
| user | `~/.config/lanradio.conf` (in `$XDG_CONFIG_HOME`, if that is set) | `%APPDATA%\lanradio.conf` |

The files are read at start-up, so restart lanradio after a change. For the service on Linux, run `sudo systemctl restart lanradio-listen`.
`lanradio help listen` shows the values from the files as the flags' defaults.

A setting has its flag's name, and applies to every command that has that flag. Under a heading such as `[listen]`, it applies only to that command
and its actions. Put `http`, `page`, `mpd` and `events` under a heading, because two programs cannot share a port and two users cannot share a file.

A few names mean different things to different commands. Above the first heading, `bitrate` does not reach `listen`, `volume` does not reach `alarm`,
and `volume`, `shuffle`, `replace` and `room` do not reach `schedule`. Put them under that command's heading.

- An empty value restores the flag's built-in default.
- A comment starts with `#`. `Room #2` works as a name, but other values that contain `#` need double quotes.
- A path can begin with `~` for the home folder. On Windows, it can also contain variables such as `%USERPROFILE%`.
- If you set `volume`, the room starts at that volume every time. Otherwise, it starts at its last volume.
- On Windows, `amplifier` is refused in the system's file, because any user can create that file.
- The file can be in UTF-8, UTF-16 with a byte order mark, or a legacy code page, with any line endings.

A mistake in a file makes the command exit with code 2:

    lanradio: /etc/lanradio.conf, line 4: there is no setting 'volmue'; did you mean 'volume'?

## Values

- A switch takes `yes` or `no`, and is off by default. To turn off a switch of the file for a single run, set its variable to `no`.
- A duration has a unit, as in `500ms`, `10s` or `5min`. So has a size, as in `512MiB` or `1GB`. `disk-cache` and `upload-quota` also take `off`.
- Separate several `http-name` or `peer` values with commas. Separate several `library` folders as in `PATH`, with `:`, or with `;` on Windows.

## Variables

A variable's name is `LANRADIO_` and the flag's name in capitals, with `_` for `-`. An empty variable counts as unset.
These flags have a longer prefix, so that `--volume` of `alarm` is `LANRADIO_ALARM_VOLUME`:"#;

const END: &str = "`relay` also reads `LANRADIO_ICECAST_PASSWORD`, which has no flag. `NO_COLOR` turns off the colours of `--color auto`.";

/// How flags become settings and variables.
pub(crate) fn page(cli: &Command) -> String {
    let mut page = Page::new("Settings", SOURCE);
    page.markdown(INTRODUCTION);
    let head = "| command | prefix | flags |\n|---|---|---|".to_owned();
    let rows = cli.get_subcommands().filter_map(row);
    page.markdown(joined([head].into_iter().chain(rows), "\n"));
    page.markdown(END);
    page.finish()
}

/// The flags of a command whose variables have the command's name in them, if there are any.
fn row(command: &Command) -> Option<String> {
    let name = command.get_name();
    let prefixed = flags(command).into_iter().filter_map(|flag| {
        let (long, variable) = (flag.get_long()?, flag.get_env()?.to_str()?);
        if variable == variable_of(long) {
            return None;
        }
        assert_eq!(variable, variable_of(&format!("{name}-{long}")));
        Some(code(&format!("--{long}")))
    });
    let prefixed = joined(BTreeSet::from_iter(prefixed), ", ");
    let prefix = variable_of(name);
    (!prefixed.is_empty()).then(|| format!("| `{name}` | `{prefix}_` | {prefixed} |"))
}

/// The arguments of a command and of its actions.
fn flags(command: &Command) -> Vec<&Arg> {
    let below = command.get_subcommands().flat_map(flags);
    command.get_arguments().chain(below).collect()
}
