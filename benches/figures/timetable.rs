//! The cost of a large timetable to a listener while nothing is due, beside that of a listener without one.

use std::fmt::Write;
use std::thread::sleep;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use testkit::figure::{Figure, Goal, Topic};
use testkit::sound_server::Server;
use testkit::{Lan, Process};

use crate::idle::MAX_CPU_PERCENT;
use crate::snapcast::Usage;

const RULES: i64 = 2_000;
/// By then the nodes have stopped their first search for stations, and stored the rules.
const SETTLING: Duration = Duration::from_secs(15);
const SPAN: Duration = Duration::from_secs(60);
const METHOD: &str = "A lone resident with a sound device, over 60 s in which nothing is on air or due. The rules are 1,800 bells, 100 volumes \
    and 100 spans of music on four stations. A resident without rules runs on another network at the same time. The rules may add one \
    wake-up in five seconds.";

pub(crate) fn scene() -> Vec<Figure> {
    // On one network, the two would share their timetable.
    let lans = [Lan::new(2), Lan::new(2)];
    let server = Server::start_with_shared_memory(&["lr"]);
    let nodes = [0, 1].map(|n| listener(&lans[n], &server));
    let lan = &lans[1];
    std::fs::write(lan.dir.join("rules.csv"), rules()).unwrap();
    lan.run(0, "schedule zone UTC").exits(0);
    lan.run(0, &format!("schedule import {}", lan.path("rules.csv")))
        .exits(0);
    sleep(SETTLING);
    let [without, with] = Usage::over(SPAN, nodes.each_ref());
    assert!(
        without.wake_ups.min(with.wake_ups) > 0.0,
        "a listener has ended"
    );
    let listed = lan.run(0, "schedule --json").exits(0).stdout;
    let listed: serde_json::Value = serde_json::from_slice(&listed).unwrap();
    assert_eq!(listed["rules"].as_array().unwrap().len() as i64, RULES);
    assert_eq!(listed["clock"]["trusted"], true);

    let figure = |what: &str, unit, pick: fn(Usage) -> f64, bound| Figure {
        topic: Topic::Cost,
        what: format!("{what} of an idle listener with 2,000 rules"),
        unit,
        values: vec![pick(with)],
        compared_with: vec![("without rules".into(), pick(without))],
        goal: Some(Goal::AtMost(bound)),
        method: METHOD.into(),
    };
    vec![
        figure("CPU", "%", |usage| usage.cpu, MAX_CPU_PERCENT),
        figure(
            "Wake-ups",
            "a second",
            |usage| usage.wake_ups,
            without.wake_ups + 0.2,
        ),
    ]
}

fn listener(lan: &Lan, server: &Server) -> Process {
    let arguments = ["listen", "--resident", "--clock", "trusted"];
    let listener = lan.start_with(0, "listener", &arguments, |command| {
        server.environment(command)
    });
    listener.wait_event("stats");
    listener
}

/// A spreadsheet with a rule for every 30 s, from an hour after now.
fn rules() -> String {
    let now = Timestamp::now();
    let mut file = "days,start,end,sound,volume,play,station\n".to_owned();
    let time = |s| (now + SignedDuration::from_secs(3_600 + s)).strftime("%T");
    for n in 0..RULES {
        let (start, end) = (time(30 * n), time(30 * n + 300));
        _ = match n % 20 {
            0 => writeln!(file, "daily,{start},{end},,{},,", n / 20),
            1 => writeln!(file, "daily,{start},{end},,,Jazz,floor {}", n / 20 % 4),
            _ => writeln!(file, "daily,{start},,bell,,,"),
        };
    }
    file
}
