//! The web page in a real browser.
//!
//! Chromium is driven by WebDriver ([`browser`]); the stations are real ones on the loopback interface.

mod announcing;
pub(crate) mod browser;
mod cafe;
mod control;
mod failover;
mod figures;
mod guard;
mod key;
mod languages;
mod library;
mod long_queue;
mod problems;
mod recovery;
mod search;
mod settings;
mod site;
mod timetable;
mod timetable_forms;
mod two_phones;
mod unattended;
