//! Entry point of the `lanradio` binary.
//!
//! Everything else is in the library, where tests can reach it.

use std::process::ExitCode;

fn main() -> ExitCode {
    lanradio::cli::main()
}
