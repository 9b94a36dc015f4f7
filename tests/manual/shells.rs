//! The examples of the manual and of the help, which cmd, PowerShell and a Unix shell must all read alike.

use pulldown_cmark::{Event, Tag, TagEnd};

use crate::commands::help_pages;
use crate::markdown::parse;
use crate::pages;

/// The programs in the examples that also run on Windows.
const PROGRAMS: &[&str] = &[
    "lanradio",
    "curl",
    "curl.exe",
    "espeak-ng",
    "ffmpeg",
    "ffplay",
    "gst-launch-1.0",
    "mpc",
    "mpv",
    "vlc",
];

/// The link to the section that says how to send JSON on Windows.
const JSON_ON_WINDOWS: &str = "#on-windows)";

#[test]
fn examples_work_in_every_shell() {
    let mut found = Vec::new();
    for (page, text) in pages().into_iter().chain(help_pages()) {
        // The changelog quotes the commands of earlier releases.
        if !page.ends_with("CHANGELOG.md") {
            let faults = faults(&text).into_iter();
            found.extend(faults.map(|fault| format!("{}: {fault}", page.display())));
        }
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn signs_that_shells_read_differently_are_found() {
    for page in [
        "Run `lanradio add --find 'take five'`.",
        "Use `--map 'TITLE='`.",
        "Write `'song:Green Door'`.",
        "    $ lanradio send ~/Music",
        "    lanradio send --peer a,b",
        "    lanradio send R&B",
        "    lanradio site name \"$NAME\"",
        "    espeak-ng \"Lunch!\"",
        "    echo 'Lunch' | lanradio announce -",
        "    curl --json @body.json",
        "    curl --json '{}' http://hall",
        "    curl \"http://hall?a=b%20c%20d\"",
        "    ffmpeg -i a.mp3 \\\n      b.wav",
        "In a Unix shell:\n\n    ls\n\nAnywhere:\n\n    lanradio send 'a b'",
    ] {
        assert_eq!(faults(page).len(), 1, "{page}");
    }
    for page in [
        "    lanradio send \"Ann's R&B, 2\"    # it's loud; $5",
        "    lanradio listen --volume 50%",
        "In a Unix shell:\n\n    lanradio send ~/'a b'",
        "    #!/bin/sh\n    curl \"$1\"",
        "[Windows](api.md#on-windows)\n\n    curl --json '{\"a\": 1, \"b\": 2}' http://hall",
    ] {
        assert_eq!(faults(page), [""; 0], "{page}");
    }
}

/// The commands of a page that depend on the shell, each with the reason.
fn faults(page: &str) -> Vec<String> {
    let explains_json = page.contains(JSON_ON_WINDOWS);
    let mut faults = Vec::new();
    for line in code_for_every_shell(page) {
        let mut command = without_explanation(&line).to_owned();
        if explains_json && let (Some(start), Some(end)) = (line.find("'{"), line.rfind("}'")) {
            command = format!("{}JSON{}", &line[..start], &line[end + 2..]);
        }
        if is_command(&command)
            && let Some(sign) = shell_dependent_sign(&command)
        {
            faults.push(format!("{sign} in: {line}"));
        }
    }
    faults
}

/// The code spans and the lines of code blocks, except for scripts and for blocks that are introduced as being for a Unix shell.
fn code_for_every_shell(page: &str) -> Vec<String> {
    let mut lines = Vec::new();
    let mut paragraph = String::new();
    let mut block: Option<String> = None;
    for event in parse(page) {
        match event {
            Event::Start(Tag::Paragraph | Tag::Heading { .. }) => paragraph.clear(),
            Event::Start(Tag::CodeBlock(_)) => block = Some(String::new()),
            Event::Text(text) => block.as_mut().unwrap_or(&mut paragraph).push_str(&text),
            Event::SoftBreak => paragraph.push(' '),
            Event::Code(span) => lines.push(span.into_string()),
            Event::End(TagEnd::CodeBlock) => {
                let block = block.take().unwrap();
                if !paragraph.contains("Unix shell") && !block.starts_with("#!") {
                    lines.extend(block.lines().map(|line| line.trim().to_owned()));
                }
            }
            _ => {}
        }
    }
    lines
}

/// A line without its prompt, and without the explanation that follows two spaces or a `#`.
fn without_explanation(line: &str) -> &str {
    let line = line.strip_prefix("$ ").unwrap_or(line);
    let ends = ["  ", " # "].iter().filter_map(|mark| line.find(mark));
    &line[..ends.min().unwrap_or(line.len())]
}

/// Whether the text is a command, or arguments of one.
fn is_command(text: &str) -> bool {
    let mut programs = text.split(" | ").filter_map(|part| part.split(' ').next());
    text.starts_with("--")
        || text.starts_with('\'') && text.ends_with('\'')
        || programs.any(|program| PROGRAMS.contains(&program))
}

fn shell_dependent_sign(command: &str) -> Option<&'static str> {
    let parts = Vec::from_iter(command.split('"'));
    let bare = Vec::from_iter(parts.iter().copied().step_by(2)).join("_");
    let quoted = String::from_iter(parts.iter().copied().skip(1).step_by(2));
    let signs = [
        (bare.contains('\''), "a single quote"),
        (bare.contains([',', ';', '(']), "an unquoted , ; or ("),
        (bare.replace(" && ", "").contains('&'), "an unquoted &"),
        (
            bare.contains(" ~") || bare.contains(" @"),
            "a leading ~ or @",
        ),
        (bare.ends_with(" \\"), "a continued line"),
        (command.contains(['$', '`']), "a $ or a backtick"),
        (command.matches('%').count() > 1, "a pair of %"),
        (quoted.contains('!'), "a quoted !"),
    ];
    signs
        .into_iter()
        .find_map(|(is_there, sign)| is_there.then_some(sign))
}
