//! A running ffmpeg, supervised through its pipes.
//!
//! Each pipe has a thread, so that no call blocks without a timeout. The timeout runs only while the caller waits for output and ffmpeg has
//! input. A caller that stops reading, or an input that pauses, therefore does not count as a stall. The end of the output counts as the
//! end of the sound only if ffmpeg then exits with success. While ffmpeg is silent, its file is checked for a share that hangs.

use std::io::{self, Cursor, ErrorKind, Read, Write};
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded, never};

use super::command::Invocation;
use super::error::Failure;
use super::log::{self, Header, Report};
use super::replay::Input;
use lanradio_sys::process::Child;
use lanradio_sys::shares::WatchedFile;
use lanradio_sys::thread;

/// The most that is read from a pipe at once.
const BLOCK_BYTES: usize = 32 << 10;
/// The number of output blocks that are buffered for the caller. When the buffer is full, ffmpeg blocks.
const CHANNEL_BLOCKS: usize = 8;
/// Enough output to hold the WAV header and a whole packet: 90 ms of mono.
const FIRST_BYTES: usize = 16 << 10;
/// The timeout is split into this many waits, so that a suspend of the computer uses up only one.
const TICKS: u32 = 20;

/// A running ffmpeg, whose standard output can be read. Dropping it kills and reaps the process.
pub(super) struct Ffmpeg {
    child: Child,
    timeout: Duration,
    blocks: Receiver<Vec<u8>>,
    unread: Cursor<Vec<u8>>,
    header: Receiver<Header>,
    report: Receiver<Report>,
    /// Incremented before and after each read of the input, so it is odd while a read is in progress.
    input_steps: Arc<AtomicUsize>,
    input_error: Receiver<io::Error>,
    /// The file that ffmpeg reads by itself, if any.
    file: Option<WatchedFile>,
    has_ended: bool,
}

impl Ffmpeg {
    /// Starts the process, without waiting for it.
    pub(super) fn start(invocation: Invocation) -> Result<Ffmpeg, Failure> {
        let mut command = invocation.command;
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child =
            Child::spawn(command, invocation.limits).map_err(|error| match error.kind() {
                ErrorKind::NotFound => Failure::NotInstalled,
                _ => Failure::Start(error),
            })?;
        let (stdout, stderr) = child.take_outputs().ok_or(Failure::BadOutput)?;
        let (to_blocks, blocks) = bounded(CHANNEL_BLOCKS);
        let (to_header, header) = bounded(1);
        let (to_report, report) = bounded(1);
        spawn("ffmpeg sound", move || forward(stdout, &to_blocks))?;
        spawn("ffmpeg log", move || {
            _ = to_report.send(log::read(stderr, |header| _ = to_header.send(header)));
        })?;
        Ok(Ffmpeg {
            child,
            timeout: invocation.timeout,
            blocks,
            unread: Cursor::default(),
            header,
            report,
            input_steps: Arc::default(),
            input_error: never(),
            file: None,
            has_ended: false,
        })
    }

    /// Names the file that ffmpeg reads by itself. If its share hangs, that is an error of the input.
    pub(super) fn watching(mut self, file: WatchedFile) -> Ffmpeg {
        self.file = Some(file);
        self
    }

    /// Copies `input` to ffmpeg's standard input, on another thread. An error of `input` is reported after the sound that preceded it.
    pub(super) fn feed(&mut self, mut input: Input) -> Result<(), Failure> {
        let mut stdin = self.child.take_stdin().ok_or(Failure::BadOutput)?;
        let (to_error, input_error) = bounded(1);
        self.input_error = input_error;
        let steps = Arc::clone(&self.input_steps);
        spawn("ffmpeg input", move || {
            let mut block = vec![0; BLOCK_BYTES];
            loop {
                steps.fetch_add(1, Ordering::Relaxed);
                let read = input.read(&mut block);
                steps.fetch_add(1, Ordering::Relaxed);
                match read {
                    Ok(count @ 1..) if stdin.write_all(&block[..count]).is_ok() => {}
                    Ok(_) => break,
                    Err(error) if error.kind() == ErrorKind::Interrupted => {}
                    Err(error) => break drop(to_error.send(error)),
                }
            }
        })
    }

