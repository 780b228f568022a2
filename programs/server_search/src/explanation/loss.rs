//! Writes the sentences about an update that was destroyed. They say how durable it was when a client learned of it,
//! and what destroyed it.

use super::case::{Case, Missed};
use super::lines::{ending, file_call, is_loss_of_disk, losses, lossy_crashes};
use super::lost_files::telling_losses;
use super::trail::{CopyLife, Trail, keeps_writes};
use seaworthy_core::types::NodeId;
use seaworthy_engine::checking::list_nodes;
use seaworthy_engine::engine::trace::{Ending, FileCall, HostFaultEvent, Loss, SyncTarget, TraceEvent};
use seaworthy_server_run::recording::ServerRecording;

/// The most changes that are shown of a power loss after which a server destroyed its data.
const LOSSES_MAX: usize = 3;

/// The sentences, and further lines of the trace that they mention.
#[derive(Default)]
pub(super) struct LossAccount {
    pub(super) sentences: Vec<String>,
    pub(super) lines: Vec<usize>,
    /// Whether a fault itself destroyed the update, and not the server.
    pub(super) is_by_fault: bool,
}

impl Case<'_> {
    /// Explains how the node with the wrong answer, or else every node, lost the update. Returns `None` unless the
    /// recording shows that.
    pub(super) fn loss(&self, missed: &Missed) -> Option<LossAccount> {
        let trail = &missed.trail;
        let mut account = LossAccount::default();
        // The server may also have written the value in a form that can't be recognized, so its other writes count too.
        let other_writes = if trail.value.is_some() && missed.proof.is_update {
            Trail::of_writes(self.recording, missed.proof, missed.node, missed.line, self.line).copies
        } else {
            Vec::new()
        };
        if trail.copies.is_empty() {
            let was_only_in_memory = !trail.packets.is_empty() && other_writes.is_empty();
            return if was_only_in_memory { self.loss_from_memory(missed) } else { None };
        }
        let lost = Vec::from_iter(trail.nodes().into_iter().filter_map(|node| trail.loss_at(node)));
        let lost_at = |node: NodeId| lost.iter().find(|copy| copy.node == node);
        let explains_answer = lost_at(self.node).is_some() || lost.len() == trail.nodes().len();
        if !explains_answer {
            return None;
        }
        // Prefer the copy of the node that acknowledged the update.
        let copy = lost_at(missed.node).or(lost_at(self.node)).or(lost.last())?;
        let is_hidden_copy = |other: &CopyLife| {
            other.on_disk().is_some_and(|at| at < missed.line)
                && trail.copies.iter().all(|seen| seen.path != other.path)
        };
        let gone = copy.gone.expect("it is lost");
        // A server may have moved unrecognized bytes elsewhere before it discarded them, unless it kept no later write.
        let may_have_moved = trail.value.is_none()
            && file_call(&self.trace[gone]).is_some()
            && keeps_writes(self.recording, copy.node, missed.line..=gone, self.line);
        if other_writes.iter().any(is_hidden_copy) || may_have_moved {
            return None;
        }
        let destruction = self.destruction(trail, copy, gone, &mut account.lines)?;
        account.is_by_fault = file_call(&self.trace[gone]).is_none();
        account.sentences.push(self.acknowledgement(missed, copy, &mut account.lines));
        let reached = trail.value.and_then(|value| self.nodes_reached(value, usize::MAX));
        if reached.is_some_and(|nodes| nodes.iter().all(|node| *node == copy.node)) {
            account.sentences.push("The value never reached another node.".to_owned());
        }
        account.sentences.push(destruction);
        let other_losers =
            Vec::from_iter(lost.iter().map(|other| other.node).filter(|node| *node != copy.node));
        if !other_losers.is_empty() {
            account.sentences.push(format!("{} lost it too.", list_nodes(other_losers.into_iter())));
        }
        Some(account)
    }

    /// Explains the loss of a value that was never written to any file.
    fn loss_from_memory(&self, Missed { trail, node, line, .. }: &Missed) -> Option<LossAccount> {
        let (ends, how) =
            (*line..self.line).find_map(|line| Some((line, ending(&self.trace[line], *node)?)))?;
        let sentences = vec![
            format!("{node} answered before any node had written {} to a file.", trail.name),
            format!("At {}, its process ended ({how}).", self.time(ends)),
        ];
        Some(LossAccount { sentences, lines: Vec::new(), is_by_fault: true })
    }

    /// Says how durable the update was when a client learned of it.
    fn acknowledgement(&self, missed: &Missed, lost: &CopyLife, lines: &mut Vec<usize>) -> String {
        let Missed { trail, proof, node, .. } = missed;
        let name = &trail.name;
        let path = lost.path;
        let answer = proof.answer_left.unwrap_or(missed.line);
        let gone = lost.gone.unwrap_or(self.line);
        let wrote = match (trail.value, proof.is_update) {
            (Some(_), _) => format!("{} wrote {name} to {path}", lost.node),
            (None, true) => format!("While handling `{name}`, {} wrote to {path}", lost.node),
            (None, false) => format!("Before `{name}`, {} wrote to {path}", lost.node),
        };
        let ends = (lost.written..=gone).find_map(|line| Some((line, ending(&self.trace[line], lost.node)?)));
        let Some((ends, how)) = ends else { return format!("{wrote}.") };
        let who = if *node == lost.node { String::new() } else { format!("{node} ") };
        let answered = if proof.is_update || trail.value.is_none() { "answered" } else { "returned it" };
        let is_safe = |node: &NodeId| trail.at(*node).any(|copy| copy.synced.is_some_and(|at| at < answer));
        let safe = Vec::from_iter(trail.nodes().into_iter().filter(is_safe));
        let spared = trail.at(lost.node).filter_map(|copy| copy.spared).find(|line| *line < answer);
        let failed = self.failed_sync(lost, gone);
        lines.extend(failed);
        if let Some(failed) = failed {
            let at = self.time(failed);
            return if failed < answer {
                format!("{wrote}. The sync of that file failed at {at}, but {node} {answered} anyway.")
            } else {
                format!("{wrote}, and {who}{answered}. The sync of that file failed at {at}.")
            };
        }
        if safe.contains(&lost.node) {
            return self.loss_despite_sync(trail, lost, &wrote, lines);
        }
        // Don't speak of syncs here. They change nothing about a copy that has survived a power loss, so the recording
        // does not show them.
        if let Some(spared) = spared {
            return format!("{wrote}, and still had it after the power loss at {}.", self.time(spared));
        }
        if !safe.is_empty() {
            let synced_by = list_nodes(safe.into_iter());
            return format!("{wrote}, but only {synced_by} had synced it when {node} {answered}.");
        }
        if trail.at(lost.node).all(|copy| answer <= copy.written) {
            return format!("{wrote} only after {node} had {answered}.");
        }
        if ends < answer && *node == lost.node {
            return format!(
                "{wrote}, and its process ended ({how}) before a sync. After its restart, {node} {answered}, still before any sync."
            );
        }
        format!("{wrote}, and {who}{answered} before any sync.")
    }

    /// Completes the sentence that begins with `wrote`, for a node that had synced the `lost` copy or an earlier one.
    fn loss_despite_sync(
        &self,
        trail: &Trail,
        lost: &CopyLife,
        wrote: &str,
        lines: &mut Vec<usize>,
    ) -> String {
        if lost.synced.is_none()
            && let Some(synced) = trail.at(lost.node).rfind(|copy| copy.synced.is_some())
            && let Some(gone) = synced.gone
        {
            lines.push(gone);
            let at = self.time(gone);
            return format!(
                "The copy that {} had synced in {} was gone at {at}. {wrote}, without a sync.",
                lost.node, synced.path
            );
        }
        format!("{wrote}, and synced it.")
    }

    /// The line of the failed sync that should have put this copy on the disk, if there is one.
    fn failed_sync(&self, copy: &CopyLife, gone: usize) -> Option<usize> {
        if copy.on_disk().is_some() {
            return None;
        }
        let is_own = |target: &SyncTarget| match target {
            SyncTarget::Path(path) => path == copy.path || path == copy.last_path,
            _ => false,
        };
        let lines = (copy.written..gone).filter(|line| self.trace[*line].node == Some(copy.node));
        let mut since_sync = lines.skip_while(
            |line| !matches!(file_call(&self.trace[*line]), Some(FileCall::Sync(target)) if is_own(target)),
        );
        let fails = |line: &usize| match self.trace[*line].event() {
            Some(TraceEvent::Fault(HostFaultEvent::SyncFails(target))) => is_own(target),
            _ => false,
        };
        since_sync.find(fails)
    }

    /// Says what destroyed a node's last copy at the line `gone`. Returns `None` if that line does not explain it.
    fn destruction(
        &self,
        trail: &Trail,
        copy: &CopyLife,
        gone: usize,
        lines: &mut Vec<usize>,
    ) -> Option<String> {
        let trace = self.trace;
        let at = self.time(gone);
        let node = copy.node;
        Some(match trace[gone].event() {
            Some(TraceEvent::Damage(damage)) => {
                format!("Damage to the disk at {at} destroyed it ({damage}).")
            }
            Some(TraceEvent::Fault(HostFaultEvent::Removed)) => {
                format!("At {at}, {node} was removed from the cluster, and its disk was erased.")
            }
            _ if is_loss_of_disk(&trace[gone]) => format!("{node} lost its disk at {at}."),
            Some(TraceEvent::File(call)) => {
                let what = if trail.value.is_some() { "its last known copy" } else { "that data" };
                let when = self.time_of_own_destruction(copy, gone, lines);
                format!("{when}, {node} itself destroyed {what} by {}.", destructive_act(call))
            }
            Some(TraceEvent::Ended(Ending::PowerLoss)) => {
                let mut undone =
                    losses(trace, gone).filter(|(_, loss)| takes_file_away(loss, copy.last_path));
                match undone.next() {
                    Some((line, loss)) if copy.synced.is_some() => {
                        lines.push(line);
                        format!("But {}", not_synced(node, loss, &at))
                    }
                    _ => format!("The power loss at {at} destroyed it."),
                }
            }
            _ => return None,
        })
    }

    /// Begins the sentence about a node that destroyed its own copy. It gives the time, and any power loss that made
    /// the node do so.
    fn time_of_own_destruction(&self, copy: &CopyLife, gone: usize, lines: &mut Vec<usize>) -> String {
        let at = self.time(gone);
        // A server is right to discard a temporary file. Its mistake is the rename that it never synced.
        if let Some(cause) = self.undone_rename(copy, gone, lines) {
            return format!("But {cause} At {at}");
        }
        let needs = &ServerRecording::of(self.recording).needs;
        let mut crashes = lossy_crashes(self.trace, copy.node, copy.written..gone);
        let Some(crash) = crashes.find(|crash| needs.losses_at(self.trace[*crash].at)) else {
            return format!("At {at}");
        };
        lines.push(crash);
        lines.extend(telling_losses(self.trace, crash, "").iter().take(LOSSES_MAX).map(|(line, _)| line));
        format!("At {at}, after the power loss at {}", self.time(crash))
    }

    /// The sentence about a power loss before the line `end` that moved a copy back to its last path, by undoing a rename.
    pub(super) fn undone_rename(
        &self,
        copy: &CopyLife,
        end: usize,
        lines: &mut Vec<usize>,
    ) -> Option<String> {
        for crash in lossy_crashes(self.trace, copy.node, copy.written..end) {
            let since_write =
                self.trace[copy.written..crash].iter().filter(|line| line.node == Some(copy.node));
            let calls = Vec::from_iter(since_write.filter_map(file_call));
            for (line, loss) in losses(self.trace, crash) {
                let Loss::Rename { path, to } = loss else { continue };
                let rename = FileCall::Rename { path: path.clone(), to: to.clone() };
                if is_within(copy.last_path, path) && calls.contains(&&rename) {
                    lines.extend([crash, line]);
                    return Some(not_synced(copy.node, loss, &self.time(crash)));
                }
            }
        }
        None
    }
}

