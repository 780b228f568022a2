//! `seaworthy list`: the scenarios, injected bugs, properties and other names of the system under test.

use super::fault_table::{STALLS, rows};
use crate::frontend::cli::arguments::{HumanOrJson, ListArguments};
use crate::frontend::cli::description::sections::gaps;
use crate::frontend::cli::formats::text::Layout;
use crate::frontend::cli::terminal::output::{GOOD, is_quiet, note};
use crate::frontend::cli::{Error, Exit, Output, print_skipped};
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::property::rule::{
    ELECTED_ONCE, OF_APPLICATIONS, OF_FINAL_NODE_CHECK, OF_LIVELOCKS, OF_PROCESSES, OF_SUSPECTS,
    TWO_LEADERS_OF_TERM,
};
use seaworthy_engine::base::property::{Property, PropertyRule, TABLE};
use seaworthy_engine::base::text::nearest_name::nearest;
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_engine::engine::report::SCHEMA_VERSION;
use seaworthy_engine::interface::custom_property::When;
use seaworthy_history::workloads::Workload;
use seaworthy_log_parsers::printable;
use seaworthy_search::generators::{GENERATORS, Generator, SINGLE_WINDOWS};
use seaworthy_search::output::explanation::{rule_text, statement_for};
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::sweep::{Source, SourceError, built_in_names};
use std::io;

/// What is listed without arguments.
const LISTS: [&str; 3] = ["scenarios", "bugs", "properties"];

type List = fn(&SystemDescription) -> Vec<Entry>;

/// The lists that are only shown on request. A folder of scenarios with the same name takes precedence.
const FURTHER_LISTS: [(&str, List); 5] = [
    ("rules", rules),
    ("generators", generators),
    ("faults", faults),
    ("workloads", workloads),
    ("excuses", excuses),
];

/// The maximum width of the name column. A longer name only pushes its own description to the right.
const NAME_COLUMN_MAX: usize = 40;

/// One line of a list.
pub(crate) struct Entry {
    /// The `type` in JSON.
    kind: &'static str,
    pub(crate) name: String,
    pub(crate) description: String,
    /// Whether the entry applies to the system under test, rather than only to other systems.
    applies: bool,
}

impl Entry {
    fn new(kind: &'static str, name: impl Into<String>, description: impl Into<String>) -> Self {
        Self { kind, name: name.into(), description: description.into(), applies: true }
    }
}

/// The names of all lists.
pub(crate) fn titles() -> impl Iterator<Item = &'static str> {
    LISTS.into_iter().chain(FURTHER_LISTS.map(|(title, _)| title))
}

/// Prints one line per entry, so that `grep` finds a name by its description.
pub(crate) fn list(
    system: &SystemDescription,
    arguments: &ListArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let titles = if arguments.lists.is_empty() { &LISTS.map(str::to_owned)[..] } else { &arguments.lists };
    let lists = titles.iter().map(|title| entries(system, title)).collect::<Result<Vec<_>, _>>()?;
    // Scripts assume that everything in the JSON or the quiet list applies to the system, so only people see the rest.
    let is_for_reader = arguments.format == HumanOrJson::Human && !is_quiet();
    let has_titles = 1 < titles.len() && is_for_reader;
    for (title, entries) in titles.iter().zip(lists) {
        let (mut entries, inapplicable): (Vec<_>, Vec<_>) =
            entries.into_iter().partition(|entry| entry.applies);
        let shows_missing_checks = title == "properties" && is_for_reader;
        // Idle checks are shown with the missing ones below, instead of in the list itself.
        let idle = if shows_missing_checks { system.declaration.idle_checks() } else { Vec::new() };
        entries.retain(|entry| !idle.iter().any(|group| group.properties.contains(&entry.name)));
        if entries.is_empty() {
            note(format_args!("{} declares no {title}", system.name()));
        } else if has_titles {
            output.line(format_args!("{GOOD}{title}:{GOOD:#}"))?;
        }
        print(&entries, arguments.format, if has_titles { "  " } else { "" }, output)?;
        if is_for_reader && !inapplicable.is_empty() {
            output.line(format_args!("{title} that this system does not get:"))?;
            print(&inapplicable, arguments.format, "  ", output)?;
        }
        if shows_missing_checks {
            let missing = [system.declaration.missing_checks(), idle].concat();
            Layout::WHOLE.print(output, &gaps::missing_checks(&missing))?;
        }
        output.flush()?;
    }
    Ok(Exit::Ok)
}

fn print(entries: &[Entry], format: HumanOrJson, indent: &str, output: &mut Output) -> io::Result<()> {
    let width = entries.iter().map(|entry| entry.name.len()).max().unwrap_or(0).min(NAME_COLUMN_MAX);
    entries.iter().try_for_each(|Entry { kind, name, description, .. }| match format {
        HumanOrJson::Json => output.json(&serde_json::json!({
            "type": kind, "schema_version": SCHEMA_VERSION, "name": name, "description": description,
        })),
        HumanOrJson::Human if is_quiet() => output.line(printable(name, usize::MAX)),
        HumanOrJson::Human => {
            output.line(printable(&format!("{indent}{name:width$}  {description}"), usize::MAX))
        }
    })
}

