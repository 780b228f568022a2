//! Turns the outputs of a process into writes, messages, applied entries and replies.

use super::{ProcessReplica, ProcessWrite};
use crate::annotations::state_facts;
use crate::hello::ProcessFeature;
use crate::line::QUOTED_MAX;
use crate::message::Message;
use crate::output::{Output, Record};
use crate::remote_node::READ_ENTRY;
use crate::shared_fields::EntryJson;
use seaworthy_core::types::{Bytes, EntryId, LogIndex, NodeId, Term};
use seaworthy_engine::base::property::{About, Property, Violation, rule};
use seaworthy_engine::base::text::short_text::debug_up_to;
use seaworthy_engine::interface::replica::Effects;
use seaworthy_engine::interface::replica::disk_content::{Entry, HardState, Snapshot, Write};
use seaworthy_engine::interface::replica::kv_service::Consensus;
use std::cell::Cell;
use std::mem;
use std::rc::Rc;
use xxhash_rust::xxh3::xxh3_64;

/// How many messages may follow from one cause without any change to a disk, before that counts as an endless loop.
const CHAIN_LENGTH_MAX: u64 = 20_000;
/// The extra allowance for each log entry and each snapshot byte, since a leader may go back one entry, or send one
/// byte, per round trip.
const MESSAGES_PER_ENTRY: u64 = 20;

impl ProcessReplica {
    pub(super) fn take_outputs(
        &mut self,
        received: Option<&Message>,
        effects: &mut Effects<Self>,
    ) -> Result<(), Violation> {
        let outputs = mem::replace(&mut self.node.outputs, Ok(Vec::new()))?;
        if outputs.is_empty() {
            return Ok(());
        }
        let only_sends_messages = outputs.iter().all(|output| {
            output.reads.is_empty() && output.writes.iter().all(|record| self.repeats_term_and_vote(record))
        });
        let chain_length = match received {
            Some(message) if only_sends_messages => self.extend_chain(message)?,
            _ => Rc::default(),
        };
        for (position, output) in outputs.into_iter().enumerate() {
            if 0 < position {
                self.show_state(effects);
            }
            self.take_output(output, &chain_length, effects)?;
        }
        Ok(())
    }

    /// Whether a record writes the same term and vote that the disk already holds. Some nodes do that in every step.
    fn repeats_term_and_vote(&self, record: &Record) -> bool {
        let held = self.node.disk.hard_state();
        matches!(record, Record::Term { term, vote, .. }
            if term.0 == held.term.0 && vote.map(|vote| vote.0) == held.vote.map(NodeId::get))
    }

    /// Counts a message that caused nothing but further messages, and fails if that chain has grown too long.
    fn extend_chain(&self, received: &Message) -> Result<Rc<Cell<u64>>, Violation> {
        let Message { facts, chain_length, .. } = received;
        chain_length.set(chain_length.get() + 1);
        let size = self.node.disk.len() + self.node.disk.snapshot().map_or(0, |snapshot| snapshot.data.len());
        if chain_length.get() <= CHAIN_LENGTH_MAX + MESSAGES_PER_ENTRY * size as u64 {
            return Ok(Rc::clone(chain_length));
        }
        let detail = format!(
            "{} and {} answer each other endlessly: one step led to {} messages without any change to a disk; the last is {}",
            facts.from,
            facts.to,
            chain_length.get(),
            debug_up_to(received, QUOTED_MAX)
        ).about(&[&facts.from, &facts.to]);
        Err(rule::NO_ENDLESS_LOOP.violation(None, detail))
    }

