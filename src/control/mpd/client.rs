//! One MPD connection: reads commands, runs them and writes the responses.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use futures_util::{FutureExt, StreamExt, stream};
use socket2::{SockRef, TcpKeepalive};
use tokio::net::TcpStream;
use tokio::task::yield_now;
use tokio::time::timeout;

use super::Station;
use super::answers;
use super::lines::{Lines, Response};
use super::orders::{self, Wish};
use super::view::Changes;
use crate::control::error::ErrorClass;
use crate::control::lobby::Seat;
use crate::control::mpd::protocol::{
    Ack, AckCode, Command, Conversation, GREETING, OK, Subsystem, Turn,
};
use crate::control::news::Watcher;
use crate::control::request::{Answer, NodeHandle, RequestKind};
use lanradio_media::picture::Picture;
use lanradio_sys::random;
use lanradio_wire::TrackId;
use lanradio_wire::cover::MAX_COVER_BYTES;
use lanradio_wire::keys::Password;

/// Bytes of a picture that come at a time, until a client wants more.
const PICTURE_BYTES: usize = 8_192;
/// What a client may say before its password.
const MAX_KEYLESS_BYTES: usize = 16 << 10;
/// For how long a client may read nothing.
const READS_WITHIN: Duration = Duration::from_secs(10);
/// Bytes of answers that are held back, so that they go out together.
const HELD_BACK: usize = 64 << 10;
/// For how long the node may take to say what is new: it has only to be woken.
const NEWS_WITHIN: Duration = Duration::from_secs(2);
/// For how long it may take to do something: its leader does it, or the one after that.
const DONE_WITHIN: Duration = Duration::from_secs(6);
/// Songs that are removed at a time: the node has room for more.
const AT_A_TIME: usize = 16;
/// A phone that leaves the network says no goodbye. After so long it is asked whether it is there, and so many times again.
const ASKED_AFTER: Duration = Duration::from_secs(60);
const ASKED_AGAIN: Duration = Duration::from_secs(15);
const ASKED_TIMES: u32 = 4;

/// One connection.
pub(super) struct Client {
    stream: TcpStream,
    from: SocketAddr,
    station: Rc<Station>,
    /// The right password, once it has said one. Until then it may sit in the lobby.
    password: String,
    seat: Seat,
    news: Watcher,
    conversation: Conversation,
    /// What it is waiting for.
    awaited: Vec<Subsystem>,
    /// What it knows of.
    told: Changes,
    /// A picture of which it has only a part: it must not get another one in between.
    picture: Option<(TrackId, Picture)>,
    picture_bytes: usize,
    unsent: Vec<u8>,
}

