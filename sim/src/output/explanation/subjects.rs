//! The nodes, entries, requests, operations and values that a failure is about.
//!
//! The operations of a wrong answer are in its evidence. The rest is read from the notation of the trace in its text, such as
//! `n1@3`. So a custom property or the message of a panic is explained like a built-in property if it uses the notation too.

use crate::base::history::{HistoryEvent, OperationId};
use crate::base::property::Property;
use crate::base::workloads::{Kind, KindExt};
use crate::engine::report::{RunReport, RunReportExt};
use crate::engine::trace::Recording;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};

/// The most subjects of one kind that are read from a text.
const NAMED_MAX: usize = 100;

/// Each list is in the order of the text, without repetitions.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Subjects {
    /// `n1` and `n1@3`. The node that broke the property comes first.
    pub(super) nodes: Vec<NodeId>,
    /// `n1@3`.
    pub(super) terms: Vec<(NodeId, Term)>,
    /// `7@2`.
    pub(super) entries: Vec<EntryId>,
    /// `7@2` and `index 7`.
    pub(super) indexes: Vec<LogIndex>,
    /// `request 4 of session 2`, as session and number.
    pub(super) request: Option<(u64, u64)>,
    /// `operation 5`. The one with the wrong answer comes first.
    pub(super) operations: Vec<OperationId>,
    /// `"a=5#7"` and `'a=5#7'`, without the quotes. Each has a digit, since a mere word is rarely unique in a run.
    pub(super) values: Vec<String>,
}

impl Subjects {
    pub(super) fn of(report: &RunReport, recording: &Recording) -> Self {
        let Some(found) = &report.violation else {
            return Self::new(None, report.missed.as_deref().unwrap_or_default());
        };
        let named = Self::new(found.node, &found.detail);
        if !matches!(found.property, Property::Linearizability | Property::StaleReads)
            && Kind::of(found.property).is_none()
        {
            return named;
        }
        // Commands and answers may contain anything, such as a key `n1`.
        let mut operations = named.operations;
        if let Some((wrong, others)) = report.evidence().operations.split_first() {
            operations = [wrong].into_iter().chain(others.iter().rev()).copied().collect();
        } else if operations.is_empty()
            && let Some(HistoryEvent::Completed { operation, .. }) = recording.history.last()
        {
            operations.push(*operation);
        }
        Self { operations, ..Self::default() }
    }

    pub(super) fn new(node: Option<NodeId>, text: &str) -> Self {
        let mut found = Self { nodes: Vec::from_iter(node), ..Self::default() };
        let words: Vec<&str> = text.split(|c: char| !c.is_alphanumeric() && c != '@').collect();
        let number = |word: &str| word.parse::<u64>().ok();
        for (position, word) in words.iter().enumerate() {
            let (name, term) =
                word.split_once('@').map_or((*word, None), |(name, term)| (name, number(term)));
            if let Some(node) = name.strip_prefix('n').and_then(number).and_then(NodeId::try_new) {
                add(&mut found.nodes, node);
                term.into_iter().for_each(|term| add(&mut found.terms, (node, Term(term))));
            }
            match (&words[..position], number(name), term) {
                (_, Some(index @ 1..), Some(term)) => {
                    add(&mut found.entries, EntryId::new(term, index));
                    add(&mut found.indexes, LogIndex(index));
                }
                ([.., "index"], Some(index @ 1..), _) => add(&mut found.indexes, LogIndex(index)),
                ([.., "operation"], Some(operation), _) => add(&mut found.operations, OperationId(operation)),
                ([.., "request", sequence, "of", "session"], Some(session), _) => {
                    found.request = found.request.or(number(sequence).map(|sequence| (session, sequence)));
                }
                _ => {}
            }
        }
        for quoted in ['"', '\''].into_iter().flat_map(|quote| text.split(quote).skip(1).step_by(2)) {
            if 2 < quoted.len() && quoted.contains(|c: char| c.is_ascii_digit()) && !quoted.contains(' ') {
                add(&mut found.values, quoted.to_owned());
            }
        }
        found
    }
}

fn add<T: PartialEq>(list: &mut Vec<T>, item: T) {
    if list.len() < NAMED_MAX && !list.contains(&item) {
        list.push(item);
    }
}
