//! Converts the events of a recorded run into the parts of a scenario: actions, operations, campaigns and rules.

use seaworthy_core::raft::ReadMode;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::{ClientId, HistoryEvent, RecordedEvent};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::network::{LossCause, Owner};
use seaworthy_engine::engine::trace::{AppliedAction, Detail, MessageLabel, Record, Recording};
use seaworthy_engine::interface::replica::{MessageFacts, MessageKind};
use seaworthy_engine::scenarios::model::{
    Action, OngoingFault, ReadModeName, Rule, Scenario, TimelineEvent, Verdict,
};
use seaworthy_engine::scenarios::scalar::Target;

/// The applied actions with their times, with or without those of the recovery check.
///
/// A `heal` of a nemesis restores only the links that this nemesis has cut, but a `heal` on the timeline restores all links. So
/// the cuts of others are repeated after it. The same holds for `unclog`.
pub(super) fn timeline_of(actions: &[AppliedAction], recovery_check: bool) -> Vec<TimelineEvent> {
    let mut events: Vec<TimelineEvent> = Vec::new();
    let mut in_force: Vec<&AppliedAction> = Vec::new();
    for applied in actions.iter().filter(|applied| recovery_check || applied.owner != Owner::RecoveryCheck) {
        let at = applied.at - Time::ZERO;
        events.push(TimelineEvent { at, action: applied.action.clone() });
        let repaired = match applied.action {
            Action::Heal {} => OngoingFault::Cut,
            Action::Unclog {} => OngoingFault::Clogged,
            _ => {
                if matches!(applied.action.facts().begins, Some(OngoingFault::Cut | OngoingFault::Clogged)) {
                    in_force.push(applied);
                }
                continue;
            }
        };
        let is_of_repaired_kind =
            |fault: &AppliedAction| fault.action.facts().begins.as_ref() == Some(&repaired);
        let is_reached_by_repair =
            |fault: &AppliedAction| applied.owner == Owner::Timeline || fault.owner == applied.owner;
        in_force.retain(|fault| !(is_of_repaired_kind(fault) && is_reached_by_repair(fault)));
        for fault in in_force.iter().filter(|fault| is_of_repaired_kind(fault)) {
            events.push(TimelineEvent { at, action: fault.action.clone() });
        }
    }
    events
}

/// The actions that repair all faults before the liveness phase, if the run got there.
pub(super) fn healing(recording: &Recording) -> Vec<TimelineEvent> {
    let healed = recording.trace.iter().find(|line| matches!(line.record, Some(Record::Healed)));
    let Some(at) = healed.map(|line| line.at - Time::ZERO) else { return Vec::new() };
    let begun = recording.applied.iter().filter_map(|applied| applied.action.facts().begins);
    let needs_own_repair = |fault: &OngoingFault| {
        matches!(
            fault,
            OngoingFault::Paused(_)
                | OngoingFault::FullDisk(_)
                | OngoingFault::HeldMessages
                | OngoingFault::HeldSyncs(_)
        )
    };
    let repairs = begun.filter(needs_own_repair).filter_map(OngoingFault::repair);
    let mut actions: Vec<Action> = Vec::new();
    for action in repairs.chain([Action::Heal {}, Action::Unclog {}, Action::Restart(vec![Target::All])]) {
        if !actions.contains(&action) {
            actions.push(action);
        }
    }
    actions.into_iter().map(|action| TimelineEvent { at, action }).collect()
}

