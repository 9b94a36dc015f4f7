//! Remote control of the timetable.

pub mod request;
