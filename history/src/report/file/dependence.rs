//! The conventions on which a verdict can depend, and the other way to read a file for each of them.

use super::{FileOptions, Pass};
use crate::formats::{Format, Role};
use crate::report::{StandardModel, Workload};
use crate::{Budget, Value};
use std::fmt;

/// The most columns that are tried as the key, and as the time.
const COLUMNS_MAX: usize = 8;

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
    readings.of_columns(are_times_open);
    readings.of_initial_value(workload);
    readings.of_values(workload);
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
        self.found.push(OtherReading { dependence, options, key: None });
        self.found.last_mut().expect("it was added")
    }

    fn of_columns(&mut self, are_times_open: bool) {
        for (role, name) in [(Role::Key, "key"), (Role::Time, "time")] {
            if !self.pass.lacks(role, self.options) || (role == Role::Time && !are_times_open) {
                continue;
            }
            for column in self.pass.observed.unknown_columns.iter().take(COLUMNS_MAX) {
                let other = self.add(format!("{column:?} is ignored"), format!("--column {name}={column:?}"));
                other.options.reading.columns.push((role, column.clone()));
                match role {
                    Role::Key => other.key = Some(column.clone()),
                    _ => other.options.reading.uses_times = Some(true),
                }
            }
        }
    }

    fn of_initial_value(&mut self, workload: Workload) {
        let Pass { initial, first_read, has_appends, .. } = self.pass;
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
            false => [Some(0.into()), first_read.clone(), has_appends.then(|| "".into())]
                .into_iter()
                .flatten()
                .collect(),
        };
        others.dedup();
        for other in others.into_iter().filter(|other| other != initial && other.text().len() <= INITIAL_MAX)
        {
            let flag = format!("--initial {other}");
            self.add(convention, flag).options.initial = Some(other);
        }
    }

    fn of_values(&mut self, workload: Workload) {
        let (observed, reading) = (&self.pass.observed, &self.options.reading);
        if observed.has_nil_reads && reading.is_nil_unknown.is_none() {
            let has_single_values =
                matches!(workload, Workload::Standard(StandardModel::Register) | Workload::Counter);
            match (self.pass.format == Format::Edn && has_single_values, self.is_linearizable) {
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

    fn of_order(&mut self) {
        let observed = &self.pass.observed;
        let (convention, flag) = match (self.pass.uses_times, observed.has_unsorted_times) {
            (true, true) if self.pass.format == Format::Edn => {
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