    /// Waits until there is sound to read, or until the input has turned out to have none. Returns what ffmpeg knows about the input.
    pub(super) fn wait_for_sound(&mut self) -> Result<Header, Failure> {
        let first = self.collect(FIRST_BYTES);
        // ffmpeg logs the header before it writes anything, but the log's thread may be behind.
        let header = match first {
            Err(Failure::Stalled(_) | Failure::Input(_)) => self.header.try_recv().ok(),
            _ => self.header.recv_timeout(self.timeout).ok(),
        };
        let mut header = header.unwrap_or_default();
        self.unread = match (first, header.refusal.take()) {
            (Err(failure @ Failure::Input(_)), _) | (_, Some(failure)) | (Err(failure), None) => {
                return Err(failure);
            }
            (Ok(first), None) => Cursor::new(first),
        };
        Ok(header)
    }

    /// Returns all of ffmpeg's output, stopping shortly after `max_bytes`.
    pub(super) fn output(mut self, max_bytes: usize) -> Result<Vec<u8>, Failure> {
        self.collect(max_bytes)
    }

    /// Reads until at least `bytes` have arrived, or the output ends.
    fn collect(&mut self, bytes: usize) -> Result<Vec<u8>, Failure> {
        let mut collected = Vec::new();
        while collected.len() < bytes {
            let Some(block) = self.next_block()? else {
                self.finish()?;
                break;
            };
            collected.extend(block);
        }
        Ok(collected)
    }

    /// The next piece of output, or `None` at its end.
    fn next_block(&mut self) -> Result<Option<Vec<u8>>, Failure> {
        let mut ticks = 0;
        while ticks < TICKS {
            let steps = self.input_steps.load(Ordering::Relaxed);
            match self.blocks.recv_timeout(self.timeout / TICKS) {
                Ok(block) => return Ok(Some(block)),
                Err(RecvTimeoutError::Disconnected) => return Ok(None),
                Err(RecvTimeoutError::Timeout) => {
                    let lacked_input =
                        steps % 2 == 1 && steps == self.input_steps.load(Ordering::Relaxed);
                    ticks += u32::from(!lacked_input);
                    self.check_file()?;
                }
            }
        }
        Err(Failure::Stalled(self.timeout))
    }

    /// Fails if the file's share hangs. A file that has only been moved or deleted is still open in ffmpeg.
    fn check_file(&self) -> Result<(), Failure> {
        let loss = self.file.as_ref().and_then(|file| {
            file.check().err()?;
            file.loss()
        });
        loss.map_or(Ok(()), |loss| Err(Failure::Input(loss)))
    }

    /// Checks why the output has ended. Returns the damage that ffmpeg reported although it succeeded.
    fn finish(&mut self) -> Result<Option<String>, Failure> {
        if std::mem::replace(&mut self.has_ended, true) {
            return Ok(None);
        }
        if let Ok(error) = self.input_error.try_recv() {
            return Err(Failure::Input(error));
        }
        let status = self.child.wait(self.timeout).map_err(Failure::Start)?;
        let status = status.ok_or(Failure::Stalled(self.timeout))?;
        let report = self.report.recv_timeout(self.timeout).unwrap_or_default();
        match (status.code(), report.error) {
            (Some(0), error) => Ok(error.filter(|_| report.may_be_truncated)),
            (Some(_), Some(error)) => Err(Failure::Reported(error)),
            _ => Err(Failure::Ended(status)),
        }
    }
}

impl Read for Ffmpeg {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let as_io = |failure| match failure {
            Failure::Input(error) => error,
            failure => io::Error::other(failure),
        };
        if self.unread.position() == self.unread.get_ref().len() as u64 {
            match self.next_block().map_err(as_io)? {
                Some(block) => self.unread = Cursor::new(block),
                None => {
                    let damage = self.finish().map_err(as_io)?;
                    return damage.map_or(Ok(0), |why| {
                        Err(io::Error::new(ErrorKind::InvalidData, why))
                    });
                }
            }
        }
        self.unread.read(out)
    }
}

fn spawn(name: &str, body: impl FnOnce() + Send + 'static) -> Result<(), Failure> {
    let started = thread::spawn(name, body).map(drop);
    started.map_err(|error| Failure::Start(io::Error::other(error)))
}

