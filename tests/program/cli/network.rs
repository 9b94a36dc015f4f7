//! Former paths of `testkit`, kept until all suites use it directly.
#![allow(dead_code, unused_imports, reason = "temporary")]

pub(crate) use testkit::network::*;
