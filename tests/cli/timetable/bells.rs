//! The timetable: bells.
