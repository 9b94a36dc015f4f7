//! The timetable and the alarm.

mod alarm;
mod bells;
mod clock;
mod guides;
mod rules;
mod sounds;
mod states;
