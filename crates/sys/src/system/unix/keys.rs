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

/// The maximum number of queued key presses. Any more are unlikely to be intended, and are dropped.
const MAX_TYPED: usize = 16;
/// How often a background process checks whether it is in the foreground again, since no signal reports that.
const FOREGROUND_POLL_MS: u16 = 500;
/// How long the program waits at exit for the terminal to be restored.
const RESTORE_TIMEOUT: Duration = Duration::from_secs(1);

/// Key presses from standard input. Dropping this restores the terminal's mode.
#[derive(Debug)]
pub struct Keys {
    typed: Receiver<char>,
    /// Ends the thread when it is closed.
    end: Option<PipeWriter>,
    /// Closed when the thread has ended.
    ended: Receiver<Infallible>,
}

impl Keys {
    /// Reads keys until a stop is requested, and wakes `waker` for each. Returns `None` if standard input is not a terminal.
    ///
    /// # Errors
    /// If a signal handler, a pipe or the thread cannot be created.
    pub fn start(signals: &Signals, waker: Waker) -> io::Result<Option<Keys>> {
        if !terminal::stdin_is_terminal() {
            return Ok(None);
        }
        let (shutdown, end) = io::pipe()?;
        let (to, typed) = bounded(MAX_TYPED);
        let (ended_sender, ended) = bounded::<Infallible>(0);
        let mut keyboard = Keyboard::new(signals.clone(), shutdown)?;
        let read = move || {
            keyboard.read(&to, &waker);
            drop((keyboard, ended_sender));
        };
        thread::spawn("keys", read).map_err(io::Error::other)?;
        let end = Some(end);
        Ok(Some(Keys { typed, end, ended }))
    }

    /// The next key press, if one is queued.
    pub fn typed(&self) -> Option<char> {
        self.typed.try_recv().ok()
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        self.end.take();
        let _ = self.ended.recv_timeout(RESTORE_TIMEOUT);
    }
}

/// The state of the thread that reads the terminal.
struct Keyboard {
    stdin: Stdin,
    /// The terminal's mode before this program changed it.
    original_mode: Option<Termios>,
    /// Whether the terminal is in its original mode. While it is, signals have their default effect.
    is_restored: Arc<AtomicBool>,
    /// Whether the program was asked to end.
    signals: Signals,
    /// Becomes readable when a signal has arrived.
    signalled: PipeReader,
    /// Signals whose default action is deferred until the terminal is restored, each with a flag that is set when it arrives.
    deferred: [(i32, Arc<AtomicBool>); 2],
    /// Reaches end of file when `Keys` is dropped.
    shutdown: PipeReader,
}

impl Keyboard {
    fn new(signals: Signals, shutdown: PipeReader) -> io::Result<Keyboard> {
        let (signalled, signal) = io::pipe()?;
        let is_restored = Arc::new(AtomicBool::new(true));
        let deferred = [SIGTSTP, SIGQUIT].map(|signal| (signal, Arc::new(AtomicBool::new(false))));
        for (signal, has_arrived) in &deferred {
            flag::register_conditional_default(*signal, Arc::clone(&is_restored))?;
            flag::register(*signal, Arc::clone(has_arrived))?;
        }
        for number in [SIGTSTP, SIGQUIT, SIGINT, SIGTERM, SIGCONT] {
            low_level::pipe::register(number, signal.try_clone()?)?;
        }
        Ok(Keyboard {
            stdin: io::stdin(),
            original_mode: None,
            is_restored,
            signals,
            signalled,
            deferred,
            shutdown,
        })
    }

    fn read(&mut self, to: &Sender<char>, waker: &Waker) {
        // With these blocked, reading in the background fails instead of stopping the whole process.
        let background_signals = SigSet::from_iter([Signal::SIGTTIN, Signal::SIGTTOU]);
        let _ = background_signals.thread_block();
        let mut is_connected = true;
        loop {
            let wants_keys = is_connected && !self.signals.stop_asked();
            let reads = wants_keys && self.is_in_foreground();
            if reads {
                self.enter_key_mode();
            }
            let timeout = if wants_keys && !reads {
                PollTimeout::from(FOREGROUND_POLL_MS)
            } else {
                PollTimeout::NONE
            };
            let [shutdown, signalled, stdin] = self.wait(reads, timeout);
            if !shutdown.is_empty() {
                return;
            }
            if !signalled.is_empty() {
                self.handle_signals();
            }
            if stdin.contains(PollFlags::POLLIN) {
                self.read_keys(to, waker);
            }
            is_connected &= (stdin - PollFlags::POLLIN).is_empty();
        }
    }

