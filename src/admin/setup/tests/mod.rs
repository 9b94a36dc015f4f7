//! The decisions of `setup`, on a box and with a user in memory.

mod fakes;
mod task;

use std::fs;

use super::dialogue::Answers;
use super::machine::{Machine, ServiceKind, UserKey};
use super::{address_to_show, take_steps};
use crate::base::key::key_file::is_drawn;
use crate::base::storage::folder::tests::Scratch;
use fakes::{DAC, FakeBox, FakeUser, JACK, phrases};

const WORDS: &str = "one two three four five six";
/// The answers that keep the name, take the first card, and offer no music.
const REST: [&str; 3] = ["", "y", ""];

/// What a run has shown, and all its errors.
struct Run {
    screen: String,
    errors: String,
}

impl Run {
    #[track_caller]
    fn succeeds(self) -> Run {
        assert_eq!(self.errors, "", "{}", self.screen);
        self
    }

    #[track_caller]
    fn fails(self, text: &str) -> Run {
        assert!(self.errors.contains(text), "{}{}", self.screen, self.errors);
        self
    }

    #[track_caller]
    fn shows(self, text: &str) -> Run {
        assert!(self.screen.contains(text), "{}", self.screen);
        self
    }
}

#[track_caller]
fn run(machine: &mut FakeBox, answers: &Answers, mut user: FakeUser) -> Run {
    machine.was_in_use = machine.running_with.is_some();
    let errors = match take_steps(answers, machine, &mut user) {
        Ok(failures) => failures.join("\n"),
        Err(error) => error.to_string(),
    };
    let unused = user.answers.unwrap_or_default();
    assert!(unused.is_empty(), "{unused:?} after:\n{}", user.screen);
    if machine.kind == ServiceKind::Task {
        let shown = format!("{}{errors}", user.screen);
        for word in ["sudo", "systemd", "systemctl", "chmod", "~/", "/srv"] {
            assert!(!shown.contains(word), "{shown}");
        }
    }
    Run {
        screen: user.screen,
        errors,
    }
}

#[track_caller]
fn attended(machine: &mut FakeBox, typed: &[&str]) -> Run {
    run(machine, &Answers::default(), FakeUser::typing(typed))
}

#[track_caller]
fn unattended(machine: &mut FakeBox, answers: Answers) -> Run {
    run(machine, &answers, FakeUser::absent())
}

fn further_box(words: Option<&str>) -> Answers {
    Answers {
        is_first_box: Some(false),
        phrases: words.map(phrases),
        ..Answers::default()
    }
}

