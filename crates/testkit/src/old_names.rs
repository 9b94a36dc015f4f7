//! Former method names, kept until all suites use the current ones.
#![allow(missing_docs, reason = "temporary")]

use crate::{Lan, Process};

impl Lan {
    pub fn await_links(&self) {
        self.wait_links();
    }
}

impl Process {
    pub fn await_event(&mut self, name: &str, count: usize) -> serde_json::Value {
        self.wait_nth_event(name, count)
    }

    pub fn await_joined(&mut self) {
        self.wait_joined();
    }

    pub fn runs(&mut self) -> bool {
        self.is_running()
    }

    pub fn stdin(&mut self) -> std::process::ChildStdin {
        self.stdin.take().unwrap()
    }
}
