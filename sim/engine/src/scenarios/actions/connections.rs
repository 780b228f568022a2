//! Faults of a server's TCP connections.

use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault};
use super::fields::Field;
use super::notation::name;
use crate::base::fault::FaultKind;

pub(super) const RESET_CONNECTIONS: Description = describe! {
    ResetConnections(node),
    facts: Facts::fault(FaultKind::ResetConnections).why_no_change("the node had no connection"),
    fields: ["" => Field::Node(node)],
    text: format!("connections of {} reset", name(node)),
};

pub(super) const RESET_CONNECTION: Description = describe! {
    ResetConnection { node, peers, nth },
    facts: Facts::fault(FaultKind::ResetConnection).why_no_change("the node had no connection with these peers"),
    fields: ["node" => Field::Node(node), "nth" => nth.map(Field::Nth), "peers" => Field::Nodes(peers)],
    text: format!("one connection of {} reset", name(node)),
};

pub(super) const LIMIT_BANDWIDTH: Description = describe! {
    LimitBandwidth { node, bytes_per_second, duration },
    facts: Facts::fault(FaultKind::LimitBandwidth).lasting(OngoingFault::Timed),
    fields: [
        "node" => Field::Node(node),
        "for" => Field::Span(duration),
        "bytes_per_second" => Field::Number(*bytes_per_second, 1_000, 1_000_000_000),
    ],
    text: format!("{} limited to {bytes_per_second} bytes per second for {duration}", name(node)),
};
