//! Puts the values of a replica `R` into boxes, and passes the calls of the world on to `R`.
//!
//! This is compiled again after each edit of a user, so keep it small.

use super::{AnyDisk, AnyMessage, AnyNode, AnyWrite, Erased, ErasedDisk, ErasedMessage, ErasedWrite};
use crate::base::observation::{HardStateFact, LogFacts, SnapshotFact, View};
use crate::engine::breakpoint;
use crate::interface::replica::{
    Boot, Effects, Input, InputOf, MessageFacts, Replica, ReplicaType, Service, SparseFile, StorageFormat,
    Work, WriteFacts,
};
use seaworthy_core::Application;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::journal::{DiskOperation, File, Identity, JournalConfig, RecoveryError};
use seaworthy_core::types::{Instant, NodeId, WriteSeq};
use std::any::Any;
use std::fmt::{self, Debug};

const ONE_TYPE: &str = "all values in a world belong to one replica";

impl<A: Application> Erased<A> {
    /// The constants and functions that let a type-erased world run nodes of type `R`.
    pub fn type_of<R: Replica<Application = A>>() -> &'static ReplicaType<Self> {
        &const {
            let own = ReplicaType::<R>::OWN;
            ReplicaType {
                system: own.system,
                shows_raft_state: own.shows_raft_state,
                marks: own.marks,
                write_size: own.write_size,
                declared_bugs: own.declared_bugs,
                guarantees: || {
                    R::guarantees().of_wrapper(|node: &Self| node.0.own().downcast_ref().expect(ONE_TYPE))
                },
                blank_disk: || DiskOf::<R>::erase(R::DurableState::default()),
                founding_disk: |initial| DiskOf::<R>::erase(R::founding_disk(initial)),
                own_node: |node: &Self| node.0.own(),
                is_erased: true,
            }
        }
    }

    /// Gives the node an input that [`Replica`] has no method for. `step` gets the node and the effects in their own types.
    pub fn step_with<R: Replica<Application = A>, I>(
        &mut self,
        input: I,
        effects: &mut Effects<Self>,
        step: impl FnOnce(&mut R, I, &mut Effects<R>),
    ) {
        let boxed: &mut dyn Any = &mut *self.0;
        let own = boxed.downcast_mut::<NodeOf<R>>().expect(ONE_TYPE);
        breakpoint::stop_if_due(&own.node, &input);
        step(&mut own.node, input, LentEffects::new(&mut own.effects, effects).of_node);
    }
}

struct NodeOf<R: Replica> {
    node: R,
    /// The node's own buffers. Between steps, the writes and messages are empty and the other fields are unused.
    effects: Effects<R>,
}

struct MessageOf<R: Replica>(R::Message);
struct WriteOf<R: Replica>(R::Write);
struct DiskOf<R: Replica>(R::DurableState);
struct FormatOf<R: Replica>(Box<dyn StorageFormat<R>>);

/// Lends the world's effects to a node, in the node's own type. Dropping this returns them, so that the report of a panic
/// still includes the notes and marks that came before it.
struct LentEffects<'a, R: Replica> {
    of_node: &'a mut Effects<R>,
    of_world: &'a mut Effects<Erased<R::Application>>,
}

impl<'a, R: Replica> LentEffects<'a, R> {
    fn new(of_node: &'a mut Effects<R>, of_world: &'a mut Effects<Erased<R::Application>>) -> Self {
        of_node.swap_all_but_writes_and_sends(of_world);
        Self { of_node, of_world }
    }
}

impl<R: Replica> Drop for LentEffects<'_, R> {
    fn drop(&mut self) {
        self.of_node.swap_all_but_writes_and_sends(self.of_world);
        for (seq, write) in self.of_node.writes.drain(..) {
            self.of_world.writes.push((seq, ErasedWrite(Box::new(WriteOf::<R>(write)))));
        }
        for (after, to, message) in self.of_node.sends.drain(..) {
            self.of_world.sends.push((after, to, ErasedMessage(Box::new(MessageOf::<R>(message)))));
        }
    }
}

fn unbox<T: Any>(value: Box<dyn Any>) -> T {
    *value.downcast().unwrap_or_else(|_| unreachable!("{ONE_TYPE}"))
}

impl<A: Application, R: Replica<Application = A>> AnyNode<A> for NodeOf<R> {
    fn own(&self) -> &dyn Any {
        &self.node
    }

