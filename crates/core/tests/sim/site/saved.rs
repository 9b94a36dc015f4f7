//! Saved playlists and radios, and the settings for guests.

use lanradio_core::site::SavedEdit::{self, *};
use lanradio_core::site::{
    Change, Edit, FULL_AT, GuestMode, Guests, MAX_ADDRESS_BYTES, MAX_PLAYLIST_SONGS, Refusal,
    backup,
};
use lanradio_wire::site::{Body, Key, Value};
use lanradio_wire::{NodeId, keys};

use super::disk::Disk;
use super::world::{MS, SECOND, World};
use crate::scale::size;

/// A list that shares no song with that of another `author`.
fn list(author: u64, songs: usize) -> Vec<u64> {
    (0..songs as u64).map(|song| author << 32 | song).collect()
}

fn save(name: &str, songs: Vec<u64>) -> SavedEdit {
    SavePlaylist(name.into(), songs)
}

#[track_caller]
fn edit(world: &mut World, host: usize, edit: SavedEdit) {
    world.edit(host, Edit::Saved(edit));
}

#[track_caller]
fn refusal(world: &mut World, edit: SavedEdit) -> Refusal {
    world.submit(0, Edit::Saved(edit)).unwrap_err()
}

fn songs(world: &World, host: usize, name: &str) -> Option<Vec<u64>> {
    Some(world.site(host).saved().playlist(name)?.songs.clone())
}

fn names(world: &World, host: usize) -> Vec<String> {
    let saved = world.site(host).saved();
    saved
        .playlists
        .iter()
        .map(|playlist| playlist.name.clone())
        .collect()
}

fn heal(world: &mut World) {
    world.network.apart.clear();
    world.wait(30 * SECOND, World::has_converged);
}

#[test]
fn playlist_is_edited_anywhere_and_outlives_its_author() {
    let mut world = World::of(&["bar", "hall"]);
    edit(&mut world, 0, AddToPlaylist(" Café ".into(), vec![1, 2]));
    edit(
        &mut world,
        1,
        AddToPlaylist("CAFÉ".into(), vec![u64::MAX, 1]),
    );
    edit(&mut world, 0, MoveInPlaylist("café".into(), 0, 2));
    edit(&mut world, 1, RemoveFromPlaylist("café".into(), vec![0]));
    assert_eq!(names(&world, 0), ["Café"]);
    edit(
        &mut world,
        0,
        RenamePlaylist("café".into(), "Old times".into()),
    );
    edit(&mut world, 0, save("Café", Vec::new()));
    world.reboot(&[1]);
    assert_eq!(songs(&world, 1, "old times"), Some(vec![u64::MAX, 1, 1]));
    assert_eq!(songs(&world, 1, "café"), Some(Vec::new()));
    edit(&mut world, 1, DeletePlaylist("café".into()));
    world.start(0);
    world.run(SECOND);
    heal(&mut world);
    assert_eq!(names(&world, 0), ["Old times"]);
}

#[test]
fn wrong_edits_are_refused_with_their_reason() {
    let mut world = World::of(&["bar"]);
    edit(&mut world, 0, save("a", vec![1]));
    edit(&mut world, 0, save("b", list(1, MAX_PLAYLIST_SONGS)));
    let radio = |address: &str| SaveRadio("fm".into(), address.into());
    for (edit, reason) in [
        (save(" ", vec![1]), "the name is empty"),
        (save("a\nb", vec![1]), "line break"),
        (AddToPlaylist("b".into(), vec![1]), "at most 5000 songs"),
        (RemoveFromPlaylist("a".into(), vec![1]), "it has 1"),
        (MoveInPlaylist("a".into(), 0, usize::MAX), "it has 1"),
        (RenamePlaylist("a".into(), "B".into()), "already"),
        (DeletePlaylist("c".into()), "no playlist named c"),
        (DeleteRadio("a".into()), "no radio named a"),
        (radio("file:///a.mp3"), "http://"),
        (radio("http://a/\r\nb: c"), "line break"),
        (
            radio(&format!("http://{}", "a".repeat(MAX_ADDRESS_BYTES))),
            "only 4096 of them fit",
        ),
    ] {
        let said = refusal(&mut world, edit).to_string();
        assert!(said.contains(reason), "{said}");
    }
}

