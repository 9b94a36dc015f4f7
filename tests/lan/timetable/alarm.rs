//! The timetable: alarm.
