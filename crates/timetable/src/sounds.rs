//! The copies of the sounds.
