//! Writes the sentences that open a server's report. They say what became of the update that a wrong answer lacks.
//!
//! Each sentence says only what the recording shows, and without evidence there is none. A value is said to be absent
//! from packets or files only if other values were found there, because a server may compress or encrypt them.

use super::case::{Case, Missed};
use super::duplicates::{Duplicate, duplicate};
use super::lines::ends_process;
use super::loss::LossAccount;
use super::operations::Operation;
use super::trail::{CopyLife, Trail};
use seaworthy_engine::base::property::Property;
use seaworthy_engine::checking::list_nodes;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_history::workloads::Rule;
use seaworthy_server_run::data_flow::long_values::long_value;
use seaworthy_server_run::recording::{Needs, ServerRecording};

/// The opening sentences, and the evidence for them.
#[derive(Default)]
pub(super) struct Diagnosis<'a> {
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

/// Explains the first of `operations`, which is the wrong one. Returns `None` if no node answered it.
pub(super) fn diagnosis<'a>(
    report: &RunReport,
    recording: &'a Recording,
    operations: &[Operation],
) -> Option<Diagnosis<'a>> {
    let (wrong, others) = operations.split_first()?;
    let case = Case::new(recording, wrong)?;
    let mut diagnosis = Diagnosis::default();
    let evidence = report.evidence();
    let rule = evidence.anomaly;
    let mistake = Mistake::of(report.violated()?, rule, wrong);
    let values_of_others = others.iter().flat_map(|other| other.sent.iter().chain(&other.returned)).copied();
    // Follow only the value that the checker names, if any. A transaction or a part of a log has others besides it.
    let is_meant =
        |value: &u64| evidence.value.as_deref().is_none_or(|meant| long_value(meant) == Some(*value));
    let (in_answer, not_in_answer): (Vec<_>, Vec<_>) =
        values_of_others.filter(is_meant).partition(|value| wrong.returned.contains(value));

    // Choose the missed update to talk about: preferably one whose loss can be explained.
    let mut candidates = case.missed_updates(&not_in_answer, others);
    let missed = if let Some((position, loss)) = first_explained_loss(&case, &candidates) {
        diagnosis.sentences = loss.sentences;
        diagnosis.lines = loss.lines;
        diagnosis.tells_loss = true;
        diagnosis.shows_destroying_fault = loss.is_by_fault;
        Some(candidates.swap_remove(position))
    } else if matches!(mistake, Mistake::Lacks { .. }) {
        candidates.into_iter().next()
    } else {
        None
    };

    // Say where the value came from that the answer should not have had.
    if let Some(missed) = &missed {
        if wrong.reads_register
            && let Some(value) = wrong.returned.first()
        {
            let older = Trail::of_value(recording, *value, case.line);
            if let Some(sentence) = case.older_value(&older, missed, &mut diagnosis.lines) {
                diagnosis.sentences.push(sentence);
                diagnosis.trails.push(older);
            }
        }
    } else if mistake == Mistake::Repeats
        && let Some(value) = in_answer.first()
    {
        let repeated = Trail::of_value(recording, *value, case.line);
        if let Some(sentence) = count_of_requests(&repeated) {
            diagnosis.sentences.push(sentence);
            diagnosis.trails.push(repeated);
        }
    }

    // If nothing has been explained so far, at least say where the update was.
    if diagnosis.sentences.is_empty() && rule == Some(Rule::QueueLost) {
        diagnosis.sentences.extend(case.unconfirmed_take(others));
    }
    if diagnosis.sentences.is_empty()
        && let Some(missed) = &missed
    {
        diagnosis.sentences.extend(case.whereabouts(missed, &mut diagnosis.lines));
        diagnosis.sentences.extend(case.other_copies(missed));
    }

    if mistake == (Mistake::Lacks { is_stale: true }) {
        diagnosis.sentences.extend(case.later_answer(others));
    }
    if let Some(found) = duplicate(evidence, recording, operations) {
        diagnosis.add_duplicate(found, mistake);
    }
    if let Some(missed) = missed {
        diagnosis.trails.insert(0, missed.trail);
    }
    Some(diagnosis)
}

/// The position of the first of the `missed` updates that was destroyed, and how. An account that blames a fault is
/// discarded if the control runs have shown that the failure needs none.
fn first_explained_loss(case: &Case<'_>, missed: &[Missed<'_, '_>]) -> Option<(usize, LossAccount)> {
    let (position, loss) =
        missed.iter().enumerate().find_map(|(position, update)| Some((position, case.loss(update)?)))?;
    let is_refuted = loss.is_by_fault && ServerRecording::of(case.recording).needs == Needs::NoFault;
    if is_refuted { None } else { Some((position, loss)) }
}

