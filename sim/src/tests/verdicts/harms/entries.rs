//! Entries and requests that were lost, replaced or repeated.

use super::Run;
use seaworthy_core::quorum::VoteResult;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId};
use seaworthy_engine::base::observation::RequestKind;
use seaworthy_engine::engine::trace::{Detail, Record, Write, WrittenLog};
use std::collections::{BTreeMap, BTreeSet};

type Request = (SessionId, u64);

struct Applied {
    id: EntryId,
    executed: bool,
    state_hash: u64,
    request: Option<Request>,
}

/// All applications of entries, by any node, in the order of time.
fn applied(run: &Run<'_>) -> Vec<Applied> {
    let requests =
        BTreeMap::from_iter(run.recording.details.iter().filter_map(|placed| match placed.detail {
            Detail::AppliedRequest(session, sequence) => Some((placed.lines_before, (session, sequence))),
            _ => None,
        }));
    let lines = (1..).zip(&run.recording.trace);
    Vec::from_iter(lines.filter_map(|(number, line)| match line.record? {
        Record::Applied { id, executed, state_hash, .. } => {
            Some(Applied { id, executed, state_hash, request: requests.get(&number).copied() })
        }
        _ => None,
    }))
}

/// Whether two of the pairs have the same key and different values.
fn conflict<K: Ord, V: PartialEq + Copy>(mut pairs: impl Iterator<Item = (K, V)>) -> bool {
    let mut first = BTreeMap::new();
    pairs.any(|(key, value)| *first.entry(key).or_insert(value) != value)
}

/// At one index, two nodes have applied different entries, or have been in different states.
pub(super) fn states_differ(run: &Run<'_>) -> bool {
    let applied = applied(run);
    let shown = run.details().filter_map(|(_, detail)| match detail {
        Detail::State(view) if view.snapshot.is_some() => Some((view.applied, view.state_hash)),
        _ => None,
    });
    conflict(applied.iter().map(|it| (it.id.index, (it.id.term, it.request))))
        || conflict(applied.iter().map(|it| (it.id.index, it.state_hash)).chain(shown))
}

pub(super) fn request_runs_twice(run: &Run<'_>) -> bool {
    conflict(applied(run).iter().filter(|it| it.executed).filter_map(|it| Some((it.request?, it.id.index))))
}

/// Whether a request is new, and the limits have not ended its session before the index `now`.
fn must_run(run: &Run<'_>, applied: &[Applied], (session, sequence): Request, now: LogIndex) -> bool {
    let earlier = applied.iter().filter(|it| it.id.index < now);
    let uses = BTreeMap::from_iter(earlier.filter_map(|it| {
        let (session, sequence) = it.request?;
        let session = if session == SessionId::ZERO { SessionId(it.id.index.0) } else { session };
        Some((it.id.index.0, (session, it.executed.then_some(sequence))))
    }));
    let own = || uses.iter().filter(|(_, (other, _))| *other == session);
    let Some((last_use, _)) = own().next_back() else { return false };
    let others = BTreeSet::from_iter(
        uses.range(last_use + 1..)
            .filter(|(index, (other, ran))| ran.is_some() || other.0 == **index)
            .map(|(_, (other, _))| other),
    );
    let limits = run.scenario.cluster.session_limits();
    own().all(|(_, (_, ran))| *ran < Some(sequence))
        && now.0 <= last_use + limits.session_lifetime.get()
        && others.len() < limits.max_sessions.get() as usize
}

pub(super) fn new_request_is_dropped(run: &Run<'_>) -> bool {
    let applied = applied(run);
    let last = applied.last().filter(|last| !last.executed);
    last.is_some_and(|last| {
        last.request.is_some_and(|request| must_run(run, &applied, request, last.id.index))
    })
}

/// The last reply is one to a write that should run, and has not.
pub(super) fn open_session_is_refused(run: &Run<'_>) -> bool {
    let mut details = run.details().rev().map(|(_, detail)| detail);
    let Some(Detail::ReplySent { token, refusal: None }) =
        details.find(|it| matches!(it, Detail::ReplySent { .. }))
    else {
        return false;
    };
    let arrival = details.find(|it| matches!(it, Detail::RequestArrived(other, _) if other == token));
    let Some(Detail::RequestArrived(_, RequestKind::Write { session, sequence })) = arrival else {
        return false;
    };
    let applied = applied(run);
    let end = applied.iter().map(|it| it.id.index).max().unwrap_or_default();
    must_run(run, &applied, (*session, *sequence), end.next())
}