fn entries(system: &SystemDescription, title: &str) -> Result<Vec<Entry>, SourceError> {
    match title {
        "scenarios" => built_in_names(system).map(|name| Source::find(name, system).map(scenario)).collect(),
        "bugs" => Ok(bugs(system)),
        "properties" => Ok(properties(system)),
        _ => scenarios_or_further_list(system, title),
    }
}

/// The scenarios that `title` names, or else the entries of one of the [`FURTHER_LISTS`].
fn scenarios_or_further_list(system: &SystemDescription, title: &str) -> Result<Vec<Entry>, SourceError> {
    let further_list = FURTHER_LISTS.iter().find(|(name, _)| *name == title);
    match Source::find_all(title, system) {
        Ok(sources) => {
            print_skipped(title);
            Ok(sources.into_iter().map(scenario).collect())
        }
        Err(SourceError::Unknown { .. } | SourceError::Folder { .. })
            if let Some((_, list)) = further_list =>
        {
            Ok(list(system))
        }
        Err(SourceError::Unknown { argument, near }) => {
            let near_list = if title.contains('/') { None } else { nearest(title, titles()) };
            Err(SourceError::Unknown { argument, near: near_list.map(str::to_owned).or(near) })
        }
        Err(error) => Err(error),
    }
}

fn scenario(source: Source) -> Entry {
    let description = match Generator::named(source.argument()) {
        Some(generator) => generator.description.to_owned(),
        None => source.scenario(0).claim.clone(),
    };
    Entry::new("scenario", source.argument(), description)
}

/// The bugs that can be injected. Their description may be empty.
pub(crate) fn bugs(system: &SystemDescription) -> Vec<Entry> {
    system.bugs.iter().map(|bug| Entry::new("bug", bug.name, bug.wrong)).collect()
}

/// The properties that are checked.
pub(super) fn properties(system: &SystemDescription) -> Vec<Entry> {
    system.checked_properties().map(|checked| property(system, checked)).collect()
}

pub(super) fn property(system: &SystemDescription, property: Property) -> Entry {
    let is_custom = property.custom_name().is_some();
    let when = if is_custom { system.when(property) } else { None };
    let description = match when {
        None => statement_for(property, system.shows_raft_state()),
        Some(When::Always) => "Holds after every step.".into(),
        Some(When::Eventually) => "Holds at some step after the last fault.".into(),
        Some(When::EventuallyAlways) => "Becomes true after the last fault, and stays true.".into(),
        Some(When::AtEnd) => "Holds at the end of a run.".into(),
    };
    Entry::new("property", property.name(), description)
}

/// The rules of the properties that are checked, unless they are switched off.
fn rules(system: &SystemDescription) -> Vec<Entry> {
    let rules = system.checked_properties().flat_map(PropertyRule::all_of);
    let is_checked =
        |rule: &&PropertyRule| applies_to(system, rule) && !system.declaration.unchecked.names(rule);
    rules.filter(is_checked).map(rule).collect()
}

/// Whether the system has what it takes to check this rule.
fn applies_to(system: &SystemDescription, rule: &PropertyRule) -> bool {
    let needs_server =
        [OF_PROCESSES, OF_FINAL_NODE_CHECK, OF_LIVELOCKS].iter().any(|rules| rules.contains(&rule))
            || (OF_SUSPECTS.contains(&rule) && rule != TWO_LEADERS_OF_TERM);
    if needs_server && system.declaration.server.is_none() {
        return false;
    }
    if OF_APPLICATIONS.contains(&rule) && !system.declaration.has_machine() {
        return false;
    }
    rule != ELECTED_ONCE || system.shows_raft_state()
}

pub(super) fn rule(rule: &PropertyRule) -> Entry {
    Entry::new("rule", rule.name, rule_text(rule, rule.declaration))
}

pub(super) fn generators(system: &SystemDescription) -> Vec<Entry> {
    let entry = |generator: &Generator| Entry {
        applies: generator.suits(system),
        ..Entry::new("generator", generator.name, generator.description)
    };
    GENERATORS.iter().chain(&SINGLE_WINDOWS).map(entry).collect()
}

fn faults(system: &SystemDescription) -> Vec<Entry> {
    let kinds = rows().map(|row| Entry {
        applies: system.supports(row.kind),
        ..Entry::new("fault", row.kind.name(), row.effect)
    });
    let stalls = STALLS.map(|(name, effect)| Entry {
        applies: system.declaration.has_machine() && system.fault_points.contains(&name),
        ..Entry::new("fault", name, effect)
    });
    kinds.chain(stalls).collect()
}

/// Lists all workloads regardless of the system, because a server or a recorded history can use any of them.
fn workloads(_: &SystemDescription) -> Vec<Entry> {
    let rows = TABLE.iter().filter(|row| Workload::ALL.iter().any(|workload| workload.name() == row.name));
    rows.map(|row| Entry::new("workload", row.name, row.statement())).collect()
}

fn excuses(_: &SystemDescription) -> Vec<Entry> {
    Excuse::ALL.iter().map(|excuse| Entry::new("excuse", serialized_name(excuse), excuse.meaning())).collect()
}
