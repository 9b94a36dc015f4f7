//! The actions of the commands that have some, such as `schedule add`: the arguments, flags and examples of each.
//!
//! An action is not a clap subcommand, but its command's first argument. Flags may therefore come before or after it, and one section of a
//! settings file holds for all actions. The names, aliases and summaries are those of that argument's values; this table has the rest.

mod key;
mod music;
mod schedule;
mod site;

/// The id of the argument that names the action.
pub(super) const ARGUMENT: &str = "what";

/// What an action takes.
#[derive(Clone, Debug, Default)]
pub(super) struct Action {
    /// Empty for the command without an action, such as a bare `lanradio rooms`.
    pub name: &'static str,
    /// What the long help adds to the summary.
    pub details: &'static str,
    /// Each argument as the usage line shows it (`<NAME>`, `[FILE]`, `<ID>...`), and its help.
    pub arguments: Vec<(&'static str, &'static str)>,
    /// The long names of the flags that it uses.
    pub flags: &'static [&'static str],
    /// The flags whose usual help does not fit this action, each with a help that does.
    pub flag_help: &'static [(&'static str, &'static str)],
    /// The words after the action's name, and what they do.
    pub examples: Vec<(String, &'static str)>,
}

/// The actions of a command, in the order of the help. Most commands have none.
pub(super) fn of(command: &str) -> Vec<Action> {
    match command {
        "key" => key::actions(),
        "library" => music::library(),
        "playlist" => music::playlist(),
        "radio" => music::radio(),
        "rooms" => site::rooms(),
        "schedule" => schedule::actions(),
        "site" => site::site(),
        _ => Vec::new(),
    }
}

impl Action {
    fn new(name: &'static str) -> Action {
        Action {
            name,
            ..Action::default()
        }
    }

    /// The command without an action.
    fn bare() -> Action {
        Action::default()
    }

    fn details(self, details: &'static str) -> Action {
        Action { details, ..self }
    }

    fn argument(mut self, usage: &'static str, help: &'static str) -> Action {
        self.arguments.push((usage, help));
        self
    }

    fn flags(self, flags: &'static [&'static str]) -> Action {
        Action { flags, ..self }
    }

    fn flag_help(self, flag_help: &'static [(&'static str, &'static str)]) -> Action {
        Action { flag_help, ..self }
    }

    fn example(mut self, words: impl Into<String>, effect: &'static str) -> Action {
        self.examples.push((words.into(), effect));
        self
    }
}
