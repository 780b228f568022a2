//! Models a recorded run as a list of steps, each of which is one input with all its effects. `group_events` builds
//! this model, and the other modules query it.

use crate::output::cut_links::CutPeriod;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId, Term};
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::execution::work_counter::count_work;
use seaworthy_engine::base::history::{ClientId, OperationId};
use seaworthy_engine::base::observation::{HardStateFact, RequestKind, View};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::network::LossCause;
use seaworthy_engine::engine::trace::bracketed_text::RequestId;
use seaworthy_engine::engine::trace::{MessageLabel, Recording, ReplyNotation, TraceLine, Write, WrittenLog};
use seaworthy_engine::interface::replica::{MessageFacts, MessageKind};
use seaworthy_engine::scenarios::model::Action;
use std::collections::VecDeque;

/// The steps of a run. A step is named by its position in `steps`.
pub(super) struct Steps<'a> {
    pub(super) recording: &'a Recording,
    pub(super) steps: Vec<Step<'a>>,
    /// The nodes after the last step.
    pub(super) nodes: SortedMap<NodeId, Node<'a>>,
    pub(super) operations: SortedMap<OperationId, OperationSteps>,
    pub(super) cuts: Vec<CutPeriod>,
    pub(super) end: Time,
    pub(super) replies: ReplyNotation,
    /// Whether the system is not a Raft, and so describes its state and writes in its own text.
    pub(super) has_system_text: bool,
    pub(super) lacks_sessions: bool,
    /// Whether nodes have shown Raft's terms. Otherwise their roles and commit indexes mean nothing.
    pub(super) shows_raft_state: bool,
    /// Whether nodes have shown what they write.
    pub(super) shows_writes: bool,
}

/// What the recording reveals about one node.
#[derive(Default)]
pub(super) struct Node<'a> {
    /// The node's latest state, or `None` while it is down.
    pub(super) view: Option<&'a View>,
    pub(super) is_up: bool,
    pub(super) is_paused: bool,
    /// The term and vote that the node wrote last.
    pub(super) hard_state: Option<HardStateFact>,
    pub(super) log: WrittenLog,
    pub(super) durable_log: WrittenLog,
    /// The step and the effect of each [`TextWrite`] that is not durable.
    pub(super) pending_writes: VecDeque<(usize, usize)>,
    /// How many of the node's writes are not yet durable and were made in the part of the run that the recording omits.
    pub(super) omitted_writes: usize,
    /// The same count for [`TextWrite`]s.
    pub(super) omitted_texts: usize,
    /// The node's last state as its system describes it, or empty if there is no description.
    pub(super) state_text: &'a str,
    /// The system's descriptions of the node and its disk at the end of the run, followed by the lines of its appendix.
    pub(super) end_texts: Vec<&'a str>,
}

/// The steps of a client's operation.
#[derive(Clone, Copy, Default)]
pub(super) struct OperationSteps {
    pub(super) began: usize,
    pub(super) served: Option<Served>,
    pub(super) ended: Option<usize>,
}

/// The steps in which a node served an operation.
#[derive(Clone, Copy)]
pub(super) struct Served {
    /// The step in which the decisive request arrived.
    pub(super) arrived: usize,
    /// The step that sent the reply which ended the operation.
    pub(super) replied: usize,
}

/// One input with all its effects.
pub(super) struct Step<'a> {
    pub(super) at: Time,
    pub(super) number: u64,
    /// `None` for clients and actions.
    pub(super) node: Option<NodeId>,
    pub(super) input: Input<'a>,
    /// The input's text in the trace.
    pub(super) text: &'a str,
    /// See [`ShownStep`](super::ShownStep).
    pub(super) line: usize,
    pub(super) lines: Vec<usize>,
    /// The step that sent the message, queued the write, or crashed the node that now starts.
    pub(super) cause: Option<usize>,
    pub(super) effects: Vec<Effect<'a>>,
    /// The node's state before the step, or `None` if it was down.
    pub(super) before: Option<&'a View>,
    /// The node's state after the step, or `None` if it did not run or a checker stopped it midway.
    pub(super) after: Option<&'a View>,
    /// The system's own description of the node's state before the step, or empty if there is none. When a node
    /// restarts, this is its state before the crash.
    pub(super) state_text_before: &'a str,
    /// The same description after the step.
    pub(super) state_text_after: &'a str,
    /// For a timeout that the scenario forced, how far the node's clock jumped to reach it.
    pub(super) early_by: Option<Span>,
}

/// What triggered a step.
pub(super) enum Input<'a> {
    Message {
        message: MessageFacts,
        sent: Time,
        is_duplicate: bool,
        content: &'a str,
        label: Option<MessageLabel>,
    },
    /// A request, with its sender and kind if a client sent it.
    Request(Option<(Caller, RequestKind)>),
    Timeout,
    /// An operator's instruction, or the end of background work.
    Local,
    Sync,
    Boot,
    Crash,
    /// Any other fault or repair that has a line in the trace.
    Fault,
    Action(&'a Action),
    /// An operation begins or ends, or a reply arrives.
    Client,
    /// A line that was read from a file.
    Text,
}

/// The sender of a request.
#[derive(Clone, Copy)]
pub(super) struct Caller {
    pub(super) client: ClientId,
    pub(super) operation: Option<OperationId>,
}

