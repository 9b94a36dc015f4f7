//! One MPD connection: reads commands, writes the responses, and reports changes to an idle client.

use std::io::{self, ErrorKind};
use std::time::Duration;

use socket2::{SockRef, TcpKeepalive};
use tokio::net::TcpStream;
use tokio::task::yield_now;
use tokio::time::timeout;

use super::lines::{Lines, Response};
use super::protocol::{Changes, Command, Conversation, GREETING, OK, Subsystem, Turn};
use super::session::Session;

/// What a client may say before its password.
const MAX_KEYLESS_BYTES: usize = 16 << 10;
/// For how long a client may read nothing.
const READS_WITHIN: Duration = Duration::from_secs(10);
/// Bytes of answers that are held back, so that they go out together.
const HELD_BACK: usize = 64 << 10;
/// A phone that leaves the network says no goodbye. After so long it is asked whether it is there, and so many times again.
const ASKED_AFTER: Duration = Duration::from_secs(60);
const ASKED_AGAIN: Duration = Duration::from_secs(15);
const ASKED_TIMES: u32 = 4;

/// One connection.
pub(super) struct Client {
    stream: TcpStream,
    session: Session,
    conversation: Conversation,
    /// What it is waiting for.
    awaited: Vec<Subsystem>,
    /// What it knows of.
    told: Changes,
    unsent: Vec<u8>,
}

impl Client {
    pub(super) fn new(stream: TcpStream, session: Session) -> Client {
        Client {
            stream,
            session,
            conversation: Conversation::default(),
            awaited: Vec::new(),
            told: Changes::default(),
            unsent: GREETING.into(),
        }
    }

    /// Serves it until it goes, or is hung up on.
    pub(super) async fn serve(mut self) -> io::Result<()> {
        let asks = TcpKeepalive::new().with_time(ASKED_AFTER);
        let asks = asks.with_interval(ASKED_AGAIN).with_retries(ASKED_TIMES);
        // Not every system lets one count the questions; it then asks as often as it likes.
        let _as_far_as_known = SockRef::from(&self.stream).set_tcp_keepalive(&asks);
        self.stream.set_nodelay(true)?;
        self.send().await?;
        self.session.link.connect().await;
        self.told = self.session.link.station.changes();
        let mut edits = self.session.link.station.watch_edits();
        let (mut buffer, mut keyless_bytes) = ([0; 4_096], 0);
        loop {
            // Who talks without a pause must not keep this thread to himself.
            yield_now().await;
            while let Some(turn) = self.conversation.poll().map_err(io::Error::other)? {
                let stays = self.take(turn).await?;
                self.send().await?;
                if !stays {
                    return Ok(());
                }
            }
            self.tell_changes();
            self.send().await?;
            tokio::select! {
                readable = self.stream.readable() => {
                    readable?;
                    match self.stream.try_read(&mut buffer) {
                        Ok(0) => return Ok(()),
                        Ok(_) if keyless_bytes > MAX_KEYLESS_BYTES => return Ok(()),
                        Ok(count) => {
                            keyless_bytes += if self.session.link.node().is_err() { count } else { 0 };
                            self.conversation.handle_bytes(&buffer[..count]);
                        }
                        Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                        Err(error) => return Err(error),
                    }
                }
                is_running = self.session.link.next_news() => if !is_running {
                    return Ok(());
                },
                _ = edits.changed() => {}
            }
        }
    }

    fn say(&mut self, text: &str) {
        self.unsent.extend_from_slice(text.as_bytes());
    }

    /// Sends what there is to say.
    async fn send(&mut self) -> io::Result<()> {
        let unsent = std::mem::take(&mut self.unsent);
        let mut rest = &unsent[..];
        while !rest.is_empty() {
            timeout(READS_WITHIN, self.stream.writable()).await??;
            match self.stream.try_write(rest) {
                Ok(count) => rest = &rest[count..],
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Does what it says. `false` if it says goodbye.
    async fn take(&mut self, turn: Turn) -> io::Result<bool> {
        match turn {
            Turn::Commands { lines, tells_each } => return self.obey(&lines, tells_each).await,
            Turn::Wait(line) => match self
                .session
                .link
                .node()
                .and_then(|_| Subsystem::awaited(&line))
            {
                Ok(awaited) => {
                    self.awaited = awaited;
                    // Earlier changes are reported even if `noidle` has already arrived.
                    self.tell_changes();
                }
                Err(ack) => {
                    self.say(&ack.line(0, "idle"));
                    self.conversation.end_wait();
                }
            },
            Turn::WaitNoMore => {
                self.awaited.clear();
                self.say(OK);
            }
        }
        Ok(true)
    }

    /// Says what has changed of what it is waiting for. If something has, it waits no more.
    fn tell_changes(&mut self) {
        let changes = self.session.link.station.changes();
        let mut lines = Lines::default();
        for subsystem in &self.awaited {
            let at = *subsystem as usize;
            if std::mem::replace(&mut self.told[at], changes[at]) != changes[at] {
                lines.put("changed", subsystem.name());
            }
        }
        if !lines.0.is_empty() {
            self.say(&lines.0);
            self.say(OK);
            self.awaited.clear();
            self.conversation.end_wait();
        }
    }

    /// Does some commands, up to the first that fails. `false` if it wants to go.
    async fn obey(&mut self, lines: &[String], tells_each: bool) -> io::Result<bool> {
        let mut done = 0;
        while let Some(line) = lines.get(done) {
            self.session.link.catch_up();
            let database = self.session.link.station.database();
            let (name, command) = Command::read(line);
            let responses = match command {
                Ok(Command::Close) => return Ok(false),
                Ok(command) => {
                    self.session
                        .run(&database, command, &lines[done + 1..])
                        .await
                }
                Err(ack) => Err(ack),
            };
            let responses = match responses {
                Ok(responses) => responses,
                Err(ack) => {
                    self.say(&ack.line(done, name));
                    return Ok(true);
                }
            };
            for response in responses {
                self.respond(response).await?;
                if tells_each {
                    self.say("list_OK\n");
                }
                done += 1;
            }
            // A list may be long, and others are served by this thread, too.
            yield_now().await;
        }
        self.say(OK);
        Ok(true)
    }

    async fn respond(&mut self, response: Response<'_>) -> io::Result<()> {
        for piece in response {
            self.unsent.extend(piece);
            if self.unsent.len() > HELD_BACK {
                self.send().await?;
                yield_now().await;
            }
        }
        Ok(())
    }
}
