//! The explanation of a violation: the events of the trace that led to it.
//!
//! An event happened before another one if it came earlier at the same node or client, or sent the message that arrived
//! there (Lamport 1978). Only events that happened before the violation can have caused it: its causal past. Of these,
//! the explanation shows the ones that changed something: campaigns, votes, changes of role, entries that arrived, were
//! acknowledged or committed, faults, and lost messages. Heartbeats and similar messages are left out.

use crate::history::ClientId;
use crate::observation::Promise;
use crate::property::Property;
use crate::replica::{MessageFacts, MessageKind};
use crate::report::{FoundViolation, RunReport};
use crate::scenario::model::Action;
use crate::trace::{AppliedAction, Record, Recording, TraceLine};
use schemars::JsonSchema;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};
use std::collections::BTreeMap;

/// The definition of `property` as a sentence, with its source.
pub fn statement(property: Property) -> String {
    if let Property::Custom(name) = property {
        return format!("Custom property: {}.", name.0);
    }
    let schema = Property::json_schema(&mut schemars::SchemaGenerator::default()).to_value();
    let name = crate::report::property_name(property);
    let variants = schema["oneOf"].as_array().expect("there are several properties");
    let variant = variants.iter().find(|variant| variant["const"] == name.as_str());
    let statement = variant.and_then(|variant| variant["description"].as_str());
    statement.expect("every property is described").replace('\n', " ")
}

/// How many lines of an explanation are printed.
pub const EXPLANATION_LINES: usize = 28;

/// The explanation as text: the definition of the violated property, if there is one, and the events that led there.
pub fn explain(report: &RunReport, recording: &Recording) -> Vec<String> {
    let statement = report.violation.as_ref().map(|found| format!("  {}", statement(found.property)));
    let lines =
        explanation_lines(report, recording, EXPLANATION_LINES).into_iter().map(|line| line.to_string());
    statement.into_iter().chain(lines).collect()
}

/// The events that led to the violation of a run, or to its end if there is no violation, in at most `limit` lines.
pub fn explanation_lines(report: &RunReport, recording: &Recording, limit: usize) -> Vec<TraceLine> {
    // The cluster has no part in these.
    if matches!(report.violated(), Some(Property::DeterministicApplication | Property::CompleteEncoding)) {
        return Vec::new();
    }
    let past = CausalPast::of(report.violation.as_ref(), &recording.trace);
    let detail = report.violation.as_ref().map_or("", |found| &found.detail);
    let is_about_answers =
        matches!(report.violated(), Some(Property::Linearizability | Property::StaleReads));
    let mut explanation = Explanation {
        detail,
        is_about_answers,
        has_other_messages: false,
        acknowledged: BTreeMap::new(),
        lost: Vec::new(),
        lines: Vec::new(),
    };
    let mut actions = recording.actions.iter().peekable();
    for (line, inside) in recording.trace.iter().zip(&past.inside) {
        while let Some(applied) = actions.next_if(|applied| applied.at <= line.at) {
            explanation.action(applied, line.step);
        }
        if *inside {
            explanation.line(line);
        }
    }
    explanation.into_lines(limit)
}

/// Number of events in the causal past of the violation: received messages, timeouts, requests, instructions, crashes
/// and restarts. A model checker calls this the depth.
pub fn causal_depth(report: &RunReport, recording: &Recording) -> u64 {
    let past = CausalPast::of(report.violation.as_ref(), &recording.trace);
    let counts = |line: &TraceLine| match line.record {
        Some(
            Record::Delivered { .. }
            | Record::Timeout { .. }
            | Record::Campaign { .. }
            | Record::RequestDelivered { .. }
            | Record::Instructed { .. }
            | Record::Crashed { .. }
            | Record::Wiped { .. },
        ) => true,
        // The first start of a node does not count.
        Some(Record::Booted { .. }) => line.at.0 > 0,
        _ => false,
    };
    let inside = recording.trace.iter().zip(&past.inside);
    inside.filter(|(line, inside)| **inside && counts(line)).count() as u64
}