/// The logs of all nodes, rebuilt from their writes, and what the last step has done to a disk.
#[derive(Default)]
struct Logs {
    in_memory: BTreeMap<NodeId, WrittenLog>,
    on_disk: BTreeMap<NodeId, WrittenLog>,
    committed: BTreeMap<LogIndex, EntryId>,
    commits_differ: bool,
    /// The entries that a disk has lost in the last step.
    lost: Vec<EntryId>,
    restart_has_lost: bool,
    has_gap: bool,
}

fn holds(log: &WrittenLog, id: EntryId) -> bool {
    id.index <= log.snapshot.index || log.entries.contains(&id)
}

impl Logs {
    fn of(run: &Run<'_>) -> Self {
        let mut logs = Self::default();
        let mut known_commit = BTreeMap::new();
        for placed in &run.recording.details {
            let is_last = run.last_step <= placed.step;
            match &placed.detail {
                Detail::Booted { node, snapshot, entries } => {
                    let log = WrittenLog::new(*snapshot, entries);
                    logs.in_memory.insert(*node, log.clone());
                    known_commit.remove(node);
                    if let Some(before) = logs.on_disk.insert(*node, log).filter(|_| is_last) {
                        logs.compare(*node, &before);
                        logs.restart_has_lost = !logs.lost.is_empty();
                    }
                }
                Detail::Wrote(node, write) => {
                    let removed = logs.in_memory.entry(*node).or_default().apply(write);
                    if !removed.is_empty() {
                        known_commit.remove(node);
                    }
                }
                Detail::Durable(node, write) => {
                    let before = is_last.then(|| logs.on_disk[node].clone());
                    logs.on_disk.entry(*node).or_default().apply(write);
                    if let Some(before) = before {
                        logs.compare(*node, &before);
                        logs.has_gap |=
                            matches!(write, Write::Entries { first, .. } if *first <= before.snapshot.index);
                    }
                }
                Detail::State(view) => {
                    let known = known_commit.insert(view.node, view.commit).unwrap_or_default();
                    let entries = logs.in_memory[&view.node].entries.iter().rev();
                    for id in entries.take_while(|id| known < id.index).filter(|id| id.index <= view.commit) {
                        logs.commits_differ |= logs.committed.entry(id.index).or_insert(*id) != id;
                    }
                }
                _ => {}
            }
        }
        logs
    }

    fn compare(&mut self, node: NodeId, before: &WrittenLog) {
        let after = &self.on_disk[&node];
        let held = [before.snapshot].into_iter().chain(before.entries.iter().copied());
        self.lost.extend(held.filter(|id| !holds(after, *id)));
        self.has_gap |=
            (after.snapshot.index.0 + 1..).zip(&after.entries).any(|(index, id)| index != id.index.0);
    }
}

pub(super) fn commits_differ(run: &Run<'_>) -> bool {
    Logs::of(run).commits_differ || states_differ(run)
}

/// In the last step a disk has lost a committed entry, and the other disks that have it are no majority of some configuration.
pub(super) fn committed_entry_is_lost(run: &Run<'_>) -> bool {
    let logs = Logs::of(run);
    let is_in_danger = |id: &EntryId| {
        let has_it = |node| Some(logs.on_disk.get(&node).is_some_and(|log| holds(log, *id)));
        run.details().any(|(_, detail)| {
            matches!(detail, Detail::State(view) if id.index <= view.commit && view.membership.voters.vote(has_it) != VoteResult::Won)
        })
    };
    logs.lost.iter().filter(|id| logs.committed.get(&id.index) == Some(id)).any(is_in_danger)
}

/// The last start has found less than was durable: fewer entries, an older snapshot, or an older term or vote.
pub(super) fn restart_loses_write(run: &Run<'_>) -> bool {
    let Some((_, Record::Booted { node, hard_state, .. })) = run.records().next_back() else { return false };
    let durable = run.details().rev().find_map(|(_, detail)| match detail {
        Detail::Durable(other, Write::HardState(state)) if *other == node => Some(*state),
        _ => None,
    });
    let order =
        |state: seaworthy_engine::base::observation::HardStateFact| (state.term, state.vote.is_some());
    Logs::of(run).restart_has_lost || durable.is_some_and(|durable| order(hard_state) < order(durable))
}

pub(super) fn disk_has_gap(run: &Run<'_>) -> bool {
    Logs::of(run).has_gap
}

pub(super) fn intact_disk_is_refused(run: &Run<'_>) -> bool {
    let Some((_, Record::Refused { node, .. })) = run.records().next_back() else { return false };
    run.records().all(|(_, record)| record != Record::Rotted { node })
}
