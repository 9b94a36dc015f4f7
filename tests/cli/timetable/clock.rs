//! The timetable: clock.