/// The lines of a trace that are in the causal past of its violation.
struct CausalPast {
    /// For each line, whether it is in the causal past.
    inside: Vec<bool>,
}

impl CausalPast {
    fn of(found: Option<&FoundViolation>, trace: &[TraceLine]) -> Self {
        // For each node and client, the last of its lines that is in the causal past.
        let mut nodes: BTreeMap<NodeId, usize> = BTreeMap::new();
        let mut clients: BTreeMap<ClientId, usize> = BTreeMap::new();
        let named = found.map_or(Vec::new(), |found| nodes_in(&found.detail));
        // All lines of these nodes are in the causal past: the violation is about them.
        let is_involved = |node: NodeId| {
            let is_named = found.is_some_and(|found| found.node == Some(node)) || named.contains(&node);
            is_named || found.is_none_or(|found| found.node.is_none() && named.is_empty())
        };
        let all_clients = found.is_some_and(|found| found.node.is_none());
        let reach = |nodes: &mut BTreeMap<NodeId, usize>, node, line| {
            let reached = nodes.entry(node).or_insert(line);
            *reached = (*reached).max(line);
        };
        let mut inside = vec![false; trace.len()];
        for (number, line) in trace.iter().enumerate().rev() {
            let Some(record) = line.record else {
                // A line without a record is about a client, or was read from a file; the latter is always included.
                let reached = |client| clients.get(&client).is_some_and(|end| number <= *end);
                inside[number] = all_clients || client_in(&line.text).is_none_or(reached);
                continue;
            };
            inside[number] = match record.node() {
                None => true,
                Some(node) => is_involved(node) || nodes.get(&node).is_some_and(|end| number <= *end),
            };
            match record {
                Record::RequestDelivered { client, .. } if inside[number] => {
                    clients.entry(client).or_insert(number);
                }
                Record::ReplyDelivered { client, node } => {
                    inside[number] = all_clients || clients.get(&client).is_some_and(|end| number <= *end);
                    if inside[number] {
                        reach(&mut nodes, node, number);
                    }
                }
                Record::Delivered { message } if inside[number] => {
                    let sent = |earlier: &TraceLine| match earlier.record {
                        Some(
                            Record::Sent { message: sent, arrival }
                            | Record::Duplicated { message: sent, arrival },
                        ) => sent == message && arrival <= line.at,
                        _ => false,
                    };
                    if let Some(sent) = trace[..number].iter().rposition(sent) {
                        reach(&mut nodes, message.from, sent);
                    }
                }
                _ => {}
            }
        }
        Self { inside }
    }
}

/// Selects the lines of the explanation.
struct Explanation<'a> {
    /// Description of the violation. Entries that it names are important.
    detail: &'a str,
    /// Whether the violation is a wrong answer.
    is_about_answers: bool,
    /// Whether messages have arrived that Raft does not have.
    has_other_messages: bool,
    /// The last acknowledged index by sender and receiver, so that a repeated acknowledgement is shown once.
    acknowledged: BTreeMap<(NodeId, NodeId), LogIndex>,
    /// The lost messages so far, so that a message that is lost repeatedly is shown once.
    lost: Vec<MessageFacts>,
    /// The lines so far, each with whether it is important.
    lines: Vec<(bool, TraceLine)>,
}

