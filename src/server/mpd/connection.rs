//! One MPD connection: reads commands, writes the responses, and reports changes to an idle client.

use std::io::{self, ErrorKind};
use std::time::Duration;

use socket2::{SockRef, TcpKeepalive};
use tokio::net::TcpStream;
use tokio::task::yield_now;
use tokio::time::timeout;

use super::interpreter::Interpreter;
use super::lines::{Lines, Response};
use super::protocol::{Changes, Command, Conversation, GREETING, OK, Subsystem, Turn};

/// The most bytes that a client may send before it has authenticated.
const MAX_KEYLESS_BYTES: usize = 16 << 10;
/// A client that reads nothing for this long is disconnected.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
/// Responses are buffered up to this many bytes, so that they go out together.
const MAX_BUFFERED_BYTES: usize = 64 << 10;
/// TCP keepalive detects a phone that leaves the network without closing its connection. This is the idle time before the first probe.
const KEEPALIVE_TIME: Duration = Duration::from_secs(60);
/// The interval between unanswered probes.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(15);
/// The number of unanswered probes after which the connection is dropped.
const KEEPALIVE_RETRIES: u32 = 4;

/// One connection.
pub(super) struct MpdConnection {
    stream: TcpStream,
    interpreter: Interpreter,
    conversation: Conversation,
    /// The subsystems that the client is waiting for with `idle`.
    awaited: Vec<Subsystem>,
    /// The change counters as last reported to the client.
    reported: Changes,
    unsent: Vec<u8>,
}

impl MpdConnection {
    pub(super) fn new(stream: TcpStream, interpreter: Interpreter) -> MpdConnection {
        MpdConnection {
            stream,
            interpreter,
            conversation: Conversation::default(),
            awaited: Vec::new(),
            reported: Changes::default(),
            unsent: GREETING.into(),
        }
    }

    /// Serves the client until it disconnects or is dropped.
    pub(super) async fn serve(mut self) -> io::Result<()> {
        let keepalive = TcpKeepalive::new().with_time(KEEPALIVE_TIME);
        let keepalive = keepalive
            .with_interval(KEEPALIVE_INTERVAL)
            .with_retries(KEEPALIVE_RETRIES);
        // Not every system supports setting the number of probes. Its default then applies.
        let _ = SockRef::from(&self.stream).set_tcp_keepalive(&keepalive);
        self.stream.set_nodelay(true)?;
        self.flush().await?;
        self.interpreter.link.connect().await;
        self.reported = self.interpreter.link.station.changes();
        let mut edits = self.interpreter.link.station.watch_edits();
        let mut buffer = [0; 4_096];
        let mut keyless_bytes = 0;
        loop {
            // Yield, so that a client that sends without a pause cannot starve the others.
            yield_now().await;
            while let Some(turn) = self.conversation.poll().map_err(io::Error::other)? {
                let stays_open = self.handle_turn(turn).await?;
                self.flush().await?;
                if !stays_open {
                    return Ok(());
                }
            }
            self.report_changes();
            self.flush().await?;
            tokio::select! {
                readable = self.stream.readable() => {
                    readable?;
                    match self.stream.try_read(&mut buffer) {
                        Ok(0) => return Ok(()),
                        Ok(_) if keyless_bytes > MAX_KEYLESS_BYTES => return Ok(()),
                        Ok(count) => {
                            keyless_bytes += if self.interpreter.link.node().is_err() { count } else { 0 };
                            self.conversation.handle_bytes(&buffer[..count]);
                        }
                        Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                        Err(error) => return Err(error),
                    }
                }
                is_running = self.interpreter.link.next_news() => if !is_running {
                    return Ok(());
                },
                _ = edits.changed() => {}
            }
        }
    }

    /// Appends text to the output buffer.
    fn write(&mut self, text: &str) {
        self.unsent.extend_from_slice(text.as_bytes());
    }

    /// Writes the output buffer to the socket.
    async fn flush(&mut self) -> io::Result<()> {
        let unsent = std::mem::take(&mut self.unsent);
        let mut rest = &unsent[..];
        while !rest.is_empty() {
            timeout(WRITE_TIMEOUT, self.stream.writable()).await??;
            match self.stream.try_write(rest) {
                Ok(count) => rest = &rest[count..],
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Handles one turn of the conversation. Returns `false` if the client has sent `close`.
    async fn handle_turn(&mut self, turn: Turn) -> io::Result<bool> {
        match turn {
            Turn::Commands { lines, acks_each } => {
                return self.run_commands(&lines, acks_each).await;
            }
            Turn::Idle(line) => match self
                .interpreter
                .link
                .admit()
                .await
                .and_then(|()| Subsystem::awaited(&line))
            {
                Ok(awaited) => {
                    self.awaited = awaited;
                    // Earlier changes are reported even if `noidle` has already arrived.
                    self.report_changes();
                }
                Err(ack) => {
                    self.write(&ack.line(0, "idle"));
                    self.conversation.end_wait();
                }
            },
            Turn::NoIdle => {
                self.awaited.clear();
                self.write(OK);
            }
        }
        Ok(true)
    }

    /// Reports the awaited subsystems that have changed. If there are any, this ends the client's `idle`.
    fn report_changes(&mut self) {
        let changes = self.interpreter.link.station.changes();
        let mut lines = Lines::default();
        for subsystem in &self.awaited {
            let at = *subsystem as usize;
            if std::mem::replace(&mut self.reported[at], changes[at]) != changes[at] {
                lines.put("changed", subsystem.name());
            }
        }
        if !lines.0.is_empty() {
            self.write(&lines.0);
            self.write(OK);
            self.awaited.clear();
            self.conversation.end_wait();
        }
    }

    /// Runs commands in order, up to the first that fails. Returns `false` if the client has sent `close`.
    async fn run_commands(&mut self, lines: &[String], acks_each: bool) -> io::Result<bool> {
        let mut done = 0;
        while let Some(line) = lines.get(done) {
            self.interpreter.link.catch_up();
            let database = self.interpreter.link.station.database();
            let (name, command) = Command::read(line);
            let responses = match command {
                Ok(Command::Close) => return Ok(false),
                Ok(command) => {
                    self.interpreter
                        .run(&database, command, &lines[done + 1..])
                        .await
                }
                Err(ack) => Err(ack),
            };
            let responses = match responses {
                Ok(responses) => responses,
                Err(ack) => {
                    self.write(&ack.line(done, name));
                    return Ok(true);
                }
            };
            for response in responses {
                self.respond(response).await?;
                if acks_each {
                    self.write("list_OK\n");
                }
                done += 1;
            }
            // A command list may be long, and this thread serves other clients too.
            yield_now().await;
        }
        self.write(OK);
        Ok(true)
    }

    async fn respond(&mut self, response: Response<'_>) -> io::Result<()> {
        for piece in response {
            self.unsent.extend(piece);
            if self.unsent.len() > MAX_BUFFERED_BYTES {
                self.flush().await?;
                yield_now().await;
            }
        }
        Ok(())
    }
}
