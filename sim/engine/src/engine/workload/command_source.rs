//! The trait by which clients get the commands of an application.

use crate::base::control_runs::served_requests::{Service, Tries};
use crate::base::history::{ClientId, Completion, OperationId};
use crate::base::property::Violation;
use crate::base::randomness::Randomness;
use crate::base::time::{Span, Time};
use crate::base::workloads::Kind;
use seaworthy_core::Application;
use seaworthy_core::types::{Bytes, NodeId};
use seaworthy_history::workloads::OperationType;
use std::collections::BTreeMap;

/// Draws the commands of one run.
pub trait CommandSource<A: Application> {
    /// The command for the operation with this number among those of a client.
    fn next(&mut self, client: ClientId, number: u64, wanted: Wanted, random: &mut Randomness) -> A::Command;

    /// An operation begins, whose command may be one of the timeline. Returns how it is sent, unless that is the usual way.
    fn began(&mut self, _: ClientId, _: &A::Command, _: Choices<'_>) -> Option<Box<Sending<A>>> {
        None
    }

    /// An operation has ended. The source may rewrite its answer for the history.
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

    /// A fault may have left connections of clients silent for good.
    fn note_broken_connections(&mut self) {}

    fn note_power_loss(&mut self) {}

    /// From now on, commands may depend on all settings of the scenario.
    fn end_shared_start(&mut self) {}

    /// All faults and operations have ended. These nodes are to be asked for what was acknowledged.
    fn begin_final_reads(&mut self, _: Time, _: &[NodeId]) {}

    /// What a client without an open operation does next for that.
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

    /// `None` if its answer does not show that a node serves.
    fn service_of(&self, command: &A::Command) -> Option<Service> {
        Some(Service { workload: None, is_update: !A::is_read(command) })
    }

    /// A request for a service, with one of the [old keys](Self::old_keys) or else with any key. The others are as for [`Self::next`].
    fn request(
        &mut self,
        (client, number): (ClientId, u64),
        service: Service,
        _: Option<&OldKey>,
        random: &mut Randomness,
    ) -> A::Command {
        self.next(
            client,
            number,
            if service.is_update { Wanted::LastWrite } else { Wanted::LastRead },
            random,
        )
    }

    /// The keys to update again at the end.
    fn old_keys(&self) -> Vec<OldKey> {
        Vec::new()
    }

    /// A command for people, if its text in scenarios is not meant for them.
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

    /// Returns those that no longer can.
    fn expire_takes(&mut self, _: Time, _: Delays) -> Vec<OperationId> {
        Vec::new()
    }

    /// The operations that were sent and answered, by their type.
    fn tries(&self) -> BTreeMap<String, Tries> {
        BTreeMap::new()
    }
}

/// An update of a key that has had one before.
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
    /// A write that checks the same.
    LastWrite,
}

/// What a source needs to choose the node of an operation.
pub struct Choices<'a> {
    /// The node that the timeline names, or the final reads.
    pub named: Option<NodeId>,
    pub nodes: &'a [NodeId],
    pub random: &'a mut Randomness,
}

/// How an operation is sent.
pub enum Sending<A: Application> {
    /// In the usual way, but as this command.
    As(A::Command),
    /// In one attempt, because it changes what its client holds.
    Once {
        command: A::Command,
        node: NodeId,
        /// How long the command itself waits.
        wait: Span,
    },
    /// Not at all: it ends like this.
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
