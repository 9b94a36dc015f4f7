//! The timetable: sounds.
