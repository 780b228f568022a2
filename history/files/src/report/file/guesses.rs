//! Lists the guesses that one reading of a file made, as far as they could have caused its verdict.

use super::choice::Choice;
use super::evidence::SHOWN_MAX;
use super::pass::Pass;
use super::survey::is_blank;
use super::{Convention, FileOptions};
use crate::formats::{
    ANY, Doubt, EventKind, Format, KnownField, Role, Rounding, ValueMeaning, ValueUse, is_error_text,
};
use crate::report::{StandardModel, Workload};
use seaworthy_history::Value;

/// The maximum number of columns to try in each role.
const COLUMNS_MAX: usize = 8;

/// The maximum number of words to try with a different meaning.
const WORDS_MAX: usize = 3;

/// The maximum length of a value to try as the initial one, in bytes. A longer value must come from a write.
const INITIAL_MAX: usize = 20;

/// An assumption that a reading made, with one alternative.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Guess {
    /// What was assumed, as a clause.
    pub(super) convention: String,
    /// The options that select the alternative.
    pub(super) instead: Vec<Choice>,
    /// The options that confirm the assumption.
    pub(super) confirmation: Vec<Choice>,
    /// Whether the alternative can only push towards the other verdict. All such alternatives can be tried in
    /// a single reading.
    pub(super) is_one_way: bool,
    /// Whether the alternative stays plausible even if reading the file that way gives an error.
    pub(super) is_plausible: bool,
}

/// Collects the guesses of one reading.
struct Guesses<'a> {
    pass: &'a Pass,
    options: &'a FileOptions,
    is_linearizable: bool,
    found: Vec<Guess>,
}

/// Lists the guesses that could have caused a verdict. `are_times_open` means that the user has not said what
/// orders the events.
pub(super) fn guesses(pass: &Pass, options: &FileOptions, are_times_open: bool) -> Vec<Guess> {
    let Some(is_linearizable) = pass.is_linearizable() else { return Vec::new() };
    if pass.observed.answered == 0 {
        return Vec::new();
    }
    let mut guesses = Guesses { pass, options, is_linearizable, found: Vec::new() };
    guesses.guess_rounding();
    let Some(workload) = pass.workload else { return guesses.found };
    // Jepsen's format fixes the role of each field, the outcomes and the order of the events.
    let is_layout_open = !pass.observed.is_from_jepsen;
    let are_times_open = are_times_open && is_layout_open;
    for doubt in &pass.observed.doubts {
        if is_layout_open || *doubt == Doubt::FailedCas {
            guesses.guess_from_doubt(doubt);
        }
    }
    if is_layout_open {
        guesses.guess_ignored_outcomes();
        guesses.guess_columns(are_times_open);
        guesses.guess_key_parts();
    }
    guesses.guess_initial_value(workload);
    guesses.guess_values();
    guesses.guess_nil_words();
    if !is_linearizable {
        guesses.guess_value_words();
    }
    if (are_times_open && pass.observed.has_unsorted_times) || pass.is_joined() {
        guesses.guess_same_time();
    }
    if are_times_open {
        guesses.guess_order();
    }
    let is_confirmed = |guess: &Guess| match guess.confirmation[..] {
        [Choice::Confirm(convention)] => options.confirmed.contains(&convention),
        _ => false,
    };
    guesses.found.retain(|guess| !is_confirmed(guess));
    guesses.found
}

impl<'a> Guesses<'a> {
    fn add(&mut self, convention: impl Into<String>, instead: Choice, confirmation: Choice) -> &mut Guess {
        self.found.push(Guess {
            convention: convention.into(),
            instead: vec![instead],
            confirmation: vec![confirmation],
            is_one_way: false,
            is_plausible: false,
        });
        self.found.last_mut().expect("it was added")
    }

    fn add_convention(&mut self, text: &str, convention: Convention) -> &mut Guess {
        self.add(text, Choice::Against(convention), Choice::Confirm(convention))
    }

    /// Adds the guess that a field does not have this role.
    fn add_ignored(&mut self, field: &KnownField, role: Role) -> &mut Guess {
        let name = field.name.trim();
        let [instead, confirmation] = [role, Role::Ignored].map(|role| Choice::Column(role, name.to_owned()));
        self.add(format!("{name:?} is ignored"), instead, confirmation)
    }

    /// Adds the guess that a word in place of a value has the meaning `taken` rather than `other`.
    fn add_word(&mut self, word: &str, taken: ValueMeaning, other: ValueMeaning) {
        let convention = format!(
            "the answer {word:?} counts as {}",
            if taken == ValueMeaning::Nil { "nil" } else { "a value" }
        );
        let [instead, confirmation] = [other, taken].map(|meaning| Choice::Word(meaning, word.to_owned()));
        self.add(convention, instead, confirmation).is_one_way = other == ValueMeaning::Unknown;
    }

