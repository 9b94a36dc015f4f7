//! Matching of one word of a query against search keys, exactly or with one mistake.

use crate::texts::Texts;

/// How well a word matches a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fit {
    Absent,
    Inside,
    Start,
    Whole,
}

#[derive(Clone, Copy)]
pub(super) enum Pattern<'a> {
    /// The word as it was typed, which also matches part of a longer one.
    Exact(&'a str),
    /// A whole word with one wrong, missing, extra or swapped letter; or two words that were typed without their space.
    Near(&'a str),
}

impl Pattern<'_> {
    /// `None` for a word that another letter would turn into anything, and for a number, since 1984 is no misspelt 1985.
    pub(super) fn near(word: &str) -> Option<Pattern<'_>> {
        let is_word = word.chars().count() > 1 && word.chars().all(char::is_alphabetic);
        is_word.then_some(Pattern::Near(word))
    }

    /// How well it matches each of these keys.
    pub(super) fn fits(self, keys: &Texts) -> Vec<Fit> {
        let mut fits = vec![Fit::Absent; keys.len() as usize];
        let is_edge = |neighbour: Option<u8>| matches!(neighbour, None | Some(b' '));
        match self {
            Pattern::Exact(word) => keys.find_all(word, |index, neighbours| {
                let fit = match neighbours.map(is_edge) {
                    [true, true] => Fit::Whole,
                    [true, false] => Fit::Start,
                    [false, _] => Fit::Inside,
                };
                fits[index as usize] = fits[index as usize].max(fit);
            }),
            Pattern::Near(word) => {
                for (side, half) in halves(word).into_iter().enumerate() {
                    keys.find_all(half, |index, neighbours| {
                        let fit = &mut fits[index as usize];
                        let is_candidate = *fit == Fit::Absent && is_edge(neighbours[side]);
                        if is_candidate && is_near(word, keys.get(index)) {
                            *fit = Fit::Whole;
                        }
                    });
                }
            }
        }
        fits
    }
}

/// The beginning and the end of a word, one of which survives any one mistake. The middle letter is in neither, since it may be swapped with
/// either neighbour. A word of two letters has none to spare.
fn halves(word: &str) -> [&str; 2] {
    let letters = word.chars().count();
    let offset = |letter| word.char_indices().nth(letter).map_or(0, |(at, _)| at);
    let end = offset(letters / 2 + usize::from(letters > 2));
    [&word[..offset(letters / 2)], &word[end..]]
}

fn is_near(word: &str, key: &str) -> bool {
    let mut before = "";
    key.split(' ').any(|own| {
        let first = std::mem::replace(&mut before, own);
        let is_joined =
            first.len() + own.len() == word.len() && word.strip_prefix(first) == Some(own);
        is_joined || differs_by_one(word, own)
    })
}

/// True if the Damerau-Levenshtein distance is at most 1.
fn differs_by_one(one: &str, other: &str) -> bool {
    let (mut one, mut other) = (one.chars(), other.chars());
    loop {
        let (one_before, other_before) = (one.as_str(), other.as_str());
        let (a, b) = (one.next(), other.next());
        if a != b || a.is_none() {
            let (one_after, other_after) = (one.as_str(), other.as_str());
            return one_after == other_after
                || one_after == other_before
                || one_before == other_after
                || (one.next() == b && other.next() == a && one.as_str() == other.as_str());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn matching(pattern: Pattern<'_>) -> Vec<usize> {
        let keys = ["", "ho", "tel", "the hotel bar", "", "кино"];
        let fits = pattern.fits(&keys.map(String::from).into_iter().collect());
        (0..keys.len())
            .filter(|at| fits[*at] != Fit::Absent)
            .collect()
    }

    #[test]
    fn exact_word_does_not_span_two_keys() {
        assert_eq!(matching(Pattern::Exact("hotel")), [3]);
        assert_eq!(matching(Pattern::Exact("ho")), [1, 3]);
    }

    #[test]
    fn near_word_has_one_mistake_anywhere() {
        let wrong = [
            "motel", "hopel", "hotal", "hote", "hoel", "hottel", "hotels",
        ];
        for word in wrong
            .into_iter()
            .chain(["ohtel", "htoel", "hoetl", "hotle", "hotelbar", "ba"])
        {
            assert_eq!(matching(Pattern::Near(word)), [3], "{word}");
        }
        assert_eq!(matching(Pattern::Near("кено")), [5]);
        for word in ["motal", "ohtle", "thehot", "thebar"] {
            assert!(matching(Pattern::Near(word)).is_empty(), "{word}");
        }
    }
}
