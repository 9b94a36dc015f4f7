//! Checks of the site, which also work with nothing on air: passphrases, and the list of problems.

use std::collections::BTreeSet;

use super::finding::Findings;
use crate::client::Client;
use crate::network::session::Session;
use crate::site::commands;
use lanradio_wire::directory::is_same_name;

/// Reports the nodes whose passphrase differs from this computer's. Returns whether any of them belongs to this station.
pub(super) fn strangers(session: &Session, findings: &mut Findings) -> bool {
    let own_station = session.target.station.name().unwrap_or_default();
    let mut here: BTreeSet<_> = session.strangers.unreported.iter().collect();
    for (stranger, station) in &session.site.strangers {
        match station.as_deref() {
            // Two stations in one building may have different passphrases on purpose.
            Some(other) if !is_same_name(other, own_station) && !here.contains(stranger) => {
                let text = format!(
                    "{} is on another station, and does not share this computer's passphrase, so it is not part of this site",
                    stranger.at
                );
                let remedy = "if it should be, give both computers the same passphrase with lanradio key enter";
                findings.note("key", text, remedy);
            }
            _ => {
                here.insert(stranger);
            }
        }
    }
    for stranger in &here {
        findings.problem("key", stranger.trouble(), stranger.remedy());
    }
    !here.is_empty()
}

/// Reports who can change the site, and its problems.
pub(super) fn judge(client: &mut Client<'_>, findings: &mut Findings) {
    match client.session.target.passphrase {
        Some(_) => findings.ok("site", "only computers with the passphrase can change the rooms and stations"),
        None => findings.note(
            "site",
            "there is no passphrase, so anybody on this network can change the rooms and stations",
            "if strangers use this network, run lanradio key here, and lanradio key enter on the other computers",
        ),
    }
    // The network checks have already reported any node that does not answer.
    let report = commands::fetch(client).ok().flatten().unwrap_or_default();
    for problem in &report.problems {
        findings.listed(problem);
    }
}
