//! The sentences with which the report of a server begins: what became of the update that an answer lacks.
//!
//! Each says only what the recording shows, and without evidence there is none. That a value is absent from packets or files is
//! said only if others were found there, because a server may compress or encrypt them.

use super::case::{Case, Missed};
use super::duplicates::{Duplicate, duplicate};
use super::lines::ends_process;
use super::operations::Operation;
use super::trail::{CopyLife, Trail};
use seaworthy_engine::base::property::Property;
use seaworthy_engine::checking::list_nodes;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_history::workloads::Rule;
use seaworthy_servers::data_flow::long_values::long_value;
use seaworthy_servers::recording::{Needs, ServerRecording};

/// The sentences, and what they rest on.
#[derive(Default)]
pub(super) struct Lead<'a> {
    pub(super) sentences: Vec<String>,
    pub(super) trails: Vec<Trail<'a>>,
    /// Further lines of the trace that they mention.
    pub(super) lines: Vec<usize>,
    /// Whether the sentences explain how the update was destroyed.
    pub(super) tells_loss: bool,
    /// Whether the recording shows that a fault destroyed it.
    pub(super) shows_destroying_fault: bool,
}

/// What is wrong with an answer.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mistake {
    /// The answer is missing an update. If it `is_stale`, a later answer includes that update.
    Lacks {
        is_stale: bool,
    },
    /// The answer contains a value too many times.
    Repeats,
    Other,
}

impl Mistake {
    fn of(property: Property, rule: Option<Rule>, wrong: &Operation) -> Self {
        use Rule::*;
        match rule {
            Some(RegisterStale | CounterStale | TransactionsStale) => Self::Lacks { is_stale: true },
            Some(RegisterLost | RegisterResurrected | CounterLost | TransactionsLost | QueueLost)
            | Some(LogLost | LogSkipped | LogLateStart | LogStalled) => Self::Lacks { is_stale: false },
            Some(TransactionsAppliedTwice | LogAppliedTwice) => Self::Repeats,
            None if property == Property::Linearizability && !wrong.is_update => {
                Self::Lacks { is_stale: false }
            }
            _ => Self::Other,
        }
    }
}

/// The first of `operations` is the wrong one. `None` if no node has answered it.
pub(super) fn lead<'a>(
    report: &RunReport,
    recording: &'a Recording,
    operations: &[Operation],
) -> Option<Lead<'a>> {
    let (wrong, others) = operations.split_first()?;
    let (case, mut lead) = (Case::new(recording, wrong)?, Lead::default());
    let (evidence, rule) = (report.evidence(), report.evidence().anomaly);
    let mistake = Mistake::of(report.violated()?, rule, wrong);
    let of_others = others.iter().flat_map(|other| other.sent.iter().chain(&other.returned)).copied();
    // A transaction or a part of a log has other values besides the one that the checker names.
    let is_meant =
        |value: &u64| evidence.value.as_deref().is_none_or(|meant| long_value(meant) == Some(*value));
    let (shown, absent): (Vec<_>, Vec<_>) =
        of_others.filter(is_meant).partition(|value| wrong.returned.contains(value));
    let mut missed = case.missed_updates(&absent, others);
    let loss = missed.iter().enumerate().find_map(|(position, missed)| Some((position, case.loss(missed)?)));
    let needs_no_fault = ServerRecording::of(recording).needs == Needs::NoFault;
    let loss = loss.filter(|(_, told)| !(told.is_by_fault && needs_no_fault));
    let lacks_update = matches!(mistake, Mistake::Lacks { .. }) && !missed.is_empty();
    let missed = loss
        .as_ref()
        .map(|(position, _)| *position)
        .or(lacks_update.then_some(0))
        .map(|at| missed.swap_remove(at));
    if let Some((_, told)) = loss {
        (lead.sentences, lead.lines, lead.tells_loss) = (told.sentences, told.lines, true);
        lead.shows_destroying_fault = told.is_by_fault;
    }
    let returned = match &missed {
        Some(_) => wrong.returned.first().filter(|_| wrong.reads_register),
        None => shown.first().filter(|_| mistake == Mistake::Repeats),
    };
    if let Some(returned) = returned.map(|value| Trail::of_value(recording, *value, case.line)) {
        let sentence = match &missed {
            Some(missed) => case.older_value(&returned, missed, &mut lead.lines),
            None => requests(&returned),
        };
        lead.trails.extend(sentence.is_some().then_some(returned));
        lead.sentences.extend(sentence);
    }
    if lead.sentences.is_empty() && rule == Some(Rule::QueueLost) {
        lead.sentences.extend(case.unconfirmed_take(others));
    }
    if let Some(missed) = missed.as_ref().filter(|_| lead.sentences.is_empty()) {
        lead.sentences.extend(case.whereabouts(missed, &mut lead.lines));
        lead.sentences.extend(case.other_copies(missed));
    }
    if mistake == (Mistake::Lacks { is_stale: true }) {
        lead.sentences.extend(case.later_answer(others));
    }
    if let Some(found) = duplicate(evidence, recording, operations) {
        lead.add_duplicate(found, mistake);
    }
    lead.trails.splice(..0, missed.map(|missed| missed.trail));
    Some(lead)
}

