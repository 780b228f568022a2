//! Changes of the actions and rules that a scenario has.

use super::times::client_of;
use super::{Moves, Mutation, times};
use crate::base::time::Span;
use crate::scenarios::MAX_CLIENT;
use crate::scenarios::model::{Action, Rule, TimelineEvent};
use crate::scenarios::scalar::Target;

/// Such an event stays as it is: the later changes count on the voters that it leaves.
pub(super) fn changes_membership(event: &TimelineEvent) -> bool {
    matches!(event.action, Action::ChangeMembership { .. })
}

impl Mutation<'_> {
    pub(super) fn change_events(&mut self) -> Option<Span> {
        // One of the last events before the start, or of the next few.
        let next = self.scenario.timeline.partition_point(|event| event.at <= self.start.danger.aim.at);
        let position =
            (next + 3).min(self.scenario.timeline.len()).checked_sub(self.draw.any_magnitude(5) as usize)?;
        let event = self.scenario.timeline.get(position).filter(|event| !changes_membership(event))?.clone();
        let (at, length) = (event.at, Span::micros(100 * self.draw.any_magnitude(12)));
        match self.draw.below(10) {
            0 | 1 => drop(self.scenario.timeline.remove(position)),
            2 => return self.remove_rule(),
            3 => times::insert(&mut self.scenario, at, length),
            4 => times::remove(&mut self.scenario, at, length),
            5 => {
                let moved = self.draw.any_of(&[Span(at.0 + length.0), Span(at.0.saturating_sub(length.0))]);
                self.scenario.timeline.remove(position);
                self.add_events(vec![TimelineEvent { at: moved, ..event }], Vec::new(), moved);
                return Some(at.min(moved));
            }
            6 => {
                let node = Target::Node(self.draw.between(1, self.scenario.cluster.nodes));
                self.scenario.timeline[position].action =
                    event.action.map_targets(&mut |_| vec![node]).pop()?;
            }
            7 | 8 => self.add_operations(&event)?,
            _ => self.repeat_from(position),
        }
        Some(at)
    }

    fn remove_rule(&mut self) -> Option<Span> {
        let rules = &mut self.scenario.rules;
        let position = self.draw.below(rules.len().max(1) as u64) as usize;
        (position < rules.len()).then(|| rules.remove(position).after.unwrap_or_default())
    }

    /// A few more clients do what the one in `event` does, at the same time.
    fn add_operations(&mut self, event: &TimelineEvent) -> Option<()> {
        client_of(event).filter(|_| super::SESSIONS_MIN <= self.scenario.cluster.max_sessions)?;
        let last = self.scenario.timeline.iter().filter_map(client_of).max()?;
        let count = self.draw.any_magnitude(3) as usize;
        let mut copies = Vec::new();
        for number in (last + 1..=MAX_CLIENT).take(count) {
            let mut copy = event.clone();
            if let Action::Invoke { client, .. } = &mut copy.action {
                *client = number;
            }
            copies.push(copy);
        }
        self.add_events(copies, Vec::new(), event.at);
        Some(())
    }

    /// The events from the one at `position` on, and the rules of their time, happen up to four more times before the rest.
    fn repeat_from(&mut self, position: usize) {
        let timeline = &self.scenario.timeline;
        let start = timeline[position].at;
        let last = timeline.get(position + self.draw.any_magnitude(4) as usize);
        let end = last.map_or(self.scenario.duration, |event| event.at).max(start);
        let is_inside = |time: Span| (start..=end).contains(&time);
        let is_repeated = |event: &&TimelineEvent| is_inside(event.at) && !changes_membership(event);
        let mut events = Vec::from_iter(timeline.iter().filter(is_repeated).cloned());
        let rules = self.scenario.rules.iter().filter(|rule| rule.after.is_some_and(is_inside));
        let mut rules = Vec::from_iter(rules.cloned());
        let period = Span(end.0 - start.0 + self.draw.any_magnitude(7) * 1_000_000);
        let count = self.draw.any_magnitude(2);
        times::insert(&mut self.scenario, end, Span(count * period.0));
        for number in 1..=count {
            let of_rules = rules.iter_mut().flat_map(|rule| [&mut rule.after, &mut rule.before]).flatten();
            events.iter_mut().map(|event| &mut event.at).chain(of_rules).for_each(|time| time.0 += period.0);
            self.add_events(events.clone(), rules.clone(), Span(end.0 + number * period.0));
        }
    }

    fn add_events(&mut self, timeline: Vec<TimelineEvent>, rules: Vec<Rule>, end: Span) {
        times::add(&mut self.scenario, Moves { timeline, rules, end });
    }
}
