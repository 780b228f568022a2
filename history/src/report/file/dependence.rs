//! The conventions on which a verdict can depend, and the other way to read a file for each of them.

use super::unwritten::SHOWN_MAX;
use super::{FileOptions, Pass};
use crate::formats::{ANY, Doubt, EventKind, Format, Role, ValueMeaning, is_error_text};
use crate::report::{StandardModel, Workload};
use crate::safe_text::shell_quoted;
use crate::{Budget, Value};
use std::fmt;

/// The most columns that are tried in each role.
const COLUMNS_MAX: usize = 8;

/// The most words that are tried in another meaning.
const WORDS_MAX: usize = 3;

/// The most bytes of a value that is tried as the initial one. A longer one comes from a write.
const INITIAL_MAX: usize = 20;

/// A convention by which a file was read, and without which its verdict is another one.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Dependence {
    /// What was assumed, as a clause.
    pub convention: String,
    /// The option of `seaworthy check` that assumes something else.
    pub flag: String,
    /// Whether the file was checked with that option and had the other verdict. Otherwise it may have it.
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

/// Another way to read a file.
pub(super) struct OtherReading {
    pub(super) dependence: Dependence,
    pub(super) options: FileOptions,
    /// The column that it takes as the key.
    pub(super) key: Option<String>,
    /// Whether the file may be meant so even if it has a mistake then.
    pub(super) is_plausible: bool,
}

/// Collects other readings of one file.
struct Readings<'a> {
    pass: &'a Pass,
    options: &'a FileOptions,
    is_linearizable: bool,
    found: Vec<OtherReading>,
}

/// The other readings that could change a verdict. `are_times_open` if the user has not said what orders the events.
pub(super) fn other_readings(pass: &Pass, options: &FileOptions, are_times_open: bool) -> Vec<OtherReading> {
    let (Some(workload), Some(is_linearizable), 1..) =
        (pass.workload, pass.is_linearizable(), pass.observed.answered)
    else {
        return Vec::new();
    };
    let mut readings = Readings { pass, options, is_linearizable, found: Vec::new() };
    pass.observed.doubts.iter().for_each(|doubt| readings.of_doubt(doubt));
    readings.of_ignored_outcomes();
    readings.of_columns(are_times_open);
    readings.of_key_parts();
    readings.of_initial_value(workload);
    readings.of_values(workload);
    readings.of_words();
    if are_times_open {
        readings.of_order();
    }
    readings.found
}