impl Explanation<'_> {
    fn action(&mut self, applied: &AppliedAction, step: u64) {
        // These actions have a line of their own in the trace.
        let is_in_trace = matches!(
            applied.action,
            Action::Invoke { .. }
                | Action::Crash(_)
                | Action::Restart(_)
                | Action::Pause(_)
                | Action::Resume(_)
                | Action::Campaign(_)
                | Action::Wipe(_)
                | Action::BackUp(_)
                | Action::RestoreBackup(_)
                | Action::JumpClock { .. }
        );
        if !is_in_trace {
            let text = serde_json::to_string(&applied.action).expect("an action is plain data");
            self.lines.push((true, TraceLine { at: applied.at, step, node: None, text, record: None }));
        }
    }

    fn line(&mut self, line: &TraceLine) {
        let importance = match line.record {
            None => Some(true),
            Some(Record::Booted { .. }) if 0 < line.at.0 => Some(true),
            // The meaning of such a message is not known. One that repeats a recent one is probably a heartbeat.
            Some(Record::Delivered { message: MessageFacts { kind: MessageKind::Other(_), .. } }) => {
                self.has_other_messages = true;
                let mut recent = self.lines.iter().rev().take(EXPLANATION_LINES);
                recent.all(|(_, other)| other.text != line.text).then_some(!self.is_about_answers)
            }
            // Without roles and terms, nothing else says which node has answered.
            Some(Record::ReplyDelivered { .. }) if self.is_about_answers && self.has_other_messages => {
                Some(true)
            }
            Some(record) => self.importance(&record),
        };
        self.lines.extend(importance.map(|important| (important, line.clone())));
    }

    /// `None` if the record is not shown, otherwise whether it is important.
    fn importance(&mut self, record: &Record) -> Option<bool> {
        match record {
            Record::Became { role, term, .. } => {
                let is_change = *term > Term::ZERO || *role != Role::Follower;
                is_change.then_some(matches!(role, Role::Candidate | Role::Leader))
            }
            Record::Delivered { message } => self.delivered(message),
            Record::Lost { message, .. } => {
                let is_new = self.has_effect(message) && !self.lost.contains(message);
                is_new.then(|| self.lost.push(*message)).map(|()| false)
            }
            Record::Applied { id, .. } => self.names(*id).then_some(true),
            Record::Committed { commit, .. } => Some(self.names_index(*commit)),
            Record::Booted { hard_state, last, .. } => {
                (0 < hard_state.term.0 || *last != EntryId::ZERO).then_some(true)
            }
            Record::Campaign { .. }
            | Record::Crashed { .. }
            | Record::DiskFailed { .. }
            | Record::Paused { .. }
            | Record::Resumed { .. }
            | Record::WillCrashMidStep { .. }
            | Record::Rotted { .. }
            | Record::Refused { .. }
            | Record::ClockJumped { .. }
            | Record::Wiped { .. }
            | Record::BackedUp { .. }
            | Record::BackupRestored { .. }
            | Record::ShutDown { .. }
            | Record::Healed => Some(true),
            Record::Instructed { .. } | Record::RequestDelivered { .. } | Record::CallLost { .. } => {
                Some(false)
            }
            Record::Sent { .. }
            | Record::Duplicated { .. }
            | Record::Timeout { .. }
            | Record::Stepped { .. }
            | Record::Synced { .. }
            | Record::CrashPointSet { .. }
            | Record::SyncWillFail { .. }
            | Record::DiskSpaceChanged { .. }
            | Record::DiskLatencyChanged { .. }
            | Record::Cut { .. }
            | Record::LinksHealed { .. }
            | Record::Clogged { .. }
            | Record::Unclogged
            | Record::LossChanged { .. }
            | Record::DuplicateChanged { .. }
            | Record::LatencyChanged
            | Record::ReplyDelivered { .. } => None,
        }
    }

    fn delivered(&mut self, message: &MessageFacts) -> Option<bool> {
        match (message.kind, message.promise) {
            (MessageKind::VoteReply, _) => message.granted.then_some(true),
            (MessageKind::RequestVote, _) => None,
            (MessageKind::AppendReply, Promise::Acknowledge { matched }) => {
                let ends = (message.from, message.to);
                let is_new = self.acknowledged.insert(ends, matched) != Some(matched);
                (is_new && matched > LogIndex::ZERO).then(|| self.names_index(matched))
            }
            _ => self.has_effect(message).then_some(false),
        }
    }

    /// Whether a message can change more than a timer.
    fn has_effect(&self, message: &MessageFacts) -> bool {
        match message.kind {
            MessageKind::PreVote | MessageKind::PreVoteReply | MessageKind::Stale | MessageKind::Blank => {
                false
            }
            MessageKind::AppendEntries => 0 < message.entries,
            MessageKind::VoteReply => message.granted,
            MessageKind::AppendReply
            | MessageKind::RequestVote
            | MessageKind::InstallSnapshot
            | MessageKind::SnapshotReply
            | MessageKind::TimeoutNow
            | MessageKind::ReadIndex
            | MessageKind::ReadIndexReply
            | MessageKind::Other(_) => true,
        }
    }

    /// Whether the violation names this entry, or its index.
    fn names(&self, id: EntryId) -> bool {
        is_word(self.detail, &id.to_string()) || self.names_index(id.index)
    }

    fn names_index(&self, index: LogIndex) -> bool {
        is_word(self.detail, &format!("{index}@")) || is_word(self.detail, &format!("index {index}"))
    }

    /// At most `limit` lines. Less important lines are removed first, then the oldest ones.
    fn into_lines(self, limit: usize) -> Vec<TraceLine> {
        let mut lines = self.lines;
        let all = lines.len();
        if limit < all {
            let room = limit.saturating_sub(1);
            let mut excess = all - room;
            lines.retain(|(important, _)| *important || !take_one(&mut excess));
            // The last few crashes that may have lost writes stay: their effect often shows much later.
            let is_crash =
                |line: &TraceLine| matches!(line.record, Some(Record::Crashed { pending: 1.., .. }));
            let crashes = lines.iter().filter(|(_, line)| is_crash(line)).count();
            let mut old_crashes = crashes.saturating_sub(room / 8);
            lines.retain(|(_, line)| is_crash(line) && !take_one(&mut old_crashes) || !take_one(&mut excess));
        }
        let left_out = all - lines.len();
        let mut shown: Vec<TraceLine> = lines.into_iter().map(|(_, line)| line).collect();
        if let (true, Some(first)) = (0 < left_out, shown.first().cloned()) {
            let text = format!("… {left_out} less important events are not shown");
            shown.insert(0, TraceLine { node: None, text, record: None, ..first });
        }
        shown
    }
}

