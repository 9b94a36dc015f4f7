//! The thread and event loop that all servers share.

use std::convert::Infallible;
use std::fmt;
use std::pin::Pin;

use tokio::sync::{mpsc, oneshot};
use tokio::task::{LocalSet, spawn_local};

use lanradio_sys::thread;

/// A server's future. It stays on the event loop's thread, so its connections can share state without a lock.
type Work = Pin<Box<dyn Future<Output = ()>>>;
type Begin = Box<dyn FnOnce() -> Work + Send>;

/// A handle to the thread, which ends when all handles and all servers are dropped.
#[derive(Clone)]
pub struct EventLoop {
    servers: mpsc::UnboundedSender<Begin>,
}

/// A running server. Dropping this stops it from accepting connections; open ones are served to their end.
#[derive(Debug)]
pub struct Running {
    _stop: oneshot::Sender<Infallible>,
    _event_loop: EventLoop,
}

/// The event loop could not be started.
#[derive(Debug, thiserror::Error)]
pub enum EventLoopError {
    /// The runtime could not be created.
    #[error("setting up the servers' event loop: {0}")]
    Runtime(std::io::Error),
    /// The thread could not be spawned.
    #[error(transparent)]
    Thread(#[from] thread::ThreadError),
}

impl EventLoop {
    /// Starts the thread.
    ///
    /// # Errors
    /// If the runtime or the thread cannot be created.
    pub fn start() -> Result<EventLoop, EventLoopError> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_io()
            .enable_time()
            .build()
            .map_err(EventLoopError::Runtime)?;
        let (servers, mut begun) = mpsc::unbounded_channel::<Begin>();
        thread::spawn("http", move || {
            let begin = async {
                while let Some(begin) = begun.recv().await {
                    spawn_local(begin());
                }
            };
            LocalSet::new().block_on(&runtime, begin);
        })?;
        Ok(EventLoop { servers })
    }

    /// Runs a server on the event loop until the returned handle is dropped.
    pub fn run<F: Future<Output = ()> + 'static>(
        &self,
        server: impl FnOnce() -> F + Send + 'static,
    ) -> Running {
        let (stop, stopped) = oneshot::channel();
        let begin: Begin = Box::new(|| {
            Box::pin(async {
                tokio::select! {
                    () = server() => {}
                    _ = stopped => {}
                }
            })
        });
        // This fails only if the event loop's thread has panicked.
        let _ = self.servers.send(begin);
        Running {
            _stop: stop,
            _event_loop: self.clone(),
        }
    }
}

impl fmt::Debug for EventLoop {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("EventLoop")
    }
}
