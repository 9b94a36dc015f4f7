//! The problems of fetching from another computer.
//!
//! A computer that cannot be reached fails all others at once. So there is one problem for it, and its text names the nodes that suffer.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::reporting::monitor::problem::{Code, Condition, list};
use lanradio_core::site::Reported;
use lanradio_wire::site::Cause;

/// What is known of the failure to fetch from one computer.
#[derive(Default)]
struct Failure<'a> {
    /// The nodes that report it.
    copiers: BTreeSet<&'a str>,
    duration: Duration,
}

/// The conditions of those faults that concern fetching.
pub(super) fn conditions<'a>(faults: impl Iterator<Item = Reported<'a>>) -> Vec<Condition> {
    let mut failures: BTreeMap<(Code, &str), Failure<'_>> = BTreeMap::new();
    for reported in faults {
        let reporter = reported.node.name.as_str();
        let subject = reported.fault.subject.as_str();
        let code = match reported.fault.cause {
            Cause::CannotConnect => Code::NoConnection,
            Cause::CopyStalled => Code::CopyStalled,
            _ => continue,
        };
        let failure = failures.entry((code, subject)).or_default();
        failure.copiers.insert(reporter);
        failure.duration = failure.duration.max(reported.duration);
    }
    // A firewall that closes during a transfer also stalls it.
    let is_consequence = |code, holder| {
        code == Code::CopyStalled && failures.contains_key(&(Code::NoConnection, holder))
    };
    failures
        .iter()
        .filter(|((code, holder), _)| !is_consequence(*code, *holder))
        .map(|((code, holder), failure)| condition(*code, holder, failure))
        .collect()
}

fn condition(code: Code, holder: &str, failure: &Failure<'_>) -> Condition {
    let copiers = list(failure.copiers.iter().copied()).unwrap_or_default();
    let (text, remedy) = if code == Code::NoConnection {
        (
            format!(
                "music and sounds may be missing, and a takeover may fail, because {copiers} cannot connect to {holder}"
            ),
            format!("open the firewall of {holder}; the log of that computer says how"),
        )
    } else {
        (
            format!("a takeover may fail, because the network is too slow for {copiers} to copy the music from {holder}"),
            "use Ethernet or move those computers closer to the access point, and stop large downloads"
                .into(),
        )
    };
    Condition::new(code, text, remedy)
        .on_computer(holder)
        .about(holder)
        .lasting(failure.duration)
}
