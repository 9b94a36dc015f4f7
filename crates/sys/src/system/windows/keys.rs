//! Reading of single key presses from a Windows console.
//!
//! Keys are read as console events, so the console's mode is unchanged and need not be restored.

use std::io;
use std::os::windows::io::{AsHandle, AsRawHandle};
use std::sync::Arc;

use crossbeam_channel::{Receiver, bounded};
use windows_sys::Win32::System::Console::{INPUT_RECORD, KEY_EVENT, ReadConsoleInputW};

use super::succeeded;
use super::wait::{Event, poll};
use crate::signals::Signals;
use crate::wait::Waker;
use crate::{terminal, thread};

/// Keys that wait to be obeyed. Nobody means more.
const MAX_TYPED: usize = 16;

/// The keys of standard input, until it is dropped.
#[derive(Debug)]
pub struct Keys {
    typed: Receiver<char>,
    end: Arc<Event>,
}

impl Keys {
    /// Reads keys until the program is asked to end, and wakes `waker` for each; none if standard input is no console.
    ///
    /// # Errors
    /// If the system has no event or thread for it.
    pub fn start(signals: &Signals, waker: Waker) -> io::Result<Option<Keys>> {
        const ONLY_INPUT: u16 = 0b10;
        if !terminal::stdin_is_terminal() {
            return Ok(None);
        }
        let (to, typed) = bounded(MAX_TYPED);
        let end = Arc::new(Event::new()?);
        let (over, signals, stdin) = (Arc::clone(&end), signals.clone(), io::stdin());
        let read = move || {
            while poll(&[over.source(), stdin.as_handle()], None) == ONLY_INPUT
                && !signals.stop_asked()
                && let Ok(key) = read_event(&stdin)
            {
                if key.is_some_and(|key| to.try_send(key).is_ok()) {
                    waker.wake();
                }
            }
        };
        thread::spawn("keys", read).map_err(io::Error::other)?;
        Ok(Some(Keys { typed, end }))
    }

    /// The next key.
    pub fn typed(&self) -> Option<char> {
        self.typed.try_recv().ok()
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        self.end.set();
    }
}

/// Takes one event; its character, if a key that has one was pressed.
fn read_event(stdin: &io::Stdin) -> io::Result<Option<char>> {
    let (mut record, mut count) = (INPUT_RECORD::default(), 0);
    // SAFETY: it writes one record at most.
    succeeded(unsafe { ReadConsoleInputW(stdin.as_raw_handle(), &mut record, 1, &mut count) })?;
    // SAFETY: all fields of these unions are integers, and the record was zeroed.
    let (down, unit) = unsafe {
        (
            record.Event.KeyEvent.bKeyDown,
            record.Event.KeyEvent.uChar.UnicodeChar,
        )
    };
    let is_pressed = u32::from(record.EventType) == KEY_EVENT && down != 0 && unit != 0;
    Ok(char::from_u32(unit.into()).filter(|_| is_pressed))
}
