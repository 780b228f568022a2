//! Formats one step of an explanation in the trace's notation, for example `n2 ← n1@3 RequestVote last 7@2 ⇨ follower
//! @3; writes term 3, vote n1`.

mod sent_messages;

use super::ShownStep;
use super::selection::{Repetitions, Selection};
use super::steps::{Caller, Effect, Input, Step, TextWrite, match_index};
use super::summary::{LATE, clock, rounded};
use crate::output::cut_links::CutPeriod;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{EntryId, NodeId, SessionId, Term};
use seaworthy_engine::base::collections::sorted_map::SortedSet;
use seaworthy_engine::base::observation::{RequestKind, View};
use seaworthy_engine::base::text::short_text::ordinal;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::checking::{MembershipText, list_nodes};
use seaworthy_engine::engine::trace::bracketed_text::{fields, request_text};
use seaworthy_engine::engine::trace::brief_message::brief_message;
use seaworthy_engine::engine::trace::shortened::{Width, shortened};
use seaworthy_engine::engine::trace::system_text::VALUE_WIDTH;
use seaworthy_engine::engine::trace::{MessageLabel, Record, Write, entries_text};
use seaworthy_engine::interface::replica::{MessageFacts, MessageKind};
use seaworthy_engine::scenarios::model::Action;
use std::{fmt, mem};

/// How many effects of one kind are shown for a step.
const EFFECTS_MAX: usize = 4;

/// How many logged lines are shown for the step that violates the property.
const LOGGED_MAX: usize = 24;

/// How often a step must occur for its repetitions to be mentioned.
const REPETITIONS_MIN: usize = 3;

/// Formats the step at `position`: its input, followed by `⇨` and its effects.
pub(super) fn shown(selection: &Selection, position: usize, is_fact: bool) -> ShownStep {
    let step = &selection.run.steps[position];
    let message = quoted_message(selection, position);
    let mut text = input(selection, position, message.is_some());
    if let Some(early_by) = step.early_by {
        text += &format!(" ({} early)", rounded(early_by));
    }
    if let Some(&Repetitions { count, first_step }) = selection.repetitions.get(&position)
        && REPETITIONS_MIN <= count
    {
        text += &format!(" ({count} times since {})", clock(selection.run.steps[first_step].at));
    }
    let states = if selection.run.shows_raft_state { step.before.zip(step.after) } else { None };
    let mut texts: Vec<String> = step.effects.iter().filter_map(logged_text).collect();
    let logs_below_step = selection.violating == Some(position) && 1 < texts.len();
    let logged = if logs_below_step { without_middle(mem::take(&mut texts), LOGGED_MAX) } else { Vec::new() };
    let effects = [
        states.map_or(Vec::new(), |(before, after)| role_and_vote(step, before, after)),
        if selection.run.has_system_text { Vec::from_iter(role_in_other_system(step)) } else { Vec::new() },
        abridged(writes(step)),
        step.effects.iter().filter_map(stated_text).collect(),
        states.map_or(Vec::new(), |(before, after)| progress(step, before, after, selection.shows_leases)),
        applied(selection, step),
        abridged(replies(selection, step)),
        sent_messages::messages(selection, step),
        Vec::from_iter(described_state(step, is_fact)),
        abridged(texts),
    ]
    .concat();
    if !effects.is_empty() {
        let verb = if effects[0].starts_with(['→', '⇥']) { "sends " } else { "" };
        text += &format!(" ⇨ {verb}{}", effects.join("; "));
    }
    ShownStep {
        at: step.at,
        number: step.number,
        node: step.node,
        is_fact,
        text,
        message,
        logged,
        line: step.line,
        lines: step.lines.clone(),
    }
}

/// ` round 7` for a message that may have confirmed the read with the wrong answer.
fn round(selection: &Selection, label: Option<MessageLabel>) -> String {
    match label {
        Some(MessageLabel::Round(round)) if selection.shows_rounds => format!(" round {round}"),
        _ => String::new(),
    }
}

/// The message of a step as the system prints it, if it is to be shown below the step.
fn quoted_message(selection: &Selection, position: usize) -> Option<String> {
    let Input::Message { message, content, .. } = selection.run.steps[position].input else { return None };
    let width = Width::of(2 * VALUE_WIDTH);
    // The numbers in a message of an unknown kind mean nothing without their field names, so it gets more room.
    let is_unknown = matches!(message.kind, MessageKind::Other(_));
    let width = if is_unknown { Width { named: 4 * width.bare, ..width } } else { width };
    let is_in_trace = is_unknown && content.len() <= VALUE_WIDTH;
    if content.is_empty() || is_in_trace || !selection.quoted.contains(&position) {
        return None;
    }
    Some(shortened(content, &[], width))
}

