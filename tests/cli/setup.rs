//! `setup` on computers where it cannot work.
//!
//! A stand-in for `systemctl` is the only program on the `PATH`, and every run ends before it could change anything. `tests/lan/boxes` runs
//! the real thing.

use std::os::unix::process::CommandExt;
use std::process::Command;

use testkit::{Finished, Process, Studio, binary, run};

/// The user and the group `nobody`.
const NOBODY: u32 = 65_534;

/// A studio whose `systemctl` runs `script`. A child writes it, because a file cannot be run while another test's fork has it open.
fn studio_with_systemctl(script: &str) -> Studio {
    let studio = Studio::new();
    let write = r#"printf '#!/bin/sh\n%s\n' "$0" >systemctl && chmod 755 . systemctl"#;
    run(studio.program("sh").args(["-c", write, script]));
    studio
}

fn finish(studio: &Studio, mut command: Command) -> Finished {
    command.env("PATH", &studio.dir);
    Process::spawn(command).finish()
}

fn setup(studio: &Studio, line: &str) -> Finished {
    finish(studio, studio.command(line.split(' ')))
}

#[test]
fn computer_without_a_running_systemd_is_pointed_to_listen() {
    let not_booted = studio_with_systemctl("echo 'not booted with systemd' >&2; exit 1");
    let in_chroot = studio_with_systemctl("exit 0");
    for studio in [Studio::new(), not_booted, in_chroot] {
        setup(&studio, "setup")
            .exits(1)
            .says(&["systemd", "lanradio listen --resident"]);
    }
}

#[test]
fn missing_or_masked_unit_has_its_own_remedy() {
    for (state, remedy) in [
        ("not-found", "sudo apt install"),
        ("masked", "systemctl unmask"),
        ("bad-setting", "systemctl status"),
    ] {
        let studio = studio_with_systemctl(&format!("echo {state}"));
        setup(&studio, "setup").exits(1).says(&[remedy]);
    }
}

#[test]
fn user_other_than_root_is_pointed_to_sudo() {
    let studio = studio_with_systemctl("echo loaded");
    // The build's folder may be closed to other users.
    run(studio
        .program("install")
        .args(["-m", "755", binary(), "lanradio"]));
    let mut command = studio.program(studio.path("lanradio").to_str().unwrap());
    command.arg("setup");
    if nix::unistd::geteuid().is_root() {
        command.uid(NOBODY).gid(NOBODY);
    }
    finish(&studio, command)
        .exits(1)
        .says(&["needs root", "sudo lanradio setup"]);
}

#[test]
fn flag_that_the_service_would_not_get_is_refused() {
    setup(&Studio::new(), "setup --interface lo")
        .exits(1)
        .says(&["`interface = VALUE` in /etc/lanradio.conf"]);
}

#[test]
fn unclear_answer_and_words_as_arguments_are_usage_errors() {
    let studio = Studio::new();
    for line in ["setup --first-box maybe", "setup --first-box no six words"] {
        setup(&studio, line).exits(2);
    }
}
