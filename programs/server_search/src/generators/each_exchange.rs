//! Writes the runs of `sweep --exchanges`. Each run interrupts one exchange in one way, and has no other fault.

use super::parts::ScenarioBuilder;
use super::parts::outages::number_of;
use super::short_runs::{short_run, start_of_short_runs};
use super::starts::after_start;
use super::survey::suites::openings;
use super::windows::exchanges::{interruptions, one_exchange};
use crate::scenarios::suite::SuiteScenarios;
use seaworthy_log_parsers::printable;
use seaworthy_search::generators::language::script::Script;
use seaworthy_search::scenarios::SystemDescription;

/// The longest request that a line of the listing shows in full.
const REQUEST_MAX: usize = 100;

/// Writes one run. Consecutive seeds cycle through the interruptions.
pub(crate) fn write(script: &mut Script<'_>) {
    let starts = starts(script.system);
    let mut all = Vec::new();
    for start in &starts {
        all.extend(interruptions(start).into_iter().map(|interruption| (start, Some(interruption))));
    }
    // Without any exchange to interrupt, the run has no fault.
    let chosen = all.get(script.seed as usize % all.len().max(1)).cloned();
    let (start, interruption) = chosen.unwrap_or((&starts[0], None));
    ScenarioBuilder::continuing(script, |builder| {
        let is_shared = true;
        after_start(builder, start, is_shared, |builder| {
            short_run(builder, |builder| one_exchange(builder, interruption))
        });
    });
}

/// Returns how many runs it takes to try all interruptions, and a line that describes each exchange.
pub fn listing(system: &SystemDescription) -> (u64, Vec<String>) {
    let mut runs = 0;
    let mut lines = Vec::new();
    for start in starts(system) {
        let all = interruptions(&start);
        runs += all.len() as u64;
        let Some(ready) = &start.survey.start.suite else { continue };
        let names = system.declaration.names_of_services(start.scenario.cluster.nodes);
        for point in ready.exchanges.iter().filter(|point| all.iter().any(|(it, _)| it == *point)) {
            let [caller, callee] = [&point.callers, &point.callees].map(|nodes| {
                let named = nodes.iter().filter_map(|node| names.get(number_of(*node)? as usize - 1));
                Vec::from_iter(named.map(String::as_str)).join(", ")
            });
            let words = format!("{} {}", point.request, point.text);
            let request = if words == " " { "a request without text" } else { words.trim() };
            let request = printable(request, REQUEST_MAX);
            let (driver, _) = &ready.drivers[point.driver];
            lines.push(format!("{}: {caller} → {callee}: {request}", driver.name));
        }
        if 0 < ready.unlisted_exchanges {
            let count = ready.unlisted_exchanges;
            lines.push(format!(
                "({count} more are left out, because a driver makes too many or repeats them too often)"
            ));
        }
    }
    (runs, lines)
}

/// Returns one start for each way in which the tests can begin.
fn starts(system: &SystemDescription) -> Vec<ScenarioBuilder<'_>> {
    let count = system.suite().map_or(0, |suite| openings(&suite).len()).max(1);
    (0..count as u64).map(|seed| start_of_short_runs(system, seed)).collect()
}
