//! Man pages and shell completions for packages.
//!
//! They are generated from the flag definitions, so they cannot become outdated.

use std::path::Path;
use std::{fs, io};

use clap::Command;
use clap_complete::Shell;

/// Each shell's completion folder, relative to `share`, and the file name.
const COMPLETIONS: [(Shell, &str, &str); 3] = [
    (Shell::Bash, "bash-completion/completions", "lanradio"),
    (Shell::Fish, "fish/vendor_completions.d", "lanradio.fish"),
    (Shell::Zsh, "zsh/vendor-completions", "_lanradio"),
];

const FILES: &str = "Every flag can also be set in /etc/lanradio.conf or ~/.config/lanradio.conf, for example: name = Kitchen";

/// Writes the completions and the man pages of `cli` into `share`. The layout is that of `/usr/share`.
///
/// # Errors
/// If a folder or a file cannot be written.
pub(super) fn write(cli: Command, share: &Path) -> io::Result<()> {
    let create = |folder| fs::create_dir_all(share.join(folder)).map(|()| share.join(folder));
    for (shell, folder, file) in COMPLETIONS {
        let mut script = Vec::new();
        clap_complete::generate(shell, &mut cli.clone(), cli.get_name(), &mut script);
        fs::write(create(folder)?.join(file), script)?;
    }
    clap_mangen::generate_to(with_examples(cli), create("man/man1")?)
}

/// Copies the examples to the end of the help, because a man page omits the text that precedes it.
fn with_examples(command: Command) -> Command {
    let examples = command.get_before_help().cloned().unwrap_or_default();
    command
        .after_help(format!("{examples}\n{FILES}"))
        .mut_subcommands(with_examples)
}
