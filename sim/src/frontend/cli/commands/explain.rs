//! `seaworthy explain`: what an error code, a property, a rule, an excuse, an injected bug, a fault or a generator means.
//! It also prints the guides.

use super::fault_table::{self, FaultRow, STALLS};
use super::guides::{GUIDES, Guide};
use super::{list, topics};
use crate::frontend::cli::{Error, Exit, Output};
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::property::{PropertyRule, TABLE};
use seaworthy_engine::base::text::nearest_name::nearest;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_shared_types::SUITE;

/// One section per code, which begins with `# E0106: title`. A test runs the examples.
const ERROR_CODES: &str = concat!("\n", include_str!("error_codes.txt"));

/// The names that print the list of all excuses. The last two are the terms that JSON and the reports use.
const NAMES_OF_EXCUSES: [&str; 3] = ["excuses", "not_judged", "never_judged"];

/// The name under which all guides are listed.
const GUIDE_LIST: &str = "guides";

struct Explanation {
    name: String,
    text: String,
}

impl Explanation {
    fn new(name: impl Into<String>, text: impl Into<String>) -> Self {
        Self { name: name.into(), text: text.into() }
    }
}

/// Prints the explanation or the guide called `name`. Without a name, it prints the titles of all error codes.
pub(crate) fn explain(
    system: &SystemDescription,
    name: Option<&str>,
    output: &mut Output,
) -> Result<Exit, Error> {
    match name {
        None => {
            for title in error_code_sections().filter_map(|section| section.lines().next()) {
                output.line(title)?;
            }
        }
        Some(name) => output.line(find(system, name)?.trim_end())?,
    }
    output.flush()?;
    Ok(Exit::Ok)
}

/// Every name that can be explained, with its text. This includes names that only apply to other systems, because the
/// user may be reading one of their reports.
fn explanations(system: &SystemDescription) -> Vec<Explanation> {
    let codes = error_code_sections().filter_map(|section| section.split_once(": "));
    let entries = list::properties(system).into_iter().chain(list::bugs(system));
    let unchecked = TABLE.iter().map(|row| row.property).filter(|property| !system.checks(*property));
    let entries = entries
        .chain(unchecked.map(|property| list::property(system, property)))
        .chain(PropertyRule::all().filter(|rule| !rule.is_whole_property()).map(list::rule));
    let described = entries.filter(|entry| !entry.description.is_empty());
    codes
        .map(|(code, text)| Explanation::new(code, text))
        .chain(described.map(|entry| Explanation::new(entry.name, entry.description)))
        .chain(
            Excuse::ALL.iter().map(|excuse| Explanation::new(serialized_name(excuse), excuse_text(*excuse))),
        )
        .chain(NAMES_OF_EXCUSES.map(|name| Explanation::new(name, all_excuses())))
        .chain(fault_table::rows().map(|row| Explanation::new(row.kind.name(), fault_text(&row))))
        .chain(STALLS.map(|(name, effect)| Explanation::new(name, effect)))
        .chain(
            list::generators(system).into_iter().map(|entry| Explanation::new(entry.name, entry.description)),
        )
        .chain([Explanation::new(SUITE, suite_text())])
        .collect()
}

/// Every name that `explain` accepts, in its usual spelling.
pub(crate) fn names(system: &SystemDescription) -> Vec<String> {
    let all = explanations(system);
    let guides = GUIDES.iter().map(|guide| guide_argument(&all, guide));
    all.iter().map(|known| known.name.clone()).chain(guides).chain([GUIDE_LIST.to_owned()]).collect()
}

/// Whether `explain` takes this name.
pub(crate) fn knows(system: &SystemDescription, name: &str) -> bool {
    find(system, name).is_ok()
}

fn fault_text(row: &FaultRow) -> String {
    let FaultRow { effect, state_machines, servers, in_default_sweep, .. } = row;
    format!(
        "{effect}\n  state machines: {state_machines}\n  servers:        {servers}\n  default sweep:  {in_default_sweep}"
    )
}

fn excuse_text(excuse: Excuse) -> String {
    format!("The excuse \"{}\". {} {}", excuse.words(), excuse.meaning(), excuse.advice())
}

fn all_excuses() -> String {
    let rows =
        Excuse::ALL.iter().map(|excuse| format!("  {:18} {}\n", serialized_name(excuse), excuse.words()));
    format!(
        "A property holds only if a run has tested it. Otherwise the run has\none of these excuses. `{} explain EXCUSE` says what to \
         change.\n{}",
        program(),
        String::from_iter(rows)
    )
}

