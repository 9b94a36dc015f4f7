//! Entry point of the `lanradio` binary.
//!
//! Everything else is in the library, where tests can reach it.

use std::process::ExitCode;

fn main() -> ExitCode {
    lanradio_sys::sound::name_streams();
    lanradio_sys::system::return_freed_memory();
    lanradio_sys::watchdog::feed_during_start();
    if let Some(country) = lanradio_sys::locale::country() {
        lanradio_media::text::set_country(country);
    }
    lanradio::cli::main()
}