fn not_synced(node: NodeId, loss: &Loss, time: &str) -> String {
    let change = match loss {
        Loss::Name(path) => format!("the creation of {path}"),
        _ => loss.to_string(),
    };
    format!("{node} had not synced {change}, so the power loss at {time} undid that change.")
}

/// How a file operation destroyed data, as the words that follow "by".
fn destructive_act(call: &FileCall) -> String {
    match call {
        FileCall::Resize { path, size } => format!("truncating {path} to {size} bytes"),
        FileCall::Remove(path) => format!("removing {path}"),
        FileCall::Rename { path, to } => format!("renaming {path} to {to}"),
        FileCall::Write { path, .. } => format!("writing over it in {path}"),
        _ => format!("a file operation that {call}"),
    }
}

/// Whether `path` is the file `name`, or lies in the folder `name`.
fn is_within(path: &str, name: &str) -> bool {
    path.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Whether a loss undoes the name or the size of the file at `path`, or the name of a folder above it.
fn takes_file_away(loss: &Loss, path: &str) -> bool {
    match loss {
        Loss::Name(name) | Loss::Rename { to: name, .. } | Loss::Size { path: name, .. } => {
            is_within(path, name)
        }
        Loss::Writes { .. } | Loss::Mode(_) | Loss::Removal(_) | Loss::More(_) => false,
    }
}
