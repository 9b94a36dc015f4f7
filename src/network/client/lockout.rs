//! The check that a change of the key file leaves this computer in its running site.
//!
//! Only the site knows which passphrases it uses, so the check queries it with the new keys and with the old ones, and compares who answers.

use std::collections::BTreeSet;
use std::net::IpAddr;

use super::find::{MAX_QUERIES, find_beacons};
use crate::base::console::NoConsole;
use crate::base::error::AppError;
use crate::base::key::command::Change;
use crate::network::target::{Station, Target};
use crate::network::transport::{NetworkConfig, Transport};
use lanradio_sys::sockets::Join;
use lanradio_wire::keys::Keyring;

/// Refuses a change after which this computer would no longer reach nodes that it reaches now.
///
/// A site without a passphrase has none to lose, and gets its first one computer by computer.
///
/// # Errors
/// If the change would lock this computer out, or replaces a passphrase and the site cannot be asked.
pub(crate) fn check(config: &NetworkConfig, change: Change) -> Result<(), AppError> {
    let cannot_ask = |error| {
        refusal(&format!(
            "cannot check the passphrase against the running site: {error}"
        ))
    };
    let after = match Answers::collect(config, change.after) {
        Ok(after) => after,
        // A computer gets its first passphrase even without a network.
        Err(_) if change.before.is_none() => return Ok(()),
        Err(error) => return Err(cannot_ask(error)),
    };
    let before = change.before.map(|keys| Answers::collect(config, keys));
    let before = before.transpose().map_err(cannot_ask)?.unwrap_or_default();
    // The beacon of a node that refuses the keys is only overheard, and may be missed. Its answer to the old keys is a second witness.
    let is_refused_here =
        after.is_refused_here || before.is_accepted_here && !after.is_accepted_here;
    let lost = before.others.difference(&after.others).next();
    match (lost, change.replaces_all) {
        (Some(lost), false) => Err(refusal(&format!(
            "this would separate this computer from {lost}; finish the previous step on every computer first (see lanradio help key next)"
        ))),
        (Some(lost), true) => Err(refusal(&format!(
            "the running site at {lost} uses another passphrase, so this computer would be locked out; {CHECK_WORDS}"
        ))),
        // A room whose passphrase was wrong may take one that other computers use.
        (None, true) if is_refused_here && after.others.is_empty() => Err(refusal(&format!(
            "lanradio is running on this computer with another passphrase, and no other computer answers to the new one; {CHECK_WORDS}"
        ))),
        (None, _) => Ok(()),
    }
}

const CHECK_WORDS: &str = "compare the words with `lanradio key show` on another computer, or change the site's passphrase with `lanradio key next`";

/// The nodes that answer a query with certain keys.
#[derive(Default)]
struct Answers {
    /// The other computers that accept the keys.
    others: BTreeSet<IpAddr>,
    /// Whether a node on this computer accepts them.
    is_accepted_here: bool,
    /// Whether a node on this computer has another passphrase.
    is_refused_here: bool,
}

impl Answers {
    fn collect(config: &NetworkConfig, keys: Keyring) -> Result<Answers, AppError> {
        let config = NetworkConfig {
            events: None,
            ..config.clone()
        };
        let target = Target {
            station: Station::OfGroup,
            passphrase: Some(keys.into()),
        };
        let mut transport = Transport::begin(&config, &target, Join::CONTROL, &mut NoConsole)?;
        let nodes = find_beacons(&mut transport, MAX_QUERIES, |_, _| false);
        if transport.system.signals.stop_asked() {
            return Err(AppError::Refused("the command was interrupted".into()));
        }
        let own = transport.system.sockets.local_addr().ip();
        let computers = nodes.keys().map(|node| node.ip());
        let mut strangers = transport.site.strangers.keys();
        Ok(Answers {
            others: computers.filter(|at| *at != own).collect(),
            is_accepted_here: nodes.keys().any(|node| node.ip() == own),
            is_refused_here: strangers.any(|one| one.at == own && one.has_passphrase()),
        })
    }
}

fn refusal(why: &str) -> AppError {
    AppError::Refused(format!(
        "{why}. Nothing has changed; --force skips this check"
    ))
}
