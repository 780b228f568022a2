//! One answer to a question that a file leaves open. It can be applied to the options, or shown as a
//! command-line flag.

use super::{Convention, FileOptions};
use crate::formats::{EventKind, Role, Rounding, Unit, ValueMeaning};
use seaworthy_history::Value;
use seaworthy_history::safe_text::{Shell, shell_quoted};
use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Choice {
    Column(Role, String),
    Outcome(EventKind, String),
    Word(ValueMeaning, String),
    Unit(String, Unit),
    Initial(Value),
    UnknownInitial,
    IsNilUnknown(bool),
    IsFailedTimeoutUnknown(bool),
    UsesTimes(bool),
    Rounding(Rounding),
    /// The opposite of a convention.
    Against(Convention),
    Confirm(Convention),
}

impl Choice {
    pub(super) fn apply(&self, options: &mut FileOptions) {
        let reading = &mut options.reading;
        match self.clone() {
            Self::Column(role, name) => {
                if role == Role::Time {
                    reading.uses_times = Some(true);
                }
                reading.columns.push((role, name));
            }
            Self::Outcome(kind, word) => reading.outcomes.push((kind, word)),
            Self::Word(meaning, word) => reading.values.insert(0, (meaning, word)),
            Self::Unit(name, unit) => reading.units.push((name, unit)),
            Self::Initial(value) => options.initial = Some(value),
            Self::UnknownInitial => options.is_initial_unknown = true,
            Self::IsNilUnknown(is_unknown) => reading.is_nil_unknown = Some(is_unknown),
            Self::IsFailedTimeoutUnknown(is_unknown) => reading.is_failed_timeout_unknown = Some(is_unknown),
            Self::UsesTimes(uses) => reading.uses_times = Some(uses),
            Self::Rounding(rounding) => reading.rounding = Some(rounding),
            Self::Against(Convention::DigitsAreNumbers) => reading.are_digits_text = true,
            Self::Against(Convention::SpacesAreTrimmed) => reading.keeps_spaces = true,
            Self::Against(Convention::SameTimeIsConcurrent) => reading.orders_same_time = true,
            Self::Against(Convention::FailedCasComparedNothing) => reading.has_failed_cas_compared = true,
            Self::Confirm(convention) => options.confirmed.push(convention),
        }
    }
}

impl Convention {
    /// The convention's flag, followed by the value that selects it and the value that selects its opposite.
    fn flag(self) -> [&'static str; 3] {
        match self {
            Self::DigitsAreNumbers => ["--digits", "number", "text"],
            Self::SpacesAreTrimmed => ["--spaces", "trim", "keep"],
            Self::SameTimeIsConcurrent => ["--same-time", "concurrent", "lines"],
            Self::FailedCasComparedNothing => ["--failed-cas", "nothing", "compared"],
        }
    }
}

impl fmt::Display for Choice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Column(role, name) => write!(f, "--column {}={}", role.name(), shell_quoted(name)),
            Self::Outcome(kind, word) => write!(f, "--outcome {}={}", kind.name(), shell_quoted(word)),
            Self::Word(meaning, word) => {
                let name =
                    ValueMeaning::named().find(|(named, _)| named == meaning).map_or("", |(_, name)| name);
                write!(f, "--value {name}={}", shell_quoted(word))
            }
            Self::Unit(name, unit) => write!(f, "--unit {}", Shell::NATIVE.pair(name, unit.name())),
            Self::Initial(Value::Text(text)) => write!(f, "--initial {}", shell_quoted(text)),
            Self::Initial(value) => write!(f, "--initial {value}"),
            Self::UnknownInitial => write!(f, "--unknown-initial"),
            Self::IsNilUnknown(true) => f.write_str("--nil-read unknown"),
            Self::IsNilUnknown(false) => f.write_str("--nil-read absent"),
            Self::IsFailedTimeoutUnknown(true) => f.write_str("--failed-timeout info"),
            Self::IsFailedTimeoutUnknown(false) => f.write_str("--failed-timeout fail"),
            Self::UsesTimes(true) => f.write_str("--order time"),
            Self::UsesTimes(false) => f.write_str("--order lines"),
            Self::Rounding(rounding) => write!(f, "--rounding {}", rounding.name()),
            Self::Against(convention) => {
                let [flag, _, opposite] = convention.flag();
                write!(f, "{flag} {opposite}")
            }
            Self::Confirm(convention) => {
                let [flag, value, _] = convention.flag();
                write!(f, "{flag} {value}")
            }
        }
    }
}
