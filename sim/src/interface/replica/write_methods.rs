//! [`Effects::write`] and [`Effects::write_atomically`], which also find out whether traces can show the records.
//!
//! [`Replica`] does not demand `Debug` of writes and durable states, so the generic simulator cannot format them. The
//! replica's own call of `write` is the one place at which these types are known. The compiler takes the first of three
//! equal pairs of methods that applies there:
//!
//! 1. Those of [`Effects`], if both types have `Debug`. They leave the [`DebugForms`] behind.
//! 2. Those of [`WriteWithoutDebug`], if the prelude is imported.
//! 3. Those behind `Deref`, which need no import. Unlike the others, they cannot be named by a path, and their argument
//!    cannot read the effects.

use super::{Effects, Replica};
use seaworthy_core::types::WriteSeq;
use std::fmt::Debug;
use std::ops::{Deref, DerefMut};

/// The `Debug` forms of the types of a replica.
pub(crate) struct DebugForms<R: Replica> {
    pub(crate) write: fn(&R::Write) -> &dyn Debug,
    pub(crate) durable: fn(&R::DurableState) -> &dyn Debug,
}

/// A replica whose types lack `Debug` has these two methods, too.
impl<R: Replica<Write: Debug, DurableState: Debug>> Effects<R> {
    /// Queues a record for the disk. [`Input::Persisted`](super::Input::Persisted) with the returned number, or a higher
    /// one, says that it is durable. The numbers begin at 1 with each start of the node.
    pub fn write(&mut self, record: R::Write) -> WriteSeq {
        self.write_atomically([record])
    }

    /// Queues records of which a crash keeps all or none. Not for a system with a
    /// [`StorageFormat`](super::StorageFormat), which decides that itself.
    pub fn write_atomically(&mut self, records: impl IntoIterator<Item = R::Write>) -> WriteSeq {
        self.debug_forms = Some(DebugForms { write: |write| write, durable: |durable| durable });
        WriteWithoutDebug::write_atomically(self, records)
    }
}

/// The methods that write, for a replica whose types lack `Debug`.
pub trait WriteWithoutDebug<R: Replica> {
    /// See [`Effects::write`].
    fn write(&mut self, record: R::Write) -> WriteSeq {
        self.write_atomically([record])
    }

    /// See [`Effects::write_atomically`].
    fn write_atomically(&mut self, records: impl IntoIterator<Item = R::Write>) -> WriteSeq;
}

impl<R: Replica> WriteWithoutDebug<R> for Effects<R> {
    fn write_atomically(&mut self, records: impl IntoIterator<Item = R::Write>) -> WriteSeq {
        let seq = self.last_write().next();
        self.writes.extend(records.into_iter().map(|record| (seq, record)));
        self.last_write()
    }
}

/// [`Effects`] as another type, which can have methods of the same names.
pub trait SameEffects<R: Replica> {
    /// The way back.
    fn same_effects(&mut self) -> &mut Effects<R>;
}

impl<R: Replica> SameEffects<R> for Effects<R> {
    fn same_effects(&mut self) -> &mut Self {
        self
    }
}

impl<R: Replica> dyn SameEffects<R> {
    /// See [`Effects::write`].
    pub fn write(&mut self, record: R::Write) -> WriteSeq {
        WriteWithoutDebug::write(self.same_effects(), record)
    }

    /// See [`Effects::write_atomically`].
    pub fn write_atomically(&mut self, records: impl IntoIterator<Item = R::Write>) -> WriteSeq {
        WriteWithoutDebug::write_atomically(self.same_effects(), records)
    }
}

#[doc(hidden)]
impl<R: Replica> Deref for Effects<R> {
    type Target = dyn SameEffects<R>;

    fn deref(&self) -> &Self::Target {
        self
    }
}

#[doc(hidden)]
impl<R: Replica> DerefMut for Effects<R> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        self
    }
}

#[cfg(test)]
mod tests {
    use crate::interface::replica::{Boot, Effects, InputOf, Replica};
    use seaworthy_core::kv::Store;
    use seaworthy_core::types::{Instant, WriteSeq};

    struct Node<W>(W);

    #[derive(Clone, Default)]
    struct NoDebug;

    impl<W: Clone + Default + 'static> Replica for Node<W> {
        const SYSTEM: &'static str = "node";
        type Application = Store;
        type Message = ();
        type Write = W;
        type DurableState = Vec<W>;

        fn boot(_: &Boot<'_>, _: Instant, _: &Vec<W>, _: &mut Effects<Self>) -> Self {
            Self(W::default())
        }

        fn step(&mut self, _: Instant, _: InputOf<Self>, effects: &mut Effects<Self>) {
            effects.write(self.0.clone());
        }

        fn deadline(&self) -> Instant {
            Instant::NEVER
        }

        fn persist(log: &mut Vec<W>, write: W) {
            log.push(write);
        }
    }

    #[test]
    fn a_write_leaves_the_debug_forms_behind() {
        let mut effects = Effects::<Node<u8>>::default();
        assert_eq!(effects.write(7), WriteSeq(1));
        let forms = effects.debug_forms.unwrap();
        assert_eq!(format!("{:?} {:?}", (forms.write)(&7), (forms.durable)(&vec![7])), "7 [7]");
    }

    #[test]
    fn types_without_debug_are_written_without_any_import() {
        let mut effects = Effects::<Node<NoDebug>>::default();
        assert_eq!(
            [effects.write(NoDebug), effects.write_atomically([NoDebug, NoDebug])],
            [WriteSeq(1), WriteSeq(2)]
        );
        assert_eq!((effects.writes.len(), effects.debug_forms.is_none()), (3, true));
    }

    #[test]
    fn with_the_trait_of_the_prelude_they_are_written_in_every_form_of_call() {
        use super::WriteWithoutDebug as _;
        let effects = &mut Effects::<Node<(NoDebug, WriteSeq)>>::default();
        effects.write((NoDebug, effects.last_write()));
        assert_eq!(Effects::write(effects, (NoDebug, WriteSeq::ZERO)), WriteSeq(2));
    }
}
