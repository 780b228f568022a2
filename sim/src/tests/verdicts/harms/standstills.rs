//! Clusters and nodes that make no progress.

use super::Run;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::history::{Completion, HistoryEvent};
use seaworthy_engine::base::observation::{RequestKind, View};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::trace::{Detail, Record, Write};
use std::collections::{BTreeMap, BTreeSet};

/// A request that has reached a node.
struct Request {
    at: Time,
    node: NodeId,
    kind: RequestKind,
    answered_at: Option<Time>,
    is_refused: bool,
}

impl Request {
    fn is_write(&self) -> bool {
        matches!(self.kind, RequestKind::Write { .. })
    }
}

/// Without stale reads, which every node answers.
fn requests(run: &Run<'_>) -> Vec<Request> {
    let mut all = BTreeMap::new();
    for placed in &run.recording.details {
        match &placed.detail {
            Detail::RequestArrived(token, kind) if *kind != RequestKind::Read(ReadMode::Stale) => {
                let mut lines = run.recording.trace[..placed.lines_before].iter().rev();
                let node = lines.find(|line| matches!(line.record, Some(Record::RequestDelivered { .. })));
                let (at, node, kind) = (placed.at, node.unwrap().node.unwrap(), *kind);
                all.insert(token, Request { at, node, kind, answered_at: None, is_refused: false });
            }
            Detail::ReplySent { token, refusal } => {
                if let Some(request) = all.get_mut(token) {
                    (request.answered_at, request.is_refused) =
                        (refusal.is_none().then_some(placed.at), refusal.is_some());
                }
            }
            _ => {}
        }
    }
    all.into_values().collect()
}

fn views<'a>(run: &'a Run<'_>) -> impl DoubleEndedIterator<Item = (Time, &'a View)> {
    run.details()
        .filter_map(|(at, detail)| if let Detail::State(view) = detail { Some((at, &**view)) } else { None })
}

/// The last views of the nodes that run at the end, if the faults have been over for the time that the cluster has to recover.
fn after_recovery<'a>(run: &'a Run<'_>) -> Option<Vec<&'a View>> {
    let since = run.ago(run.scenario.time_to_recover());
    run.records().find(|(at, record)| *record == Record::Healed && *at <= since)?;
    let mut last = BTreeMap::from_iter(views(run).map(|(_, view)| (view.node, view)));
    last.retain(|node, _| run.records().all(|(_, record)| record != Record::ShutDown { node: *node }));
    Some(last.into_values().collect())
}

/// The last input of a node has no state after it.
pub(super) fn node_stops_in_its_step(run: &Run<'_>) -> bool {
    let mut last = run.recording.details.iter().filter(|placed| placed.step == run.last_step);
    let is_handled = |record: &Record| record.is_input() || matches!(record, Record::Booted { .. });
    let has_input = run
        .recording
        .trace
        .iter()
        .any(|line| line.step == run.last_step && line.record.as_ref().is_some_and(is_handled));
    has_input && !last.any(|placed| matches!(placed.detail, Detail::State(_)))
}

/// Some node is in a later term than each leader.
pub(super) fn has_no_leader(run: &Run<'_>) -> bool {
    after_recovery(run).is_some_and(|views| {
        let led =
            views.iter().filter(|view| view.role == Role::Leader && view.membership.contains(view.node));
        led.map(|view| view.term).max() < views.iter().map(|view| view.term).max()
    })
}

/// A client has had no answer in the last half of the time to recover, although its requests have reached living nodes.
pub(super) fn living_nodes_do_not_answer(run: &Run<'_>) -> bool {
    let since = run.ago(Span(run.scenario.time_to_recover().0 / 2));
    let mut waiting = BTreeSet::from_iter(run.records().filter_map(|(at, record)| match record {
        Record::RequestDelivered { client, .. } if since <= at => Some(client),
        _ => None,
    }));
    for event in &run.recording.history {
        if let HistoryEvent::Completed { client, completion: Completion::Ok(_), at, .. } = event
            && since <= *at
        {
            waiting.remove(client);
        }
    }
    after_recovery(run).is_some() && !waiting.is_empty()
}

pub(super) fn member_lags(run: &Run<'_>) -> bool {
    after_recovery(run).is_some_and(|views| {
        let end = views.iter().map(|view| view.last).max().unwrap_or_default();
        let is_member = |node| views.iter().any(|view| view.membership.contains(node));
        views.iter().any(|view| is_member(view.node) && (view.last != end || view.applied < end.index))
    })
}

