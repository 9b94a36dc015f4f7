//! Non-blocking line output through a queue and a writer thread.
//!
//! A write can block indefinitely (after Ctrl-S in a terminal, behind a pager, on a hung disk), and the music must not wait for it. When
//! the queue is full, the newest lines are dropped and replaced by a count. Two writer threads are independent. Where their order matters
//! to a reader of both, a line waits briefly for a [`Mark`] in the other queue.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, SendTimeoutError, Sender, bounded};

use super::thread::{self, ThreadError};

/// Lines in the queue: a quarter of an hour of one a second, about 1 MB of events.
const MAX_LINES: usize = 1_000;
/// A line waits no longer than this for what is to be read before it.
const IN_ORDER: Duration = Duration::from_millis(100);
/// At the end, who has not taken a line in this time does not read.
const LAST_WORDS: Duration = Duration::from_millis(500);
/// At the end, who reads slowly gets so many times this.
const LAST_CHANCES: u32 = 10;

/// The way to one reader.
#[derive(Debug)]
pub struct Lines {
    queue: Sender<Item>,
    /// The lines that have been queued and are not written yet.
    unwritten: Arc<AtomicUsize>,
    /// Dropped since the last one that found room.
    missed: u64,
}

#[derive(Debug)]
enum Item {
    /// A line, and what is to be read before it.
    Line(String, Option<Mark>),
    /// Dropped as soon as everything before it is written.
    Mark(#[expect(dead_code, reason = "it speaks by being dropped")] Sender<()>),
}

/// A place in a queue.
#[derive(Debug)]
pub struct Mark(Receiver<()>);

/// Sets marks in a queue.
#[derive(Clone, Debug)]
pub struct Marker {
    queue: Sender<Item>,
    unwritten: Arc<AtomicUsize>,
}

impl Marker {
    /// Marks what has been queued so far. `None` if there is no room, or if all of it is written: the writer then stays asleep.
    pub fn mark(&self) -> Option<Mark> {
        if self.unwritten.load(Ordering::Acquire) == 0 {
            return None;
        }
        let (sender, mark) = bounded(0);
        self.queue.try_send(Item::Mark(sender)).ok()?;
        Some(Mark(mark))
    }
}

impl Mark {
    /// Whether all before it is written.
    pub fn is_reached(&self) -> bool {
        self.wait(Duration::ZERO)
    }

    /// Waits until all before it is written; whether it is.
    fn wait(&self, patience: Duration) -> bool {
        self.0.recv_timeout(patience) == Err(RecvTimeoutError::Disconnected)
    }
}

impl Lines {
    /// Starts a thread of this name, which hands each line to `write`.
    ///
    /// # Errors
    /// If the system gives no thread.
    pub fn start(
        name: &str,
        mut write: impl FnMut(&str) + Send + 'static,
    ) -> Result<Lines, ThreadError> {
        let (queue, items) = bounded(MAX_LINES);
        let unwritten = Arc::new(AtomicUsize::new(0));
        let left = Arc::clone(&unwritten);
        let write = move |line: &str| {
            write(line);
            left.fetch_sub(1, Ordering::Release);
        };
        thread::spawn(name, move || write_all(&items, write))?;
        Ok(Lines {
            queue,
            unwritten,
            missed: 0,
        })
    }

    /// Queues a line, or drops it. It is written after what `after` marks. `missed` says how many were dropped before it.
    pub fn write(&mut self, line: String, after: Option<Mark>, missed: impl FnOnce(u64) -> String) {
        self.tell_missed(missed);
        if self.missed > 0 || !self.try_queue(line, after) {
            self.missed += 1;
        }
    }

    fn try_queue(&self, line: String, after: Option<Mark>) -> bool {
        self.unwritten.fetch_add(1, Ordering::Relaxed);
        let is_queued = self.queue.try_send(Item::Line(line, after)).is_ok();
        if !is_queued {
            self.unwritten.fetch_sub(1, Ordering::Relaxed);
        }
        is_queued
    }

    fn tell_missed(&mut self, missed: impl FnOnce(u64) -> String) {
        // Not into the last place: what comes after it would be dropped again.
        let has_room = self.queue.len() < MAX_LINES / 2;
        if self.missed > 0 && has_room && self.try_queue(missed(self.missed), None) {
            self.missed = 0;
        }
    }

    /// Sets marks in this queue.
    pub fn marker(&self) -> Marker {
        Marker {
            queue: self.queue.clone(),
            unwritten: Arc::clone(&self.unwritten),
        }
    }

