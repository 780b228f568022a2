//! Wrong answers, found by trying the orders of a key's operations on the store itself.

use super::Run;
use seaworthy_core::kv::{Command, Store};
use seaworthy_core::raft::ReadMode;
use seaworthy_engine::base::history::{Completion, HistoryEvent};
use std::collections::{BTreeMap, BTreeSet};

struct Operation<'a> {
    command: Command,
    is_stale: bool,
    /// The positions of its two events. Without an answer it never ends.
    began: usize,
    ended: usize,
    answer: Option<&'a str>,
}

/// The operations on the key of the last answer, without those that had no effect. That answer comes last.
fn of_last_key<'a>(run: &Run<'a>) -> Vec<Operation<'a>> {
    let mut all = BTreeMap::new();
    for (position, event) in run.recording.history.iter().enumerate() {
        match event {
            HistoryEvent::Invoked { operation, command, mode, .. } => {
                let command = Command::parse(&command.text).unwrap();
                let is_stale = *mode == ReadMode::Stale && command.is_read();
                all.insert(
                    operation,
                    Operation { command, is_stale, began: position, ended: usize::MAX, answer: None },
                );
            }
            HistoryEvent::Completed { operation, completion: Completion::Ok(answer), .. } => {
                let operation = all.get_mut(operation).unwrap();
                (operation.ended, operation.answer) = (position, Some(answer.as_str()));
            }
            HistoryEvent::Completed { operation, completion: Completion::Failed, .. } => {
                all.get_mut(operation).unwrap().ended = position;
            }
            HistoryEvent::Completed { .. } => {}
        }
    }
    let ended = all.values().filter(|it| it.ended != usize::MAX);
    let key = ended.max_by_key(|it| it.ended).map(|last| last.command.key().clone());
    let counts = |it: &Operation<'_>| it.answer.is_some() || it.ended == usize::MAX && !it.command.is_read();
    let mut kept =
        Vec::from_iter(all.into_values().filter(|it| Some(it.command.key()) == key.as_ref() && counts(it)));
    kept.sort_by_key(|it| it.answer.map(|_| it.ended));
    kept
}

pub(super) fn have_no_order(run: &Run<'_>) -> bool {
    let mut operations = of_last_key(run);
    operations.retain(|operation| !operation.is_stale);
    let mut seen = BTreeSet::new();
    let mut stack = vec![(vec![false; operations.len()], Store::default())];
    while let Some((is_done, store)) = stack.pop() {
        let open = || operations.iter().enumerate().filter(|(place, _)| !is_done[*place]);
        let first_end = open().map(|(_, operation)| operation.ended).min();
        let Some(first_end) = first_end.filter(|end| *end != usize::MAX) else { return false };
        for (place, operation) in open().filter(|(_, operation)| operation.began < first_end) {
            let (mut is_done, mut store) = (is_done.clone(), store.clone());
            let answer = store.execute(&operation.command).to_string();
            is_done[place] = true;
            if operation.answer.is_none_or(|given| given == answer)
                && seen.insert((is_done.clone(), store.hash()))
            {
                stack.push((is_done, store));
            }
        }
        assert!(seen.len() < 2_000_000, "{} has too many orders", run.scenario.name);
    }
    true
}

/// The last answer is that of a stale read, and has a value that was never written to its key.
pub(super) fn read_is_invented(run: &Run<'_>) -> bool {
    let operations = of_last_key(run);
    let Some(Operation { is_stale: true, answer: Some(answer), .. }) = operations.last() else {
        return false;
    };
    let mut writes = operations.iter().filter(|it| !it.command.is_read()).map(|it| it.command.to_string());
    answer.starts_with('"')
        && !writes.any(|write| answer.ends_with(&format!("{}\"", write.rsplit(' ').next().unwrap())))
}
