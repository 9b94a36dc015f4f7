//! Portable fallbacks for Linux-only features, shared by Windows and macOS.

use std::ffi::OsStr;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::sync::{Arc, Weak};
use std::time::Duration;

use socket2::Socket;

use super::interfaces::list;
use super::wait::{Event, Source};
use crate::adapter::Interface;
use crate::thread;

/// Does nothing: this system's allocator returns large blocks by itself.
pub fn return_freed_memory() {}

/// Does nothing: this system's allocator returns free pages by itself.
pub fn trim_heap() {}

/// Fails: this system has no systemd.
pub(crate) fn notify(_socket: &OsStr, _state: &str) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// The source of the wall clock. Computers with these systems have a clock battery, but no simple way to report whether they are
/// synchronised.
pub(crate) mod time {
    pub(crate) fn is_marked_synchronised(_wall_s: u64) -> bool {
        false
    }

    pub(crate) fn has_battery(_wall_s: u64) -> bool {
        true
    }

    pub(crate) fn hardware_clock_ahead_s(_wall_s: u64) -> Option<i64> {
        None
    }

    pub(crate) fn ask_daemon() -> bool {
        false
    }
}

/// How often the interfaces are listed.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Signals changes of the interfaces. A thread of its own lists and compares them, because listing can take longer than a frame.
#[derive(Debug)]
pub(crate) struct Changes(Arc<Event>);

impl Changes {
    /// Returns `None` if the event or the thread cannot be created.
    pub(crate) fn open() -> Option<Changes> {
        let changed = Arc::new(Event::new().ok()?);
        let event = Arc::downgrade(&changed);
        let first = list().ok();
        thread::spawn("interfaces", move || compare(first, &event)).ok()?;
        Some(Changes(changed))
    }

    pub(crate) fn source(&self) -> Source<'_> {
        self.0.source()
    }

    /// Whether anything has changed since the last call.
    pub(crate) fn has_news(&self) -> io::Result<bool> {
        let has_news = super::wait::poll(&[self.source()], Some(Duration::ZERO)) != 0;
        if has_news {
            self.0.reset();
        }
        Ok(has_news)
    }
}

/// Sets `event` whenever the interface list changes, until the event is dropped.
fn compare(mut before: Option<Vec<Interface>>, event: &Weak<Event>) {
    let ticks = crossbeam_channel::tick(POLL_INTERVAL);
    for changed in ticks.iter().map_while(|_| event.upgrade()) {
        let now = list().ok();
        if now != before {
            changed.set();
        }
        before = now;
    }
}

/// Several sources cannot be waited for as one here, so there are no values of this type.
#[derive(Debug)]
pub(crate) enum Bundle {}

impl Bundle {
    pub(crate) fn of<'a>(_: impl Iterator<Item = (usize, Source<'a>)>) -> Option<Bundle> {
        None
    }

    pub(crate) fn source(&self) -> Source<'_> {
        match *self {}
    }

    pub(crate) fn wait(&mut self, _timeout: Option<std::time::Duration>) -> u16 {
        match *self {}
    }

    pub(crate) fn ready(&self) -> u16 {
        match *self {}
    }
}

/// Sends the socket's multicast on the interface that has this address.
pub(crate) fn send_from(socket: &Socket, source: Ipv4Addr) -> io::Result<()> {
    socket.set_multicast_if_v4(&source)
}

/// Whether briefly leaving a group would be announced to the switches. The system does not report this, so it is assumed.
pub(crate) fn announces_leaving(_: IpAddr, _: &Interface) -> bool {
    true
}

/// Always false: these systems have no privileged way to exceed the buffer limit.
pub(crate) fn force_receive_buffer(_: &Socket, _bytes: usize) -> bool {
    false
}

/// The size of the receive buffer that `socket` was granted, in bytes.
pub(crate) fn receive_buffer_bytes(socket: &Socket) -> usize {
    socket.recv_buffer_size().unwrap_or(0)
}

