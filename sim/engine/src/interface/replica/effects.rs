//! The effects of a step.

use super::Replica;
use super::fault_points::{FaultPoints, Firing};
use super::marks::Marks;
use crate::base::observation::View;
use crate::base::property::{Property, Violation};
use crate::interface::host::Call;
use seaworthy_core::Application;
use seaworthy_core::journal::DiskOperation;
use seaworthy_core::raft::{AppliedEntry, Refusal};
use seaworthy_core::state_machine::Outcome;
use seaworthy_core::types::{NodeId, Token, WriteSeq};
use seaworthy_protocol::blocks::BlockReport;
use seaworthy_protocol::log_lines::{LineClass, NewLine};
use seaworthy_protocol::mistakes::Excerpt;
use std::fmt::{Debug, Display};

/// The reply of the replica `R` to a client or an operator.
pub type ReplyOf<R> = Result<Outcome<<<R as Replica>::Application as Application>::Answer>, Refusal>;

/// The effects of one step. The caller owns the buffers and drains them.
pub struct Effects<R: Replica> {
    /// Records for the disk, in order. Records with the same number become durable together or not at all.
    pub writes: Vec<(WriteSeq, R::Write)>,
    /// Messages, each with the write that must be durable before it leaves, and with its receiver.
    pub sends: Vec<(WriteSeq, NodeId, R::Message)>,
    /// Replies to clients and operators.
    pub replies: Vec<(Token, ReplyOf<R>)>,
    /// Entries that were applied, in order.
    pub applied: Vec<AppliedEntry>,
    /// Work that the replica does beside its steps. The caller decides when it is done.
    pub background_work: Vec<BackgroundWork>,
    /// The calls of a server, in order.
    pub(crate) calls: Vec<Call>,
    /// States in the middle of the step, each with the numbers of writes, applied entries and replies before it.
    pub(crate) shown: Vec<([usize; 3], View)>,
    /// Lines for the trace.
    pub(crate) logged: Vec<String>,
    /// Whether the run is recorded, so that these lines are needed.
    pub(crate) is_recorded: bool,
    /// A mistake that the replica has found in the system behind it. It ends the run before any effect.
    pub(crate) violation: Option<Violation>,
    /// The text of a [`Call::InternalError`].
    pub(crate) internal_error: Option<String>,
    /// The last write of the node before this step.
    pub(crate) written: WriteSeq,
    /// The marks of the whole run.
    pub(crate) marks: Marks,
    /// The fault points of the whole run.
    pub(crate) fault_points: FaultPoints,
    /// Those of this step, in order, for the trace.
    pub(crate) marks_and_firings: Vec<MarkOrFiring>,
    /// The facts of this step: the write that must be durable before one counts, its key and its value.
    pub(crate) facts: Vec<(WriteSeq, String, String)>,
    /// `None` in most steps.
    pub(crate) features: Option<Box<StepFeatures>>,
}

/// What the Linux programs of a node have shown in one step, for the first time since its start.
pub(crate) struct StepFeatures {
    pub(crate) lines: Vec<NewLine>,
    /// The classes of the new lines that a cap has kept out of `lines`.
    pub(crate) dropped_lines: Vec<LineClass>,
    /// The output around anything that may report a programming mistake, whether or not it is new.
    pub(crate) excerpts: Vec<Excerpt>,
    pub(crate) blocks: Vec<BlockReport>,
}

pub(crate) enum MarkOrFiring {
    /// The position of a mark in [`Marks`].
    Mark(usize),
    Firing(Firing),
}

impl<R: Replica> Effects<R> {
    /// Queues a record for the disk. [`Input::Persisted`](super::Input::Persisted) with the returned number, or a higher
    /// one, says that it is durable. The numbers begin at 1 with each start of the node.
    pub fn write(&mut self, record: R::Write) -> WriteSeq {
        self.write_atomically([record])
    }

    /// Queues records of which a crash keeps all or none. Not for a system with a
    /// [`StorageFormat`](super::StorageFormat), which decides that itself.
    pub fn write_atomically(&mut self, records: impl IntoIterator<Item = R::Write>) -> WriteSeq {
        let seq = self.last_write().next();
        self.writes.extend(records.into_iter().map(|record| (seq, record)));
        self.last_write()
    }

    /// The number of the last write since the node has started; 0 if there is none.
    pub fn last_write(&self) -> WriteSeq {
        self.writes.last().map_or(self.written, |(seq, _)| *seq)
    }

    /// Sends a message as soon as all writes so far are durable.
    pub fn send(&mut self, to: NodeId, message: R::Message) {
        self.sends.push((self.last_write(), to, message));
    }

    /// Sends a message without waiting for the disk.
    pub fn send_now(&mut self, to: NodeId, message: R::Message) {
        self.sends.push((WriteSeq::ZERO, to, message));
    }

    /// Replies to a client, without waiting for the disk. Does nothing unless this node has received `token` since its
    /// start, and has not replied yet.
    ///
    /// Every refusal but [`Refusal::Unknown`] promises that this attempt never takes effect. Without any reply, the
    /// client tries again after a timeout.
    pub fn reply(&mut self, token: Token, result: ReplyOf<R>) {
        self.replies.push((token, result));
    }

