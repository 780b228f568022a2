//! The actions by which an operator asks something of a cluster, such as a membership change or a snapshot.

use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault, WAS_DOWN};
use super::fields::Field;
use super::notation::{name, names};
use crate::base::fault::FaultKind;

pub(super) const CAMPAIGN: Description = describe! {
    Campaign(node),
    facts: Facts::request(FaultKind::Campaign).why_no_change(WAS_DOWN),
    fields: ["" => Field::Node(node)],
};

pub(super) const CHANGE_MEMBERSHIP: Description = describe! {
    ChangeMembership { add, learn, remove, node },
    facts: {
        let change = Facts::request(FaultKind::ChangeMembership)
            .lasting(OngoingFault::Permanent)
            .why_no_change("the node was down, or had nothing to change");
        if learn.is_empty() && node.is_none() {
            change
        } else {
            change.needing("`learn` and `node` in a membership change", |system| system.server.is_none())
        }
    },
    fields: [
        "" => Field::Change([("add", add), ("learn", learn), ("remove", remove)]),
        "node" => node.as_mut().map(Field::Node),
    ],
    text: {
        let parts = [("add", add), ("add as learner", learn), ("remove", remove)];
        let parts = parts.iter().filter(|(_, nodes)| !nodes.is_empty());
        let parts = Vec::from_iter(parts.map(|(verb, nodes)| format!("{verb} {}", names(nodes))));
        format!("operator: {}", parts.join("; "))
    },
};

pub(super) const TRANSFER_LEADERSHIP: Description = describe! {
    TransferLeadership(node),
    facts: Facts::request(FaultKind::TransferLeadership).why_no_change(NO_LEADER),
    fields: ["" => Field::FirstNode(node)],
    text: format!("operator: transfer leadership to {}", name(node)),
};

pub(super) const STEP_DOWN: Description = describe! {
    StepDown {},
    facts: Facts::request(FaultKind::StepDown).why_no_change(NO_LEADER),
    fields: [],
};

pub(super) const TAKE_SNAPSHOT: Description = describe! {
    TakeSnapshot(node),
    facts: Facts::request(FaultKind::TakeSnapshot).why_no_change(WAS_DOWN),
    fields: ["" => Field::Node(node)],
};

pub(super) const OPERATE: Description = describe! {
    Operate { command, node },
    facts: Facts::request(FaultKind::Operate).why_no_change(WAS_DOWN),
    fields: ["command" => Field::OperatorCommand(command), "node" => Field::Node(node)],
    text: format!("operator: {command} at {}", name(node)),
};

const NO_LEADER: &str = "there was no leader at that time";
