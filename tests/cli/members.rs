//! The warning of a node whose API other computers cannot reach.

use serde_json::Value;
use testkit::{Studio, named};

#[test]
#[ignore = "slow"]
fn node_with_an_unreachable_api_warns_with_a_remedy() {
    let studio = Studio::new();
    let port = studio.port + 3;
    let hidden = studio.start(&format!(
        "listen --output null --events - --http 127.0.0.2:{port}"
    ));
    let warning = hidden.wait_event("warning");
    let text = warning["text"].as_str().unwrap();
    assert!(text.contains("cannot take over"), "{text}");
    assert!(text.contains(&format!("--http 0.0.0.0:{port}")), "{text}");
    drop(hidden);
    for quiet in ["--http 0.0.0.0", "--no-standby --http 127.0.0.2"] {
        let node = studio.start(&format!("listen --output null --events - {quiet}:{port}"));
        node.wait_event("stats");
        assert_eq!(
            named(&node.events(), "warning"),
            Vec::<Value>::new(),
            "{quiet}"
        );
    }
}