/// Formats the arrival of a message of a system-specific kind, with a brief form of its content. Returns `None` for a
/// quoted step, which keeps the full text from the trace.
fn brief_arrival(selection: &Selection, position: usize) -> Option<String> {
    let Input::Message { message, content, .. } = selection.run.steps[position].input else { return None };
    if !matches!(message.kind, MessageKind::Other(_)) || selection.quoted.contains(&position) {
        return None;
    }
    let term = if message.term == Term::ZERO { String::new() } else { format!("@{}", message.term) };
    Some(format!("{} ← {}{term} {}", message.to, message.from, brief_message(&message, content)?))
}

/// Formats the input that triggered a step.
fn input(selection: &Selection, position: usize, is_quoted: bool) -> String {
    let step = &selection.run.steps[position];
    let node = list_nodes(step.node.into_iter());
    match step.input {
        Input::Message { message, sent, is_duplicate, label, .. } => {
            let content_is_shown_below = is_quoted && matches!(message.kind, MessageKind::Other(_));
            let text =
                if content_is_shown_below { &Record::Delivered { message }.to_string() } else { step.text };
            let text = brief_arrival(selection, position).unwrap_or_else(|| text.to_owned());
            let text = format!("{text}{}", round(selection, label));
            let mut remarks = Vec::new();
            if is_duplicate {
                remarks.push("a duplicate".to_owned());
            }
            if LATE <= step.at - sent {
                remarks.push(format!("sent {} ago", rounded(step.at - sent)));
            }
            if let Some(view) = step.before {
                remarks.extend(receiver_state(&message, view));
            }
            if remarks.is_empty() { text } else { format!("{text} ({})", remarks.join(", ")) }
        }
        Input::Request(Some((caller, asks))) => {
            let asks = match asks {
                RequestKind::Read(ReadMode::Leader) => "read".to_owned(),
                RequestKind::Read(ReadMode::Lease) => "lease read".to_owned(),
                RequestKind::Read(ReadMode::Follower) => "follower read".to_owned(),
                RequestKind::Read(ReadMode::Stale) => "stale read".to_owned(),
                RequestKind::Write { .. } if selection.run.lacks_sessions => "write".to_owned(),
                RequestKind::Write { session, sequence } => request(session, sequence),
            };
            format!("{node} ← {caller} {asks}")
        }
        Input::Sync => format!("{node} sync"),
        Input::Local if step.text.is_empty() => format!("{node} background work done"),
        Input::Action(action) => action_text(action, step.at, &selection.run.cuts),
        _ => step.text.to_owned(),
    }
}

/// Formats a scenario action. A partition adds to the cuts already in force, so the real groups are noted if they
/// differ.
fn action_text(action: &Action, at: Time, cuts: &[CutPeriod]) -> String {
    let text = action.text().unwrap_or_default();
    let is_inside_group =
        |(from, to): &(u64, u64)| action.groups_together(NodeId::new(*from), NodeId::new(*to));
    match cuts.iter().find(|period| (period.from..period.until).contains(&at.0)) {
        Some(period) if period.links.iter().any(is_inside_group) => {
            format!("{text} (with other cuts: {})", period.text)
        }
        _ => text,
    }
}

/// The parts of the receiver's state that Raft compares with this message, if they are unusual.
fn receiver_state(message: &MessageFacts, view: &View) -> Vec<String> {
    let is_old = Term::ZERO < message.term && message.term < view.term;
    let log_matters = match message.kind {
        MessageKind::RequestVote
        | MessageKind::PreVote
        | MessageKind::InstallSnapshot
        | MessageKind::TimeoutNow => true,
        MessageKind::AppendEntries => {
            let is_bare_heartbeat = message.entries == 0 && message.about == EntryId::ZERO;
            !is_bare_heartbeat && message.about != view.last
        }
        _ => false,
    };
    let mut parts = Vec::new();
    if is_old {
        parts.push(format!("own term {}", view.term));
    }
    if log_matters {
        parts.push(format!("own last {}", view.last));
    }
    parts
}

fn role_and_vote(step: &Step, before: &View, after: &View) -> Vec<String> {
    let mut changes = Vec::new();
    if (before.role, before.term) != (after.role, after.term) {
        changes.push(format!("{} @{}", after.role.name(), after.term));
    }
    let earlier_vote_in_term = if before.term == after.term { before.vote } else { None };
    let stores_vote =
        |write: &Write| matches!(write, Write::HardState(written) if written.vote == after.vote);
    if earlier_vote_in_term != after.vote && !step.writes(stores_vote) {
        changes.push(format!("{} (not written)", vote(after.vote)));
    }
    changes
}

