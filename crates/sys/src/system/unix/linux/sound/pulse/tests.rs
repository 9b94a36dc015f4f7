//! Tests against a mock server.

use std::io::{BufReader, Read, Write};
use std::os::unix::net::{UnixListener, UnixStream};

use pulseaudio::protocol::{self, Command, CommandReply, MAX_VERSION, Prop};

use super::*;

const RATE_HZ: u32 = 48_000;
const PERIOD_FRAMES: u32 = 480;
const PERIOD: [f32; 2 * PERIOD_FRAMES as usize] = [0.25; 2 * PERIOD_FRAMES as usize];
const CHANNEL: u32 = 7;

/// The server's end of a connection.
struct Server(BufReader<UnixStream>);

impl Server {
    fn accept(listener: &UnixListener, name: &str) -> Option<Server> {
        let mut server = Server(BufReader::new(listener.accept().unwrap().0));
        assert!(matches!(server.read(), Command::Auth(auth) if auth.cookie.len() == 256));
        server.reply(&protocol::AuthReply {
            version: MAX_VERSION,
            ..Default::default()
        });
        assert!(matches!(server.read(), Command::SetClientName(_)));
        server.reply(&protocol::SetClientNameReply { client_id: 1 });
        assert_eq!(server.read(), Command::GetServerInfo);
        server.reply(&protocol::ServerInfo {
            server_name: Some(CString::new(name).unwrap()),
            ..Default::default()
        });
        let (_, request) = protocol::read_command_message(&mut server.0, MAX_VERSION).ok()?;
        let Command::CreatePlaybackStream(stream) = request else {
            panic!("{request:?}");
        };
        assert_eq!(stream.sink_name.as_deref(), Some(c"patio"));
        assert!(stream.props.get(Prop::ApplicationProcessId).is_some());
        server.reply(&protocol::CreatePlaybackStreamReply {
            channel: CHANNEL,
            requested_bytes: PERIOD_FRAMES * FRAME_BYTES,
            ..Default::default()
        });
        Some(server)
    }

    fn read(&mut self) -> Command {
        let message = protocol::read_command_message(&mut self.0, MAX_VERSION);
        message.unwrap().1
    }

    fn reply(&mut self, reply: &impl CommandReply) {
        protocol::write_reply_message(self.0.get_mut(), 0, reply, MAX_VERSION).unwrap();
    }

    fn send(&mut self, event: &Command) {
        self.0.get_mut().write_all(&encoded(event)).unwrap();
    }
}

fn encoded(event: &Command) -> Vec<u8> {
    let mut message = Vec::new();
    protocol::write_command_message(&mut message, u32::MAX, event, MAX_VERSION).unwrap();
    message
}

fn request(periods: u32) -> Command {
    Command::Request(protocol::Request {
        channel: CHANNEL,
        length: periods * PERIOD_FRAMES * FRAME_BYTES,
    })
}

fn connect(test: &str, server_name: &str) -> (io::Result<Connection>, Option<Server>) {
    let path = std::env::temp_dir().join(format!("lanradio-{test}-{}", std::process::id()));
    let listener = UnixListener::bind(&path).unwrap();
    let target = Target {
        server: Some(CString::new(format!("unix:{}", path.display())).unwrap()),
        sink: Some(c"patio".into()),
    };
    let ends = std::thread::scope(|scope| {
        let server = scope.spawn(|| Server::accept(&listener, server_name));
        let connection = Connection::open(&target, RATE_HZ, PERIOD_FRAMES);
        (connection, server.join().unwrap())
    });
    std::fs::remove_file(path).unwrap();
    ends
}

