//! Checks of the site, which also work with nothing on air: passphrases, and the list of problems.

use std::collections::BTreeSet;

use super::finding::Findings;
use super::probe::Probe;
use crate::features::site::commands::survey::{List, Survey};
use crate::features::site::report::Report;
use crate::network::transport::Transport;
use crate::reporting::monitor::problem::{Code, Problem};
use lanradio_sys::system::firewall;
use lanradio_wire::directory::is_same_name;

/// Reports the nodes whose passphrase differs from this computer's. Returns whether any of them belongs to this station.
pub(super) fn strangers(transport: &Transport, findings: &mut Findings) -> bool {
    let own_station = transport.target.station.name().unwrap_or_default();
    let mut here: BTreeSet<_> = transport.strangers.unreported.iter().collect();
    for (stranger, station) in &transport.site.strangers {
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
pub(super) fn judge(
    survey: &Survey,
    probe: &Probe,
    transport: &Transport,
    findings: &mut Findings,
) {
    match transport.target.passphrase {
        Some(_) => findings.ok("site", "only computers with the passphrase can change the rooms and stations"),
        None => findings.note(
            "site",
            "there is no passphrase, so anybody on this network can change the rooms and stations",
            "if strangers use this network, run lanradio key here, and lanradio key enter on the other computers",
        ),
    }
    judge_list(survey, probe, transport.group.port(), findings);
    other_protocols(&survey.report, transport, findings);
}

/// Reports the computers with another protocol that the site does not list, as when no node of this protocol is running.
fn other_protocols(report: &Report, transport: &Transport, findings: &mut Findings) {
    for other in transport.other_protocols.computers() {
        let address = Some(other.at.to_string());
        let mut problems = report.problems.iter();
        if problems.any(|one| one.code == Code::OtherProtocol && one.computer == address) {
            continue;
        }
        if other.is_member {
            findings.problem("site", other.trouble(), &other.remedy());
        } else {
            findings.note("site", other.trouble(), &other.remedy());
        }
    }
}

/// Whether the problem is that others cannot connect to this computer. The probe cannot see that, since it connects only outwards.
pub(super) fn blames_own_firewall(problem: &Problem, probe: &Probe) -> bool {
    let mut own = probe.own_nodes();
    problem.code == Code::NoConnection
        && own.any(|node| problem.computer.as_ref() == Some(&node.name))
}

fn judge_list(survey: &Survey, probe: &Probe, media_port: u16, findings: &mut Findings) {
    match &survey.list {
        // The network checks have already reported that no other computer answers.
        List::Received | List::NoNode => {}
        List::Failed(why) => findings.doubt(
            "site",
            format!("the site's problems are unknown: {why}"),
            "run `lanradio doctor` again, or on another computer",
        ),
    }
    for problem in &survey.report.problems {
        let Problem { text, remedy, .. } = problem;
        let check = match problem.code {
            Code::DiskFull
            | Code::DiskReadOnly
            | Code::DiskFailing
            | Code::NotStored
            | Code::StateNotPrivate
            | Code::StateInMemory => "disk",
            Code::NoConnection => "firewall",
            code if code.is_of_timetable() => "timetable",
            _ => "site",
        };
        if blames_own_firewall(problem, probe) {
            findings.problem(check, text, &firewall::advice(media_port));
        } else if is_tolerated(problem, &survey.report, probe) {
            findings.doubt(check, text, remedy);
        } else {
            findings.problem(check, text, remedy);
        }
    }
}

/// Whether an entry leaves the exit code alone. A room may be muted or off on purpose, and takes its folders with it. An edit is no
/// fault, and the bells follow the site's time, whatever one clock says.
fn is_tolerated(problem: &Problem, report: &Report, probe: &Probe) -> bool {
    match (problem.code, &problem.computer) {
        (Code::RoomOffline | Code::RoomMuted | Code::EditOverruled | Code::ClockWrong, _) => true,
        // The rest of such a playlist plays.
        (Code::PlaylistIncomplete, _) => true,
        (Code::FolderUnavailable, Some(computer)) => !is_running(computer, report, probe),
        _ => false,
    }
}

/// A computer has the name of its room, if it has one. The report does not list the others.
fn is_running(computer: &str, report: &Report, probe: &Probe) -> bool {
    let is_named = |name: &str| is_same_name(name, computer);
    match report.rooms.iter().find(|room| is_named(&room.name)) {
        Some(room) => room.speakers.iter().all(|speaker| speaker.online),
        None => probe.nodes.values().any(|node| is_named(&node.name)),
    }
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;
    use serde_json::json;

    use super::*;
    use crate::reporting::monitor::problem::Condition;

    /// The number of problems, and whether all is well. Bar is running, Terrace is offline, and studio only sends.
    fn verdict(list: List, entry: Option<(Code, &str)>) -> (usize, bool) {
        let rooms = json!({ "rooms": [
            { "name": "Bar", "speakers": [{ "online": true }] },
            { "name": "Terrace", "speakers": [{ "online": false }] },
        ] });
        let mut report: Report = serde_json::from_value(rooms).unwrap();
        report.problems.extend(entry.map(|(code, computer)| {
            let condition = Condition::new(code, "it is broken", "mend it").on_computer(computer);
            Problem::new(&condition, Timestamp::UNIX_EPOCH)
        }));
        let mut probe = Probe::default();
        let studio = probe.nodes.entry("192.0.2.7:5004".parse().unwrap());
        studio.or_default().name = "studio".into();
        let mut findings = Findings::default();
        judge_list(&Survey { report, list }, &probe, 5_004, &mut findings);
        (
            findings.problems(),
            findings.to_text().contains("all is well"),
        )
    }

    #[test]
    fn unknown_list_fails_nothing_but_all_is_not_well() {
        assert_eq!(verdict(List::Received, None), (0, true));
        assert_eq!(verdict(List::NoNode, None), (0, true));
        assert_eq!(verdict(List::Failed("timed out".into()), None), (0, false));
    }

    #[test]
    fn wrong_clock_and_folder_of_a_computer_that_is_off_are_notes() {
        for (code, computer, problems) in [
            (Code::RoomOffline, "Terrace", 0),
            (Code::ClockWrong, "Bar", 0),
            (Code::FolderUnavailable, "Terrace", 0),
            (Code::FolderUnavailable, "laptop", 0),
            (Code::FolderUnavailable, "Bar", 1),
            (Code::FolderUnavailable, "studio", 1),
            (Code::DiskFull, "Bar", 1),
        ] {
            let found = verdict(List::Received, Some((code, computer)));
            assert_eq!(found, (problems, false), "{code:?} of {computer}");
        }
    }
}