/// The new role or term of a node in a system that exposes them, although it is not a Raft.
fn role_in_other_system(step: &Step) -> Option<String> {
    let after = step.after?;
    if !step.changes(|view| (view.role, view.term)) {
        return None;
    }
    let term = if after.term == Term::ZERO { String::new() } else { format!(" @{}", after.term) };
    Some(format!("{}{term}", after.role.name()))
}

/// The parts of `Replica::state_text` that changed in this step, or the whole text if the step is a fact.
fn described_state(step: &Step, is_fact: bool) -> Option<String> {
    let before = step.state_text_before;
    let after = step.state_text_after;
    if after.is_empty() || before == after && !is_fact {
        return None;
    }
    let only_in = |one, other| {
        let other = fields(other);
        fields(one).into_iter().filter(|part| !other.contains(part)).collect::<Vec<_>>()
    };
    let parts = only_in(after, before);
    let gone = only_in(before, after);
    if matches!(step.input, Input::Boot) && !parts.is_empty() && !gone.is_empty() {
        return Some(format!("now {} (before the crash: {})", parts.join(", "), gone.join(", ")));
    }
    Some(if is_fact || parts.is_empty() {
        format!("state: {after}")
    } else {
        format!("now {}", parts.join(", "))
    })
}

fn text_write(write: &TextWrite) -> String {
    let removed = abridged(write.removed.iter().copied().map(request_text).collect());
    let remark = if write.is_lost {
        " (not durable at the next crash)".to_owned()
    } else if removed.is_empty() {
        String::new()
    } else {
        format!(" (removes {} from the disk)", removed.join(", "))
    };
    format!("writes {}{remark}", write.text)
}

/// Describes changes to the match indexes, the commit index, the configuration and the lease.
fn progress(step: &Step, before: &View, after: &View, shows_leases: bool) -> Vec<String> {
    let mut changes = Vec::new();
    for follower in after.followers.iter().filter(|follower| follower.node != after.node) {
        let old = before.followers.iter().find(|old| old.node == follower.node);
        if follower.matched != match_index(before, follower.node) {
            changes.push(format!("match[{}] {}", follower.node, follower.matched));
        }
        if old.is_some_and(|old| follower.next < old.next) {
            changes.push(format!("next[{}] back to {}", follower.node, follower.next));
        }
        if follower.given_up && old.is_none_or(|old| !old.given_up) {
            changes.push(format!("gives up {}", follower.node));
        }
    }
    let has_new_membership = |write: &Write| match write {
        Write::Entries { memberships, .. } => {
            memberships.last().is_some_and(|(_, written)| *written == *after.membership)
        }
        _ => false,
    };
    if before.membership != after.membership {
        let new = MembershipText(&after.membership);
        changes.push(if step.writes(has_new_membership) {
            "uses it".to_owned()
        } else {
            format!("uses {new}")
        });
    }
    if before.commit != after.commit {
        changes.push(format!("commit {}", after.commit));
    }
    if shows_leases && before.lease_until != after.lease_until {
        changes.extend(after.lease_until.map(|until| format!("lease until {}", clock(until))));
    }
    changes
}

/// Describes a step's writes. A new term and the vote in that term are shown as one write.
fn writes(step: &Step) -> Vec<String> {
    let hard_state = |effect: &Effect| match effect {
        Effect::Wrote { write: Write::HardState(state), .. } | Effect::Durable(Write::HardState(state)) => {
            Some(*state)
        }
        _ => None,
    };
    let is_term_then_vote = |one: &Effect, next: &Effect| match (hard_state(one), hard_state(next)) {
        (Some(one), Some(next)) => one.term == next.term && one.vote.is_none(),
        _ => false,
    };
    let groups = step.effects.chunk_by(is_term_then_vote);
    let texts = Vec::from_iter(groups.filter_map(|group| storage(group.last()?)));
    let counted = |equal: &[String]| match equal.len() {
        1 => equal[0].clone(),
        times => format!("{} ({times} times)", equal[0]),
    };
    texts.chunk_by(String::eq).map(counted).collect()
}

/// Describes an effect on the node's disk. Returns `None` for any other effect.
fn storage(effect: &Effect) -> Option<String> {
    Some(match effect {
        Effect::Wrote { write, removed } if removed.is_empty() => format!("writes {}", written(write)),
        Effect::Wrote { write, removed } => {
            format!("deletes {}, writes {}", entries_text(removed), written(write))
        }
        Effect::WroteText(write) => text_write(write),
        Effect::Durable(write) => format!("durable: {}", written(write)),
        Effect::Loaded(log) if log.last() != EntryId::ZERO => format!("log {log}"),
        _ => return None,
    })
}

