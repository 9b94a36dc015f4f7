//! Private PulseAudio server with a null sink: a sound device that can be recorded.
//!
//! Each server lives in a folder with a short path, because with a socket path over 107 bytes PulseAudio runs without a socket and reports
//! no error. The sink's pace is off by some hundred parts per million, which gives the tests real drift. `benches/figures` includes this file.

use std::ffi::OsString;
use std::fs::{self, File};
use std::ops::Range;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use crate::{TIMEOUT, require, run, wait_until};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

/// The sample rate of the sinks, and by default of recordings, in Hz.
pub const RATE: usize = 48_000;

/// A sound server that can be killed, stopped and started again.
pub struct Server {
    dir: PathBuf,
    modules: Vec<String>,
    /// Off by default, because PulseAudio 16.1 can abort while it releases the shared memory of a client that has left.
    shares_memory: bool,
    child: Option<Child>,
}

impl Server {
    /// Creates the folder for a server with one null sink `lr`, without starting it.
    pub fn prepare() -> Server {
        Server::prepare_with(&["lr"])
    }

    /// Like `prepare`, with null sinks of these names. The first is the default sink.
    pub fn prepare_with(sinks: &[&str]) -> Server {
        Server::prepare_loading(
            sinks
                .iter()
                .map(|name| null_sink(name, "channels=2"))
                .collect(),
        )
    }

    /// Like `prepare`, with these modules, which are loaded in order.
    pub fn prepare_loading(modules: Vec<String>) -> Server {
        let number = std::process::id() ^ crate::seed::fresh() as u32;
        let dir = std::env::temp_dir().join(format!("lr-{number:08x}"));
        fs::create_dir(&dir).unwrap();
        fs::set_permissions(&dir, fs::Permissions::from_mode(0o700)).unwrap();
        for folder in ["home", "run"] {
            fs::create_dir(dir.join(folder)).unwrap();
        }
        let socket = dir.join("pa.sock");
        assert!(socket.as_os_str().len() < 100, "{socket:?} is too long");
        let device = |kind: &str| {
            format!(
                "{kind}.!default {{ type pulse server \"unix:{}\" }}\n",
                socket.display()
            )
        };
        // Disable the driver for real cards, so that ALSA cannot fall back to one while the server is down.
        let config = device("pcm") + &device("ctl") + "pcm_type.hw.lib \"/nonexistent\"\n";
        fs::write(dir.join("asound.conf"), config).unwrap();
        Server {
            dir,
            modules,
            shares_memory: false,
            child: None,
        }
    }

    /// Starts a server with one null sink `lr`.
    pub fn start() -> Server {
        Server::start_with(&["lr"])
    }

    /// Starts a server with null sinks of these names.
    pub fn start_with(sinks: &[&str]) -> Server {
        let mut server = Server::prepare_with(sinks);
        server.run();
        server
    }

    /// Like `start_with`, but clients may pass their samples through shared memory, as on a desktop. Use it to measure CPU time and memory.
    pub fn start_with_shared_memory(sinks: &[&str]) -> Server {
        let mut server = Server::prepare_with(sinks);
        server.shares_memory = true;
        server.run();
        server
    }

    /// Starts the server (again) and waits until it answers.
    pub fn run(&mut self) {
        for program in ["pulseaudio", "pactl", "parec"] {
            require(program);
        }
        self.try_run().unwrap();
    }

    /// Like `run`, but returns an error if PulseAudio is missing or does not start.
    pub fn try_run(&mut self) -> Result<(), String> {
        assert!(self.child.is_none(), "it runs already");
        let _ = fs::remove_file(self.socket());
        let mut command = Command::new("pulseaudio");
        self.environment(&mut command);
        command
            .args([
                "-n",
                "--daemonize=no",
                "--use-pid-file=no",
                "--exit-idle-time=-1",
            ])
            .args(["--realtime=no", "--high-priority=no"])
            .arg(format!("--disable-shm={}", !self.shares_memory))
            .arg(format!(
                "--log-target=file:{}",
                self.dir.join("pa.log").display()
            ))
            .args([
                "-L",
                &format!(
                    "module-native-protocol-unix socket={} auth-anonymous=1",
                    self.socket().display()
                ),
            ])
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        for module in &self.modules {
            command.args(["-L", module]);
        }
        let child = command.spawn();
        self.child = Some(child.map_err(|error| format!("starting pulseaudio: {error}"))?);
        let deadline = Instant::now() + TIMEOUT;
        while UnixStream::connect(self.socket()).is_err() {
            if self
                .child
                .take_if(|child| matches!(child.try_wait(), Ok(Some(_))))
                .is_some()
            {
                return Err("pulseaudio does not start".into());
            }
            if Instant::now() > deadline {
                return Err(format!("the sound server does not answer in {TIMEOUT:?}"));
            }
            std::thread::sleep(Duration::from_millis(5));
        }
        self.raise_priority();
        Ok(())
    }

