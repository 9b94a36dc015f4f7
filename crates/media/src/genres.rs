//! The numbered genres of ID3v1, which ID3v2 tags use too.

/// The 80 genres of the standard, and Winamp's first additions.
const NAMES: &str = "\
    Blues|Classic rock|Country|Dance|Disco|Funk|Grunge|Hip-Hop|Jazz|Metal|New Age|Oldies|Other|Pop|Rhythm and Blues|\
    Rap|Reggae|Rock|Techno|Industrial|Alternative|Ska|Death metal|Pranks|Soundtrack|Euro-Techno|Ambient|Trip-Hop|Vocal|\
    Jazz & Funk|Fusion|Trance|Classical|Instrumental|Acid|House|Game|Sound clip|Gospel|Noise|Alternative Rock|Bass|Soul|\
    Punk|Space|Meditative|Instrumental Pop|Instrumental Rock|Ethnic|Gothic|Darkwave|Techno-Industrial|Electronic|Pop-Folk|\
    Eurodance|Dream|Southern Rock|Comedy|Cult|Gangsta|Top 40|Christian Rap|Pop/Funk|Jungle|Native US|Cabaret|New Wave|\
    Psychedelic|Rave|Show tunes|Trailer|Lo-Fi|Tribal|Acid Punk|Acid Jazz|Polka|Retro|Musical|Rock 'n Roll|Hard Rock|Folk|\
    Folk-Rock|National Folk|Swing|Fast Fusion|Bebop|Latin|Revival|Celtic|Bluegrass|Avantgarde|Gothic Rock|Progressive Rock|\
    Psychedelic Rock|Symphonic Rock|Slow rock|Big Band|Chorus|Easy Listening|Acoustic|Humour|Speech|Chanson|Opera|\
    Chamber music|Symphonia|Symphony|Booty bass|Primus|Porn groove|Satire|Slow jam|Club|Tango|Samba|Folklore|Ballad|\
    Power ballad|Rhythmic Soul|Freestyle|Duet|Punk Rock|Drum solo|A cappella|Euro-House|Dance Hall";

/// The name for `17`, `(17)` or `(17)Rock`. Any other text is a name already. An unknown number gives an empty name.
pub(super) fn name(text: &str) -> &str {
    let bracketed = text.strip_prefix('(').and_then(|rest| rest.split_once(')'));
    let (number, rest) = bracketed.unwrap_or((text, ""));
    match number.parse::<u8>() {
        Err(_) => text,
        Ok(_) if !rest.is_empty() && !rest.starts_with('(') => rest,
        Ok(number) => NAMES.split('|').nth(number.into()).unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_become_names() {
        let texts = [
            "8",
            "(17)",
            "(17)(8)",
            "(4)Eurodisco",
            "255",
            "80s",
            "(Live)",
        ];
        let names = ["Jazz", "Rock", "Rock", "Eurodisco", "", "80s", "(Live)"];
        assert_eq!(texts.map(name), names);
    }
}