    /// Waits for shutdown, for a signal and, if `reads` is set, for keys.
    fn wait(&self, reads: bool, timeout: PollTimeout) -> [PollFlags; 3] {
        let fds = [
            self.shutdown.as_fd(),
            self.signalled.as_fd(),
            self.stdin.as_fd(),
        ];
        let mut fds = fds.map(|fd| PollFd::new(fd, PollFlags::POLLIN));
        let polled = if reads { &mut fds[..] } else { &mut fds[..2] };
        // An error means that a signal arrived, which the pipe reports too.
        let _ = poll(polled, timeout);
        fds.map(|fd| fd.revents().unwrap_or(PollFlags::POLLERR))
    }

    fn read_keys(&self, to: &Sender<char>, waker: &Waker) {
        let mut bytes = [0; 64];
        let count = nix::unistd::read(&self.stdin, &mut bytes).unwrap_or(0);
        let text = String::from_utf8_lossy(&bytes[..count]);
        let mut rest = &*text;
        while let Some(key) = rest.chars().next() {
            // Keys such as the arrows arrive as escape sequences. None of them is a command, so they are skipped.
            let sequence = terminal::escape_sequence(rest);
            if sequence == 0 {
                let _ = to.try_send(key); // A full queue drops the key.
            }
            rest = &rest[sequence.max(key.len_utf8())..];
        }
        waker.wake();
    }

    /// Whether this process is in the foreground, and so may read the terminal. Without job control, it always may.
    fn is_in_foreground(&self) -> bool {
        !tcgetpgrp(&self.stdin).is_ok_and(|front| front != getpgrp())
    }

    /// Makes the terminal deliver each key at once, without echo.
    fn enter_key_mode(&mut self) {
        let Ok(mut modes) = termios::tcgetattr(&self.stdin) else {
            return;
        };
        let lines = LocalFlags::ICANON | LocalFlags::ECHO;
        if !modes.local_flags.intersects(lines) {
            return;
        }
        self.original_mode = Some(modes.clone());
        self.is_restored.store(false, Ordering::SeqCst);
        modes.local_flags.remove(lines);
        // Input that poll reported may be gone by the time it is read, so the read must not block.
        modes.control_chars[SpecialCharacterIndices::VMIN as usize] = 0;
        modes.control_chars[SpecialCharacterIndices::VTIME as usize] = 0;
        let _ = termios::tcsetattr(&self.stdin, SetArg::TCSANOW, &modes);
    }

    /// Restores the terminal's mode, unless another job is in the foreground by now.
    fn restore(&mut self) {
        if let Some(original_mode) = self
            .original_mode
            .take()
            .filter(|_| self.is_in_foreground())
        {
            let _ = termios::tcsetattr(&self.stdin, SetArg::TCSANOW, &original_mode);
        }
        self.is_restored.store(true, Ordering::SeqCst);
    }

    fn handle_signals(&mut self) {
        let _ = self.signalled.read(&mut [0; 64]); // Empty the pipe.
        let has_arrived = |(signal, has_arrived): &(i32, Arc<AtomicBool>)| {
            has_arrived.swap(false, Ordering::SeqCst).then_some(*signal)
        };
        let mut deferred: Vec<i32> = self.deferred.iter().filter_map(has_arrived).collect();
        if self.is_restored.load(Ordering::SeqCst) {
            deferred.clear(); // Their default action has already run.
        }
        if !deferred.is_empty() || self.signals.stop_asked() {
            self.restore();
        }
        for signal in deferred {
            let _ = low_level::emulate_default_handler(signal);
        }
    }
}

impl Drop for Keyboard {
    fn drop(&mut self) {
        self.restore();
    }
}