fn suite_text() -> String {
    format!(
        "Your test suite passes again once the faults have ended. Seaworthy retries a suite that fails, and reports a \
         violation if it is still failing when the time to recover is up. Failures during the faults are only counted. For \
         the guide, run `{} explain suites`.",
        program()
    )
}

/// The argument that prints this guide. It ends in `.md` if the plain name already explains something else.
fn guide_argument(all: &[Explanation], guide: &Guide) -> String {
    let suffix = if explanation(all, guide.name()).is_some() { ".md" } else { "" };
    format!("{}{suffix}", guide.name())
}

fn all_guides(all: &[Explanation]) -> String {
    let mut text = format!(
        "To read a guide, run `{} explain NAME`.\nTo follow a link in a guide, pass its target as the name.\n",
        program()
    );
    for part in GUIDES.chunk_by(|one, next| one.part == next.part) {
        text += &format!("\n{}\n", part[0].part);
        text.extend(
            part.iter().map(|guide| format!("  {:23} {}\n", guide_argument(all, guide), guide.title)),
        );
    }
    text
}

fn error_code_sections() -> impl Iterator<Item = &'static str> {
    ERROR_CODES.split("\n# ").skip(1)
}

/// As in rustc, `e0106` and `106` stand for `E0106`.
fn error_code(given: &str) -> Option<String> {
    given.trim_start_matches(['E', 'e']).parse().ok().map(|number: u32| format!("E{number:04}"))
}

/// Looks a name up in [`explanations`]. It also accepts the wording that reports use for an excuse or for `crash`.
fn explanation<'a>(all: &'a [Explanation], given: &str) -> Option<&'a Explanation> {
    let excuse = Excuse::ALL.iter().find(|excuse| excuse.words().replace('`', "") == given.replace('`', ""));
    let other_name = excuse.map_or_else(|| given.replace([' ', '-'], "_"), serialized_name);
    let other_name = if other_name == "power_loss" { FaultKind::Crash.name() } else { &other_name };
    let named = |wanted: &str| all.iter().find(|known| known.name.eq_ignore_ascii_case(wanted));
    named(error_code(given).as_deref().unwrap_or(given)).or_else(|| named(other_name))
}

/// Returns the text to print. Any other name takes precedence over a guide, including the user's properties and bugs.
fn find(system: &SystemDescription, given: &str) -> Result<String, Error> {
    let all = explanations(system);
    let program = program();
    match (explanation(&all, given), Guide::find(given)) {
        (Some(Explanation { name, text }), None) => Ok(format!("{name}: {text}")),
        (Some(Explanation { name, text }), Some(guide)) => Ok(format!(
            "{name}: {text}\n\nFor the guide with the same name, run `{program} explain {}`.",
            guide_argument(&all, guide)
        )),
        (None, Some(guide)) => Ok(guide.text.to_owned()),
        (None, None) if given == GUIDE_LIST => Ok(all_guides(&all)),
        (None, None) if let Some(text) = topics::find(given) => Ok(text),
        (None, None) => {
            let names = names(system);
            let help = match nearest(given, names.iter().map(String::as_str)) {
                Some(near) if error_code(given).is_none() => format!("did you mean {near:?}?"),
                _ => format!(
                    "`{program} explain` lists the error codes, `explain {GUIDE_LIST}` lists the guides, and `list` shows \
                     other names"
                ),
            };
            Err(Error::Input(format!("there is no explanation of {given:?}; {help}")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_test_support::test_size::plain_or_gate;

    #[test]
    fn no_name_hides_another() {
        let mut seen = std::collections::BTreeSet::new();
        for name in names(&SystemDescription::default()) {
            assert!(seen.insert(name.to_lowercase()), "{name} has two explanations");
        }
    }

    #[test]
    fn each_excuse_is_explained_by_its_name_and_by_its_words() {
        let system = SystemDescription::default();
        // The error names each variant, whatever `Excuse::ALL` has.
        let error = serde_json::from_str::<Excuse>("\"\"").unwrap_err().to_string();
        let names =
            Vec::from_iter(error.split_once("expected one of").unwrap().1.split('`').skip(1).step_by(2));
        assert_eq!(names.len(), Excuse::ALL.len());
        let list = find(&system, "not judged").unwrap();
        for name in names.into_iter().step_by(plain_or_gate(4, 1)) {
            let excuse: Excuse = serde_json::from_value(name.into()).unwrap();
            let text = find(&system, name).unwrap();
            assert!(text.contains(excuse.meaning()) && text.ends_with(excuse.advice()), "{text}");
            assert_eq!(find(&system, excuse.words()).unwrap(), text);
            assert!(list.contains(&format!("\n  {name} ")), "{list}");
        }
    }
}
