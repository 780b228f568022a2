//! Reads what the compose files themselves say, before Compose fills in values from `.env`, `env_file` and the
//! environment. Comparing that with Compose's output shows which texts may be secret.

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Stands for a variable's value in a template. No argument or variable of a program can contain it.
pub(super) const HOLE: char = '\0';

pub(super) struct Source {
    /// The output of `config --no-interpolate`, in which keys may have their short forms. It is null if Compose can't produce it.
    pub(super) model: Value,
    /// The variables that the model uses, and that have a value.
    pub(super) values: BTreeMap<String, String>,
}

impl Source {
    /// The text that Compose makes of a scalar, with a [`HOLE`] for each value that it fills in.
    pub(super) fn template(&self, written: &Value) -> Option<String> {
        match written {
            Value::String(text) => Some(interpolated(text, &mut |name| self.value(name).is_some())),
            Value::Number(_) | Value::Bool(_) => Some(written.to_string()),
            _ => None,
        }
    }

    /// The template of a variable in an `environment`. `None` if its value comes from elsewhere.
    pub(super) fn variable(&self, environment: &Value, name: &str) -> Option<String> {
        let Some(pairs) = environment.as_array() else { return self.template(&environment[name]) };
        let own =
            pairs.iter().rfind(|pair| pair.as_str().and_then(|pair| pair.split('=').next()) == Some(name))?;
        Some(self.template(own)?.split_once('=')?.1.to_owned())
    }

    /// The templates of a command's arguments. Compose splits a string after it has filled in the values.
    pub(super) fn arguments(&self, command: &Value) -> Option<Vec<String>> {
        match command.as_array() {
            Some(words) => words.iter().map(|word| self.template(word)).collect(),
            None => shlex::split(&self.template(command)?),
        }
    }

    /// The values that Compose fills in anywhere in this part of the model.
    pub(super) fn values_in(&self, part: &Value) -> Vec<String> {
        variables_in(part).iter().filter_map(|name| self.value(name).cloned()).collect()
    }

    fn value(&self, name: &str) -> Option<&String> {
        self.values.get(name).filter(|value| !value.is_empty())
    }
}

pub(super) fn variables_in(part: &Value) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    interpolated(&part.to_string(), &mut |name| {
        names.insert(name.to_owned());
        false
    });
    names
}

/// Imitates Compose's interpolation, but puts a [`HOLE`] for each variable that has a value. A variable without one
/// becomes its default. If Compose does something else, the result doesn't fit Compose's text, which then counts as a
/// secret.
fn interpolated(mut text: &str, has_value: &mut dyn FnMut(&str) -> bool) -> String {
    let mut result = String::new();
    while let Some((before, rest)) = text.split_once('$') {
        result += before;
        let (expression, after) = braced(rest).unwrap_or_else(|| split_after_name(rest));
        let (name, modifier) = split_after_name(expression);
        text = after;
        if name.is_empty() {
            result.push('$');
            text = rest.strip_prefix('$').unwrap_or(rest);
        } else if has_value(name) {
            result.push(HOLE);
        } else {
            let operand = interpolated(modifier.trim_start_matches(':'), has_value);
            result += operand.strip_prefix('-').unwrap_or_default();
        }
    }
    result + text
}

/// The text inside the braces at the start, and the text after them.
fn braced(text: &str) -> Option<(&str, &str)> {
    let inner = text.strip_prefix('{')?;
    let mut depth = 1;
    let end = inner.find(|character| {
        depth += i32::from(character == '{') - i32::from(character == '}');
        depth == 0
    })?;
    Some((&inner[..end], &inner[end + 1..]))
}

/// Splits a text after the variable name with which it begins. The name is empty if there is none.
fn split_after_name(text: &str) -> (&str, &str) {
    if text.starts_with(|first: char| first.is_ascii_digit()) {
        return ("", text);
    }
    let ends_name = |character: char| !character.is_ascii_alphanumeric() && character != '_';
    text.split_at(text.find(ends_name).unwrap_or(text.len()))
}

/// What the first word of a command is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FirstWord {
    Program,
    /// The word may be an argument, which could be a secret.
    Unknown,
}

/// The templates of a command whose source is unknown. Any part of it may have been filled in, so they keep only the
/// names of the program, of options and of settings.
pub(super) fn presumed_templates(arguments: &[String], first_word: FirstWord) -> Vec<String> {
    let template = |(position, argument): (usize, &String)| {
        let name = leading_name(argument, position == 0 && first_word == FirstWord::Program);
        if name == argument { argument.clone() } else { format!("{name}{HOLE}") }
    };
    arguments.iter().enumerate().map(template).collect()
}

/// The beginning of an argument that names something, together with the sign that separates it from the rest.
fn leading_name(argument: &str, is_program: bool) -> &str {
    let is_long_option = argument.starts_with("--");
    // A value may follow a short option directly, as in `-psecret`.
    if argument.starts_with('-') && !is_long_option {
        return &argument[..argument.ceil_char_boundary(argument.len().min("-p".len()))];
    }
    let rest = argument.trim_start_matches(|it: char| it.is_alphabetic() || "-_./".contains(it));
    let name_length = argument.len() - rest.len();
    match rest.as_bytes() {
        [] if is_program || is_long_option => argument,
        [b' ', ..] if is_program => &argument[..=name_length],
        // A value in Base64 may end with equals signs.
        [b'=', next, ..] if *next != b'=' => &argument[..=name_length],
        _ => "",
    }
}

/// The parts of `text` that stand in the holes of `template`, or `None` if the rest of the text doesn't match.
pub(super) fn filled_holes<'a>(template: &str, text: &'a str) -> Option<Vec<&'a str>> {
    let mut literals = template.split(HOLE);
    let rest = text.strip_prefix(literals.next()?)?;
    let Some(last) = literals.next_back() else { return rest.is_empty().then(Vec::new) };
    let mut rest = rest.strip_suffix(last)?;
    let mut values = Vec::new();
    for literal in literals {
        let (value, after) = rest.split_once(literal)?;
        rest = after;
        values.push(value);
    }
    values.push(rest);
    Some(values)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn without_a_source_only_the_names_in_a_command_stay() {
        for (arguments, expected) in [
            (&["redis-server", "--requirepass", "word", "", "-x"][..], "redis-server|--requirepass|#||-x"),
            (
                &["/bin/ask", "-pword", "--key=word", "port=5", "word==", "-é1"],
                "/bin/ask|-p#|--key=#|port=#|#|-é#",
            ),
            (&["curl -u me:word db", "echo word"], "curl #|#"),
            (&["db://me:word@db"], "#"),
        ] {
            let arguments = Vec::from_iter(arguments.iter().map(|argument| argument.to_string()));
            assert_eq!(
                presumed_templates(&arguments, FirstWord::Program).join("|").replace(HOLE, "#"),
                expected
            );
        }
        assert_eq!(presumed_templates(&["word".into()], FirstWord::Unknown), [HOLE.to_string()]);
    }

    #[test]
    fn only_a_variable_with_a_value_leaves_a_hole() {
        for (text, expected) in [
            ("db://$SET@${SET}/$$SET $1 $", "db://#@#/$SET $1 $"),
            ("${SET:-a} ${UNSET:-a} ${UNSET-{b}}c", "# a {b}c"),
            ("${UNSET:-${SET:?no}} ${UNSET:+a}$UNSET.", "# ."),
        ] {
            assert_eq!(interpolated(text, &mut |name| name == "SET").replace(HOLE, "#"), expected);
        }
    }
}
