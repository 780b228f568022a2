//! Reads the flags that a report suggests, as `seaworthy check` does.

use seaworthy_history_files::formats::{Data, EventKind, Role, Unit, ValueMeaning};
use seaworthy_history_files::report::{Convention, FileOptions};

/// The options with these flags. Their words may be in single quotes.
pub(crate) fn with_flags(mut options: FileOptions, flags: &str) -> FileOptions {
    for flag in format!(" {flags}").split(" --").skip(1) {
        let flag = flag.replace('\'', "");
        let (name, value) = flag.split_once(' ').unwrap_or((&flag, ""));
        let (left, right) = value.split_once('=').unwrap_or_default();
        let reading = &mut options.reading;
        match (name, value) {
            ("column", _) => {
                let (role, _) = Role::named().find(|(_, name)| *name == left).unwrap();
                reading.uses_times = reading.uses_times.or((role == Role::Time).then_some(true));
                reading.columns.push((role, right.to_owned()));
            }
            ("outcome", _) => {
                let kinds = [EventKind::Ok, EventKind::Fail, EventKind::Info];
                reading
                    .outcomes
                    .push((kinds.into_iter().find(|kind| kind.name() == left).unwrap(), right.to_owned()));
            }
            ("value", _) => {
                let (meaning, _) = ValueMeaning::named().find(|(_, name)| *name == left).unwrap();
                reading.values.push((meaning, right.to_owned()));
            }
            ("unit", _) => reading.units.push((left.to_owned(), Unit::of_name(right).unwrap())),
            ("initial", _) => options.initial = Data::of_word(value).to_value(),
            ("nil-read", _) => reading.is_nil_unknown = Some(value == "unknown"),
            ("failed-timeout", _) => reading.is_failed_timeout_unknown = Some(value == "info"),
            ("order", _) => reading.uses_times = Some(value == "time"),
            ("digits", "number") => options.confirmed.push(Convention::DigitsAreNumbers),
            ("spaces", "trim") => options.confirmed.push(Convention::SpacesAreTrimmed),
            ("same-time", "concurrent") => options.confirmed.push(Convention::SameTimeIsConcurrent),
            ("failed-cas", "nothing") => options.confirmed.push(Convention::FailedCasComparedNothing),
            _ => panic!("--{flag} confirms nothing"),
        }
    }
    options
}
