//! Reports a step of a node to the judge and the trace.

use super::{Nodes, Stop, World};
use crate::base::observation::View;
use crate::base::text::short_text::short_debug;
use crate::checking::Observation;
use crate::engine::trace::{Detail, Record};
use crate::interface::replica::{EffectCounts, Replica, WriteFacts};
use seaworthy_core::raft::AppliedEntry;
use seaworthy_core::role::Role;
use seaworthy_core::state_machine::Outcome;
use seaworthy_core::types::{Instant, LogIndex, NodeId};

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Reports the effects of a step, the states that the node has shown between them, and its state after them.
    pub(crate) fn observe_step(&mut self, node: usize) -> Result<(), Stop> {
        if !self.effects.logged.is_empty() || self.effects.violation.is_some() {
            self.observe_diagnostics(node)?;
        }
        if self.descriptions.is_some() {
            self.describe_step(node);
        }
        self.begin_background_work(node)?;
        let mut start = EffectCounts::default();
        while !self.effects.shown.is_empty() {
            let (end, view) = self.effects.shown.remove(0);
            self.observe_effects(node, start, end)?;
            self.observe_state(node, Some(&view))?;
            start = end;
        }
        self.observe_effects(node, start, self.effects.counts())?;
        self.observe_state(node, None)?;
        self.effects.applied.clear();
        Ok(())
    }

    #[cold]
    pub fn observe_diagnostics(&mut self, node: usize) -> Result<(), Stop> {
        self.trace_logged_lines(self.hosts[node].id);
        match self.effects.violation.take() {
            Some(violation) => self.observers.judge.on_violation(violation),
            None => Ok(()),
        }
    }

    /// A step that panics is never observed, but what it has logged until then may explain the panic.
    #[cold]
    pub(crate) fn trace_lines_before_panic(&mut self) {
        self.effects.end_library_lines();
        self.trace_logged_lines(self.effects.fault_points.node);
    }

    fn trace_logged_lines(&mut self, node: NodeId) {
        for line in self.effects.logged.drain(..) {
            self.observers.trace.note_logged(self.now, self.observers.steps, node, &line);
        }
    }

    /// Reports the writes, applied entries and replies that the step produced between `start` and `end`.
    #[inline(always)]
    fn observe_effects(&mut self, node: usize, start: EffectCounts, end: EffectCounts) -> Result<(), Stop> {
        let requests = &self.hosts[node].pending_requests;
        let node = self.hosts[node].id;
        for (_, write) in &self.effects.writes[start.writes..end.writes] {
            self.buffers.log.clear();
            self.observers.observe(&match R::describe_write(write, &mut self.buffers.log) {
                WriteFacts::HardState(hard_state) => Observation::HardStateWritten { node, hard_state },
                WriteFacts::Append => {
                    assert!(
                        !self.buffers.log.entries.is_empty(),
                        "an append has entries: see `WriteFacts::Truncate`"
                    );
                    Observation::Appended { node, log: &self.buffers.log }
                }
                WriteFacts::Truncate { after } => {
                    self.buffers.log.base.index = after;
                    Observation::Appended { node, log: &self.buffers.log }
                }
                WriteFacts::Snapshot { snapshot, compacted } => {
                    Observation::SnapshotWritten { node, snapshot, compacted }
                }
                WriteFacts::Other => continue,
            })?;
        }
        for &AppliedEntry { id, request, executed, state_hash } in
            &self.effects.applied[start.applied..end.applied]
        {
            self.observers.note(Record::Applied { node, id, executed, state_hash });
            self.observers.observe(&Observation::Applied { node, id, request, executed, state_hash })?;
            if let Some(request) = request
                && executed
            {
                self.observers.judge.operations.on_executed(id.index, request)?;
            }
        }
        for (token, result) in &self.effects.replies[start.replies..end.replies] {
            self.observers.note_detail(|| Detail::ReplySent {
                token: *token,
                refusal: result.as_ref().err().map(short_debug),
            });
            self.observers.observe(&Observation::Replied { node, token: *token, granted: result.is_ok() })?;
            let refusal = result.as_ref().err();
            self.observers.judge.observe(&Observation::Reply {
                at: self.now,
                node,
                token: *token,
                refusal,
            })?;
            if let Ok(outcome @ (Outcome::UnknownSession | Outcome::Superseded)) = result
                && let Some(request) = requests.get(token)
            {
                let has_ended = matches!(outcome, Outcome::UnknownSession);
                self.observers.judge.observe(&Observation::SessionRefusal {
                    node,
                    request: request.id,
                    has_ended,
                })?;
            }
        }
        Ok(())
    }

    /// Reports a state that the node has `shown`, or else its current one.
    #[inline(always)]
    fn observe_state(&mut self, node: usize, shown: Option<&View>) -> Result<(), Stop> {
        let host = &mut self.hosts[node];
        let node = host.id;
        let view = &mut host.view;
        let View { role: old_role, term: old_term, commit: old_commit, .. } = *view;
        if let Some(shown) = shown {
            view.clone_from(shown);
        } else {
            let replica = host.replica.as_ref().expect("it has just taken a step");
            show_applied(replica, self.replica_type.shows_raft_state(), &self.effects.applied, view);
            replica.view(view);
            let lease = replica.lease_until();
            let has_lease = Instant::default() < lease;
            view.lease_until = if has_lease { host.clock.earliest(lease) } else { None };
        }
        view.is_intermediate = shown.is_some();
        let View { role, term, commit, last, state_hash, .. } = *view;
        self.observers.note_frequent(Record::Stepped { node, term, commit, last, state_hash });
        if role != old_role || term != old_term {
            if role == Role::Leader {
                self.counts.elections += 1;
                host.log_end_when_elected = last.index;
                host.election = self.counts.elections;
            } else if role == Role::Candidate {
                host.campaigned_at = Some(self.now);
            }
            self.observers.note(Record::Became { node, term, role });
        }
        if commit != old_commit {
            self.observers.note(Record::Committed { node, term, commit });
        }
        self.observers.observe(&Observation::Stepped { at: self.now, view })
    }
}

/// Fills in what a node has applied. If the system shows no Raft state, its log is taken to hold just those entries.
#[inline(always)]
fn show_applied(replica: &impl Replica, shows_raft_state: bool, applied: &[AppliedEntry], view: &mut View) {
    if let Some(service) = replica.service() {
        view.applied = LogIndex(service.applied() as u64);
        view.state_hash = service.machine().hash();
    } else if !shows_raft_state && let Some(last) = applied.last() {
        view.applied = last.id.index;
        view.state_hash = last.state_hash;
    }
    if !shows_raft_state {
        view.commit = view.applied;
        view.last.index = view.applied;
    }
}