impl Readings<'_> {
    /// Adds a reading, and returns it so that its options can be changed.
    fn add(&mut self, convention: impl Into<String>, flag: impl Into<String>) -> &mut OtherReading {
        let (convention, flag) = (convention.into(), flag.into());
        let dependence =
            Dependence { convention, flag, is_certain: false, would_pass: !self.is_linearizable };
        let budget = Budget { steps: self.options.budget.steps.min(Budget::default().steps / 10) };
        let options = FileOptions { budget, workload: self.pass.workload, ..self.options.clone() };
        self.found.push(OtherReading { dependence, options, key: None, is_plausible: false });
        self.found.last_mut().expect("it was added")
    }

    /// Adds the reading in which a field has this role.
    fn add_column(&mut self, convention: String, role: Role, field: &str) -> &mut OtherReading {
        let name = Role::named().find(|(named, _)| *named == role).map_or("", |(_, name)| name);
        let other = self.add(convention, format!("--column {name}={}", shell_quoted(field)));
        other.options.reading.columns.push((role, field.to_owned()));
        other
    }

    fn is_open(&self, role: Role) -> bool {
        self.options.reading.columns.iter().all(|(chosen, _)| *chosen != role)
    }

    fn of_doubt(&mut self, doubt: &Doubt) {
        match doubt {
            Doubt::Word { field, word, taken } => {
                // An unknown outcome allows all that the other two allow.
                let other = if self.is_linearizable { EventKind::Fail } else { EventKind::Info };
                let others =
                    [Some(other), (self.is_linearizable && word.is_empty()).then_some(EventKind::Ok)];
                for other in others.into_iter().flatten().filter(|other| other != taken) {
                    let subject =
                        if word == ANY { "an unknown word".to_owned() } else { format!("{word:?}") };
                    let convention = format!("{subject} in the field {field:?} counts as `{}`", taken.name());
                    let flag = format!("--outcome {}={}", other.name(), shell_quoted(word));
                    self.add(convention, flag).options.reading.outcomes.push((other, word.clone()));
                }
            }
            Doubt::Found(field) => {
                let denies_writes =
                    |other: &Doubt| matches!(other, Doubt::Word { field: same, .. } if same == field);
                if self.is_linearizable && !self.pass.observed.doubts.iter().any(denies_writes) {
                    self.add_column(
                        format!("a read whose {field:?} is false has failed"),
                        Role::Found,
                        field,
                    );
                }
            }
            Doubt::Answer { field, role } => {
                let output = if *role == Role::Output { field } else { "" };
                self.add_column(format!("{field:?} is not the answer of a read"), Role::Output, output);
            }
            Doubt::FailedCas if self.is_linearizable => {
                let other = self.add("a cas without success has compared nothing", "--failed-cas compared");
                other.options.reading.has_failed_cas_compared = true;
            }
            Doubt::Units(units @ [(start, _), (end, _)]) if self.is_linearizable && start != end => {
                let flags = units
                    .each_ref()
                    .map(|(name, unit)| format!("--unit {}={}", shell_quoted(name), unit.name()));
                let other = self.add(format!("{start:?} and {end:?} have the same unit"), flags.join(" "));
                other.options.reading.units = units.to_vec();
            }
            Doubt::FailedCas | Doubt::Units(_) | Doubt::Unchecked { .. } => {}
        }
    }

    fn of_ignored_outcomes(&mut self) {
        let observed = &self.pass.observed;
        // The types of Jepsen say it all.
        if !self.is_open(Role::Outcome) || (self.pass.format == Format::Edn && observed.has_failures) {
            return;
        }
        let fields = observed.ignored_fields.iter().filter(|field| !field.outcome_roles().is_empty());
        for field in fields.take(COLUMNS_MAX) {
            let name = field.name.trim();
            for role in field.outcome_roles() {
                let other = self.add_column(format!("{name:?} is ignored"), *role, name);
                other.is_plausible = true;
                // An error alone makes the outcome unknown, which no history fails by.
                if *role == Role::Error && !other.dependence.would_pass {
                    other.dependence.flag += " --outcome 'fail=*'";
                    other.options.reading.outcomes.push((EventKind::Fail, ANY.to_owned()));
                }
            }
        }
    }

    fn of_columns(&mut self, are_times_open: bool) {
        let Pass { observed, first_read, workload, .. } = self.pass;
        let is_register = *workload == Some(Workload::Standard(StandardModel::Register));
        let reads_nothing = first_read.as_ref().is_none_or(|value| matches!(&*value.text(), "" | "0"));
        for role in [Role::Key, Role::Time, Role::Output, Role::Value, Role::Input] {
            let is_wanted = match role {
                _ if !self.is_open(role) => continue,
                Role::Key => self.pass.lacks(role, self.options),
                Role::Time => self.pass.lacks(role, self.options) && are_times_open,
                Role::Output => is_register && reads_nothing,
                _ => false,
            };
            let fields = observed.ignored_fields.iter().filter(|field| match field.role {
                Some(lost) if lost == role => role != Role::Time && !self.is_linearizable,
                Some(_) => is_wanted && role == Role::Output,
                None => is_wanted && !field.is_remark,
            });
            for field in fields.take(COLUMNS_MAX).collect::<Vec<_>>() {
                let name = field.name.trim();
                let other = self.add_column(format!("{name:?} is ignored"), role, name);
                match role {
                    Role::Key if is_wanted => other.key = Some(name.to_owned()),
                    Role::Time => other.options.reading.uses_times = Some(true),
                    _ => {}
                }
            }
        }
    }

    fn of_key_parts(&mut self) {
        let observed = &self.pass.observed;
        let Some(key) = observed.key_field.as_ref().filter(|_| self.is_open(Role::Key)) else { return };
        for field in
            observed.ignored_fields.iter().filter(|field| field.may_be_part_of_key()).take(COLUMNS_MAX)
        {
            let name = field.name.trim();
            let other = self.add_column(format!("{name:?} is ignored"), Role::Key, name);
            other.dependence.flag += &format!(" --column key={}", shell_quoted(key));
            other.options.reading.columns.push((Role::Key, key.clone()));
        }
    }

    fn of_initial_value(&mut self, workload: Workload) {
        let Pass { initial, first_read, has_appends, reads_empty_text, .. } = self.pass;
        let convention = match workload {
            _ if self.options.initial.is_some() => return,
            Workload::Counter => "counters start at 0",
            Workload::Standard(StandardModel::Register | StandardModel::Transactions) => match initial {
                Value::Nil => "registers start without a value",
                _ => "registers start with the empty text",
            },
            _ => return,
        };
        let mut others = match self.is_linearizable {
            true => vec![Value::Nil],
            false if workload == Workload::Counter => first_read.iter().cloned().collect(),
            false => {
                [Some(0.into()), first_read.clone(), (*has_appends || *reads_empty_text).then(|| "".into())]
                    .into_iter()
                    .flatten()
                    .collect()
            }
        };
        others.dedup();
        for other in others.into_iter().filter(|other| other != initial && other.text().len() <= INITIAL_MAX)
        {
            let flag = match &other {
                Value::Text(text) => format!("--initial {}", shell_quoted(text)),
                _ => format!("--initial {other}"),
            };
            self.add(convention, flag).options.initial = Some(other);
        }
    }

    fn of_values(&mut self, workload: Workload) {
        let (observed, reading) = (&self.pass.observed, &self.options.reading);
        // For Elle, nil is the empty list.
        if observed.has_nil_reads && reading.is_nil_unknown.is_none() && workload != Workload::ListAppend {
            match (self.pass.is_nil_unknown(self.options), self.is_linearizable) {
                (true, true) => {
                    let other = self
                        .add("a read of nil counts as one whose answer is not known", "--nil-read absent");
                    other.options.reading.is_nil_unknown = Some(false);
                }
                (false, false) => {
                    let other = self.add("a read of nil has found no value", "--nil-read unknown");
                    other.options.reading.is_nil_unknown = Some(true);
                }
                _ => {}
            }
        }
        if observed.has_digit_texts && !reading.are_digits_text && !self.pass.has_appends {
            self.add("a text of digits counts as that number", "--digits text")
                .options
                .reading
                .are_digits_text = true;
        }
        if observed.has_spaces && !reading.keeps_spaces {
            self.add("spaces around a cell are left out", "--spaces keep").options.reading.keeps_spaces =
                true;
        }
    }

    /// Adds the reading in which these words in the place of a value have this meaning.
    fn add_words(&mut self, meaning: ValueMeaning, words: &[String]) {
        let Some(first) = words.first() else { return };
        let name = ValueMeaning::named().find(|(named, _)| *named == meaning).map_or("", |(_, name)| name);
        let flags: Vec<_> =
            words.iter().map(|word| format!("--value {name}={}", shell_quoted(word))).collect();
        let taken = if meaning == ValueMeaning::Text { "nil" } else { "a value" };
        let other = self.add(format!("the answer {first:?} counts as {taken}"), flags.join(" "));
        other.options.reading.values.splice(..0, words.iter().map(|word| (meaning, word.clone())));
    }

    fn of_words(&mut self) {
        let Pass { observed, unwritten, .. } = self.pass;
        self.add_words(ValueMeaning::Text, &Vec::from_iter(observed.words.wrong_guesses().cloned()));
        let chosen = &self.options.reading.values;
        let is_open = |word: &String| chosen.iter().all(|(_, chosen)| chosen != word);
        self.add_words(ValueMeaning::Text, observed.written_nil_cell.clone().filter(is_open).as_slice());
        if self.is_linearizable {
            return;
        }
        let word = |value: &Value| {
            Some(value.text().into_owned())
                .filter(|word| word.len() <= SHOWN_MAX && !value.is_list() && is_open(word))
        };
        let answers = unwritten.read.iter().chain(&unwritten.repeated).filter_map(word);
        self.add_words(
            ValueMeaning::Unknown,
            &Vec::from_iter(answers.filter(|word| is_error_text(word)).take(WORDS_MAX)),
        );
        for word in observed
            .words
            .written
            .iter()
            .cloned()
            .chain(unwritten.read.iter().filter_map(word).take(1))
            .take(WORDS_MAX)
        {
            self.add_words(ValueMeaning::Nil, &[word]);
        }
    }

    fn of_order(&mut self) {
        let observed = &self.pass.observed;
        let is_open = self.pass.has_same_time && !self.options.reading.orders_same_time;
        if is_open && self.is_linearizable && observed.has_unsorted_times {
            let convention =
                "operations of one client that end and start at the same time count as concurrent";
            self.add(convention, "--same-time lines").options.reading.orders_same_time = true;
        }
        let (convention, flag) = match (self.pass.uses_times, observed.has_unsorted_times) {
            (true, true) if self.pass.format == Format::Edn || observed.may_be_of_jepsen => {
                ("the times order the events", "--order lines")
            }
            (true, false) if observed.has_equal_times && self.is_linearizable => {
                ("events with the same time count as concurrent", "--order lines")
            }
            (false, true) => ("the lines order the events", "--order time"),
            _ => return,
        };
        self.add(convention, flag).options.reading.uses_times = Some(!self.pass.uses_times);
    }
}
