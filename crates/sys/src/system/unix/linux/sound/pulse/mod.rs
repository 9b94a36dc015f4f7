//! Playback on a PulseAudio server, timed by the server's own readings.
//!
//! ALSA's plugin reports libpulse's smoothed latency. That dates each reading by when the client has handled it, so one late wake-up
//! becomes an error of milliseconds that swings for 20 s. cpal's PulseAudio host dates its readings in the same way. Here, each period asks
//! for a reading, which is dated by the server.

mod connection;
mod environment;
mod position;
mod schedule;
mod socket;
mod target;
#[cfg(test)]
mod tests;

use std::ffi::CString;
use std::io;
use std::time::{Duration, UNIX_EPOCH};

use pulseaudio::protocol::PlaybackLatency;

use crate::clock::Clock;
use crate::thread;
use connection::{Connection, FRAME_BYTES};
use lanradio_wire::time::Instant;
use position::Position;
use schedule::Schedule;
use target::Target;

/// The longest wait for room in the buffer, so that the caller can stop although the server hangs.
const WAIT: Duration = Duration::from_millis(100);

/// A stereo stream.
pub struct PulseStream {
    connection: Connection,
    clock: Clock,
    rate_hz: u32,
    period_frames: u32,
    written_frames: u64,
    position: Position,
    /// When the request that has yet to be answered was made.
    requested_at: Option<Instant>,
    schedule: Option<Schedule>,
}

impl PulseStream {
    /// Connects to the server and the sink of one of ALSA's PulseAudio devices. A `sink` replaces that of the device.
    ///
    /// # Errors
    /// If the device is of another kind, or the server has no Unix socket, is not a real PulseAudio or refuses the stream.
    pub fn open(
        device: &str,
        sink: Option<&str>,
        rate_hz: u32,
        period_frames: u32,
    ) -> io::Result<PulseStream> {
        let mut target = Target::of(&CString::new(device)?)
            .ok_or_else(|| io::Error::other("the device is not just the PulseAudio plugin"))?;
        if let Some(sink) = sink {
            target.sink = Some(CString::new(sink)?);
        }
        Ok(PulseStream {
            connection: Connection::open(&target, rate_hz, period_frames)?,
            clock: Clock::new(),
            rate_hz,
            period_frames,
            written_frames: 0,
            position: Position::default(),
            requested_at: None,
            schedule: Schedule::new(Duration::from_secs(period_frames.into()) / rate_hz),
        })
    }

    /// Waits a moment for room for one period. If there is room, returns the time until the next frame is heard, which is zero until the
    /// stream plays.
    ///
    /// # Errors
    /// [`io::ErrorKind::BrokenPipe`] after an underrun, from which the stream recovers by itself. Any other error is final.
    pub fn wait(&mut self) -> io::Result<Option<Duration>> {
        let until = self.clock.now() + WAIT;
        self.sleep_past_request()?;
        while !self.connection.has_room(self.period_frames) {
            let left = until.since(self.clock.now());
            if left.is_zero() {
                return Ok(None);
            }
            self.receive(left)?;
            if let Some(schedule) = &mut self.schedule
                && self.connection.has_room(self.period_frames)
            {
                schedule.handle_awaited(self.clock.now());
            }
        }
        let heard_at = self.position.heard_at(self.written_frames, self.rate_hz);
        Ok(Some(
            heard_at.map_or(Duration::ZERO, |at| at.since(self.clock.now())),
        ))
    }

    /// Writes one period of stereo pairs. They are sent during the next [`PulseStream::wait`].
    ///
    /// # Errors
    /// If the stream has failed.
    pub fn write(&mut self, pairs: &[f32]) -> io::Result<()> {
        self.connection.write(pairs)?;
        self.written_frames += pairs.len() as u64 / 2;
        if self.requested_at.is_none() {
            self.requested_at = Some(self.clock.now());
            self.connection.request_reading()?;
        }
        Ok(())
    }

    /// Sleeps until the server should have asked for the next period, if the stream has a [`Schedule`].
    fn sleep_past_request(&mut self) -> io::Result<()> {
        let Some(schedule) = &mut self.schedule else {
            return Ok(());
        };
        if self.connection.has_room(self.period_frames) || !self.connection.flush() {
            return Ok(());
        }
        let now = self.clock.now();
        thread::rest(schedule.poll_wake_up(now).since(now));
        self.receive(Duration::ZERO)
    }

    /// Handles the messages that arrive within `timeout`.
    fn receive(&mut self, timeout: Duration) -> io::Result<()> {
        if let Some(reading) = self.connection.run(timeout)?
            && let Some(requested_at) = self.requested_at.take()
        {
            self.handle_reading(&reading, requested_at);
        }
        if self.connection.take_underrun() {
            self.position = Position::default();
            return Err(io::ErrorKind::BrokenPipe.into());
        }
        Ok(())
    }

    /// Handles the server's report that the byte at `read_offset` is heard `sink_usec` after `remote_time`.
    fn handle_reading(&mut self, reading: &PlaybackLatency, requested_at: Instant) {
        let (true, Ok(offset)) = (reading.playing, u64::try_from(reading.read_offset)) else {
            self.position = Position::default();
            return;
        };
        let stamp = reading.remote_time.duration_since(UNIX_EPOCH).ok();
        let taken = self.clock.arrival(stamp, requested_at);
        let heard_at = taken.at + Duration::from_micros(reading.sink_usec);
        self.position
            .handle_reading(offset / u64::from(FRAME_BYTES), heard_at);
    }
}
