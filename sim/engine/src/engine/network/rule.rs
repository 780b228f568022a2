//! Applies a scenario's message rules, which drop, delay or duplicate the messages that they match.

use crate::base::time::{Span, Time};
use crate::interface::replica::MessageFacts;
use crate::scenarios::model::{NodeNames, Rule, Verdict};
use crate::scenarios::scalar::Target;
use seaworthy_core::types::NodeId;
use std::collections::VecDeque;

/// The rules, with the number of messages that each has matched.
#[derive(Clone, Debug)]
pub struct Rules {
    rules: Vec<TrackedRule>,
    /// `None` unless a rule selects nodes by role or name.
    pub(crate) roles: Option<Roles>,
}

#[derive(Clone, Debug)]
struct TrackedRule {
    rule: Rule,
    /// How many messages it has matched, ignoring its `nth`.
    matched: u64,
    delayed: DelayedMessages,
}

/// What the roles, names and times in rules stand for at the moment.
#[derive(Clone, Debug, Default)]
pub(crate) struct Roles {
    pub(crate) leader: Option<NodeId>,
    pub(crate) names: NodeNames,
    /// How long the timeline has waited so far.
    pub(crate) waited: Span,
}

impl Roles {
    fn includes(&self, target: Target, node: NodeId) -> bool {
        match self.names.resolve(target) {
            Some(Target::Node(number)) => number == node.get(),
            Some(Target::Leader) => self.leader == Some(node),
            Some(Target::Followers) => self.leader != Some(node),
            Some(Target::All) => true,
            _ => false,
        }
    }
}

/// Tells whether a rule has delayed only messages that were then lost.
#[derive(Clone, Debug, Default)]
struct DelayedMessages {
    /// The messages that aren't known to be lost, in order of arrival.
    not_lost: VecDeque<DelayedMessage>,
    is_any_lost: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct DelayedMessage {
    arrival: Time,
    from: NodeId,
    to: NodeId,
}

impl DelayedMessages {
    fn add(&mut self, now: Time, message: DelayedMessage) {
        // Stop collecting once a message has arrived, because the rule can then no longer be futile.
        let has_any_arrived = self.not_lost.front().is_some_and(|first| first.arrival < now);
        if !has_any_arrived {
            self.not_lost.push_back(message);
        }
    }

    fn lose(&mut self, message: DelayedMessage) {
        let mut due = self.not_lost.iter().take_while(|other| other.arrival <= message.arrival);
        if let Some(position) = due.position(|other| *other == message) {
            self.not_lost.remove(position);
            self.is_any_lost = true;
        }
    }
}

impl Rules {
    /// Rules that have matched no message yet.
    pub fn new(rules: &[Rule]) -> Self {
        let track =
            |rule: &Rule| TrackedRule { rule: rule.clone(), matched: 0, delayed: DelayedMessages::default() };
        let roles = rules.iter().any(Rule::has_role).then(Roles::default);
        Self { rules: rules.iter().map(track).collect(), roles }
    }

    /// The verdict of the first rule that matches a message sent now; `None` if none does.
    ///
    /// The `nth` of a rule counts all messages that match the rest of the rule, also those that an earlier rule
    /// decides.
    pub fn decide(&mut self, now: Time, message: &MessageFacts) -> Option<Verdict> {
        let mut verdict = None;
        for TrackedRule { rule, matched, delayed } in &mut self.rules {
            if !matches_with_roles(rule, self.roles.as_ref(), now, message) {
                continue;
            }
            *matched += 1;
            if verdict.is_none() && rule.nth.is_none_or(|nth| nth == *matched) {
                verdict = Some(rule.verdict.clone());
                if let Verdict::Delay(delay) = rule.verdict {
                    delayed.add(
                        now,
                        DelayedMessage { arrival: now + delay, from: message.from, to: message.to },
                    );
                }
            }
        }
        verdict
    }

    /// Notes the loss of a message that was due at `arrival`.
    pub(super) fn note_loss(&mut self, arrival: Time, from: NodeId, to: NodeId) {
        for tracked in &mut self.rules {
            tracked.delayed.lose(DelayedMessage { arrival, from, to });
        }
    }

    /// The positions of the rules that have delayed messages, all of which were lost.
    pub(super) fn futile_delays(&self) -> impl Iterator<Item = usize> {
        let is_futile = |delays: &DelayedMessages| delays.is_any_lost && delays.not_lost.is_empty();
        (0..self.rules.len()).filter(move |position| is_futile(&self.rules[*position].delayed))
    }

    /// The verdicts of the rules that apply to any number of messages, or to one that was not sent yet.
    pub fn verdicts(&self) -> impl Iterator<Item = &Verdict> {
        self.unspent().map(|rule| &rule.verdict)
    }

    /// The verdicts of the rules for this link and time that apply to any number of messages.
    pub(super) fn verdicts_on_link(
        &self,
        now: Time,
        from: NodeId,
        to: NodeId,
    ) -> impl Iterator<Item = &Verdict> {
        let applies = move |rule: &&Rule| rule.nth.is_none() && self.applies_to_link(rule, now, from, to);
        self.unspent().filter(applies).map(|rule| &rule.verdict)
    }

    /// Like `verdicts_on_link`, but also includes the rules for a single message that hasn't been sent yet.
    pub(super) fn possible_verdicts(
        &self,
        now: Time,
        from: NodeId,
        to: NodeId,
    ) -> impl Iterator<Item = &Verdict> {
        self.unspent().filter(move |rule| self.applies_to_link(rule, now, from, to)).map(|rule| &rule.verdict)
    }

