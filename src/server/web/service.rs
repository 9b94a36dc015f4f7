//! One node's HTTP service: the router together with the state of one server. It needs no socket.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;
use hyper::service::Service;
use hyper_util::service::TowerToHyperService;
use tokio::sync::Semaphore;

use super::auth::{Authenticator, Peer};
use super::pace::RateLimiter;
use super::router::ROUTER;
use crate::api::http::client::{Refusals, Shared};
use crate::api::http::limits::Limits;
use crate::features::library::service::SiteLibrary;
use crate::features::station::news::NewsBoard;
use crate::server::backend::Backend;
use lanradio_sys::random::RandomError;
use lanradio_wire::NodeId;

/// Responds to the HTTP requests for one node. Clones share their state.
#[derive(Clone)]
pub(crate) struct HttpService {
    pub(super) shared: Arc<Shared>,
    authenticator: Arc<Authenticator>,
    pace: Arc<RateLimiter>,
    news: NewsBoard,
    library: SiteLibrary,
    process: Option<NodeId>,
}

impl HttpService {
    /// Creates the service of the node behind `backend`.
    ///
    /// # Errors
    /// If the system has no random numbers.
    pub(crate) fn new(backend: Backend, limits: Limits) -> Result<HttpService, RandomError> {
        let shared = Arc::new(Shared {
            node: backend.node,
            limits,
            uploads: Arc::new(Semaphore::new(limits.uploads)),
            refusals: Refusals::default(),
        });
        Ok(HttpService {
            authenticator: Arc::new(Authenticator::new(Arc::clone(&shared))?),
            shared,
            pace: Arc::default(),
            news: backend.news,
            library: backend.library,
            process: backend.process,
        })
    }

    /// Passes one request through all layers to its route. It comes `from` a client, and has arrived `at` this address of the node.
    ///
    /// The future needs a Tokio runtime with timers. Only a request that carries a connection counts against the connection limits.
    pub(crate) async fn respond(
        &self,
        mut request: Request,
        from: SocketAddr,
        at: SocketAddr,
    ) -> Response {
        let extensions = request.extensions_mut();
        extensions.insert(Peer { from, at });
        extensions.insert(Arc::clone(&self.authenticator));
        extensions.insert(Arc::clone(&self.pace));
        extensions.insert(self.news.clone());
        extensions.insert(self.library.clone());
        extensions.insert(self.process);
        let Ok(response) = TowerToHyperService::new(ROUTER.clone()).call(request).await;
        response
    }
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::*;
    use crate::base::key::passphrase::Passphrase;
    use crate::features::station::request::StationCall;
    use lanradio_sys::wait::Waiter;
    use lanradio_wire::keys::{Key, Keyring};

    #[test]
    fn request_without_a_socket_passes_the_layers_and_reaches_the_node() {
        let waiter = Waiter::new().unwrap();
        let (mut backend, requests) = Backend::new(waiter.waker());
        let [from, at] = ["127.0.0.2:4000", "127.0.0.1:5008"].map(|addr| addr.parse().unwrap());
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .build()
            .unwrap();
        let status = |backend: &Backend, host: &str| {
            let service = HttpService::new(backend.clone(), Limits::default()).unwrap();
            let request = Request::post("/stop")
                .header("host", host)
                .body(Body::empty())
                .unwrap();
            let node = async {
                if let Ok(envelope) = requests.try_recv() {
                    assert_eq!(envelope.caller.addr, from);
                    let Ok(StationCall::Stop(call)) = envelope.call.into_of() else {
                        panic!("wrong request")
                    };
                    call.reply.send(Ok(()));
                }
            };
            let both = futures_util::future::join(service.respond(request, from, at), node);
            runtime.block_on(both).0.status().as_u16()
        };
        assert_eq!(status(&backend, "localhost"), 200);
        assert_eq!(status(&backend, "example.org"), 421);
        backend.node = backend.node.with_passphrase(
            Some(Passphrase::from(Keyring::from(Key::new([1; 32])))),
            false,
        );
        assert_eq!(status(&backend, "localhost"), 401);
    }
}
