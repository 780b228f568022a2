//! Simplifies rules that count messages. While a rule means "the 15th append", none of the 14 writes before it can be
//! removed alone, although the failure needs none of them.

use super::drop_events::{drop_rules, drop_timeline_events};
use super::recording_to_scenario::{SentMessage, sent_messages};
use super::search::Search;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::network::rule::matches;
use seaworthy_engine::scenarios::model::{Rule, Scenario};

/// With more rules, trying each of them would take too many candidates.
const MAX_RULES: usize = 12;

/// Changes that make a rule easier to read.
const SIMPLER: [fn(&mut Rule); 6] = [
    |rule| rule.before = None,
    |rule| rule.after = None,
    |rule| rule.term = None,
    |rule| rule.nth = rule.nth.min(Some(1)),
    |rule| rule.nth = rule.nth.min(Some(2)),
    |rule| rule.nth = rule.nth.min(Some(3)),
];

/// Removes the events that only keep the count of a rule right. For that, each rule counts from just before its message.
pub(super) fn drop_counted_events(search: &mut Search<'_>) {
    if_cheaper(search, |search| {
        if recount(search, round_time_between) {
            drop_timeline_events(search);
            drop_rules(search);
            let from_start_of_run: Start = |_, _| None;
            recount(search, from_start_of_run);
        }
    });
}

/// Applies rules to other messages, if that makes the rules simpler.
pub(super) fn simplify_rules(search: &mut Search<'_>) {
    drop_counted_events(search);
    if MAX_RULES < search.best.rules.len() {
        return;
    }
    for number in (0..search.best.rules.len()).rev() {
        for change in SIMPLER {
            let before = search.best_candidate();
            if change_rule(search, number, change) && before.cost() < search.best_candidate().cost() {
                search.restore(before);
            }
        }
    }
}

/// Undoes `steps` unless they lower the cost.
fn if_cheaper(search: &mut Search<'_>, steps: impl FnOnce(&mut Search<'_>)) {
    let before = search.best_candidate();
    steps(search);
    if before.cost() <= search.best_candidate().cost() {
        search.restore(before);
    }
}

fn change_rule(search: &mut Search<'_>, number: usize, change: fn(&mut Rule)) -> bool {
    let changed = |scenario: &Scenario, _| {
        let mut changed = scenario.clone();
        change(changed.rules.get_mut(number)?);
        (changed != *scenario).then_some(changed)
    };
    search.take(1, &changed).is_some()
}

/// Chooses the time from which a rule counts. It gets the times of the previous matching message and of the rule's own.
type Start = fn(Time, Time) -> Option<Span>;

/// Lets all rules count from another time, while they still select the same messages. Returns whether any rule has changed.
fn recount(search: &mut Search<'_>, start: Start) -> bool {
    if search.best.rules.is_empty() {
        return false;
    }
    let Some(sent) = search.recorded().map(|(_, recording)| sent_messages(&recording)) else { return false };
    let changed = |scenario: &Scenario, _| {
        let rules =
            scenario.rules.iter().map(|rule| recounted(rule, &sent, start).unwrap_or_else(|| rule.clone()));
        let changed = Scenario { rules: rules.collect(), ..scenario.clone() };
        (changed != *scenario).then_some(changed)
    };
    search.take(1, &changed).is_some()
}

/// A rule that selects the same message as `rule`, but counts from the time that `start` chooses. `None` if it selects no
/// single one.
fn recounted(rule: &Rule, sent: &[SentMessage], start: Start) -> Option<Rule> {
    let is_counted = |rule: &Rule, position: usize| matches(rule, sent[position].at, &sent[position].facts);
    let skipped = usize::try_from(rule.nth? - 1).ok()?;
    let own = (0..sent.len()).filter(|position| is_counted(rule, *position)).nth(skipped)?;
    let mut rule = Rule { after: None, ..rule.clone() };
    let previous = (0..own).rfind(|position| is_counted(&rule, *position));
    rule.after = previous.and_then(|previous| start(sent[previous].at, sent[own].at));
    rule.nth = Some((0..=own).filter(|position| is_counted(&rule, *position)).count() as u64);
    Some(rule)
}

/// The roundest time after `previous` and not after `own`.
fn round_time_between(previous: Time, own: Time) -> Option<Span> {
    let mut rounded = (0..=9).rev().map(|digits| own.0 - own.0 % 10_u64.pow(digits));
    Some(Span(rounded.find(|time| previous.0 < *time).unwrap_or(own.0)))
}
