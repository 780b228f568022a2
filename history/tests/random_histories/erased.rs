//! Any model as one type. The checker is generic over the model, and each instance of it takes seconds to compile.

use crate::generator::History;
use seaworthy_history::{Decision, Effect, FieldEffect, Key, Model, Operation, OperationView, Outcome};
use std::any::Any;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::rc::Rc;

/// A state, a command or an answer of any model.
#[derive(Clone)]
pub(crate) struct Opaque(Rc<dyn Comparable>);

/// A state with the function that hashes it.
#[derive(Clone)]
pub(crate) struct State(Opaque, fn(&Opaque, &mut dyn Hasher));

trait Comparable: Any + Debug {
    fn equals(&self, other: &Opaque) -> bool;
}

impl<T: Any + Debug + Eq> Comparable for T {
    fn equals(&self, other: &Opaque) -> bool {
        self == other.get::<T>()
    }
}

impl Opaque {
    pub(crate) fn new(value: impl Any + Debug + Eq) -> Self {
        Self(Rc::new(value))
    }

    fn get<T: Any>(&self) -> &T {
        (&*self.0 as &dyn Any).downcast_ref().expect("the values of a history belong to one model")
    }
}

impl State {
    fn new<T: Any + Debug + Eq + Hash>(state: T) -> Self {
        Self(Opaque::new(state), |state, mut hasher| state.get::<T>().hash(&mut hasher))
    }
}

impl PartialEq for Opaque {
    fn eq(&self, other: &Self) -> bool {
        self.0.equals(other)
    }
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

impl Eq for Opaque {}

impl Eq for State {}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.1(&self.0, hasher);
    }
}

impl Debug for Opaque {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

type Views<'a, 'b> = &'b mut dyn Iterator<Item = OperationView<'a, Opaque, Opaque>>;

/// [`Model`] without its types.
trait AnyModel {
    fn initial(&self) -> State;
    fn step(&self, state: &State, command: &Opaque) -> (Opaque, Option<State>);
    fn apply(&self, state: &mut State, command: &Opaque) -> Opaque;
    fn fits(&self, seen: &Opaque, given: &Opaque) -> bool;
    fn key<'a>(&self, command: &'a Opaque) -> Key<'a>;
    fn effect(&self, command: &Opaque, answer: Option<&Opaque>) -> Effect<State>;
    fn may_lead(&self, from: &State, to: &State) -> bool;
    fn commute(&self, left: &Opaque, right: &Opaque) -> bool;
    fn field_effect<'a>(&self, command: &'a Opaque, answer: Option<&'a Opaque>) -> Option<FieldEffect<'a>>;
    fn decide<'a>(&self, start: &'a State, operations: Views<'a, '_>) -> Option<Decision>;
    fn describe(&self, command: &Opaque, answer: Option<&Opaque>) -> String;
}

struct Typed<M>(M);