#[test]
fn simultaneous_edits_with_loss_never_show_a_mixture_and_converge() {
    for seed in 0..size(10, 500) {
        let mut world = World::of(&["bar", "hall", "yard"]);
        for _ in 0..seed {
            let _ = world.random.bits();
        }
        let mut lists = vec![list(0, 100)];
        edit(&mut world, 0, save("mix", list(0, 100)));
        world.run(SECOND);
        world.network.loss_permille = 300;
        world.network.max_delay_us = 20 * MS;
        for author in 1..12 {
            let (host, length) = (world.pick(&[0, 1, 2]), world.pick(&[0, 3, 70, 400]));
            lists.push(list(author, length));
            world
                .submit(host, Edit::Saved(save("mix", list(author, length))))
                .unwrap();
            let pause_us = world.pick(&[0, 5 * MS, 200 * MS]);
            world.run(pause_us);
            for shown in (0..3).filter_map(|host| songs(&world, host, "mix")) {
                assert!(lists.contains(&shown), "seed {seed}");
            }
        }
        world.network.loss_permille = 0;
        world.run(2 * SECOND);
        heal(&mut world);
        let shown = [0, 1, 2].map(|host| songs(&world, host, "mix").unwrap());
        assert!(lists[1..].contains(&shown[0]), "seed {seed}");
        assert!(shown[0] == shown[1] && shown[1] == shown[2], "seed {seed}");
    }
}

#[test]
fn old_list_holds_if_the_author_dies_before_all_of_the_new_one_has_arrived() {
    let mut world = World::of(&["bar", "hall"]);
    edit(&mut world, 0, save("mix", list(1, 100)));
    world.network.apart.insert(0);
    edit(&mut world, 0, save("mix", list(2, 100)));
    let [author, other] = [0, 1].map(|host| world.site(host).document());
    let sent = author
        .fields()
        .filter(|(key, _)| !key.column.ends_with(".2") || other.field(key).is_some());
    let fields = sent
        .map(|(key, field)| (key.clone(), field.clone()))
        .collect();
    let body = Body::Fields { fields, site: None };
    world.cut_power(0);
    let from = ([10, 0, 0, 0], 9).into();
    world
        .input(1, |site, now| {
            site.handle_message(from, NodeId(9), body, now)
        })
        .unwrap();
    assert_eq!(songs(&world, 1, "mix"), Some(list(1, 100)));
    world.start(0);
    world.run(SECOND);
    heal(&mut world);
    assert_eq!(songs(&world, 1, "mix"), Some(list(2, 100)));
}

#[test]
fn playlists_of_both_sides_of_a_partition_survive_even_with_one_name() {
    let mut world = World::of(&["bar", "hall"]);
    edit(&mut world, 0, save("draft", list(1, 40)));
    world.network.apart.insert(0);
    edit(&mut world, 0, save("left", list(2, 40)));
    edit(&mut world, 0, RenamePlaylist("draft".into(), "both".into()));
    edit(&mut world, 1, save("right", list(3, 40)));
    edit(&mut world, 1, save("both", list(4, 90)));
    heal(&mut world);
    assert_eq!(names(&world, 0), ["both", "both (2)", "left", "right"]);
    let both = ["both", "both (2)"].map(|name| songs(&world, 0, name).unwrap());
    assert!(both.contains(&list(1, 40)) && both.contains(&list(4, 90)));
    edit(&mut world, 1, DeletePlaylist("both (2)".into()));
    edit(&mut world, 1, DeletePlaylist("both".into()));
    assert_eq!(names(&world, 0), ["left", "right"]);
}

#[test]
fn lists_that_are_created_at_once_under_one_name_survive_unless_they_are_alike() {
    let mut world = World::of(&["bar", "hall"]);
    world.network.apart.insert(0);
    for (host, song) in [(0, 1), (1, 2)] {
        edit(&mut world, host, save("different", vec![song]));
        edit(&mut world, host, save("alike", vec![3]));
        edit(&mut world, host, AddToPlaylist("added".into(), vec![song]));
    }
    heal(&mut world);
    assert_eq!(
        names(&world, 0),
        ["added", "alike", "different", "different (2)"]
    );
    let both = ["different", "different (2)"].map(|name| songs(&world, 0, name).unwrap());
    assert!(both == [[1], [2]] || both == [[2], [1]]);
    assert_eq!(songs(&world, 0, "added").unwrap().len(), 2);
}

