//! The `lanradio relay` command: a standby without audio output that streams the station to an Icecast server.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use crate::base::console::Console;
use crate::base::error::AppError;
pub(crate) use crate::features::outlets::icecast::Mount;
use crate::features::station::participant::{Role, Sources};
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use crate::runtime::config::NodeConfig;
use crate::runtime::driver::Driver;
use crate::sources::encoder::Encoding;
use lanradio_media::text::of_file;
use lanradio_sys::system::power::WakeLock;
use lanradio_sys::terminal;

/// The environment variable that holds the password, unless the address or a file supplies it.
const PASSWORD_VARIABLE: &str = "LANRADIO_ICECAST_PASSWORD";

/// Runs until Ctrl-C, which also ends the relay on the standbys. If this process ends in any other way, a standby takes over.
///
/// # Errors
/// If the node cannot start, there is no password, or the server rejects the password.
pub(crate) fn run(
    config: &NetworkConfig,
    target: &Target,
    mut mount: Mount,
    password_file: Option<&Path>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    if mount.password.is_none() {
        mount.password = Some(password(&mount, password_file).map_err(AppError::Refused)?);
    }
    let Some(mut transport) = Transport::await_network(config, target, None, console)? else {
        return Ok(());
    };
    if target.passphrase.is_none() {
        transport.warn(console, "the Icecast password is shared with the computers that can take over, and without a passphrase that is any computer on this network; set a passphrase with lanradio key");
    }
    let node = NodeConfig::for_forwarding(true);
    let role = Role::Listen {
        once: false,
        timeout: None,
    };
    let mut driver = Driver::start(
        transport,
        node,
        role,
        Sources::for_uploads(Encoding::default()),
        None,
        console,
    )?;
    driver.begin_relay(&mount)?;
    let _awake = WakeLock::acquire();
    driver.run()
}

fn read_text(path: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    File::open(path)?.take(4_096).read_to_end(&mut bytes)?;
    of_file(&bytes).map_err(io::Error::other)
}

fn password(mount: &Mount, file: Option<&Path>) -> Result<String, String> {
    if let Some(file) = file {
        let text = read_text(file).map_err(|error| {
            format!("cannot read the password from {}: {error}", file.display())
        })?;
        return Ok(text.lines().next().unwrap_or_default().to_owned());
    }
    match std::env::var(PASSWORD_VARIABLE) {
        Ok(password) if !password.is_empty() => Ok(password),
        _ if terminal::stdin_is_terminal() => {
            rpassword::prompt_password(format!("Password for {mount}: "))
                .map_err(|error| error.to_string())
        }
        _ => Err(format!(
            "{mount} needs a password; use --password-file or set {PASSWORD_VARIABLE}"
        )),
    }
}
