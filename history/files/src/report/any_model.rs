//! Combines all standard models except the register into one type, so that the search, its explanation and
//! the file reader are compiled only once for them.

use super::contradiction::{Contradiction, among_lists, among_registers, in_counter, in_set};
use crate::formats::{Event, Interpreter, Mistake, Recorded, key_of, require_key};
use rustc_hash::FxHashMap;
use seaworthy_history::models::{
    Counter, Hash, Keyed, KeyedCommand, Lock, Queue, Set, SharedLists, Transactions,
};
use seaworthy_history::{Decision, Effect, FieldEffect, Key, Model, Operation, OperationView, Outcome};

/// Unwraps the variant that belongs to the current model.
macro_rules! inner {
    ($kind:ident::$model:ident, $value:expr) => {
        match $value {
            $kind::$model(inner) => inner,
            _ => other_model(),
        }
    };
}

#[cold]
fn other_model() -> ! {
    unreachable!("the states, commands and answers of a history belong to one model")
}

macro_rules! any_model {
    ($($model:ident),+) => {
        #[derive(Clone, Debug)]
        pub(super) enum AnyModel { $($model($model),)+ }

        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub(super) enum State { $($model(<$model as Model>::State),)+ }

        #[derive(Clone, Debug, PartialEq, Eq)]
        pub(super) enum Command { $($model(<$model as Model>::Command),)+ }

        #[derive(Clone, Debug, PartialEq, Eq)]
        pub(super) enum Answer { $($model(<$model as Model>::Answer),)+ }

        // Forgetting to forward a method would only make checking slow, so no test of a verdict would notice
        // it.
        #[deny(clippy::missing_trait_methods)]
        impl Model for AnyModel {
            type State = State;
            type Command = Command;
            type Answer = Answer;

            fn initial(&self) -> State {
                match self { $(Self::$model(model) => State::$model(model.initial()),)+ }
            }

            fn step(&self, state: &State, command: &Command) -> (Answer, Option<State>) {
                match self { $(Self::$model(model) => {
                    let (answer, next) = model.step(inner!(State::$model, state), inner!(Command::$model, command));
                    (Answer::$model(answer), next.map(State::$model))
                })+ }
            }

            fn apply(&self, state: &mut State, command: &Command) -> Answer {
                match self { $(Self::$model(model) => {
                    Answer::$model(model.apply(inner!(State::$model, state), inner!(Command::$model, command)))
                })+ }
            }

            fn fits(&self, seen: &Answer, given: &Answer) -> bool {
                match self { $(Self::$model(model) => {
                    model.fits(inner!(Answer::$model, seen), inner!(Answer::$model, given))
                })+ }
            }

            fn key<'a>(&self, command: &'a Command) -> Key<'a> {
                match self { $(Self::$model(model) => model.key(inner!(Command::$model, command)),)+ }
            }

            fn effect(&self, command: &Command, answer: Option<&Answer>) -> Effect<State> {
                match self { $(Self::$model(model) => {
                    let answer = answer.map(|answer| inner!(Answer::$model, answer));
                    model.effect(inner!(Command::$model, command), answer).map(State::$model)
                })+ }
            }

            fn may_lead(&self, from: &State, to: &State) -> bool {
                match self { $(Self::$model(model) => {
                    model.may_lead(inner!(State::$model, from), inner!(State::$model, to))
                })+ }
            }

            fn commute(&self, left: &Command, right: &Command) -> bool {
                match self { $(Self::$model(model) => {
                    model.commute(inner!(Command::$model, left), inner!(Command::$model, right))
                })+ }
            }

            fn field_effect<'a>(&self, command: &'a Command, answer: Option<&'a Answer>) -> Option<FieldEffect<'a>> {
                match self { $(Self::$model(model) => {
                    let answer = answer.map(|answer| inner!(Answer::$model, answer));
                    model.field_effect(inner!(Command::$model, command), answer)
                })+ }
            }

            fn decide<'a>(
                &self,
                start: &'a State,
                operations: impl Iterator<Item = OperationView<'a, Command, Answer>>,
            ) -> Option<Decision> {
                match self { $(Self::$model(model) => {
                    let views = operations.map(|OperationView { command, answer, call, end, is_required }| {
                        let answer = answer.map(|answer| inner!(Answer::$model, answer));
                        OperationView { command: inner!(Command::$model, command), answer, call, end, is_required }
                    });
                    model.decide(inner!(State::$model, start), views)
                })+ }
            }

            fn describe(&self, command: &Command, answer: Option<&Answer>) -> String {
                match self { $(Self::$model(model) => {
                    let answer = answer.map(|answer| inner!(Answer::$model, answer));
                    model.describe(inner!(Command::$model, command), answer)
                })+ }
            }
        }

        impl Interpreter for Keyed<AnyModel> {
            type Command = KeyedCommand<Command>;
            type Answer = Answer;

            fn reads_lists(&self) -> bool {
                match self.0 { $(AnyModel::$model(_) => $model::READS_LISTS,)+ }
            }

            fn command_of(&self, event: &Event<'_>) -> Result<KeyedCommand<Command>, Mistake> {
                let command = match self.0 { $(AnyModel::$model(_) => Command::$model($model::command(event)?),)+ };
                Ok(KeyedCommand { key: key_of(event), command })
            }

            fn answer_of(&self, command: &KeyedCommand<Command>, event: &Event<'_>) -> Result<Option<Answer>, Mistake> {
                require_key(&command.key, event)?;
                Ok(match &command.command {
                    $(Command::$model(command) => $model::answer(command, event)?.map(Answer::$model),)+
                })
            }
        }
    };
}

