//! Writes the name and the claim of a shrunk scenario.

use crate::base::property::Property;
use crate::engine::report::{RunReport, property_name};
use crate::interface::replica::InjectedBug;
use crate::output::explanation::statement;
use crate::scenario::model::{Action, Scenario, TimelineEvent};
use crate::scenario::{SystemDescription, name_for};

/// The most characters of the violation's detail in a claim.
const MAX_DETAIL: usize = 300;

/// Claims of longer timelines do not list the events.
const MAX_TIMELINE_EVENTS: usize = 12;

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
    let name = name_for(&bug.map_or_else(|| property_name(property), |bug| bug.name.to_owned()));
    let claim = claim(&scenario, property, bug, report);
    Scenario { name, claim, holds_for: None, ..scenario }
}

fn claim(scenario: &Scenario, property: Property, bug: Option<&InjectedBug>, report: &RunReport) -> String {
    let subject = match bug {
        Some(InjectedBug { wrong, source: "", .. }) => format!("Injected bug: {wrong}."),
        Some(InjectedBug { wrong, source, .. }) => format!("Injected bug: {wrong} ({source})."),
        None => format!("Violated: {}", statement(property)),
    };
    format!("{subject} {}Result: {}.", steps(&scenario.timeline), detail(report))
}

/// The claim of the scenario as a regression test, in which `property` must hold.
pub(super) fn regression_claim(scenario: &Scenario, property: Property, report: &RunReport) -> String {
    let steps = steps(&scenario.timeline);
    format!("{} {steps}The result was once: {}.", statement(property), detail(report))
}

/// The facts that contradict each other, without a full stop.
fn detail(report: &RunReport) -> String {
    let detail = report.violation.as_ref().map_or("", |found| &found.detail);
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
    let plain =
        |c: char| if "{}\"".contains(c) { None } else { Some(if "_:".contains(c) { ' ' } else { c }) };
    json.chars().filter_map(plain).collect::<String>().trim_end().replace(',', ", ")
}
