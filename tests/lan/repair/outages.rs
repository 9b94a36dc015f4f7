//! A listener that is cut off or stopped resumes at the right frame when it returns.

use nix::sys::signal::Signal;
use testkit::{Host, ip_inside, now_ns, reference, sleep_until};

use crate::repair::heard::assert_heard_or_concealed;
use crate::takeover::scene::{Roster, Scene, in_parallel};
use crate::takeover::song::Song;
use crate::takeover::wire::Wire;

const SECOND: i64 = 1_000_000_000;
/// The buffer of [`Scene::start`].
const BUFFER_NS: i64 = 2 * SECOND;

/// The listener that has no outage.
pub(crate) const STEADY: usize = 1;
/// The steady listener, and one for each kind of outage.
pub(crate) const ROSTER: Roster = Roster::of(0, 1 + WAYS.len());

/// A kind of outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Way {
    /// The switch's side of the cable goes down: the listener sees that its link is gone.
    SwitchDown,
    /// The listener's own interface goes down: its routes are gone, too.
    OwnDown,
    /// The port is removed from the switch: the link stays up, but no packets arrive.
    Unplugged,
    /// The process is stopped while its host keeps running, so its sockets fill up.
    Stopped,
    /// The process is stopped and the link is down, as when a laptop sleeps.
    Asleep,
}

const WAYS: [Way; 5] = [
    Way::SwitchDown,
    Way::OwnDown,
    Way::Unplugged,
    Way::Stopped,
    Way::Asleep,
];

impl Way {
    fn begin(self, scene: &Scene, host: usize) {
        let (node, host) = (&scene.nodes[host], scene.host(host));
        match self {
            Way::SwitchDown => host.cut_cable(),
            Way::OwnDown => own_link(host, "down"),
            Way::Unplugged => switch_port(host, &["nomaster"]),
            Way::Stopped => node.signal(Signal::SIGSTOP),
            Way::Asleep => {
                node.signal(Signal::SIGSTOP);
                host.cut_cable();
            }
        }
    }

    fn end(self, scene: &Scene, host: usize) {
        let (node, host) = (&scene.nodes[host], scene.host(host));
        match self {
            Way::SwitchDown => host.mend_cable(),
            Way::OwnDown => {
                own_link(host, "up");
                // Restore the route, as a network manager would.
                let route = ["route", "add", "224.0.0.0/4", "dev", "lan0"];
                ip_inside(&host.namespace, &route);
            }
            Way::Unplugged => switch_port(host, &["master", "sw"]),
            Way::Stopped => node.signal(Signal::SIGCONT),
            Way::Asleep => {
                host.mend_cable();
                node.signal(Signal::SIGCONT);
            }
        }
    }
}

fn own_link(host: &Host, state: &str) {
    ip_inside(&host.namespace, &["link", "set", "lan0", state]);
}

fn switch_port(host: &Host, what: &[&str]) {
    let command = [&["link", "set", host.port.as_str()][..], what].concat();
    ip_inside(&host.switch, &command);
}

/// One listener's outage.
pub(crate) struct Outage {
    pub(crate) way: Way,
    pub(crate) host: usize,
    /// Just before the first command that causes it.
    from_ns: i64,
    /// Just before the first command that ends it.
    pub(crate) ending_ns: i64,
    /// Just after the last command that ends it.
    ended_ns: i64,
}

/// Gives each listener its outage of about 3 s, all at about the same time, and waits for the end of the song.
pub(crate) fn play_with_outages(scene: &Scene) -> (Wire, Vec<Outage>) {
    for host in scene.plain() {
        scene.nodes[host].wait_event("tuned_in");
    }
    let mut rng = testkit::seed::rng();
    let start_ns = now_ns();
    let plans = WAYS.into_iter().zip(STEADY + 1..).map(|(way, host)| {
        let [begin_ns, end_ns] = [(); 2].map(|()| start_ns + rng.between(0.0, 4e8) as i64);
        (way, host, begin_ns, end_ns + 3 * SECOND)
    });
    let outages = in_parallel(plans, |(way, host, begin_ns, end_ns)| {
        sleep_until(begin_ns);
        let from_ns = now_ns();
        way.begin(scene, host);
        sleep_until(end_ns);
        let ending_ns = now_ns();
        way.end(scene, host);
        Outage {
            way,
            host,
            from_ns,
            ending_ns,
            ended_ns: now_ns(),
        }
    });
    scene.end();
    let wire = scene.wire();
    wire.assert(&scene.expected(0));
    scene.assert_heard(&[STEADY], &wire);
    (wire, outages)
}

#[test]
fn listener_that_was_cut_off_or_stopped_misses_only_frames_of_its_outage() {
    let scene = Scene::start(&Song::of(12), ROSTER);
    let (wire, outages) = play_with_outages(&scene);
    let sent = wire.blocks();
    for outage in outages {
        assert_heard_or_concealed(&scene, outage.host, &wire);
        // Frames may have been in flight when the outage began, and the link and the decoder need a moment to recover.
        let time_ns = outage.from_ns - SECOND / 2..outage.ended_ns + SECOND / 2;
        let heard = scene.heard(outage.host);
        let mut wrong = reference::different(&heard, &sent);
        wrong.retain(|index| !time_ns.contains(&wire.frame(*index).at_ns));
        if outage.way == Way::Asleep {
            // The frames in its buffer were due during the sleep. They are muted, with a fade, unless it hears the leader first.
            let buffered_ns = time_ns.start - BUFFER_NS..time_ns.start;
            let is_muted = |index: usize| {
                let mut around = heard[index.saturating_sub(1)..=index + 1].iter();
                around.any(|block| block.iter().all(|sample| *sample == 0))
            };
            wrong.retain(|&index| {
                !(buffered_ns.contains(&wire.frame(index).at_ns) && is_muted(index))
            });
        }
        assert!(wrong.is_empty(), "{:?}: blocks {wrong:?}", outage.way);
    }
}