    /// Makes a call on the [host](crate::interface::host) of a server. Any other system has no sockets or files, and must not use it.
    pub fn call(&mut self, call: Call) {
        let Call::InternalError { text } = call else { return self.calls.push(call) };
        // The violation only stops the run, which gets no report.
        self.violation = Some(Violation::new(Property::NoPanic, text.clone()));
        self.internal_error.get_or_insert(text);
    }

    /// Shows the checkers the state of a Raft after the effects so far, as if its step ended here. A node that becomes
    /// leader, appends and steps down within one step would otherwise seem to have appended as a follower.
    pub fn show(&mut self, view: View) {
        self.shown.push((self.counts(), view));
    }

    /// Adds a note to this step, which traces, reports and the viewer show. It is not a part of the fingerprint.
    pub fn log(&mut self, line: impl Into<String>) {
        self.log_with(|| line.into());
    }

    /// The same for a note that takes time to make. `line` is called only if the run is recorded.
    pub fn log_with(&mut self, line: impl FnOnce() -> String) {
        if self.is_recorded {
            self.logged.push(line());
        }
    }

    /// Says that something has happened, such as a rare path. Sweeps count marks, tests and scenarios can demand them, and
    /// the trace shows them. A mark changes nothing in the run, not even its fingerprint.
    ///
    /// A sweep lists the marks in [`Replica::MARKS`] that it has not reached. Others are only counted.
    pub fn mark(&mut self, name: &'static str) {
        self.mark_by_text(name);
    }

    /// As [`Effects::mark`], with a name that is only known at run time.
    pub(crate) fn mark_by_text(&mut self, name: &str) {
        let position = self.marks.count(name);
        self.marks_and_firings.push(MarkOrFiring::Mark(position));
    }

    /// States a fact on which all nodes must agree, as in `effects.fact(format!("the leader of term {term}"), id)`. Another
    /// value for the same key, from any node at any time, violates [`Property::FACTS_AGREE`](crate::base::property::Property::FACTS_AGREE).
    ///
    /// Like a message, the fact counts once all writes so far are durable. Values are compared by their `Debug` forms. A
    /// fact changes nothing in the run, not even its fingerprint.
    pub fn fact(&mut self, key: impl Display, value: impl Debug) {
        self.facts.push((self.last_write(), key.to_string(), format!("{value:?}")));
    }

    /// Asks whether something unusual but legal shall happen here, such as a batch that is cut short.
    ///
    /// In a random scenario each point is off for the whole run, or fires now and then. Any other scenario says in
    /// `fault_points` when a point fires. None fires after all faults have ended.
    ///
    /// # Panics
    /// If `name` is not in [`Replica::FAULT_POINTS`], so that it could never fire.
    #[must_use]
    #[track_caller]
    pub fn fault_point(&mut self, name: &'static str) -> bool {
        assert!(
            self.fault_points.knows(name) || R::FAULT_POINTS.contains(&name),
            "the fault point {name:?} is not declared: add it to `Replica::FAULT_POINTS`"
        );
        self.fault_point_by_text(name)
    }

    /// As [`Effects::fault_point`], with a name that is only known at run time. The caller checks that it is declared.
    ///
    /// A process cannot ask in the middle of a step. It is told with its input the points for which
    /// [`FaultPoints::would_fire`] holds, and each point that it has asked is passed here, once per step.
    pub(crate) fn fault_point_by_text(&mut self, name: &str) -> bool {
        let Some(firing) = self.fault_points.ask(name) else { return false };
        self.marks_and_firings.push(MarkOrFiring::Firing(firing));
        true
    }

    /// Exchanges the fields whose types are the same for all replicas of the application.
    #[inline]
    pub(crate) fn swap_all_but_writes_and_sends(
        &mut self,
        other: &mut Effects<impl Replica<Application = R::Application>>,
    ) {
        macro_rules! swap {
            ($($field:ident)+) => {
                // A field that the list lacks does not compile.
                let Self { writes: _, sends: _, $($field),+ } = self;
                $(std::mem::swap($field, &mut other.$field);)+
            };
        }
        swap!(replies applied background_work calls shown logged is_recorded violation internal_error written marks
            fault_points marks_and_firings facts features);
    }

    #[inline]
    pub(crate) fn counts(&self) -> [usize; 3] {
        [self.writes.len(), self.applied.len(), self.replies.len()]
    }
}

impl<R: Replica> Default for Effects<R> {
    fn default() -> Self {
        Self {
            writes: Vec::new(),
            sends: Vec::new(),
            replies: Vec::new(),
            applied: Vec::new(),
            background_work: Vec::new(),
            calls: Vec::new(),
            shown: Vec::new(),
            logged: Vec::new(),
            is_recorded: false,
            violation: None,
            internal_error: None,
            written: WriteSeq::ZERO,
            marks: Marks::default(),
            fault_points: FaultPoints::default(),
            marks_and_firings: Vec::new(),
            facts: Vec::new(),
            features: None,
        }
    }
}

/// Work that a replica has begun, and that takes the longer the larger its state is, such as encoding that state for a
/// snapshot. The replica takes steps meanwhile. A crash ends the work without a result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackgroundWork {
    /// An id that the replica gives to no other work.
    pub id: u64,
    /// The bytes that are encoded or decoded.
    pub bytes: u64,
    /// Operations on files that belong to the work. The disk carries them out beside those of the write queue.
    pub disk_operations: Vec<DiskOperation>,
}