    /// Waits until everything is written, as long as somebody reads it.
    pub fn finish(&mut self, missed: impl FnOnce(u64) -> String) {
        let (sender, written) = bounded(0);
        let mut mark = Some(Item::Mark(sender));
        let mut missed = Some(missed);
        for _ in 0..LAST_CHANCES {
            let left = self.queue.len();
            if let Some(missed) = missed.take_if(|_| left < MAX_LINES / 2) {
                self.tell_missed(missed);
            }
            let is_over = match mark.take() {
                Some(item) => match self.queue.send_timeout(item, LAST_WORDS) {
                    Ok(()) => continue,
                    Err(SendTimeoutError::Timeout(item)) => {
                        mark = Some(item);
                        false
                    }
                    Err(SendTimeoutError::Disconnected(_)) => true,
                },
                None => written.recv_timeout(LAST_WORDS) == Err(RecvTimeoutError::Disconnected),
            };
            if is_over || self.queue.len() >= left {
                return;
            }
        }
    }
}

fn write_all(items: &Receiver<Item>, mut write: impl FnMut(&str)) {
    // A mark that was not reached in time: nobody reads there, and the next ones are not waited for.
    let mut unread: Option<Mark> = None;
    for item in items {
        let Item::Line(line, after) = item else {
            continue;
        };
        if unread.take_if(|mark| mark.is_reached()).is_some() || unread.is_none() {
            unread = after.filter(|mark| !mark.wait(IN_ORDER));
        }
        write(&line);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn missed(count: u64) -> String {
        format!("{count} missed")
    }

    /// Lines whose reader takes one for each `()` that it gets, and what it has read.
    fn paced(name: &str) -> (Lines, Sender<()>, Receiver<String>) {
        let (pace, paced) = bounded::<()>(0);
        let (reader, read) = crossbeam_channel::unbounded();
        let write = move |line: &str| {
            let _ = paced.recv();
            let _ = reader.send(line.to_owned());
        };
        (Lines::start(name, write).unwrap(), pace, read)
    }

    #[test]
    fn mark_is_set_only_while_a_line_is_unwritten() {
        let (mut lines, pace, _read) = paced("idle");
        lines.write("line".into(), None, missed);
        let mark = lines.marker().mark().unwrap();
        assert!(!mark.is_reached());
        pace.send(()).unwrap();
        assert!(mark.wait(Duration::from_secs(60)));
        assert!(lines.marker().mark().is_none());
    }

    #[test]
    fn who_does_not_read_holds_up_nobody_and_hears_what_was_dropped() {
        let (mut lines, pace, read) = paced("slow");
        let count = MAX_LINES as u64 + 500;
        (0..count).for_each(|n| lines.write(n.to_string(), None, missed));
        lines.finish(missed); // not for ever
        drop(pace); // reads on, from now on as fast as it can
        let held: Vec<String> = (read.iter().take(MAX_LINES)).collect();
        assert!(held.iter().zip(0..).all(|(line, n)| *line == n.to_string()));
        lines.finish(missed);
        lines.write("end".into(), None, missed);
        lines.finish(missed);
        let rest: Vec<String> = read.try_iter().collect();
        // One may have been in the writer's hand, beside those in the queue.
        let dropped = count - MAX_LINES as u64 - (rest.len() as u64 - 2);
        assert_eq!(rest[rest.len() - 2..], [missed(dropped), "end".into()]);
    }

    #[test]
    fn a_line_comes_after_what_is_to_be_read_before_it_unless_nobody_reads_that() {
        let (mut people, pace, said) = paced("people");
        let (reader, read) = bounded(MAX_LINES);
        let write = move |line: &str| _ = reader.send((line.to_owned(), said.try_iter().count()));
        let mut scripts = Lines::start("scripts", write).unwrap();
        people.write("sentence".into(), None, missed);
        let mark = people.marker().mark();
        scripts.write("event".into(), mark, missed);
        pace.send(()).unwrap();
        assert_eq!(read.recv(), Ok(("event".into(), 1)));
        // Nobody reads any more: 100 ms for the first one, not for each.
        people.write("unread".into(), None, missed);
        for n in 0..MAX_LINES / 2 {
            scripts.write(n.to_string(), people.marker().mark(), missed);
        }
        scripts.finish(missed);
        assert_eq!(read.len(), MAX_LINES / 2);
    }
}
