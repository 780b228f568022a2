//! The three levels of isolation beside a judge that tries every order, and knows no dependencies.

use crate::random::Random;
use crate::script::{Event, checked, promising};
use crate::seeds;
use seaworthy_history::Outcome;
use seaworthy_history::models::ListAccess;
use seaworthy_history::workloads::{Answer, Command, Isolation};
use std::collections::BTreeMap;

const LISTS: usize = 3;

type State = [Vec<i64>; LISTS];

#[derive(Clone, Debug)]
struct Transaction {
    /// Each list, with the element if it is an append.
    accesses: Vec<(usize, Option<i64>)>,
    outcome: Outcome<Vec<Vec<i64>>>,
    call: usize,
    end: usize,
}

impl Transaction {
    /// Returns what the transaction reads from `state`, and the resulting state.
    fn run(&self, state: &State) -> (Vec<Vec<i64>>, State) {
        let mut reads = Vec::new();
        let mut state = state.clone();
        for &(list, element) in &self.accesses {
            match element {
                Some(element) => state[list].push(element),
                None => reads.push(state[list].clone()),
            }
        }
        (reads, state)
    }

    /// Whether the lists to which it appends are the same in two states.
    fn has_no_conflict(&self, snapshot: &State, present: &State) -> bool {
        self.accesses.iter().all(|(list, element)| element.is_none() || snapshot[*list] == present[*list])
    }
}

/// Whether the transactions that are `left` can commit in some order after those that gave the `states`.
fn has_order(left: &[&Transaction], states: &mut Vec<State>, isolation: Isolation) -> bool {
    if left.iter().all(|transaction| !transaction.outcome.is_certain()) {
        return true;
    }
    (0..left.len()).any(|place| {
        let next = left[place];
        let present = &states[states.len() - 1];
        let is_early = left.iter().any(|other| other.outcome.is_certain() && other.end < next.call);
        let oldest = if isolation == Isolation::SnapshotIsolation { 0 } else { states.len() - 1 };
        let fits = |snapshot: &State| {
            next.has_no_conflict(snapshot, present)
                && next.outcome.answer().is_none_or(|reads| *reads == next.run(snapshot).0)
        };
        if (is_early && isolation == Isolation::StrictSerializable) || !states[oldest..].iter().any(fits) {
            return false;
        }
        states.push(next.run(present).1);
        let found = has_order(&[&left[..place], &left[place + 1..]].concat(), states, isolation);
        states.pop();
        found
    })
}

fn is_allowed(history: &[Transaction], isolation: Isolation) -> bool {
    let reads_the_future = history.iter().any(|reader| {
        let later =
            history.iter().filter(|writer| reader.end < writer.call).flat_map(|writer| &writer.accesses);
        later
            .filter_map(|access| access.1)
            .any(|element| reader.outcome.answer().is_some_and(|reads| reads.concat().contains(&element)))
    });
    let possible: Vec<&Transaction> =
        history.iter().filter(|transaction| transaction.outcome != Outcome::Failed).collect();
    !reads_the_future && has_order(&possible, &mut vec![State::default()], isolation)
}

/// A history of a system that reads old snapshots. Some of these systems also ignore conflicts, or mix snapshots up.
fn drawn_history(random: &mut Random) -> Vec<Transaction> {
    let mut states = vec![State::default()];
    let mut history = Vec::new();
    let mut elements = 1..;
    let sloppiness = random.below(4);
    let spread = 2 + random.below(12);
    for number in 0..3 + random.below(4) {
        let access = |_| (random.below(LISTS), elements.next().filter(|_| random.below(2) == 0));
        let accesses = [(); 4].map(access)[..2 + random.below(3)].to_vec();
        let call = 20 + number - random.below(spread);
        let end = 20 + number + random.below(spread);
        // Scale the times and add the number, so that no two of them are equal.
        let call = 16 * call + number;
        let end = 16 * end + 8 + number;
        let mut transaction = Transaction { accesses, outcome: Outcome::Unknown, call, end };
        let present = states[states.len() - 1].clone();
        let mut snapshot = states[random.below(states.len())].clone();
        if sloppiness == 0 && !transaction.has_no_conflict(&snapshot, &present) {
            snapshot = present.clone();
        }
        let list = random.below(LISTS);
        match (sloppiness, random.below(8)) {
            (2, _) => snapshot[list] = states[random.below(states.len())][list].clone(),
            (3, 0) => snapshot[list].reverse(),
            (3, 1) => _ = snapshot[list].pop(),
            (3, 2) => snapshot[list].push(random.below(20) as i64),
            _ => {}
        }
        let fate = random.below(12);
        transaction.outcome = match fate {
            0 => Outcome::Failed,
            1 | 2 => Outcome::Unknown,
            _ => Outcome::Ok(transaction.run(&snapshot).0),
        };
        if 1 < fate || (sloppiness == 3 && fate == 0) {
            states.push(transaction.run(&present).1);
        }
        history.push(transaction);
    }
    history
}

fn events(history: &mut [Transaction]) -> Vec<Event> {
    history.sort_by_key(|transaction| transaction.call);
    let mut events = BTreeMap::new();
    for (number, Transaction { accesses, outcome, call, end }) in history.iter().enumerate() {
        let access = |&(list, element): &(usize, Option<i64>)| match element {
            Some(element) => ListAccess::Append((list as i64).into(), element.into()),
            None => ListAccess::Read((list as i64).into()),
        };
        let list = |read: &Vec<i64>| read.iter().map(|element| (*element).into()).collect();
        let outcome = match outcome {
            Outcome::Ok(reads) => Outcome::Ok(Answer::Lists(reads.iter().map(list).collect())),
            Outcome::Failed => Outcome::Failed,
            _ => Outcome::Unknown,
        };
        events.insert(
            call,
            Event::Call(number as u64, Command::Transaction(accesses.iter().map(access).collect())),
        );
        events.insert(end, Event::End(number, outcome));
    }
    events.into_values().collect()
}

#[test]
fn each_level_has_the_verdicts_of_a_judge_that_tries_every_order() {
    for &isolation in Isolation::ALL {
        let mut verdicts: BTreeMap<&str, usize> = BTreeMap::new();
        for seed in seeds(3_000) {
            let mut history = drawn_history(&mut Random(seed));
            let mut checker =
                checked(&events(&mut history), &promising(|promises| promises.isolation = isolation), &[]);
            let found = checker.finish();
            assert_eq!(
                found.is_ok(),
                is_allowed(&history, isolation),
                "{isolation:?}, seed {seed}: {found:?} in {history:?}"
            );
            *verdicts.entry(found.map_or_else(|anomaly| anomaly.rule.name(), |()| "ok")).or_default() += 1;
        }
        println!("{isolation:?}: {verdicts:?}");
        assert!(
            ["ok", "transactions.lost_update", "transactions.read_skew"]
                .iter()
                .all(|name| 50 < verdicts[name])
        );
    }
}
