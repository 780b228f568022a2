//! `seaworthy explain`: what an error code, a property, a rule or an injected bug means.

use super::list;
use crate::base::nearest_name::nearest;
use crate::base::program::program;
use crate::frontend::cli::{Error, Exit, Output};
use crate::scenarios::SystemDescription;

/// One section per code, which begins with `# E0106: title`. A test runs the examples.
const ERROR_CODES: &str = concat!("\n", include_str!("error_codes.txt"));

/// Prints the explanation of `name`, or without it the titles of all error codes.
pub(crate) fn explain(
    system: &SystemDescription,
    name: Option<&str>,
    output: &mut Output,
) -> Result<Exit, Error> {
    match name {
        None => sections()
            .filter_map(|section| section.lines().next())
            .try_for_each(|title| output.line(title))?,
        Some(name) => output.line(find(system, name)?.trim_end())?,
    }
    output.flush()?;
    Ok(Exit::Ok)
}

/// All names that can be explained, each with its text.
pub(crate) fn explanations(system: &SystemDescription) -> Vec<(String, String)> {
    let codes = sections().filter_map(|section| section.split_once(": "));
    let entries = list::properties(system).into_iter().chain(list::bugs(system));
    let entries = entries.chain(list::rules(system).into_iter().filter(|rule| rule.name.contains('.')));
    let described = entries.filter(|entry| !entry.description.is_empty());
    codes
        .map(|(code, text)| (code.into(), text.into()))
        .chain(described.map(|entry| (entry.name, entry.description)))
        .collect()
}

fn sections() -> impl Iterator<Item = &'static str> {
    ERROR_CODES.split("\n# ").skip(1)
}

/// As in rustc, `e0106` and `106` stand for `E0106`.
fn find(system: &SystemDescription, given: &str) -> Result<String, Error> {
    let code = given.trim_start_matches(['E', 'e']).parse().ok().map(|number: u32| format!("E{number:04}"));
    let wanted = code.as_deref().unwrap_or(given);
    let all = explanations(system);
    if let Some((name, text)) = all.iter().find(|(name, _)| name.eq_ignore_ascii_case(wanted)) {
        return Ok(format!("{name}: {text}"));
    }
    let right = match nearest(wanted, all.iter().map(|(name, _)| name.as_str())) {
        Some(near) if code.is_none() => format!("did you mean {near:?}?"),
        _ => format!("`{} explain` lists the error codes", program()),
    };
    Err(Error::Input(format!("there is no explanation of {given:?}; {right}")))
}
