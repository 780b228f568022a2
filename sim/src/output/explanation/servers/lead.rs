//! The sentences with which the report of a server begins: what became of the update that an answer lacks.
//!
//! Each says only what the recording shows. That a value is absent from packets or files is said only if others were found there,
//! because a server may compress or encrypt them.

use super::super::summary::rounded;
use super::lines::{ending, is_lossy_crash, is_of_files, losses, time};
use super::operations::Operation;
use super::trail::{CopyLife, Trail};
use crate::base::shared_sort::SharedSort;
use crate::checking::list_nodes;
use crate::engine::report::FoundViolation;
use crate::engine::trace::{
    DataFlow, EventLine, HostFaultEvent, Loss, Record, Recording, RecordingExt, SyncTarget, TraceEvent,
    long_numbers,
};
use crate::interface::host::HostId;
use seaworthy_core::types::NodeId;

/// The most values of a violation whose trails are tried.
const TRIED_MAX: usize = 4;

/// With more restarts, pauses and commands in a run, none of them is named.
const FEW_DISTURBANCES: usize = 3;

/// The ends of the names of the rules that say that an answer lacks an update.
const LACKS_UPDATE: [&str; 7] =
    [".lost", ".stale", ".resurrected", ".skipped", ".late_start", ".stalled", "linearizability"];

/// The sentences, and what they rest on.
#[derive(Default)]
pub(super) struct Lead<'a> {
    pub(super) sentences: Vec<String>,
    pub(super) trails: Vec<Trail<'a>>,
    /// Further lines of the trace that they mention.
    pub(super) lines: Vec<usize>,
    /// Whether they say how the update was destroyed.
    pub(super) tells_loss: bool,
}

/// A wrong answer: its line, and the node that gave it.
struct Case<'a> {
    recording: &'a Recording,
    trace: Vec<EventLine<'a>>,
    line: usize,
    node: NodeId,
}

/// An update that the wrong answer lacks, and the answer by which a client knew of it.
struct Missed<'a, 'o> {
    trail: Trail<'a>,
    proof: &'o Operation,
    line: usize,
    node: NodeId,
}

/// The first of `operations` is the wrong one. `None` if no node has answered it.
pub(super) fn lead<'a>(
    found: &FoundViolation,
    recording: &'a Recording,
    operations: &[Operation],
) -> Option<Lead<'a>> {
    let wrong = operations.first()?;
    let (line, node) = wrong.answered()?;
    let (case, mut lead) =
        (Case { recording, trace: recording.lines().collect(), line, node }, Lead::default());
    let named = Vec::from_iter(long_numbers(found.detail.as_bytes()).into_iter().map(|(_, value)| value));
    let mut missed = case.missed_updates(&named, wrong, &operations[1..]);
    let lacks_update = LACKS_UPDATE.iter().any(|end| found.rule().ends_with(end));
    let with_loss = missed.iter().position(|missed| case.loss(missed, &mut lead));
    let missed =
        with_loss.or((lacks_update && !missed.is_empty()).then_some(0)).map(|at| missed.swap_remove(at));
    lead.tells_loss = with_loss.is_some();
    let mut returned = named.iter().filter(|value| wrong.returned.contains(value));
    let returned = returned.next().map(|value| Trail::of_value(recording, *value, line));
    if let Some(returned) = returned {
        let sentence = match &missed {
            Some(missed) => case.older_value(&returned, missed, &mut lead.lines),
            None => found.rule().ends_with(".applied_twice").then(|| case.requests(&returned)).flatten(),
        };
        lead.trails.extend(sentence.is_some().then_some(returned));
        lead.sentences.extend(sentence);
    }
    if lead.sentences.is_empty() && found.rule() == "queue.lost" {
        lead.sentences.extend(case.unconfirmed_take(&operations[1..]));
    }
    if lead.sentences.is_empty() {
        lead.sentences.extend(missed.as_ref().and_then(|missed| case.whereabouts(missed)));
    }
    if !lead.tells_loss {
        let since = operations.iter().map(|operation| operation.began).min().unwrap_or(0);
        lead.sentences.extend(case.last_disturbance(since));
    }
    lead.trails.splice(..0, missed.map(|missed| missed.trail));
    Some(lead)
}

