//! What the round trip leaves out on purpose, and why.

use std::collections::BTreeSet;

/// Names that are separated by blanks, and the reason for them. A `*` in a name stands for any text.
pub(super) type List = &'static [(&'static str, &'static str)];

/// Operations that the furnishing does not use.
pub(super) const REQUESTS: List = &[
    (
        "clear move next pause play previous remove repeat resume seek shuffle toggle undo withdraw",
        "they change only the queue, which is not backed up",
    ),
    (
        "songs songs/{name} /{name}",
        "they queue a song, and keep it as library/uploads/add does",
    ),
    ("volume", "it stores what site/volume stores"),
    (
        "announce announce/cancel schedule/try site/test-sound /dismiss",
        "they act once, and store no setting",
    ),
    (
        "schedule/holidays/preview schedule/import/preview",
        "they change nothing",
    ),
    ("site/sleep", "a sleep timer is not backed up"),
    ("site/import", "it is the restore itself"),
    (
        "site/undo site/join",
        "they only bring back or give up what the others store",
    ),
];

/// Fields and parameters that the furnishing does not send, as `PATH?NAME`.
pub(super) const INPUTS: List = &[
    ("*?id", "it only identifies a repeated request"),
    (
        "*?revision *?ask_first",
        "they only make an edit conditional",
    ),
    (
        "playlists/*?entry playlists/move?after radios/save?instead_of schedule/day?instead_of",
        "they only name the item that is changed",
    ),
    (
        "*?dry_run schedule/import?new_sound",
        "they are for previews",
    ),
    ("schedule/import?ignore_unknown", "it only skips columns"),
    (
        "playlists/remove?positions",
        "it stores what position stores",
    ),
    (
        "site/export?sealed",
        "it is how the command fetches the backup",
    ),
    ("schedule/*?ramp", "it is stored in the rule's one field"),
    ("enqueue?*", "the queue is not backed up"),
    (
        "playlists/*?album playlists/*?artist playlists/*?find playlists/*?folder playlists/*?genre playlists/*?queue playlists/*?songs playlists/*?station playlists/*?year",
        "they only choose the songs",
    ),
    (
        "site/volume?all site/volume?by site/volume?station",
        "they only choose the rooms and the volume",
    ),
    (
        "site/tune?temporary site/tune?temporary_station",
        "a temporary move ends by itself, so a backup holds the room's home",
    ),
    (
        "library/rescan?forget library/rescan?computer schedule/import?replace schedule/import?replace_types schedule/sounds?replace",
        "they only remove something",
    ),
    (
        "schedule/*?zone",
        "it is a default for what schedule/zone stores",
    ),
    (
        "schedule/holidays?calendar",
        "it chooses the calendar to replace",
    ),
    (
        "schedule/holidays?ends schedule/holidays?last_day",
        "they only say how to read the file",
    ),
];

/// `GET` operations that are not compared.
pub(super) const RESPONSES: List = &[
    (
        "/stream.opus",
        "it never ends, and carries only what is on air",
    ),
    (
        "schedule/sounds/{id}",
        "only nodes may ask, and the files are compared on the disks",
    ),
    ("site/changes", "a backup is no way back to earlier states"),
    ("events", "it never ends, and repeats the other responses"),
    (
        "songs/{id}/cover stations/{station}/songs/{id}/cover /tracks/{id}.opus",
        "they need a song in the queue, which is not backed up",
    ),
    ("/metrics /nonce", "they describe the running process"),
    (
        "site/export",
        "it is the backup itself, whose tables are compared on the disks",
    ),
];

/// Fields of responses that may differ, as `PATH#POINTER`.
pub(super) const FIELDS: List = &[
    (
        "site#/rooms/*/id site#/rooms/*/address site#/rooms/*/page site#/rooms/*/node rooms#/rooms/*/id rooms#/rooms/*/page me#/address",
        "they belong to the computer",
    ),
    (
        "site#/rooms/*/device site/devices?*#/chosen",
        "a new computer has other sound devices",
    ),
    (
        "site#/rooms/*/replaces* site#/former_ids*",
        "they record the restore",
    ),
    (
        "site#/rooms/0/last_station",
        "a restored room that is off chooses its station as a new room does",
    ),
    (
        "site#/*/revision",
        "it only tells a client when to ask again",
    ),
    (
        "site#/revision site#/playlists/*/id radios#/radios/*/id radios#/revision schedule?*#/revision playlists?name=*#/entries/*",
        "they only tell an edit what its client has seen",
    ),
    (
        "schedule?*#/clock/now schedule?*#/clock/unix_ms",
        "time passes",
    ),
    ("library#/sources/*/folder", "the music is at another path"),
    (
        "library/uploads#/free_bytes library/uploads#/quota_bytes",
        "they depend on the disk",
    ),
];

/// Columns of the site's document whose values need not return, as `TABLE.COLUMN`.
pub(super) const COLUMNS: List = &[
    ("queues.* stops.*", "the queue is not backed up"),
    ("alarm.*", "a restore must neither start nor end an alarm"),
    (
        "playlists.saved playlists.known_as playlists.s*.* playlists.n*.*",
        "they hold the ids of songs, which change; the songs are compared in the API",
    ),
    (
        "speakers.last_station speakers.weight speakers.volume_for renamed.*",
        "they are bookkeeping for the edits that wrote them",
    ),
    ("history.*", "a backup is no way back to earlier states"),
    (
        "renames.* rules.days rules.times rules.volume rules.do rules.where rules.label rules.enabled",
        "a backup has the rules as they are now; they are compared in the API",
    ),
    ("speakers.device", "a new computer has other sound devices"),
];

/// Files in the state directory whose contents need not return. All others must return byte for byte.
pub(super) const FILES: List = &[
    ("resident/1/site", "it is compared column by column"),
    (
        "resident/1/identity resident/1/lock peers-*.json device-*.json volume-*.json",
        "they belong to the computer",
    ),
    (
        "resident/1/queues/* resident/1/songs/*",
        "the queue is not backed up",
    ),
    (
        "resident/1/library/index resident/1/library/former resident/1/library/*-*",
        "the music is scanned again, and the backup describes the playlists' songs",
    ),
    (
        "resident/1/uploads/*",
        "they are too large, so the export says how to copy them",
    ),
    ("keys", "a backup holds no passphrase"),
    ("*.new", "it is a write in progress"),
    ("resident/1/bells", "it is the log of one computer"),
];

pub(super) fn is_listed(name: &str, list: List) -> bool {
    let mut patterns = list.iter().flat_map(|(names, _reason)| names.split(' '));
    patterns.any(|pattern| matches(pattern, name))
}

#[track_caller]
pub(super) fn assert_listed(names: &BTreeSet<String>, list: List, remedy: &str) {
    let others: Vec<_> = names.iter().filter(|name| !is_listed(name, list)).collect();
    assert!(others.is_empty(), "{remedy}: {others:#?}");
}

fn matches(pattern: &str, name: &str) -> bool {
    let Some((start, pattern)) = pattern.split_once('*') else {
        return pattern == name;
    };
    name.strip_prefix(start).is_some_and(|rest| {
        let mut ends = (0..=rest.len()).filter_map(|at| rest.get(at..));
        ends.any(|end| matches(pattern, end))
    })
}