/// Something that a step did.
pub(super) enum Effect<'a> {
    Wrote {
        write: &'a Write,
        removed: Vec<EntryId>,
    },
    WroteText(TextWrite<'a>),
    Durable(&'a Write),
    /// The node has read this log from its disk.
    Loaded(WrittenLog),
    Sent {
        message: MessageFacts,
        waited: bool,
        fate: Fate,
        label: Option<MessageLabel>,
    },
    Applied {
        id: EntryId,
        executed: bool,
        request: Option<(SessionId, u64)>,
    },
    Replied {
        caller: Caller,
        refusal: Option<&'a str>,
    },
    /// One of the two stated facts that differ.
    Stated(String),
    /// Any other line of the trace.
    Other(&'a TraceLine),
}

/// A write that is known only by the system's own description of it.
pub(super) struct TextWrite<'a> {
    pub(super) text: &'a str,
    pub(super) requests: &'a [RequestId],
    /// The requests that it removes from the disk, and that no later write of its step brings back.
    pub(super) removed: Vec<RequestId>,
    /// Whether the node crashed before it was durable.
    pub(super) is_lost: bool,
}

/// What became of a message.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    /// The write that it waits for has not become durable.
    Held,
    /// The message went out to the network.
    Left,
    Lost(LossCause),
}

impl Step<'_> {
    pub(super) fn is_at(&self, node: NodeId) -> bool {
        count_work();
        self.node == Some(node)
    }

    pub(super) fn received(&self) -> Option<MessageFacts> {
        count_work();
        if let Input::Message { message, .. } = self.input { Some(message) } else { None }
    }

    /// The kind of the received message, and that of the message which it wraps.
    pub(super) fn received_kind(&self) -> Option<(MessageKind, Option<MessageLabel>)> {
        let Input::Message { message, label, .. } = self.input else { return None };
        Some((message.kind, label.filter(|label| matches!(label, MessageLabel::Wraps(_)))))
    }

    /// The received message's kind as the trace names it, such as `Probe` or `Message(Probe)`.
    pub(super) fn received_name(&self) -> Option<String> {
        Some(match self.received_kind()? {
            (kind, Some(MessageLabel::Wraps(inner))) => format!("{kind}({inner:?})"),
            (kind, _) => kind.to_string(),
        })
    }

    pub(super) fn sends(&self, wanted: impl Fn(&MessageFacts) -> bool) -> bool {
        self.effects.iter().any(|effect| matches!(effect, Effect::Sent { message, .. } if wanted(message)))
    }

    pub(super) fn has_lost_message(&self) -> bool {
        self.effects.iter().any(|effect| matches!(effect, Effect::Sent { fate: Fate::Lost(_), .. }))
    }

    pub(super) fn writes(&self, wanted: impl Fn(&Write) -> bool) -> bool {
        self.effects.iter().any(|effect| matches!(effect, Effect::Wrote { write, .. } if wanted(write)))
    }

    pub(super) fn writes_text(&self, wanted: impl Fn(&TextWrite) -> bool) -> bool {
        self.effects.iter().any(|effect| matches!(effect, Effect::WroteText(write) if wanted(write)))
    }

    /// Whether a `wanted` entry enters the log, either by a write or as part of the run's initial state.
    pub(super) fn appends(&self, wanted: impl Fn(&EntryId) -> bool) -> bool {
        self.effects.iter().any(|effect| match effect {
            Effect::Wrote { write: Write::Entries { entries, .. }, .. } => entries.iter().any(&wanted),
            Effect::Loaded(log) => self.at == Time::ZERO && log.entries.iter().any(&wanted),
            _ => false,
        })
    }

    pub(super) fn removes(&self, wanted: impl Fn(&EntryId) -> bool) -> bool {
        let removes =
            |effect: &Effect| matches!(effect, Effect::Wrote { removed, .. } if removed.iter().any(&wanted));
        self.effects.iter().any(removes)
    }

    /// Whether a part of the node's state differs after the step.
    pub(super) fn changes<T: PartialEq>(&self, part: impl Fn(&View) -> T) -> bool {
        count_work();
        self.before.zip(self.after).is_some_and(|(before, after)| part(before) != part(after))
    }

    pub(super) fn commits(&self, index: LogIndex) -> bool {
        self.changes(|view| index <= view.commit)
    }

    /// The term in which the node takes on `role` in this step.
    pub(super) fn becomes(&self, role: Role) -> Option<Term> {
        let is_new = self.before.is_none() || self.changes(|view| (view.role, view.term));
        let after = self.after?;
        (is_new && after.role == role).then_some(after.term)
    }

    /// Whether the step is a fault, a repair or an operator's action.
    pub(super) fn is_disturbance(&self) -> bool {
        match self.input {
            Input::Crash | Input::Fault | Input::Action(_) => true,
            // Every node boots at the start of the run, so only a later boot counts.
            Input::Boot => Time::ZERO < self.at,
            _ => false,
        }
    }

    /// Whether the node writes something, or changes its role, term, commit index or applied index.
    pub(super) fn changes_state(&self) -> bool {
        self.writes(|_| true)
            || self.writes_text(|_| true)
            || self.appends(|_| true)
            || self.changes(|view| (view.role, view.term, view.commit, view.applied))
    }
}

/// The match index that a leader has for `peer`.
pub(super) fn match_index(view: &View, peer: NodeId) -> LogIndex {
    view.followers
        .iter()
        .find(|follower| follower.node == peer)
        .map_or(LogIndex::ZERO, |follower| follower.matched)
}
