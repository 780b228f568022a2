//! Describes a cycle of transactions, edge by edge.

use super::Lists;
use super::graph::{Edge, Kind};
use crate::sentence::{Sentence, sentence};
use crate::workloads::anomaly::Anomaly;
use crate::workloads::operation::shown;
use crate::workloads::record::Record;
use crate::workloads::rule::Rule;

/// The maximum number of edges to describe.
const DESCRIBED_MAX: usize = 20;

pub(super) fn anomaly(record: &Record, lists: &Lists, rule: Rule, mut cycle: Vec<Edge>) -> Anomaly {
    // The cycle starts at the transaction that was acknowledged last, because that one completed it.
    let acknowledged_at =
        |transaction: usize| record.is_acknowledged(transaction).then(|| record.end(transaction));
    let last = (0..cycle.len()).max_by_key(|place| acknowledged_at(cycle[*place].from as usize));
    cycle.rotate_left(last.unwrap_or(0));
    let members: Vec<usize> = cycle.iter().map(|edge| edge.from as usize).collect();
    // The transactions at both ends of the described edges get the labels T1, T2 and so on.
    let named = &members[..members.len().min(DESCRIBED_MAX + 1)];
    let label = |transaction: usize| match named.iter().position(|member| *member == transaction) {
        Some(place) => sentence!("T{}", place + 1),
        None => record.name(transaction),
    };
    let mut text = sentence!(
        "{}: {} transactions form a cycle, in which each must come before the next",
        title(rule),
        cycle.len()
    );
    for member in named {
        text.push(sentence!(". {} is {}", label(*member), record.name(*member)));
    }
    let mut reasons =
        Vec::from_iter(cycle.iter().take(DESCRIBED_MAX).map(|edge| reason(lists, edge, &label)));
    for (edge, reason) in cycle.iter().zip(&reasons) {
        let before = label(edge.from as usize);
        let after = label(edge.to as usize);
        text.push(sentence!(". {} comes before {}, since {}", before, after, *reason));
    }
    if DESCRIBED_MAX < cycle.len() {
        let rest = sentence!("{} more steps lead back to T1", cycle.len() - DESCRIBED_MAX);
        text.push(sentence!(". {}", rest));
        reasons.push(rest);
    }
    let mut anomaly = Anomaly::new(rule, text).with_operations(members);
    anomaly.reasons = reasons;
    anomaly
}

fn title(rule: Rule) -> &'static str {
    match rule {
        Rule::TransactionsWriteCycle => "write cycle (G0)",
        Rule::TransactionsCircularFlow => "circular information flow (G1c)",
        Rule::TransactionsLostUpdate => "lost update (G-cursor)",
        Rule::TransactionsReadSkew => "read skew (G-single)",
        Rule::TransactionsLongFork => "long fork (G-nonadjacent)",
        Rule::TransactionsWriteSkew => "write skew (G2-item)",
        _ => "real-time order violated",
    }
}

/// Says why the transaction `edge.from` comes before `edge.to`, as a clause.
fn reason(lists: &Lists, edge: &Edge, label: &dyn Fn(usize) -> Sentence) -> Sentence {
    let before = label(edge.from as usize);
    let after = label(edge.to as usize);
    let list = &lists[edge.list as usize];
    let name = list.name();
    let value = |element: u32| shown(list.value(element as usize));
    let first_reader = |element: u32| {
        list.elements[element as usize].position.map(|position| label(list.order[position].reader))
    };
    match edge.kind {
        Kind::Time | Kind::Link => sentence!("{} ended before {} began", before, after),
        Kind::Read => {
            sentence!("{} read {} and saw {}, which {} appended", after, name, value(edge.earlier), before)
        }
        Kind::Miss => sentence!(
            "{} read {} without seeing {}, which {} appended",
            before,
            name,
            value(edge.later),
            after
        ),
        Kind::Write | Kind::AssumedWrite => {
            let earlier = value(edge.earlier);
            let later = value(edge.later);
            match (first_reader(edge.earlier), first_reader(edge.later)) {
                (_, Some(reader)) => {
                    sentence!(
                        "{} read {} and saw {} (from {}) before {} (from {})",
                        reader,
                        name,
                        earlier,
                        before,
                        later,
                        after
                    )
                }
                (Some(reader), None) => {
                    sentence!(
                        "{} read {} and saw {} (from {}) but not {} (from {})",
                        reader,
                        name,
                        earlier,
                        before,
                        later,
                        after
                    )
                }
                (None, None) => sentence!(
                    "they appended {} and {} to {}, and the opposite order leads to a cycle too",
                    earlier,
                    later,
                    name
                ),
            }
        }
    }
}
