//! Non-blocking line output through a queue and a writer thread.
//!
//! A write can block indefinitely (after Ctrl-S in a terminal, behind a pager, on a hung disk), and the music must not wait for it. When
//! the queue is full, the newest lines are dropped and replaced by a count. Two writer threads are independent. Where their order matters
//! to a reader of both, a line waits briefly for a [`Mark`] in the other queue.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, SendTimeoutError, Sender, bounded};

use super::thread::{self, ThreadError};

/// The queue's capacity: a quarter of an hour at one line a second, or about 1 MB of events.
const MAX_LINES: usize = 1_000;
/// The longest time that a line waits for a mark in the other queue.
const MARK_TIMEOUT: Duration = Duration::from_millis(100);
/// At shutdown, a reader that takes no line within this time is given up.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(500);
/// At shutdown, a slow reader gets at most this many timeouts.
const MAX_FLUSH_ROUNDS: u32 = 10;

/// The queue of lines for one reader. Its clones write to the same queue.
#[derive(Clone, Debug)]
pub struct Lines {
    queue: Sender<Item>,
    /// The lines that have been queued and are not written yet.
    unwritten: Arc<AtomicUsize>,
    /// The number of lines dropped since the last one that was queued.
    missed: Arc<AtomicU64>,
}

#[derive(Debug)]
enum Item {
    /// A line, and the mark that must be reached before it is written.
    Line(String, Option<Mark>),
    /// Dropped as soon as everything before it is written.
    Mark(#[expect(dead_code, reason = "it speaks by being dropped")] Sender<()>),
}

/// A position in a queue, which is reached when everything before it has been written.
#[derive(Debug)]
pub struct Mark(Receiver<()>);

/// Sets marks in a queue.
#[derive(Clone, Debug)]
pub struct Marker {
    queue: Sender<Item>,
    unwritten: Arc<AtomicUsize>,
}

impl Marker {
    /// Marks the end of what has been queued so far. Returns `None` if the queue is full, or if everything has been written, which avoids
    /// waking the writer.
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
    /// Whether everything before the mark has been written.
    pub fn is_reached(&self) -> bool {
        self.wait(Duration::ZERO)
    }

    /// Waits up to `timeout` for the mark to be reached, and returns whether it was.
    fn wait(&self, timeout: Duration) -> bool {
        self.0.recv_timeout(timeout) == Err(RecvTimeoutError::Disconnected)
    }
}

impl Lines {
    /// Starts a thread called `name`, which passes each line to `write`.
    ///
    /// # Errors
    /// If the thread cannot be started.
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
            missed: Arc::default(),
        })
    }

    /// Queues a line, or drops it if the queue is full. The line is written once `after` is reached. `missed` formats the notice of how
    /// many earlier lines were dropped.
    pub fn write(&mut self, line: String, after: Option<Mark>, missed: impl FnOnce(u64) -> String) {
        self.report_missed(missed);
        if self.missed.load(Ordering::Relaxed) > 0 || !self.try_queue(line, after) {
            self.missed.fetch_add(1, Ordering::Relaxed);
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

    fn report_missed(&mut self, missed: impl FnOnce(u64) -> String) {
        // Wait until there is plenty of room, or the lines after the notice would be dropped again.
        if self.queue.len() >= MAX_LINES / 2 {
            return;
        }
        let count = self.missed.swap(0, Ordering::Relaxed);
        if count > 0 && !self.try_queue(missed(count), None) {
            self.missed.fetch_add(count, Ordering::Relaxed);
        }
    }

    /// Returns a handle that sets marks in this queue.
    pub fn marker(&self) -> Marker {
        Marker {
            queue: self.queue.clone(),
            unwritten: Arc::clone(&self.unwritten),
        }
    }

    /// Waits until everything has been written, or the reader stops making progress.
    pub fn finish(&mut self, missed: impl FnOnce(u64) -> String) {
        let (sender, written) = bounded(0);
        let mut mark = Some(Item::Mark(sender));
        let mut missed = Some(missed);
        for _ in 0..MAX_FLUSH_ROUNDS {
            let left = self.queue.len();
            if let Some(missed) = missed.take_if(|_| left < MAX_LINES / 2) {
                self.report_missed(missed);
            }
            let is_over = match mark.take() {
                Some(item) => match self.queue.send_timeout(item, FLUSH_TIMEOUT) {
                    Ok(()) => continue,
                    Err(SendTimeoutError::Timeout(item)) => {
                        mark = Some(item);
                        false
                    }
                    Err(SendTimeoutError::Disconnected(_)) => true,
                },
                None => written.recv_timeout(FLUSH_TIMEOUT) == Err(RecvTimeoutError::Disconnected),
            };
            if is_over || self.queue.len() >= left {
                return;
            }
        }
    }
}

fn write_all(items: &Receiver<Item>, mut write: impl FnMut(&str)) {
    // A mark that was not reached in time. The other queue's reader has stalled, so later marks are ignored until this one is reached.
    let mut overdue: Option<Mark> = None;
    for item in items {
        let Item::Line(line, after) = item else {
            continue;
        };
        if overdue.take_if(|mark| mark.is_reached()).is_some() || overdue.is_none() {
            overdue = after.filter(|mark| !mark.wait(MARK_TIMEOUT));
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

    /// A `Lines` whose reader takes one line for each `()` sent to it, with that sender and a receiver of the lines read.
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
    fn stalled_reader_blocks_nobody_and_gets_a_count_of_dropped_lines() {
        let (mut lines, pace, read) = paced("slow");
        let count = MAX_LINES as u64 + 500;
        for n in 0..count {
            lines.write(n.to_string(), None, missed);
        }
        lines.finish(missed); // gives up after a timeout
        drop(pace); // the reader resumes at full speed
        let held: Vec<String> = read.iter().take(MAX_LINES).collect();
        assert!(held.iter().zip(0..).all(|(line, n)| *line == n.to_string()));
        lines.finish(missed);
        lines.write("end".into(), None, missed);
        lines.finish(missed);
        let rest: Vec<String> = read.try_iter().collect();
        // The writer thread may have held one line in addition to those in the queue.
        let dropped = count - MAX_LINES as u64 - (rest.len() as u64 - 2);
        assert_eq!(rest[rest.len() - 2..], [missed(dropped), "end".into()]);
    }

    #[test]
    fn line_waits_for_its_mark_unless_the_other_stream_is_stalled() {
        let (mut people, pace, said) = paced("people");
        let (reader, read) = bounded(MAX_LINES);
        let write = move |line: &str| _ = reader.send((line.to_owned(), said.try_iter().count()));
        let mut scripts = Lines::start("scripts", write).unwrap();
        people.write("sentence".into(), None, missed);
        let mark = people.marker().mark();
        scripts.write("event".into(), mark, missed);
        pace.send(()).unwrap();
        assert_eq!(read.recv(), Ok(("event".into(), 1)));
        // The other stream has stalled. Only the first line waits 100 ms for it.
        people.write("unread".into(), None, missed);
        for n in 0..MAX_LINES / 2 {
            scripts.write(n.to_string(), people.marker().mark(), missed);
        }
        scripts.finish(missed);
        assert_eq!(read.len(), MAX_LINES / 2);
    }
}