    /// The names that the user has given for a role, without those that match no field.
    fn chosen(&self, role: Role) -> impl Iterator<Item = &'a String> {
        let names = &self.pass.observed.names;
        let columns = self.options.reading.columns.iter().filter(move |(chosen, _)| *chosen == role);
        columns.filter(|column| names.unmatched().all(|unmatched| unmatched != *column)).map(|(_, name)| name)
    }

    /// Whether the user has left it to us to find the field for this role.
    fn is_open(&self, role: Role) -> bool {
        self.chosen(role).next().is_none()
    }

    /// Whether the user has left it to us to decide what this word means as a value.
    fn is_open_word(&self, word: &str) -> bool {
        self.options
            .reading
            .values
            .iter()
            .all(|(meaning, chosen)| chosen != word || meaning.to_flag().is_some())
    }

    fn guess_from_doubt(&mut self, doubt: &Doubt) {
        let column = |role, name: &str| Choice::Column(role, name.to_owned());
        match doubt {
            Doubt::Word { field, word, taken } => self.guess_outcome_of_word(field, word, *taken),
            Doubt::FailedTimeout(taken) if (*taken == EventKind::Info) == self.is_linearizable => {
                let convention =
                    format!("a failure with a timeout or a lost connection counts as `{}`", taken.name());
                let [instead, confirmation] =
                    [!self.is_linearizable, self.is_linearizable].map(Choice::IsFailedTimeoutUnknown);
                self.add(convention, instead, confirmation).is_one_way = true;
            }
            Doubt::Found(field) => {
                let denies_writes =
                    |other: &Doubt| matches!(other, Doubt::Word { field: same, .. } if same == field);
                if self.is_linearizable && !self.pass.observed.doubts.iter().any(denies_writes) {
                    let convention = format!("a read whose {field:?} is false counts as failed");
                    self.add(convention, column(Role::Found, field), column(Role::Outcome, field));
                }
            }
            Doubt::Answer { field, role } => {
                let output =
                    column(Role::Output, self.pass.observed.names.name_of(Role::Output).unwrap_or(""));
                let none = column(Role::Output, "");
                let (instead, confirmation) =
                    if *role == Role::Output { (column(*role, field), none) } else { (none, output) };
                self.add(format!("{field:?} is not the answer of a read"), instead, confirmation);
            }
            Doubt::NilWord(word) if self.is_linearizable && self.is_open_word(word) => {
                self.add_word(word, ValueMeaning::Nil, ValueMeaning::Text);
            }
            Doubt::FailedCas if self.is_linearizable => {
                let convention = Convention::FailedCasComparedNothing;
                self.add_convention("a failed cas did not compare anything", convention).is_one_way = true;
            }
            Doubt::Units([(start, coarse), (end, fine)]) if self.is_linearizable && start != end => {
                let convention = format!("{start:?} and {end:?} have the same unit");
                let [instead, confirmation] = [coarse, fine].map(|unit| Choice::Unit(start.clone(), *unit));
                let guess = self.add(convention, instead, confirmation);
                guess.instead.push(Choice::Unit(end.clone(), *fine));
                guess.confirmation.push(Choice::Unit(end.clone(), *fine));
            }
            _ => {}
        }
    }

    fn guess_outcome_of_word(&mut self, field: &str, word: &str, taken: EventKind) {
        // An unknown outcome allows all that the other two allow, so it is the only one to try against a violation.
        let alternatives: &[EventKind] = if !self.is_linearizable {
            &[EventKind::Info]
        } else if word.is_empty() {
            &[EventKind::Fail, EventKind::Ok]
        } else {
            &[EventKind::Fail]
        };
        let subject = if word == ANY { "an unknown word".to_owned() } else { format!("{word:?}") };
        for &other in alternatives.iter().filter(|other| **other != taken) {
            let convention = format!("{subject} in the field {field:?} counts as `{}`", taken.name());
            let instead = Choice::Outcome(other, word.to_owned());
            let confirmation = Choice::Outcome(taken, word.to_owned());
            let is_one_way = other == EventKind::Info || (taken == EventKind::Info && !word.is_empty());
            self.add(convention, instead, confirmation).is_one_way = is_one_way;
        }
    }

    /// Tries the ignored fields that may say how operations ended.
    fn guess_ignored_outcomes(&mut self) {
        let observed = &self.pass.observed;
        // Jepsen's event types already state every outcome.
        let has_jepsen_outcomes =
            self.pass.format == Format::Edn && observed.may_be_from_jepsen && observed.has_failures;
        let user_denies_outcomes = self.chosen(Role::Outcome).any(String::is_empty);
        if has_jepsen_outcomes || user_denies_outcomes {
            return;
        }
        let may_be_swapped = self.pass.survey.has_cas && observed.names.name_of(Role::Swapped).is_none();
        // An answer such as "missing" also counts as an outcome, but its field says nothing about failures.
        let is_answer = |name| observed.names.roles().any(|used| used == (Role::Output, name));
        let has_outcomes =
            observed.names.roles().any(|(role, name)| role == Role::Outcome && !is_answer(name));
        for field in
            observed.names.ignored().filter(|field| !field.outcome_roles().is_empty()).take(COLUMNS_MAX)
        {
            let is_flag = field.outcome_roles().contains(&Role::Failed);
            if is_flag && may_be_swapped && self.is_open(Role::Swapped) {
                self.add_ignored(field, Role::Swapped);
            }
            // If another field holds the outcome, a flag such as `cached` is only a remark.
            if is_flag && has_outcomes && !field.is_named_like_outcome() {
                continue;
            }
            for role in field.outcome_roles() {
                // An error alone only makes the outcome unknown, which can never cause a violation. So we
                // also try it as a failure.
                let tries_failure = *role == Role::Error && self.is_linearizable;
                let guess = self.add_ignored(field, *role);
                guess.is_plausible = true;
                if tries_failure {
                    guess.instead.push(Choice::Outcome(EventKind::Fail, ANY.to_owned()));
                }
            }
        }
    }

    /// Tries ignored fields in the roles that the file seems to lack, or that they lost to another field.
    fn guess_columns(&mut self, are_times_open: bool) {
        let Pass { observed, survey, workload, .. } = self.pass;
        let is_register = *workload == Some(Workload::Standard(StandardModel::Register));
        for role in [Role::Key, Role::Time, Role::Output, Role::Value, Role::Input] {
            if !self.is_open(role) {
                continue;
            }
            let is_lacking = match role {
                Role::Key => !observed.has_keys,
                Role::Time => observed.last_time.is_none() && are_times_open,
                // A recorder may leave 0 in the field of the argument, but not if it has Jepsen's fields.
                Role::Output => {
                    is_register
                        && !survey.has_filled_read
                        && !(observed.may_be_from_jepsen && survey.first_read.is_some())
                }
                _ => false,
            };
            let is_linearizable = self.is_linearizable;
            let fields = observed.names.ignored().filter(|field| match field.role {
                Some(lost) if lost == role => role != Role::Time && !is_linearizable,
                Some(_) => is_lacking && role == Role::Output,
                None => is_lacking && !field.is_remark,
            });
            for field in fields.take(COLUMNS_MAX) {
                self.add_ignored(field, role);
            }
        }
    }

    fn guess_key_parts(&mut self) {
        let names = &self.pass.observed.names;
        if !self.is_open(Role::Key) {
            return;
        }
        let Some(key) = names.name_of(Role::Key) else { return };
        for field in names.ignored().filter(|field| field.may_be_part_of_key()).take(COLUMNS_MAX) {
            self.add_ignored(field, Role::Key).instead.push(Choice::Column(Role::Key, key.to_owned()));
        }
    }

    fn guess_initial_value(&mut self, workload: Workload) {
        let Pass { initial, survey, .. } = self.pass;
        // The rules of workloads don't support other initial values.
        let is_fixed =
            self.options.initial.is_some() || self.options.is_initial_unknown || self.options.rules.is_some();
        if self.is_linearizable || is_fixed {
            return;
        }
        let convention = match workload {
            Workload::Counter => "counters start at 0",
            Workload::Standard(StandardModel::Register | StandardModel::Transactions) => match initial {
                Value::Nil => "registers start without a value",
                _ => "registers start as the empty string",
            },
            _ => return,
        };
        let first = survey.early_values().next().filter(|first| !survey.is_composed(first));
        let mut others: Vec<Value> = if workload == Workload::Counter {
            survey.first_read.iter().cloned().collect()
        } else {
            let blank = survey.early_values().find(|value| is_blank(value));
            let mut values: Vec<Value> = blank.into_iter().chain(first).cloned().collect();
            if survey.has_appends {
                values.push("".into());
            }
            values
        };
        others.dedup();
        others.retain(|other| other != initial && !other.is_list() && other.text().len() <= INITIAL_MAX);
        let confirmation = Choice::Initial(initial.clone());
        for other in others {
            self.add(convention, Choice::Initial(other), confirmation.clone());
        }
        let is_register = workload == Workload::Standard(StandardModel::Register);
        if is_register && (first.is_some() || survey.has_appends || survey.is_partial()) {
            self.add(convention, Choice::UnknownInitial, confirmation).is_one_way = true;
        }
    }

    fn guess_values(&mut self) {
        let observed = &self.pass.observed;
        let reading = &self.options.reading;
        let is_unknown = self.pass.is_nil_unknown(self.options);
        if is_unknown && self.is_linearizable && observed.has_nil_reads && reading.is_nil_unknown.is_none() {
            let convention = "a read of nil counts as one whose answer is not known";
            self.add(convention, Choice::IsNilUnknown(false), Choice::IsNilUnknown(true)).is_one_way = true;
        }
        if observed.has_digit_texts && !reading.are_digits_text && !self.pass.survey.has_appends {
            self.add_convention("a string of digits counts as that number", Convention::DigitsAreNumbers);
        }
        if observed.has_spaces && !reading.keeps_spaces {
            self.add_convention("spaces around a cell are left out", Convention::SpacesAreTrimmed);
        }
    }

    /// Tries the words that were read as nil as ordinary values.
    fn guess_nil_words(&mut self) {
        let observed = &self.pass.observed;
        let guessed = observed
            .words
            .guessed
            .iter()
            .filter(|word| self.is_linearizable || observed.words.written.contains(*word));
        let nil_words = guessed.chain(&observed.written_nil_cell).filter(|word| self.is_open_word(word));
        for word in Vec::from_iter(nil_words.take(WORDS_MAX)) {
            self.add_word(word, ValueMeaning::Nil, ValueMeaning::Text);
        }
    }

    /// Tries the words that were read as ordinary values as errors, or as nil.
    fn guess_value_words(&mut self) {
        let Pass { observed, survey, .. } = self.pass;
        let unwritten = |usage| {
            let values = survey.unwritten(usage).filter(|value| !value.is_list());
            values
                .map(|value| value.text().into_owned())
                .filter(|word| word.len() <= SHOWN_MAX && self.is_open_word(word))
        };
        let answers = unwritten(ValueUse::Read).chain(unwritten(ValueUse::Repeated));
        let mut errors: Vec<String> = Vec::new();
        for word in answers.filter(|word| is_error_text(word)) {
            if errors.len() < WORDS_MAX && !errors.contains(&word) {
                errors.push(word);
            }
        }
        // A recorder uses only one word for nil, so we try an unwritten value only if the user hasn't named
        // that word.
        let lacks_nil = self.options.reading.values.iter().all(|(meaning, _)| *meaning != ValueMeaning::Nil);
        let unwritten_nil = if lacks_nil { unwritten(ValueUse::Read).next() } else { None };
        let nils = observed.words.written.iter().cloned().chain(unwritten_nil);
        let nils = Vec::from_iter(nils.filter(|word| !errors.contains(word)).take(WORDS_MAX));
        for word in &errors {
            self.add_word(word, ValueMeaning::Text, ValueMeaning::Unknown);
        }
        for word in &nils {
            self.add_word(word, ValueMeaning::Text, ValueMeaning::Nil);
        }
    }

    fn guess_rounding(&mut self) {
        let Pass { observed, uses_times, intervals, .. } = self.pass;
        if !uses_times || !observed.precisions.differ() || self.options.reading.rounding.is_some() {
            return;
        }
        let is_evident = observed.has_several_units || observed.precisions.is_rounding_evident();
        if self.is_linearizable && (is_evident || intervals.is_none()) {
            return;
        }
        let other = if self.is_linearizable { Rounding::None } else { Rounding::Nearest };
        let convention = "the times differ in precision, and count as rounded down";
        self.add(convention, Choice::Rounding(other), Choice::Rounding(Rounding::Down));
    }

    fn guess_same_time(&mut self) {
        let is_same_time_open = !self.options.reading.orders_same_time
            && !self.options.confirmed.contains(&Convention::SameTimeIsConcurrent);
        if is_same_time_open && self.pass.survey.has_same_time && self.is_linearizable {
            let convention =
                "operations of one client that end and start at the same time count as concurrent";
            self.add_convention(convention, Convention::SameTimeIsConcurrent).is_one_way = true;
        }
    }

    fn guess_order(&mut self) {
        let Pass { observed, uses_times, format, .. } = self.pass;
        let convention = match (uses_times, observed.has_unsorted_times) {
            (true, true)
                if !self.is_linearizable && (*format == Format::Edn || observed.may_be_from_jepsen) =>
            {
                "the times order the events"
            }
            (true, false) if observed.has_equal_times && self.is_linearizable => {
                "events with the same time count as concurrent"
            }
            (false, true) => "the lines order the events",
            _ => return,
        };
        let guess = self.add(convention, Choice::UsesTimes(!uses_times), Choice::UsesTimes(*uses_times));
        guess.is_one_way = !observed.has_unsorted_times;
    }
}
