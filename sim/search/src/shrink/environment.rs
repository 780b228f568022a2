//! Keeps the disks and links of a candidate at least as good as those of the scenario that it comes from. On a disk that is as
//! slow as the election timeout, correct code fails too: the failure would have another cause.
//!
//! No step adds or changes a clock, so clocks need no check.

use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Distribution, Network, Rule, Scenario, Verdict};
use seaworthy_engine::scenarios::scalar::{Ppm, Target};

/// Returns `wanted`, unless that would be slower than `before`. Then it returns the median of `before`, rounded down to one digit.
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
    // The nodes cannot be compared if one was removed, because that renumbers the others. But that step changes nothing else.
    if candidate.cluster.servers() < before.cluster.servers() {
        return false;
    }
    let nodes = || 1..=candidate.cluster.servers();
    let is_link_worse = |from, to| {
        let new = LinkQuality::of(&candidate.network, from, to);
        let old = LinkQuality::of(&before.network, from, to);
        from != to
            && (is_slower(new.latency, old.latency) || old.loss < new.loss || old.duplicate < new.duplicate)
    };
    nodes().any(|node| is_slower(sync_of(candidate, node), sync_of(before, node)))
        || nodes().any(|from| nodes().any(|to| is_link_worse(from, to)))
        || is_slower(&candidate.network.client_latency, &before.network.client_latency)
        || harms_more_messages(&candidate.rules, &before.rules)
}

/// The settings of one direction of a link, with the network's own where the link has none.
struct LinkQuality<'a> {
    latency: &'a Distribution,
    loss: Ppm,
    duplicate: Ppm,
}

impl<'a> LinkQuality<'a> {
    fn of(network: &'a Network, from: u64, to: u64) -> Self {
        let link = network.links.iter().find(|link| (link.from, link.to) == (from, to));
        Self {
            latency: link.and_then(|link| link.latency.as_ref()).unwrap_or(&network.latency),
            loss: link.and_then(|link| link.loss).unwrap_or(network.loss),
            duplicate: link.and_then(|link| link.duplicate).unwrap_or(network.duplicate),
        }
    }
}

/// Whether a rule for many messages is new or wider, or has lost an exception. Rules for single messages don't count, because they
/// only repeat what a run did.
fn harms_more_messages(new: &[Rule], old: &[Rule]) -> bool {
    for (position, rule) in new.iter().enumerate() {
        if rule.nth.is_some() || rule.verdict == Verdict::Deliver {
            continue;
        }
        let Some(former) = old.iter().position(|former| is_no_wider(rule, former)) else { return true };
        let has_lost_exception = exceptions_to(rule, &new[..position]) < exceptions_to(rule, &old[..former]);
        if has_lost_exception {
            return true;
        }
    }
    false
}

/// Whether `rule` selects the same kind of messages as `former`, and for no longer.
fn is_no_wider(rule: &Rule, former: &Rule) -> bool {
    let with_former_effect =
        Rule { after: former.after, before: former.before, verdict: former.verdict.clone(), ..rule.clone() };
    with_former_effect == *former && lasts_no_longer(rule, former)
}

/// Counts the `earlier` rules that may deliver some of the messages that `rule` selects.
fn exceptions_to(rule: &Rule, earlier: &[Rule]) -> usize {
    let may_overlap = |one: Option<Target>, other: Option<Target>| match (one, other) {
        (Some(Target::Node(one)), Some(Target::Node(other))) => one == other,
        _ => true,
    };
    let is_exception = |other: &&Rule| {
        other.verdict == Verdict::Deliver
            && may_overlap(other.from, rule.from)
            && may_overlap(other.to, rule.to)
    };
    earlier.iter().filter(is_exception).count()
}

/// Whether `rule` has a start and an end where `former` does, and is no longer. The times may differ, because cuts move them.
fn lasts_no_longer(rule: &Rule, former: &Rule) -> bool {
    let length = |rule: &Rule| rule.before.map(|end| end.0.saturating_sub(rule.after.unwrap_or_default().0));
    let limits = |rule: &Rule| (rule.after.is_some(), rule.before.is_some());
    limits(rule) == limits(former) && length(rule) <= length(former)
}

/// Whether `new` differs from `old`, and may take longer than `old` usually does.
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