    fn step(&mut self, now: Instant, input: InputOf<Erased<A>>, effects: &mut Effects<Erased<A>>) {
        let input = match input {
            Input::Timeout => Input::Timeout,
            Input::Message(message) => Input::Message(unbox::<MessageOf<R>>(message.0).0),
            Input::Request { token, request, mode } => Input::Request { token, request, mode },
            Input::Instruct { token, instruction } => Input::Instruct { token, instruction },
            Input::Persisted { seq } => Input::Persisted { seq },
            Input::WorkFinished(id) => Input::WorkFinished(id),
            Input::Campaign => Input::Campaign,
        };
        breakpoint::stop_if_due(&self.node, &input);
        self.node.step(now, input, LentEffects::new(&mut self.effects, effects).of_node);
    }

    fn deadline(&self) -> Instant {
        self.node.deadline()
    }

    fn state_text(&self) -> Option<String> {
        self.node.state_text()
    }

    fn service(&self) -> Option<&Service<A>> {
        self.node.service()
    }

    fn application(&self) -> Option<&A> {
        self.node.application()
    }

    fn view(&self, view: &mut View) {
        self.node.view(view);
    }

    fn lease_until(&self) -> Instant {
        self.node.lease_until()
    }
}

impl<R: Replica> AnyMessage for MessageOf<R> {
    fn copy(&self) -> ErasedMessage {
        ErasedMessage(Box::new(Self(self.0.clone())))
    }

    fn debug_form(&self) -> &dyn Debug {
        &self.0
    }

    fn describe(&self, from: NodeId, to: NodeId) -> MessageFacts {
        R::describe_message(from, to, &self.0)
    }

    fn opaque_text(&self) -> Option<String> {
        R::opaque_message_text(&self.0)
    }

    fn work(&self) -> Work {
        R::message_work(&self.0)
    }
}

impl<R: Replica> AnyWrite for WriteOf<R> {
    fn copy(&self) -> ErasedWrite {
        ErasedWrite(Box::new(Self(self.0.clone())))
    }

    fn debug_form(&self) -> Option<&dyn Debug> {
        (R::DEBUG_FORMS.write)(&self.0)
    }

    fn describe(&self, log: &mut LogFacts) -> WriteFacts<'_> {
        R::describe_write(&self.0, log)
    }

    fn text(&self) -> Option<String> {
        R::write_text(&self.0)
    }

    fn work(&self) -> Work {
        R::write_work(&self.0)
    }
}

impl<R: Replica> DiskOf<R> {
    fn erase(disk: R::DurableState) -> ErasedDisk<R::Application> {
        ErasedDisk(Box::new(Self(disk)))
    }
}

impl<A: Application, R: Replica<Application = A>> AnyDisk<A> for DiskOf<R> {
    fn copy(&self) -> ErasedDisk<A> {
        Self::erase(self.0.clone())
    }

    fn debug_form(&self) -> Option<&dyn Debug> {
        (R::DEBUG_FORMS.durable)(&self.0)
    }

    fn describe(&self, log: &mut LogFacts) -> (HardStateFact, Option<SnapshotFact<'_>>) {
        R::describe_durable(&self.0, log)
    }

    fn text(&self) -> Option<String> {
        R::durable_text(&self.0)
    }

    fn size(&self) -> u64 {
        R::state_size(&self.0)
    }

    fn persist(&mut self, write: ErasedWrite) {
        R::persist(&mut self.0, unbox::<WriteOf<R>>(write.0).0);
    }

    fn boot(&self, boot: &Boot<'_>, now: Instant, of_world: &mut Effects<Erased<A>>) -> Erased<A> {
        breakpoint::stop_if_due(&self.0, boot);
        let mut effects = Effects::default();
        let node = R::boot(boot, now, &self.0, LentEffects::new(&mut effects, of_world).of_node);
        Erased(Box::new(NodeOf { node, effects }))
    }

    fn format(
        &self,
        identity: Identity,
        journal_config: JournalConfig,
        bugs: InjectedBugs,
    ) -> Option<Box<dyn StorageFormat<Erased<A>>>> {
        Some(Box::new(FormatOf(R::format(identity, journal_config, bugs, &self.0)?)))
    }
}

impl<A: Application, R: Replica<Application = A>> StorageFormat<Erased<A>> for FormatOf<R> {
    fn append(&mut self, write: ErasedWrite) {
        self.0.append(unbox::<WriteOf<R>>(write.0).0);
    }

    fn sync(&mut self) {
        self.0.sync();
    }

    fn next_operation(&mut self) -> Option<DiskOperation> {
        self.0.next_operation()
    }

    fn durable(&self) -> WriteSeq {
        self.0.durable()
    }

    fn recover(&mut self, files: &[SparseFile<'_>]) -> Result<ErasedDisk<A>, RecoveryError> {
        self.0.recover(files).map(DiskOf::<R>::erase)
    }

    fn unneeded_files(&self, files: &[SparseFile<'_>]) -> Vec<File> {
        self.0.unneeded_files(files)
    }
}

impl<R: Replica> Debug for FormatOf<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
