//! A counter.

use crate::{Decision, Effect, Model, OperationView};

/// A number to which clients add.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counter {
    initial: i64,
}

impl Counter {
    /// A counter that starts with this number.
    pub fn new(initial: i64) -> Self {
        Self { initial }
    }
}

/// What clients ask of a [`Counter`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum CounterCommand {
    /// Add a number, which may be negative. The sum wraps around at 64 bits.
    Add(i64),
    /// Return the sum.
    Read,
}

impl Model for Counter {
    type State = i64;
    type Command = CounterCommand;
    /// The sum for a read, and `None` for an addition.
    type Answer = Option<i64>;

    fn initial(&self) -> i64 {
        self.initial
    }

    fn step(&self, sum: &i64, command: &CounterCommand) -> (Option<i64>, Option<i64>) {
        match command {
            CounterCommand::Add(number) => (None, Some(sum.wrapping_add(*number))),
            CounterCommand::Read => (Some(*sum), None),
        }
    }

    fn effect(&self, command: &CounterCommand, answer: Option<&Option<i64>>) -> Effect<i64> {
        match (command, answer) {
            (CounterCommand::Read, Some(Some(sum))) => Effect::Read(*sum),
            (CounterCommand::Read, _) => Effect::ReadAny,
            (CounterCommand::Add(_), None | Some(None)) => Effect::Update,
            (CounterCommand::Add(_), Some(Some(_))) => Effect::Any,
        }
    }

    fn commute(&self, left: &CounterCommand, right: &CounterCommand) -> bool {
        (*left == CounterCommand::Read) == (*right == CounterCommand::Read)
    }

    /// Finds a read that is below or above every sum of the additions that it can have seen.
    fn decide<'a>(
        &self,
        start: &'a i64,
        operations: impl Iterator<Item = OperationView<'a, CounterCommand, Option<i64>>>,
    ) -> Option<Decision> {
        // From its call on, an addition can be in a sum. After its end it must be.
        let (mut may, mut must, mut reads) = (Vec::new(), Vec::new(), Vec::new());
        for OperationView { command, answer, call, end, is_required } in operations {
            match (command, answer) {
                (CounterCommand::Add(number), _) => {
                    may.push((call, *number));
                    must.extend(is_required.then_some((end, *number)));
                }
                (CounterCommand::Read, Some(Some(sum))) if is_required => reads.push((call, end, *sum)),
                (CounterCommand::Read, _) => {}
            }
        }
        let (may, must) = (Totals::of(may), Totals::of(must));
        let is_impossible = |(call, end, sum): (u64, u64, i64)| {
            let (may, must) = (may.while_time(|time| time <= end), must.while_time(|time| time < call));
            let [least, most] = [may.negative + must.positive, may.positive + must.negative]
                .map(|total| i64::try_from(i128::from(*start) + total));
            // A sum that wraps around has no such bounds.
            matches!((least, most), (Ok(least), Ok(most)) if sum < least || most < sum)
        };
        reads.into_iter().any(is_impossible).then_some(Decision::NoOrder)
    }

    fn describe(&self, command: &CounterCommand, answer: Option<&Option<i64>>) -> String {
        match (command, answer) {
            (CounterCommand::Add(number), _) => format!("add {number}"),
            (CounterCommand::Read, Some(Some(sum))) => format!("read {sum}"),
            (CounterCommand::Read, _) => "read".to_owned(),
        }
    }
}

/// The sum of the negative numbers among some, and that of the positive ones.
#[derive(Clone, Copy, Default)]
struct Total {
    negative: i128,
    positive: i128,
}

/// The total of the numbers up to each time, in the order of time.
struct Totals(Vec<(u64, Total)>);

impl Totals {
    fn of(mut numbers: Vec<(u64, i64)>) -> Self {
        numbers.sort_unstable();
        let mut total = Total::default();
        let add = |(time, number): (u64, i64)| {
            *if number < 0 { &mut total.negative } else { &mut total.positive } += i128::from(number);
            (time, total)
        };
        Self(numbers.into_iter().map(add).collect())
    }

    fn while_time(&self, is_included: impl Fn(u64) -> bool) -> Total {
        let count = self.0.partition_point(|(time, _)| is_included(*time));
        self.0[..count].last().map_or_else(Total::default, |(_, total)| *total)
    }
}