any_model!(Lock, Set, Hash, Queue, Transactions, SharedLists, Counter);

/// Lets the reads of each list share their memory.
pub(super) fn share_lists(operations: &mut [Operation<KeyedCommand<Command>, Answer>]) {
    let mut longest = FxHashMap::default();
    for Operation { command: KeyedCommand { key, command }, outcome, .. } in operations.iter_mut().rev() {
        let (Command::SharedLists(accesses), Outcome::Ok(Answer::SharedLists(reads))) = (&*command, outcome)
        else {
            continue;
        };
        for (access, read) in accesses.iter().filter(|access| access.is_read()).zip(reads) {
            let Some(read) = read else { continue };
            let other = longest.entry((&*key, access.list())).or_insert_with(|| read.clone());
            read.share(other);
        }
    }
}

impl AnyModel {
    /// Looks for a contradiction among these operations of one part. They are sorted by call, and none has failed.
    pub(super) fn contradiction(
        &self,
        operations: &[&Operation<KeyedCommand<Command>, Answer>],
    ) -> Option<Contradiction> {
        macro_rules! views {
            ($model:ident) => {
                &Vec::from_iter(operations.iter().map(|operation| OperationView {
                    command: inner!(Command::$model, &operation.command.command),
                    answer: operation.outcome.answer().map(|answer| inner!(Answer::$model, answer)),
                    call: operation.call,
                    end: if operation.outcome.is_certain() { operation.end } else { u64::MAX },
                    is_required: operation.outcome.is_certain(),
                }))
            };
        }
        match self {
            Self::SharedLists(_) => among_lists(views!(SharedLists)),
            Self::Transactions(model) => among_registers(&model.initial, views!(Transactions)),
            Self::Counter(model) => in_counter(model.initial(), views!(Counter)),
            Self::Set(_) => in_set(views!(Set)),
            Self::Lock(_) | Self::Hash(_) | Self::Queue(_) => None,
        }
    }

    /// Specializes the model for this history, which makes checking faster. See [`Set::of`] and
    /// [`Transactions::of`].
    pub(super) fn made_for(self, history: &[Operation<KeyedCommand<Command>, Answer>]) -> Self {
        if history.iter().any(|operation| operation.position.is_some()) {
            return self;
        }
        let commands = history.iter().map(|operation| &operation.command.command);
        match self {
            Self::Set(_) => Self::Set(Set::split(commands.map(|command| inner!(Command::Set, command)))),
            Self::Transactions(model) => Self::Transactions(
                model.split(commands.map(|command| inner!(Command::Transactions, command))),
            ),
            _ => self,
        }
    }
}
