//! Checks on the file of a listener that may have concealed frames.

use testkit::wav::Block;
use testkit::{Process, reference};

use crate::takeover::scene::{Scene, listener_name};
use crate::takeover::wire::Wire;

/// The decoder needs this many blocks after a concealed one to be exact again.
pub(crate) const SHADOW: usize = 3;

/// The fewest concealed blocks that explain the `different` ones. Concealment changes its own block and at most the next three.
fn least_holes(different: &[usize]) -> usize {
    let mut holes = 0;
    let mut shadow = 0..0;
    for &block in different {
        if !shadow.contains(&block) {
            holes += 1;
            shadow = block..block + SHADOW + 1;
        }
    }
    holes
}

/// Describes the mismatch, if `concealed` concealed blocks cannot explain how `heard` differs from `expected`. A concealed block always
/// differs.
pub(crate) fn complaint(heard: &[Block], expected: &[Block], concealed: usize) -> Option<String> {
    if heard.len() != expected.len() {
        return Some(format!(
            "{} blocks heard, {} sent",
            heard.len(),
            expected.len()
        ));
    }
    let different = reference::different(heard, expected);
    let least = least_holes(&different);
    let right = (least..=different.len()).contains(&concealed);
    (!right).then(|| {
        let some = &different[..different.len().min(20)];
        format!(
            "{} blocks sound wrong, {concealed} were concealed: {some:?}",
            different.len()
        )
    })
}

/// Asserts that the listener on `host` wrote every frame as it was sent, except those that it reports as concealed. Returns their number.
pub(crate) fn assert_heard_or_concealed(scene: &Scene, host: usize, wire: &Wire) -> usize {
    let name = listener_name(host);
    let [concealed, received] =
        ["concealed", "received"].map(|field| count(&scene.nodes[host], field));
    let (heard, sent) = (scene.heard(host), wire.blocks());
    assert_eq!(received + concealed, sent.len(), "{name}");
    assert_eq!(complaint(&heard, &sent, concealed), None, "{name}");
    concealed
}

/// A counter from the last statistics of a node.
pub(crate) fn count(node: &Process, field: &str) -> usize {
    node.last_stat(field) as usize
}

/// The number of packets that a node rejected for `reason`, according to its last statistics.
pub(crate) fn rejected_by(node: &Process, reason: &str) -> u64 {
    let stats = node.events_named("stats");
    let last = stats.last().expect("stats");
    last["rejected_by"][reason].as_u64().unwrap_or_default()
}

#[test]
fn concealed_block_explains_at_most_four_different_blocks() {
    let table: [(&[usize], usize); 7] = [
        (&[], 0),
        (&[7], 1),
        (&[7, 8, 9, 10], 1),
        (&[7, 11], 2),
        (&[7, 8, 9, 10, 11], 2),
        (&[7, 10, 13, 14], 2),
        (&[7, 20, 21, 40], 3),
    ];
    for (different, least) in table {
        assert_eq!(least_holes(different), least, "{different:?}");
    }
}

/// Returns `count` distinct blocks.
fn sent(count: usize) -> Vec<Block> {
    (0..count).map(|index| [index as i16 + 1; 1920]).collect()
}

#[test]
fn concealed_count_must_match_the_audio() {
    let expected = sent(100);
    let mut heard = expected.clone();
    assert_eq!(complaint(&heard, &expected, 0), None);
    // A concealed block is reported, but none differs.
    assert!(complaint(&heard, &expected, 1).is_some());
    for block in [30, 31, 50, 53] {
        heard[block] = [0; 1920];
    }
    for (concealed, right) in [(0, false), (1, false), (2, true), (4, true), (5, false)] {
        assert_eq!(
            complaint(&heard, &expected, concealed).is_none(),
            right,
            "{concealed}"
        );
    }
    // A repeated block, then a missing one.
    let mut twice = expected.clone();
    twice.insert(40, expected[39]);
    assert!(complaint(&twice, &expected, 0).is_some());
    assert!(complaint(&expected[..99], &expected, 0).is_some());
    assert!(complaint(&expected[1..], &expected, 0).is_some());
}
