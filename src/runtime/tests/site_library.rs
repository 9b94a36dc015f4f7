//! The site's library in a [`World`], and the requests that play from it. Every node sees a change at once.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::{Id, World};
use crate::api::calls::AnyCall;
use crate::api::error::RequestError;
use crate::api::request::{Call, PendingResponse, Request};
use crate::features::library::request::{Choice, Enqueue, Enqueued, Undo, When};
use crate::sources::song_list::{Found, Songs};
use crate::sources::workers::Workers;
use lanradio_catalog::{Catalog, FolderIndex, FolderIndexBuilder, FolderIndexId, Record, SongId};
use lanradio_core::station::queue::SourceId;

/// The folder that a node offers.
pub(super) const FOLDER: &str = "/music";

/// The folder indexes that the nodes offer.
#[derive(Default)]
pub(super) struct Offers {
    /// Each folder index with its node, and whether it is available.
    indexes: Vec<(Id, Arc<FolderIndex>, bool)>,
}

impl World {
    /// Makes these files of the disk the content of a node's folder. They are one album, in this order.
    pub(super) fn offer(&mut self, node: Id, files: &[impl AsRef<str>]) {
        self.offer_album(node, files, "Album");
    }

    /// Like [`World::offer`], with this album title.
    pub(super) fn offer_album(&mut self, node: Id, files: &[impl AsRef<str>], album: &str) {
        self.offer_tagged(node, files, |record| {
            record.album = album.into();
            record.album_artist = "Band".into();
        });
    }

    /// Like [`World::offer`], with numbered tracks whose other tags come from `tag`.
    pub(super) fn offer_tagged(
        &mut self,
        node: Id,
        files: &[impl AsRef<str>],
        tag: impl Fn(&mut Record),
    ) {
        let mut index = FolderIndexBuilder::new(FolderIndexId(self.random.bits()));
        for (file, track) in files.iter().map(AsRef::as_ref).zip(1..) {
            let (source, frames) = self.scan(file);
            self.disk
                .put_at(&Path::new("library").join(file), file, Some(frames / 50));
            let mut record = Record {
                id: SongId(source.location()),
                source: source.0,
                path: file.into(),
                title: file.into(),
                track: u16::try_from(track).ok(),
                frames,
                ..Record::default()
            };
            tag(&mut record);
            index.push(&record).unwrap();
        }
        self.offers.indexes.retain(|(other, ..)| *other != node);
        self.offers.indexes.push((node, index.build().into(), true));
        self.share_library();
    }

    /// Lists the songs of a node as available or not.
    pub(super) fn set_available(&mut self, node: Id, is_available: bool) {
        for (other, _, state) in &mut self.offers.indexes {
            *state = if *other == node { is_available } else { *state };
        }
        self.share_library();
    }

    pub(super) fn share_library(&mut self) {
        let indexes = self.offers.indexes.clone();
        let all = indexes
            .iter()
            .map(|(_, index, state)| (index.clone(), *state));
        let catalog = Arc::new(Catalog::new(all.collect(), &BTreeSet::new()));
        for id in self.running() {
            let parent = self.parent_of(id);
            let own = indexes.iter().filter(|(node, ..)| *node == parent);
            let own = own.map(|(_, index, state)| (PathBuf::from(FOLDER), index.clone(), *state));
            self[id]
                .member()
                .site_library
                .set_for_test(catalog.clone(), own.collect());
        }
    }

    /// A request for these songs, under a fresh number.
    pub(super) fn choose(&mut self, files: &[&str], when: When) -> Enqueue {
        let choice = Choice::Songs(
            files
                .iter()
                .map(|file| SongId(self.scan(file).0.location()))
                .collect(),
        );
        Enqueue {
            when,
            ..Enqueue::new(self.random.bits(), choice)
        }
    }

    /// Adds these songs, and runs until the request is answered.
    #[track_caller]
    pub(super) fn pick(&mut self, node: Id, files: &[&str], when: When) -> Enqueued {
        let enqueue = self.choose(files, when);
        self.enqueue(node, enqueue).unwrap()
    }

    #[track_caller]
    pub(super) fn enqueue(&mut self, node: Id, enqueue: Enqueue) -> Result<Enqueued, RequestError> {
        let answer = self.submit(node, enqueue);
        self.wait_response(answer)
    }

    #[track_caller]
    pub(super) fn undo(&mut self, node: Id) -> Result<Enqueued, RequestError> {
        let number = self.random.bits();
        let answer = self.submit(node, Undo { number, edit: None });
        self.wait_response(answer)
    }

    /// Makes a request from the node's own computer, without running the world.
    pub(super) fn submit<R: Request>(
        &mut self,
        node: Id,
        request: R,
    ) -> PendingResponse<R::Response>
    where
        AnyCall: From<Call<R>>,
    {
        self.call(self[node].addr, node, request)
    }

    /// The source and the length that a sender would find.
    pub(super) fn scan(&self, file: &str) -> (SourceId, u64) {
        let songs = Songs {
            files: vec![PathBuf::from(file).into()],
            ..Songs::default()
        };
        match self.disk.scan(songs).unwrap().recv().unwrap() {
            Found::Song(song) => (song.source.unwrap(), song.label.expected_frames),
            other => panic!("{other:?}"),
        }
    }
}