fn beside(others: &[Option<&'static str>]) -> FakeBox {
    FakeBox {
        others: others.to_vec(),
        ..FakeBox::fresh()
    }
}

fn first_box(words: Option<&str>) -> Answers {
    Answers {
        is_first_box: Some(true),
        ..further_box(words)
    }
}

/// A box that is in use without a passphrase, on its default device.
fn open_box() -> FakeBox {
    FakeBox {
        key: None,
        device: None,
        ..FakeBox::in_use("")
    }
}

fn library(path: &str) -> Answers {
    Answers {
        music: Some(path.into()),
        ..Answers::default()
    }
}

fn on_a_desktop(machine: FakeBox) -> FakeBox {
    FakeBox {
        has_sound_server: true,
        ..machine
    }
}

/// A folder with a song, and its path.
fn music(name: &str) -> (Scratch, String) {
    let folder = Scratch::new(&format!("setup-{name}"));
    fs::create_dir_all(&folder.0).unwrap();
    fs::write(folder.0.join("song.mp3"), "").unwrap();
    let path = folder.0.to_str().unwrap().into();
    (folder, path)
}

#[test]
fn first_box_has_its_passphrase_before_it_starts_and_gets_name_and_device_through_the_service() {
    let (_folder, path) = music("first");
    let mut machine = FakeBox::fresh();
    let run = attended(&mut machine, &["y", "", "Counter", "n", "y", &path]).succeeds();
    let words = machine.key.unwrap().first;
    assert!(is_drawn(&words));
    run.shows(&words)
        .shows("Skipping vc4-hdmi-0: it is not available")
        .shows("Songs found so far: 12");
    let log = format!("key, start, name Counter, chime {DAC}, chime {JACK}, settings, restart");
    assert_eq!(machine.log.join(", "), log);
    assert_eq!(machine.device.unwrap(), JACK);
    assert_eq!(machine.file, format!("library = {path}\n"));
}

#[test]
fn silence_of_the_user_or_of_the_network_does_not_make_a_first_box() {
    let mut machine = FakeBox::fresh();
    attended(&mut machine, &["", "perhaps"]).fails("stopped");
    unattended(&mut machine, Answers::default()).fails("--first-box");
    attended(&mut machine, &["n", "", "n"]).fails("no other computer answers");
    assert_eq!(machine.log, [""; 0]);
}

#[test]
fn unattended_first_box_gets_a_new_passphrase_the_given_one_or_none() {
    let key_with = |words: Option<&str>, declines_passphrase| {
        let mut machine = FakeBox::fresh();
        let answers = Answers {
            is_first_box: Some(true),
            phrases: words.map(phrases),
            declines_passphrase,
            ..Answers::default()
        };
        unattended(&mut machine, answers).succeeds();
        machine.key.map(|key| key.first)
    };
    assert!(is_drawn(&key_with(None, false).unwrap()));
    assert_eq!(key_with(Some(WORDS), false).unwrap(), WORDS);
    assert_eq!(key_with(None, true), None);
}

#[test]
fn unattended_output_has_neither_the_passphrase_nor_the_password() {
    let mut machine = FakeBox::fresh();
    let run = unattended(&mut machine, first_box(None)).shows("`sudo lanradio key show` prints it");
    assert!(!run.screen.contains(&machine.key.unwrap().first));
    let page = "http://10.0.0.9:7777/#key=secret";
    let logged = address_to_show(page, ServiceKind::System, &mut FakeUser::absent());
    assert_eq!(logged, "http://10.0.0.9:7777/");
    assert_eq!(
        address_to_show(page, ServiceKind::System, &mut FakeUser::typing(&[])),
        page
    );
}

#[test]
fn enter_keeps_a_box_open_and_on_its_default_device_while_the_others_are_off() {
    let mut machine = open_box();
    attended(&mut machine, &["", "", "", ""])
        .succeeds()
        .shows("without a passphrase. Keep it that way?")
        .shows("the default one. Keep it?");
    assert_eq!(machine.log, [""; 0]);
    assert_eq!(machine.device, None);
}

#[test]
fn open_box_in_use_gets_a_passphrase_only_on_request() {
    let mut machine = open_box();
    for answers in [Answers::default(), first_box(None), further_box(None)] {
        unattended(&mut machine, answers).succeeds();
    }
    assert_eq!(machine.log, [""; 0]);
    unattended(&mut machine, first_box(Some(WORDS))).succeeds();
    assert_eq!(machine.key.unwrap().first, WORDS);

    let mut machine = open_box();
    attended(&mut machine, &["n", "y", "", "", "", ""])
        .succeeds()
        .shows("run setup again on all other computers");
    assert!(is_drawn(&machine.key.unwrap().first));
}

#[test]
fn first_box_beside_one_with_a_passphrase_must_be_confirmed() {
    for (typed, joins) in [(["y", "", WORDS], true), (["y", "n", ""], false)] {
        let mut machine = beside(&[Some(WORDS)]);
        attended(&mut machine, &[typed, REST].concat())
            .succeeds()
            .shows("Join that computer instead?");
        assert_eq!(machine.key.unwrap().first == WORDS, joins);
    }
}

#[test]
fn second_run_reports_that_all_other_boxes_have_another_passphrase() {
    for (mut machine, own, remedy) in [
        (FakeBox::in_use(""), Some("the old words"), "key enter"),
        (open_box(), None, "--key-file"),
    ] {
        machine.others = vec![Some(WORDS)];
        unattended(&mut machine, Answers::default())
            .succeeds()
            .shows("10.0.0.1 has a passphrase that this one lacks")
            .shows(remedy);
        unattended(&mut machine, further_box(None)).fails(remedy);
        machine.others.push(own);
        let run = unattended(&mut machine, further_box(None)).succeeds();
        assert!(!run.screen.contains(remedy), "{}", run.screen);
        assert_eq!(machine.log, [""; 0]);
    }
}

#[test]
fn further_box_saves_the_words_once_they_are_accepted_and_only_then_starts() {
    let mut machine = beside(&[Some(WORDS)]);
    let typed = ["n", "one two", "y", "", "One-Two three four five six"];
    attended(&mut machine, &[&typed[..], &REST].concat())
        .succeeds()
        .shows("not the passphrase of the computer at 10.0.0.1");
    assert_eq!(machine.key.unwrap().first, WORDS);
    assert_eq!(machine.log[..2], ["key", "start"]);
}

#[test]
fn further_box_that_cannot_join_says_why_and_changes_nothing() {
    for (others, words, why) in [
        (&[][..], Some(WORDS), "no other computer answers"),
        (&[], None, "no other computer answers"),
        (&[Some(WORDS)], Some("wrong words"), "not the passphrase"),
        (&[Some(WORDS)], None, "--key-file"),
        (&[Some(WORDS), None], None, "--key-file"),
        (&[None], Some(WORDS), "has no passphrase"),
    ] {
        let mut machine = beside(others);
        unattended(&mut machine, further_box(words)).fails(why);
        assert_eq!(machine.log, [""; 0]);
    }
}

#[test]
fn further_box_joins_an_open_site_as_it_is() {
    let mut machine = beside(&[None]);
    unattended(&mut machine, further_box(None)).succeeds();
    assert_eq!(machine.log, ["start"]);
}

#[test]
fn user_decides_between_an_open_and_a_locked_site() {
    for (typed, has_key) in [(&["n", "n"][..], false), (&["n", "y", WORDS], true)] {
        let mut machine = beside(&[None, Some("a neighbour's words"), Some(WORDS)]);
        attended(&mut machine, &[typed, &REST].concat()).succeeds();
        assert_eq!(machine.key.is_some(), has_key);
    }
}

#[test]
fn existing_passphrase_is_never_replaced() {
    let mut machine = FakeBox::in_use("");
    machine.others = vec![Some(WORDS)];
    unattended(&mut machine, first_box(None)).succeeds();
    unattended(&mut machine, further_box(Some(WORDS))).fails("lanradio key enter");
    assert_eq!(machine.log, [""; 0]);
}

#[test]
fn second_run_shows_the_present_values_and_keeps_them_without_a_restart() {
    let (_folder, path) = music("again");
    let mut machine = FakeBox::in_use(&format!("output = default\nlibrary = {path}\n"));
    machine.name = Some("Bar".into());
    attended(&mut machine, &["", "", ""])
        .succeeds()
        .shows("[Bar]")
        .shows("bcm2835 Headphones. Keep it?")
        .shows(&format!("[{path}]"));
    assert_eq!(machine.log, [""; 0]);
    assert_eq!(machine.device.unwrap(), JACK);
}

#[test]
fn host_name_is_not_stored_and_a_long_name_is_asked_again() {
    let mut machine = FakeBox::in_use("");
    attended(&mut machine, &[&"a".repeat(65), "", "", ""])
        .succeeds()
        .shows("only 64 of them fit");
    assert_eq!(machine.name, None);
}

#[test]
fn stopping_at_any_question_keeps_the_name_and_a_confirmed_device() {
    let typed = ["y", "Hall", "y", "n", "n", "y"];
    for count in 0..=typed.len() {
        let mut machine = FakeBox::in_use("name = Bar\noutput = Headphones\n");
        machine.device = None;
        attended(&mut machine, &typed[..count]).fails("stopped");
        assert_eq!(machine.running_with.as_ref(), Some(&machine.file));
        let name = [None, Some("Bar"), Some("Hall")][count.min(2)];
        assert_eq!(machine.name.as_deref(), name, "after {count}");
        assert_eq!(machine.file.contains("# name"), name.is_some());
        let device = (count >= 3).then_some(JACK);
        assert_eq!(machine.device.as_deref(), device, "after {count}");
        assert_eq!(machine.file.contains("# output"), device.is_some());
    }
}

#[test]
fn chime_repeats_until_it_is_heard_or_the_user_gives_up() {
    let mut machine = FakeBox::in_use("");
    let round = ["n", "n"];
    let typed = [&["", "n", ""][..], &round, &["y"], &round, &["n", ""]].concat();
    attended(&mut machine, &typed).fails("no chime was heard");
    let played = [DAC, DAC, JACK, DAC, JACK];
    assert_eq!(machine.log, played.map(|id| format!("chime {id}")));
    assert_eq!(machine.device.unwrap(), JACK);
}

#[test]
fn muted_room_is_reported_before_any_card_is_tried() {
    let mut machine = FakeBox::in_use("");
    machine.is_muted = true;
    attended(&mut machine, &["", "n", ""]).fails("the room is muted");
    assert_eq!(machine.log, [""; 0]);
    assert_eq!(machine.device.unwrap(), JACK);
}

#[test]
fn handing_over_keeps_other_settings_and_passes_through_the_old_name() {
    let mut machine = FakeBox::in_use("# ours\nname = Bar\nttl = 2 # router\noutput = usb\n");
    attended(&mut machine, &["", "Hall", "", "", ""]).succeeds();
    let file = "# ours\n# name = Bar\nttl = 2 # router\n# output = usb\n";
    assert_eq!(machine.file, file);
    let log = "settings, restart, name Bar, name Hall, settings, restart";
    assert_eq!(machine.log.join(", "), log);
    assert_eq!(machine.device.unwrap(), DAC);
}

#[test]
fn lock_stays_if_the_user_declines_is_absent_or_plays_into_a_file() {
    let mut machine = FakeBox::in_use("name = Bar\noutput = file:heard.wav\n");
    attended(&mut machine, &["n", ""])
        .succeeds()
        .shows("`output = file:heard.wav` in lanradio.conf locks the sound device");
    let named = |name: &str| Answers {
        name: Some(name.into()),
        ..Answers::default()
    };
    unattended(&mut machine, named("Bar")).succeeds();
    unattended(&mut machine, named("Hall")).fails("`name = Bar` in lanradio.conf locks");
    assert_eq!(machine.log, [""; 0]);
}

#[test]
fn lock_that_is_not_in_the_file_ends_with_a_restart_or_is_the_units() {
    let mut machine = FakeBox::in_use("name = Bar\n");
    machine.file.clear();
    machine.unit_fixes = vec!["device".into()];
    attended(&mut machine, &["Hall", ""])
        .succeeds()
        .shows("--output in `systemctl cat lanradio-listen` locks");
    assert_eq!(machine.name.unwrap(), "Hall");
}

#[test]
fn wrong_flag_fails_its_own_step_only() {
    let mut machine = FakeBox::in_use("");
    let answers = Answers {
        name: Some("Hall".into()),
        device: Some("Bluetooth".into()),
        music: Some("/no/such/folder".into()),
        ..Answers::default()
    };
    unattended(&mut machine, answers)
        .fails("no sound device matches `Bluetooth`")
        .fails("/no/such/folder is not a folder");
    assert_eq!(machine.log, ["name Hall"]);
}

#[test]
fn folder_is_stored_by_its_plain_path_and_none_removes_it() {
    let (_folder, path) = music("plain");
    let mut machine = FakeBox::in_use("library = /away # stick\n");
    attended(&mut machine, &["", "", ""])
        .succeeds()
        .shows("/away is empty or not there now");
    let typed = ["", "", "/no/such/folder", &format!("{path}/./")];
    attended(&mut machine, &typed).succeeds();
    assert_eq!(machine.file, format!("library = {path} # stick\n"));
    attended(&mut machine, &["", "", "None"]).succeeds();
    assert_eq!(machine.file, format!("# library = {path} # stick\n"));
}

#[test]
fn folder_that_the_service_cannot_read_is_an_error_with_a_remedy_and_is_not_kept() {
    let (_folder, path) = music("unreadable");
    for file in ["", "library = /srv/music # ours\n"] {
        let mut machine = FakeBox::in_use(file);
        machine.can_read_music = false;
        unattended(&mut machine, library(&path)).fails("chmod -R a+rX");
        attended(&mut machine, &["", "", &path])
            .shows("chmod -R a+rX")
            .fails("stopped");
        assert_eq!(machine.file, file);
        assert_eq!(machine.running_with.unwrap(), file);
    }
}

#[test]
fn folder_that_was_added_by_hand_is_offered_after_a_restart() {
    let (_folder, path) = music("by-hand");
    let mut machine = FakeBox::in_use("");
    machine.file = format!("library = {path}\n");
    attended(&mut machine, &["", "", ""]).succeeds();
    assert_eq!(machine.log, ["restart"]);
}

#[test]
fn chmod_is_not_suggested_for_a_folder_with_anything_but_music() {
    for private in [
        ".ssh/id",
        "a/b/diary.txt",
        "photo.jpg",
        "film.mp4",
        ".memos/a.wav",
    ] {
        let (folder, path) = music("private");
        let file = folder.0.join(private);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, "").unwrap();
        let mut machine = FakeBox::in_use("");
        machine.can_read_music = false;
        let mixed = unattended(&mut machine, library(&path)).fails("a folder of their own");
        fs::remove_file(folder.0.join("song.mp3")).unwrap();
        let bare = attended(&mut machine, &["", "", &path, "no"])
            .succeeds()
            .shows("no songs");
        assert!(
            !(mixed.errors + &bare.screen).contains("chmod"),
            "{private}"
        );
    }
}