/// The run has ended while an operator has been asking for the same thing for the whole time that it may take.
pub(super) fn operator_waits(run: &Run<'_>) -> bool {
    let mut asked =
        run.recording.applied.iter().rev().filter(|applied| applied.owner == Owner::RecoveryCheck);
    let Some(last) = asked.next() else { return has_no_leader(run) || member_lags(run) };
    let first = asked.take_while(|earlier| earlier.action == last.action).last().unwrap_or(last);
    first.at <= run.ago(run.scenario.time_to_recover())
}

pub(super) fn time_stands_still(run: &Run<'_>) -> bool {
    1_000
        < run
            .records()
            .filter(|(at, record)| *at == run.end && matches!(record, Record::Timeout { .. }))
            .count()
}

/// Whether such requests have arrived since then, and none was answered.
fn are_unanswered(run: &Run<'_>, since: Time, is_such: impl Fn(&Request) -> bool) -> bool {
    let such = Vec::from_iter(requests(run).into_iter().filter(is_such));
    such.iter().any(|request| since < request.at)
        && such.iter().all(|request| request.answered_at <= Some(since))
}

pub(super) fn kind_of_request_is_unanswered(run: &Run<'_>) -> bool {
    [false, true]
        .into_iter()
        .any(|is_write| are_unanswered(run, run.timeouts_ago(4), |it| it.is_write() == is_write))
}

pub(super) fn node_answers_no_read(run: &Run<'_>) -> bool {
    are_unanswered(run, run.timeouts_ago(5), |request| Some(request.node) == run.node && !request.is_write())
}

pub(super) fn nothing_is_committed(run: &Run<'_>) -> bool {
    let since = run.timeouts_ago(20);
    let commit = |until| views(run).filter(|(at, _)| *at <= until).map(|(_, view)| view.commit).max();
    Time::ZERO < since && commit(since) == commit(run.end)
}

/// The log of the node has not changed for ten timeouts, and lacks what another node has committed.
pub(super) fn log_stands_still(run: &Run<'_>) -> bool {
    let own = || views(run).filter(|(_, view)| Some(view.node) == run.node);
    let Some((_, last)) = own().next_back() else { return false };
    own().all(|(at, view)| at <= run.timeouts_ago(10) || view.last == last.last)
        && views(run).any(|(_, view)| last.commit < view.commit)
}

/// The last four writes to the log of the node are snapshots, over more than three timeouts.
pub(super) fn gets_only_snapshots(run: &Run<'_>) -> bool {
    let writes = run.details().rev().filter_map(|(at, detail)| match detail {
        Detail::Wrote(node, write) if Some(*node) == run.node && !matches!(write, Write::HardState(_)) => {
            Some((at, write))
        }
        _ => None,
    });
    let times =
        Vec::from_iter(writes.map_while(|(at, write)| matches!(write, Write::Snapshot(_)).then_some(at)));
    4 <= times.len() && times[3] < run.timeouts_ago(3)
}

/// The node has refused one write six times, and no node has answered it.
pub(super) fn refuses_again_and_again(run: &Run<'_>) -> bool {
    let all = requests(run);
    let refused = || all.iter().filter(|request| request.is_refused && Some(request.node) == run.node);
    refused().max_by_key(|request| request.at).is_some_and(|last| {
        let is_same = |request: &&Request| request.kind == last.kind;
        6 <= refused().filter(is_same).count()
            && all.iter().filter(is_same).all(|request| request.answered_at <= Some(run.timeouts_ago(5)))
    })
}

/// In the last ten timeouts, writes were answered less than half as often as ten earlier ones in a row, and each took long.
pub(super) fn writes_have_become_rare(run: &Run<'_>) -> bool {
    let answered =
        requests(run).into_iter().filter(Request::is_write).filter_map(|it| Some((it.answered_at?, it.at)));
    let mut answered = Vec::from_iter(answered);
    answered.sort();
    let since = run.timeouts_ago(10);
    let (early, late) = answered.split_at(answered.partition_point(|(at, _)| *at < since));
    let wait = |part: &[(Time, Time)]| {
        part.iter().map(|(end, start)| end.0 - start.0).sum::<u64>() / part.len().max(1) as u64
    };
    early.windows(11).any(|ten| {
        2 * late.len() as u64 * (ten[10].0 - ten[0].0).0 < 10 * (run.end - since).0
            && 4 * wait(ten) < wait(late)
    })
}
