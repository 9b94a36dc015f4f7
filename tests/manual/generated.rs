//! Comparison of the generated pages with the committed ones.

use std::{env, fs};

use lanradio::cli::help;

use crate::{commands, root, routes, settings};

/// If this variable is set, the tests rewrite the committed pages.
const REWRITE: &str = "LANRADIO_REWRITE";

#[test]
fn commands_page_is_current() {
    let page = commands::page();
    assert_current("docs/reference/commands.md", &page);
}

#[test]
fn settings_page_is_current() {
    let page = settings::page(&help::reference());
    assert_current("docs/reference/settings.md", &page);
}

#[test]
fn routes_page_is_current() {
    let text = fs::read_to_string(root().join("docs/openapi.json")).unwrap();
    let page = routes::page(&serde_json::from_str(&text).unwrap());
    assert_current("docs/reference/routes.md", &page);
}

#[track_caller]
fn assert_current(path: &str, text: &str) {
    let file = root().join(path);
    if env::var_os(REWRITE).is_some() {
        fs::write(&file, text).unwrap();
    }
    let is_current = fs::read_to_string(file).is_ok_and(|committed| committed == text);
    assert!(is_current, "{path} is stale; run make reference");
}
