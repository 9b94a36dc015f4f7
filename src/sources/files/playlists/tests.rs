//! Tests of the playlist parsers and of mirror grouping.

use proptest::prelude::*;

use super::*;

const KINDS: [Kind; 5] = [Kind::M3u, Kind::Pls, Kind::Xspf, Kind::Asx, Kind::Wpl];

/// Each entry as `location|mirror=title`, with `http://` left out.
fn entries(bytes: impl AsRef<[u8]>) -> Vec<String> {
    let kind = Kind::sniff(bytes.as_ref()).unwrap_or(Kind::M3u);
    let line = |entry: Entry| {
        let locations = [vec![entry.location], entry.mirrors].concat().join(&b'|');
        let title = entry.title.map(|title| format!("={title}"));
        String::from_utf8_lossy(&locations).replace("http://", "") + &title.unwrap_or_default()
    };
    let entries = parse(kind, bytes.as_ref(), 100).unwrap();
    entries.into_iter().map(line).collect()
}

#[test]
fn format_is_recognised_by_content() {
    let table: [(&[u8], _); 13] = [
        (b"\xef\xbb\xbf#EXTM3U\r\n", Some(Kind::M3u)),
        (b"# our station\nhttp://a/live\n", Some(Kind::M3u)),
        (b"\xff\xfe#\0E\0X\0T\0M\x003\0U\0", Some(Kind::M3u)),
        (b"\n[Playlist]\nFile1=", Some(Kind::Pls)),
        (b"[Reference]\r\nRef1=", Some(Kind::Pls)),
        (b"<?xml ?><!-- <a> --><playlist>", Some(Kind::Xspf)),
        (b" <Asx Version = \"3.0\">", Some(Kind::Asx)),
        (b"<?wpl version=\"1.0\"?>\r\n<smil>", Some(Kind::Wpl)),
        (b"<!DOCTYPE html><html><playlist>", None),
        (b"#!AMR\n\x3c\x91\x17", None),
        (b"ID3\x04\0\0\0\0http://a/", None),
        (b"HTTP/1.0 200 OK\r\n", None),
        (b"", None),
    ];
    for (head, kind) in table {
        assert_eq!(Kind::sniff(head), kind, "{}", head.escape_ascii());
    }
}

#[test]
fn m3u_has_titles_quotes_and_padding() {
    let list = b"#EXTM3U\n#EXTINF:12 logo=\"a,b\",Gr\xFC\xDFe, Welt\n#EXTVLCOPT:x\n\"a b.mp3\"\n\
                 'c.mp3'\r#extinf:-1,\x07\n\"Heroes\".mp3\n\0\0";
    let expected = ["a b.mp3=Grüße, Welt", "c.mp3", "\"Heroes\".mp3"];
    assert_eq!(entries(list), expected);
}

#[test]
fn utf_16_without_a_mark_is_refused() {
    let error = parse(Kind::M3u, b"a\0.\0m\0p\x003\0\n\0", 9).unwrap_err();
    assert!(error.to_string().ends_with("save it as UTF-8"), "{error}");
}

#[test]
fn pls_is_ordered_by_its_numbers_unless_they_repeat() {
    let list = "[playlist]\nTitle2=Two\nFile10=c\nfile2 = b\nFile1=a\nTitle7=Orphan\nVersion=2";
    assert_eq!(entries(list), ["a", "b=Two", "c"]);
    let joined = "[playlist]\nFile1=a\nTitle1=A\nFile2=b\n[playlist]\nFile1=c\nTitle1=C";
    assert_eq!(entries(joined), ["a=A", "b", "c=C"]);
}

#[test]
fn xspf_has_titles_artists_and_alternative_locations() {
    let list = "<playlist><title>List</title><location>self</location><trackList>\
                <track><title>It&#8217;s &lt;b&gt;</title><creator>Ann</creator>\
                <location> a&amp;b </location><location><![CDATA[c&amp;]]></location></track>\
                <!-- <track><location>no</location></track> --><track><title>None</title></track>\
                <track><location>d</location></track><track><locat";
    assert_eq!(entries(list), ["a&b|c&amp;=It’s <b>", "d"]);
    let parsed = parse(Kind::Xspf, list.as_bytes(), 9).unwrap();
    assert_eq!(parsed[0].artist.as_deref(), Some("Ann"));
    let page = parse(Kind::Xspf, b"<html>Not found</html>", 9);
    assert_eq!(page, Err(PlaylistError::Malformed));
}

