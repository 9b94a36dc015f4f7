//! Music and volume, which hold from one boundary to the next.