    fn take_output(
        &mut self,
        output: Output,
        chain_length: &Rc<Cell<u64>>,
        effects: &mut Effects<Self>,
    ) -> Result<(), Violation> {
        let leader_before = (self.node.view.term, self.node.leader());
        self.node.update(&output).map_err(|mistake| self.invalid(&mistake))?;
        let annotated = self.node.annotator.take(output.annotations(), &self.node.hello, effects);
        annotated.map_err(|mistake| self.invalid(&mistake))?;
        self.wants_snapshot |= output.wants_snapshot;
        let first_write = effects.last_write().next();
        for record in output.writes {
            let write = self.take_record(record, effects)?;
            let seq = if output.atomic { first_write } else { effects.last_write().next() };
            effects.writes.push((seq, write));
            self.pending_records.push_back(seq);
        }
        state_facts(output.facts, effects);
        self.node.complete_vote();
        for sent in output.sends {
            let facts = sent
                .fields
                .facts(self.config.id, self.node.nodes)
                .map_err(|mistake| self.invalid(&mistake))?;
            let message = Message { facts, json: sent.json, chain_length: Rc::clone(chain_length) };
            if sent.fields.early {
                effects.send_now(facts.to, message)
            } else {
                effects.send(facts.to, message)
            }
        }
        self.apply(LogIndex(output.applied.unwrap_or(output.commit).0), effects);
        for read in output.reads {
            self.service.confirm(&read.id.0, LogIndex(read.index.0));
        }
        if leader_before != (self.node.view.term, self.node.leader()) {
            self.on_leader_change(effects);
        }
        Ok(())
    }

    fn on_leader_change(&mut self, effects: &mut Effects<Self>) {
        let leader = self.node.leader();
        self.node.dropped_proposals.clear();
        if self.node.hello.has(ProcessFeature::Reads) {
            // Unconfirmed reads keep waiting, so that a node is caught if it wrongly confirms one later.
            self.service.fail_waiting_writes(leader, &mut effects.replies);
            self.service.fail_reads_of_unapplied_entries(leader, &mut effects.replies);
        } else {
            self.node.reads_in_log.clear();
            self.service.fail_waiting_clients(leader, &mut effects.replies);
        }
    }

    /// Checks a record, and applies it to the node's copy of its disk.
    fn take_record(
        &mut self,
        record: Record,
        effects: &mut Effects<Self>,
    ) -> Result<ProcessWrite, Violation> {
        let write = match record {
            Record::Other { value, text } => return Ok(ProcessWrite::Other(value.into(), text)),
            Record::Term { term, vote, commit } => {
                let vote =
                    self.node.nodes.optional_node("vote", vote).map_err(|mistake| self.invalid(&mistake))?;
                Write::HardState(HardState {
                    term: Term(term.0),
                    vote,
                    commit: LogIndex(commit.unwrap_or_default().0),
                })
            }
            Record::Append { index, entries } => self.append(LogIndex(index.0), entries, effects)?,
            Record::Snapshot { index, term, data, compacted, membership } => {
                let membership = match membership {
                    Some(json) => {
                        self.node.nodes.membership(&json).map_err(|mistake| self.invalid(&mistake))?
                    }
                    None => self.stored_snapshot().membership.clone(),
                };
                let snapshot = Snapshot { last: EntryId::new(term.0, index.0), membership, data: data.0 };
                self.install(&snapshot, effects)?;
                let compacted = LogIndex(compacted.unwrap_or(index).0).max(self.node.disk.base().index);
                let keeps_log = self.node.disk.term(snapshot.last.index) == Some(snapshot.last.term);
                let compacted =
                    if keeps_log { compacted.min(snapshot.last.index) } else { snapshot.last.index };
                Write::Snapshot { snapshot, compacted }
            }
        };
        let only_adds_requests = matches!(&write, Write::Append(entries)
            if self.last_configuration < entries[0].id.index && entries.iter().all(|entry| entry.membership.is_none()));
        self.node.disk.write(write.clone());
        // Search the log for its last configuration only if this write may have changed it.
        if !only_adds_requests && !matches!(write, Write::HardState(_)) {
            self.last_configuration = self.node.disk.last_configuration();
        }
        Ok(ProcessWrite::Raft(write))
    }

