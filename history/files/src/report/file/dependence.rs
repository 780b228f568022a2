//! Rereads a file with different guesses, alone and in combination, to find the guesses that decide its
//! verdict.

use super::choice::Choice;
use super::guesses::{Guess, guesses};
use super::pass::{FinalPass, Pass};
use super::{FileError, FileOptions, Open};
use crate::formats::{Role, ValueMeaning};
use crate::report::Detail;
use seaworthy_history::Budget;
use std::collections::VecDeque;
use std::fmt;

/// No further combination of guesses is begun once about this many operations have been reread.
const OPERATIONS_MAX: usize = 2_000_000;

/// However long the file is, that limit is kept between these numbers of readings.
const READINGS_MIN: usize = 32;
const READINGS_MAX: usize = 512;

/// Each reading gets at most the default budget divided by this.
const BUDGET_DIVISOR: u64 = 10;

/// An assumption about how to read a file, on which its verdict depends.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Dependence {
    /// What was assumed, as a clause.
    pub convention: String,
    /// The `seaworthy check` options that make a different assumption.
    pub flag: String,
    /// The options that confirm the assumption. They preserve the verdict, even when combined with the confirmations of
    /// other dependences. Empty if every such option would also change how something else is read, and with it the
    /// verdict.
    pub confirmation: String,
    /// Whether the file was actually rechecked with `flag` and got the opposite verdict. If false, that is only a
    /// possibility.
    pub is_certain: bool,
    /// Whether the other verdict is "linearizable".
    pub would_pass: bool,
}

impl fmt::Display for Dependence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = if self.is_certain { "would" } else { "might" };
        let verdict = if self.would_pass { "pass" } else { "fail" };
        write!(f, "{}; `{}` {verb} make it {verdict}", self.convention, self.flag)
    }
}

/// The result of rereading the file with the alternatives to some guesses.
enum Trial {
    /// The reading gave the same verdict, and made these guesses.
    Same(Vec<Guess>),
    /// The reading gave the opposite verdict, or might give it.
    Other { is_certain: bool },
    /// The file cannot have been meant that way.
    Wrong,
}

/// The search for the guesses that decide the verdict of a pass.
pub(super) struct Trials<'a, 'b> {
    /// This is `None` if the file can't be read again.
    open: Option<&'a mut Open<'b>>,
    pass: &'a Pass,
    options: &'a FileOptions,
    /// The options as the user gave them.
    given: &'a FileOptions,
    are_times_open: bool,
    readings: usize,
    found: Vec<DecisiveSet>,
}

/// Guesses whose alternatives together change the verdict.
struct DecisiveSet {
    guesses: Vec<Guess>,
    /// See [`Dependence::is_certain`].
    is_certain: bool,
}

impl<'a, 'b> Trials<'a, 'b> {
    pub(super) fn new(
        open: Option<&'a mut Open<'b>>,
        FinalPass { pass, options, are_times_open, .. }: &'a FinalPass,
        given: &'a FileOptions,
    ) -> Self {
        Self { open, pass, options, given, are_times_open: *are_times_open, readings: 0, found: Vec::new() }
    }

    /// Finds the smallest sets of guesses that decide the verdict, and says whether the search was complete.
    /// Changing one guess can lead to new guesses, so the readings form a tree, which is searched breadth
    /// first.
    pub(super) fn run(mut self) -> Result<(Vec<Dependence>, bool), FileError> {
        let readings_max =
            (OPERATIONS_MAX / self.pass.report.operations.max(1)).clamp(READINGS_MIN, READINGS_MAX);
        // Each item has the guesses that a reading has changed, and those that remain.
        let mut queue = VecDeque::from([(Vec::new(), guesses(self.pass, self.options, self.are_times_open))]);
        let mut tried: Vec<Vec<Guess>> = Vec::new();
        while self.found.is_empty()
            && self.readings < readings_max
            && let Some((taken, remaining)) = queue.pop_front()
        {
            let (one_way, others): (Vec<_>, _) = remaining.into_iter().partition(|guess| guess.is_one_way);
            for guess in others {
                let set = [&taken[..], &[guess]].concat();
                if tried.iter().any(|other| is_same_set(&set, other)) {
                    continue;
                }
                tried.push(set.clone());
                if let Some(remaining) = self.attempt(&set)? {
                    queue.push_back((set, remaining));
                }
            }
            self.attempt_together(&taken, one_way)?;
        }
        let is_complete = queue.is_empty() || !self.found.is_empty();
        Ok((self.dependences(), is_complete))
    }

    /// Tries guesses whose alternatives all push towards the other verdict. If they don't reach it together,
    /// no subset of them does.
    fn attempt_together(&mut self, taken: &[Guess], all: Vec<Guess>) -> Result<(), FileError> {
        if 1 < all.len() && matches!(self.reread(&[taken, &all].concat())?, Trial::Same(_)) {
            return Ok(());
        }
        // Try each guess alone, and collect those that leave the verdict as it is.
        let found_before = self.found.len();
        let mut needed = Vec::new();
        for guess in all {
            if self.attempt(&[taken, std::slice::from_ref(&guess)].concat())?.is_some() {
                needed.push(guess);
            }
        }
        if found_before < self.found.len() || needed.len() < 2 {
            return Ok(());
        }
        // None decides alone, so drop each guess without which the others still change the verdict.
        for index in (0..needed.len()).rev() {
            let guess = needed.remove(index);
            if !matches!(self.reread(&[taken, &needed].concat())?, Trial::Other { .. }) {
                needed.insert(index, guess);
            }
        }
        self.attempt(&[taken, &needed].concat()).map(drop)
    }