impl<'a> Case<'a> {
    fn missed_updates<'o>(
        &self,
        named: &[u64],
        wrong: &Operation,
        others: &'o [Operation],
    ) -> Vec<Missed<'a, 'o>> {
        let mut missed = Vec::new();
        let earlier =
            || others.iter().filter_map(|it| Some((it, it.answered().filter(|at| at.0 < self.line)?)));
        for value in named.iter().filter(|value| !wrong.returned.contains(value)).take(TRIED_MAX) {
            let knows = |it: &Operation| it.returned.contains(value) || it.sent.contains(value);
            let trail = Trail::of_value(self.recording, *value, self.line);
            if let Some((proof, (line, node))) =
                earlier().filter(|(it, _)| knows(it)).min_by_key(|(_, at)| at.0)
                && (!trail.copies.is_empty() || self.shows_values_in_files())
                && (self.recording.internal().omitted.until.is_none()
                    || trail.packets.iter().any(|hop| hop.from.node().is_none()))
            {
                missed.push(Missed { trail, proof, line, node });
            }
        }
        let has_trail =
            |it: &Operation| (!it.sent.is_empty() || !it.returned.is_empty()) && self.shows_values_in_files();
        let mut others = Vec::from_iter(earlier().filter(|(it, _)| !has_trail(it)));
        others.sort_shared_by_key(|(it, _)| !it.is_update);
        for (proof, (line, node)) in others.into_iter().take(TRIED_MAX) {
            let trail = Trail::of_writes(self.recording, proof, node, line, self.line);
            missed.push(Missed { trail, proof, line, node });
        }
        missed
    }

    /// Tells how the node with the wrong answer, or else each node, has lost the update. Returns whether it has.
    fn loss(&self, missed: &Missed, lead: &mut Lead) -> bool {
        let (trail, trace) = (&missed.trail, &self.trace[..]);
        // The server may have written the value in a form that cannot be seen.
        let others = match trail.is_value && missed.proof.is_update {
            true => {
                Trail::of_writes(self.recording, missed.proof, missed.node, missed.line, self.line).copies
            }
            false => Vec::new(),
        };
        if trail.copies.is_empty() {
            let ends =
                (missed.line..self.line).find_map(|line| Some((line, ending(&trace[line], missed.node)?)));
            let Some((ends, how)) = ends.filter(|_| !trail.packets.is_empty() && others.is_empty()) else {
                return false;
            };
            let (node, name, at) = (missed.node, &trail.name, self.time(ends));
            lead.sentences.push(format!("{node} answered before any node had written {name} to a file."));
            lead.sentences.push(format!("At {at}, its process ended ({how})."));
            return true;
        }
        let lost = Vec::from_iter(trail.nodes().into_iter().filter_map(|node| trail.loss_at(node)));
        let at = |node: NodeId| lost.iter().find(|copy| copy.node == node);
        let is_cause = at(self.node).is_some() || lost.len() == trail.nodes().len();
        let Some(copy) = at(missed.node).or(at(self.node)).or(lost.last()).filter(|_| is_cause) else {
            return false;
        };
        let is_synced = |copy: &CopyLife| copy.synced.is_some_and(|at| at < missed.line);
        if others
            .iter()
            .any(|other| is_synced(other) && trail.copies.iter().all(|seen| seen.path != other.path))
        {
            return false;
        }
        let gone = copy.gone.expect("it is lost");
        // A server overwrites much that has nothing to do with the update.
        if !trail.is_value && is_of_files(&trace[gone]) {
            return false;
        }
        lead.sentences.push(self.acknowledgement(missed, copy, &mut lead.lines));
        if trail.is_value && trail.nodes().len() == 1 && self.has_passed_between_nodes(trail) == Some(false) {
            lead.sentences.push("It never reached another node.".to_owned());
        }
        let others = Vec::from_iter(lost.iter().map(|it| it.node).filter(|node| *node != copy.node));
        let also =
            if others.is_empty() { String::new() } else { format!(" {} lost it too.", nodes(&others)) };
        lead.sentences.push(self.destruction(copy, gone, &mut lead.lines) + &also);
        true
    }

    /// How safe the update was when a client learned of it.
    fn acknowledgement(&self, missed: &Missed, lost: &CopyLife, lines: &mut Vec<usize>) -> String {
        let Missed { trail, proof, node, .. } = missed;
        let (name, path, answer) = (&trail.name, lost.path, self.answer_left(missed));
        let (trace, gone) = (&self.trace[..], lost.gone.unwrap_or(self.line));
        let ends = (lost.written..=gone).find_map(|line| Some((line, ending(&trace[line], lost.node)?)));
        let wrote = match (trail.is_value, proof.is_update) {
            (true, _) => format!("{} wrote {name} to {path}", lost.node),
            (false, true) => format!("While it handled `{name}`, {} wrote to {path}", lost.node),
            (false, false) => format!("Before `{name}`, {} wrote to {path}", lost.node),
        };
        let Some((ends, how)) = ends else { return format!("{wrote}.") };
        let who = if *node == lost.node { String::new() } else { format!("{node} ") };
        let answered = if proof.is_update || !trail.is_value { "answered" } else { "returned it" };
        let failure = TraceEvent::Fault(HostFaultEvent::SyncFails(SyncTarget::Path(path.to_owned())));
        let fails =
            |line: &usize| trace[*line].node == Some(lost.node) && trace[*line].event == Some(&failure);
        let is_safe = |node: &NodeId| trail.at(*node).any(|copy| copy.synced.is_some_and(|at| at < answer));
        let safe = Vec::from_iter(trail.nodes().into_iter().filter(is_safe));
        let failed = (lost.written..gone).find(fails).filter(|_| lost.synced.is_none());
        lines.extend(failed);
        match failed {
            Some(failed) if failed < answer => {
                format!(
                    "{wrote}. The sync of that file failed at {}, but {who}{answered} all the same.",
                    self.time(failed)
                )
            }
            Some(failed) => format!(
                "{wrote}, and {who}{answered}. The sync of that file failed at {}.",
                self.time(failed)
            ),
            None if safe.contains(&lost.node) => {
                let synced =
                    trail.at(lost.node).rfind(|copy| copy.synced.is_some()).filter(|_| lost.synced.is_none());
                let Some((other, gone)) = synced.and_then(|copy| Some((copy.path, copy.gone?))) else {
                    return format!("{wrote}, and synced it.");
                };
                lines.push(gone);
                format!(
                    "What {} had synced in {other} was gone at {}. {wrote}, without a sync.",
                    lost.node,
                    self.time(gone)
                )
            }
            None if !safe.is_empty() => {
                format!("{wrote}, but only {} had synced it when {node} {answered}.", nodes(&safe))
            }
            None if trail.at(lost.node).all(|copy| answer <= copy.written) => {
                format!("{wrote} only after {node} had {answered}.")
            }
            None if ends < answer => format!(
                "{wrote}, and its process ended before a sync ({how}). After its restart, {node} {answered}, still before any sync."
            ),
            None => format!("{wrote}, and {who}{answered} before any sync."),
        }
    }

    /// The first line after the answer has left its node. A write or a sync may come while it travels.
    fn answer_left(&self, missed: &Missed) -> usize {
        let link = (HostId::from(missed.node), HostId::of_client(missed.proof.client.0));
        let is_answer = |flow: &DataFlow| matches!(*flow, DataFlow::Packet { from, to, has_arrived: false, .. } if (from, to) == link);
        let sent = self.recording.flows(missed.line).filter(|(_, flow)| is_answer(flow)).last();
        sent.filter(|(line, _)| missed.proof.began < *line).map_or(missed.line, |(line, _)| line + 1)
    }

    /// What happened at the line at which the last copy of a node was `gone`.
    fn destruction(&self, copy: &CopyLife, gone: usize, lines: &mut Vec<usize>) -> String {
        let (trace, at, node) = (&self.trace[..], self.time(gone), copy.node);
        match (trace[gone].record, trace[gone].event) {
            (_, Some(TraceEvent::Damage(damage))) => {
                format!("Damage to the disk at {at} destroyed it ({damage}).")
            }
            (Some(Record::Wiped { .. }), _) | (_, Some(TraceEvent::Fault(_))) => {
                format!("{node} lost its disk at {at}.")
            }
            (_, Some(TraceEvent::File(call))) => {
                let crash = (copy.written..gone)
                    .rfind(|line| trace[*line].node == Some(node) && is_lossy_crash(trace, *line));
                lines.extend(crash);
                let after = crash
                    .map_or(String::new(), |line| format!(", after the power loss at {}", self.time(line)));
                format!(
                    "At {at}{after}, {node} itself destroyed the last copy that its files show: it {call}."
                )
            }
            _ if copy.synced.is_none() => format!("The power loss at {at} destroyed it."),
            _ => {
                let undone = losses(trace, gone).filter(|(_, loss)| !matches!(loss, Loss::Writes { .. }));
                let is_of_file =
                    |(_, loss): &(usize, &Loss)| loss.paths().any(|path| copy.last_path.starts_with(path));
                let what = undone.clone().find(is_of_file).or(undone.clone().next());
                lines.extend(what.map(|(line, _)| line));
                let what = what.map_or("its file".to_owned(), |(_, loss)| loss.to_string());
                format!("But it had not synced {what}, which the power loss at {at} undid.")
            }
        }
    }

    /// How the older value that was returned has come to lie after the update.
    fn older_value(&self, older: &Trail, missed: &Missed, lines: &mut Vec<usize>) -> Option<String> {
        let (node, name) = (self.node, &older.name);
        let newer = if missed.trail.is_value {
            missed.trail.name.clone()
        } else {
            format!("`{}`", missed.trail.name)
        };
        if let Some(copy) = older.at(node).find(|copy| copy.back.is_some_and(|back| missed.line < back)) {
            lines.extend(copy.back);
            let (at, path) = (self.time(copy.back?), copy.last_path);
            return Some(format!(
                "{node} had removed {name} from {path}, but the power loss at {at} brought it back."
            ));
        }
        let stored = missed.trail.at(node).next()?.written;
        let again = older.at(node).rfind(|copy| stored < copy.written && copy.gone.is_none())?;
        older.at(node).next().filter(|first| first.written < stored)?;
        // A store of versions moves old values around, and keeps the new one beside them.
        let step = |copy: &CopyLife| self.recording.trace[copy.written].step;
        if missed.trail.at(node).any(|copy| step(again) <= step(copy)) {
            return None;
        }
        let (at, path) = (self.time(again.written), again.path);
        Some(format!(
            "After it had stored {newer}, {node} wrote the older value {name} again, to {path} at {at}. Later it returned that."
        ))
    }

    /// Whether a client has repeated a request that was applied twice.
    fn requests(&self, trail: &Trail) -> Option<String> {
        let requests = trail.packets.iter().filter(|hop| hop.has_arrived && hop.from.client().is_some());
        let name = &trail.name;
        match requests.count() {
            0 => None,
            1 => Some(format!("The client sent {name} only once, so the server itself has repeated it.")),
            count => {
                Some(format!("{name} came from the client {count} times, and the server did not notice."))
            }
        }
    }

    /// The rule names a take that got the message only if the queue had to deliver it again.
    fn unconfirmed_take(&self, others: &[Operation]) -> Option<String> {
        let take = others.iter().find(|it| it.command == "take")?;
        let (client, message, at) = (take.client.0, take.answer.as_ref()?, self.time(take.ended?));
        Some(format!(
            "c{client} took {message} at {at}, and did not confirm it. It never came again, although the server declares `redelivers`."
        ))
    }

    /// Where the update was, if it was not destroyed.
    fn whereabouts(&self, missed: &Missed) -> Option<String> {
        let (trail, node) = (&missed.trail, self.node);
        let name = trail.is_value.then_some(&trail.name)?;
        if let Some(copy) =
            trail.at(node).rev().filter(|copy| copy.gone.is_none()).max_by_key(|copy| copy.synced.is_some())
        {
            let synced = if copy.synced.is_some() { ", synced," } else { "" };
            return Some(format!(
                "{node} had {name} in {}{synced} when it answered without it.",
                copy.last_path
            ));
        }
        if let Some(hop) = trail
            .packets
            .iter()
            .find(|hop| hop.has_arrived && hop.from.node().is_some() && hop.to == node.into())
        {
            return Some(format!(
                "{name} had reached {node} at {}, which answered without it.",
                self.time(hop.line)
            ));
        }
        if missed.node == node || trail.packets.iter().any(|hop| hop.has_arrived && hop.to == node.into()) {
            return None;
        }
        let way = if self.has_passed_between_nodes(trail)? {
            format!("it never reached {node}, which")
        } else {
            format!("it reached no other node. Later {node}")
        };
        Some(format!("{} answered for {name}, but {way} answered without it.", missed.node))
    }

    /// The last start, pause or command of the node since the line `since`. Among many, the last one proves nothing.
    fn last_disturbance(&self, since: usize) -> Option<String> {
        let trace = &self.trace;
        let all = Vec::from_iter(trace[..self.line].iter().enumerate().filter_map(|(position, line)| {
            let what = match (line.record, line.event) {
                (Some(Record::Booted { .. }), _) if 0 < line.at.0 => "it had started again".to_owned(),
                (Some(Record::Resumed { .. }), _) => "a pause of it had ended".to_owned(),
                (_, Some(TraceEvent::Fault(HostFaultEvent::OperatorCommand(command)))) => {
                    format!("the operator's command {command:?}")
                }
                _ => return None,
            };
            Some((position, what))
        }));
        let is_own = |(line, _): &&(usize, String)| since <= *line && trace[*line].node == Some(self.node);
        let (line, what) = all.iter().rfind(is_own).filter(|_| all.len() <= FEW_DISTURBANCES)?;
        let time = rounded(trace[self.line].at - trace[*line].at);
        Some(format!("The wrong answer came from {}, {time} after {what}.", self.node))
    }

    /// `None` if the packets between nodes show no values.
    fn has_passed_between_nodes(&self, trail: &Trail) -> Option<bool> {
        let are_nodes = |from: HostId, to: HostId| from.node().is_some() && to.node().is_some();
        let mut flows = self.recording.flows(usize::MAX);
        flows.find(|(_, flow)| matches!(flow, DataFlow::Packet { from, to, .. } if are_nodes(*from, *to)))?;
        Some(trail.packets.iter().any(|hop| hop.has_arrived && are_nodes(hop.from, hop.to)))
    }

    fn shows_values_in_files(&self) -> bool {
        let has_value = |flow: &DataFlow| matches!(flow, DataFlow::File { copies, .. } if copies.iter().any(|copy| copy.value.is_some()));
        self.recording.flows(usize::MAX).any(|(_, flow)| has_value(flow))
    }

    fn time(&self, line: usize) -> String {
        time(&self.recording.trace[line])
    }
}

fn nodes(nodes: &[NodeId]) -> String {
    list_nodes(nodes.iter().copied())
}
