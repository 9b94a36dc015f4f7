//! Grouping of the addresses at which one radio can be heard.
//!
//! M3U and PLS cannot mark mirrors, so a station's own playlist looks much like a list of stations. Neighbouring addresses are *alike* if
//! they have the same name or none, and nothing shows that they are files. Alike addresses become one entry if they are named, or if they
//! are in a PLS, the format that stations publish. Otherwise it is unknown what they are, and merging could lose a radio or a song. They
//! then stay separate entries, which serve as each other's mirrors if the playlist holds nothing else.

use std::path::Path;

use super::{Draft, Entry, Kind, Length};
use crate::sources::files::names::{has_scheme, is_file_url, is_music};

/// A longer run of alike addresses is a collection and not one radio.
const MAX_ADDRESSES: usize = 32;
/// Words that tell the servers of one station apart, often followed by a number.
const SERVER_WORDS: [&str; 3] = ["backup", "mirror", "server"];

/// Turns drafts into entries, and merges neighbouring addresses that are mirrors of one radio.
pub(super) fn group(drafts: Vec<Draft>, kind: Kind) -> Vec<Entry> {
    let runs: Vec<usize> = drafts.chunk_by(are_alike).map(<[Draft]>::len).collect();
    let mut entries = Vec::with_capacity(drafts.len());
    let mut drafts = drafts.into_iter().map(|draft| draft.entry);
    for &count in &runs {
        let start = entries.len();
        entries.extend(drafts.by_ref().take(count));
        if !(2..=MAX_ADDRESSES).contains(&count) {
            continue;
        }
        let run = &mut entries[start..];
        let has_files = run
            .array_windows()
            .any(|[one, next]| are_different_files(one, next));
        if (kind == Kind::Pls || run[0].title.is_some()) && !has_files {
            let others = entries.split_off(start + 1);
            merge(&mut entries[start], others);
        } else if runs.len() == 1 {
            mirror_each_other(run);
        }
    }
    entries
}

fn are_alike(a: &Draft, b: &Draft) -> bool {
    let may_be_stream = |draft: &Draft| {
        let location = std::str::from_utf8(&draft.entry.location);
        draft.length != Length::Finite
            && location.is_ok_and(|text| has_scheme(text) && !is_file_url(text))
    };
    let are_endless = a.length == Length::Endless && b.length == Length::Endless;
    let name = |draft: &Draft| draft.entry.title.as_deref().map(station_words);
    may_be_stream(a)
        && may_be_stream(b)
        && (are_endless || !are_different_files(&a.entry, &b.entry))
        && name(a) == name(b)
}

/// True for `…/1.mp3` and `…/2.mp3`. Mirrors may end in `.mp3` too, but then mostly in the same name.
fn are_different_files(a: &Entry, b: &Entry) -> bool {
    let [a, b] = [a, b].map(|entry| {
        let address = std::str::from_utf8(&entry.location).unwrap_or_default();
        let path = address.split(['?', '#']).next().unwrap_or_default();
        path.splitn(4, '/').nth(3).map_or(Path::new(""), Path::new)
    });
    is_music(a) && is_music(b) && a.file_name() != b.file_name()
}

/// The words of a title that identify the station and not its server.
fn station_words(title: &str) -> Vec<String> {
    let title = without_rank(title).to_lowercase();
    let words = title.split(|c: char| c.is_whitespace() || "()[]-:,#".contains(c));
    let mut kept = Vec::new();
    let mut follows_server = false;
    for word in words.filter(|word| !word.is_empty()) {
        let is_server_number = follows_server && word.parse::<u32>().is_ok();
        follows_server = SERVER_WORDS.contains(&word);
        if !follows_server && !is_server_number {
            kept.push(word.to_owned());
        }
    }
    kept
}

/// Removes the `(#2)` or `(#2 - 31/500)` with which Shoutcast playlists number their servers.
fn without_rank(title: &str) -> String {
    let parts = title.split_once("(#");
    match parts.and_then(|(before, rest)| Some((before, rest.split_once(')')?.1))) {
        Some((before, after)) => format!("{}{after}", before.trim_end()).trim().to_owned(),
        None => title.to_owned(),
    }
}

fn merge(first: &mut Entry, others: Vec<Entry>) {
    let title = first.title.as_deref().map(without_rank);
    first.title = title.filter(|title| !title.is_empty());
    for other in others {
        first.mirrors.push(other.location);
        first.mirrors.extend(other.mirrors);
    }
}

/// Gives each entry the others as mirrors, beginning with its successor.
fn mirror_each_other(run: &mut [Entry]) {
    let locations: Vec<_> = run.iter().map(|entry| entry.location.clone()).collect();
    for (at, entry) in run.iter_mut().enumerate() {
        let others = locations[at + 1..].iter().chain(&locations[..at]);
        entry.mirrors.extend(others.cloned());
    }
}
