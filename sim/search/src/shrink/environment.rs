//! Keeps the disks and links of a candidate at least as good as those of the scenario that it comes from. On a disk that is as
//! slow as the election timeout, correct code fails too: the failure would have another cause.
//!
//! No step adds or changes a clock, so clocks need no check.

use crate::base::time::Span;
use crate::scenarios::model::{Distribution, Network, Rule, Scenario, Verdict};
use crate::scenarios::scalar::Ppm;
use crate::scenarios::scalar::Target;

/// The constant duration `wanted`. If that would be slower than `before`, it is the median of `before`, rounded down to one digit.
pub(super) fn constant_at_most(wanted: Span, before: &Distribution) -> Span {
    let median = median(before);
    let unit = 10_u64.pow(median.0.checked_ilog10().unwrap_or(0));
    wanted.min(Span(median.0 / unit * unit))
}

/// Replaces a duration by [`constant_at_most`].
pub(super) fn make_constant(duration: &mut Distribution, wanted: Span) {
    *duration = Distribution::Constant(constant_at_most(wanted, duration));
}

/// How long a sync of this node takes.
pub(super) fn sync_of(scenario: &Scenario, node: u64) -> &Distribution {
    scenario.disk.nodes.iter().find(|disk| disk.node == node).map_or(&scenario.disk.sync, |disk| &disk.sync)
}

/// Whether a disk or a link of `candidate` is slower or less reliable than in `before`.
pub(super) fn is_worse(candidate: &Scenario, before: &Scenario) -> bool {
    // The step that removes a node renumbers the others, and changes nothing else.
    if candidate.cluster.servers() < before.cluster.servers() {
        return false;
    }
    let nodes = || 1..=candidate.cluster.servers();
    let (new, old) = (&candidate.network, &before.network);
    let is_link_worse = |from, to| {
        let (new, old) = (link(new, from, to), link(old, from, to));
        from != to && (is_slower(new.0, old.0) || old.1 < new.1 || old.2 < new.2)
    };
    nodes().any(|node| is_slower(sync_of(candidate, node), sync_of(before, node)))
        || nodes().any(|from| nodes().any(|to| is_link_worse(from, to)))
        || is_slower(&new.client_latency, &old.client_latency)
        || harms_more_messages(&candidate.rules, &before.rules)
}

/// Latency, loss and duplication of a link.
fn link(network: &Network, from: u64, to: u64) -> (&Distribution, Ppm, Ppm) {
    let link = network.links.iter().find(|link| (link.from, link.to) == (from, to));
    (
        link.and_then(|link| link.latency.as_ref()).unwrap_or(&network.latency),
        link.and_then(|link| link.loss).unwrap_or(network.loss),
        link.and_then(|link| link.duplicate).unwrap_or(network.duplicate),
    )
}

/// Whether a rule for many messages is new or wider, or has lost an exception. Rules for single messages repeat what a run did.
fn harms_more_messages(new: &[Rule], old: &[Rule]) -> bool {
    let delivers = |rule: &&Rule| rule.verdict == Verdict::Deliver;
    let is_lasting_harm = |(_, rule): &(usize, &Rule)| rule.nth.is_none() && !delivers(rule);
    new.iter().enumerate().filter(is_lasting_harm).any(|(position, rule)| {
        let exceptions = |earlier: &[Rule]| {
            let meet = |one: Option<Target>, other: Option<Target>| match (one, other) {
                (Some(Target::Node(one)), Some(Target::Node(other))) => one == other,
                _ => true,
            };
            earlier
                .iter()
                .filter(delivers)
                .filter(|other| meet(other.from, rule.from) && meet(other.to, rule.to))
                .count()
        };
        let has_same_messages = |other: &Rule| {
            let moved = Rule { after: other.after, before: other.before, ..rule.clone() };
            *other == Rule { verdict: other.verdict.clone(), ..moved } && lasts_no_longer(rule, other)
        };
        let former = old.iter().position(has_same_messages);
        former.is_none_or(|former| exceptions(&new[..position]) < exceptions(&old[..former]))
    })
}

/// Whether a rule has the limits in time that `former` has, and at most as much time between them. Cuts move these limits.
fn lasts_no_longer(rule: &Rule, former: &Rule) -> bool {
    let length = |rule: &Rule| rule.before.map(|end| end.0.saturating_sub(rule.after.unwrap_or_default().0));
    let limits = |rule: &Rule| (rule.after.is_some(), rule.before.is_some());
    limits(rule) == limits(former) && length(rule) <= length(former)
}

fn is_slower(new: &Distribution, old: &Distribution) -> bool {
    let longest = match *new {
        Distribution::Constant(span)
        | Distribution::Uniform { max: span, .. }
        | Distribution::HeavyTail { tail: span, .. } => span,
        Distribution::LogNormal { .. } => Span(u64::MAX),
    };
    new != old && median(old) < longest
}

/// The median, without the rare values of a heavy tail.
pub(super) fn median(distribution: &Distribution) -> Span {
    match *distribution {
        Distribution::Constant(span) | Distribution::LogNormal { median: span, .. } => span,
        Distribution::Uniform { min, max } | Distribution::HeavyTail { min, max, .. } => {
            Span(min.0.midpoint(max.0))
        }
    }
}