#[test]
fn id_finds_a_playlist_after_a_rename_and_never_creates_one() {
    let mut world = World::of(&["bar", "hall"]);
    edit(&mut world, 0, save("mix", vec![1]));
    let id = world.site(0).saved().playlists[0].id.clone();
    let resolved = |world: &World, mut edit: SavedEdit| {
        edit.resolve_id(&world.site(0).saved());
        edit
    };
    edit(&mut world, 1, RenamePlaylist("mix".into(), "new".into()));
    edit(&mut world, 1, save("mix", vec![1]));
    let add = resolved(&world, AddToPlaylist(id.clone(), vec![2]));
    edit(&mut world, 0, add);
    assert_eq!(songs(&world, 1, &id), Some(vec![1, 2]));
    assert_eq!(songs(&world, 1, "mix"), Some(vec![1]));
    edit(&mut world, 1, DeletePlaylist("new".into()));
    for late in [AddToPlaylist(id.clone(), vec![3]), save(&id, vec![3])] {
        let late = resolved(&world, late);
        assert_eq!(
            refusal(&mut world, late),
            Refusal::NoSuchPlaylist(id.clone())
        );
    }
}

#[test]
fn removals_of_songs_that_were_added_together_are_undone_in_any_order() {
    let mut world = World::of(&["bar", "hall"]);
    edit(&mut world, 0, AddToPlaylist("mix".into(), vec![1, 2]));
    let changes = [0, 1].map(|host| {
        let removal = Edit::Saved(RemoveFromPlaylist("mix".into(), vec![0]));
        world.edit(host, removal).change.unwrap()
    });
    for (change, expected) in changes.into_iter().zip([vec![1], vec![1, 2]]) {
        world.edit(0, Edit::Undo(change));
        assert_eq!(songs(&world, 1, "mix"), Some(expected));
    }
}