    /// Whether a rule for this link and time has a delay as its verdict, even a spent one.
    pub(super) fn has_delay(&self, now: Time, from: NodeId, to: NodeId) -> bool {
        let delays = |rule: &Rule| {
            matches!(rule.verdict, Verdict::Delay(_)) && self.applies_to_link(rule, now, from, to)
        };
        self.rules.iter().any(|tracked| delays(&tracked.rule))
    }

    /// The rules that can still apply. A rule with an `nth` is spent once it has had that message.
    fn unspent(&self) -> impl Iterator<Item = &Rule> {
        let is_unspent = |tracked: &&TrackedRule| tracked.rule.nth.is_none_or(|nth| tracked.matched < nth);
        self.rules.iter().filter(is_unspent).map(|tracked| &tracked.rule)
    }

    /// Whether the first rule for this link and time drops every message.
    pub fn drop_all(&self, now: Time, from: NodeId, to: NodeId) -> bool {
        let mut rules = self.rules.iter().map(|tracked| &tracked.rule);
        let first = rules.find(|rule| self.applies_to_link(rule, now, from, to));
        matches!(
            first,
            Some(Rule { kind: None, term: None, with_entries: None, nth: None, verdict: Verdict::Drop, .. })
        )
    }

    /// The positions of the rules that have not matched a message yet.
    pub(crate) fn unmatched(&self) -> impl Iterator<Item = usize> {
        (0..self.rules.len()).filter(|position| {
            let TrackedRule { rule, matched, .. } = &self.rules[*position];
            *matched < rule.nth.unwrap_or(1)
        })
    }

    /// Removes all rules.
    pub fn clear(&mut self) {
        self.rules.clear();
        self.roles = None;
    }

    fn applies_to_link(&self, rule: &Rule, now: Time, from: NodeId, to: NodeId) -> bool {
        applies_to_link(rule, self.roles.as_ref(), now, from, to)
    }
}

/// Whether a message that is sent now counts for the `nth` of a rule. A role or a name matches no node.
pub fn matches(rule: &Rule, now: Time, message: &MessageFacts) -> bool {
    matches_with_roles(rule, None, now, message)
}

fn matches_with_roles(rule: &Rule, roles: Option<&Roles>, now: Time, message: &MessageFacts) -> bool {
    applies_to_link(rule, roles, now, message.from, message.to)
        && rule.kind.is_none_or(|kind| kind.covers(message.kind))
        && rule.term.is_none_or(|term| term == message.term.0)
        && rule.with_entries.is_none_or(|with| with == (message.entries > 0))
}

#[inline]
fn applies_to_link(rule: &Rule, roles: Option<&Roles>, now: Time, from: NodeId, to: NodeId) -> bool {
    let includes = |target: Option<Target>, node: NodeId| match target {
        None => true,
        Some(Target::Node(number)) => number == node.get(),
        Some(role) => roles.is_some_and(|roles| roles.includes(role, node)),
    };
    // The times of a rule with a role or a name move with the timeline's waits.
    let waited = match roles {
        Some(roles) if rule.has_role() => roles.waited,
        _ => Span::ZERO,
    };
    let since_start = Span(now.0.saturating_sub(waited.0));
    includes(rule.from, from)
        && includes(rule.to, to)
        && rule.after.is_none_or(|after| after <= since_start)
        && rule.before.is_none_or(|before| since_start < before)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::observation::Promise;
    use crate::interface::replica::MessageKind;
    use seaworthy_core::types::{EntryId, NodeId, Term};

    fn append(from: u64, to: u64, entries: u32) -> MessageFacts {
        MessageFacts {
            from: NodeId::new(from),
            to: NodeId::new(to),
            term: Term(3),
            kind: MessageKind::AppendEntries,
            promise: Promise::Lead,
            about: EntryId::ZERO,
            entries,
            granted: false,
        }
    }

    fn rules(text: &str) -> Rules {
        Rules::new(&serde_json::from_str::<Vec<Rule>>(text).expect("valid rules"))
    }

    #[test]
    fn nth_counts_only_messages_that_match_the_rest_of_the_rule() {
        let mut rules = rules(r#"[{"from": 1, "to": 3, "with_entries": true, "nth": 2, "verdict": "drop"}]"#);
        let sent = [append(1, 3, 1), append(1, 2, 1), append(1, 3, 0), append(1, 3, 2), append(1, 3, 1)];
        let verdicts = sent.map(|message| rules.decide(Time(5), &message));
        assert_eq!(verdicts, [None, None, None, Some(Verdict::Drop), None]);
    }

    #[test]
    fn the_first_matching_rule_decides_and_the_others_keep_counting() {
        let mut rules = rules(
            r#"[{"from": 1, "nth": 1, "verdict": "deliver"},
                {"to": 3, "nth": 2, "verdict": "drop"},
                {"kind": "AppendEntries", "verdict": {"delay": "1s"}}]"#,
        );
        let delay = Some(Verdict::Delay(Span::seconds(1)));
        assert_eq!(rules.decide(Time(0), &append(1, 3, 0)), Some(Verdict::Deliver));
        assert_eq!(rules.decide(Time(0), &append(1, 3, 0)), Some(Verdict::Drop));
        assert_eq!(rules.decide(Time(0), &append(1, 3, 0)), delay);
    }

    #[test]
    fn after_is_inclusive_and_before_is_exclusive() {
        let mut rules = rules(r#"[{"after": "2ns", "before": "4ns", "verdict": "drop"}]"#);
        let found = [1, 2, 3, 4].map(|now| rules.decide(Time(now), &append(1, 2, 0)).is_some());
        assert_eq!(found, [false, true, true, false]);
    }
}
