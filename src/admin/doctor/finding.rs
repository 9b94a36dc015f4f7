//! Findings of `doctor`, and their text and JSON forms.

use serde::Serialize;
use serde_json::{Value, json};

use lanradio_sys::terminal::sanitize;

/// All findings, in the order in which they were made.
#[derive(Debug, Default)]
pub struct Findings {
    all: Vec<Finding>,
    /// The measurements of each other node, for the JSON form.
    pub(super) nodes: Vec<Value>,
    /// The site lists a problem or its list is unknown, although that may be only a note here.
    has_doubts: bool,
}

#[derive(Debug, Serialize)]
struct Finding {
    check: &'static str,
    level: &'static str,
    text: String,
    remedy: Option<String>,
}

const PROBLEM: &str = "problem";

impl Findings {
    /// The number of problems found.
    pub fn problems(&self) -> usize {
        self.all
            .iter()
            .filter(|finding| finding.level == PROBLEM)
            .count()
    }

    /// The findings as one line of JSON.
    pub fn to_json(&self) -> String {
        format!(
            "{}\n",
            json!({ "ok": self.problems() == 0, "findings": self.all, "nodes": self.nodes })
        )
    }

    /// The findings as text for a terminal.
    pub fn to_text(&self) -> String {
        let mut out = String::new();
        for Finding {
            level,
            text,
            remedy,
            ..
        } in &self.all
        {
            out += &format!(
                "{:<9}{text}\n",
                if *level == PROBLEM { "PROBLEM" } else { level }
            );
            out.extend(
                remedy
                    .iter()
                    .map(|remedy| format!("{:<9}-> {remedy}\n", "")),
            );
        }
        if self.problems() == 0 && !self.has_doubts {
            out += "\nall is well\n";
        }
        out
    }

    /// Records a check that has passed.
    pub(super) fn ok(&mut self, check: &'static str, text: impl AsRef<str>) {
        self.add(check, "ok", text.as_ref(), None);
    }

    /// Records something worth knowing that does not keep the music from playing.
    pub(super) fn note(&mut self, check: &'static str, text: impl AsRef<str>, remedy: &str) {
        self.add(check, "note", text.as_ref(), Some(remedy));
    }

    /// Records a problem that must be fixed.
    pub(super) fn problem(&mut self, check: &'static str, text: impl AsRef<str>, remedy: &str) {
        self.add(check, PROBLEM, text.as_ref(), Some(remedy));
    }

    /// Records a note that does not fail the command, but rules out that all is well.
    pub(super) fn doubt(&mut self, check: &'static str, text: impl AsRef<str>, remedy: &str) {
        self.has_doubts = true;
        self.note(check, text, remedy);
    }

    fn add(&mut self, check: &'static str, level: &'static str, text: &str, remedy: Option<&str>) {
        self.all.push(Finding {
            check,
            level,
            text: sanitize(text),
            remedy: remedy.map(sanitize),
        });
    }
}
