//! Does the page do in a real browser what people want of it, and nothing that strangers want?
//!
//! Chromium is driven by WebDriver ([`browser`]); the stations are real ones on the loopback interface.

mod announcing;
pub(crate) mod browser;
mod control;
mod guard;
mod key;
