//! The trait by which clients get the commands of an application.

use crate::base::control_runs::served_requests::Service;
use crate::base::history::{ClientId, Completion, OperationId};
use crate::base::property::Violation;
use crate::base::randomness::Randomness;
use crate::base::time::{Span, Time};
use crate::base::workloads::Kind;
use seaworthy_core::Application;
use seaworthy_core::types::{Bytes, NodeId};
use seaworthy_history::workloads::OperationType;
use seaworthy_shared_types::Tries;
use std::collections::BTreeMap;

/// Draws the commands of one run.
pub trait CommandSource<A: Application> {
    /// The command for the operation with this number among those of a client.
    fn next(&mut self, client: ClientId, number: u64, wanted: Wanted, random: &mut Randomness) -> A::Command;

    /// Notes that an operation begins, possibly from the timeline. Returns how to send it, or `None` for the usual way.
    fn began(&mut self, _: ClientId, _: &A::Command, _: Choices<'_>) -> Option<Box<Sending<A>>> {
        None
    }

    /// Notes that an operation has ended. The source may rewrite its answer for the history.
    fn ended(&mut self, client: ClientId, command: &A::Command, completion: &mut Completion<A::Answer>);

    /// The time until the next operation of a client, if that is not its think time.
    fn pause(&self, _: ClientId, _: &mut Randomness) -> Option<Span> {
        None
    }

    /// The keys that have no open operations and will get no more. Each key is returned once.
    fn retired(&mut self) -> Vec<Bytes> {
        Vec::new()
    }

    /// Whether an answer has missed an update, and only reading back can tell whether that is lost.
    fn has_doubt(&self) -> bool {
        false
    }

    /// Notes that a fault may have left the clients' connections silent for good.
    fn note_broken_connections(&mut self) {}

    fn note_power_loss(&mut self) {}

    /// From now on, commands may depend on all settings of the scenario.
    fn end_shared_start(&mut self) {}

    /// Plans the final reads at these nodes, once all faults and operations have ended.
    fn begin_final_reads(&mut self, _: Time, _: &[NodeId]) {}

    /// What an idle client does next during the final reads.
    fn next_final_read(&mut self, _: Time, _: ClientId) -> NextFinalRead<A::Command> {
        NextFinalRead::Done
    }

    /// Why the final reads were given up. A second call returns `None`.
    fn take_standstill(&mut self) -> Option<Violation> {
        None
    }

    /// The workloads with an acknowledged update whose loss no read would have shown.
    fn unread_kinds(&self) -> Vec<Kind> {
        Vec::new()
    }

    /// The services that the clients of this run use.
    fn services(&self) -> Vec<Service> {
        Service::both_of(None).into()
    }

    /// The kind of request that a command is, or `None` if answering it doesn't show that a node is serving.
    fn service_of(&self, command: &A::Command) -> Option<Service> {
        Some(Service { workload: None, is_update: !A::is_read(command) })
    }

    /// A request for a service, with one of the [old keys](Self::old_keys) or else with any key. The other arguments
    /// are as for [`Self::next`].
    fn request(
        &mut self,
        (client, number): (ClientId, u64),
        service: Service,
        _: Option<&OldKey>,
        random: &mut Randomness,
    ) -> A::Command {
        let wanted = if service.is_update { Wanted::LastWrite } else { Wanted::LastRead };
        self.next(client, number, wanted, random)
    }

    /// The keys to update again at the end.
    fn old_keys(&self) -> Vec<OldKey> {
        Vec::new()
    }

    /// Formats a command for people, if its scenario syntax is hard to read.
    fn words(&self, _: &A::Command) -> Option<String> {
        None
    }

    /// A sentence about the updates that were last seen missing.
    fn missing_text(&self) -> Option<String> {
        None
    }

    /// Whether a take without an answer may still get a message.
    fn has_lost_takes(&self) -> bool {
        false
    }

    /// Returns the unanswered takes that can no longer get a message.
    fn expire_takes(&mut self, _: Time, _: Delays) -> Vec<OperationId> {
        Vec::new()
    }

    /// The operations that were sent and answered, by their type.
    fn tries(&self) -> BTreeMap<String, Tries> {
        BTreeMap::new()
    }
}

/// A planned update to a key that was already written earlier in the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OldKey {
    pub kind: Kind,
    pub key: String,
    /// One of the workload's optional operations; `None` for its usual update.
    pub operation: Option<OperationType>,
}

/// What may keep a request waiting.
#[derive(Clone, Copy)]
pub struct Delays {
    /// Whether a fault can hold a request up at the moment.
    pub is_any: bool,
    /// When the oldest process of a node has started.
    pub oldest_process: Time,
}

/// The kind of command that a client needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wanted {
    Any,
    Read,
    /// A read that checks that the cluster answers after all faults.
    LastRead,
    /// A write that checks that the cluster answers after all faults.
    LastWrite,
}

/// What a source needs to choose the node of an operation.
pub struct Choices<'a> {
    /// The node that the timeline or the final reads have chosen.
    pub named: Option<NodeId>,
    pub nodes: &'a [NodeId],
    pub random: &'a mut Randomness,
}

/// How an operation is sent.
pub enum Sending<A: Application> {
    /// The operation is sent in the usual way, but as this command.
    As(A::Command),
    /// The operation gets a single attempt, because it changes what its client holds.
    Once {
        command: A::Command,
        node: NodeId,
        /// How long the command itself waits.
        wait: Span,
    },
    /// The operation is not sent, and ends with this completion.
    Never(Completion<A::Answer>),
}

/// The next step of a client that reads back.
pub enum NextFinalRead<C> {
    Ask(C, NodeId),
    /// Like `Ask`, but doesn't try another node if this one refuses.
    AskOnly(C, NodeId),
    WaitUntil(Time),
    Done,
}
