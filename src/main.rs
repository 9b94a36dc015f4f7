//! Entry point of the `lanradio` binary.
//!
//! Everything else is in the library, where tests can reach it.

use std::process::ExitCode;

fn main() -> ExitCode {
    lanradio_sys::sound::name_streams();
    lanradio_sys::system::return_freed_memory();
    lanradio_sys::watchdog::feed_during_start();
    lanradio::cli::main()
}
