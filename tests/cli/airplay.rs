//! The checks of the packaged AirPlay service, with stand-ins for shairport-sync and systemd. `tests/installed` has the real ones.

use std::fs;
use std::os::unix::fs::symlink;

use testkit::{Studio, binary};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/packaging/airplay.sh");

/// Runs the service's script, and returns whether it starts shairport-sync. If it does not, it must name both remedies.
fn starts(studio: &Studio, settings: &str, is_open: bool) -> bool {
    fs::write(studio.path("shairport-sync.conf"), settings).unwrap();
    let mut command = studio.program(SCRIPT);
    command
        .arg(binary())
        .env("PATH", format!("{}:/usr/bin:/bin", studio.dir.display()))
        .env("CREDENTIALS_DIRECTORY", &*studio.dir)
        .env("RUNTIME_DIRECTORY", studio.path("run"))
        .envs(is_open.then_some(("AIRPLAY_OPEN", "yes")));
    let output = command.output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    if said.contains("shairport-sync has ended") {
        return true;
    }
    assert_eq!(output.status.code(), Some(78), "{said}");
    assert!(said.contains("password = ") && said.contains("AIRPLAY_OPEN=yes"));
    false
}

#[test]
fn site_with_a_passphrase_needs_an_airplay_password_or_the_choice_of_an_open_speaker() {
    let studio = &Studio::new();
    fs::create_dir(studio.path("run")).unwrap();
    for program in ["shairport-sync", "systemd-notify"] {
        symlink("/bin/true", studio.path(program)).unwrap();
    }
    // systemd passes this placeholder if the computer has no key file.
    fs::write(studio.path("lanradio.key"), "#").unwrap();
    assert!(starts(studio, "", false));

    fs::write(studio.path("lanradio.key"), "our own words").unwrap();
    assert!(starts(studio, "", true));
    for (settings, has_password) in [
        (r#"general = { name = "Bar"; password = "sesame"; };"#, true),
        (
            "general :\n{\n// don't \"quote\n\tname = \"#1 }\";\n\tpassword=\"//\" // ours\n};",
            true,
        ),
        ("", false),
        (
            "general =\n{\n//\tpassword = \"secret\"; // leave it\n};",
            false,
        ),
        (
            "general = {\n# password = \"a\";\n/*\npassword = \"b\";\n*/ };",
            false,
        ),
        (r#"general = { password = ""; name = "Bar"; };"#, false),
        (
            r#"general = { name = "Bar"; }; mqtt = { password = "a"; };"#,
            false,
        ),
    ] {
        assert_eq!(starts(studio, settings, false), has_password, "{settings}");
    }
}