/// Replaces membership changes, which operators retry, by the single requests that they sent.
pub(super) fn write_instructions(events: &mut Vec<TimelineEvent>, recording: &Recording) {
    use seaworthy_engine::engine::trace::InstructionName::ChangeMembership;
    let changes: Vec<TimelineEvent> =
        events.extract_if(.., |event| is_retried_change(&event.action)).collect();
    let requests = recording.trace.iter().filter_map(|line| match line.record {
        Some(Record::Instructed { node, instruction: ChangeMembership }) => {
            Some((line.at - Time::ZERO, node))
        }
        _ => None,
    });
    let mut previous = None;
    for (at, node) in requests {
        // The request belongs to the latest change that had begun by then.
        let Some(number) = changes.partition_point(|change| change.at <= at).checked_sub(1) else { continue };
        let Action::ChangeMembership { add, learn, remove, .. } = &changes[number].action else { continue };
        let node = Some(node.into());
        // The first request adds new voters as learners.
        let adds_learners = !add.is_empty() && previous != Some(number);
        previous = Some(number);
        let action = if adds_learners {
            Action::ChangeMembership { add: Vec::new(), learn: add.clone(), remove: Vec::new(), node }
        } else {
            Action::ChangeMembership { add: add.clone(), learn: learn.clone(), remove: remove.clone(), node }
        };
        events.push(TimelineEvent { at, action });
    }
}

fn is_retried_change(action: &Action) -> bool {
    matches!(action, Action::ChangeMembership { node: None, .. })
}

/// The latency of a client's request.
const REQUEST_LATENCY: Span = Span::millis(1);

/// The operations of the first `clients` clients. Each is sent to the node that the client asked last, which is the one
/// that answered, if any did.
pub(super) fn operations(recording: &Recording, clients: u32) -> Vec<TimelineEvent> {
    let mut asked: SortedMap<ClientId, Vec<(Time, NodeId)>> = SortedMap::new();
    for line in &recording.trace {
        match line.record {
            Some(Record::RequestDelivered { client, node }) => {
                asked.get_or_default(client).push((line.at, node))
            }
            // For a server, the replies show whom the client asked, because it gets packets instead of requests.
            Some(Record::ReplyDelivered { client, node }) if recording.is_of_server => {
                asked.get_or_default(client).push((line.at, node));
            }
            _ => {}
        }
    }
    let ends = SortedMap::from_iter(recording.history.iter().filter_map(|event| match event {
        HistoryEvent::Completed { operation, at, .. } => Some((*operation, *at)),
        HistoryEvent::Invoked { .. } => None,
    }));
    let to_timeline = |event: &RecordedEvent| {
        let HistoryEvent::Invoked { operation, client, command, mode, at } = event else { return None };
        let until = ends.get(operation).copied().unwrap_or(Time(u64::MAX));
        let all_requests = asked.get(client).map(Vec::as_slice).unwrap_or_default();
        let first = all_requests.partition_point(|(when, _)| when < at);
        let end = all_requests.partition_point(|(when, _)| *when <= until);
        let requests = &all_requests[first..end];
        let node = requests.last().map(|(_, node)| *node);
        let at = if recording.is_of_server {
            *at - Time::ZERO
        } else {
            // Skip the requests to other nodes: the operation begins just in time for the first of its final requests to `node`.
            let (arrival, _) = requests.iter().rev().take_while(|(_, other)| Some(*other) == node).last()?;
            let latency = (*arrival - *at).min(REQUEST_LATENCY);
            (*arrival - Time::ZERO) - latency
        };
        if clients < client.0 {
            return None;
        }
        Some(TimelineEvent { at, action: invoke(*client, &command.text, *mode, node) })
    };
    recording.history.iter().filter_map(to_timeline).collect()
}

fn invoke(client: ClientId, command: &str, mode: ReadMode, node: Option<NodeId>) -> Action {
    Action::Invoke {
        client: client.0,
        command: command.to_owned(),
        node: node.map(Target::from),
        stay: false,
        read: ReadModeName::non_default(mode),
    }
}

/// Changes the number of the client, if the action has one.
pub fn renumber(action: &mut Action, number: impl FnOnce(u32) -> u32) {
    if let Action::Invoke { client, .. } | Action::CutClient { client, .. } = action {
        *client = number(*client);
    }
}

