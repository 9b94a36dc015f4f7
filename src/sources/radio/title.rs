//! Decoding of the song titles and station names that radio servers send.
//!
//! A title passes through an automation system, an encoder and a server, and each may escape or transcode it. Some automation systems
//! send their whole database record.

use encoding_rs::WINDOWS_1252;
use html_escape::decode_html_entities;
use percent_encoding::percent_decode;

use lanradio_media::tags::{Tags, clean};
use lanradio_media::text::{code_page, decode};

/// What servers and encoders call a station whose operator has not named it.
const PLACEHOLDERS: [&str; 5] = [
    "no name",
    "unspecified name",
    "unnamed server",
    "this is my server name",
    "my station name",
];

/// Undoes HTML entities, and removes terminal control characters. `None` if no text is left.
pub(crate) fn tidy(text: &str) -> Option<String> {
    // Twice, because a server may escape what the automation system has escaped.
    let text = decode_html_entities(&decode_html_entities(text)).into_owned();
    let text: String = text.chars().map(as_in_html).collect();
    clean(&text.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// The station's name in an `icy-name` header.
pub(super) fn station(bytes: &[u8]) -> Option<String> {
    tidy(&text(bytes)).filter(|name| !PLACEHOLDERS.contains(&name.to_lowercase().as_str()))
}

/// The song in a `StreamTitle`. By custom the artist comes first. Both tags are empty if it names no song.
pub(super) fn song(bytes: &[u8]) -> Tags {
    let text = text(bytes);
    let (artist, title) = record(&text).unwrap_or_else(|| split(&text));
    let words = |part: &str| tidy(part).filter(|part| part.contains(|c| !" -".contains(c)));
    match (words(&title), words(&artist)) {
        (None, artist) => Tags {
            title: artist,
            artist: None,
        },
        (title, artist) => Tags { title, artist },
    }
}

fn text(bytes: &[u8]) -> String {
    let is_escaped = !bytes.contains(&b' ') && bytes.windows(3).any(|three| three == b"%20");
    let bytes: Vec<u8> = if is_escaped {
        percent_decode(bytes).collect()
    } else {
        bytes.to_vec()
    };
    match str::from_utf8(&bytes) {
        // Servers cut a long title, even within a character. After ASCII alone, the last byte may as well be a letter of a code page.
        Err(cut) if cut.error_len().is_none() && !bytes[..cut.valid_up_to()].is_ascii() => {
            String::from_utf8_lossy(&bytes[..cut.valid_up_to()]).into_owned()
        }
        _ => decode(&bytes, code_page([bytes.as_slice()])),
    }
}

/// HTML takes the character numbers from 128 to 159 as Windows-1252, as in `It&#146;s`. html-escape yields control characters for them.
fn as_in_html(c: char) -> char {
    match u8::try_from(c) {
        Ok(byte @ 128..=159) => decode(&[byte], WINDOWS_1252).pop().unwrap_or(c),
        _ => c,
    }
}

/// Splits `Artist - Title`.
fn split(text: &str) -> (String, String) {
    let padded = format!(" {text} ");
    let (artist, title) = padded.split_once(" - ").unwrap_or(("", text));
    (artist.to_owned(), title.to_owned())
}

/// The artist and the title in a database record, or `None` for plain text.
fn record(text: &str) -> Option<(String, String)> {
    let (before, fields) = xml_fields(text)
        .or_else(|| quoted_fields(text))
        .or_else(|| form_fields(text))?;
    let field = |names: &[&str]| {
        let is_named = |key: &str| {
            let key = key.to_ascii_lowercase();
            let key = key.trim_end_matches("name").trim_end_matches('_');
            names.iter().any(|name| key.ends_with(name))
        };
        let found = fields.iter().find(|(key, _)| is_named(key));
        found.map(|(_, value)| value.as_str())
    };
    // iHeart marks commercial breaks with `song_spot="T"` or a spot block, and its `text` is then an internal cue.
    let is_cue = |text: &str| text.starts_with("Spot Block") || field(&["song_spot"]) == Some("T");
    let text = fields.iter().find(|(key, _)| *key == "text");
    let text = text.map(|(_, value)| value.as_str());
    if is_cue(text.unwrap_or_default()) {
        return Some(Default::default());
    }
    Some(
        match (field(&["artist"]), field(&["title", "song"]).or(text)) {
            (Some(artist), title) => (artist.to_owned(), title.unwrap_or(before).to_owned()),
            (None, Some(title)) if before.is_empty() => split(title),
            (None, Some(title)) => (before.to_owned(), title.to_owned()),
            (None, None) => split(before),
        },
    )
}

/// The plain text before a record, and the record's keys and values.
type Fields<'a> = (&'a str, Vec<(&'a str, String)>);

/// `<song><artist>A</artist><title>B</title></song>`, which may be cut off.
fn xml_fields(text: &str) -> Option<Fields<'_>> {
    let elements = text
        .trim_start()
        .strip_prefix('<')
        .filter(|rest| rest.contains("</"))?;
    let fields = elements.split('<').filter_map(|element| {
        let (tag, value) = element.split_once('>')?;
        let name = tag
            .split(' ')
            .next()
            .filter(|name| !name.starts_with('/'))?;
        (!value.trim().is_empty()).then(|| (name, value.to_owned()))
    });
    Some(("", fields.collect()))
}

/// `A - text="B" id="1"`, `title="B",artist="A"` or JSON. A value may contain quotes, so it ends only where the next key begins.
fn quoted_fields(text: &str) -> Option<Fields<'_>> {
    let is_json = text.trim_start().starts_with('{');
    let separators: &[&str] = if is_json {
        &["\":\"", "\": \""]
    } else {
        &["=\""]
    };
    let separator = *separators
        .iter()
        .find(|separator| text.contains(**separator))?;
    let mut parts = text.split(separator);
    let (before, mut key) = split_key(parts.next().filter(|part| part.ends_with(is_key))?);
    let mut fields = Vec::new();
    for part in parts {
        let (value, next_key) = split_key(part);
        let value = if is_json {
            json_string(part)
        } else {
            value
                .rsplit_once('"')
                .map_or(part, |(value, _)| value)
                .to_owned()
        };
        fields.push((std::mem::replace(&mut key, next_key), value));
    }
    let before = if is_json {
        ""
    } else {
        before.trim_matches([' ', '-', ',', ';', '|'])
    };
    Some((before, fields))
}

/// The JSON string that `rest` continues, after its opening quote.
fn json_string(rest: &str) -> String {
    let quoted = format!("\"{rest}");
    let mut strings = serde_json::Deserializer::from_str(&quoted).into_iter::<String>();
    strings.next().and_then(Result::ok).unwrap_or_default()
}

/// `artist=A&title=B`, as in a web form.
fn form_fields(text: &str) -> Option<Fields<'_>> {
    let pairs = text
        .split(['&', '|', ';'])
        .map(|pair| pair.trim().split_once('='));
    let pairs: Vec<_> = pairs.collect::<Option<_>>()?;
    let has_title = pairs
        .iter()
        .any(|(key, _)| key.eq_ignore_ascii_case("title"));
    let fields = pairs
        .into_iter()
        .map(|(key, value)| (key, value.to_owned()));
    has_title.then(|| ("", fields.collect()))
}