#[test]
#[ignore = "slow"]
fn years_of_deleted_playlists_do_not_fill_the_document() {
    let mut world = World::of(&["bar"]);
    let mut counts = Vec::new();
    for week in 0..size(100, 520) {
        edit(
            &mut world,
            0,
            save(&format!("week {week}"), list(1, MAX_PLAYLIST_SONGS)),
        );
        edit(&mut world, 0, DeletePlaylist(format!("week {week}")));
        counts.push(world.site(0).document().keys("playlists").count());
    }
    // Only the tombstones of each name and of its column `saved` are kept for good.
    assert_eq!(
        counts[counts.len() - 1] - counts[70],
        2 * (counts.len() - 71)
    );
    world.reboot(&[0]);
    assert_eq!(names(&world, 0), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn deleted_playlist_and_radio_do_not_return_with_a_box_that_has_missed_many_deletions() {
    let mut world = World::of(&["bar", "hall"]);
    edit(&mut world, 0, save("old", vec![1]));
    edit(&mut world, 0, AddToPlaylist("old".into(), vec![2]));
    edit(
        &mut world,
        0,
        SaveRadio("fm".into(), "http://fm.example/".into()),
    );
    world.stop(1);
    edit(&mut world, 0, DeletePlaylist("old".into()));
    edit(&mut world, 0, DeleteRadio("fm".into()));
    for week in 0..80 {
        edit(&mut world, 0, save("week", list(week, MAX_PLAYLIST_SONGS)));
    }
    world.start(1);
    world.wait(60 * SECOND, World::has_converged);
    assert_eq!(names(&world, 0), ["week"]);
    assert_eq!(world.site(0).saved().radios, []);
}

#[test]
fn edits_of_one_playlist_on_both_sides_of_a_partition_all_survive() {
    let mut world = World::of(&["bar", "hall"]);
    edit(&mut world, 0, save("mix", vec![1, 2, 3, 4]));
    edit(&mut world, 0, save("old", vec![1]));
    world.network.apart.insert(0);
    edit(&mut world, 0, RemoveFromPlaylist("mix".into(), vec![1]));
    edit(&mut world, 0, AddToPlaylist("mix".into(), vec![10, 11]));
    edit(&mut world, 0, RenamePlaylist("mix".into(), "new".into()));
    edit(&mut world, 0, DeletePlaylist("old".into()));
    edit(&mut world, 1, MoveInPlaylist("mix".into(), 3, 0));
    edit(&mut world, 1, AddToPlaylist("mix".into(), vec![20, 21]));
    edit(&mut world, 1, AddToPlaylist("old".into(), vec![2]));
    heal(&mut world);
    let merged = songs(&world, 1, "new").unwrap();
    assert!(
        merged == [4, 1, 3, 10, 11, 20, 21] || merged == [4, 1, 3, 20, 21, 10, 11],
        "{merged:?}"
    );
    assert_eq!(songs(&world, 0, "old"), Some(vec![2]));
}

#[test]
fn edit_of_a_long_playlist_writes_one_block() {
    let mut world = World::of(&["bar"]);
    edit(&mut world, 0, save("mix", list(1, MAX_PLAYLIST_SONGS)));
    world.hosts[0].disk.written_bytes = 0;
    edit(
        &mut world,
        0,
        RemoveFromPlaylist("mix".into(), vec![10, 4_000]),
    );
    edit(&mut world, 0, InsertIntoPlaylist("mix".into(), 7, vec![1]));
    edit(&mut world, 0, MoveInPlaylist("mix".into(), 0, 3_000));
    assert_eq!(world.hosts[0].disk.written_bytes, 3 * 4_096);
}

#[test]
fn songs_keep_their_order_however_often_one_place_is_used() {
    let mut world = World::of(&["bar"]);
    let mut expected = vec![0, 1];
    edit(&mut world, 0, save("mix", expected.clone()));
    for song in 2..150 {
        edit(
            &mut world,
            0,
            InsertIntoPlaylist("mix".into(), 1, vec![song]),
        );
        expected.insert(1, song);
    }
    assert_eq!(songs(&world, 0, "mix"), Some(expected));
}

#[test]
fn login_needs_a_passphrase_is_sealed_under_it_and_survives_its_change() {
    const ADDRESS: &str = "http://ann:walnut@fm.example/live";
    let mut world = World::of(&["bar"]);
    let radio = |name: &str, address: &str| SaveRadio(name.into(), address.into());
    assert_eq!(
        refusal(&mut world, radio("fm", ADDRESS)),
        Refusal::LoginWithoutPassphrase
    );
    let set_key = |world: &mut World, byte| {
        world.input(0, |site, _| {
            site.set_keys(keys::Key::new([byte; 32]).into())
        });
        world.run(SECOND);
    };
    set_key(&mut world, 1);
    edit(&mut world, 0, radio("fm", ADDRESS));
    let listed = world.site(0).saved().radios[0].listed_address();
    assert_eq!(listed, "http://fm.example/live");
    edit(&mut world, 0, radio("FM", &listed));
    set_key(&mut world, 2);
    assert!(!String::from_utf8_lossy(&world.hosts[0].disk.file).contains("walnut"));
    world.reboot(&[0]);
    set_key(&mut world, 2);
    assert_eq!(world.site(0).saved().radios[0].address, ADDRESS);
}

fn keyring(byte: u8) -> keys::Keyring {
    keys::Key::new([byte; 32]).into()
}

/// The texts that the history has of the radios' former addresses.
fn former_radios(world: &World) -> Vec<String> {
    let values = Change::former_values(world.site(0).document(), "radios");
    let texts = values.filter_map(|value| match value {
        Value::Text(text) => Some(text),
        _ => None,
    });
    texts.collect()
}

fn undo(world: &mut World) {
    let (id, _) = Change::find(world.site(0).document(), None).unwrap();
    world.edit(0, Edit::Undo(id));
}

#[test]
fn history_follows_a_new_passphrase_and_keeps_nothing_under_the_retired_one() {
    for path in ["live".to_owned(), "long".repeat(200)] {
        let mut world = World::of(&["bar"]);
        world.input(0, |site, _| site.set_keys(keyring(1)));
        let address = format!("http://ann:walnut@fm.example/{path}");
        edit(&mut world, 0, SaveRadio("fm".into(), address.clone()));
        edit(&mut world, 0, DeleteRadio("fm".into()));
        let retired = former_radios(&world);
        world.input(0, |site, _| site.set_keys(keyring(2)));
        world.run(SECOND);
        let file = String::from_utf8_lossy(&world.hosts[0].disk.file).into_owned();
        // A long address ends with its secret, and begins with its public part.
        let secrets = retired.iter().filter(|text| !text.contains("longlong"));
        for secret in secrets {
            assert!(!former_radios(&world).contains(secret) && !file.contains(secret));
        }
        undo(&mut world);
        assert_eq!(world.site(0).saved().radios[0].address, address);
        if path == "live" {
            undo(&mut world);
            assert_eq!(world.site(0).saved().radios, []);
        }
    }
}

#[test]
fn history_drops_a_login_that_it_cannot_seal() {
    const ADDRESS: &str = "http://ann:walnut@fm.example/";
    // An older release has stored this on a site without a passphrase.
    let mut plain = World::of(&["bar"]);
    let text = Value::Text(format!("0 0 fm\n{ADDRESS}"));
    let field = (Key::new("radios", "1", "text"), Some(text));
    plain.input(0, |site, _| site.write(vec![field])).unwrap();
    edit(&mut plain, 0, DeleteRadio("fm".into()));

    // This box was off while its passphrase was replaced.
    let mut retired = World::of(&["bar"]);
    retired.input(0, |site, _| site.set_keys(keyring(1)));
    edit(&mut retired, 0, SaveRadio("fm".into(), ADDRESS.into()));
    edit(&mut retired, 0, DeleteRadio("fm".into()));
    retired.reboot(&[0]);
    retired.input(0, |site, _| site.set_keys(keyring(2)));

    for mut world in [plain, retired] {
        let former = former_radios(&world);
        assert!(
            matches!(&former[..], [text] if text.ends_with("\nhttp://fm.example/")),
            "{former:?}"
        );
        undo(&mut world);
        assert_eq!(
            world.site(0).saved().radios[0].address,
            "http://fm.example/"
        );
    }
}

#[test]
#[ignore = "slow"]
fn full_site_refuses_more_songs_keeps_room_for_its_rooms_and_can_be_restored() {
    let mut world = World::of(&["bar", "hall"]);
    for number in 0..8 {
        edit(
            &mut world,
            0,
            save(&number.to_string(), list(number, MAX_PLAYLIST_SONGS)),
        );
    }
    let refused = refusal(&mut world, save("more", vec![1]));
    assert!(matches!(refused, Refusal::TooManyPlaylists { .. }));
    edit(&mut world, 0, RemoveFromPlaylist("0".into(), vec![0]));
    edit(&mut world, 0, save("more", vec![1]));
    let address = format!("https://fm.example/{}", "ü".repeat(2_000));
    edit(&mut world, 0, SaveRadio("FM".into(), address.clone()));
    world.edit(0, Edit::Guests(GuestMode::Wishes));
    world.edit(0, Edit::WishLimit(7));
    let networks = ["10.88.0.0/24", "fd00:88::/64"].map(|text| text.parse().unwrap());
    world.edit(0, Edit::GuestNetworks(networks.into()));
    assert!(world.site(0).document().fields().count() < FULL_AT / 2);

    let before = world.site(0).saved();
    let values = backup(world.site(0).document());
    assert_eq!(before.radio("fm").unwrap().address, address);
    world.reboot(&[]);
    for host in &mut world.hosts {
        host.disk = Disk::default();
    }
    world.reboot(&[0, 1]);
    assert_eq!(
        world.site(0).guests(),
        Guests {
            is_on: false,
            may_upload: true,
            wish_limit: 3
        }
    );
    assert_eq!(world.site(0).guest_networks(), []);
    world.edit(1, Edit::Import(values));
    heal(&mut world);
    // A restored song is a new entry, with an id of its own.
    let after = world.site(0).saved();
    let [old, new] = [&before, &after].map(|saved| {
        let lists = saved.playlists.iter().map(|one| (&one.name, &one.songs));
        (Vec::from_iter(lists), &saved.radios)
    });
    assert!(new == old);
    assert_eq!(world.site(0).guest_networks(), networks);
    assert_eq!(
        world.site(0).guests(),
        Guests {
            is_on: true,
            may_upload: false,
            wish_limit: 7
        }
    );
}

#[test]
fn invalid_backup_changes_nothing() {
    let mut world = World::of(&["bar"]);
    let value =
        |table, column, text: &str| (Key::new(table, "a", column), Value::Text(text.into()));
    for wrong in [
        value("playlists", "songs", "1 two"),
        value("playlists", "a0", "1"),
        value("radios", "address", "/a.mp3"),
    ] {
        let import = Edit::Import(vec![
            value("radios", "address", "http://fm.example/"),
            wrong,
        ]);
        assert!(matches!(world.submit(0, import), Err(Refusal::Invalid(_))));
        assert_eq!(*world.site(0).saved(), Default::default());
    }
}

#[test]
fn playlist_follows_a_renumbering_only_once_although_two_processes_report_it() {
    let mut world = World::of(&["bar", "hall"]);
    world.edit(
        0,
        Edit::Saved(SavedEdit::SavePlaylist("mix".into(), vec![2, 1, 9])),
    );
    let new_ids = [(1, 2), (2, 3), (3, 4)].into();
    for host in [0, 1] {
        world
            .input(host, |site, _| site.handle_renamed_songs(7, 70, &new_ids))
            .unwrap();
        world.run(SECOND);
        assert_eq!(world.site(1 - host).saved().playlists[0].songs, [3, 2, 9]);
    }
}
