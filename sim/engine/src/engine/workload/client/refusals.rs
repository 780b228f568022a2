//! What a client does after a node has refused its request: whether it gives up, and else which node it asks next, and when.

use super::Client;
use crate::base::time::Span;
use crate::engine::workload::{Context, MIN_PAUSE};
use seaworthy_core::Application;
use seaworthy_core::raft::Refusal;
use seaworthy_core::types::{NodeId, Token};

/// How often the pause after a refusal doubles. It starts at a sixteenth of the attempt timeout, which is short enough to
/// follow a hint, and grows to the whole timeout, which is long enough for an election.
const PAUSE_DOUBLINGS: u32 = 4;

impl<A: Application> Client<A> {
    /// Handles the refusal of the attempt with `token`, which belongs to the open operation.
    pub(super) fn on_refusal(&mut self, token: Token, refusal: &Refusal, context: &mut Context<'_, A>) {
        let open = self.open.as_mut().expect("an operation was refused");
        let may_take_effect = matches!(refusal, Refusal::Unknown { .. });
        if open.has_single_attempt {
            if !may_take_effect {
                open.undecided.clear();
            }
            return self.give_up(context);
        }
        if !may_take_effect {
            open.undecided.retain(|undecided| *undecided != token);
        }
        if matches!(refusal, Refusal::TooLarge) {
            // End the operation, because every retry would be refused too.
            open.is_too_large = true;
            let completion = open.without_answer();
            return self.complete(completion, context);
        }
        if may_take_effect && open.is_sent_once(context) {
            return self.give_up(context);
        }
        let is_in_overtime = open.overtime_ends.is_some() && open.deadline <= context.now;
        let is_of_newest_attempt = open.awaited_token.is_some_and(|newest| newest <= token);
        if is_in_overtime && open.undecided.is_empty() {
            self.give_up(context);
        } else if is_of_newest_attempt {
            let leader = match *refusal {
                Refusal::NotLeader { leader } | Refusal::Unknown { leader } => leader,
                // The node is overloaded.
                _ => None,
            };
            self.retry_after_pause(leader, context);
        }
    }

    /// After a pause, the client tries the `leader` that the refusing node named, or else another node.
    fn retry_after_pause(&mut self, leader: Option<NodeId>, context: &mut Context<'_, A>) {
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
        open.awaited_token = None;
        let first_pause = context.shared.attempt_timeout.0 >> PAUSE_DOUBLINGS;
        let pause_max = Span(first_pause << open.refusals.min(PAUSE_DOUBLINGS)).max(MIN_PAUSE);
        open.refusals += 1;
        let pause = Span(context.random.between(stream, pause_max.0.div_ceil(2), pause_max.0));
        // Close to the deadline, sleep until it instead of retrying. An attempt that leaves no time for a refusal could only
        // turn a certain failure into an unknown outcome.
        let time_for_refusal = Span(context.shared.attempt_timeout.0 / 4);
        let retry_at = context.now + pause;
        let at = if retry_at + time_for_refusal <= open.deadline {
            retry_at
        } else {
            open.deadline.max(context.now + MIN_PAUSE)
        };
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
