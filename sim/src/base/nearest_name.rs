//! Which name was meant by a misspelt one.

/// The name that is most similar to `given`; `None` if no name is similar.
pub(crate) fn nearest<'a>(given: &str, names: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    nearest_of(given, &mut names.into_iter())
}

fn nearest_of<'a>(given: &str, names: &mut dyn Iterator<Item = &'a str>) -> Option<&'a str> {
    // The comparison takes time proportional to the product of the lengths, and no name is that long.
    if given.chars().nth(40).is_some() {
        return None;
    }
    let plain = |name: &str| name.to_lowercase().replace(['-', ' '], "_");
    let given = plain(given);
    let names: Vec<&str> = names.collect();
    let distance = |name: &str| strsim::damerau_levenshtein(&given, &plain(name));
    let near = names.iter().map(|name| (distance(name), *name)).min_by_key(|(distance, _)| *distance);
    let limit = (given.chars().count() / 3).max(1);
    let near = near.filter(|(distance, _)| *distance <= limit).map(|(_, name)| name);
    near.or_else(|| {
        let related = |name: &str| name.contains(&given) || given.contains(name);
        let mut related =
            names.iter().filter(|name| given.len() > 3 && name.len() > 3 && related(&plain(name)));
        related.next().filter(|_| related.next().is_none()).copied()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typing_error_is_near_a_name_and_another_word_is_not() {
        let names = ["crash", "crash_mid_step", "heal"];
        assert_eq!(nearest("crahs", names), Some("crash"));
        assert_eq!(nearest("Crash-Mid-Step", names), Some("crash_mid_step"));
        assert_eq!(nearest("explode", names), None);
        assert_eq!(nearest("the leader", ["leader", "followers"]), Some("leader"));
        assert_eq!(nearest(&"crash".repeat(1000), names), None);
    }
}
