//! The thread and event loop that all servers share.

use std::convert::Infallible;
use std::fmt;
use std::pin::Pin;

use tokio::sync::{mpsc, oneshot};
use tokio::task::{LocalSet, spawn_local};

use lanradio_sys::thread;

/// What a server does until it is stopped. It never leaves its thread, so that its connections may share state without a lock.
type Work = Pin<Box<dyn Future<Output = ()>>>;
type Begin = Box<dyn FnOnce() -> Work + Send>;

/// The thread. It ends when all clones and all servers are dropped.
#[derive(Clone)]
pub struct EventLoop {
    servers: mpsc::UnboundedSender<Begin>,
}

/// A server, which takes no more connections when this is dropped. Those that it has are served to their end.
#[derive(Debug)]
pub struct Running {
    _stop: oneshot::Sender<Infallible>,
    _event_loop: EventLoop,
}

/// The system gives no event loop.
#[derive(Debug, thiserror::Error)]
pub enum EventLoopError {
    /// Nothing to wait with.
    #[error("setting up the servers' event loop: {0}")]
    Runtime(std::io::Error),
    /// No thread.
    #[error(transparent)]
    Thread(#[from] thread::ThreadError),
}

impl EventLoop {
    /// Starts the thread.
    ///
    /// # Errors
    /// If the system refuses one.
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

    /// Runs a server there.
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
        let _gone_only_if_it_panicked = self.servers.send(begin);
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
