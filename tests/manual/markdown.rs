//! Writing of Markdown from text that knows nothing of it, and the rule for anchors.

use pulldown_cmark::{Event, Options, Parser};

/// A page that is being written.
pub(crate) struct Page(Vec<String>);

impl Page {
    /// Starts a page with its title, and a note that names its source.
    pub(crate) fn new(title: &str, source: &str) -> Page {
        let note = format!("*`make reference` generates this page from {source}.*");
        Page(vec![format!("# {title}"), note])
    }

    /// Adds a block that is Markdown already.
    pub(crate) fn markdown(&mut self, block: impl Into<String>) {
        self.0.push(block.into());
    }

    pub(crate) fn finish(self) -> String {
        self.0.join("\n\n") + "\n"
    }
}

/// Plain text as one line of Markdown. Only pairs of backticks keep their meaning.
pub(crate) fn escaped(text: &str) -> String {
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    let parts = Vec::from_iter(text.split('`'));
    let mut line = String::new();
    for (at, part) in parts.iter().enumerate() {
        let follows_opening = at % 2 == 1;
        let is_closed = at + 1 < parts.len();
        if follows_opening && is_closed {
            line += &code(part);
            continue;
        }
        if follows_opening {
            line += "\\`";
        }
        for c in part.chars() {
            // These begin a list or a heading only at the start of a line.
            let begins_block = "-+#.)".contains(c) && line.chars().all(|c| c.is_ascii_digit());
            if begins_block || "\\*_<>[]&~".contains(c) {
                line.push('\\');
            }
            line.push(c);
        }
    }
    line
}

/// Text that ends with a full stop.
pub(crate) fn sentence(text: &str) -> String {
    let text = text.trim_end();
    if text.is_empty() || text.ends_with(['.', '?', '!', ':']) {
        text.into()
    } else {
        format!("{text}.")
    }
}

/// A code span.
pub(crate) fn code(text: &str) -> String {
    format!("`{text}`")
}

/// The items with a separator between them, leaving out the empty ones.
pub(crate) fn joined(items: impl IntoIterator<Item = String>, separator: &str) -> String {
    Vec::from_iter(items.into_iter().filter(|item| !item.is_empty())).join(separator)
}

/// The anchor of a heading, in mdBook as in the web views of repositories.
pub(crate) fn anchor(heading: &str) -> String {
    let heading = heading.trim().to_lowercase();
    let kept = heading
        .chars()
        .filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.map(|c| if c == ' ' { '-' } else { c }).collect()
}

/// Parses a page as mdBook does.
pub(crate) fn parse(text: &str) -> Parser<'_> {
    Parser::new_ext(text, Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH)
}

#[test]
fn any_text_reads_the_same_in_a_paragraph_and_in_a_list() {
    let texts = [
        (
            "<NAME|ADDR> & *.mp3, *.ogg &amp;",
            "<NAME|ADDR> & *.mp3, *.ogg &amp;",
        ),
        ("- is [x](y), ~a~ or _b_", "- is [x](y), ~a~ or _b_"),
        ("1. C:\\Music\\", "1. C:\\Music\\"),
        ("# `a|<b>` and a lone ` sign", "# a|<b> and a lone ` sign"),
    ];
    for (text, expected) in texts {
        let mut page = Page(Vec::new());
        page.markdown(escaped(text));
        page.markdown(format!("- /{}", escaped(text)));
        let page = page.finish();
        let read: String = parse(&page)
            .filter_map(|event| match event {
                Event::Text(text) | Event::Code(text) => Some(text.into_string()),
                _ => None,
            })
            .collect();
        assert_eq!(read, format!("{expected}/{expected}"), "{page}");
    }
}
