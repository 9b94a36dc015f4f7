//! The timetable between computers: wrong clocks, partitions, power cuts and failing disks.

mod alarm;
mod bells;
mod clocks;
mod figures;
mod states;
