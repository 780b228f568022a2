//! [`Effects`] is how a replica acts on the world: it collects the writes, messages and replies of one step.

use super::Replica;
use super::fault_points::{FaultPoints, Firing};
use super::marks::Marks;
use crate::base::collections::attachment::Attachment;
use crate::base::execution::library_lines;
use crate::base::observation::View;
use crate::base::property::Violation;
use seaworthy_core::Application;
use seaworthy_core::journal::DiskOperation;
use seaworthy_core::raft::{AppliedEntry, Refusal};
use seaworthy_core::state_machine::Outcome;
use seaworthy_core::types::{NodeId, Token, WriteSeq};
use std::fmt::{Debug, Display};

/// The reply that the replica `R` sends to a client or an operator.
pub type ReplyOf<R> = Result<Outcome<<<R as Replica>::Application as Application>::Answer>, Refusal>;

/// Collects everything that a replica wants to do in one step, such as writing to disk, sending messages and replying
/// to clients. The simulator owns these buffers, and drains them after the step.
pub struct Effects<R: Replica> {
    /// The records to write, in order. Records that share a sequence number become durable atomically.
    pub writes: Vec<(WriteSeq, R::Write)>,
    /// The messages to send, each with the write that must be durable first, and with its receiver.
    pub sends: Vec<(WriteSeq, NodeId, R::Message)>,
    /// Replies to clients and operators.
    pub replies: Vec<(Token, ReplyOf<R>)>,
    /// Entries that were applied, in order.
    pub applied: Vec<AppliedEntry>,
    /// Work to run in the background while the replica keeps taking steps. The simulator decides when it finishes.
    pub background_work: Vec<BackgroundWork>,
    /// Extra effects that only some [`Runtime`](super::Runtime)s have, such as that of a server.
    #[doc(hidden)]
    pub attachment: Attachment,
    /// The states that the node reported in the middle of the step, each with the number of effects that came before it.
    pub(crate) shown: Vec<(EffectCounts, View)>,
    /// Lines for the trace.
    pub logged: Vec<String>,
    /// Whether the run is recorded, so that these lines are needed.
    pub(crate) is_recorded: bool,
    /// A mistake that the replica has found in the system behind it. It ends the run before any effect.
    pub violation: Option<Violation>,
    /// The last write of the node before this step.
    pub(crate) written: WriteSeq,
    /// The marks of the whole run.
    pub marks: Marks,
    /// The fault points of the whole run.
    pub fault_points: FaultPoints,
    /// The marks reached and fault points fired in this step, in order, for the trace.
    pub marks_and_firings: Vec<MarkOrFiring>,
    /// The facts of this step: the write that must be durable before one counts, its key and its value.
    pub(crate) facts: Vec<(WriteSeq, String, String)>,
}

/// How many effects of each kind a step had produced at some point.
#[derive(Clone, Copy, Default)]
pub(crate) struct EffectCounts {
    pub(crate) writes: usize,
    pub(crate) applied: usize,
    pub(crate) replies: usize,
}

/// A mark that a step reached, or a fault point that fired in it.
pub enum MarkOrFiring {
    /// The position of a mark in [`Marks`].
    Mark(usize),
    Firing(Firing),
}

impl<R: Replica> Effects<R> {
    /// Queues a record for the disk, and returns its sequence number. The record is durable once the node receives
    /// [`Input::Persisted`](super::Input::Persisted) with that number or a higher one. Numbering restarts at 1 each
    /// time the node boots.
    pub fn write(&mut self, record: R::Write) -> WriteSeq {
        self.write_atomically([record])
    }

    /// Queues several records so that a crash keeps either all of them or none. Don't use this with a
    /// [`StorageFormat`](super::StorageFormat), because the format determines what is atomic.
    pub fn write_atomically(&mut self, records: impl IntoIterator<Item = R::Write>) -> WriteSeq {
        let seq = self.last_write().next();
        self.writes.extend(records.into_iter().map(|record| (seq, record)));
        self.last_write()
    }

    /// Returns the sequence number of the last write since the node booted, or 0 if there hasn't been one.
    pub fn last_write(&self) -> WriteSeq {
        self.writes.last().map_or(self.written, |(seq, _)| *seq)
    }

    /// Sends a message once all the node's earlier writes are durable.
    pub fn send(&mut self, to: NodeId, message: R::Message) {
        self.sends.push((self.last_write(), to, message));
    }

    /// Sends a message without waiting for the disk.
    pub fn send_now(&mut self, to: NodeId, message: R::Message) {
        self.sends.push((WriteSeq::ZERO, to, message));
    }

    /// Replies to a client without waiting for the disk. The reply is ignored if this node hasn't received `token`
    /// since it booted, or has already replied to it.
    ///
    /// Any refusal other than [`Refusal::Unknown`] promises that this attempt will never take effect. If you don't
    /// reply at all, the client retries after a timeout.
    pub fn reply(&mut self, token: Token, result: ReplyOf<R>) {
        self.replies.push((token, result));
    }