/// Does nothing: a vanished peer is given up when TCP's own retries end.
pub fn give_up_after(_: &Socket, _: Duration) {}

/// Always fails: these systems cannot bind a socket to an address that the machine does not have yet.
pub fn listen_early(_: SocketAddr) -> io::Result<TcpListener> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Always `None`: machines with these systems have enough memory for the default cache.
pub(crate) fn memory_bytes() -> Option<u64> {
    None
}

/// Always false: the system does not report whether it has heard a querier.
pub fn has_old_querier(_: &Interface) -> bool {
    false
}

/// Always fails: raw sockets are not used on these systems.
pub(crate) fn only_on(_: &Socket, _: &Interface) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// The time since boot. It equals the local clock, which NTP does not affect on these systems.
pub(crate) fn boot_time() -> Duration {
    super::uptime()
}

/// The sound hardware, which these systems hide behind their sound servers.
pub mod sound {
    use std::io;
    use std::time::Duration;

    use crate::sound::{Backend, Card, DefaultDevice, MixerLevel, Plugin};

    /// A stream through one of ALSA's plugins, which these systems lack.
    pub enum Playback {}

    #[allow(
        missing_docs,
        clippy::missing_errors_doc,
        reason = "documented for Linux"
    )]
    impl Playback {
        pub fn open(_: Plugin, _: Option<&str>, _: u32, _: u32, _: u8) -> io::Result<Playback> {
            Err(io::ErrorKind::NotFound.into())
        }

        pub fn check(_: Plugin) -> io::Result<()> {
            Err(io::ErrorKind::NotFound.into())
        }

        pub fn period_frames(&self) -> u32 {
            match *self {}
        }

        pub fn wait(&self) -> io::Result<Option<Duration>> {
            match *self {}
        }

        pub fn write(&self, _: &[f32]) -> io::Result<()> {
            match *self {}
        }
    }

    /// A stream to PulseAudio, which these systems lack.
    pub enum PulseStream {}

    #[allow(
        missing_docs,
        clippy::missing_errors_doc,
        reason = "documented for Linux"
    )]
    impl PulseStream {
        pub fn open(_: &str, _: Option<&str>, _: u32, _: u32) -> io::Result<PulseStream> {
            Err(io::ErrorKind::Unsupported.into())
        }

        pub fn wait(&mut self) -> io::Result<Option<Duration>> {
            match *self {}
        }

        pub fn write(&mut self, _: &[f32]) -> io::Result<()> {
            match *self {}
        }
    }

    /// Does nothing: these systems name a stream after its program.
    pub fn name_streams() {}

    /// Always [`DefaultDevice::Other`].
    pub fn default_device() -> DefaultDevice {
        DefaultDevice::Other
    }

    /// Runs `body`. These systems write no diagnostics, so the returned text is empty.
    pub fn with_messages<T>(body: impl FnOnce() -> T) -> (T, String) {
        (body(), String::new())
    }

    /// Always false: these systems have no libasound.
    pub fn has_wider_time() -> bool {
        false
    }

    /// Always empty: the sound server hides the cards.
    pub fn cards() -> Vec<Card> {
        Vec::new()
    }

    /// Always [`Backend::Unknown`]: every device belongs to the system's own sound server.
    pub fn backend(_device: &str, _wanted_hz: u32) -> Backend {
        Backend::Unknown
    }

    /// Always `None`: the system's mixer is not read.
    pub fn mixer_level(_device: &str) -> Option<MixerLevel> {
        None
    }
}

/// Bind mounts, which only the Linux services need.
pub mod mounts {
    use std::io;
    use std::path::{Path, PathBuf};

    /// Always fails.
    ///
    /// # Errors
    /// These systems have no bind mounts.
    pub fn mirror(_root: &Path, _folders: &[PathBuf], _warn: fn(&str)) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
}
