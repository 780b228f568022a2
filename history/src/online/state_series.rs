//! The states that a series of commands leads through, in memory that grows only with the logarithm of their number.
//!
//! A value that grows with every command would otherwise need quadratic memory. Only the newest states are all kept. Further
//! back, they thin out in proportion to their age, and a missing one is computed again from the one before it. So going back
//! n states takes O(n) steps.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::ops::Range;

/// The number of newest states that are all kept. Among twice as many, every second state is kept, and so on.
const NEWEST: usize = 8;

/// A series of states, whose places are numbered from 0.
///
/// Several methods take a `step`. Given the state at a place and that place, it returns the next state, or `None` if that is
/// the same.
///
/// The first and the last state are always stored.
#[derive(Debug)]
pub struct StateSeries<S> {
    states: VecDeque<Option<S>>,
    /// The number of states before the first one. Counting them keeps the thinning regular.
    forgotten: usize,
}

impl<S: Clone> StateSeries<S> {
    /// A series with only this state.
    pub fn new(first: S) -> Self {
        Self { states: VecDeque::from([Some(first)]), forgotten: 0 }
    }

    /// The state at place 0.
    pub fn first(&self) -> &S {
        self.states[0].as_ref().expect("the first state is present")
    }

    /// The newest state.
    pub fn last(&self) -> &S {
        self.states.back().and_then(Option::as_ref).expect("the last state is present")
    }

    /// Adds a state at the end.
    pub fn push(&mut self, state: S) {
        let place = self.states.len();
        self.states.push_back(Some(state));
        // Drop the state that expires now. One whose number has k trailing zeros stays until it is `NEWEST` × 2^k
        // places old.
        let age = NEWEST << (self.forgotten + place).trailing_zeros();
        if age < place {
            self.states[place - age] = None;
        }
    }

    /// The state at `place`.
    pub fn at(&self, place: usize, step: impl Fn(&S, usize) -> Option<S>) -> Cow<'_, S> {
        let start = self.last_stored_up_to(place);
        let mut state = Cow::Borrowed(self.states[start].as_ref().expect("it is present"));
        for earlier in start..place {
            if let Some(next) = step(&state, earlier) {
                state = Cow::Owned(next);
            }
        }
        state
    }

    /// Removes the states after `place`.
    pub fn truncate(&mut self, place: usize, step: impl Fn(&S, usize) -> Option<S>) {
        self.restore(place, step);
        self.states.truncate(place + 1);
    }

    /// Removes the states before `place`, which becomes place 0.
    pub fn forget_before(&mut self, place: usize, step: impl Fn(&S, usize) -> Option<S>) {
        self.restore(place, step);
        self.states.drain(..place);
        self.forgotten += place;
    }

    /// The first of the `places` whose state `fits`.
    pub fn find(
        &self,
        places: Range<usize>,
        step: impl Fn(&S, usize) -> Option<S>,
        fits: impl Fn(&S) -> bool,
    ) -> Option<usize> {
        let mut state = self.at(places.start, &step);
        for place in places.clone() {
            if let Some(present) = &self.states[place] {
                state = Cow::Borrowed(present);
            } else if places.start < place
                && let Some(next) = step(&state, place - 1)
            {
                state = Cow::Owned(next);
            }
            if fits(&state) {
                return Some(place);
            }
        }
        None
    }

    /// Whether any state `fits`. Newer states are tried first.
    pub fn any(&self, step: impl Fn(&S, usize) -> Option<S>, fits: impl Fn(&S) -> bool) -> bool {
        let mut end = self.states.len();
        while 0 < end {
            let start = self.last_stored_up_to(end - 1);
            if self.find(start..end, &step, &fits).is_some() {
                return true;
            }
            end = start;
        }
        false
    }

    /// Finds the last stored state at or before `place`.
    fn last_stored_up_to(&self, place: usize) -> usize {
        self.states.range(..=place).rposition(Option::is_some).expect("the first state is present")
    }

    fn restore(&mut self, place: usize, step: impl Fn(&S, usize) -> Option<S>) {
        if self.states[place].is_none() {
            self.states[place] = Some(self.at(place, step).into_owned());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_long_series_keeps_few_states() {
        let mut series = StateSeries::new(0);
        (1..100_000).for_each(|state| series.push(state));
        assert!(series.states.iter().flatten().count() <= 70);
        assert_eq!(*series.at(12_345, |state, _| Some(state + 1)), 12_345);
    }

    proptest! {
        #[test]
        fn it_agrees_with_a_list_of_all_states(changes in prop::collection::vec((0..40_u8, any::<usize>()), 0..400)) {
            let mut series = StateSeries::new(0);
            let mut all_states = vec![0_usize];
            for (kind, number) in changes {
                let place = number % all_states.len();
                let step = |state: &usize, place: usize| {
                    assert_eq!(*state, all_states[place]);
                    Some(all_states[place + 1]).filter(|next| next != state)
                };
                let is_wanted = |state: &usize| *state == number % 200;
                prop_assert_eq!(*series.at(place, step), all_states[place]);
                prop_assert_eq!(series.any(step, is_wanted), all_states.iter().any(is_wanted));
                let found = (place..all_states.len()).find(|place| is_wanted(&all_states[*place]));
                prop_assert_eq!(series.find(place..all_states.len(), step, is_wanted), found);
                match kind {
                    0 => {
                        series.truncate(place, step);
                        all_states.truncate(place + 1);
                    }
                    1 => {
                        series.forget_before(place, step);
                        all_states.drain(..place);
                    }
                    _ => {
                        all_states.push(series.last() + number % 3);
                        series.push(all_states[all_states.len() - 1]);
                    }
                }
                prop_assert_eq!([series.first(), series.last()], [&all_states[0], &all_states[all_states.len() - 1]]);
            }
        }
    }
}