impl<M: Model + 'static> AnyModel for Typed<M> {
    fn initial(&self) -> State {
        State::new(self.0.initial())
    }

    fn step(&self, state: &State, command: &Opaque) -> (Opaque, Option<State>) {
        let (answer, next) = self.0.step(state.0.get(), command.get());
        (Opaque::new(answer), next.map(State::new))
    }

    fn apply(&self, state: &mut State, command: &Opaque) -> Opaque {
        let mut own = state.0.get::<M::State>().clone();
        let answer = self.0.apply(&mut own, command.get());
        *state = State::new(own);
        Opaque::new(answer)
    }

    fn fits(&self, seen: &Opaque, given: &Opaque) -> bool {
        self.0.fits(seen.get(), given.get())
    }

    fn key<'a>(&self, command: &'a Opaque) -> Key<'a> {
        self.0.key(command.get())
    }

    fn effect(&self, command: &Opaque, answer: Option<&Opaque>) -> Effect<State> {
        match self.0.effect(command.get(), answer.map(Opaque::get)) {
            Effect::Read(state) => Effect::Read(State::new(state)),
            Effect::ReadOther(state) => Effect::ReadOther(State::new(state)),
            Effect::ReadAny => Effect::ReadAny,
            Effect::Write(state) => Effect::Write(State::new(state)),
            Effect::ConditionalWrite(state) => Effect::ConditionalWrite(State::new(state)),
            Effect::Replace(from, to) => Effect::Replace(State::new(from), State::new(to)),
            Effect::Update => Effect::Update,
            Effect::Any => Effect::Any,
        }
    }

    fn may_lead(&self, from: &State, to: &State) -> bool {
        self.0.may_lead(from.0.get(), to.0.get())
    }

    fn commute(&self, left: &Opaque, right: &Opaque) -> bool {
        self.0.commute(left.get(), right.get())
    }

    fn field_effect<'a>(&self, command: &'a Opaque, answer: Option<&'a Opaque>) -> Option<FieldEffect<'a>> {
        self.0.field_effect(command.get(), answer.map(Opaque::get))
    }

    fn decide<'a>(&self, start: &'a State, operations: Views<'a, '_>) -> Option<Decision> {
        let typed = operations.map(|OperationView { command, answer, call, end, is_required }| {
            OperationView { command: command.get(), answer: answer.map(Opaque::get), call, end, is_required }
        });
        self.0.decide(start.0.get(), typed)
    }

    fn describe(&self, command: &Opaque, answer: Option<&Opaque>) -> String {
        self.0.describe(command.get(), answer.map(Opaque::get))
    }
}

/// A model of any type.
#[derive(Clone)]
pub(crate) struct Erased(Rc<dyn AnyModel>);

impl Erased {
    pub(crate) fn new(model: impl Model + 'static) -> Self {
        Self(Rc::new(Typed(model)))
    }
}

// A method that is not passed on would not be tested, and no verdict shows that.
#[deny(clippy::missing_trait_methods)]
impl Model for Erased {
    type State = State;
    type Command = Opaque;
    type Answer = Opaque;

    fn initial(&self) -> State {
        self.0.initial()
    }

    fn step(&self, state: &State, command: &Opaque) -> (Opaque, Option<State>) {
        self.0.step(state, command)
    }

    fn apply(&self, state: &mut State, command: &Opaque) -> Opaque {
        self.0.apply(state, command)
    }

    fn fits(&self, seen: &Opaque, given: &Opaque) -> bool {
        self.0.fits(seen, given)
    }

    fn key<'a>(&self, command: &'a Opaque) -> Key<'a> {
        self.0.key(command)
    }

    fn effect(&self, command: &Opaque, answer: Option<&Opaque>) -> Effect<State> {
        self.0.effect(command, answer)
    }

    fn may_lead(&self, from: &State, to: &State) -> bool {
        self.0.may_lead(from, to)
    }

    fn commute(&self, left: &Opaque, right: &Opaque) -> bool {
        self.0.commute(left, right)
    }

    fn field_effect<'a>(&self, command: &'a Opaque, answer: Option<&'a Opaque>) -> Option<FieldEffect<'a>> {
        self.0.field_effect(command, answer)
    }

    fn decide<'a>(
        &self,
        start: &'a State,
        mut operations: impl Iterator<Item = OperationView<'a, Opaque, Opaque>>,
    ) -> Option<Decision> {
        self.0.decide(start, &mut operations)
    }

    fn describe(&self, command: &Opaque, answer: Option<&Opaque>) -> String {
        self.0.describe(command, answer)
    }
}

/// Converts an erased history back to its model's types.
pub(crate) fn typed<M: Model + 'static>(history: &History<Erased>) -> History<M> {
    let operation =
        |Operation { process, command, outcome, call, end, position }: &Operation<Opaque, Opaque>| {
            let outcome = match outcome {
                Outcome::Ok(answer) => Outcome::Ok(answer.get::<M::Answer>().clone()),
                Outcome::Done => Outcome::Done,
                Outcome::Failed => Outcome::Failed,
                Outcome::Unknown => Outcome::Unknown,
            };
            let command = command.get::<M::Command>().clone();
            Operation { process: *process, command, outcome, call: *call, end: *end, position: *position }
        };
    history.iter().map(operation).collect()
}