impl Client {
    pub(super) fn new(
        stream: TcpStream,
        from: SocketAddr,
        station: Rc<Station>,
        seat: Seat,
    ) -> Client {
        Client {
            password: String::new(),
            seat,
            stream,
            from,
            news: station.node.news.watch(),
            station,
            conversation: Conversation::default(),
            awaited: Vec::new(),
            told: Changes::default(),
            picture: None,
            picture_bytes: PICTURE_BYTES,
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
        if let Ok(Some(news)) = timeout(NEWS_WITHIN, self.news.next()).await {
            self.station.view.borrow_mut().update(news);
        }
        self.told = self.station.view.borrow().changes();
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
                            keyless_bytes += if self.node().is_err() { count } else { 0 };
                            self.conversation.handle_bytes(&buffer[..count]);
                        }
                        Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                        Err(error) => return Err(error),
                    }
                }
                news = self.news.next() => match news {
                    Some(news) => self.station.view.borrow_mut().update(news),
                    None => return Ok(()), // the node is gone
                }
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
            Turn::Wait(line) => match self.node().and_then(|_| Subsystem::awaited(&line)) {
                Ok(awaited) => self.awaited = awaited,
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
        let changes = self.station.view.borrow().changes();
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
        for (index, line) in lines.iter().enumerate() {
            let (name, command) = Command::read(line);
            let answer = match command {
                Ok(Command::Close) => return Ok(false),
                Ok(command) => self.answer(command).await,
                Err(ack) => Err(ack),
            };
            match answer {
                Ok(pieces) => {
                    for piece in pieces {
                        self.unsent.extend(piece);
                        if self.unsent.len() > HELD_BACK {
                            self.send().await?;
                            yield_now().await;
                        }
                    }
                }
                Err(ack) => {
                    self.say(&ack.line(index, name));
                    return Ok(true);
                }
            }
            if tells_each {
                self.say("list_OK\n");
            }
            // A list may be long, and others are served by this thread, too.
            yield_now().await;
        }
        self.say(OK);
        Ok(true)
    }

    async fn answer(&mut self, command: Command) -> Result<Response, Ack> {
        let station = Rc::clone(&self.station);
        match &command {
            Command::Password(password) => return self.log_in(password).map(Response::from),
            Command::Say(_) | Command::Commands | Command::PictureBytes(_) => {}
            _ => drop(self.node()?),
        }
        match command {
            Command::Picture { file, from, is_old } => {
                return self.picture(&file, from, is_old).await.map(Response::from);
            }
            Command::PictureBytes(bytes) => self.picture_bytes = bytes.clamp(64, MAX_COVER_BYTES),
            _ => {}
        }
        let wishes = orders::wishes(&station.view.borrow(), &command)?;
        let asks = wishes.iter().map(|wish| self.ask(*wish));
        if wishes.iter().all(Wish::stands_alone) {
            let asked = stream::iter(asks).buffer_unordered(AT_A_TIME);
            let answers: Vec<Result<(), Ack>> = asked.collect().await;
            answers.into_iter().collect::<Result<(), Ack>>()?;
        } else {
            for ask in asks {
                ask.await?;
            }
        }
        // Who asks now sees what has come of it.
        while let Some(Some(news)) = self.news.next().now_or_never() {
            station.view.borrow_mut().update(news);
        }
        let now = station.clock.now();
        answers::answer(&station.view.borrow(), &command, now)
    }

    /// An open station takes any password.
    fn log_in(&mut self, password: &str) -> Result<Vec<u8>, Ack> {
        if (self.station.node.keys())
            .is_some_and(|keys| !keys.has_password(Password::Mpd, password))
        {
            return Err(Ack::new(
                AckCode::Password,
                "wrong password: lanradio key mpd prints the right one",
            ));
        }
        self.password = password.to_owned();
        self.seat.leave();
        Ok(Vec::new())
    }

    /// The way to the node, if this client may ask. Its password is looked at each time: it may have been retired.
    fn node(&self) -> Result<NodeHandle, Ack> {
        let keys = self.station.node.keys();
        let node = self
            .station
            .node
            .for_client(keys.is_some_and(|keys| keys.has_password(Password::Mpd, &self.password)));
        match node.is_locked() {
            true => Err(Ack::new(
                AckCode::Permission,
                "this station needs a password: lanradio key mpd prints it",
            )),
            false => Ok(node),
        }
    }

    /// A part of a song's picture, for which clients ask one after the other.
    async fn picture(&mut self, file: &str, from: usize, is_old: bool) -> Result<Vec<u8>, Ack> {
        let song = {
            let view = self.station.view.borrow();
            view.queue().songs[orders::known(&view, file)?].id
        };
        let held = self.picture.take().filter(|(held, _)| *held == song);
        let picture = match held.filter(|_| from > 0) {
            Some((_, picture)) => picture,
            None => match self
                .station
                .node
                .ask(RequestKind::Cover(song), self.from, NEWS_WITHIN)
                .await
            {
                Answer::Picture(picture) => picture,
                _ if is_old => return Err(Ack::new(AckCode::NotThere, "this song has no artwork")),
                _ => return Ok(Vec::new()),
            },
        };
        let bytes = picture.as_ref();
        let Some(rest) = bytes.get(from..) else {
            let text = format!(
                "the offset is past the end of the artwork ({} bytes)",
                bytes.len()
            );
            return Err(Ack::new(AckCode::Argument, text));
        };
        let part = &rest[..rest.len().min(self.picture_bytes)];
        let mut lines = Lines::default();
        lines.put("size", bytes.len());
        if !is_old {
            lines.put("type", picture.media_type());
        }
        lines.put("binary", part.len());
        let said = [lines.0.as_bytes(), part, b"\n"].concat();
        if part.len() < rest.len() {
            self.picture = Some((song, picture));
        }
        Ok(said)
    }

    async fn ask(&self, wish: Wish) -> Result<(), Ack> {
        let number = random::node_id();
        let number = number.map_err(|error| Ack::new(AckCode::System, error.to_string()))?;
        let node = self.node()?;
        let ask = |kind| node.ask(kind, self.from, DONE_WITHIN);
        let answer = match wish {
            Wish::Queue(change) => ask(RequestKind::Change { number, change }).await,
            Wish::Room(room, change) => {
                let room = Some(room.to_string());
                ask(RequestKind::Volume {
                    number,
                    room,
                    change,
                })
                .await
            }
            Wish::AllRooms(change) => {
                node.turn_all_rooms(number, change, self.from, DONE_WITHIN)
                    .await
            }
        };
        match answer {
            Answer::Refused(error) => {
                let code = match error.class() {
                    ErrorClass::Invalid => AckCode::Argument,
                    ErrorClass::Forbidden => AckCode::Permission,
                    ErrorClass::NotFound => AckCode::NotThere,
                    ErrorClass::Conflict => AckCode::NothingPlays,
                    ErrorClass::Unavailable | ErrorClass::Internal => AckCode::System,
                };
                Err(Ack::new(code, error.to_string()))
            }
            _ => Ok(()),
        }
    }
}
