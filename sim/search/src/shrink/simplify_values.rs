//! Simplifies a shrunk scenario: round times, short names and default values.

use super::drop_events::{drop_rules, drop_timeline_events};
use super::ignored_campaigns::replace_ignored_campaigns;
use super::recording_to_scenario::renumber;
use super::search::Search;
use super::simplify_rules::simplify_rules;
use super::simplify_scenario::{drop_nodes, reset_settings};
use super::timing::{Timing, reduce_causal_events, simplify_timing, space_evenly};
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Scenario, Verdict};

/// The units to which times are rounded, the coarsest first.
const GRAINS: [Span; 4] = [Span::millis(100), Span::millis(10), Span::millis(1), Span::micros(100)];

/// Simplifies all values as far as the failure allows.
pub(super) fn simplify(search: &mut Search<'_>, timing: Timing) {
    search.enter("rounding values");
    if !search.any_seed {
        search.take_for_any_seed(1, &|best, _| Some(best.clone()));
    }
    simplify_rules(search);
    space_evenly(search);
    simplify_timing(search, timing);
    round_instants(search);
    round_delays(search);
    drop_timeline_events(search);
    drop_rules(search);
    drop_nodes(search);
    reset_settings(search);
    simplify_timing(search, timing);
    if search.best_candidate().is_small() {
        reduce_causal_events(search);
    }
    replace_ignored_campaigns(search);
    shorten_names(search);
}

/// Rounds the time of each event to the coarsest possible unit.
fn round_instants(search: &mut Search<'_>) {
    for number in 0.. {
        if search.best.timeline.len() <= number || search.is_over() {
            break;
        }
        // Each unit gives two choices: rounding down, and rounding up.
        let rounded = |scenario: &Scenario, choice: usize| {
            let grain = GRAINS[choice / 2].0;
            let at = scenario.timeline[number].at.0;
            let round =
                if choice.is_multiple_of(2) { at / grain * grain } else { at.div_ceil(grain) * grain };
            let mut changed = scenario.clone();
            changed.timeline[number].at = Span(round);
            changed.duration = changed.duration.max(Span(round));
            let ordered = changed.timeline.is_sorted_by_key(|event| event.at);
            (ordered && round != at).then_some(changed)
        };
        search.take(2 * GRAINS.len(), &rounded);
    }
}

/// Rounds the delay of each rule down to the coarsest possible unit.
fn round_delays(search: &mut Search<'_>) {
    for number in 0.. {
        if search.best.rules.len() <= number || search.is_over() {
            break;
        }
        let rounded = |scenario: &Scenario, choice: usize| {
            let mut changed = scenario.clone();
            match &mut changed.rules[number].verdict {
                Verdict::Delay(span) | Verdict::Duplicate(span) => {
                    let grain = GRAINS[choice].0;
                    if span.0 < grain {
                        return None;
                    }
                    *span = Span(span.0 / grain * grain);
                }
                Verdict::Deliver | Verdict::Drop => {}
            }
            (changed != *scenario).then_some(changed)
        };
        search.take(GRAINS.len(), &rounded);
    }
}

/// Renumbers clients and renames keys and values in the order of their first use.
pub fn shorten_names(search: &mut Search<'_>) {
    let renamed = |scenario: &Scenario, _| {
        let mut renamed = scenario.clone();
        // The clients of the workload keep their numbers.
        let first = scenario.workload.as_ref().map_or(1, |workload| workload.clients + 1);
        let mut clients = Vec::new();
        let mut names = ShortNames::default();
        for event in &mut renamed.timeline {
            renumber(&mut event.action, |client| {
                if client < first {
                    return client;
                }
                let known = clients.iter().position(|other| *other == client);
                let position = known.unwrap_or_else(|| {
                    clients.push(client);
                    clients.len() - 1
                });
                first + position as u32
            });
            if let Action::Invoke { command, .. } = &mut event.action {
                *command = names.shorten(command);
            }
        }
        (renamed != *scenario).then_some(renamed)
    };
    search.take(1, &renamed);
}

/// The short names that the keys and the values of the commands have been given so far.
#[derive(Default)]
struct ShortNames {
    keys: SortedMap<String, String>,
    values: SortedMap<String, String>,
}

impl ShortNames {
    /// Returns the command with a short key (its second word) and short values (all further words).
    fn shorten(&mut self, command: &str) -> String {
        let mut words = Vec::new();
        for (position, word) in command.split(' ').enumerate() {
            words.push(match position {
                0 => word.to_owned(),
                1 => self.key(word),
                _ => self.value(word),
            });
        }
        words.join(" ")
    }

    fn key(&mut self, key: &str) -> String {
        let letter = char::from(b'a' + (self.keys.len() % 26) as u8);
        self.keys.get_or_insert_with(key.to_owned(), || letter.to_string()).clone()
    }

    fn value(&mut self, value: &str) -> String {
        let number = self.values.len() + 1;
        self.values.get_or_insert_with(value.to_owned(), || format!("v{number}")).clone()
    }
}
