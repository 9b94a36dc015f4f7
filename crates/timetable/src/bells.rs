//! When a room rings, and its record of that.
