//! The problems of copying, without which no node can take over.
//!
//! A sender that cannot be reached fails all rooms at once. So there is one problem for each computer that has the music, and its text
//! names the nodes that cannot copy from it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::reporting::monitor::problem::{Code, Condition, list};
use lanradio_core::site::Reported;
use lanradio_wire::site::Cause;

/// What is known of the failure to copy from one computer.
#[derive(Default)]
struct Failure<'a> {
    /// The nodes that report it. There are none if only that computer has noticed.
    copiers: BTreeSet<&'a str>,
    duration: Duration,
}

/// The conditions of those faults that concern copying.
pub(super) fn conditions<'a>(faults: impl Iterator<Item = Reported<'a>>) -> Vec<Condition> {
    let mut failures: BTreeMap<(Code, &str), Failure<'_>> = BTreeMap::new();
    for reported in faults {
        let reporter = reported.node.name.as_str();
        let subject = reported.fault.subject.as_str();
        let (code, holder, copier) = match reported.fault.cause {
            Cause::Unreachable => (Code::NoConnection, reporter, None),
            Cause::CannotConnect => (Code::NoConnection, subject, Some(reporter)),
            Cause::CopyStalled => (Code::CopyStalled, subject, Some(reporter)),
            _ => continue,
        };
        let failure = failures.entry((code, holder)).or_default();
        failure.copiers.extend(copier);
        failure.duration = failure.duration.max(reported.duration);
    }
    let failures = failures.into_iter();
    failures
        .map(|((code, holder), failure)| condition(code, holder, &failure))
        .collect()
}

fn condition(code: Code, holder: &str, failure: &Failure<'_>) -> Condition {
    let copiers = list(failure.copiers.iter().copied());
    let copiers = copiers.as_deref().unwrap_or("other computers");
    let (why, remedy) = if code == Code::NoConnection {
        (
            format!("{copiers} cannot connect to {holder} to copy the music"),
            format!("open the firewall of {holder}; lanradio doctor there shows the command"),
        )
    } else {
        (
            format!("the network is too slow for {copiers} to copy the music from {holder}"),
            "use Ethernet or move those computers closer to the access point, and stop large downloads"
                .into(),
        )
    };
    Condition::new(code, format!("a takeover may fail, because {why}"), remedy)
        .on_computer(holder)
        .about(holder)
        .lasting(failure.duration)
}
