//! Command-line arguments from cmd and PowerShell, and the capabilities of their console.
//!
//! The console's code page does not matter, because the standard library writes UTF-16 to it.

use std::os::windows::io::AsRawHandle;

// They leave `*.mp3` to the program.
pub use wild::args_os as arguments;
use windows_sys::Win32::System::Console::{
    ENABLE_VIRTUAL_TERMINAL_PROCESSING, GetConsoleMode, SetConsoleMode,
};

/// No log here notes the time by itself.
pub fn is_journal() -> bool {
    false
}

/// Whether the console obeys escape sequences, which it has to be asked to.
pub fn obeys_escapes() -> bool {
    let (console, mut mode) = (std::io::stderr().as_raw_handle(), 0);
    // SAFETY: both fail for a handle that is no console's; the first writes one integer.
    unsafe {
        GetConsoleMode(console, &mut mode) != 0
            && SetConsoleMode(console, mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING) != 0
    }
}

/// `word` in quotes, as cmd takes it for one word.
pub fn quoted(word: &str) -> String {
    format!("\"{}\"", word.replace('"', "\"\""))
}