#[test]
fn asx_and_wpl_need_not_be_well_formed() {
    let asx = "<ASX version=3.0><Title>R&B FM</TITLE><Entry><REF HREF = 'http://a/?x=1&y=>' />\
               <ref href=mms://b/live></entry></asx>";
    assert_eq!(entries(asx), ["a/?x=1&y=>|mms://b/live=R&B FM"]);
    let nested = r#"<asx><entry><ref href="a.wma"/></entry><EntryRef href="b.asx"/></asx>"#;
    assert_eq!(entries(nested), ["a.wma", "b.asx"]);
    let wpl = r#"<smil><head><title>Shop</title></head><media tid="{1}" src="..\Ann's &amp; Bo&apos;s.mp3"/>"#;
    assert_eq!(entries(wpl), [r"..\Ann's & Bo's.mp3"]);
}

#[test]
fn xml_is_read_in_the_code_page_that_it_declares() {
    let list = b"<?xml version='1.0' encoding='ISO-8859-1'?><playlist><track><location>El ni\xF1o</location>";
    assert_eq!(entries(list), ["El niño"]);
}

#[test]
fn references_are_replaced_beside_a_bare_ampersand() {
    let asx = "<asx><entry><title>R&B &amp; Soul; &x;</title><ref href='a?b&c=&#49;&amp;d'/>";
    assert_eq!(entries(asx), ["a?b&c=1&d=R&B & Soul; &x;"]);
}

