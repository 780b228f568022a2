//! A proxy for the consensus part of a Raft node, which lives in the process. It sends the node inputs, and mirrors its
//! latest state.

use super::annotations::Annotator;
use super::connection::Connection;
use super::hello::{Hello, ProcessFeature};
use super::input::{MICROSECOND, NodeInput};
use super::output::Output;
use super::shared_fields::{Data, NodeCount};
use seaworthy_core::role::Role;
use seaworthy_core::types::{Bytes, EntryId, Instant, LogIndex, NodeId, Term};
use seaworthy_engine::base::observation::{FollowerView, View};
use seaworthy_engine::base::property::Violation;
use seaworthy_engine::interface::replica::Boot;
use seaworthy_engine::interface::replica::disk_content::Disk;
use seaworthy_engine::interface::replica::kv_service::Consensus;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

/// The data of an entry that only confirms a read. No request is encoded like this.
pub(super) const READ_ENTRY: &[u8] = &[0xff];

pub(super) struct RemoteNode {
    pub(super) connection: Rc<RefCell<Connection>>,
    pub(super) hello: Arc<Hello>,
    pub(super) nodes: NodeCount,
    pub(super) annotator: Annotator,
    /// The time of the current step.
    pub(super) now: Instant,
    /// The fields that the process reports.
    pub(super) view: View,
    pub(super) deadline: Instant,
    /// All that the node has written, durable or not.
    pub(super) disk: Disk,
    /// The outputs for the last input, until they are turned into effects.
    pub(super) outputs: Result<Vec<Output>, Violation>,
    /// The reads that were proposed as entries, with their ids.
    pub(super) reads_in_log: Vec<(EntryId, Vec<u8>)>,
    /// The proposals in this term of leadership that the node did not append at once. Their clients were refused.
    pub(super) dropped_proposals: Vec<Bytes>,
}

impl RemoteNode {
    pub(super) fn new(
        connection: &Rc<RefCell<Connection>>,
        boot: &Boot<'_>,
        now: Instant,
        disk: Disk,
    ) -> Self {
        let id = boot.config.id;
        let hello = connection.borrow_mut().choose_program(id, boot.version);
        let membership = disk.snapshot().expect("a running node has a snapshot").membership.clone();
        Self {
            hello,
            nodes: connection.borrow().nodes,
            connection: Rc::clone(connection),
            annotator: Annotator::default(),
            now,
            view: View::new(id, Arc::new(membership)),
            deadline: Instant::NEVER,
            disk,
            outputs: Ok(Vec::new()),
            reads_in_log: Vec::new(),
            dropped_proposals: Vec::new(),
        }
    }

    pub(super) fn send(&mut self, input: &NodeInput<'_>) {
        let node = self.view.node;
        let line = |line: &mut Vec<u8>| {
            input.write(line, node, self.now);
            self.annotator.add_fires(line);
        };
        self.outputs = self.connection.borrow_mut().exchange_with(node, &line, Output::parse_all);
    }

    /// Fills in the vote from the disk, if the process never reports votes.
    pub(super) fn complete_vote(&mut self) {
        let connection = &mut self.connection.borrow_mut();
        let written = self.disk.hard_state();
        let reports_votes = connection.reports_votes(self.view.node);
        *reports_votes |= self.view.vote.is_some();
        if !*reports_votes && written.term == self.view.term {
            self.view.vote = written.vote;
        }
    }

    /// Copies the state that an output reports.
    pub(super) fn update(&mut self, output: &Output) -> Result<(), String> {
        let view = &mut self.view;
        view.role = output.role;
        view.term = Term(output.term.0);
        view.commit = LogIndex(output.commit.0);
        view.vote = self.nodes.optional_node("vote", output.vote)?;
        view.leader = self.nodes.optional_node("leader", output.leader)?;
        view.followers.clear();
        let followers = if output.role == Role::Leader { &output.followers[..] } else { &[] };
        for follower in followers {
            let node = self.nodes.node("followers", follower.node.0)?;
            let matched = LogIndex(follower.match_index.0);
            let next = follower.next_index.map_or(matched.next(), |next| LogIndex(next.0));
            if node != view.node {
                view.followers.push(FollowerView { node, matched, next, given_up: false });
            }
        }
        view.followers.sort_by_key(|follower| follower.node);
        if let Some(membership) = &output.membership {
            view.show_membership(&self.nodes.membership(membership)?);
        }
        self.deadline = output.deadline.map_or(Instant::NEVER, |deadline| Instant(deadline.0 * MICROSECOND));
        Ok(())
    }
}

impl Consensus for RemoteNode {
    fn leads(&self) -> bool {
        self.view.role == Role::Leader
    }

    fn leader(&self) -> Option<NodeId> {
        if self.leads() { Some(self.view.node) } else { self.view.leader }
    }

    fn has_committed_in_own_term(&self) -> bool {
        // A read that goes through the log need not wait, because it is itself an entry of this term.
        !self.hello.has(ProcessFeature::Reads) || self.disk.term(self.view.commit) == Some(self.view.term)
    }

    fn propose(&mut self, data: Bytes) -> Option<EntryId> {
        let data = Data(data);
        self.send(&NodeInput::Propose { data: data.clone() });
        if self.hello.design.late_proposals {
            // This entry also confirms a read, whatever it will hold: it is appended after the read has arrived.
            return Some(EntryId { term: self.view.term, index: self.disk.last().index.next() });
        }
        let appended = self.outputs.iter().flatten().rev().find_map(|output| output.appends(&data));
        self.dropped_proposals.retain(|dropped| *dropped != data.0);
        if appended.is_none() {
            self.dropped_proposals.push(data.0);
        }
        appended
    }

    fn read_index(&mut self, context: Vec<u8>) {
        if self.hello.has(ProcessFeature::Reads) {
            self.send(&NodeInput::Read { id: Data(context.into()) });
        } else if let Some(id) = self.propose(Bytes::new(READ_ENTRY)) {
            self.reads_in_log.push((id, context));
        }
    }
}
