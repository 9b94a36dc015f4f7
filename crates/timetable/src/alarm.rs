//! The alarm in one room.
