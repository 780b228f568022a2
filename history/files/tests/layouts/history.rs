//! Random histories of registers, of which some have a wrong read.

use crate::random::Random;
use seaworthy_history::models::{Register, RegisterAnswer, RegisterCommand};
use seaworthy_history::{Budget, Operation, Outcome, Value, Verdict, check};

pub(crate) type RegisterOperation = Operation<RegisterCommand, RegisterAnswer>;

pub(crate) const CLIENTS: usize = 3;

pub(crate) struct RandomHistory {
    /// For each key its first value and its operations.
    pub(crate) keys: Vec<(Value, Vec<RegisterOperation>)>,
}

impl RandomHistory {
    /// Operations take effect ten ticks apart, and overlap their neighbours. Each value is written once.
    pub(crate) fn new(random: &mut Random) -> Self {
        let has_old_values = random.below(6) == 0;
        let first = |key| if has_old_values { format!("old{key}").as_str().into() } else { Value::Nil };
        let mut states = Vec::from_iter((0..1 + random.below(2)).map(first));
        let mut keys = Vec::from_iter(states.iter().map(|first| (first.clone(), Vec::new())));
        let has_cas = random.below(3) == 0;
        for number in 0..6 + random.below(14) {
            let key = random.below(keys.len());
            let state = &mut states[key];
            let new = Value::from(&*format!("v{number}"));
            let (command, answer) = match random.below(if has_cas { 6 } else { 4 }) {
                0 | 1 => (RegisterCommand::Read, RegisterAnswer::Value(state.clone())),
                4 if *state != Value::Nil => {
                    (RegisterCommand::CompareAndSet(state.clone(), new), RegisterAnswer::Ok)
                }
                5 => (RegisterCommand::CompareAndSet("other".into(), new), RegisterAnswer::Differs),
                _ => (RegisterCommand::Write(new), RegisterAnswer::Ok),
            };
            let (outcome, takes_effect) = match random.below(8) {
                0 if 0 < number => (Outcome::Failed, false),
                1 if 0 < number => (Outcome::Unknown, random.below(2) == 0),
                _ => (Outcome::Ok(answer.clone()), true),
            };
            if takes_effect && answer == RegisterAnswer::Ok {
                *state = written(&command).expect("it is no read");
            }
            let moment = 100 + 10 * number as u64;
            let call = moment - random.below(12) as u64;
            let end = moment + 1 + random.below(12) as u64;
            let process = (number % CLIENTS) as u64;
            keys[key].1.push(Operation { process, command, outcome, call, end, position: None });
        }
        let mut history = Self { keys };
        if random.below(3) != 0 {
            history.replace_a_read(random);
        }
        history
    }

    /// Lets the last read of a key return the first value or that of any write, also of one that failed.
    fn replace_a_read(&mut self, random: &mut Random) {
        let key = random.below(self.keys.len());
        let (first, operations) = &mut self.keys[key];
        let values = operations.iter().filter_map(|operation| written(&operation.command));
        let values = Vec::from_iter(values.chain([first.clone()]));
        for operation in operations.iter_mut().rev() {
            if let Outcome::Ok(RegisterAnswer::Value(value)) = &mut operation.outcome {
                return *value = values[random.below(values.len())].clone();
            }
        }
    }

    pub(crate) fn is_linearizable(&self) -> bool {
        self.keys.iter().all(|(first, operations)| passes(first, operations))
    }

    /// Tries each value of the history as the first one of each key.
    pub(crate) fn is_linearizable_from_some_values(&self) -> bool {
        self.keys.iter().all(|(first, operations)| {
            let values = operations.iter().filter_map(|operation| written(&operation.command));
            values.chain([first.clone()]).any(|first| passes(&first, operations))
        })
    }
}

fn written(command: &RegisterCommand) -> Option<Value> {
    match command {
        RegisterCommand::Write(new) | RegisterCommand::CompareAndSet(_, new) => Some(new.clone()),
        _ => None,
    }
}

fn passes(first: &Value, operations: &[RegisterOperation]) -> bool {
    let verdict = check(&Register::new(first.clone()), operations, Budget::default()).unwrap();
    matches!(verdict, Verdict::Linearizable(_))
}
