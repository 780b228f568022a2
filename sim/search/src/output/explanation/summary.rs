//! Writes the sentences above an explanation's steps, and the final states of the nodes below them.

use super::steps::{Effect, Input, Node, Served, Step, Steps};
use crate::output::cut_links::CutPeriod;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::observation::View;
use seaworthy_engine::base::property::Subjects;
use seaworthy_engine::base::text::short_text::entry_count;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::checking::{MembershipText, list_nodes};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{Record, Recording, UNKNOWN_WRITE};
use seaworthy_engine::scenarios::message_wording::count;
use std::time::Duration;

/// The age of a message or a sync is shown if it takes this long.
pub(super) const LATE: Span = Span::millis(50);

/// A sentence that quotes the missed expectation from the scenario, and says when it was checked.
pub(super) fn missed(report: &RunReport, recording: &Recording) -> Option<String> {
    let expectation = recording.missed.as_ref()?;
    let that = serde_json::to_string(&expectation.that).expect("an expectation is plain data");
    let end =
        if expectation.at.is_none() && !expectation.is_time_limit() { ", the end of the run" } else { "" };
    Some(format!(
        "The expectation {that} does not hold at {} (step {}){end}.",
        report.virtual_time, report.steps
    ))
}

/// Describes a wrong answer: which node gave it, in which state, whether the node was cut off, and which node was
/// leader.
pub(super) fn notes(run: &Steps, subjects: &Subjects) -> Vec<String> {
    let Some(operation) = subjects.operations.first() else { return Vec::new() };
    let Some(Served { arrived, replied }) = run.operations.get(operation).and_then(|steps| steps.served)
    else {
        return Vec::new();
    };
    let Some(view) = run.steps[replied].after else { return Vec::new() };
    let node = view.node;
    let at = run.steps[replied].at;
    let past = &run.steps[..=replied];
    let wait = if arrived == replied {
        "at once".to_owned()
    } else {
        format!("after {}", rounded(at - past[arrived].at))
    };
    let state = if run.shows_raft_state {
        format!(
            ", as {} of term {} with last {}, commit {}, applied {}",
            view.role.name(),
            view.term,
            view.last,
            view.commit,
            view.applied
        )
    } else {
        String::new()
    };
    let mut notes = vec![format!("{node} answered #{} {wait}, at {}{state}.", operation.0, clock(at))];
    if let Some((peers, since)) = cut_off(run, node, at) {
        notes.push(format!(
            "{node} was cut off from {} since {}.",
            list_nodes(peers.into_iter()),
            clock(Time(since.from))
        ));
    } else if let Some(heard) = past.iter().rfind(|step| step.is_at(node) && step.received().is_some())
        && heard.at < at
    {
        notes.push(format!("{node} last heard from another node at {}.", clock(heard.at)));
    }
    let elections = past.iter().filter_map(|step| Some((step.becomes(Role::Leader)?, step.node?, step.at)));
    if let Some((term, leader, elected)) = elections.max()
        && run.shows_raft_state
    {
        let commit =
            past.iter().filter_map(|step| step.after).map(|view| view.commit).fold(view.commit, Ord::max);
        notes.push(format!(
            "The newest leader was {leader}@{term}, elected at {}. The log was committed up to {commit}.",
            clock(elected)
        ));
    }
    notes
}

/// Explains the notation that the shown steps use, for a system that is not a Raft.
pub(super) fn notation(run: &Steps, shown: impl Iterator<Item = usize>) -> Vec<String> {
    let mut has_requests = false;
    let mut has_unknown_writes = false;
    let mut has_entries = false;
    for effect in shown.flat_map(|step| &run.steps[step].effects) {
        match effect {
            Effect::WroteText(write) => {
                has_requests |= !write.requests.is_empty();
                has_unknown_writes |= write.text == UNKNOWN_WRITE;
            }
            Effect::Applied { request, .. } => {
                has_requests |= request.is_some();
                has_entries = true;
            }
            _ => {}
        }
    }
    let mut notes = Vec::new();
    if has_requests {
        notes.push("s1.2 is request 2 of session 1. With `s0.N Register`, client N asks for a new session.");
    }
    if has_entries {
        notes.push(
            "Entries are counted in the order in which a node applies them. Your log's indexes may differ.",
        );
    }
    if has_unknown_writes {
        notes.push("To see writes and disks, add `const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;` to your `Replica`.");
    }
    notes.into_iter().map(str::to_owned).collect()
}

/// Describes the last damage to the disk of a node that the failure is about, since its effect may show much later.
pub(super) fn damage(run: &Steps, subjects: &Subjects) -> Option<String> {
    let is_subject = |node: NodeId| subjects.nodes.is_empty() || subjects.nodes.contains(&node);
    let line = run
        .recording
        .trace
        .iter()
        .rfind(|line| matches!(line.record, Some(Record::Rotted { node }) if is_subject(node)))?;
    Some(format!("At {}, {}.", clock(line.at), line.text))
}

/// The nodes whose messages cannot reach `node` at time `at`, and the period in which that began.
pub(super) fn cut_off<'a>(run: &'a Steps, node: NodeId, at: Time) -> Option<(Vec<NodeId>, &'a CutPeriod)> {
    let mut periods = run.cuts.iter().rev().skip_while(|period| at.0 < period.from);
    let mut since = periods.next().filter(|period| at.0 < period.until || period.until == run.end.0)?;
    let links: Vec<_> = since.links.iter().filter(|(_, to)| *to == node.get()).collect();
    if links.is_empty() {
        return None;
    }
    // Go back for as long as all of these links were cut without a break.
    for earlier in periods {
        let has_gap = earlier.until < since.from;
        if has_gap || !links.iter().all(|link| earlier.links.contains(link)) {
            break;
        }
        since = earlier;
    }
    let peers = links.iter().map(|(from, _)| NodeId::new(*from)).collect();
    Some((peers, since))
}

