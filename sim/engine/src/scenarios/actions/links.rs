//! Faults that cut links or hold their messages back, and their repairs.

use super::Action;
use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault};
use super::fields::{Field, Mistake};
use super::notation::{name, names};
use crate::base::fault::FaultKind;
use crate::scenarios::scalar::Target;
use seaworthy_core::types::NodeId;

pub(super) const PARTITION: Description = describe! {
    Partition { groups },
    facts: cut(FaultKind::Partition),
    fields: ["groups" => Field::Groups(groups)],
    text: {
        let rest = if groups.len() == 1 { " | the others" } else { "" };
        format!("partition {}{rest}", Vec::from_iter(groups.iter().map(|group| names(group))).join(" | "))
    },
};

pub(super) const CUT: Description = describe! {
    Cut { from, to },
    facts: cut(FaultKind::Cut),
    fields: ["from" => Field::Nodes(from), "to" => Field::Nodes(to)],
    text: format!("links {} → {} cut", names(from), names(to)),
    mistakes: link_to_itself(from, to),
};

pub(super) const SEVER: Description = describe! {
    Sever { between, and },
    facts: cut(FaultKind::Sever),
    fields: ["between" => Field::Nodes(between), "and" => Field::Nodes(and)],
    text: format!("links {} ↔ {} cut", names(between), names(and)),
    mistakes: nodes_on_both_sides(between, and),
};

pub(super) const ISOLATE: Description = describe! {
    Isolate(node),
    facts: cut(FaultKind::Isolate),
    fields: ["" => Field::Node(node)],
    text: format!("{} isolated", name(node)),
};

pub(super) const CUT_CLIENT: Description = describe! {
    CutClient { client, from },
    facts: cut(FaultKind::CutClient),
    fields: ["client" => Field::Client(*client), "from" => Field::Nodes(from)],
    text: format!("links c{client} ↔ {} cut", names(from)),
};

pub(super) const HEAL: Description = describe! {
    Heal {},
    facts: Facts::repair(OngoingFault::Cut)
        .counted_as(FaultKind::Heal)
        .why_no_change("no link was cut; `restart`, `resume`, `unclog` and `release` end other faults"),
    fields: [],
};

pub(super) const CLOG: Description = describe! {
    Clog(node),
    facts: Facts::fault(FaultKind::Clog)
        .lasting(OngoingFault::Clogged)
        .why_no_change("its messages were already held back"),
    fields: ["" => Field::Node(node)],
};

pub(super) const UNCLOG: Description = describe! {
    Unclog {},
    facts: Facts::repair(OngoingFault::Clogged).why_no_change("no node was clogged"),
    fields: [],
};

#[doc(hidden)]
impl Action {
    /// Whether this is a partition that puts both nodes in one group. Its targets must be numbers.
    pub fn groups_together(&self, one: NodeId, other: NodeId) -> bool {
        let Self::Partition { groups } = self else { return false };
        let group_of = |node: NodeId| groups.iter().position(|group| group.contains(&node.into()));
        group_of(one) == group_of(other)
    }
}

/// The facts of a fault that cuts links until `heal`.
const fn cut(kind: FaultKind) -> Facts<'static> {
    Facts::fault(kind).lasting(OngoingFault::Cut).why_no_change("these links were already cut")
}

fn link_to_itself(from: &[Target], to: &[Target]) -> Option<Mistake> {
    let ([sender], [receiver]) = (from, to) else { return None };
    sender.is_always(*receiver).then(|| Mistake {
        code: "E0216",
        key: "to",
        position: None,
        message: format!("{} has no link to itself", sender.in_message()),
        help: "use different nodes in `from` and `to`",
    })
}

fn nodes_on_both_sides(between: &[Target], and: &[Target]) -> impl Iterator<Item = Mistake> {
    let on_both =
        and.iter().enumerate().filter(|(_, node)| between.iter().any(|other| other.is_always(**node)));
    on_both.map(|(position, node)| Mistake {
        code: "E0206",
        key: "and",
        position: Some(position),
        message: format!("{} is on both sides", node.in_message()),
        help: "put each node on only one side",
    })
}
