//! Finds the previous value that an update reports, so that the checker can treat it like the answer of a
//! read.

use super::RecordReader;
use super::parts::{Part, Record};
use super::values::is_echo;
use crate::formats::conventions::Doubt;
use crate::formats::event::Function;
use crate::formats::parsed_value::Data;
use crate::formats::role::Role;
use crate::formats::words::Meaning;
use seaworthy_history::internal::integer;

impl RecordReader {
    /// Finds the value that a write or a delete replaced, or that a failed compare-and-set found. An output
    /// counts as such a value only if a client has written it, because it could also be a count, a version or
    /// a message. Any other output is noted as unchecked.
    pub(super) fn previous_value<'a>(
        &mut self,
        record: &Record<'a>,
        function: Function,
        meaning: Meaning,
    ) -> Option<Data<'a>> {
        let part = self.unused_answer(record, function, meaning)?;
        let word = part.data.word();
        let may_be_value = matches!(function, Function::Write | Function::Delete | Function::CompareAndSet)
            && meaning != Meaning::Absent
            && self.written.contains(&word);
        let is_number = integer(&word).is_some();
        if may_be_value && !is_number && Meaning::of(&word).is_none() {
            return Some(part.data.clone());
        }
        // A version can equal a written number, so the user decides.
        if may_be_value && is_number && function == Function::CompareAndSet {
            if self.has_failed_cas_compared {
                return Some(part.data.clone());
            }
            self.doubt(Doubt::FailedCas);
            return None;
        }
        self.doubt(Doubt::Unchecked { field: self.names.name(part.field).to_owned(), function });
        None
    }

    /// Finds a part that says more about an update than whether it succeeded.
    fn unused_answer<'r, 'a>(
        &self,
        record: &'r Record<'a>,
        function: Function,
        meaning: Meaning,
    ) -> Option<&'r Part<'a>> {
        let filled =
            |role| record.part(role).filter(|part| part.data.is_filled() && !part.data.is_placeholder());
        let output = || if is_echo(record) { None } else { filled(Role::Output) };
        let other_than_code = || {
            output().filter(|output| match output.data {
                // Flags and HTTP statuses only say whether the update succeeded.
                Data::Integer(number) => matches!(number, 2..200 | 600..),
                _ => matches!(output.data, Data::Text(_)) && self.written.contains(&output.data.word()),
            })
        };
        let has_succeeded = matches!(meaning, Meaning::Return | Meaning::Ok);
        match function {
            Function::Write if has_succeeded => filled(Role::Expected).or_else(other_than_code),
            Function::Append | Function::Enqueue | Function::HashSet | Function::HashDelete
                if has_succeeded =>
            {
                other_than_code()
            }
            Function::Delete if has_succeeded => output()
                .or(record.part(Role::Found))
                .or(record.part(Role::Output).filter(|output| output.data == Data::Integer(0))),
            Function::Delete if meaning == Meaning::Absent => {
                record.labels.iter().find(|label| Meaning::of_status(&label.data.word()) == Some(meaning))
            }
            Function::CompareAndSet => {
                let is_denied =
                    record.get(Role::Swapped).and_then(|swapped| self.words.flag(swapped)) == Some(false);
                let has_failed =
                    matches!(meaning, Meaning::Refused | Meaning::Fail) || (has_succeeded && is_denied);
                if !has_failed {
                    return None;
                }
                let is_argument = |output: &&Part<'_>| {
                    [Role::Expected, Role::New].iter().any(|role| record.get(*role) == Some(&output.data))
                };
                output().filter(|output| !is_argument(output) && !matches!(output.data, Data::Boolean(_)))
            }
            _ => None,
        }
    }
}
