//! A type-erased [`Replica`], which lets all replica types of an application share one compiled world.
//!
//! Its nodes, messages, writes and disks are boxes with the user's types in them. A user's crate compiles only the
//! [`adapter`], which fills and opens the boxes. A run is the same as in a world of the user's own type.

mod adapter;

use crate::base::observation::{HardStateFact, LogFacts, SnapshotFact, View};
use crate::interface::replica::{
    Boot, DebugForms, Effects, InputOf, MessageFacts, Replica, Service, StorageFormat, Work, WriteFacts,
};
use seaworthy_core::Application;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::journal::{Identity, JournalConfig};
use seaworthy_core::types::{Instant, NodeId};
use std::any::Any;
use std::fmt::{self, Debug};

/// A node of any replica of the application `A`. Its world needs the
/// [`ReplicaType`](crate::interface::replica::ReplicaType) of [`Erased::type_of`].
pub struct Erased<A: Application>(Box<dyn AnyNode<A>>);
pub struct ErasedMessage(Box<dyn AnyMessage>);
pub struct ErasedWrite(Box<dyn AnyWrite>);
pub struct ErasedDisk<A: Application>(Box<dyn AnyDisk<A>>);

/// The methods of [`Replica`] that take a node.
trait AnyNode<A: Application>: Any {
    fn own(&self) -> &dyn Any;
    fn step(&mut self, now: Instant, input: InputOf<Erased<A>>, effects: &mut Effects<Erased<A>>);
    fn deadline(&self) -> Instant;
    fn state_text(&self) -> Option<String>;
    fn service(&self) -> Option<&Service<A>>;
    fn application(&self) -> Option<&A>;
    fn view(&self, view: &mut View);
    fn lease_until(&self) -> Instant;
}

/// The methods of [`Replica`] that take a message.
trait AnyMessage: Any {
    fn copy(&self) -> ErasedMessage;
    fn debug_form(&self) -> &dyn Debug;
    fn describe(&self, from: NodeId, to: NodeId) -> MessageFacts;
    fn opaque_text(&self) -> Option<String>;
    fn work(&self) -> Work;
}

/// The methods of [`Replica`] that take a write.
trait AnyWrite: Any {
    fn copy(&self) -> ErasedWrite;
    fn debug_form(&self) -> Option<&dyn Debug>;
    fn describe(&self, log: &mut LogFacts) -> WriteFacts<'_>;
    fn text(&self) -> Option<String>;
    fn work(&self) -> Work;
}

/// The methods of [`Replica`] that take a durable state.
trait AnyDisk<A: Application> {
    fn copy(&self) -> ErasedDisk<A>;
    fn debug_form(&self) -> Option<&dyn Debug>;
    fn describe(&self, log: &mut LogFacts) -> (HardStateFact, Option<SnapshotFact<'_>>);
    fn text(&self) -> Option<String>;
    fn size(&self) -> u64;
    fn persist(&mut self, write: ErasedWrite);
    fn boot(&self, boot: &Boot<'_>, now: Instant, effects: &mut Effects<Erased<A>>) -> Erased<A>;
    fn format(
        &self,
        identity: Identity,
        journal_config: JournalConfig,
        bugs: InjectedBugs,
    ) -> Option<Box<dyn StorageFormat<Erased<A>>>>;
}

impl<A: Application> Replica for Erased<A> {
    const SYSTEM: &'static str = "erased";
    const DEBUG_FORMS: DebugForms<Self> =
        DebugForms { write: |write| write.0.debug_form(), durable: |disk| disk.0.debug_form() };

    type Application = A;
    type Message = ErasedMessage;
    type Write = ErasedWrite;
    type DurableState = ErasedDisk<A>;

    fn boot(boot: &Boot<'_>, now: Instant, disk: &ErasedDisk<A>, effects: &mut Effects<Self>) -> Self {
        disk.0.boot(boot, now, effects)
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        self.0.step(now, input, effects);
    }

    fn deadline(&self) -> Instant {
        self.0.deadline()
    }

    fn persist(disk: &mut ErasedDisk<A>, write: ErasedWrite) {
        disk.0.persist(write);
    }

    fn state_text(&self) -> Option<String> {
        self.0.state_text()
    }

    fn write_text(write: &ErasedWrite) -> Option<String> {
        write.0.text()
    }

    fn durable_text(disk: &ErasedDisk<A>) -> Option<String> {
        disk.0.text()
    }

    fn service(&self) -> Option<&Service<A>> {
        self.0.service()
    }

    fn application(&self) -> Option<&A> {
        self.0.application()
    }

    fn view(&self, view: &mut View) {
        self.0.view(view);
    }

    fn format(
        identity: Identity,
        journal_config: JournalConfig,
        bugs: InjectedBugs,
        disk: &ErasedDisk<A>,
    ) -> Option<Box<dyn StorageFormat<Self>>> {
        disk.0.format(identity, journal_config, bugs)
    }

    fn lease_until(&self) -> Instant {
        self.0.lease_until()
    }

    fn message_work(message: &ErasedMessage) -> Work {
        message.0.work()
    }

    fn write_work(write: &ErasedWrite) -> Work {
        write.0.work()
    }

    fn state_size(disk: &ErasedDisk<A>) -> u64 {
        disk.0.size()
    }

    fn describe_message(from: NodeId, to: NodeId, message: &ErasedMessage) -> MessageFacts {
        message.0.describe(from, to)
    }

    fn opaque_message_text(message: &ErasedMessage) -> Option<String> {
        message.0.opaque_text()
    }

    fn describe_write<'a>(write: &'a ErasedWrite, log: &mut LogFacts) -> WriteFacts<'a> {
        write.0.describe(log)
    }

    fn describe_durable<'a>(
        disk: &'a ErasedDisk<A>,
        log: &mut LogFacts,
    ) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        disk.0.describe(log)
    }
}

impl Clone for ErasedMessage {
    fn clone(&self) -> Self {
        self.0.copy()
    }
}

impl Debug for ErasedMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.debug_form().fmt(f)
    }
}

impl Clone for ErasedWrite {
    fn clone(&self) -> Self {
        self.0.copy()
    }
}

impl<A: Application> Clone for ErasedDisk<A> {
    fn clone(&self) -> Self {
        self.0.copy()
    }
}

/// [`Replica`] demands this trait, but without an argument the type of the disk is unknown.
impl<A: Application> Default for ErasedDisk<A> {
    fn default() -> Self {
        unreachable!("a world makes its blank disks with `ReplicaType::blank_disk`")
    }
}
