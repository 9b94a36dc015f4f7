//! Everything of a node that its servers use.

use crossbeam_channel::Receiver;

use crate::api::calls::Envelope;
use crate::api::handle::NodeHandle;
use crate::features::library::service::SiteLibrary;
use crate::features::station::news::NewsBoard;
use lanradio_sys::wait::Waker;
use lanradio_wire::NodeId;

/// The servers' links to one node. Clones share them.
#[derive(Clone, Debug)]
pub struct Backend {
    /// Takes requests to the node's thread.
    pub node: NodeHandle,
    /// Change notifications.
    pub news: NewsBoard,
    /// The site's music.
    pub library: SiteLibrary,
    /// The node's id in its site. Its id in a station changes whenever it is tuned to another one.
    pub process: Option<NodeId>,
}

impl Backend {
    /// Creates a backend without a library, and the receiver of its requests. `waker` fires for each request and each new subscriber.
    pub fn new(waker: Waker) -> (Backend, Receiver<Envelope>) {
        let (node, requests) = NodeHandle::new(waker.clone());
        let backend = Backend {
            node,
            news: NewsBoard::new(waker),
            library: SiteLibrary::default(),
            process: None,
        };
        (backend, requests)
    }
}
