//! The timetable: rules.
