//! The actions that choose the order of a state machine's messages, syncs and timers.

use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault, Purpose};
use super::fields::{Field, Mistake};
use super::messages::Messages;
use super::notation::name;
use crate::base::fault::FaultKind;

const NO_SUCH_MESSAGE: &str = "no such message was held or on its way";

pub(super) const HOLD: Description = describe! {
    Hold(messages),
    facts: not_for_servers(Facts::fault(FaultKind::Clog).lasting(OngoingFault::HeldMessages)),
    fields: ["" => Field::Messages(messages)],
    text: format!("hold {messages}"),
    mistakes: single_message(messages),
};

pub(super) const RELEASE: Description = describe! {
    Release(messages),
    facts: not_for_servers(Facts::repair(OngoingFault::HeldMessages).why_no_change("no `hold` was in force")),
    fields: ["" => Field::Messages(messages)],
    text: format!("release {messages}"),
    mistakes: single_message(messages),
};

pub(super) const DELIVER: Description = describe! {
    Deliver(messages),
    facts: not_for_servers(Facts::of(Purpose::Fault).why_no_change(NO_SUCH_MESSAGE)),
    fields: ["" => Field::Messages(messages)],
    text: format!("deliver {messages}"),
};

pub(super) const DELIVER_COPY: Description = describe! {
    DeliverCopy(messages),
    facts: not_for_servers(Facts::fault(FaultKind::Duplicate).why_no_change(NO_SUCH_MESSAGE)),
    fields: ["" => Field::Messages(messages)],
    text: format!("deliver a copy of {messages}"),
};

pub(super) const DROP: Description = describe! {
    Drop(messages),
    facts: not_for_servers(Facts::fault(FaultKind::Drop).why_no_change(NO_SUCH_MESSAGE)),
    fields: ["" => Field::Messages(messages)],
    text: format!("drop {messages}"),
};

pub(super) const HOLD_SYNCS: Description = describe! {
    HoldSyncs(node),
    facts: not_for_servers(Facts::fault(FaultKind::SlowDisk).lasting(OngoingFault::HeldSyncs(*node))),
    fields: ["" => Field::Node(node)],
    text: format!("hold the syncs of {}", name(node)),
};

pub(super) const RELEASE_SYNCS: Description = describe! {
    ReleaseSyncs(node),
    facts: not_for_servers(Facts::repair(OngoingFault::HeldSyncs(*node)).why_no_change("its syncs were not held")),
    fields: ["" => Field::Node(node)],
    text: format!("release the syncs of {}", name(node)),
};

pub(super) const FINISH_SYNC: Description = describe! {
    FinishSync(node),
    facts: not_for_servers(Facts::of(Purpose::Repair))
        .why_no_change("the node was paused, or had no sync in progress"),
    fields: ["" => Field::Node(node)],
};

pub(super) const FIRE_TIMER: Description = describe! {
    FireTimer(node),
    facts: not_for_servers(Facts::fault(FaultKind::ClockJump))
        .why_no_change("the node was down, paused or busy, or had no timer"),
    fields: ["" => Field::Node(node)],
};

const fn not_for_servers(facts: Facts<'_>) -> Facts<'_> {
    facts.needing("this action, which is not for servers", |system| system.server.is_none())
}

fn single_message(messages: &Messages) -> Option<Mistake> {
    messages.nth.map(|_| Mistake {
        code: "E0216",
        key: "nth",
        position: None,
        message: "this action applies to all matching messages".into(),
        help: "remove `nth`; to let a single held message through, use `deliver`",
    })
}
