//! The body and the seeds of the `volume` fuzz target.

use std::collections::BTreeSet;
use std::sync::Arc;

use lanradio_catalog::{Catalog, Record, SongId, Volume, VolumeBuilder, VolumeError, VolumeId};

/// Reads a volume and checks a catalog with it. Returns the number of its songs.
pub(crate) fn run(input: &[u8]) -> Result<usize, VolumeError> {
    let volume = Arc::new(Volume::from_bytes(input)?);
    assert_eq!(
        Volume::from_bytes(&volume.to_bytes()).as_ref(),
        Ok(&*volume)
    );
    let volumes = vec![(Arc::clone(&volume), true), (Arc::new(example(100)), false)];
    let catalog = Catalog::new(volumes, &BTreeSet::new());
    for record in volume.records() {
        let song = catalog.song(record.id).expect("every song is listed");
        assert_eq!(
            catalog.by_path(&song.path()).map(|song| song.id()),
            Some(record.id)
        );
        let folder = catalog.folder(song.folder_path()).expect("its folder");
        assert!(folder.songs().any(|song| song.id() == record.id));
        let album = song.album_id().and_then(|album| catalog.album(album));
        assert_eq!(album.is_some(), !record.album.is_empty());
        assert_eq!(
            catalog.artist(&record.artist).is_some(),
            !record.artist.is_empty()
        );
        assert!(catalog.search(&record.title).songs.len() <= catalog.len());
    }
    Ok(volume.len())
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let good = example(0).to_bytes();
    let slash = good.iter().position(|byte| *byte == b'/').expect("a path");
    let mut bad_path = good.clone();
    bad_path[slash + 1] = b'/';
    vec![
        VolumeBuilder::new(VolumeId(1)).build().to_bytes(),
        good[..good.len() - 1].to_vec(),
        good[1..].to_vec(),
        bad_path,
        good,
    ]
}

fn example(first_id: u64) -> Volume {
    let mut builder = VolumeBuilder::new(VolumeId(first_id));
    let songs = [
        ("a/CD1/1.mp3", "Édith"),
        ("a/CD2/1.mp3", "AC/DC"),
        ("a/2.mp3", "東京"),
        ("x", ""),
    ];
    for (number, (path, artist)) in (0..).zip(songs) {
        let record = Record {
            id: SongId(first_id + u64::from(number)),
            path: path.into(),
            artist: artist.into(),
            album: "Hits".into(),
            track: Some(number),
            ..Record::default()
        };
        builder.push(&record).expect("it fits");
    }
    builder.build()
}
