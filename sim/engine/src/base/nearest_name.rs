//! Which name was meant by a misspelt one.

/// Words and prefixes that reverse the meaning of a name.
const NEGATIONS: [&str; 11] =
    ["un", "no", "non", "not", "dis", "never", "disable", "skip", "without", "stop", "end"];

const OPPOSITES: [[&str; 2]; 7] = [
    ["min", "max"],
    ["least", "most"],
    ["minority", "majority"],
    ["read", "write"],
    ["reads", "writes"],
    ["slow", "fast"],
    ["up", "down"],
];

/// The name that is most similar to `given`, and not its opposite; `None` if there is none.
pub fn nearest<'a>(given: &str, names: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    nearest_of(given, &mut names.into_iter(), &|_| true)
}

/// The same, but a name that only has a part in common with `given` must also be plausible.
pub fn nearest_of<'a>(
    given: &str,
    names: &mut dyn Iterator<Item = &'a str>,
    is_plausible: &dyn Fn(&str) -> bool,
) -> Option<&'a str> {
    // The comparison takes time proportional to the product of the lengths, and no name is that long.
    if given.chars().nth(40).is_some() {
        return None;
    }
    let plain = |name: &str| name.to_lowercase().replace(['-', ' '], "_");
    let names: Vec<&str> = names.filter(|name| !reverses(given, name) && !reverses(name, given)).collect();
    let given = plain(given);
    let distance = |name: &str| strsim::damerau_levenshtein(&given, &plain(name));
    let near = names.iter().map(|name| (distance(name), *name)).min_by_key(|(distance, _)| *distance);
    let limit = (given.chars().count() / 3).max(1);
    let near = near.filter(|(distance, _)| *distance <= limit).map(|(_, name)| name);
    near.or_else(|| {
        let related = |name: &str| name.contains(&given) || given.contains(name);
        let mut related =
            names.iter().filter(|name| given.len() > 3 && name.len() > 3 && related(&plain(name)));
        related.next().filter(|_| related.next().is_none()).copied().filter(|name| is_plausible(name))
    })
}

/// Whether `one` negates `other`, or has the opposite of one of its words.
fn reverses(one: &str, other: &str) -> bool {
    let (one, other) = (words(one), words(other));
    let only = |word: &str, has: &[String], lacks: &[String]| {
        has.iter().any(|it| it == word) && !lacks.iter().any(|it| it.starts_with(word))
    };
    let negates = |negation: &&str| {
        only(negation, &one, &other) || one.concat().strip_prefix(negation) == Some(&other.concat())
    };
    NEGATIONS.iter().any(negates)
        || OPPOSITES.iter().any(|[a, b]| only(a, &one, &other) && only(b, &other, &one))
}

/// The words of a name in any style, in lower case: `preVote`, `pre-vote`, `PRE_VOTE`.
pub fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    for character in name.chars() {
        spaced.extend((character.is_uppercase() && spaced.ends_with(char::is_lowercase)).then_some(' '));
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
        ] {
            assert_eq!(nearest(given, [opposite]), None, "{given}");
        }
        assert_eq!(nearest("nopanic", ["no_panic"]), Some("no_panic"));
        assert_eq!(nearest("explode", names), None);
        assert_eq!(nearest("the leader", ["leader", "followers"]), Some("leader"));
        assert_eq!(nearest(&"crash".repeat(1000), names), None);
    }
}
