//! Tests of the files of uploads, and of their quota.

use super::*;
use crate::base::storage::folder::tests::Scratch;

fn spool(content: &[u8]) -> Spool {
    let mut file = Spool::new(None, u64::MAX).unwrap();
    file.write(content).unwrap();
    file
}

fn folder_in(scratch: &Scratch) -> UploadFolder {
    UploadFolder::at(scratch.0.join("uploads"))
}

fn names(folder: &UploadFolder) -> Vec<String> {
    let uploads = folder.list().unwrap().into_iter();
    let mut names = Vec::from_iter(uploads.map(|upload| upload.name));
    names.sort();
    names
}

fn files_in(folder: &Path) -> usize {
    fs::read_dir(folder).unwrap().count()
}

#[test]
fn same_content_is_stored_once_and_same_name_twice() {
    let scratch = Scratch::new("uploads-twice");
    let folder = folder_in(&scratch);
    for (content, name) in [("one", "a.mp3"), ("one", "b.mp3"), ("two", "a.mp3")] {
        let file = spool(content.as_bytes());
        folder.store(&file, name, None, || {}).unwrap();
    }
    assert_eq!(names(&folder), ["a.mp3", "a.mp3"]);
    assert_eq!(folder.space(None).unwrap().used_bytes, 6);
}

#[test]
fn damaged_file_is_repaired_under_its_name_even_if_the_quota_is_full() {
    let scratch = Scratch::new("uploads-damaged");
    let folder = folder_in(&scratch);
    let file = spool(b"music");
    folder.store(&file, "a.mp3", Some(5), || {}).unwrap();
    let stored = folder.path().join(&folder.list().unwrap()[0].file_name);
    for damaged in ["", "mus", "magic", "musical"] {
        fs::write(&stored, damaged).unwrap();
        folder.store(&file, "b.mp3", Some(5), || {}).unwrap();
        assert_eq!(fs::read(&stored).unwrap(), b"music");
    }
    assert_eq!(names(&folder), ["a.mp3"]);
}

#[test]
fn any_name_stays_in_the_folder_and_is_remembered() {
    let scratch = Scratch::new("uploads-names");
    let folder = folder_in(&scratch);
    let mut given = ["", "..", "../../x", "/etc/x", r"C:\x", "a\0\n%41?.mp3"];
    for name in given {
        let file = spool(format!("content {name}").as_bytes());
        folder.store(&file, name, None, || {}).unwrap();
    }
    given.sort_unstable();
    assert_eq!(names(&folder), given);
    assert_eq!(files_in(&scratch.0), 1);
    assert_eq!(files_in(folder.path()), given.len());

    for (long, kept) in [("ü", 100), ("?", 66)] {
        let file = spool(long.as_bytes());
        folder.store(&file, &long.repeat(500), None, || {}).unwrap();
        assert!(names(&folder).contains(&long.repeat(kept)));
    }
}

#[test]
fn stored_name_never_ends_in_a_dot_or_a_space() {
    let stored = ["a.mp3", "a.", "a ", ".."].map(escaped);
    assert_eq!(stored, ["a.mp3", "a%2E", "a%20", ".%2E"]);
}

#[test]
fn any_name_gives_a_path_in_the_library_folder() {
    let paths = ["a.mp3", "../b", "..", ""].map(library_path);
    let names = paths
        .iter()
        .map(|path| path.strip_prefix("Uploads/").unwrap());
    assert!(names.eq(["a.mp3", ".._b", "upload", "upload"]));
}

#[test]
fn file_is_listed_only_when_it_is_whole() {
    let scratch = Scratch::new("uploads-whole");
    let folder = folder_in(&scratch);
    let content = vec![7; PIECE_BYTES as usize + 1];
    let pieces = std::cell::Cell::new(0);
    let check = || {
        pieces.set(pieces.get() + 1);
        assert_eq!(names(&folder), [""; 0]);
    };
    folder.store(&spool(&content), "a", None, check).unwrap();
    assert_eq!(pieces.get(), 2);
    let stored = folder.path().join(&folder.list().unwrap()[0].file_name);
    assert!(fs::read(stored).unwrap() == content);

    fs::write(folder.path().join(UNFINISHED), "cut short").unwrap();
    assert_eq!(names(&folder), ["a"]);
    folder.tidy();
    assert_eq!(files_in(folder.path()), 1);
}

#[test]
fn full_quota_refuses_new_files_until_one_is_removed() {
    let scratch = Scratch::new("uploads-quota");
    let folder = folder_in(&scratch);
    let store = |content: &str| folder.store(&spool(content.as_bytes()), content, Some(10), || {});
    store("sixsix").unwrap();
    assert!(matches!(store("five!"), Err(StoreError::OverQuota(10))));
    store("four").unwrap();
    assert_eq!(folder.space(Some(10)).unwrap().free_bytes(), 0);
    store("sixsix").unwrap();

    fs::write(folder.path().join("other.mp3"), "sixsix").unwrap();
    folder.remove(SongId(spool(b"sixsix").digest())).unwrap();
    store("five!").unwrap();
    assert_eq!(names(&folder), ["five!", "four"]);
    assert!(folder.path().join("other.mp3").exists());
}

#[test]
fn quota_leaves_a_share_of_the_disk_free() {
    let quota = |asked, used, free| Space::new(asked, used, free).quota_bytes;
    assert_eq!(quota(None, 0, 1 << 40), DEFAULT_QUOTA_BYTES);
    assert_eq!(quota(None, 400, 600), 500);
    assert_eq!(quota(Some(700), 400, 600), 700);
    assert_eq!(quota(Some(5_000), 400, 600), 900);
    let short = Space::new(None, 400, 600);
    assert!(short.check(100).is_ok());
    assert!(matches!(short.check(101), Err(StoreError::DiskFull)));
    assert_eq!(Space::new(None, 400, 0).free_bytes(), 0);
}
