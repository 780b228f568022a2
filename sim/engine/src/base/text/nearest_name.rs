//! Finds the name that a user probably meant by a misspelt one, for "did you mean" suggestions.

/// No valid name is longer than this, and a comparison takes time proportional to the product of the lengths.
const GIVEN_LENGTH_MAX: usize = 40;

/// A misspelt name may have one typing error for this many characters.
const CHARACTERS_PER_TYPO: usize = 3;

/// The length from which it means something that one name is part of another.
const PART_LENGTH_MIN: usize = 4;

/// The length from which the rest of a word, after a negating prefix, counts as a word itself.
const STEM_LENGTH_MIN: usize = 3;

/// Like [`CHARACTERS_PER_TYPO`], for such a stem.
const STEM_CHARACTERS_PER_TYPO: usize = 4;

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
    let names: Vec<&str> = names.filter(|name| !are_opposites(given, name)).collect();
    let given = normalized(given);
    if let Some(name) = with_fewest_typos(&given, &names) {
        return Some(name);
    }
    only_overlapping(&given, &names).filter(|name| is_plausible(name))
}

fn normalized(name: &str) -> String {
    name.to_lowercase().replace(['-', ' '], "_")
}

/// The name that is the fewest typing errors away from the normalized name `given`, unless even that is too many.
fn with_fewest_typos<'a>(given: &str, names: &[&'a str]) -> Option<&'a str> {
    let typos_for = |name: &str| strsim::damerau_levenshtein(given, &normalized(name));
    let (typos, name) = names.iter().map(|name| (typos_for(name), *name)).min_by_key(|(typos, _)| *typos)?;
    let typos_max = (given.chars().count() / CHARACTERS_PER_TYPO).max(1);
    (typos <= typos_max).then_some(name)
}

/// The name that contains the normalized name `given` or is part of it, if there is exactly one.
fn only_overlapping<'a>(given: &str, names: &[&'a str]) -> Option<&'a str> {
    if given.len() < PART_LENGTH_MIN {
        return None;
    }
    let overlaps = |name: &str| name.contains(given) || given.contains(name);
    let mut overlapping =
        names.iter().filter(|name| PART_LENGTH_MIN <= name.len() && overlaps(&normalized(name)));
    let first = *overlapping.next()?;
    overlapping.next().is_none().then_some(first)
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
    adds_negation(one, other) || negates_a_word(one, other) || has_opposite_word(one, other)
}

/// Whether `one` has a negation that `other` lacks, as in `no_retry` and `retry`.
fn adds_negation(one: &[String], other: &[String]) -> bool {
    NEGATIONS.into_iter().any(|negation| {
        let is_extra_word = one.iter().any(|word| word == negation) && !any_starts_with(other, negation);
        let is_prefix_of_whole_name = one.concat().strip_prefix(negation) == Some(&other.concat());
        is_extra_word || is_prefix_of_whole_name
    })
}

/// Whether a word that only `one` has negates a word of `other`, as in `is_unsafe` and `is_safe`.
fn negates_a_word(one: &[String], other: &[String]) -> bool {
    let mut own_words = one.iter().filter(|word| !other.contains(word));
    own_words.any(|word| other.iter().any(|other_word| is_negation_of(word, other_word)))
}

/// Whether only `one` has the first word of a pair of opposites, and only `other` the second, as in `min_size` and `max_size`.
fn has_opposite_word(one: &[String], other: &[String]) -> bool {
    OPPOSITES.iter().any(|[first, second]| {
        let only_one_has_first = any_starts_with(one, first) && !any_starts_with(other, first);
        let only_other_has_second = any_starts_with(other, second) && !any_starts_with(one, second);
        only_one_has_first && only_other_has_second
    })
}

fn any_starts_with(words: &[String], start: &str) -> bool {
    words.iter().any(|word| word.starts_with(start))
}

/// Whether `word` is `other` with a negating prefix. `other` may be misspelled, or have another ending.
fn is_negation_of(word: &str, other: &str) -> bool {
    let mut stems = NEGATING_PREFIXES.iter().filter_map(|prefix| word.strip_prefix(prefix));
    stems.any(|stem| {
        let distance = strsim::damerau_levenshtein(stem, other);
        let is_similar = STEM_LENGTH_MIN <= stem.len() && distance <= stem.len() / STEM_CHARACTERS_PER_TYPO;
        // The prefix is a negation only if removing it makes the words more alike.
        is_similar && distance < strsim::damerau_levenshtein(word, other)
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
