//! Pauses for want of listeners.
//!
//! Such a pause must end when a listener comes, and a user's must not. Its command number has a mark, so that any node can tell it by its
//! receipt in the queue, even after a takeover or a power cut.

use super::Queue;

/// The upper bits of the command numbers that pause for want of listeners. The number that ends such a pause differs only in its mark.
const PAUSE_MARK: u64 = 0x69_646c_6500;
const RESUME_MARK: u64 = PAUSE_MARK + 1;
/// The bits below the mark, which are random.
const RANDOM_BITS: u32 = 24;

impl Queue {
    /// The number of the latest pause for want of listeners, unless a listener has come since.
    pub fn idle_pause(&self) -> Option<u64> {
        let mut numbers = self.state.commands.iter().rev().map(|(number, _)| *number);
        let latest = numbers.find(|number| is_idle_number(*number));
        latest.filter(|number| number >> RANDOM_BITS == PAUSE_MARK)
    }
}

/// The number for a command that pauses for want of listeners.
pub fn idle_pause_number(random: u64) -> u64 {
    marked(PAUSE_MARK, random)
}

/// The number for the command that ends this pause. Every node gets the same one.
pub fn idle_resume_number(pause: u64) -> u64 {
    marked(RESUME_MARK, pause)
}

/// Whether a command began or ended a pause for want of listeners, and so came from no user.
pub fn is_idle_number(number: u64) -> bool {
    matches!(number >> RANDOM_BITS, PAUSE_MARK | RESUME_MARK)
}

fn marked(mark: u64, number: u64) -> u64 {
    mark << RANDOM_BITS | number & ((1 << RANDOM_BITS) - 1)
}
