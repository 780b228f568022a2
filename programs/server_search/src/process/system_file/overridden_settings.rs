//! Finds the places where a system file replaces the value of a setting, so that varying it has no effect there.

use super::Mistake;
use super::document::Document;
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_wire::commands::{CommandLine, Commands};
use std::collections::BTreeMap;

/// For each overridden setting, the places in words.
pub(super) fn places(commands: &Commands) -> BTreeMap<&str, Vec<String>> {
    let all = commands.settings.keys().map(|name| (name.as_str(), places_of(name, commands)));
    all.filter(|(_, places)| !places.is_empty()).collect()
}

/// Warns about each overridden setting. It is not an error, because one role may be meant to keep a fixed value.
pub(super) fn warnings(document: &Document<'_>) -> Vec<Mistake> {
    let warning = |(name, places): (&str, Vec<String>)| {
        Mistake::at(
            document.key(&["settings", name]),
            format!(
                "the setting `{name}` is overridden by {}, so its values have no effect there",
                listed(places)
            ),
            format!("remove the override, or pass `${name}` on instead"),
        )
    };
    places(&document.keys.host).into_iter().map(warning).collect()
}

fn places_of(name: &str, commands: &Commands) -> Vec<String> {
    let assigns = |start: &Option<CommandLine>| {
        start.as_ref().and_then(CommandLine::script).is_some_and(|script| overrides(script, name))
    };
    let mut places = Vec::new();
    if assigns(&commands.start) {
        places.push("`start`".to_owned());
    }
    for role in &commands.roles {
        let service = &role.service;
        let is_replaced = match service.variables.get(name) {
            // `$$` is a dollar sign.
            Some(value) => !value.split("$$").any(|part| expands(part, name)),
            None => false,
        };
        let is_unset = !service.variables.contains_key(name)
            && service.unset_variables.iter().any(|unset| unset == name);
        for (key, applies) in
            [("variables", is_replaced), ("unset_variables", is_unset), ("start", assigns(&role.start))]
        {
            if applies {
                places.push(format!("the `{key}` of the role `{}`", role.name));
            }
        }
    }
    places
}

/// Whether a line of the script assigns to the variable before anything has read it.
fn overrides(script: &str, name: &str) -> bool {
    let assignment = format!("{name}=");
    let lines = script.lines().filter(|line| !line.trim_start().starts_with('#'));
    let words = lines.flat_map(|line| line.split([' ', '\t', ';', '&', '|', '(']));
    words
        .take_while(|word| !expands(word, name))
        .any(|word| word.starts_with(&assignment) && !word.contains(['$', '`']))
}

/// Whether the text contains `$NAME` or `${NAME`.
fn expands(text: &str, name: &str) -> bool {
    let mut rests =
        text.split('$').skip(1).filter_map(|rest| rest.trim_start_matches('{').strip_prefix(name));
    rests.any(|rest| !rest.starts_with(|next: char| next.is_ascii_alphanumeric() || next == '_'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_assignment_that_ignores_the_setting_overrides_it() {
        for script in
            ["N=1 exec server", "export N=1; exec server --size $N", "cd /app\nN=1\nexec server $NAME"]
        {
            assert!(overrides(script, "N"), "{script}");
        }
        for script in
            ["N=${N:-1} server", "N=$((N * 2))", "[ $N = 0 ] && N=1", "# N=1\nserver", "MIN=1 server"]
        {
            assert!(!overrides(script, "N"), "{script}");
        }
    }
}