/// Splits off the key at the end of `text`.
fn split_key(text: &str) -> (&str, &str) {
    text.split_at(text.trim_end_matches(is_key).len())
}

fn is_key(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Each row has what was sent, the artist and the title.
    #[track_caller]
    fn check<T: AsRef<[u8]>>(table: &[(T, &str, &str)]) {
        for (sent, artist, title) in table {
            let found = song(sent.as_ref());
            let found = [found.artist, found.title].map(Option::unwrap_or_default);
            assert_eq!(found, [*artist, *title], "{}", sent.as_ref().escape_ascii());
        }
    }

    #[test]
    fn escapes_are_decoded() {
        check(&[
            (
                "Anna &amp; Ben - It&#8217;s late",
                "Anna & Ben",
                "It’s late",
            ),
            ("&#1054;&#1083;&#1103; - &#x6625;", "Оля", "春"),
            (
                "Beyonc&eacute; - It&amp;#39;s&nbsp;me",
                "Beyoncé",
                "It's me",
            ),
            ("It&#146;s", "", "It’s"),
            ("Zo%C3%AB%20-%20Scales", "Zoë", "Scales"),
        ]);
    }

    #[test]
    fn code_page_is_detected() {
        check::<&[u8]>(&[
            (b"Sch\xf6ne Gr\xfc\xdfe\x07", "", "Schöne Grüße"),
            (
                b"\xca\xe8\xed\xee - \xc3\xf0\xf3\xef\xef\xe0 \xea\xf0\xee\xe2\xe8",
                "Кино",
                "Группа крови",
            ),
        ]);
    }

    #[test]
    fn title_that_is_cut_within_a_character_stays_readable() {
        check::<&[u8]>(&[
            (b"Zo\xc3\xab - Caf\xc3", "Zoë", "Caf"),
            (b"Sch\xf6ner Gru\xdf", "", "Schöner Gruß"),
        ]);
    }

    #[test]
    fn ordinary_titles_are_left_alone() {
        check(&[
            (
                "Simon & Garfunkel - R&B; 100% \"Live\"",
                "Simon & Garfunkel",
                "R&B; 100% \"Live\"",
            ),
            ("Jay-Z - A - B", "Jay-Z", "A - B"),
            ("Big Audio Dynamite - E=MC2", "Big Audio Dynamite", "E=MC2"),
            ("!!! - <3", "!!!", "<3"),
            ("SÃO PAULO - “CAFÉ”", "SÃO PAULO", "“CAFÉ”"),
            ("CAFÉ’S", "", "CAFÉ’S"),
        ]);
    }

    #[test]
    fn records_of_automation_systems_yield_the_song() {
        check(&[
            (
                r#"Band - text="Say "Hi"" song_spot="M" MediaBaseId="1" itunesTrackId="0""#,
                "Band",
                r#"Say "Hi""#,
            ),
            (
                r#"title="Sunrise",artist="Band",url="song_spot="F" amgArtistId="0"""#,
                "Band",
                "Sunrise",
            ),
            (
                r#"text="Band - Sunrise" length="00:03:00""#,
                "Band",
                "Sunrise",
            ),
            (r#"Band - Sunrise id="7" cat="A""#, "Band", "Sunrise"),
            (
                r#"{"id":7,"artist":"Zo\u00eb","title":"Sunrise"}"#,
                "Zoë",
                "Sunrise",
            ),
            (
                "<?xml version=\"1.0\"?><a><ARTIST_NAME>Band</ARTIST_NAME><TITLE_NAME>Sunrise</TITLE_NAME><b",
                "Band",
                "Sunrise",
            ),
            ("artist=Band&title=Sunrise&duration=180", "Band", "Sunrise"),
        ]);
    }

    #[test]
    fn blanks_and_cues_name_no_song() {
        check(&[
            ("", "", ""),
            (" - ", "", ""),
            ("-", "", ""),
            ("News - ", "", "News"),
            (" - News", "", "News"),
            (r#" - text="Spot Block End" amgTrackId="9876543""#, "", ""),
            (r#"FM - text="AD_4711" song_spot="T""#, "", ""),
            (r#"adContext="aHR0cA==""#, "", ""),
        ]);
    }

    #[test]
    fn default_name_of_a_server_is_no_name() {
        assert_eq!(station(b"Unspecified name"), None);
        assert_eq!(station(b"Rock &amp; K\xfcche").unwrap(), "Rock & Küche");
    }

    proptest! {
        #[test]
        fn no_title_contains_a_control_character(sent in "(title|=\"|\":\"|&#27;|&#155;|</|[{<>\"&=;\x1b -]|\\PC){0,30}") {
            let Tags { title, artist } = song(sent.as_bytes());
            prop_assert!(!title.into_iter().chain(artist).any(|text| text.contains(char::is_control)));
        }
    }
}
