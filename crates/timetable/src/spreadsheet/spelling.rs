//! Spellings that the four languages of a sheet vary: accents, and the words of a range.

/// The words that open a range, as in "de lunes a viernes".
const FROM: [&str; 4] = ["from ", "von ", "de ", "du "];
/// The words between the ends of a range.
pub(super) const UNTIL: [&str; 8] = [
    " to ",
    " through ",
    " thru ",
    " bis ",
    " à ",
    " au ",
    " a ",
    " hasta ",
];

/// A text in lower case and without the accents of German, French and Spanish, which people often leave out.
pub(super) fn plain(text: &str) -> String {
    let letter = |c| match c {
        'á' | 'à' | 'â' | 'ä' => 'a',
        'é' | 'è' | 'ê' => 'e',
        'í' | 'î' => 'i',
        'ó' | 'ô' | 'ö' | 'º' => 'o',
        'ú' | 'û' | 'ü' => 'u',
        'ç' => 'c',
        'ñ' => 'n',
        c => c,
    };
    let is_accent = |c: &char| ('\u{300}'..='\u{36f}').contains(c);
    text.to_lowercase()
        .chars()
        .filter(|c| !is_accent(c))
        .map(letter)
        .collect()
}

/// A range with a dash in it, without its opening word. "From Monday" alone is no range, and keeps the word.
pub(super) fn without_from(text: &str) -> &str {
    let range = FROM.iter().find_map(|word| text.strip_prefix(word));
    range.filter(|range| range.contains('-')).unwrap_or(text)
}
