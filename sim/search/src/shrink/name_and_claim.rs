//! Writes the name and the claim of a shrunk scenario.

use crate::output::explanation::statement_for;
use crate::scenarios::{SystemDescription, name_for};
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_engine::engine::report::{FoundViolation, RunReport};
use seaworthy_engine::interface::replica::InjectedBug;
use seaworthy_engine::scenarios::model::{Action, Scenario, TimelineEvent, Verdict};

/// The most characters of the violation's detail in a claim.
const MAX_DETAIL: usize = 300;

/// Claims of longer timelines do not list the events.
const MAX_TIMELINE_EVENTS: usize = 12;

/// The most faults in the name of a regression test.
const MAX_NAMED_FAULTS: usize = 2;

/// The scenario with a name and a claim that describe its failure.
pub(super) fn labelled(
    system: &SystemDescription,
    scenario: Scenario,
    property: Property,
    report: &RunReport,
) -> Scenario {
    let bug = match scenario.injected.as_slice() {
        [name] => system.bug(name).filter(|bug| !bug.wrong.is_empty()),
        _ => None,
    };
    let name = name_for(&bug.map_or_else(|| property.to_string(), |bug| bug.name.to_owned()));
    let claim = claim(system, &scenario, property, bug, report);
    Scenario { name, claim, holds_for: None, ..scenario }
}

fn claim(
    system: &SystemDescription,
    scenario: &Scenario,
    property: Property,
    bug: Option<&InjectedBug>,
    report: &RunReport,
) -> String {
    let subject = match bug {
        Some(InjectedBug { wrong, source: "", .. }) => format!("Injected bug: {wrong}."),
        Some(InjectedBug { wrong, source, .. }) => format!("Injected bug: {wrong} ({source})."),
        None => format!("Violated: {}", statement(system, property)),
    };
    format!("{subject} {}Result: {}.", steps(&scenario.timeline), detail(report))
}

/// The claim of the scenario as a regression test, in which `property` must hold.
pub(super) fn regression_claim(
    system: &SystemDescription,
    scenario: &Scenario,
    property: Property,
    report: &RunReport,
) -> String {
    let steps = steps(&scenario.timeline);
    format!("{} {steps}Original failure: {}.", statement(system, property), detail(report))
}

/// The name of a regression test: the property, and the first faults, as in `durability-after-isolate-and-crash`.
pub(super) fn regression_name(scenario: &Scenario, property: Property) -> String {
    let scheduled_faults = scenario.timeline.iter().map(|event| &event.action).filter(|action| {
        !matches!(
            action,
            Action::Invoke { .. }
                | Action::Campaign(_)
                | Action::Restart(_)
                | Action::Resume(_)
                | Action::Heal {}
                | Action::Unclog {}
                | Action::Release(_)
                | Action::ReleaseSyncs(_)
        )
    });
    let message_faults = scenario.rules.iter().filter_map(|rule| {
        let fault = match rule.verdict {
            Verdict::Drop => "lost",
            Verdict::Delay(_) => "late",
            Verdict::Duplicate(_) => "duplicate",
            Verdict::Deliver => return None,
        };
        Some(rule.kind.map_or_else(
            || format!("{fault} message"),
            |kind| format!("{fault} {}", separated(&kind.to_string())),
        ))
    });
    let random_faults = scenario.nemesis.iter().map(|nemesis| serialized_name(&nemesis.fault));
    let mut faults: Vec<String> = Vec::new();
    for fault in scheduled_faults.map(kind).chain(message_faults).chain(random_faults) {
        if faults.len() < MAX_NAMED_FAULTS && !faults.contains(&fault) {
            faults.push(fault);
        }
    }
    let after = if faults.is_empty() { "" } else { " after " };
    name_for(&format!("{}{after}{}", name_for(&property.to_string()), faults.join(" and ")))
}

/// The name of an action in a file.
fn kind(action: &Action) -> String {
    let json = serde_json::to_string(action).expect("an action is plain data");
    // The name is the first string in the JSON.
    json.split('"').nth(1).unwrap_or_default().to_owned()
}

/// Puts a space before each capital letter, so that the words of `StartView` become separate.
fn separated(name: &str) -> String {
    let mut separated = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() {
            separated.push(' ');
        }
        separated.push(letter);
    }
    separated
}

fn statement(system: &SystemDescription, property: Property) -> String {
    statement_for(property, system.shows_raft_state())
}

/// The first line of the violation's text, without a full stop.
fn detail(report: &RunReport) -> String {
    let detail = report.violation.as_ref().map(FoundViolation::text).unwrap_or_default();
    let detail: String = detail.lines().next().unwrap_or("").chars().take(MAX_DETAIL).collect();
    detail.trim_end_matches('.').to_owned()
}

/// The events in words: `At 100ms: campaign 1. At 200ms: isolate 1, c1 sends SET a v1. `
fn steps(timeline: &[TimelineEvent]) -> String {
    if MAX_TIMELINE_EVENTS < timeline.len() {
        return String::new();
    }
    let mut text = String::new();
    for (number, event) in timeline.iter().enumerate() {
        let previous = number.checked_sub(1).map(|previous| timeline[previous].at);
        match previous {
            Some(previous) if previous == event.at => text.push_str(", "),
            Some(_) => text.push_str(&format!(". At {}: ", event.at)),
            None => text.push_str(&format!("At {}: ", event.at)),
        }
        text.push_str(&words(&event.action));
    }
    if !timeline.is_empty() {
        text.push_str(". ");
    }
    text
}

/// The action as in the file, without punctuation.
fn words(action: &Action) -> String {
    if let Action::Invoke { client, command, .. } = action {
        return format!("c{client} sends {command}");
    }
    let json = serde_json::to_string(action).expect("an action is plain data");
    json.replace(['{', '}', '"'], "").replace(['_', ':'], " ").trim_end().replace(',', ", ")
}
