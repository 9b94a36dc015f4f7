//! Reading of single key presses from a Unix terminal.
//!
//! The terminal is switched to deliver each key without waiting for Return. Its mode is restored whenever this program stops reading: on
//! exit, on a stop request (a second Ctrl-C would leave no time for it), and on suspension (Ctrl-Z). A background process neither reads nor
//! changes the terminal, which then belongs to the shell. A dedicated thread does all this, however busy the other threads are.

use std::convert::Infallible;
use std::io::{self, PipeReader, PipeWriter, Read, Stdin};
use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::signal::{SigSet, Signal};
use nix::sys::termios::{self, LocalFlags, SetArg, SpecialCharacterIndices, Termios};
use nix::unistd::{getpgrp, tcgetpgrp};
use signal_hook::consts::{SIGCONT, SIGINT, SIGQUIT, SIGTERM, SIGTSTP};
use signal_hook::{flag, low_level};

use crate::signals::Signals;
use crate::wait::Waker;
use crate::{terminal, thread};

/// Keys that wait to be obeyed. Nobody means more.
const MAX_TYPED: usize = 16;
/// How soon a program in the background sees that it is in front again, of which no signal tells.
const LOOK_MS: u16 = 500;
/// For so long the end of the program waits for the terminal.
const RESTORE_TIMEOUT: Duration = Duration::from_secs(1);

/// The keys of standard input. When it is dropped, the terminal is as it was.
#[derive(Debug)]
pub struct Keys {
    typed: Receiver<char>,
    /// Ends the thread when it is closed.
    end: Option<PipeWriter>,
    /// Closed when the thread has ended.
    ended: Receiver<Infallible>,
}

impl Keys {
    /// Reads keys until the program is asked to end, and wakes `waker` for each; none if standard input is no terminal.
    ///
    /// # Errors
    /// If the system has no handler, pipe or thread for it.
    pub fn start(signals: &Signals, waker: Waker) -> io::Result<Option<Keys>> {
        if !terminal::stdin_is_terminal() {
            return Ok(None);
        }
        let (over, end) = io::pipe()?;
        let (to, typed) = bounded(MAX_TYPED);
        let (ends, ended) = bounded::<Infallible>(0);
        let mut keyboard = Keyboard::new(signals.clone(), over)?;
        let read = move || {
            keyboard.read(&to, &waker);
            drop((keyboard, ends));
        };
        thread::spawn("keys", read).map_err(io::Error::other)?;
        let end = Some(end);
        Ok(Some(Keys { typed, end, ended }))
    }

    /// The next key.
    pub fn typed(&self) -> Option<char> {
        self.typed.try_recv().ok()
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        self.end.take();
        let _disconnected = self.ended.recv_timeout(RESTORE_TIMEOUT);
    }
}

/// The terminal, as it was and as it is.
struct Keyboard {
    stdin: Stdin,
    /// As it was before this program has changed it.
    found: Option<Termios>,
    /// It is so now: signals do what they always do.
    is_as_found: Arc<AtomicBool>,
    /// Whether the program was asked to end.
    signals: Signals,
    /// Can be read when a signal has come.
    signalled: PipeReader,
    /// Signals that have come and are to have their way when the terminal is as it was.
    waiting: [(i32, Arc<AtomicBool>); 2],
    /// Is at its end when nobody wants to know keys any more.
    over: PipeReader,
}

impl Keyboard {
    fn new(signals: Signals, over: PipeReader) -> io::Result<Keyboard> {
        let (signalled, signal) = io::pipe()?;
        let is_as_found = Arc::new(AtomicBool::new(true));
        let waiting = [SIGTSTP, SIGQUIT].map(|signal| (signal, Arc::new(AtomicBool::new(false))));
        for (signal, has_come) in &waiting {
            flag::register_conditional_default(*signal, Arc::clone(&is_as_found))?;
            flag::register(*signal, Arc::clone(has_come))?;
        }
        for number in [SIGTSTP, SIGQUIT, SIGINT, SIGTERM, SIGCONT] {
            low_level::pipe::register(number, signal.try_clone()?)?;
        }
        Ok(Keyboard {
            stdin: io::stdin(),
            found: None,
            is_as_found,
            signals,
            signalled,
            waiting,
            over,
        })
    }