    /// Raises the server's priority, as a desktop does. The server stands in for a sound card, whose clock a busy core cannot delay.
    /// PulseAudio resets its priority at startup, so this has to be done afterwards. Without root it has no effect.
    fn raise_priority(&self) {
        let renice = |ids: Vec<OsString>| {
            let _ = Command::new("renice")
                .args(["-n", "-15", "-p"])
                .args(ids)
                .output();
        };
        let pid = self.child.as_ref().unwrap().id();
        // The main thread first: a thread that it starts later inherits the priority.
        renice(vec![pid.to_string().into()]);
        let threads = fs::read_dir(format!("/proc/{pid}/task")).unwrap().flatten();
        let others = threads.map(|thread| thread.file_name());
        renice(others.filter(|id| *id != *pid.to_string()).collect());
    }

    /// Kills the server to simulate a crash.
    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            child.kill().unwrap();
            child.wait().unwrap();
        }
    }

    /// Sends the server a signal, such as SIGSTOP or SIGCONT.
    pub fn signal(&self, signal: Signal) {
        let pid = self.child.as_ref().unwrap().id();
        kill(Pid::from_raw(pid.cast_signed()), signal).unwrap();
    }

    /// Sets the environment of `command` so that it can play only on this server.
    pub fn environment(&self, command: &mut Command) {
        command
            .env("HOME", self.dir.join("home"))
            .env("XDG_RUNTIME_DIR", self.dir.join("run"))
            .env("PULSE_RUNTIME_PATH", self.dir.join("run"))
            .env("PULSE_STATE_PATH", self.dir.join("run"))
            .env("PULSE_COOKIE", self.dir.join("cookie"))
            .env("PULSE_SERVER", self.address())
            .env(
                "ALSA_CONFIG_PATH",
                format!("/usr/share/alsa/alsa.conf:{}", self.config().display()),
            )
            .env_remove("DISPLAY")
            .env_remove("DBUS_SESSION_BUS_ADDRESS");
    }

    /// A command for `program` that can play only on this server.
    pub fn client(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        self.environment(&mut command);
        command.stderr(Stdio::null());
        command
    }

    /// Runs `pactl` with these space-separated arguments, and returns its output.
    pub fn control(&self, words: &str) -> String {
        let output = run(self
            .client("pactl")
            .args(words.split(' '))
            .stderr(Stdio::piped()));
        String::from_utf8(output.stdout).unwrap()
    }

    /// The number of streams that are playing on the server.
    pub fn streams(&self) -> usize {
        self.control("list short sink-inputs").lines().count()
    }

    /// Records what a sink plays from now on.
    pub fn record(&self, sink: &str) -> Recorder {
        self.record_at(sink, RATE)
    }

    /// Like `record`, at a sample rate of `hz`.
    pub fn record_at(&self, sink: &str, hz: usize) -> Recorder {
        let path = self
            .dir
            .join(format!("{:x}.raw", crate::seed::fresh() as u32));
        let mut command = self.client("parec");
        command
            .args([
                "-d",
                &format!("{sink}.monitor"),
                "--raw",
                "--format=float32le",
            ])
            .args([&format!("--rate={hz}"), "--channels=2", "--latency-msec=20"])
            .stdin(Stdio::null())
            .stdout(File::create(&path).unwrap());
        let child = command.spawn().unwrap();
        let recorder = Recorder { child, path };
        wait_until("the recording begins", || recorder.frames() > 0);
        recorder
    }

    /// The path of the ALSA configuration that defines the server's devices.
    pub fn config(&self) -> PathBuf {
        self.dir.join("asound.conf")
    }

    /// The server's address, as libasound and libpulse expect it.
    pub fn address(&self) -> String {
        format!("unix:{}", self.socket().display())
    }

    fn socket(&self) -> PathBuf {
        self.dir.join("pa.sock")
    }
}

/// The module line for a sink without a device. Without `norewinds` every start stalls for more than a second.
pub fn null_sink(name: &str, channels: &str) -> String {
    format!("module-null-sink sink_name={name} norewinds=1 rate={RATE} format=float32le {channels}")
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            let log = fs::read_to_string(self.dir.join("pa.log")).unwrap_or_default();
            println!("--- sound server\n{log}");
        }
        let _ = fs::remove_dir_all(&self.dir);
    }
}

/// A recording in progress.
pub struct Recorder {
    child: Child,
    path: PathBuf,
}

impl Recorder {
    /// Frames recorded so far.
    pub fn frames(&self) -> usize {
        fs::metadata(&self.path).map_or(0, |meta| meta.len() as usize / 8)
    }

    /// The left and right channels of these frames, which must have been recorded already.
    pub fn part(&self, frames: Range<usize>) -> [Vec<f32>; 2] {
        let mut bytes = vec![0; 8 * frames.len()];
        let file = File::open(&self.path).unwrap();
        file.read_exact_at(&mut bytes, 8 * frames.start as u64)
            .unwrap();
        let value = |bytes: &[u8]| f32::from_le_bytes(bytes.try_into().unwrap());
        [0, 4].map(|at| {
            bytes
                .as_chunks::<8>()
                .0
                .iter()
                .map(|frame| value(&frame[at..at + 4]))
                .collect()
        })
    }

    /// Ends the recording, and returns its left and right channels.
    pub fn stop(mut self) -> [Vec<f32>; 2] {
        self.end();
        self.part(0..self.frames())
    }

    fn end(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Recorder {
    fn drop(&mut self) {
        self.end();
    }
}