    /// Converts an `append` record to a write. If it does not continue the log, this reports a violation but keeps the
    /// entries that fit, because that rule may be switched off.
    fn append(
        &self,
        mut index: LogIndex,
        mut entries: Vec<EntryJson>,
        effects: &mut Effects<Self>,
    ) -> Result<Write, Violation> {
        let first = self.stored_snapshot().last.index.next();
        let end = self.node.disk.last().index.next();
        // A truncation beyond the end of the log removes nothing.
        if entries.is_empty() {
            index = index.min(end);
        }
        if !(first..=end).contains(&index) {
            let detail = format!(
                "{} appended at index {index}, but after its earlier records only the indices {first} to {end} are possible",
                self.config.id
            ).about(&[&self.config.id, &index]);
            effects.violation.get_or_insert(rule::LOG_IS_WRITTEN.violation(None, detail));
            if index < first {
                let covered_by_snapshot = usize::try_from(first.0 - index.0).unwrap_or(usize::MAX);
                entries.drain(..covered_by_snapshot.min(entries.len()));
            } else {
                // They would leave a gap in the log.
                entries.clear();
            }
            index = index.clamp(first, end);
        }
        if entries.is_empty() {
            return Ok(Write::Truncate { after: index.previous() });
        }
        let is_late = |entry: &EntryJson| self.node.dropped_proposals.contains(&entry.data.0);
        let overwritten_count = (end.0 - index.0) as usize;
        if self.node.leads() && entries.iter().skip(overwritten_count).any(is_late) {
            return Err(self.invalid("it appends the data of an earlier `propose`; append that at once, or declare `late_proposals`"));
        }
        let entry = |(index, json): (u64, EntryJson)| {
            let mut membership = None;
            if let Some(json) = &json.membership {
                let checked = self.node.nodes.membership(json).map_err(|mistake| self.invalid(&mistake))?;
                membership = Some(Box::new(checked));
            }
            Ok(Entry { id: EntryId::new(json.term.0, index), data: json.data.0, membership })
        };
        (index.0..).zip(entries).map(entry).collect::<Result<_, _>>().map(Write::Append)
    }

    /// Brings the application up to a snapshot, by applying the log if it has the entries, and otherwise by restoring
    /// the snapshot's data.
    fn install(&mut self, snapshot: &Snapshot, effects: &mut Effects<Self>) -> Result<(), Violation> {
        if !self.node.connection.borrow().snapshot_hashes.contains(&xxh3_64(&snapshot.data)) {
            let detail = format!(
                "{} wrote a snapshot up to {} with data that no node was given",
                self.config.id, snapshot.last
            )
            .about(&[&self.config.id, &snapshot.last]);
            return Err(rule::SNAPSHOT_IS_INTACT.violation(None, detail));
        }
        if self.node.disk.term(snapshot.last.index) == Some(snapshot.last.term) {
            self.apply(snapshot.last.index, effects);
        } else {
            self.service.restore(snapshot);
        }
        self.last_snapshot = self.last_snapshot.max(snapshot.last.index);
        Ok(())
    }

    /// Applies the log up to `last`. If it ends earlier, the checkers report that.
    fn apply(&mut self, last: LogIndex, effects: &mut Effects<Self>) {
        while self.service.applied() < last.min(self.node.disk.last().index) {
            let index = self.service.applied().next();
            let mut entry = self.node.disk.entries(index, index.next())[0].clone();
            if *entry.data == *READ_ENTRY {
                entry.data = Bytes::default();
            }
            effects.applied.push(self.service.apply(&entry, &mut effects.replies));
            for (_, read) in self.node.reads_in_log.extract_if(.., |(id, _)| *id == entry.id) {
                self.service.confirm(&read, index);
            }
        }
    }

    fn stored_snapshot(&self) -> &Snapshot {
        self.node.disk.snapshot().expect("a running node has a snapshot")
    }

    fn invalid(&self, mistake: &str) -> Violation {
        Violation::new(
            Property::ProcessProtocol,
            format!("the output of {} is not valid: {mistake}", self.config.id).about(&[&self.config.id]),
        )
    }
}
