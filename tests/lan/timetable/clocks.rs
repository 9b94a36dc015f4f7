//! The timetable: clocks.
