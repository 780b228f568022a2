//! The past states that the checker keeps, compared with those of a real store.

use super::super::key_specification::State;
use super::random_history::HistoryGenerator;
use super::{Checker, Ending, Event, observe_event};
use crate::base::time::Time;
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::types::Bytes;

struct Running {
    operation: u64,
    client: u32,
    command: Command,
    answer: Option<Answer>,
}

#[test]
fn a_stale_read_may_answer_from_every_state_that_the_key_was_in() {
    let key = Bytes::from("k");
    let mut refused = 0;
    for seed in 0..500 {
        let mut generator = HistoryGenerator::new(seed);
        let mut checker = Checker::default().with_past_states();
        let mut state = State::Missing;
        let mut past = vec![State::Missing];
        let mut running: Vec<Running> = Vec::new();
        let theme = generator.below(5);
        for operation in 0..14 {
            let most = 1 + generator.below(4) as usize;
            while generator.below(4) > 0 || most < running.len() {
                advance(&mut generator, &mut checker, &mut running, &mut state, &mut past);
            }
            let command = generator.command(theme, key.clone());
            let client = operation as u32 + 1;
            let invoked = Event::Invoke { operation, client, command: command.clone() };
            observe_event(&mut checker, &invoked, Time::ZERO).expect("an invocation is never refused");
            running.push(Running { operation, client, command, answer: None });
            let read = [Command::Get { key: key.clone() }, Command::HGetAll { key: key.clone() }];
            for (read, was) in read.iter().flat_map(|read| past.iter().map(move |was| (read, was))) {
                let answer = was.apply(read).answer;
                assert!(checker.could_have_answered(read, &answer), "seed {seed}: {read} was {answer}");
            }
            let never = Answer::Value(Bytes::from("never written"));
            refused += u32::from(!checker.could_have_answered(&read[0], &never));
        }
        assert!(!checker.is_undecided());
    }
    assert!(refused > 6_500, "a checker that accepts every answer proves nothing: {refused}");
}

/// One of the open operations takes effect, or ends.
fn advance(
    generator: &mut HistoryGenerator,
    checker: &mut Checker,
    running: &mut Vec<Running>,
    state: &mut State,
    past: &mut Vec<State>,
) {
    if running.is_empty() {
        return;
    }
    // The operations take effect, and end, in any order.
    let chosen = generator.below(running.len() as u64) as usize;
    let one = &mut running[chosen];
    let ending = match one.answer.take() {
        Some(answer) => Ending::Ok(answer),
        None if generator.below(8) == 0 => Ending::Unknown,
        None => {
            let step = state.apply(&one.command);
            past.extend(step.next.clone());
            *state = step.next.unwrap_or_else(|| state.clone());
            one.answer = Some(step.answer);
            return;
        }
    };
    let Running { operation, client, .. } = running.swap_remove(chosen);
    observe_event(checker, &Event::End { operation, client, ending }, Time::ZERO)
        .expect("the store is correct");
}
