//! The actions that restart nodes on a newer or an older version of the system.

use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault};
use super::fields::Field;
use super::notation::names;
use crate::base::fault::FaultKind;

pub(super) const UPGRADE: Description = describe! {
    Upgrade(nodes),
    facts: change_of_version(FaultKind::Upgrade),
    fields: ["" => Field::Nodes(nodes)],
    text: format!("operator: upgrade {}", names(nodes)),
};

pub(super) const DOWNGRADE: Description = describe! {
    Downgrade(nodes),
    facts: change_of_version(FaultKind::Downgrade),
    fields: ["" => Field::Nodes(nodes)],
    text: format!("operator: downgrade {}", names(nodes)),
};

const fn change_of_version(kind: FaultKind) -> Facts<'static> {
    Facts::fault(kind)
        .ending_process()
        .lasting(OngoingFault::Permanent)
        .why_no_change("the node was shut down permanently")
}