#[test]
fn damaged_markup_costs_no_entry() {
    let [a, b] = ["a", "b"].map(|name| format!(r#"<entry><ref href="{name}"/></entry>"#));
    for asx in [
        format!(r#"<asx><entry><ref href="a""/></entry>{b}</asx>"#),
        r#"<asx><entry><ref href="a""/></entry><entry><ref href="b""/></entry>"#.to_owned(),
        format!("<asx><abstract>I <3 Rock'n Roll</abstract>{a}<abstract>It's</abstract>{b}"),
        format!(r#"<?xml version="1.0"><! Copyright ><asx>{a}{b}</asx>"#),
        format!(r#"<asx><param value="12" single"/>{a}<param value="<b>x</b>"/>{b}"#),
        format!(r#"<asx><entry><ref href="a/></entry>{b}"#),
        format!(r#"<asx><entry><ref title="<Unknown>" href="a"/></entry>{b}"#),
        format!("<asx>{a}{b}</asx><script>if (a<b) c = '>';</script>"),
    ] {
        assert_eq!(entries(&asx), ["a", "b"], "{asx}");
    }
}

#[test]
fn markup_that_is_damaged_throughout_is_refused() {
    let asx = format!("<asx>{}", "<? >".repeat(1000));
    let parsed = parse(Kind::Asx, asx.as_bytes(), 9);
    assert_eq!(parsed, Err(PlaylistError::Malformed));
}

#[test]
fn addresses_of_one_name_are_one_radio() {
    let pls = "[playlist]\nFile1=http://a/one\nLength1=-1\nFile2=http://a/two\nLength2=-1";
    assert_eq!(entries(pls), ["a/one|a/two"]);
    for (first, second, shown) in [
        ("Jazz FM", "jazz fm", "Jazz FM"),
        ("(#1 - 3/500) Jazz", "(#2 - 41/500) Jazz", "Jazz"),
        ("Jazz (#1): calm", "Jazz (#2): calm", "Jazz: calm"),
        ("Jazz", "Jazz (mirror 2)", "Jazz"),
    ] {
        let list = format!(
            "#EXTINF:-1,{first}\nhttp://a/x.mp3\n#EXTINF:-1,{second}\nhttp://b/x.mp3\n#EXTINF:-1,News\nhttp://c/"
        );
        let radio = format!("a/x.mp3|b/x.mp3={shown}");
        assert_eq!(entries(list), [&radio, "c/=News"]);
    }
}

#[test]
fn different_radios_and_files_stay_apart() {
    for list in [
        "[playlist]\nFile1=http://a/1\nTitle1=Radio 1\nFile2=http://a/2\nTitle2=Radio 2",
        "[playlist]\nFile1=http://a/1\nLength1=180\nFile2=http://a/2\nLength2=200",
        "[playlist]\nFile1=http://a/1.mp3?k=1\nFile2=http://a/2.mp3?k=1",
        "[playlist]\nFile1=a\nFile2=b",
        "[playlist]\nFile1=file:///Blue/01.mp3\nFile2=file:///Red/01.mp3",
        "#EXTINF:-1,Intro\nsmb://nas/Blue/01.mp3\n#EXTINF:-1,Intro\nsmb://nas/Red/01.mp3",
        "file:///Music/Blue\nfile:///Music/Red",
        "#EXTINF:60,Intro\nhttp://a/1\n#EXTINF:70,Intro\nhttp://a/2",
    ] {
        let entries = entries(list);
        assert_eq!(entries.len(), 2, "{list}");
        assert!(!entries.concat().contains('|'), "{entries:?}");
    }
    let collection: String = (0..40).map(|id| format!("http://a/?id={id}\n")).collect();
    assert_eq!(entries(collection)[39], "a/?id=39");
}

#[test]
fn ambiguous_addresses_stay_separate_entries_and_mirror_each_other() {
    let bare = "http://a/1\nhttp://a/2\nhttp://a/3";
    assert_eq!(entries(bare), ["a/1|a/2|a/3", "a/2|a/3|a/1", "a/3|a/1|a/2"]);
    let episodes = "#EXTINF:-1,Talk\nhttp://a/1.mp3\n#EXTINF:-1,Talk\nhttp://a/2.mp3";
    let expected = ["a/1.mp3|a/2.mp3=Talk", "a/2.mp3|a/1.mp3=Talk"];
    assert_eq!(entries(episodes), expected);
    let mixed = "http://a/1\nhttp://a/2\nsong.mp3";
    assert_eq!(entries(mixed), ["a/1", "a/2", "song.mp3"]);
}

#[test]
fn limit_counts_entries_and_mirrors() {
    for (kind, head, entry) in [
        (Kind::M3u, "", "a\n"),
        (Kind::Pls, "", "File1=a\n"),
        (Kind::Xspf, "<playlist>", "<track>"),
        (Kind::Asx, "<asx><entry>", "<ref href='a'/>"),
        (Kind::Wpl, "<smil>", "<media src='a'/>"),
    ] {
        let of = |count| parse(kind, (head.to_owned() + &entry.repeat(count)).as_bytes(), 5);
        assert!(of(5).is_ok(), "{kind:?}");
        assert_eq!(of(6), Err(PlaylistError::TooLong(5)), "{kind:?}");
    }
}

#[test]
fn declared_entities_are_not_expanded() {
    let bomb = r#"<!DOCTYPE p [<!ENTITY a "xx"><!ENTITY b "&a;&a;"><!ENTITY c SYSTEM "other.txt">]>
                  <playlist><track><location>&b;&c;</location></track></playlist>"#;
    assert_eq!(entries(bomb), ["&b;&c;"]);
}

proptest! {
    #[test]
    fn any_mixture_of_fragments_is_parsed_within_the_limit(
        root in prop::sample::select(vec!["", "<playlist>", "<asx>", "<smil>"]),
        pieces in prop::collection::vec(prop::sample::select(vec![
            &b"<"[..], b">", b"/", b"=", b"\"", b"'", b"&", b"#", b";", b",", b"\n", b" ", b"\0", b"\xfc", b"(#", b")", b"<!--",
            b"<![CDATA[", b"<track>", b"<entry>", b"<location>", b"<ref href=", b"<media src=", b"#EXTINF:", b"File1=", b"http://a/",
        ]), 0..40),
    ) {
        let bytes = [root.as_bytes(), &pieces.concat()].concat();
        Kind::sniff(&bytes);
        for kind in KINDS {
            let entries = parse(kind, &bytes, 4).unwrap_or_default();
            prop_assert!(entries.len() <= 4);
            prop_assert!(entries.iter().all(|entry| !entry.location.is_empty()));
        }
    }
}