/// Forwards a pipe to a channel, until either is closed.
fn forward(mut pipe: impl Read, to: &Sender<Vec<u8>>) {
    let mut block = vec![0; BLOCK_BYTES];
    loop {
        match pipe.read(&mut block) {
            Ok(count @ 1..) if to.send(block[..count].to_vec()).is_ok() => {}
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            _ => return,
        }
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use std::process::Command;

    use lanradio_sys::process::Limits;

    use super::*;

    const LONG: Duration = Duration::from_secs(60);
    const SHORT: Duration = Duration::from_millis(200);

    /// A shell in the role of ffmpeg.
    fn shell(script: &str) -> Ffmpeg {
        let mut command = Command::new("sh");
        command.args(["-c", script]).stdin(Stdio::piped());
        let limits = Limits {
            memory_bytes: 64 << 20,
            cpu: None,
        };
        let invocation = Invocation {
            command,
            limits,
            timeout: LONG,
        };
        Ffmpeg::start(invocation).unwrap()
    }

    /// An input that delivers what is sent to it.
    struct Sent(Receiver<io::Result<u8>>);

    impl Read for Sent {
        fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
            let Ok(byte) = self.0.recv() else {
                return Ok(0);
            };
            out[0] = byte?;
            Ok(1)
        }
    }

    #[test]
    fn crash_or_failure_is_an_error_after_the_output_before_it() {
        for (end, expected) in [
            ("kill -SEGV $$", "SIGSEGV"),
            ("exit 1", "exit status: 1"),
            ("echo '[error] No luck' >&2; exit 1", "reports \"No luck\""),
        ] {
            let mut output = Vec::new();
            let read = shell(&format!("printf sound; {end}")).read_to_end(&mut output);
            let error = read.unwrap_err().to_string();
            assert!(error.contains(expected), "{end}: {error}");
            assert_eq!(output, b"sound");
        }
    }

    #[test]
    fn child_that_produces_nothing_has_stalled() {
        // It hangs, it hangs after closing its output, and it consumes endless input.
        for script in ["sleep 60", "exec >&-; sleep 60", "cat >/dev/null; :"] {
            let mut ffmpeg = shell(script);
            ffmpeg.timeout = SHORT;
            ffmpeg.feed(Box::new(io::repeat(0))).unwrap();
            let failure = ffmpeg.wait_for_sound().unwrap_err();
            assert!(
                matches!(failure, Failure::Stalled(_)),
                "{script}: {failure}"
            );
        }
    }

    #[test]
    fn caller_that_stops_reading_is_no_stall() {
        let mut ffmpeg = shell("head -c 1000000 /dev/zero");
        while !ffmpeg.blocks.is_full() {
            thread::rest(SHORT / 10);
        }
        ffmpeg.timeout = SHORT;
        thread::rest(2 * SHORT);
        assert!(ffmpeg.read(&mut [0]).is_ok());
        ffmpeg.timeout = LONG;
        assert_eq!(io::copy(&mut ffmpeg, &mut io::sink()).unwrap(), 999_999);
    }

    #[test]
    fn input_that_pauses_is_no_stall_and_its_error_is_passed_on() {
        let (to, input) = bounded(0);
        let mut ffmpeg = shell("cat");
        ffmpeg.feed(Box::new(Sent(input))).unwrap();
        to.send(Ok(7)).unwrap();
        assert_eq!(ffmpeg.next_block().unwrap(), Some(vec![7]));
        while ffmpeg.input_steps.load(Ordering::Relaxed) < 3 {
            thread::rest(SHORT / 10);
        }
        // The waiting call cannot return during the pause, however slow the machine is.
        ffmpeg.timeout = SHORT;
        let (to_result, result) = bounded(1);
        let waiter = thread::spawn("waiter", move || {
            _ = to_result.send(ffmpeg.next_block().is_ok());
            ffmpeg
        });
        assert!(result.recv_timeout(3 * SHORT).is_err());
        to.send(Err(ErrorKind::ConnectionReset.into())).unwrap();
        let mut ffmpeg = waiter.unwrap().join().unwrap();
        ffmpeg.timeout = LONG;
        let error = ffmpeg.read(&mut [0]).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::ConnectionReset);
    }
}