#[test]
fn suggested_folder_is_chosen_by_its_number_after_wrong_answers() {
    let (folder, path) = music("number");
    let mut machine = FakeBox::in_use("");
    machine.music_folders = vec!["/gone".into(), folder.0.clone()];
    let typed = ["", "", "0", "3", "1", "''", "'open", "smb://nas/music", "2"];
    attended(&mut machine, &typed)
        .succeeds()
        .shows(&format!("2  {path}"))
        .shows("mount a network share");
    assert_eq!(machine.file, format!("library = {path}\n"));
}

#[test]
#[cfg(unix)]
fn folder_may_be_typed_plainly_or_quoted_as_for_a_shell() {
    let (folder, path) = music("quoted");
    fs::create_dir(folder.0.join("Rock 'n' Roll")).unwrap();
    for typed in [
        format!("{path}/Rock 'n' Roll"),
        format!(r#""{path}/Rock 'n' Roll""#),
        format!(r"'{path}/Rock '\''n'\'' Roll' "),
        format!(r"{path}/Rock\ \'n\'\ Roll/"),
    ] {
        let mut machine = FakeBox::in_use("");
        attended(&mut machine, &["", "", &typed]).succeeds();
        assert_eq!(machine.file, format!("library = {path}/Rock 'n' Roll\n"));
    }
}

#[test]
fn desktop_gets_the_user_service_which_tries_no_bare_card_and_is_kept() {
    let mut machine = on_a_desktop(FakeBox::fresh());
    attended(&mut machine, &["y", "", "", "", "n", "y", "y", ""])
        .succeeds()
        .shows("only while you are logged in");
    attended(&mut machine, &["", "", ""]).succeeds();
    unattended(&mut machine, Answers::default()).succeeds();
    assert_eq!(
        machine.log,
        ["key", "move", "chime default", "chime default"]
    );
}

#[test]
fn unattended_desktop_gets_the_system_service_and_enter_keeps_it() {
    let mut machine = on_a_desktop(FakeBox::fresh());
    unattended(&mut machine, first_box(None)).succeeds();
    attended(&mut machine, &["", "", "", ""])
        .succeeds()
        .shows("user service instead? [y/N]");
    assert_eq!(machine.log, ["key", "start"]);
}

#[test]
fn user_with_another_passphrase_is_told_so_and_gets_no_user_service() {
    let mut machine = on_a_desktop(FakeBox::in_use(""));
    machine.user_key = UserKey::Unusable("it differs".into());
    unattended(&mut machine, Answers::default())
        .succeeds()
        .shows("need sudo, because it differs");
    attended(&mut machine, &["y"]).fails("it differs");
    assert_eq!(machine.log, [""; 0]);
}

#[test]
fn offline_rooms_are_offered_and_an_equal_host_name_replaces_one_only_if_the_user_agrees() {
    for (typed, expected) in [
        (&["Terrace"][..], Some("Terrace")),
        (&["", "y"], Some("raspberrypi")),
        (&["", ""], None),
    ] {
        let mut machine = FakeBox {
            offline_rooms: vec!["raspberrypi".into(), "Terrace".into()],
            ..FakeBox::fresh()
        };
        machine.start().unwrap();
        let mut user = FakeUser::typing(typed);
        super::name::choose(&Answers::default(), &mut machine, &mut user).unwrap();
        assert!(user.screen.contains("offline: raspberrypi, Terrace"));
        assert_eq!(
            user.screen.contains("has taken the place"),
            expected.is_some()
        );
        assert_eq!(machine.name.as_deref(), expected);
    }
}
