//! Suggestions for a name that nothing has.

/// A name is suggested for a misspelt one above this Jaro similarity. clap uses the same threshold.
const MIN_SIMILARITY: f64 = 0.7;

/// Asks whether the most similar of `names` was meant, if any is similar.
pub(crate) fn suggestion<'a>(wrong: &str, names: impl Iterator<Item = &'a str>) -> Option<String> {
    let rated = names.map(|name| (strsim::jaro(wrong, name), name));
    let (similarity, name) = rated.max_by(|a, b| a.0.total_cmp(&b.0))?;
    (similarity > MIN_SIMILARITY).then(|| format!("did you mean '{name}'?"))
}
