//! Automatic pauses while a station has no listeners.
//!
//! Such an *idle pause* must end when a listener joins, whereas a user's pause must not. Its command number carries a mark, so that any
//! node can recognise it by its receipt in the queue, even after a takeover or a power cut.

use super::Queue;

/// The upper bits of an idle pause's command number. The number of the command that ends the pause differs only in its mark.
const PAUSE_MARK: u64 = 0x69_646c_6500;
const RESUME_MARK: u64 = PAUSE_MARK + 1;
/// The bits below the mark, which are random.
const RANDOM_BITS: u32 = 24;

impl Queue {
    /// The command number of the latest idle pause, unless a listener has joined since.
    pub fn idle_pause(&self) -> Option<u64> {
        let mut numbers = self.state.commands.iter().rev().map(|(number, _)| *number);
        let latest = numbers.find(|number| is_idle_number(*number));
        latest.filter(|number| number >> RANDOM_BITS == PAUSE_MARK)
    }
}

/// The number for a command that begins an idle pause.
pub fn idle_pause_number(random: u64) -> u64 {
    marked(PAUSE_MARK, random)
}

/// The number for the command that ends this pause. Every node derives the same one.
pub fn idle_resume_number(pause: u64) -> u64 {
    marked(RESUME_MARK, pause)
}

/// Whether a command began or ended an idle pause, and so did not come from a user.
pub fn is_idle_number(number: u64) -> bool {
    matches!(number >> RANDOM_BITS, PAUSE_MARK | RESUME_MARK)
}

fn marked(mark: u64, number: u64) -> u64 {
    mark << RANDOM_BITS | number & ((1 << RANDOM_BITS) - 1)
}