    /// Records a set of guesses if it decides the verdict. If the verdict is unchanged, returns the guesses
    /// that are still open.
    fn attempt(&mut self, set: &[Guess]) -> Result<Option<Vec<Guess>>, FileError> {
        let has_same_confirmations = |known: &DecisiveSet| {
            known
                .guesses
                .iter()
                .map(|guess| &guess.confirmation)
                .eq(set.iter().map(|guess| &guess.confirmation))
        };
        // Reading a word as nil would only explain the same reads as a different initial value does.
        let is_nil_word =
            set.last().is_some_and(|guess| matches!(guess.instead[..], [Choice::Word(ValueMeaning::Nil, _)]));
        let mut decisive = self.found.iter().flat_map(|known| &known.guesses);
        let is_explained =
            is_nil_word && decisive.any(|guess| matches!(guess.instead[..], [Choice::Initial(_)]));
        if is_explained || self.found.iter().any(has_same_confirmations) {
            return Ok(None);
        }
        match self.reread(set)? {
            Trial::Same(remaining) => return Ok(Some(remaining)),
            Trial::Other { is_certain } => self.found.push(DecisiveSet { guesses: set.to_vec(), is_certain }),
            Trial::Wrong => {}
        }
        Ok(None)
    }

    /// Reads and checks the file with the alternatives to these guesses.
    fn reread(&mut self, set: &[Guess]) -> Result<Trial, FileError> {
        let Some(open) = &mut self.open else { return Ok(Trial::Other { is_certain: false }) };
        self.readings += 1;
        let budget =
            Budget { steps: self.options.budget.steps.min(Budget::default().steps / BUDGET_DIVISOR) };
        let mut options = FileOptions { budget, workload: self.pass.workload, ..self.options.clone() };
        let choices = || set.iter().flat_map(|guess| &guess.instead);
        for choice in choices() {
            choice.apply(&mut options);
        }
        let other = match Pass::over(open, &options, Detail::Verdict) {
            Ok(other) if 0 < other.observed.answered => other,
            // The error may only mean that the user would also have to explain a word.
            Err(_) if matches!(set, [Guess { is_plausible: true, .. }]) => {
                return Ok(Trial::Other { is_certain: false });
            }
            _ => return Ok(Trial::Wrong),
        };
        let added_key = choices().find_map(|choice| match choice {
            Choice::Column(Role::Key, name) if !self.pass.observed.has_keys => Some(name),
            _ => None,
        });
        // A column with a different value for each operation is more likely its number than its key.
        let is_key_unlikely = added_key.is_some() && !other.survey.repeats_a_key;
        let passes = other.is_linearizable() == Some(true);
        let makes_it_pass = passes && self.pass.is_linearizable() != Some(true);
        if is_key_unlikely && !makes_it_pass {
            return Ok(Trial::Wrong);
        }
        if other.is_linearizable() == self.pass.is_linearizable() {
            let mut remaining = guesses(&other, &options, self.are_times_open);
            // Leave out the guesses that would repeat or undo one that was just changed.
            remaining.retain(|guess| {
                set.iter().all(|taken| guess.instead != taken.instead && guess.instead != taken.confirmation)
            });
            return Ok(Trial::Same(remaining));
        }
        let is_key_unnamed = self.options.reading.columns.iter().all(|(role, _)| *role != Role::Key);
        match added_key {
            Some(name) if passes && !is_key_unlikely && is_key_unnamed && set.len() == 1 => {
                Err(FileError::KeyUnclear(name.clone()))
            }
            _ => Ok(Trial::Other { is_certain: other.is_linearizable().is_some() }),
        }
    }

    /// Whether the verdict stays if the user adds these options.
    fn keeps_verdict(&mut self, choices: &[Choice]) -> bool {
        let Some(open) = &mut self.open else { return true };
        if choices.iter().all(|choice| matches!(choice, Choice::Confirm(_))) {
            return true;
        }
        let mut options = self.given.clone();
        for choice in choices {
            choice.apply(&mut options);
        }
        let can_be_opened_again = true;
        FinalPass::new(open, can_be_opened_again, &options, Detail::Verdict).is_ok_and(
            |FinalPass { pass, .. }| {
                0 < pass.observed.answered && pass.is_linearizable() == self.pass.is_linearizable()
            },
        )
    }

    fn dependences(&mut self) -> Vec<Dependence> {
        let flags = |choices: Vec<&Choice>| Vec::from_iter(choices.iter().map(ToString::to_string)).join(" ");
        let mut dependences = Vec::new();
        let mut confirmed = Vec::new();
        for DecisiveSet { guesses: set, is_certain } in std::mem::take(&mut self.found) {
            // The later guesses may belong to another reading, and matter only together with the first one.
            let own = &set[0].confirmation;
            // A flag applies to the whole file, so it can also change the meaning of another field.
            let all = [&confirmed[..], own].concat();
            let confirms = self.keeps_verdict(own) && (confirmed.is_empty() || self.keeps_verdict(&all));
            if confirms {
                confirmed = all;
            }
            dependences.push(Dependence {
                convention: Vec::from_iter(set.iter().map(|guess| &*guess.convention)).join(", and "),
                flag: flags(set.iter().flat_map(|guess| &guess.instead).collect()),
                confirmation: if confirms { flags(own.iter().collect()) } else { String::new() },
                is_certain,
                would_pass: self.pass.is_linearizable() == Some(false),
            });
        }
        dependences
    }
}

fn is_same_set(one: &[Guess], other: &[Guess]) -> bool {
    one.len() == other.len() && one.iter().all(|guess| other.contains(guess))
}
