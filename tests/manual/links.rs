//! Links between pages, the lists of all pages, and the pages that the program and its scripts name.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use pulldown_cmark::{Event, Tag, TagEnd};

use crate::markdown::{anchor, parse};
use crate::{files_in, is_page, pages, root};

#[test]
fn links_lead_to_pages_and_headings_that_exist() {
    let manual = Manual::read();
    let mut dead = Vec::new();
    for (page, text) in pages() {
        for target in targets(&text) {
            if !manual.has(&page, &target) {
                dead.push(format!("{}: {target}", page.display()));
            }
        }
    }
    assert!(dead.is_empty(), "{dead:#?}");
}

/// The built site contains only `docs`.
#[test]
fn links_of_the_manual_stay_inside_it() {
    let docs = root().join("docs").canonicalize().unwrap();
    let mut outside = Vec::new();
    for (page, text) in pages_of_docs() {
        let files = targets(&text).filter_map(|target| file_of(&page, &target));
        let files = files.filter(|file| !file.starts_with(&docs));
        outside.extend(files.map(|file| format!("{}: {}", page.display(), file.display())));
    }
    assert!(outside.is_empty(), "{outside:#?}");
}

/// A placeholder such as `<NAME>` outside a code span would vanish from the page.
#[test]
fn manual_has_no_html() {
    let mut found = Vec::new();
    for (page, text) in pages_of_docs() {
        for event in parse(&text) {
            if let Event::Html(html) | Event::InlineHtml(html) = event
                && !html.starts_with("<!--")
            {
                found.push(format!("{}: {html}", page.display()));
            }
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn sidebar_and_front_page_list_every_page() {
    let lists = ["docs/SUMMARY.md", "docs/README.md"].map(|name| root().join(name));
    let mut missing = Vec::new();
    for list in &lists {
        let text = fs::read_to_string(list).unwrap();
        let listed = BTreeSet::from_iter(targets(&text).filter_map(|one| file_of(list, &one)));
        for (page, _) in pages_of_docs().filter(|(page, _)| !lists.contains(page)) {
            if !listed.contains(&page.canonicalize().unwrap()) {
                missing.push(format!("{}: {}", list.display(), page.display()));
            }
        }
    }
    assert!(missing.is_empty(), "{missing:#?}");
}

/// This covers messages and help, which are in the source.
#[test]
fn pages_that_other_files_name_exist() {
    let manual = Manual::read();
    let places = ".ci .config Cargo.toml Makefile README.md CHANGELOG.md CONTRIBUTING.md assets benches book.toml build.rs crates docs \
                  examples fuzz/fuzz_targets packaging scripts src tests web";
    let (mut count, mut dead) = (0, Vec::new());
    for file in places.split_whitespace().flat_map(files_in) {
        // Music and pictures are not text.
        let text = fs::read_to_string(&file).unwrap_or_default();
        for target in paths_of_pages(&text) {
            count += 1;
            if !manual.has(&root().join("README.md"), target) {
                dead.push(format!("{}: {target}", file.display()));
            }
        }
    }
    assert!(count > 50 && dead.is_empty(), "{count}: {dead:#?}");
}

#[test]
fn anchors_come_from_the_text_of_headings() {
    let page = "# Wi-Fi & `--peer`\n\n    # a comment\n\n## [Café](x.md)\n\n## Café\n";
    let expected = ["café", "café-1", "wi-fi----peer"].map(String::from);
    assert_eq!(anchors(page), expected.into());
}

/// The anchors of each page, by its canonical path.
struct Manual(BTreeMap<PathBuf, BTreeSet<String>>);

impl Manual {
    fn read() -> Manual {
        let pages = pages().into_iter();
        let entries = pages.map(|(page, text)| (page.canonicalize().unwrap(), anchors(&text)));
        Manual(entries.collect())
    }

    /// Whether the target of a link on `page` exists.
    fn has(&self, page: &Path, target: &str) -> bool {
        let Some(file) = file_of(page, target) else {
            return false;
        };
        target
            .split_once('#')
            .is_none_or(|(_, anchor)| self.0.get(&file).is_some_and(|all| all.contains(anchor)))
    }
}

fn pages_of_docs() -> impl Iterator<Item = (PathBuf, String)> {
    let pages = pages().into_iter();
    pages.filter(|(page, _)| page.starts_with(root().join("docs")))
}

/// The canonical path of the file to which a link on `page` leads, if it exists.
fn file_of(page: &Path, target: &str) -> Option<PathBuf> {
    match target.split('#').next()? {
        "" => page.canonicalize().ok(),
        file => page.parent()?.join(file).canonicalize().ok(),
    }
}

/// The targets of a page's links and pictures, except those on the internet.
fn targets(text: &str) -> impl Iterator<Item = String> {
    let targets = parse(text).flat_map(|event| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
            vec![dest_url.into_string()]
        }
        Event::Html(html) | Event::InlineHtml(html) => {
            let sources = html.split("src=\"").skip(1);
            let sources = sources.filter_map(|rest| rest.split('"').next());
            sources.map(String::from).collect()
        }
        _ => Vec::new(),
    });
    targets.filter(|target| !target.contains(':'))
}

/// The anchors of a page's headings. A repeated one gets a number.
fn anchors(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    let mut heading = String::new();
    for event in parse(text) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(part) | Event::Code(part) => heading += &part,
            Event::End(TagEnd::Heading(_)) => {
                let plain = anchor(&heading);
                let mut unique = plain.clone();
                let mut number = 0;
                while !anchors.insert(unique) {
                    number += 1;
                    unique = format!("{plain}-{number}");
                }
            }
            _ => {}
        }
    }
    anchors
}

/// The paths of the manual's pages in any text, with their anchors.
fn paths_of_pages(text: &str) -> impl Iterator<Item = &str> {
    let paths = text.match_indices("docs/").filter_map(|(at, _)| {
        let is_end = |c: char| !c.is_alphanumeric() && !"/-_.#".contains(c);
        text[at..].split(is_end).next()
    });
    let paths = paths.map(|path| path.trim_end_matches('.'));
    paths.filter(|path| is_page(Path::new(path.split('#').next().unwrap())))
}