/// Removes the `cut_client` actions of clients that are gone, because they would make the scenario invalid.
pub fn without_cuts_of_absent_clients(scenario: Scenario) -> Scenario {
    let stays = |event: &&TimelineEvent| match event.action {
        Action::CutClient { client, .. } => scenario.has_client(client),
        _ => true,
    };
    Scenario { timeline: scenario.timeline.iter().filter(stays).cloned().collect(), ..scenario }
}

/// All campaigns of the run. If `plain`, only those that went beyond PreVote, without those of leadership transfers.
pub(super) fn campaigns(recording: &Recording, plain: bool) -> Vec<TimelineEvent> {
    let mut events = Vec::new();
    let mut cause = None;
    for line in &recording.trace {
        let Some(record) = line.record else { continue };
        let candidate =
            if plain { real_candidate(record, cause) } else { candidate_after_timeout(record, cause) };
        if let Some(node) = candidate {
            events.push(TimelineEvent { at: line.at - Time::ZERO, action: Action::Campaign(node.into()) });
            cause = None;
        } else if begins_step(&record) {
            cause = Some(record);
        }
    }
    events
}

/// The node that becomes a candidate in `record`, unless a leadership transfer is the `cause`.
fn real_candidate(record: Record, cause: Option<Record>) -> Option<NodeId> {
    let Record::Became { role: Role::Candidate, node, .. } = record else { return None };
    let is_transfer =
        matches!(cause, Some(Record::Delivered { message }) if message.kind == MessageKind::TimeoutNow);
    (!is_transfer).then_some(node)
}

/// The node whose timeout is the `cause`, if `record` shows that it begins an election or a PreVote round.
fn candidate_after_timeout(record: Record, cause: Option<Record>) -> Option<NodeId> {
    let Some(Record::Timeout { node }) = cause else { return None };
    let campaigns = match record {
        Record::Became { role: Role::PreCandidate | Role::Candidate, .. } => true,
        Record::Sent { message, .. } | Record::Lost { message, .. } => {
            message.kind == MessageKind::PreVote && message.from == node
        }
        _ => false,
    };
    campaigns.then_some(node)
}

/// Whether the record is the first of a step, and the cause of the records that follow.
fn begins_step(record: &Record) -> bool {
    matches!(
        record,
        Record::Delivered { .. }
            | Record::Timeout { .. }
            | Record::Campaign { .. }
            | Record::RequestDelivered { .. }
            | Record::Instructed { .. }
            | Record::Synced { .. }
            | Record::Booted { .. }
    )
}

/// A message between nodes.
pub(super) struct SentMessage {
    pub(super) at: Time,
    /// The facts include the full kind that rules see, such as `Message(Append)`.
    pub(super) facts: MessageFacts,
    /// What became of the message. This is `None` if its link was cut, because that cut is already on the timeline.
    verdict: Option<Verdict>,
}

/// The messages of a run, in the order in which rules count them.
pub(super) fn sent_messages(recording: &Recording) -> Vec<SentMessage> {
    let mut in_flight: Vec<(Time, MessageFacts)> = Vec::new();
    let mut sent: Vec<SentMessage> = Vec::new();
    let details = recording.details.iter();
    let mut inner_kinds = details
        .filter_map(|placed| match placed.detail {
            Detail::Label(MessageLabel::Wraps(inner)) => Some((placed.lines_before - 1, inner)),
            _ => None,
        })
        .peekable();
    for (position, line) in recording.trace.iter().enumerate() {
        let at = line.at;
        let inner = inner_kinds.next_if(|(line, _)| *line == position).map(|(_, inner)| inner);
        let with_full_kind = |message: MessageFacts| MessageFacts {
            kind: inner.map_or(message.kind, |inner| message.kind.wrapping(inner)),
            ..message
        };
        match line.record {
            Some(Record::Sent { message, arrival }) => {
                in_flight.push((arrival, message));
                sent.push(SentMessage {
                    at,
                    facts: with_full_kind(message),
                    verdict: Some(Verdict::Delay(arrival - at)),
                });
            }
            Some(Record::Duplicated { message, arrival }) => {
                in_flight.push((arrival, message));
                if let Some(original) = sent.last_mut() {
                    original.verdict = Some(Verdict::Duplicate(arrival - at));
                }
            }
            // This needs no rule, because the action that has dropped the message stays on the timeline.
            Some(Record::Lost { cause: LossCause::Dropped, .. }) => {}
            Some(Record::Lost { message, cause }) => {
                // A message that is lost on arrival was already listed when it was sent.
                if let Some(arrived) = in_flight.iter().position(|flight| *flight == (at, message)) {
                    in_flight.swap_remove(arrived);
                    continue;
                }
                let is_dropped = matches!(cause, LossCause::Random | LossCause::Full | LossCause::Rule);
                sent.push(SentMessage {
                    at,
                    facts: with_full_kind(message),
                    verdict: is_dropped.then_some(Verdict::Drop),
                });
            }
            // Forget this message, and any whose time of arrival has passed: those were held back.
            Some(Record::Delivered { message }) => {
                in_flight.retain(|&(arrival, other)| at <= arrival && (arrival, other) != (at, message))
            }
            _ => {}
        }
    }
    sent
}

