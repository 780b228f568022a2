//! The answers that no operation of a file wrote. They often come from the recorder, and not from the system.

use super::{FileOptions, Open, Pass};
use crate::Value;
use crate::formats::{Events, ValueUse};
use crate::report::{StandardModel, Workload, shortened};
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;

/// The most characters of a value in a warning.
pub(super) const SHOWN_MAX: usize = 60;

#[derive(Default)]
pub(super) struct Unwritten {
    /// Those of reads, in the order of the file.
    pub(super) read: Vec<Value>,
    /// Those at the end of writes.
    pub(super) repeated: Vec<Value>,
    /// The warning that reads and writes seem to spell their values differently, as `b'a'` and `a`.
    pub(super) warning: Option<String>,
}

impl Unwritten {
    /// Reads the file again. `None` if its reads do not return single values.
    pub(super) fn of(open: &mut Open<'_>, pass: &Pass, options: &FileOptions) -> Option<Self> {
        use StandardModel::{Hash, Queue, Register, Transactions};
        let Workload::Standard(Register | Hash | Queue | Transactions) = pass.workload? else { return None };
        let [mut written, mut read, mut repeated] = <[IndexSet<Value, FxBuildHasher>; 3]>::default();
        let mut events = Events::with_options(open().ok()?, &options.reading).ok()?;
        let result = events.read(&mut |event| {
            event.visit_values(pass.observed.words.has_pairs, &mut |data, usage| {
                let values = match usage {
                    ValueUse::Written => &mut written,
                    ValueUse::Read => &mut read,
                    ValueUse::Repeated => &mut repeated,
                    ValueUse::Expected => return,
                };
                let is_composed = |value: &Value| pass.has_appends && SHOWN_MAX < value.text().len();
                values.extend(
                    Some(data.to_any_value()).filter(|value| *value != Value::Nil && !is_composed(value)),
                );
            });
            Ok(())
        });
        result.ok()?;
        let is_alike = |read: &Value, written: &Value| {
            matches!((read, written), (Value::Integer(_), Value::Integer(_)))
                || read.text().len() == written.text().len()
        };
        let examples = read.iter().rfind(|value| **value != pass.initial).zip(written.last());
        let warning = examples
            .filter(|(one, other)| !pass.has_appends && read.is_disjoint(&written) && !is_alike(one, other))
            .map(|(read, written)| {
                let [read, written] = [read, written].map(|value| shortened(&value.to_string(), SHOWN_MAX));
                format!(
                    "no read returned a written value: reads have values such as {read}, and writes such as {written}; \
                     record both in one form, or name their fields with --column"
                )
            });
        let [read, repeated] = [read, repeated].map(|values| values.difference(&written).cloned().collect());
        Some(Self { read, repeated, warning })
    }
}
