//! Small random histories of a system that is correct most of the time.

use crate::random::Random;
use seaworthy_history::{Model, Operation, Outcome};
use seaworthy_test_support::test_size::plain_or_gate;

/// The number of histories per model.
#[expect(clippy::disallowed_methods, reason = "a campaign is larger than what a normal run tests")]
pub(crate) fn rounds() -> usize {
    match std::env::var("HISTORIES") {
        Ok(number) => number.parse().expect("HISTORIES is a number"),
        Err(_) => plain_or_gate(300, 2_000),
    }
}

impl Random {
    pub(crate) fn one_in(&mut self, bound: usize) -> bool {
        self.below(bound) == 0
    }

    pub(crate) fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }
}

pub(crate) type History<M> = Vec<Operation<<M as Model>::Command, <M as Model>::Answer>>;

/// The history as it was recorded up to this time.
pub(crate) fn prefix<C: Clone, A: Clone>(history: &[Operation<C, A>], end: u64) -> Vec<Operation<C, A>> {
    let mut called: Vec<_> = history.iter().filter(|operation| operation.call <= end).cloned().collect();
    called
        .iter_mut()
        .filter(|operation| end < operation.end)
        .for_each(|open| open.outcome = Outcome::Unknown);
    called
}

/// What the clients of a history do.
pub(crate) struct Workload<'a, C> {
    pub(crate) processes: usize,
    pub(crate) operations: usize,
    /// Draws a command of a process. The last argument is the number of the operation.
    pub(crate) command: &'a dyn Fn(&mut Random, usize, usize) -> C,
}

/// The system, with every state that a part was ever in.
struct System<'a, M: Model> {
    model: &'a M,
    parts: Vec<(String, Vec<M::State>)>,
    effects: u64,
}

impl<M: Model> System<'_, M> {
    fn states(&mut self, command: &M::Command) -> &mut Vec<M::State> {
        let key = format!("{:?}", self.model.key(command));
        let part = self.parts.iter().position(|(other, _)| *other == key).unwrap_or_else(|| {
            self.parts.push((key, vec![self.model.initial()]));
            self.parts.len() - 1
        });
        &mut self.parts[part].1
    }

    fn apply(&mut self, command: &M::Command) -> M::Answer {
        self.effects += 1;
        let model = self.model;
        let states = self.states(command);
        let (answer, next) = model.step(states.last().expect("the initial state"), command);
        states.extend(next);
        answer
    }

    /// The answer in a state of some time before.
    fn stale_answer(&mut self, random: &mut Random, command: &M::Command) -> M::Answer {
        let model = self.model;
        let state = random.pick(self.states(command)).clone();
        model.step(&state, command).0
    }
}

/// Draws a history. In most of them some operation took effect twice, never, or with the answer of an earlier state.
pub(crate) fn history<M: Model>(
    model: &M,
    random: &mut Random,
    workload: &Workload<M::Command>,
) -> History<M> {
    let mut system = System { model, parts: Vec::new(), effects: 0 };
    let is_correct = random.one_in(4);
    let has_positions = random.one_in(6);
    let mut history: History<M> = Vec::new();
    // For each process its open operation, and the answer once it took effect.
    let mut open: Vec<Option<(usize, Option<M::Answer>)>> = vec![None; workload.processes];
    let mut late: Vec<M::Command> = Vec::new();
    let mut now = 0;
    while history.len() < workload.operations || open.iter().any(Option::is_some) {
        // Some events happen at the same time.
        now += u64::from(!random.one_in(8));
        if !late.is_empty() && random.one_in(4) {
            system.apply(&late.swap_remove(0));
        }
        let process = random.below(workload.processes);
        match open[process].take() {
            None if history.len() < workload.operations => {
                let command = (workload.command)(random, process, history.len());
                open[process] = Some((history.len(), None));
                let process = process as u64;
                let outcome = Outcome::Unknown;
                history.push(Operation {
                    process,
                    command,
                    outcome,
                    call: now,
                    end: u64::MAX,
                    position: None,
                });
            }
            None => {}
            Some((index, None)) if !random.one_in(8) => {
                let command = history[index].command.clone();
                let answer = match random.below(10) {
                    0 | 1 if !is_correct => system.stale_answer(random, &command),
                    2 if !is_correct => {
                        system.apply(&command);
                        system.apply(&command)
                    }
                    _ => system.apply(&command),
                };
                if has_positions && !random.one_in(3) {
                    history[index].position = Some(system.effects / 2);
                }
                open[process] = Some((index, Some(answer)));
            }
            Some((index, answer)) => {
                let command = history[index].command.clone();
                history[index].end = now;
                history[index].outcome = match answer {
                    None if random.one_in(3) => Outcome::Failed,
                    None => {
                        if random.one_in(2) {
                            late.push(command);
                        }
                        Outcome::Unknown
                    }
                    Some(_) if random.one_in(6) => Outcome::Unknown,
                    Some(_) if random.one_in(12) => Outcome::Done,
                    Some(_) if !is_correct && random.one_in(5) => {
                        Outcome::Ok(system.stale_answer(random, &command))
                    }
                    Some(answer) => Outcome::Ok(answer),
                };
            }
        }
    }
    history
}
