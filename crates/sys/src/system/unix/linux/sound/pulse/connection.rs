//! A connection to a PulseAudio server with one playback stream, in the server's native protocol.
//!
//! It has no thread of its own, and receives only in [`Connection::run`]. At most one request awaits its reply.

use std::io::{self, Write};
use std::time::{Duration, UNIX_EPOCH};

use pulseaudio::protocol::stream::{BufferAttr, StreamFlags};
use pulseaudio::protocol::{self, Command, CommandReply, CommandTag, ProtocolError};

use super::environment;
use super::schedule::LONG_PERIOD;
use super::socket::Socket;
use super::target::Target;
use crate::clock::Clock;

/// The size of a stereo pair.
pub(super) const FRAME_BYTES: u32 = 8;
/// The number of periods in the server's buffer. It accepts no fewer.
const PERIODS: u32 = 3;
/// The longest wait for a reply while connecting, as in PulseAudio's own clients.
const REPLY_TIMEOUT: Duration = Duration::from_secs(30);
/// Room for a request for a reading, which is encoded without allocating.
const REQUEST_BYTES: usize = 64;

pub(super) struct Connection {
    socket: Socket,
    version: u16,
    /// The stream's number on this connection.
    channel: u32,
    /// How much sound the server has asked for and not yet been given.
    room_bytes: usize,
    has_underrun: bool,
}

impl Connection {
    /// Connects, and creates a stereo stream.
    pub(super) fn open(
        target: &Target,
        rate_hz: u32,
        period_frames: u32,
    ) -> io::Result<Connection> {
        let mut connection = Connection {
            socket: Socket::connect(&environment::socket_path(target.server.as_deref())?)?,
            version: protocol::MAX_VERSION,
            channel: 0,
            room_bytes: 0,
            has_underrun: false,
        };
        connection.log_in()?;
        let server: protocol::ServerInfo = connection.call(&Command::GetServerInfo)?;
        // PipeWire calls itself "PulseAudio (on PipeWire 1.4.2)".
        if server.server_name.as_deref() != Some(c"pulseaudio") {
            return Err(io::Error::other("the server only emulates PulseAudio"));
        }
        connection.create_stream(target, rate_hz, period_frames)?;
        Ok(connection)
    }

    /// Sends what is pending, waits up to `timeout` for messages, and handles them. Returns the reply if it is among them.
    ///
    /// After an error, all later calls fail too. No error is a `BrokenPipe`, which would be taken for an underrun.
    pub(super) fn run<R: CommandReply>(&mut self, timeout: Duration) -> io::Result<Option<R>> {
        self.exchange(timeout).map_err(|error| {
            self.socket.close();
            io::Error::other(error)
        })
    }

    /// Sends what is pending. Returns false if some of it is left for [`Connection::run`], which also reports any error.
    pub(super) fn flush(&mut self) -> bool {
        self.socket.flush().unwrap_or(false)
    }

    /// Whether the server has asked for this many frames, and is reading what it was sent.
    pub(super) fn has_room(&self, frames: u32) -> bool {
        self.room_bytes >= (frames * FRAME_BYTES) as usize && !self.socket.is_congested()
    }

    /// Queues stereo pairs.
    pub(super) fn write(&mut self, pairs: &[f32]) -> io::Result<()> {
        let descriptor = protocol::Descriptor {
            length: size_of_val(pairs) as u32,
            channel: self.channel,
            offset: 0,
            flags: protocol::DescriptorFlags::empty(),
        };
        let outgoing = self.socket.outgoing();
        protocol::write_descriptor(outgoing, &descriptor).map_err(io::Error::other)?;
        let start = outgoing.len();
        outgoing.resize(start + size_of_val(pairs), 0);
        for (bytes, sample) in outgoing[start..].as_chunks_mut().0.iter_mut().zip(pairs) {
            *bytes = sample.to_le_bytes();
        }
        self.room_bytes = self.room_bytes.saturating_sub(size_of_val(pairs));
        Ok(())
    }