/// A stream that has written the one period that its server has asked for.
fn playing(test: &str) -> (PulseStream, Server) {
    let (connection, server) = connect(test, "pulseaudio");
    let mut stream = PulseStream {
        connection: connection.unwrap(),
        clock: Clock::new(),
        rate_hz: RATE_HZ,
        period_frames: PERIOD_FRAMES,
        written_frames: 0,
        position: Position::default(),
        requested_at: None,
        schedule: None,
    };
    assert_eq!(stream.wait().unwrap(), Some(Duration::ZERO));
    stream.write(&PERIOD).unwrap();
    (stream, server.unwrap())
}

fn assert_has_failed(stream: &mut PulseStream) {
    for _ in 0..3 {
        assert_eq!(stream.wait().unwrap_err().kind(), io::ErrorKind::Other);
    }
}

#[test]
fn reading_is_dated_by_the_server_however_late_it_is_handled() {
    let (mut stream, mut server) = playing("reading");
    assert_eq!(stream.wait().unwrap(), None);
    let descriptor = protocol::read_descriptor(&mut server.0).unwrap();
    assert_eq!(descriptor.channel, CHANNEL);
    let mut sound = vec![0; descriptor.length as usize];
    server.0.read_exact(&mut sound).unwrap();
    assert_eq!(sound, 0.25_f32.to_le_bytes().repeat(PERIOD.len()));
    assert!(matches!(server.read(), Command::GetPlaybackLatency(_)));

    let (taken_at, wall_us) = stream.clock.now_with_wall_us();
    server.reply(&PlaybackLatency {
        sink_usec: 500_000,
        source_usec: 0,
        playing: true,
        local_time: UNIX_EPOCH,
        remote_time: UNIX_EPOCH + Duration::from_micros(wall_us),
        write_offset: 0,
        read_offset: (PERIOD_FRAMES / 2 * FRAME_BYTES).into(),
        underrun_for: 0,
        playing_for: 0,
    });
    crate::thread::rest(Duration::from_millis(20));
    server.send(&request(1));
    assert!(stream.wait().unwrap().is_some());
    let heard_at = stream.position.heard_at(stream.written_frames, RATE_HZ);
    let delay = heard_at.unwrap().since(taken_at);
    // The wall clock may be slewed meanwhile.
    let error = delay.abs_diff(Duration::from_millis(505));
    assert!(error < Duration::from_micros(200), "{delay:?}");
}

#[test]
fn server_that_hangs_within_a_message_or_stops_reading_blocks_no_call() {
    let (mut stream, mut server) = playing("hanging");
    // This is more than a socket holds.
    let periods = 250;
    let message = encoded(&request(periods));
    let (start, end) = message.split_at(message.len() - 3);
    server.0.get_mut().write_all(start).unwrap();
    assert_eq!(stream.wait().unwrap(), None);
    server.0.get_mut().write_all(end).unwrap();
    for _ in 0..periods {
        assert!(stream.wait().unwrap().is_some());
        stream.write(&PERIOD).unwrap();
    }
    assert_eq!(stream.wait().unwrap(), None);
}

#[test]
fn stream_recovers_from_an_underrun_but_not_from_being_killed() {
    let (mut stream, mut server) = playing("underrun");
    server.send(&Command::Underflow(protocol::Underflow::default()));
    assert_eq!(stream.wait().unwrap_err().kind(), io::ErrorKind::BrokenPipe);
    server.send(&request(1));
    assert!(stream.wait().unwrap().is_some());
    stream.write(&PERIOD).unwrap();
    server.send(&Command::PlaybackStreamKilled(CHANNEL));
    assert_has_failed(&mut stream);
}

#[test]
fn death_of_the_server_is_not_taken_for_an_underrun() {
    let (mut stream, server) = playing("death");
    server
        .0
        .get_ref()
        .shutdown(std::net::Shutdown::Both)
        .unwrap();
    assert_has_failed(&mut stream);
}

#[test]
fn pipewire_is_left_to_alsas_plugin() {
    let (connection, server) = connect("pipewire", "PulseAudio (on PipeWire 1.4.2)");
    assert!(connection.is_err() && server.is_none());
}
