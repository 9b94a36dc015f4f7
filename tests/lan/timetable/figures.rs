//! The timetable: figures.
