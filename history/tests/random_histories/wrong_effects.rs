//! The comparison with brute force finds a checker that leaves out too much.
//!
//! What the search may leave out follows from [`Model::effect`]. These models are wrong about it, each in one way.

use crate::generator::{Workload, history};
use crate::random::Random;
use crate::register_command;
use seaworthy_history::models::{Register, RegisterAnswer, RegisterCommand};
use seaworthy_history::{Budget, Effect, Model, Value, Verdict, brute_force, check};

type WrongEffect = fn(&RegisterCommand, Option<&RegisterAnswer>) -> Option<Effect<Value>>;

/// A register with another effect for some commands.
struct Wrong(Register, WrongEffect);

impl Model for Wrong {
    type State = Value;
    type Command = RegisterCommand;
    type Answer = RegisterAnswer;

    fn initial(&self) -> Value {
        self.0.initial()
    }

    fn step(&self, state: &Value, command: &RegisterCommand) -> (RegisterAnswer, Option<Value>) {
        self.0.step(state, command)
    }

    fn effect(&self, command: &RegisterCommand, answer: Option<&RegisterAnswer>) -> Effect<Value> {
        self.1(command, answer).unwrap_or_else(|| self.0.effect(command, answer))
    }
}

/// The number of wrong verdicts among 5,000 histories.
fn wrong_verdicts(effect: WrongEffect) -> usize {
    let model = Wrong(Register::new(0.into()), effect);
    let is_wrong = |seed: &u64| {
        let mut random = Random(*seed);
        let command = &|random: &mut Random, _, _| register_command(random);
        let workload = Workload { processes: 3, operations: 4 + random.below(5), command };
        let history = history(&model, &mut random, &workload);
        let verdict = check(&model, &history, Budget::default()).expect("a valid history");
        matches!(verdict, Verdict::Linearizable(_)) != brute_force::is_linearizable(&model, &history)
    };
    (0..5_000).filter(is_wrong).count()
}

#[test]
fn wrong_effects_give_wrong_verdicts_that_are_found() {
    assert_eq!(wrong_verdicts(|_, _| None), 0);
    let cases: [(&str, WrongEffect); 3] = [
        ("a write of an unknown outcome has no effect", |command, answer| match (command, answer) {
            (RegisterCommand::Write(_), None) => Some(Effect::ReadAny),
            _ => None,
        }),
        ("a compare-and-set that fails has seen nothing", |command, answer| match (command, answer) {
            (RegisterCommand::CompareAndSet(..), Some(RegisterAnswer::Differs)) => Some(Effect::Update),
            _ => None,
        }),
        ("a compare-and-set that succeeds is possible in every state", |command, answer| {
            match (command, answer) {
                (RegisterCommand::CompareAndSet(_, to), Some(RegisterAnswer::Ok)) => {
                    Some(Effect::Write(to.clone()))
                }
                _ => None,
            }
        }),
    ];
    for (name, effect) in cases {
        assert!(wrong_verdicts(effect) > 0, "{name}: not found");
    }
}
