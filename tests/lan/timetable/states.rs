//! The timetable: states.