/// Subtracts one from `count`. Returns false if it is zero already.
fn take_one(count: &mut usize) -> bool {
    let left = 0 < *count;
    *count -= usize::from(left);
    left
}

/// The nodes that are named in a text.
fn nodes_in(text: &str) -> Vec<NodeId> {
    let mut nodes = Vec::new();
    for (start, _) in text.match_indices('n') {
        let digits = text[start + 1..].split(|c: char| !c.is_ascii_digit()).next().unwrap_or("");
        let is_word_start = !text[..start].ends_with(char::is_alphanumeric);
        if let Some(node) = digits.parse().ok().filter(|_| is_word_start).and_then(NodeId::try_new) {
            nodes.push(node);
        }
    }
    nodes
}

/// The client of a line such as `c3 #7 asks GET a`.
fn client_in(text: &str) -> Option<ClientId> {
    let (client, _) = text.strip_prefix('c')?.split_once(" #")?;
    client.parse().ok().map(ClientId)
}

/// Whether `text` contains `word` as a whole word: `17@2` does not contain `7@2`.
fn is_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(start, _)| {
        let before = text[..start].chars().next_back();
        let after = text[start + word.len()..].chars().next();
        let is_prefix = word.ends_with('@');
        !before.is_some_and(char::is_alphanumeric)
            && (is_prefix || !after.is_some_and(|c| c.is_ascii_digit()))
    })
}

#[cfg(test)]
mod tests;