fn written(write: &Write) -> String {
    match write {
        Write::HardState(state) => format!("term {}, {}", state.term, vote(state.vote)),
        Write::Snapshot(last) => format!("snapshot {last}"),
        Write::Entries { first, entries, .. } if entries.is_empty() => {
            format!("a truncation after index {}", first.previous())
        }
        Write::Entries { entries, memberships, .. } => match memberships.last() {
            Some((id, membership)) => format!(
                "{} (configuration {}: {})",
                entries_text(entries),
                id.index,
                MembershipText(membership)
            ),
            None => entries_text(entries),
        },
    }
}

/// The applied entries, and the requests in those that the violation names.
fn applied(selection: &Selection, step: &Step) -> Vec<String> {
    if selection.run.has_system_text {
        return Vec::from_iter(applied_in_other_system(selection, step));
    }
    let mut ids = Vec::new();
    let mut requests = Vec::new();
    for effect in &step.effects {
        let Effect::Applied { id, executed, request: held } = *effect else { continue };
        ids.push(id);
        let Some((session, sequence)) = held else { continue };
        let subjects = selection.subjects;
        let is_named = subjects.indexes.contains(&id.index)
            || subjects.request.is_some_and(|(named_session, _)| named_session == session.0);
        if selection.shows_requests && is_named {
            let outcome = if executed || session == SessionId::ZERO { "" } else { ", not executed" };
            requests.push(format!("{id} is {}{outcome}", request(session, sequence)));
        }
    }
    if ids.is_empty() {
        return Vec::new();
    }
    let mut texts = vec![format!("applies {}", entries_text(&ids))];
    texts.extend(abridged(requests));
    texts
}

/// `applies its 3rd entry (s1.2)`, or `applies its 1st to 7th entries` with the requests that the violation names.
fn applied_in_other_system(selection: &Selection, step: &Step) -> Option<String> {
    let applied: Vec<_> = (step.effects.iter())
        .filter_map(|effect| match *effect {
            Effect::Applied { id, request, .. } => Some((id.index, request)),
            _ => None,
        })
        .collect();
    let text = |(session, sequence): (SessionId, u64)| request_text((session.0, sequence));
    Some(match applied[..] {
        [] => return None,
        [(index, None)] => format!("applies its {} entry", ordinal(index.0)),
        [(index, Some(request))] => format!("applies its {} entry ({})", ordinal(index.0), text(request)),
        [(first, _), .., (last, _)] => {
            let named = applied.iter().filter(|(index, _)| selection.subjects.indexes.contains(index));
            let named = named.filter_map(|(index, request)| {
                Some(format!(" (the {} is {})", ordinal(index.0), text((*request)?)))
            });
            format!(
                "applies its {} to {} entries{}",
                ordinal(first.0),
                ordinal(last.0),
                named.collect::<String>()
            )
        }
    })
}

/// Describes the replies to clients, starting with those to the operations that the violation is about.
fn replies(selection: &Selection, step: &Step) -> Vec<String> {
    let mut named = Vec::new();
    let mut others = Vec::new();
    let mut seen = SortedSet::new();
    for effect in &step.effects {
        let Effect::Replied { caller, refusal } = effect else { continue };
        let text =
            refusal.map_or_else(|| format!("answers {caller}"), |why| format!("refuses {caller} ({why})"));
        if seen.insert(text.clone()) {
            let is_named =
                caller.operation.is_some_and(|operation| selection.subjects.operations.contains(&operation));
            if is_named {
                named.push(text);
            } else {
                others.push(text);
            }
        }
    }
    named.into_iter().rev().chain(others).collect()
}

fn stated_text(effect: &Effect) -> Option<String> {
    if let Effect::Stated(text) = effect { Some(text.clone()) } else { None }
}

fn logged_text(effect: &Effect) -> Option<String> {
    if let Effect::Other(line) = effect { Some(line.text.clone()) } else { None }
}

fn abridged(texts: Vec<String>) -> Vec<String> {
    without_middle(texts, EFFECTS_MAX)
}

/// Leaves out the middle of a long list. The last effect stays, since it may be the violation.
fn without_middle(mut texts: Vec<String>, length_max: usize) -> Vec<String> {
    if length_max < texts.len() {
        let middle = length_max / 2..texts.len() + 1 - length_max / 2;
        texts.splice(middle.clone(), [format!("… {} more", middle.len())]);
    }
    texts
}

fn vote(vote: Option<NodeId>) -> String {
    vote.map_or("no vote".to_owned(), |node| format!("vote {node}"))
}

fn request(session: SessionId, sequence: u64) -> String {
    if session == SessionId::ZERO {
        "a new session".to_owned()
    } else {
        format!("request {sequence} of session {session}")
    }
}

impl fmt::Display for Caller {
    /// `c3 #207`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "c{}", self.client.0)?;
        self.operation.map_or(Ok(()), |operation| write!(f, " #{}", operation.0))
    }
}