/// A rule for each message that was lost, duplicated, or did not arrive after the `usual` latency.
pub(super) fn message_rules(recording: &Recording, usual: Span) -> Vec<Rule> {
    let sent = sent_messages(recording);
    let mut kinds: Vec<MessageKind> = Vec::new();
    for message in &sent {
        if !kinds.contains(&message.facts.kind) {
            kinds.push(message.facts.kind);
        }
    }
    let mut counts: SortedMap<(NodeId, NodeId, MessageKind), u64> = SortedMap::new();
    let mut rules = Vec::new();
    for SentMessage { facts, verdict, .. } in sent {
        // A rule for `Message` also counts each `Message(Append)`.
        for kind in kinds.iter().filter(|kind| kind.covers(facts.kind)) {
            *counts.get_or_default((facts.from, facts.to, *kind)) += 1;
        }
        let count = *counts.get_or_default((facts.from, facts.to, facts.kind));
        if let Some(verdict) = verdict
            && verdict != Verdict::Delay(usual)
        {
            rules.push(rule_for(&facts, count, verdict));
        }
    }
    rules
}

fn rule_for(message: &MessageFacts, nth: u64, verdict: Verdict) -> Rule {
    Rule {
        from: Some(message.from.into()),
        to: Some(message.to.into()),
        kind: Some(message.kind),
        term: None,
        with_entries: None,
        nth: Some(nth),
        after: None,
        before: None,
        verdict,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::scenarios::model::Workload;

    fn cut(client: u32) -> Action {
        Action::CutClient { client, from: vec![Target::Node(1)] }
    }

    #[test]
    fn a_cut_client_stays_cut_when_another_nemesis_heals() {
        let applied = [(0, cut(1)), (1, Action::Heal {}), (0, Action::Heal {})].map(|(nemesis, action)| {
            AppliedAction { at: Time::ZERO, owner: Owner::Nemesis(nemesis), action }
        });
        let written = Vec::from_iter(timeline_of(&applied, false).into_iter().map(|event| event.action));
        assert_eq!(written, [cut(1), Action::Heal {}, cut(1), Action::Heal {}]);
    }

    #[test]
    fn the_cut_of_a_client_goes_with_the_client() {
        let mut scenario = Scenario::named("x", "It holds.");
        scenario.workload = Some(Workload { clients: 1, ..Workload::default() });
        let asks = invoke(ClientId(3), "GET k", ReadMode::Leader, None);
        scenario.timeline.extend(
            [cut(1), cut(2), cut(3), asks.clone()].map(|action| TimelineEvent { at: Span::ZERO, action }),
        );
        let left = without_cuts_of_absent_clients(scenario).timeline.into_iter().map(|event| event.action);
        assert_eq!(Vec::from_iter(left), [cut(1), cut(3), asks]);
    }
}