    /// Asks the server for a reading. The reply is a [`PlaybackLatency`](protocol::PlaybackLatency).
    pub(super) fn request_reading(&mut self) -> io::Result<()> {
        let request = Command::GetPlaybackLatency(protocol::LatencyParams {
            channel: self.channel,
            // The server only echoes this.
            now: UNIX_EPOCH,
        });
        let mut message = [0; REQUEST_BYTES];
        let length = protocol::encode_command_message(&mut message[..], 0, &request, self.version)
            .map_err(io::Error::other)?;
        self.socket.outgoing().write_all(&message[..length])
    }

    /// Whether the server has run out of sound since the last call.
    pub(super) fn take_underrun(&mut self) -> bool {
        std::mem::take(&mut self.has_underrun)
    }

    fn log_in(&mut self) -> io::Result<()> {
        let server: protocol::AuthReply = self.call(&Command::Auth(protocol::AuthParams {
            version: self.version,
            supports_shm: false,
            supports_memfd: false,
            cookie: environment::cookie(),
        }))?;
        self.version = self.version.min(server.version);
        let introduction = Command::SetClientName(environment::properties()?);
        self.call::<protocol::SetClientNameReply>(&introduction)?;
        Ok(())
    }

    fn create_stream(
        &mut self,
        target: &Target,
        rate_hz: u32,
        period_frames: u32,
    ) -> io::Result<()> {
        let period_bytes = period_frames * FRAME_BYTES;
        // A short buffer runs empty now and then. Without pre-buffering, the stream then stays in step and loses only the late sound.
        let refilled_periods = if Duration::from_secs(period_frames.into()) / rate_hz < LONG_PERIOD
        {
            0
        } else {
            PERIODS - 1
        };
        let request = Command::CreatePlaybackStream(protocol::PlaybackStreamParams {
            sample_spec: protocol::SampleSpec {
                format: protocol::SampleFormat::Float32Le,
                channels: 2,
                sample_rate: rate_hz,
            },
            channel_map: protocol::ChannelMap::stereo(),
            sink_name: target.sink.clone().or_else(environment::sink),
            buffer_attr: BufferAttr {
                target_length: PERIODS * period_bytes,
                pre_buffering: refilled_periods * period_bytes,
                minimum_request_length: period_bytes,
                ..BufferAttr::default()
            },
            props: environment::properties()?,
            // The sink takes one period at a time, like a card.
            flags: StreamFlags {
                early_requests: true,
                ..StreamFlags::default()
            },
            ..protocol::PlaybackStreamParams::default()
        });
        let stream: protocol::CreatePlaybackStreamReply = self.call(&request)?;
        self.channel = stream.channel;
        self.room_bytes += stream.requested_bytes as usize;
        Ok(())
    }

    /// Sends a request, and waits for its reply.
    fn call<R: CommandReply>(&mut self, request: &Command) -> io::Result<R> {
        protocol::write_command_message(self.socket.outgoing(), 0, request, self.version)
            .map_err(io::Error::other)?;
        let clock = Clock::new();
        let until = clock.now() + REPLY_TIMEOUT;
        while clock.now() < until {
            if let Some(reply) = self.run(until.since(clock.now()))? {
                return Ok(reply);
            }
        }
        Err(io::Error::other("the server does not answer"))
    }

    fn exchange<R: CommandReply>(&mut self, timeout: Duration) -> Result<Option<R>, ProtocolError> {
        self.socket.transfer(timeout)?;
        let mut reply = None;
        let mut handle = |mut message: &[u8]| {
            let mut fields = protocol::TagStructReader::new(&mut message, self.version);
            let tag = fields.read_enum()?;
            let _sequence_number = fields.read_u32()?;
            match tag {
                CommandTag::Reply => reply = Some(fields.read()?),
                CommandTag::Request => {
                    let request: protocol::Request = fields.read()?;
                    self.room_bytes = self.room_bytes.saturating_add(request.length as usize);
                }
                CommandTag::Underflow => self.has_underrun = true,
                CommandTag::Error => return Err(ProtocolError::ServerError(fields.read_enum()?)),
                CommandTag::PlaybackStreamKilled => {
                    return Err(ProtocolError::ServerError(protocol::PulseError::Killed));
                }
                // The readings show when the stream starts, moves or is suspended.
                _ => {}
            }
            Ok(())
        };
        while let Some(result) = self.socket.receive(&mut handle) {
            result?;
        }
        Ok(reply)
    }
}
