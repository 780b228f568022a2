//! Decides which messages the timeline's `hold` and `release` actions keep from being delivered.

use crate::interface::replica::MessageFacts;
use crate::scenarios::model::Messages;
use seaworthy_core::types::NodeId;

/// The `hold` and `release` actions that still matter, oldest first. The last one that matches a message decides, so a release can
/// make an exception to a wider hold.
#[derive(Clone, Debug, Default)]
pub(crate) struct Holds(Vec<Decision>);

#[derive(Clone, Debug)]
struct Decision {
    messages: Messages,
    is_hold: bool,
}

impl Holds {
    #[inline(always)]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn hold(&mut self, messages: &Messages) {
        self.add(Decision { messages: messages.clone(), is_hold: true });
    }

    pub(crate) fn release(&mut self, messages: &Messages) {
        self.add(Decision { messages: messages.clone(), is_hold: false });
    }

    fn add(&mut self, decision: Decision) {
        self.0.retain(|earlier| !decision.messages.covers(&earlier.messages));
        self.0.push(decision);
        // Drop the releases at the front, because a release matters only after a hold.
        let releases = self.0.iter().take_while(|decision| !decision.is_hold).count();
        self.0.drain(..releases);
    }

    /// Whether this message is held.
    pub(crate) fn apply_to(&self, message: &MessageFacts) -> bool {
        let last = self.0.iter().rfind(|decision| decision.messages.matches(message));
        last.is_some_and(|decision| decision.is_hold)
    }

    /// Whether any message of this link may be held.
    pub(crate) fn may_apply_to(&self, from: NodeId, to: NodeId) -> bool {
        let decides = |decision: &&Decision| {
            decision.messages.applies_to_link(from, to)
                && (decision.is_hold || decision.messages.takes_whole_links())
        };
        self.0.iter().rfind(decides).is_some_and(|decision| decision.is_hold)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_matching_decision_wins_and_a_wide_release_ends_all() {
        let [first, second, third] = [1, 2, 3].map(NodeId::new);
        let ping = |to| MessageFacts::named(first, to, "Ping");
        let mut holds = Holds::default();
        holds.hold(&Messages::all());
        holds.release(&Messages::all().to(2));
        assert_eq!([holds.apply_to(&ping(second)), holds.apply_to(&ping(third))], [false, true]);
        assert_eq!([holds.may_apply_to(first, second), holds.may_apply_to(first, third)], [false, true]);
        holds.release(&Messages::all().kind("Ping"));
        assert!(!holds.apply_to(&ping(third)));
        assert!(holds.may_apply_to(first, third));
        holds.release(&Messages::all());
        assert!(holds.is_empty());
    }
}
