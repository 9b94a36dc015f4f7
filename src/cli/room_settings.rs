//! The flags, actions and values of the room settings, which follow from `lanradio_core::site::room_settings`.

use clap::error::ErrorKind;
use clap::{Arg, ArgMatches, Args, Command, Error, FromArgMatches, Subcommand};

use super::examples::examples;
use super::tree::variable_of;
use super::values;
use lanradio_core::site::room_settings::{ROOM_SETTINGS, RoomSetting, RoomValues, SettingKind};
use lanradio_wire::site::Value;

/// The flags of `listen` that fix room settings, such as `--delay`.
#[derive(Debug)]
pub struct RoomFlags(pub RoomValues);

/// An action of `rooms` that changes a room setting, such as `rooms delay`.
#[derive(Debug)]
pub(super) struct SettingAction {
    pub setting: &'static RoomSetting,
    pub room: String,
    pub value: Value,
}

/// Parses a value as a user types it. The error is a usage message.
fn parse(setting: &RoomSetting, text: &str) -> Result<Value, String> {
    let usage = || format!("use {}", setting.range());
    let value = match setting.kind {
        SettingKind::Offset { .. } => Value::Number(values::delay_us(text)?),
        SettingKind::Decibels { .. } => Value::Number(decibels(text).ok_or_else(usage)?),
        SettingKind::Choice { .. } | SettingKind::Device => Value::Text(text.into()),
    };
    setting.accept(&value).ok_or_else(usage)
}

/// Parses `-6`, `+3` or `3dB`.
fn decibels(text: &str) -> Option<i64> {
    let text = text.trim().to_ascii_lowercase();
    let number = text.strip_suffix("db").unwrap_or(&text);
    number.trim_end().parse().ok()
}

/// The flag that fixes a setting; `None` if `listen` declares it itself.
fn flag(setting: &'static RoomSetting) -> Option<Arg> {
    let name = setting.name();
    let flag = Arg::new(name.replace('-', "_"))
        .long(name)
        .env(variable_of(name))
        .value_parser(move |text: &str| parse(setting, text))
        .help(setting.flag_help)
        .hide_short_help(!setting.is_in_short_help);
    match setting.kind {
        SettingKind::Offset { .. } => Some(flag.value_name("DURATION").allow_hyphen_values(true)),
        SettingKind::Decibels { .. } => Some(flag.value_name("DB").allow_hyphen_values(true)),
        SettingKind::Choice { .. } => Some(flag.value_name("WHICH")),
        SettingKind::Device => None,
    }
}

impl Args for RoomFlags {
    fn augment_args(command: Command) -> Command {
        command.args(ROOM_SETTINGS.iter().copied().filter_map(flag))
    }

    fn augment_args_for_update(command: Command) -> Command {
        RoomFlags::augment_args(command)
    }
}

impl FromArgMatches for RoomFlags {
    fn from_arg_matches(matches: &ArgMatches) -> Result<RoomFlags, Error> {
        Ok(RoomFlags(RoomValues::from_fn(|setting| {
            matches.get_one(flag(setting)?.get_id().as_str()).cloned()
        })))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        *self = RoomFlags::from_arg_matches(matches)?;
        Ok(())
    }
}

/// The action that changes a setting.
fn action(setting: &'static RoomSetting) -> Command {
    const DETAILS: &str = "To change one speaker of a stereo pair, give its id. A room that was started with this setting as a flag keeps that value.";
    let example = format!("rooms {} Terrace {}", setting.name(), setting.example);
    let room = Arg::new("ROOM").help("A room's name or id (see `lanradio rooms`)");
    let value = Arg::new("VALUE")
        .help("The new value")
        .allow_hyphen_values(true)
        .value_parser(move |text: &str| parse(setting, text));
    Command::new(setting.name())
        .about(setting.action_help)
        .long_about(format!("{}.\n\n{DETAILS}", setting.action_help))
        .before_help(examples(&[(&example, "")]))
        .args([room.required(true), value.required(true)])
}

impl Subcommand for SettingAction {
    fn augment_subcommands(command: Command) -> Command {
        command.subcommands(ROOM_SETTINGS.iter().copied().map(action))
    }

    fn augment_subcommands_for_update(command: Command) -> Command {
        SettingAction::augment_subcommands(command)
    }

    fn has_subcommand(name: &str) -> bool {
        RoomSetting::named(name).is_some()
    }
}

impl FromArgMatches for SettingAction {
    fn from_arg_matches(matches: &ArgMatches) -> Result<SettingAction, Error> {
        let action = matches.subcommand().and_then(|(name, matches)| {
            Some(SettingAction {
                setting: RoomSetting::named(name)?,
                room: matches.get_one("ROOM").cloned()?,
                value: matches.get_one("VALUE").cloned()?,
            })
        });
        action.ok_or_else(|| Error::new(ErrorKind::InvalidSubcommand))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        *self = SettingAction::from_arg_matches(matches)?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use lanradio_core::site::room_settings::BASS;

    use super::*;

    #[test]
    fn decibels_are_whole_numbers_within_the_range_with_or_without_their_unit() {
        for (text, db) in [("-10", -10), ("+3", 3), ("10dB", 10), ("-6 db", -6)] {
            assert_eq!(parse(&BASS, text), Ok(Value::Number(db)));
        }
        for text in ["11", "-11", "1.5", "", "dB", "6%", "99999999999999999999"] {
            let error = parse(&BASS, text).unwrap_err();
            assert_eq!(error, "use a whole number of decibels from -10 to 10");
        }
    }
}