/// Describes the end of the run, with one line per node and one for the links that are cut.
pub(super) fn states(run: &Steps) -> Vec<String> {
    let mut lines = Vec::new();
    let any_applied = run.nodes.iter().any(|(_, node)| node.view.is_some_and(|view| 0 < view.applied.0));
    for (id, node) in run.nodes.iter() {
        let crash = run.steps.iter().rfind(|step| step.is_at(*id) && matches!(step.input, Input::Crash));
        let since = crash.map_or(String::new(), |step| format!(" since {}", clock(step.at)));
        let mut parts = match node.view {
            Some(view) if run.shows_raft_state => vec![raft_state(run, node, view)],
            Some(view) if any_applied => vec![format!("{id} applied {}", entry_count(view.applied.0))],
            Some(_) => Vec::new(),
            None if node.is_up => vec![format!("{id} starting")],
            None if run.shows_writes => vec![format!("{id} down{since}; log {}", node.durable_log)],
            None => vec![format!("{id} down{since}")],
        };
        if let Some(&text) = node.end_texts.first().filter(|text| !text.is_empty()) {
            parts.push(if parts.is_empty() { format!("{id} {text}") } else { text.to_owned() });
        }
        if !parts.is_empty() {
            if node.is_paused && run.has_system_text {
                parts.push("paused".to_owned());
            }
            let pending = node.pending_writes.len() as u64;
            if 0 < pending {
                parts.push(format!("{} not yet durable", count(pending, "write")));
            }
            lines.push(parts.join("; "));
        }
        lines.extend(appendix(run, *id, node));
    }
    if let Some(cut) = run.cuts.last().filter(|cut| cut.until == run.end.0) {
        lines.push(format!("cut since {}: {}", clock(Time(cut.from)), cut.text));
    }
    lines
}

/// The additional lines of a node's final state. If an earlier node has the same lines, this only refers to them.
fn appendix(run: &Steps, id: NodeId, node: &Node) -> Vec<String> {
    let Some(lines @ [_, ..]) = node.end_texts.get(1..) else { return Vec::new() };
    match run.nodes.iter().find(|(_, other)| other.end_texts.get(1..) == Some(lines)) {
        Some((first, _)) if *first != id => vec![format!("  as {first}: {} …", lines[0])],
        _ => lines.iter().map(|line| format!("  {line}")).collect(),
    }
}

/// Formats a Raft node's state, such as `n1@3 leader; commit 6; log 1..7@2; match n2 6, n3 0`. Unremarkable parts are
/// left out.
fn raft_state(run: &Steps, node: &Node, view: &View) -> String {
    let paused = if node.is_paused { ", paused" } else { "" };
    let is_unfinished = |step: &Step| {
        step.is_at(view.node)
            && step.after.is_none()
            && !matches!(step.input, Input::Sync)
            && !step.is_disturbance()
    };
    let unfinished = if run.steps.last().is_some_and(is_unfinished) { " before its last step" } else { "" };
    let applied =
        if view.applied == view.commit { String::new() } else { format!(", applied {}", view.applied) };
    let mut parts = vec![format!(
        "{}@{} {}{paused}, commit {}{applied}{unfinished}",
        view.node,
        view.term,
        view.role.name(),
        view.commit
    )];
    if run.shows_writes {
        parts.push(format!("log {}", node.log));
    }
    if node.durable_log.last() != node.log.last() {
        parts.push(format!("on disk up to {}", node.durable_log.last()));
        let node_steps = run.steps.iter().rev().filter(|step| step.is_at(view.node));
        let since_sync = node_steps.take_while(|step| !matches!(step.input, Input::Sync | Input::Boot));
        let oldest_write = since_sync.filter(|step| step.writes(|_| true)).last();
        if let Some(step) = oldest_write
            && LATE <= run.end - step.at
        {
            parts.push(format!("waiting for a sync since {}", clock(step.at)));
        }
    }
    let followers = view.followers.iter().filter(|follower| follower.node != view.node);
    let matched: Vec<String> =
        followers.map(|follower| format!("{} {}", follower.node, follower.matched)).collect();
    if !matched.is_empty() {
        parts.push(format!("match {}", matched.join(", ")));
    }
    let all_nodes_vote = view.membership.voters.incoming.voters().len() == run.nodes.len();
    if view.membership.is_joint() || !all_nodes_vote {
        parts.push(MembershipText(&view.membership).to_string());
    }
    parts.join("; ")
}

/// Formats a time like the first column of the trace.
pub(super) fn clock(at: Time) -> String {
    let at = Duration::from(at.since_start());
    format!("{}.{:06}s", at.as_secs(), at.subsec_micros())
}

/// Rounds a duration down to three significant digits.
pub fn rounded(span: Span) -> Span {
    const SIGNIFICANT_DIGITS: u32 = 3;
    let digits = span.0.checked_ilog10().unwrap_or(0) + 1;
    let unit = 10_u64.pow(digits.saturating_sub(SIGNIFICANT_DIGITS));
    Span(span.0 / unit * unit)
}
