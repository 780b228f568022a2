//! Changes of the order in which messages arrive.

use super::start::Sent;
use super::{Aim, Mutation};
use crate::base::time::Span;
use crate::scenarios::model::{Rule, Verdict};

impl Mutation<'_> {
    /// Drops, delays or duplicates a message that is near, or it and the next few of its kind and link.
    pub(super) fn change_message(&mut self) -> Option<Span> {
        let sent = self.any_of(&self.start.messages)?;
        // It arrives just before or after any other step.
        let later = self.any_of(&self.start.steps)?.0.0.abs_diff(sent.at.0) + self.draw.any_of(&[0, 1_000]);
        let soon = self.draw.any_magnitude(20) * 1_000;
        let delay = Span(self.draw.any_of(&[later, soon]));
        let verdict = match self.draw.below(4) {
            0 => Verdict::Drop,
            1 if self.may_duplicate() => Verdict::Duplicate(delay),
            _ => Verdict::Delay(delay),
        };
        let count = if self.draw.one_in(4) { self.draw.any_magnitude(3) } else { 1 };
        Some(self.add_rules(sent, verdict, count))
    }

    /// Makes any earlier message arrive just before or after a step that is near. If it was lost, or can be duplicated, the run
    /// mostly stays the same until then.
    pub(super) fn bring_old_message(&mut self) -> Option<Span> {
        let Aim { at, node, .. } = self.aim()?;
        let is_for_node = !self.draw.one_in(4);
        let sent = self.earlier_message(at, is_for_node.then_some(node))?;
        let delay = Span(at.0 - sent.at.0 + self.draw.any_of(&[0, 1_000]));
        let is_repeated = self.may_duplicate() && !sent.is_lost;
        let count = if self.draw.one_in(4) { self.draw.any_magnitude(2) } else { 1 };
        Some(self.add_rules(
            sent,
            if is_repeated { Verdict::Duplicate(delay) } else { Verdict::Delay(delay) },
            count,
        ))
    }

    /// A message that was sent `before` a time, perhaps to a given `receiver`. Rare kinds are as likely as heartbeats.
    pub(super) fn earlier_message(&mut self, before: Span, receiver: Option<u64>) -> Option<Sent> {
        let mut candidates = self.start.earlier_messages.clone();
        candidates.retain(|sent| sent.at < before && receiver.is_none_or(|node| sent.to == node));
        let mut kinds = Vec::new();
        for sent in &candidates {
            if !kinds.contains(&sent.kind) {
                kinds.push(sent.kind);
            }
        }
        let kind = self.any_of(&kinds)?;
        candidates.retain(|sent| sent.kind == kind);
        self.any_of(&candidates)
    }

    pub(super) fn may_duplicate(&self) -> bool {
        let capabilities = &self.system.declaration.capabilities;
        !capabilities.assumes_no_duplicates && !capabilities.assumes_ordered_links
    }

    /// Gives a `verdict` to `count` messages of a kind and a link, from `sent` on.
    fn add_rules(&mut self, Sent { at, from, to, kind, .. }: Sent, verdict: Verdict, count: u64) -> Span {
        if let Verdict::Delay(delay) | Verdict::Duplicate(delay) = verdict {
            self.scenario.liveness.within.0 += delay.0;
        }
        let (from, to, after) = (Some(from), Some(to), Some(at));
        let rule = Rule {
            from,
            to,
            kind: None,
            term: None,
            with_entries: None,
            nth: None,
            after,
            before: None,
            verdict,
        };
        let rules = if self.system.declaration.capabilities.assumes_ordered_links
            && rule.verdict != Verdict::Drop
        {
            // The later messages of the link wait, too.
            vec![Rule { before: Some(Span(at.0 + 1)), ..rule }]
        } else {
            // For the checks of progress, the fault lasts as long as the rule can apply.
            let before = Some(Span(at.0 + count * self.scenario.cluster.heartbeat_interval.0));
            (1..=count).map(|nth| Rule { kind: Some(kind), nth: Some(nth), before, ..rule.clone() }).collect()
        };
        self.scenario.rules.splice(..0, rules);
        at
    }
}
