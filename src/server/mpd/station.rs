//! The state that all MPD connections share.

use std::cell::{Ref, RefCell};
use std::sync::Arc;

use tokio::sync::watch;

use super::database::Database;
use super::protocol::Changes;
use super::stamps::Stamps;
use super::view::View;
use crate::api::handle::NodeHandle;
use crate::features::library::service::SiteLibrary;
use crate::features::station::news::{News, NewsBoard};
use crate::server::backend::Backend;
use lanradio_sys::clock::Clock;
use lanradio_wire::time::Instant;

/// The node, and what clients see of it.
pub(super) struct Station {
    pub(super) node: NodeHandle,
    pub(super) news: NewsBoard,
    pub(super) library: SiteLibrary,
    pub(super) clock: Clock,
    pub(super) started: Instant,
    view: RefCell<View>,
    stamps: RefCell<Stamps>,
    /// Wakes the idle connections after a change that the node does not publish.
    edits: watch::Sender<()>,
}

impl Station {
    pub(super) fn new(backend: Backend) -> Station {
        let clock = Clock::new();
        Station {
            node: backend.node,
            news: backend.news,
            library: backend.library,
            started: clock.now(),
            clock,
            view: RefCell::new(View::new()),
            stamps: RefCell::default(),
            edits: watch::Sender::new(()),
        }
    }

    pub(super) fn view(&self) -> Ref<'_, View> {
        self.view.borrow()
    }

    pub(super) fn stamps(&self) -> Ref<'_, Stamps> {
        self.stamps.borrow()
    }

    /// The library, and the queue that the view lists at this moment.
    pub(super) fn database(&self) -> Database {
        Database {
            catalog: self.library.catalog(),
            queue: self.view().queue().songs.clone(),
        }
    }

    pub(super) fn changes(&self) -> Changes {
        let view = self.view().changes();
        let stamps = self.stamps().changes;
        std::array::from_fn(|at| view[at] + stamps[at])
    }

    /// Updates the view from the library, and from `news` if given.
    pub(super) fn refresh(&self, news: Option<News>) {
        let mut view = self.view.borrow_mut();
        let mut stamps = self.stamps.borrow_mut();
        let news = news.unwrap_or_else(|| view.news().clone());
        let library = &self.library;
        let now_s = self.clock.wall_seconds();
        let revision = library.revision();
        if !Arc::ptr_eq(&news.site, &view.news().site) {
            stamps.handle_site(&news, now_s);
        }
        if !Arc::ptr_eq(&news.queue, &view.news().queue) || revision != view.revision() {
            stamps.handle_database(revision, &news, now_s);
        }
        let catalog = library.catalog();
        if revision != view.revision() {
            stamps.handle_library(catalog.playlists().next().is_some());
        }
        stamps.handle_scanning(library.is_scanning());
        view.update(news, &catalog, revision);
    }

    /// Changes what clients see, and notifies those that are idle.
    pub(super) fn edit<T>(&self, edit: impl FnOnce(&mut View, &mut Stamps) -> T) -> T {
        let result = edit(&mut self.view.borrow_mut(), &mut self.stamps.borrow_mut());
        self.refresh(None);
        self.edits.send_replace(());
        result
    }

    pub(super) fn watch_edits(&self) -> watch::Receiver<()> {
        self.edits.subscribe()
    }
}
