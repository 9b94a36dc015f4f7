//! The timetable: guides.
