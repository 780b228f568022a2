//! [`Effects::write`] and [`Effects::write_atomically`], which also find out whether traces can show the records.
//!
//! [`Replica`] does not demand `Debug` of writes and durable states, so the generic simulator cannot format them. The
//! replica's own call `effects.write(…)` is the one place at which these types are known. The functions of `Effects` take
//! no `self`, so the compiler follows `Deref` to three more pairs, and takes the first whose bounds hold. That one leaves
//! the [`DebugForms`] behind.
//!
//! The argument of a method behind `Deref` cannot read the effects. [`WriteMethods`] allows that in the usual case.

use super::{Effects, Replica};
use seaworthy_core::types::WriteSeq;
use std::fmt::Debug;
use std::ops::{Deref, DerefMut};

/// The `Debug` forms of the types of a replica.
pub(crate) struct DebugForms<R: Replica> {
    pub(crate) write: fn(&R::Write) -> &dyn Debug,
    pub(crate) durable: Option<fn(&R::DurableState) -> &dyn Debug>,
}

impl<R: Replica> Effects<R> {
    /// Queues a record for the disk. [`Input::Persisted`](super::Input::Persisted) with the returned number, or a higher
    /// one, says that it is durable. The numbers begin at 1 with each start of the node.
    ///
    /// Call it as a method, `effects.write(record)`. Then traces show the `Debug` form of the record, and that of the
    /// durable state, if they have one.
    pub fn write(effects: &mut Self, record: R::Write) -> WriteSeq {
        Self::write_atomically(effects, [record])
    }

    /// The same for records of which a crash keeps all or none: `effects.write_atomically(records)`. Not for a system with
    /// a [`StorageFormat`](super::StorageFormat), which decides that itself.
    pub fn write_atomically(effects: &mut Self, records: impl IntoIterator<Item = R::Write>) -> WriteSeq {
        let seq = effects.last_write().next();
        effects.writes.extend(records.into_iter().map(|record| (seq, record)));
        effects.last_write()
    }
}

/// [`Effects`] as another type for each `CHOICE`, which can have methods of the same names.
pub trait SameEffects<R: Replica, const CHOICE: u8> {
    /// The way back.
    fn same_effects(&self) -> &Effects<R>;
    /// The same for changes.
    fn same_effects_mut(&mut self) -> &mut Effects<R>;
}

impl<R: Replica, const CHOICE: u8> SameEffects<R, CHOICE> for Effects<R> {
    fn same_effects(&self) -> &Self {
        self
    }

    fn same_effects_mut(&mut self) -> &mut Self {
        self
    }
}

/// The methods of one choice, and the way to it from the type before it.
macro_rules! choice {
    ($choice:literal after $before:ty as $before_choice:literal, if [$($bounds:tt)*], $forms:expr) => {
        #[doc(hidden)]
        impl<R: Replica> Deref for $before {
            type Target = dyn SameEffects<R, $choice>;

            fn deref(&self) -> &Self::Target {
                SameEffects::<R, $before_choice>::same_effects(self)
            }
        }

        #[doc(hidden)]
        impl<R: Replica> DerefMut for $before {
            fn deref_mut(&mut self) -> &mut Self::Target {
                SameEffects::<R, $before_choice>::same_effects_mut(self)
            }
        }

        impl<R: Replica<$($bounds)*>> dyn SameEffects<R, $choice> {
            /// See [`Effects::write`].
            pub fn write(&mut self, record: R::Write) -> WriteSeq {
                self.write_atomically([record])
            }

            /// See [`Effects::write_atomically`].
            pub fn write_atomically(&mut self, records: impl IntoIterator<Item = R::Write>) -> WriteSeq {
                let effects = self.same_effects_mut();
                effects.debug_forms = $forms.or(effects.debug_forms.take());
                Effects::write_atomically(effects, records)
            }
        }
    };
}

choice!(1 after Effects<R> as 0, if [Write: Debug, DurableState: Debug],
    Some(DebugForms::<R> { write: |write| write, durable: Some(|durable| durable) }));
choice!(2 after dyn SameEffects<R, 1> as 1, if [Write: Debug],
    Some(DebugForms::<R> { write: |write| write, durable: None }));
choice!(3 after dyn SameEffects<R, 2> as 2, if [], None);

/// The first choice as a trait, which the prelude imports.
pub trait WriteMethods<R: Replica> {
    /// See [`Effects::write`].
    fn write(&mut self, record: R::Write) -> WriteSeq {
        self.write_atomically([record])
    }

    /// See [`Effects::write_atomically`].
    fn write_atomically(&mut self, records: impl IntoIterator<Item = R::Write>) -> WriteSeq;
}

impl<R: Replica<Write: Debug, DurableState: Debug>> WriteMethods<R> for Effects<R> {
    fn write_atomically(&mut self, records: impl IntoIterator<Item = R::Write>) -> WriteSeq {
        (**self).write_atomically(records)
    }
}

#[cfg(test)]
mod tests {
    use crate::interface::replica::{Boot, Effects, InputOf, Replica};
    use seaworthy_core::kv::Store;
    use seaworthy_core::types::{Instant, WriteSeq};
    use std::marker::PhantomData;

    struct Node<W, D>(W, PhantomData<D>);

    #[derive(Clone, Default)]
    struct NoDebug;

    impl<W: Clone + Default + 'static, D: Clone + Default + 'static> Replica for Node<W, D> {
        const SYSTEM: &'static str = "node";
        type Application = Store;
        type Message = ();
        type Write = W;
        type DurableState = D;

        fn boot(_: &Boot<'_>, _: Instant, _: &D, _: &mut Effects<Self>) -> Self {
            Self(W::default(), PhantomData)
        }

        fn step(&mut self, _: Instant, _: InputOf<Self>, effects: &mut Effects<Self>) {
            effects.write(self.0.clone());
        }

        fn deadline(&self) -> Instant {
            Instant::NEVER
        }

        fn persist(_: &mut D, _: W) {}
    }

    #[test]
    fn a_write_leaves_the_debug_forms_behind() {
        let mut effects = Effects::<Node<u8, Vec<u8>>>::default();
        assert_eq!(effects.write(7), WriteSeq(1));
        let forms = effects.debug_forms.unwrap();
        assert_eq!(format!("{:?} {:?}", (forms.write)(&7), forms.durable.unwrap()(&vec![7])), "7 [7]");

        let mut effects = Effects::<Node<u8, NoDebug>>::default();
        effects.write(7);
        assert!(effects.debug_forms.unwrap().durable.is_none());
    }

    #[test]
    fn types_without_debug_are_written_by_methods_and_by_paths() {
        let effects = &mut Effects::<Node<NoDebug, NoDebug>>::default();
        assert_eq!(effects.write(NoDebug), WriteSeq(1));
        assert_eq!(effects.write_atomically([NoDebug, NoDebug]), WriteSeq(2));
        assert_eq!(Effects::write(effects, NoDebug), WriteSeq(3));
        assert_eq!((effects.writes.len(), effects.debug_forms.is_none()), (4, true));
    }

    #[test]
    fn with_the_trait_of_the_prelude_an_argument_can_read_the_effects() {
        use super::WriteMethods as _;
        let effects = &mut Effects::<Node<WriteSeq, ()>>::default();
        assert_eq!(effects.write(effects.last_write()), WriteSeq(1));
        assert!(effects.debug_forms.is_some());
        Effects::<Node<NoDebug, ()>>::default().write(NoDebug);
    }
}