    fn read(&mut self, to: &Sender<char>, waker: &Waker) {
        // If it is in the background after all, reading fails instead of stopping everything.
        let of_background = SigSet::from_iter([Signal::SIGTTIN, Signal::SIGTTOU]);
        let _only_for_that = of_background.thread_block();
        let mut is_there = true;
        loop {
            let wants = is_there && !self.signals.stop_asked();
            let reads = wants && self.is_in_front();
            if reads {
                self.take();
            }
            let timeout = match wants && !reads {
                true => PollTimeout::from(LOOK_MS),
                false => PollTimeout::NONE,
            };
            let [over, signalled, stdin] = self.wait(reads, timeout);
            if !over.is_empty() {
                return;
            }
            if !signalled.is_empty() {
                self.heed_signals();
            }
            if stdin.contains(PollFlags::POLLIN) {
                self.read_keys(to, waker);
            }
            is_there &= (stdin - PollFlags::POLLIN).is_empty();
        }
    }

    /// Waits for the end, for a signal, and if it `reads`, for keys.
    fn wait(&self, reads: bool, timeout: PollTimeout) -> [PollFlags; 3] {
        let fds = [
            self.over.as_fd(),
            self.signalled.as_fd(),
            self.stdin.as_fd(),
        ];
        let mut fds = fds.map(|fd| PollFd::new(fd, PollFlags::POLLIN));
        let polled = if reads { &mut fds[..] } else { &mut fds[..2] };
        // An error is a signal, of which the pipe tells.
        let _count = poll(polled, timeout);
        fds.map(|fd| fd.revents().unwrap_or(PollFlags::POLLERR))
    }

    fn read_keys(&self, to: &Sender<char>, waker: &Waker) {
        let mut bytes = [0; 64];
        let count = nix::unistd::read(&self.stdin, &mut bytes).unwrap_or(0);
        let text = String::from_utf8_lossy(&bytes[..count]);
        let mut rest = &*text;
        while let Some(key) = rest.chars().next() {
            // An arrow is one key of several letters, and none of ours.
            let sequence = terminal::escape_sequence(rest);
            if sequence == 0 {
                let _too_many = to.try_send(key);
            }
            rest = &rest[sequence.max(key.len_utf8())..];
        }
        waker.wake();
    }

    /// Whether this program may read the terminal. One without jobs is everybody's.
    fn is_in_front(&self) -> bool {
        !tcgetpgrp(&self.stdin).is_ok_and(|front| front != getpgrp())
    }

    /// Has keys handed over one by one, and not shown.
    fn take(&mut self) {
        let Ok(mut modes) = termios::tcgetattr(&self.stdin) else {
            return;
        };
        let lines = LocalFlags::ICANON | LocalFlags::ECHO;
        if !modes.local_flags.intersects(lines) {
            return;
        }
        self.found = Some(modes.clone());
        self.is_as_found.store(false, Ordering::SeqCst);
        modes.local_flags.remove(lines);
        // What was said to be there may be gone: who reads does not wait for it.
        modes.control_chars[SpecialCharacterIndices::VMIN as usize] = 0;
        modes.control_chars[SpecialCharacterIndices::VTIME as usize] = 0;
        let _as_before = termios::tcsetattr(&self.stdin, SetArg::TCSANOW, &modes);
    }

    /// Puts the terminal back as it was, unless somebody else has it by now.
    fn give_back(&mut self) {
        if let Some(found) = self.found.take().filter(|_| self.is_in_front()) {
            let _lost = termios::tcsetattr(&self.stdin, SetArg::TCSANOW, &found);
        }
        self.is_as_found.store(true, Ordering::SeqCst);
    }

    fn heed_signals(&mut self) {
        let _signals = self.signalled.read(&mut [0; 64]);
        let has_come = |(signal, has_come): &(i32, Arc<AtomicBool>)| {
            has_come.swap(false, Ordering::SeqCst).then_some(*signal)
        };
        let mut waiting: Vec<i32> = self.waiting.iter().filter_map(has_come).collect();
        if self.is_as_found.load(Ordering::SeqCst) {
            waiting.clear(); // they have had it
        }
        if !waiting.is_empty() || self.signals.stop_asked() {
            self.give_back();
        }
        for signal in waiting {
            let _done = low_level::emulate_default_handler(signal);
        }
    }
}

impl Drop for Keyboard {
    fn drop(&mut self) {
        self.give_back();
    }
}
