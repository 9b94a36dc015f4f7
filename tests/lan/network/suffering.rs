//! Loss statistics in `status`, compared with the packets that the kernel dropped on their way into one host.

use serde_json::Value;

use testkit::{Lan, wait_until};

use super::common::{BUFFER, BUFFER_MS, song};

/// Frames fetched when a listener tunes in also count as repaired: at most a buffer and its pre-roll.
const FETCHED: u64 = BUFFER_MS as u64 / 20 + 15;
/// A report covers ten seconds, in which about 50 packets are lost. Twice as many almost certainly include a burst of two.
const LOST: u64 = 100;

fn status(lan: &Lan, flag: &str) -> String {
    String::from_utf8(lan.run(0, &format!("status {flag}")).exits(0).stdout).unwrap()
}

/// A node's entry in the status, or null.
fn node<'a>(status: &'a Value, name: &str) -> &'a Value {
    let mut nodes = status["nodes"].as_array().unwrap().iter();
    let found = nodes.find(|node| node["name"] == name);
    found.unwrap_or(&Value::Null)
}

fn counted(node: &Value) -> u64 {
    let count = |field: &str| node[field].as_u64().unwrap_or(0);
    count("repaired") + count("concealed")
}

#[test]
fn status_reports_ten_percent_loss_for_the_lossy_listener_only() {
    let lan = Lan::new(3);
    let listen =
        |host: usize, name: &str| lan.listen(host, name, &["--name", name, "--no-standby", "-v"]);
    let listeners = [listen(1, "attic"), listen(2, "cellar")];
    let _sender = lan.start(
        0,
        "sender",
        &[
            "send",
            BUFFER,
            "--loop",
            "--name",
            "studio",
            &song(&lan, 20.0),
        ],
    );
    for listener in &listeners {
        listener.wait_event("tuned_in");
    }
    // The listener subscribes, and a frame is lost only if both of its copies are: 0.32² is a tenth.
    lan.hosts[1].start_loss_of_all(320);
    let enough = |counts: &Value| counted(counts) >= LOST;
    wait_until("a listener counts what it loses", || {
        let stats = listeners[0].events_named("stats");
        stats.last().is_some_and(enough)
    });
    let mut report = Value::Null;
    wait_until("the station knows it, too", || {
        report = serde_json::from_str(&status(&lan, "--json")).unwrap();
        enough(node(&report, "attic"))
    });
    let text = status(&lan, "-v");
    let dropped = lan.hosts[1].stop_loss();
    println!("{dropped} packets dropped\n{text}");
    // About 50 packets are lost in ten seconds, give or take four standard deviations. Late packets may be requested too.
    let attic = node(&report, "attic");
    let percent = attic["loss_percent"].as_f64().unwrap();
    assert!((4.5..=16.0).contains(&percent), "{attic:#}");
    // If the machine stalls, a frame that is merely late is requested and arrives twice.
    let most = dropped as u64 + FETCHED + listeners[0].last_stat("duplicate");
    let all = counted(attic);
    assert!(all <= most, "{all} of {most}");
    assert!(attic["longest_burst"].as_u64() >= Some(2), "{attic:#}");
    let bursts = attic["loss_bursts"].as_object().unwrap();
    assert!(bursts["1"].as_u64().unwrap() >= 20, "{attic:#}");
    let heard = attic["concealed_percent"].as_f64().unwrap() > 0.0;
    assert_eq!(attic["suffers"], heard, "{attic:#}");
    let half_ms = attic["repair_ms_p50"].as_f64().unwrap();
    assert!(half_ms > 0.0, "{attic:#}");
    let cellar = node(&report, "cellar");
    assert!(counted(cellar) < all / 2, "{cellar:#}");
    assert_eq!(cellar["suffers"], false, "{cellar:#}");
    // The advised buffer above the table names a room too.
    let table = || text.lines().skip_while(|line| !line.contains("health"));
    let line = |name: &str| {
        let mut lines = table();
        lines.find(|line| line.contains(name)).unwrap().to_owned()
    };
    assert!(line("attic").contains("loses "), "{text}");
    assert_eq!(line("attic").starts_with("! "), heard, "{text}");
    assert!(!line("cellar").starts_with('!'), "{text}");
    // The lines below the attic's show the repairs and the bursts.
    let mut below = table().skip_while(|line| !line.contains("attic"));
    for (label, word) in [
        ("repaired ", "by unicast"),
        ("repaired in ", "median"),
        ("lost in a row ", " × 1, "),
    ] {
        let line = below.find(|line| line.trim_start().starts_with(label));
        assert!(line.is_some_and(|line| line.contains(word)), "{text}");
    }
    // The listener logs its status line at the first loss, possibly before any burst has ended.
    let said = listeners[0].stderr();
    let live = said
        .lines()
        .rfind(|line| line.contains(" · the network loses "));
    println!("{live:?}");
    let live = live.unwrap();
    assert!(live.contains(" unicast, p99 "), "{live}");
    let stats = listeners[0].events_named("stats").pop().unwrap();
    let bursts = stats["loss_bursts"].as_object().unwrap();
    let single = bursts["1"].as_u64().unwrap();
    assert!(single >= 20, "{stats}");
    assert!(stats["longest_burst"].as_u64() >= Some(2), "{stats}");
    assert!(counted(&stats) >= all, "{stats}");
}
