//! The cost of a lone listener while nothing is on air, which is how most rooms spend most of their time.

use std::thread::sleep;
use std::time::Duration;

use testkit::Lan;
use testkit::figure::{Figure, Goal, Topic};
use testkit::sound_server::Server;

use crate::snapcast::Usage;

/// The bound for any idle listener, in per cent of a core.
pub(crate) const MAX_CPU_PERCENT: f64 = 0.1;
/// By then the node has stopped its first search for stations.
const SETTLING: Duration = Duration::from_secs(15);
const SPAN: Duration = Duration::from_secs(30);

pub(crate) fn scene() -> Vec<Figure> {
    let lan = Lan::new(2);
    let server = Server::start_with_shared_memory(&["lr"]);
    let listener = lan.start_with(0, "listener", &["listen"], |command| {
        server.environment(command)
    });
    listener.wait_joined();
    sleep(SETTLING);
    let [usage] = Usage::over(SPAN, [&listener]);
    assert!(usage.wake_ups > 0.0, "the listener has ended");
    let method = "`listen` with a sound device, over 30 s from 15 s after its start. It writes an event file.";
    let figure = |what: &str, unit, value, goal| Figure {
        topic: Topic::Cost,
        what: what.into(),
        unit,
        values: vec![value],
        compared_with: Vec::new(),
        goal: Some(Goal::AtMost(goal)),
        method: method.into(),
    };
    vec![
        figure(
            "CPU of a lone listener with nothing on air",
            "%",
            usage.cpu,
            MAX_CPU_PERCENT,
        ),
        figure(
            "Wake-ups of a lone listener with nothing on air",
            "a second",
            usage.wake_ups,
            5.0,
        ),
    ]
}