impl Diagnosis<'_> {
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
    /// Explains how the older value that was returned came to replace the update.
    fn older_value(&self, older: &Trail, missed: &Missed, lines: &mut Vec<usize>) -> Option<String> {
        let node = self.node;
        let name = &older.name;
        let newer = match missed.trail.value {
            Some(value) => value.to_string(),
            None => format!("`{}`", missed.trail.name),
        };
        if let Some(copy) = older.at(node).find(|copy| copy.back.is_some_and(|back| missed.line < back)) {
            lines.extend(copy.back);
            let at = self.time(copy.back?);
            let path = copy.last_path;
            return Some(format!(
                "{node} had removed {name} from {path}, but the power loss at {at} brought it back."
            ));
        }
        let stored = missed.trail.at(node).next()?.written;
        let again = older.at(node).rfind(|copy| stored < copy.written && copy.gone.is_none())?;
        let was_stored_before = older.at(node).next()?.written < stored;
        if !was_stored_before {
            return None;
        }
        // Say nothing if the update was rewritten too: a store of versions moves old values around, and keeps the new one
        // beside them.
        let step = |copy: &CopyLife| self.trace[copy.written].step;
        if missed.trail.at(node).any(|copy| step(again) <= step(copy)) {
            return None;
        }
        let at = self.time(again.written);
        let path = again.path;
        Some(format!(
            "After storing {newer}, {node} wrote the older value {name} again, to {path} at {at}. It later returned the older value."
        ))
    }

    /// Describes a message that was taken but never redelivered. The checker names such a take only if the queue
    /// promised to redeliver.
    fn unconfirmed_take(&self, others: &[Operation]) -> Option<String> {
        let take = others.iter().find(|it| it.is_take)?;
        let client = take.client.0;
        let message = take.answer.as_ref()?;
        let at = self.time(take.ended?);
        Some(format!(
            "c{client} took {message} at {at}, but did not confirm it. It was not redelivered during the final \
             reads, although the server declares `redelivers`."
        ))
    }

    /// Says where the update was at the time of the wrong answer, if it was not destroyed.
    fn whereabouts(&self, missed: &Missed, lines: &mut Vec<usize>) -> Option<String> {
        let trail = &missed.trail;
        let node = self.node;
        let value = trail.value?;
        // Only what happened before the answer left counts. The update may have arrived while that was on its way.
        let is_before_answer = |line: usize| line < self.left;
        let copies =
            trail.at(node).rev().filter(|copy| is_before_answer(copy.written) && copy.gone.is_none());
        let is_synced = |copy: &CopyLife| copy.synced.is_some_and(is_before_answer);
        if let Some(copy) = copies.max_by_key(|copy| is_synced(copy)) {
            let synced = if is_synced(copy) { ", synced," } else { "" };
            let cause =
                self.undone_rename(copy, self.left, lines).map_or(String::new(), |it| format!(" {it}"));
            return Some(format!(
                "{node} had {value} in {}{synced} but its answer did not include that value.{cause}",
                copy.last_path
            ));
        }
        // Only arrivals since the last restart count, because a process need not know what its predecessor received.
        let start = self.trace[..self.left].iter().rposition(|line| ends_process(line, node)).unwrap_or(0);
        let mut arrivals =
            trail.packets.iter().filter(|hop| hop.has_arrived && hop.to == node.into() && start <= hop.line);
        if let Some(hop) = arrivals.find(|hop| is_before_answer(hop.line) && hop.from.node().is_some()) {
            return Some(format!(
                "{value} reached {node} at {}, but that node answered without it.",
                self.time(hop.line)
            ));
        }
        let reached = self.nodes_reached(value, self.left)?;
        if missed.node == node || reached.contains(&node) {
            return None;
        }
        let way = match reached.iter().all(|other| *other == missed.node) {
            true => format!("the value had reached no other node when {node}"),
            false => format!("the value had not reached {node} when that node"),
        };
        Some(format!("{} confirmed {value} to a client, but {way} answered without it.", missed.node))
    }

    /// Names the nodes that stored the update, if the node with the wrong answer never did.
    fn other_copies(&self, Missed { trail, .. }: &Missed) -> Option<String> {
        let value = trail.value?;
        let nodes = trail.nodes();
        if nodes.is_empty() || nodes.contains(&self.node) {
            return None;
        }
        let holders = list_nodes(nodes.into_iter());
        Some(format!(
            "When {} gave the wrong answer, only {holders} had written {value} to a file.",
            self.node
        ))
    }

    /// Says which node returned the update after the wrong answer. Another node's answer proves nothing about this
    /// node's data.
    fn later_answer(&self, others: &[Operation]) -> Option<String> {
        let (line, node) =
            others.iter().filter_map(Operation::answered).filter(|(line, _)| self.line < *line).min()?;
        let at = self.time(line);
        let own = self.node;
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

/// Says how often the client sent a request that was applied twice.
fn count_of_requests(trail: &Trail) -> Option<String> {
    let requests = trail.packets.iter().filter(|hop| hop.has_arrived && hop.from.client().is_some());
    let name = &trail.name;
    match requests.count() {
        0 => None,
        1 => Some(format!("{name} came from the client only once, so the server itself duplicated it.")),
        count => Some(format!("{name} came from the client {count} times.")),
    }
}
