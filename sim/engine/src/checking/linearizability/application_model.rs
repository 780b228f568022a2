//! An application as its own model: the right answers are those of a single copy of it.

use seaworthy_core::Application;
use seaworthy_core::encoding::Encoding;
use seaworthy_history::{Effect, Model};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;

/// The model of `A`.
pub(crate) struct ApplicationModel<A>(pub(crate) PhantomData<A>);

impl<A> Clone for ApplicationModel<A> {
    fn clone(&self) -> Self {
        Self(PhantomData)
    }
}

impl<A: Application> Model for ApplicationModel<A> {
    type State = ComparedState<A>;
    type Command = Compared<A::Command>;
    type Answer = Compared<A::Answer>;

    fn initial(&self) -> Self::State {
        ComparedState(A::default())
    }

    fn step(&self, state: &Self::State, command: &Self::Command) -> (Self::Answer, Option<Self::State>) {
        if let Some(answer) = state.0.read(&command.0)
            && A::is_read(&command.0)
        {
            return (Compared(answer), None);
        }
        let mut next = state.clone();
        (Compared(next.0.apply(&command.0)), Some(next))
    }

    fn effect(&self, command: &Self::Command, _: Option<&Self::Answer>) -> Effect<Self::State> {
        if A::is_read(&command.0) { Effect::ReadAny } else { Effect::Any }
    }
}

/// A command or an answer that is compared by its bytes, so that its type needs no `Eq`.
#[derive(Clone)]
pub(crate) struct Compared<T>(T);

impl<T> From<T> for Compared<T> {
    fn from(value: T) -> Self {
        Self(value)
    }
}

impl<T: Encoding> PartialEq for Compared<T> {
    fn eq(&self, other: &Self) -> bool {
        self.0.to_bytes() == other.0.to_bytes()
    }
}

impl<T: Encoding> Eq for Compared<T> {}

impl<T: fmt::Debug> fmt::Debug for Compared<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// An application's state, compared and hashed by its encoded bytes.
#[derive(Clone)]
pub(crate) struct ComparedState<A>(A);

impl<A: Application> PartialEq for ComparedState<A> {
    fn eq(&self, other: &Self) -> bool {
        self.0.encode_in_pieces().eq(other.0.encode_in_pieces())
    }
}

impl<A: Application> Eq for ComparedState<A> {}

impl<A: Application> Hash for ComparedState<A> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.encode_in_pieces().for_each(|piece| hasher.write(&piece));
    }
}

impl<A: Application> fmt::Debug for ComparedState<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "state {:016x}", self.0.state_hash())
    }
}
