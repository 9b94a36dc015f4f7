//! The corpora of uploaded files and of the library's index.

use std::collections::BTreeSet;
use std::fs;

use crate::corpus::{corpus, read};
use crate::{uploaded_file, volume_bytes};

#[test]
fn volume_corpus_reaches_accepted_volumes_and_every_error_of_a_small_one() {
    let outcome = |bytes: &Vec<u8>| format!("{:?}", volume_bytes::run(bytes));
    let outcomes: BTreeSet<String> = read("volume").iter().map(outcome).collect();
    let all = [
        "Err(Damaged)",
        "Err(Path)",
        "Err(Version)",
        "Ok(0)",
        "Ok(4)",
    ];
    assert!(outcomes.iter().eq(all), "{outcomes:?}");
}

#[test]
fn upload_corpus_plays_with_its_tags_in_every_format() {
    let mut formats = BTreeSet::new();
    for file in fs::read_dir(corpus("upload")).expect("the corpus is committed") {
        let path = file.expect("an entry").path();
        let name = path.file_name().expect("a name").to_string_lossy();
        let played = uploaded_file::play(&fs::read(&path).expect("a file"));
        let (tags, values) = played.unwrap_or_else(|error| panic!("{name}: {error}"));
        assert!(values > 0, "{name}");
        let title = (!name.starts_with("untagged")).then_some("Söng");
        assert_eq!(tags.names.title.as_deref(), title, "{name}");
        assert_eq!(tags.cover.is_some(), name.starts_with("artwork"), "{name}");
        formats.extend(name.rsplit('.').next().map(str::to_owned));
    }
    let all = [
        "aac", "aiff", "caf", "flac", "m4a", "mov", "mp2", "mp3", "wav",
    ];
    assert_eq!(Vec::from_iter(formats), all);
}
