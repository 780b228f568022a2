//! Which node a client asks next, and when, after a node has refused its request.

use super::Client;
use crate::base::time::Span;
use crate::engine::workload::{Context, MIN_PAUSE};
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;

/// How often the pause after a refusal doubles. It starts at a sixteenth of the attempt timeout, which is short enough to
/// follow a hint, and grows to the whole timeout, which is long enough for an election.
const PAUSE_DOUBLINGS: u32 = 4;

impl<A: Application> Client<A> {
    /// Handles a refusal. After a pause, the client tries the leader that the node named, or else another node.
    pub(super) fn on_refusal(&mut self, leader: Option<NodeId>, context: &mut Context<'_, A>) {
        let stream = self.stream();
        let open = self.open.as_mut().expect("an operation was refused");
        // Ignores every second hint: two servers that take each other for the leader would otherwise send the client
        // back and forth.
        let follows_hint = open.refusals.is_multiple_of(2);
        let hint = leader
            .filter(|leader| follows_hint && *leader != open.target && context.shared.nodes.contains(leader));
        if !open.stay {
            match hint {
                Some(leader) => {
                    open.target = leader;
                    self.contact = Some(leader);
                }
                // A sticky client stays with a node that names no leader, because that node is still responding.
                None if open.sticky => {}
                None => self.try_next_node(context),
            }
        }
        let open = self.open.as_mut().expect("the operation is still open");
        open.waiting = None;
        let first_pause = context.shared.attempt_timeout.0 >> PAUSE_DOUBLINGS;
        let most = Span(first_pause << open.refusals.min(PAUSE_DOUBLINGS)).max(MIN_PAUSE);
        open.refusals += 1;
        let pause = Span(context.random.between(stream, most.0.div_ceil(2), most.0));
        // An attempt that leaves no time for a refusal could only turn a certain failure into an unknown outcome.
        let room = Span(context.shared.attempt_timeout.0 / 4);
        let again = context.now + pause;
        let at =
            if again + room <= open.deadline { again } else { open.deadline.max(context.now + MIN_PAUSE) };
        self.sleep(at, context.effects);
    }

    /// Selects the next node, so that in the end all nodes are asked.
    pub(super) fn try_next_node(&mut self, context: &Context<'_, A>) {
        let open = self.open.as_mut().expect("an open operation needs a server");
        open.last_scanned = context.shared.next_node(open.last_scanned);
        if open.last_scanned == open.target {
            open.last_scanned = context.shared.next_node(open.last_scanned);
        }
        open.target = open.last_scanned;
        self.contact = None;
    }
}
