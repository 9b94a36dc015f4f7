//! A room's record of its bells, on the disk.
