//! Actions and faults: at fixed times, for single messages, and at random.

use super::{Action, Distribution, Fault};
use crate::base::time::Span;
use crate::interface::replica::{MessageKind, MessageKindExt};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An action at a fixed time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TimelineEvent {
    /// The time since the start of the run.
    pub at: Span,
    /// What happens at this time.
    #[serde(rename = "do")]
    pub action: Action,
}

/// A rule for single messages. Fields that are left out match every message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Rule {
    /// Only messages from this node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub from: Option<u64>,
    /// Only messages to this node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub to: Option<u64>,
    /// Only messages of this kind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<MessageKind>,
    /// Only messages of this term.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub term: Option<u64>,
    /// Only messages with entries (`true`), or only those without (`false`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub with_entries: Option<bool>,
    /// Only the message with this number among those that the other fields match, counted from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub nth: Option<u64>,
    /// Only messages sent at this time or later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Span>,
    /// Only messages sent before this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Span>,
    /// What happens to the messages.
    pub verdict: Verdict,
}

#[doc(hidden)]
#[easy_ext::ext(RuleExt)]
pub impl Rule {
    /// Whether this rule matches every message that `later` matches, so that `later` never decides.
    fn covers(&self, later: &Self) -> bool {
        fn wider<T: PartialEq>(earlier: &Option<T>, later: &Option<T>) -> bool {
            earlier.is_none() || earlier == later
        }
        self.nth.is_none()
            && wider(&self.from, &later.from)
            && wider(&self.to, &later.to)
            && self.kind.is_none_or(|kind| later.kind.is_some_and(|later| kind.covers(later)))
            && wider(&self.term, &later.term)
            && wider(&self.with_entries, &later.with_entries)
            && self.after.unwrap_or_default() <= later.after.unwrap_or_default()
            && self.before.is_none_or(|end| later.before.is_some_and(|before| before <= end))
    }
}

/// What happens to a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
pub enum Verdict {
    /// It arrives as usual: later rules and random loss do not apply, but partitions do.
    Deliver,
    /// It is lost.
    Drop,
    /// It arrives after exactly this time. For a system that assumes ordered links, the rule must match all messages of
    /// its links and times, and later messages wait for them.
    Delay(Span),
    /// It arrives as usual, and again after exactly this time.
    Duplicate(Span),
}

/// A fault that happens repeatedly at random times.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Nemesis {
    /// The kind of fault.
    pub fault: Fault,
    /// The time between the end of one fault and the start of the next.
    pub every: Distribution,
    /// How long one fault lasts.
    #[serde(rename = "for")]
    pub duration: Distribution,
}

/// The released forms, with the released actions and faults.
pub(super) mod frozen {
    use super::super::actions::frozen::Action;
    use super::{Deserialize, Distribution, JsonSchema, Serialize, Span};
    use crate::base::fault::frozen::Fault;

    /// An action at a fixed time.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct TimelineEvent {
        /// The time since the start of the run.
        pub at: Span,
        /// What happens at this time.
        #[serde(rename = "do")]
        pub action: Action,
    }

    /// A fault that happens repeatedly at random times.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Nemesis {
        /// The kind of fault.
        pub fault: Fault,
        /// The time between the end of one fault and the start of the next.
        pub every: Distribution,
        /// How long one fault lasts.
        #[serde(rename = "for")]
        pub duration: Distribution,
    }
}
