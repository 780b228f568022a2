//! Finds the name that a user probably meant by a misspelt one, for "did you mean" suggestions.

/// No valid name is longer than this, and a comparison takes time proportional to the product of the lengths.
const GIVEN_LENGTH_MAX: usize = 40;

/// Words and prefixes that reverse the meaning of a name.
const NEGATIONS: [&str; 11] =
    ["un", "no", "non", "not", "dis", "never", "disable", "skip", "without", "stop", "end"];

/// Prefixes that reverse the meaning of the word that they are part of.
const NEGATING_PREFIXES: [&str; 6] = ["un", "non", "no", "dis", "mis", "in"];

/// The beginnings of words with opposite meanings.
const OPPOSITES: [[&str; 2]; 18] = [
    ["min", "max"],
    ["least", "most"],
    ["minority", "majority"],
    ["read", "write"],
    ["slow", "fast"],
    ["up", "down"],
    ["pre", "post"],
    ["before", "after"],
    ["first", "last"],
    ["old", "new"],
    ["allow", "forbid"],
    ["enable", "disable"],
    ["encode", "decode"],
    ["include", "exclude"],
    ["import", "export"],
    ["increment", "decrement"],
    ["promote", "demote"],
    ["sync", "async"],
];

/// The name that is most similar to `given`, and not its opposite; `None` if there is none.
pub fn nearest<'a>(given: &str, names: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    nearest_of(given, &mut names.into_iter(), &|_| true)
}

/// Like [`nearest`], but only for a typing error. Sharing a part with `given` is not enough.
pub fn right_spelling<'a>(given: &str, names: &[&'a str]) -> Option<&'a str> {
    nearest_of(given, &mut names.iter().copied(), &|_| false)
}

/// Like [`nearest`], but a name that only has a part in common with `given` must also be plausible.
pub fn nearest_of<'a>(
    given: &str,
    names: &mut dyn Iterator<Item = &'a str>,
    is_plausible: &dyn Fn(&str) -> bool,
) -> Option<&'a str> {
    if given.chars().nth(GIVEN_LENGTH_MAX).is_some() {
        return None;
    }
    let plain = |name: &str| name.to_lowercase().replace(['-', ' '], "_");
    let names: Vec<&str> = names.filter(|name| !are_opposites(given, name)).collect();
    let given = plain(given);
    let distance = |name: &str| strsim::damerau_levenshtein(&given, &plain(name));
    let near = names.iter().map(|name| (distance(name), *name)).min_by_key(|(distance, _)| *distance);
    let limit = (given.chars().count() / 3).max(1);
    let near = near.filter(|(distance, _)| *distance <= limit).map(|(_, name)| name);
    near.or_else(|| {
        let related = |name: &str| name.contains(&given) || given.contains(name);
        let mut related =
            names.iter().filter(|name| given.len() > 3 && name.len() > 3 && related(&plain(name)));
        let first = *related.next()?;
        let is_unique = related.next().is_none();
        (is_unique && is_plausible(first)).then_some(first)
    })
}

/// Whether two names that look alike mean opposite things, so that neither may be suggested for the other.
pub fn are_opposites(one: &str, other: &str) -> bool {
    let one = words(one);
    let other = words(other);
    // `nopanic` is `no_panic` without its underscore, although it looks like a negation of the word `panic`.
    one.concat() != other.concat() && (reverses(&one, &other) || reverses(&other, &one))
}

/// Whether the words in `one` negate those in `other`, or include the opposite of one of them.
fn reverses(one: &[String], other: &[String]) -> bool {
    let has_start = |words: &[String], start: &str| words.iter().any(|word| word.starts_with(start));
    let is_only_in = |start: &str, has, lacks| has_start(has, start) && !has_start(lacks, start);
    let negates = |negation: &&str| {
        one.iter().any(|word| word == negation) && !has_start(other, negation)
            || one.concat().strip_prefix(negation) == Some(&other.concat())
    };
    NEGATIONS.iter().any(negates)
        || one.iter().any(|word| !other.contains(word) && other.iter().any(|it| is_negation_of(word, it)))
        || OPPOSITES.iter().any(|[a, b]| is_only_in(a, one, other) && is_only_in(b, other, one))
}

/// Whether `word` is `other` with a negating prefix. `other` may be misspelled, or have another ending.
fn is_negation_of(word: &str, other: &str) -> bool {
    let mut stems = NEGATING_PREFIXES.iter().filter_map(|prefix| word.strip_prefix(prefix));
    stems.any(|stem| {
        let distance = strsim::damerau_levenshtein(stem, other);
        2 < stem.len() && distance <= stem.len() / 4 && distance < strsim::damerau_levenshtein(word, other)
    })
}

/// The words of a name in any style, in lower case: `preVote`, `pre-vote`, `PRE_VOTE`.
pub fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    for character in name.chars() {
        if character.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(if character.is_alphanumeric() { character } else { ' ' });
    }
    spaced.split_whitespace().map(str::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typing_error_is_near_a_name_and_another_word_is_not() {
        let names = ["crash", "crash_mid_step", "heal"];
        assert_eq!(nearest("crahs", names), Some("crash"));
        assert_eq!(nearest("Crash-Mid-Step", names), Some("crash_mid_step"));
        for (given, opposite) in [
            ("unpause", "pause"),
            ("noPreVote", "pre_vote"),
            ("min_batch_entries", "max_batch_entries"),
            ("commits_at_most", "commits_at_least"),
            ("does_lead", "does_not_lead"),
            ("suported_faults", "unsupported_faults"),
            ("supported", "unsupported_faults"),
            ("set_variable", "unset_variables"),
            ("minimum_nodes_down", "max_nodes_down"),
            ("pre_start", "post_start"),
            ("encode", "decode"),
        ] {
            assert_eq!(nearest(given, [opposite]), None, "{given}");
        }
        assert_eq!(nearest("nopanic", ["no_panic"]), Some("no_panic"));
        assert_eq!(nearest("unsuported_faults", ["unsupported_faults"]), Some("unsupported_faults"));
        assert_eq!(right_spelling("JAVA_HOME", &["HOME"]), None);
        assert_eq!(nearest("explode", names), None);
        assert_eq!(nearest("the leader", ["leader", "followers"]), Some("leader"));
        assert_eq!(nearest(&"crash".repeat(1000), names), None);
    }
}
