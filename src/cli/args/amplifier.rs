//! The flags that switch an amplifier.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use crate::cli::values;
use crate::output::amplifier::AmplifierConfig;

/// A shorter idle time would switch between two songs, or during a takeover.
const MIN_IDLE: Duration = Duration::from_secs(10);

/// The flags of a room whose amplifier switches itself.
#[derive(Debug, Args)]
pub struct AmplifierArgs {
    /// Run this program with "on" before the room sounds, and with "off" when it has fallen silent.
    #[arg(
        long,
        env = "LANRADIO_AMPLIFIER",
        value_name = "PROGRAM",
        hide_short_help = true
    )]
    pub amplifier: Option<PathBuf>,
    /// Switch the amplifier off after this much silence, at least 10s.
    #[arg(long, env = "LANRADIO_AMPLIFIER_IDLE", value_name = "TIME", default_value = "5min", value_parser = idle, hide_short_help = true)]
    pub amplifier_idle: Duration,
}

impl AmplifierArgs {
    /// `None` without `--amplifier`.
    pub(crate) fn config(&self) -> Option<AmplifierConfig> {
        let program = self.amplifier.as_ref()?;
        Some(AmplifierConfig {
            // A bare name means a file in the current folder, as for other flags, and is not looked up in `PATH`.
            program: std::path::absolute(program).unwrap_or_else(|_| program.clone()),
            idle: self.amplifier_idle,
        })
    }
}

fn idle(text: &str) -> Result<Duration, String> {
    let idle = values::duration(text)?;
    if idle < MIN_IDLE {
        return Err(format!(
            "'{text}' is too short; use at least {MIN_IDLE:?}, or a value such as 5min"
        ));
    }
    Ok(idle)
}
