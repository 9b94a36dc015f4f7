//! Command-line arguments, shell quoting and properties of standard error on Unix.

pub use std::env::args_os as arguments;
use std::os::fd::AsFd;

/// Whether systemd's journal reads standard error: it knows when each line came.
pub fn is_journal() -> bool {
    let journal = std::env::var("JOURNAL_STREAM").unwrap_or_default();
    let stream = nix::sys::stat::fstat(std::io::stderr().as_fd());
    stream.is_ok_and(|stream| journal == format!("{}:{}", stream.st_dev, stream.st_ino))
}

/// Whether the terminal obeys escape sequences.
pub fn obeys_escapes() -> bool {
    std::env::var_os("TERM").is_some_and(|term| term != "dumb")
}

/// `word` in quotes, as the shell takes it for one word.
pub fn quoted(word: &str) -> String {
    format!("'{}'", word.replace('\'', r"'\''"))
}