    /// Reports a Raft node's intermediate state to the checkers, as if the step ended here. Without this, a node that
    /// becomes leader, appends and steps down in a single step would appear to have appended as a follower.
    pub fn show(&mut self, view: View) {
        self.shown.push((self.counts(), view));
    }

    /// Attaches a note to this step, which appears in traces, reports and the viewer. Notes don't affect the
    /// fingerprint.
    pub fn log(&mut self, line: impl Into<String>) {
        self.log_with(|| line.into());
    }

    /// Like [`log`](Self::log), for a note that is expensive to build. `line` is only called if the run is being
    /// recorded.
    pub fn log_with(&mut self, line: impl FnOnce() -> String) {
        if self.is_recorded {
            let line = line();
            // What a library has logged so far comes first.
            library_lines::move_to(&mut self.logged);
            self.logged.push(line);
        }
    }

    /// Adds what libraries log from now on to the notes of this step.
    #[inline(always)]
    pub(crate) fn begin_library_lines(&self) {
        if self.is_recorded {
            library_lines::begin_step();
        }
    }

    #[inline(always)]
    pub(crate) fn end_library_lines(&mut self) {
        if self.is_recorded {
            library_lines::end_step(&mut self.logged);
        }
    }

    /// Records that the code reached a point of interest, such as a rare path. Sweeps count marks, traces show them,
    /// and tests and scenarios can require them. A mark has no effect on the run or its fingerprint.
    ///
    /// If you list the name in [`Replica::MARKS`], a sweep also tells you when no run reached it.
    /// A run can use up to 1,000 different marks, and `RunReport::reached` contains their counts.
    pub fn mark(&mut self, name: &'static str) {
        self.mark_by_text(name);
    }

    /// As [`Effects::mark`], with a name that is only known at run time.
    pub fn mark_by_text(&mut self, name: &str) {
        let position = self.marks.count(name);
        self.marks_and_firings.push(MarkOrFiring::Mark(position));
    }

    /// States a fact that all nodes must agree on, for example
    /// `effects.fact(format!("the leader of term {term}"), id)`. If any node ever states a different value for the same
    /// key, the run violates [`Property::FACTS_AGREE`](crate::base::property::Property::FACTS_AGREE).
    ///
    /// Like a message, a fact counts only once the node's earlier writes are durable. Values are compared by their
    /// `Debug` output. A fact has no effect on the run or its fingerprint.
    ///
    /// If a crash loses one of those writes, the fact is dropped too. A node may repeat a fact, and traces omit the repeats.
    pub fn fact(&mut self, key: impl Display, value: impl Debug) {
        self.facts.push((self.last_write(), key.to_string(), format!("{value:?}")));
    }

    /// Returns whether the code should take an unusual but legal path here, such as cutting a batch short.
    ///
    /// In a random scenario, each fault point is either disabled for the whole run or fires occasionally. Other
    /// scenarios control this with their `fault_points` key. Fault points never fire after the faults have ended.
    ///
    /// A point is disabled in half of the random scenarios, and fires on 1, 5, 25 or 50% of its calls in the others. That choice
    /// depends only on the seed and the point's name, so adding a point doesn't affect the others.
    ///
    /// Each firing counts as a fault, so the cluster gets time to recover from it. A node may also lag behind for as long as a
    /// point that has fired can fire on it again.
    ///
    /// # Panics
    /// Panics if `name` isn't listed in [`Replica::FAULT_POINTS`], because it could then never fire.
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
    /// A node in another process can't call this in the middle of a step. Instead, its input lists the points that
    /// [would fire](FaultPoints::would_fire). After the step, we call this once for each point that the node reached.
    pub fn fault_point_by_text(&mut self, name: &str) -> bool {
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
                // The pattern has no `..`, so the compiler reports any field that is missing from the list below.
                let Self { writes: _, sends: _, $($field),+ } = self;
                $(std::mem::swap($field, &mut other.$field);)+
            };
        }
        swap!(replies applied background_work attachment shown logged is_recorded violation written marks
            fault_points marks_and_firings facts);
    }

    #[inline]
    pub(crate) fn counts(&self) -> EffectCounts {
        EffectCounts { writes: self.writes.len(), applied: self.applied.len(), replies: self.replies.len() }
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
            attachment: Attachment::default(),
            shown: Vec::new(),
            logged: Vec::new(),
            is_recorded: false,
            violation: None,
            written: WriteSeq::ZERO,
            marks: Marks::default(),
            fault_points: FaultPoints::default(),
            marks_and_firings: Vec::new(),
            facts: Vec::new(),
        }
    }
}

/// A background task whose duration grows with the size of the state, such as encoding a snapshot. The replica keeps
/// taking steps while it runs. If the node crashes, the task is abandoned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackgroundWork {
    /// An id chosen by the replica, which must be unique among its tasks.
    pub id: u64,
    /// The number of bytes to encode or decode.
    pub bytes: u64,
    /// The task's file operations. The disk performs them alongside the queued writes.
    pub disk_operations: Vec<DiskOperation>,
}
