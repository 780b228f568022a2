//! Histories of a store that is correct.

#[path = "../../../tests/random_histories/random.rs"]
mod random;

pub(crate) use random::Random;
use seaworthy_history::models::{KeyedCommand, Register, RegisterAnswer, RegisterCommand};
use seaworthy_history::{Model, Operation, Outcome, Recorder};

pub(crate) type StoreHistory = Vec<Operation<KeyedCommand<RegisterCommand>, RegisterAnswer>>;

/// What a client waits for.
struct Open {
    key: usize,
    command: RegisterCommand,
    /// The answer, once the command took effect.
    answer: Option<RegisterAnswer>,
}

/// Runs this many operations of `clients` on `keys` registers. Each client always has one open.
pub(crate) fn simulate(
    register: &Register,
    (keys, clients): (usize, usize),
    operations: usize,
    command: impl Fn(&mut Random, usize) -> RegisterCommand,
) -> StoreHistory {
    let mut random = Random(1);
    let mut recorder = Recorder::new();
    let mut registers = vec![register.initial(); keys];
    let mut open: Vec<Option<Open>> = (0..clients).map(|_| None).collect();
    let mut called = 0;
    let mut ended = 0;
    while ended < operations {
        let client = random.below(clients);
        match &mut open[client] {
            None if called == operations => {}
            slot @ None => {
                let key = random.below(keys);
                let command = command(&mut random, called);
                let keyed = KeyedCommand { key: (key as i64).into(), command: command.clone() };
                recorder.call(client as u64, keyed).expect("no operation is open");
                *slot = Some(Open { key, command, answer: None });
                called += 1;
            }
            Some(Open { key, command, answer: answer @ None }) => {
                let (given, next) = register.step(&registers[*key], command);
                registers[*key] = next.unwrap_or_else(|| registers[*key].clone());
                *answer = Some(given);
            }
            slot => {
                let answer = slot.take().and_then(|open| open.answer).expect("it took effect");
                recorder.end(client as u64, Outcome::Ok(answer)).expect("an operation is open");
                ended += 1;
            }
        }
    }
    recorder.finish()
}