impl Lead<'_> {
    fn add_duplicate(&mut self, found: Duplicate, mistake: Mistake) {
        // For a repeated value, the only earlier sentence counts the client's requests. Two copies say more than that, and one does not.
        if mistake == Mistake::Repeats && found.has_two_copies {
            self.sentences.clear();
        }
        if found.has_two_copies || self.sentences.is_empty() {
            self.sentences.extend(found.sentences);
            self.lines.extend(found.lines);
        }
    }
}

impl Case<'_> {
    /// How the older value that was returned has come to lie after the update.
    fn older_value(&self, older: &Trail, missed: &Missed, lines: &mut Vec<usize>) -> Option<String> {
        let (node, name) = (self.node, &older.name);
        let newer = match missed.trail.value {
            Some(value) => value.to_string(),
            None => format!("`{}`", missed.trail.name),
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
        let step = |copy: &CopyLife| self.trace[copy.written].step;
        if missed.trail.at(node).any(|copy| step(again) <= step(copy)) {
            return None;
        }
        let (at, path) = (self.time(again.written), again.path);
        Some(format!(
            "After storing {newer}, {node} wrote the older value {name} again, to {path} at {at}. It later returned the older value."
        ))
    }

    /// The rule names a take that got the message only if the queue had to deliver it again.
    fn unconfirmed_take(&self, others: &[Operation]) -> Option<String> {
        let take = others.iter().find(|it| it.is_take)?;
        let (client, message, at) = (take.client.0, take.answer.as_ref()?, self.time(take.ended?));
        Some(format!(
            "c{client} took {message} at {at}, but did not confirm it. It was not redelivered during the final \
             reads, although the server declares `redelivers`."
        ))
    }

    /// Where the update was, if it was not destroyed.
    fn whereabouts(&self, missed: &Missed, lines: &mut Vec<usize>) -> Option<String> {
        let (trail, node) = (&missed.trail, self.node);
        let value = trail.value?;
        // The answer may have been under way while the update arrived.
        let before = |line: usize| line < self.left;
        let copies = trail.at(node).rev().filter(|copy| before(copy.written) && copy.gone.is_none());
        let is_synced = |copy: &CopyLife| copy.synced.is_some_and(before);
        if let Some(copy) = copies.max_by_key(|copy| is_synced(copy)) {
            let synced = if is_synced(copy) { ", synced," } else { "" };
            let cause =
                self.undone_rename(copy, self.left, lines).map_or(String::new(), |it| format!(" {it}"));
            return Some(format!(
                "{node} had {value} in {}{synced} but its answer did not include that value.{cause}",
                copy.last_path
            ));
        }
        // What an earlier process has received, this one need not know.
        let start = self.trace[..self.left].iter().rposition(|line| ends_process(line, node)).unwrap_or(0);
        let mut arrivals =
            trail.packets.iter().filter(|hop| hop.has_arrived && hop.to == node.into() && start <= hop.line);
        if let Some(hop) = arrivals.find(|hop| before(hop.line) && hop.from.node().is_some()) {
            return Some(format!(
                "{value} reached {node} at {}, but that node answered without it.",
                self.time(hop.line)
            ));
        }
        let reached = self
            .nodes_reached(value, self.left)
            .filter(|nodes| missed.node != node && !nodes.contains(&node))?;
        let way = match reached.iter().all(|other| *other == missed.node) {
            true => format!("the value had reached no other node when {node}"),
            false => format!("the value had not reached {node} when that node"),
        };
        Some(format!("{} confirmed {value} to a client, but {way} answered without it.", missed.node))
    }

    /// The nodes that have stored the update, if the one with the wrong answer never has.
    fn other_copies(&self, Missed { trail, .. }: &Missed) -> Option<String> {
        let (value, nodes) = (trail.value?, trail.nodes());
        (!nodes.is_empty() && !nodes.contains(&self.node)).then(|| {
            format!(
                "When {} gave the wrong answer, only {} had written {value} to a file.",
                self.node,
                list_nodes(nodes.into_iter())
            )
        })
    }

    /// Who has shown the update after the wrong answer. Another node proves nothing about the data of this one.
    fn later_answer(&self, others: &[Operation]) -> Option<String> {
        let (line, node) =
            others.iter().filter_map(Operation::answered).filter(|(line, _)| self.line < *line).min()?;
        let (at, own) = (self.time(line), self.node);
        Some(match node == own {
            true => {
                format!("{own} itself answered with the update at {at}, so its earlier answer was stale.")
            }
            false => format!(
                "The later answer at {at}, which included the update, came from {node}. That does not show whether {own} ever receives the update."
            ),
        })
    }
}

/// Whether a client has repeated a request that was applied twice.
fn requests(trail: &Trail) -> Option<String> {
    let requests = trail.packets.iter().filter(|hop| hop.has_arrived && hop.from.client().is_some());
    let name = &trail.name;
    match requests.count() {
        0 => None,
        1 => Some(format!("{name} came from the client only once, so the server itself duplicated it.")),
        count => Some(format!("{name} came from the client {count} times.")),
    }
}
