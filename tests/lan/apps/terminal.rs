//! The terminal under a shell with job control, and when its width changes.

use std::fs::File;
use std::io::Write;
use std::os::fd::AsFd;
use std::process::{Command, Stdio};

use nix::pty::OpenptyResult;
use nix::sys::termios::{LocalFlags, tcgetattr};
use testkit::pseudo_terminal::terminal;
use testkit::{Process, Studio, binary, require, wait_until};
use unicode_width::UnicodeWidthStr;

/// dash does not reset the terminal after a job, so it shows the state that lanradio left.
#[test]
fn job_reads_the_terminal_only_in_the_foreground_and_restores_it() {
    require("setsid");
    require("dash");
    let studio = Studio::new();
    let OpenptyResult { master, slave } = terminal(100);
    let mut command = studio.program("setsid");
    command
        .args(["--ctty", "dash", "-i"])
        .stdin(slave.try_clone().unwrap());
    command.stdout(slave.try_clone().unwrap()).stderr(slave);
    let shell = Process::spawn(command);
    let master = File::from(master);
    let type_keys = |keys: &str| (&master).write_all(keys.as_bytes()).unwrap();
    let reads_lines = || {
        let lines = LocalFlags::ICANON | LocalFlags::ECHO;
        match tcgetattr(master.as_fd()).unwrap().local_flags & lines {
            flags if flags == lines => Some(true),
            flags => flags.is_empty().then_some(false),
        }
    };
    let listen = format!("{} listen --output null --events events\n", binary());
    for (keys, is_shells) in [
        (&*listen, false),
        ("\x1a", true),
        ("fg\n", false),
        ("\x1a", true),
    ] {
        type_keys(keys);
        wait_until(keys, || reads_lines() == Some(is_shells));
    }
    // While the job runs in the background, the shell gets the input.
    type_keys("bg\necho $(( 6 * 7 )) > answer\n");
    wait_until("the shell answers", || studio.has("answer"));
    for (keys, is_shells) in [("", true), ("fg\n", false), ("\x03", true)] {
        type_keys(keys);
        wait_until(keys, || reads_lines() == Some(is_shells));
    }
    type_keys("exit\n");
    shell.wait();
}

#[test]
fn status_line_follows_the_width_of_the_terminal() {
    let studio = Studio::new();
    let title = "A title that is longer than what is left of a small terminal";
    studio.tone(&format!("{title}.wav"), 60_000, 440.0);
    let command = studio.command(["send", "--complexity", "0", &format!("{title}.wav")]);
    let sender = Process::spawn_on_terminal(command, 100);
    let line_with = |text: &str| {
        sender.wait_stderr(text);
        let said = sender.stderr();
        let line = said
            .split(['\r', '\u{1b}'])
            .find(|line| line.contains(text))
            .unwrap();
        line[line.find('♪').unwrap()..].to_owned()
    };
    let wide = line_with(" / 1:00");
    assert!(wide.starts_with(&format!("♪ {title}  0:0")), "{wide:?}");
    let screen = File::open(format!("/proc/{}/fd/2", sender.pid())).unwrap();
    testkit::run(
        Command::new("stty")
            .args(["cols", "40"])
            .stdin(Stdio::from(screen)),
    );
    let narrow = line_with("…  0:");
    assert!(narrow.width() < 40, "{narrow:?}");
}
