//! Works out whether a record starts an operation, or how it ends one. Every field that has a say in this is
//! called a *label*.

use super::RecordReader;
use super::parts::{Part, Record};
use super::values::is_echo;
use crate::formats::Format;
use crate::formats::conventions::Doubt;
use crate::formats::event::{EventKind, Function, unknown_kind};
use crate::formats::mistake::Mistake;
use crate::formats::names::Field;
use crate::formats::parsed_value::Data;
use crate::formats::role::Role;
use crate::formats::words::{ANY, Meaning, is_vague, normalized};
use seaworthy_history::safe_text::shell_quoted;

/// The maximum number of doubtful words to remember individually.
const DOUBTS_MAX: usize = 4;

/// The values seen so far in the field `timeout`, which may be either a flag or a setting.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::formats) struct Timeouts {
    /// The field that had the number 1.
    field: Option<Field>,
    is_ever_unset: bool,
    has_greater_numbers: bool,
}

impl Timeouts {
    /// Returns the field if it is a setting, meaning that it is 1 in every record or also holds larger
    /// numbers.
    pub(in crate::formats) fn setting(self) -> Option<Field> {
        let is_setting = self.has_greater_numbers || !self.is_ever_unset;
        if is_setting { self.field } else { None }
    }

    fn add(&mut self, flag: Option<&Part<'_>>) {
        match flag.map(|flag| (flag.field, &flag.data)) {
            Some((field, Data::Integer(1))) => self.field = Some(field),
            Some((_, Data::Integer(2..))) => self.has_greater_numbers = true,
            _ => self.is_ever_unset = true,
        }
    }
}

impl RecordReader {
    /// Returns the record's type if it is one of Jepsen's four. Other fields are then only remarks, unless
    /// they contradict an `ok`.
    fn stated_type(&self, record: &Record<'_>) -> Option<Meaning> {
        let types = record.labels.iter().filter(|label| label.field.role == Some(Role::Kind));
        let word = types.min_by_key(|label| label.field.rank)?.data.word();
        if EventKind::of_name(&word).is_none() || self.words.chosen(&word).is_some() {
            return None;
        }
        Meaning::of(&word).filter(|meaning| *meaning != Meaning::Return)
    }

    /// Whether a record is the start of an operation.
    pub(super) fn is_call(&self, record: &Record<'_>) -> bool {
        match self.stated_type(record) {
            Some(meaning) => meaning == Meaning::Invoke,
            None => record.labels.iter().any(|label| self.meaning(label) == Some(Meaning::Invoke)),
        }
    }

    /// Returns what a label means, or `None` if its word is unknown. [`Meaning::Return`] means that it says nothing.
    fn meaning(&self, label: &Part<'_>) -> Option<Meaning> {
        let word = label.data.word();
        let is_flag = matches!(label.field.role, Some(Role::Failed | Role::Unknown));
        if word == "ok" && self.words.is_empty() && !is_flag {
            return Some(Meaning::Ok);
        }
        let flag = if is_flag { self.words.flag(&label.data) } else { label.data.to_flag() };
        let is_code =
            || ["status", "code"].iter().any(|part| normalized(self.names.name(label.field)).contains(part));
        if word.is_empty() {
            return Some(Meaning::Return);
        }
        // Find the usual meaning. Unless an arm returns early, the user's choice for the word overrides it below.
        let usual = match (label.field.role, flag) {
            (Some(Role::Failed), None) if label.data.is_placeholder() => Some(Meaning::Return),
            (Some(Role::Failed), Some(true)) => Some(Meaning::Refused),
            (Some(Role::Unknown), Some(true)) => Some(Meaning::Info),
            (Some(Role::Failed | Role::Error | Role::Unknown), Some(false)) => return Some(Meaning::Return),
            (Some(Role::Unknown), None) if label.data.is_placeholder() || self.is_time_limit(label) => {
                return Some(Meaning::Return);
            }
            (Some(Role::Unknown), None) => return self.words.chosen(&word),
            // A field such as `errors` holds a list, so an empty one means no error.
            (Some(Role::Error), None) if word == "[]" && self.names.name(label.field).ends_with('s') => {
                return Some(Meaning::Return);
            }
            // Go writes most errors as an empty map.
            (Some(Role::Error), None) if word == "[]" => Some(Meaning::Error),
            (Some(Role::Error), Some(true)) => Some(Meaning::Error),
            (Some(Role::Error), None)
                if label.data.is_placeholder() || matches!(&*normalized(&word), "" | "noerror") =>
            {
                Some(Meaning::Return)
            }
            (Some(Role::Error), None) => Meaning::of_status(&word).or(Some(Meaning::Error)),
            (Some(Role::Kind), Some(_)) => None,
            // As a code, 0 is a success in some programs, and a failure in others.
            (_, Some(_)) if matches!(label.data, Data::Integer(_)) && is_code() => None,
            (_, Some(is_ok)) => Some(if is_ok { Meaning::Ok } else { Meaning::Refused }),
            (_, None) => Meaning::of_status(&word),
        };
        // The user's meaning for `true` applies to a field such as `failed`, but not to an `ok` or `timeout`
        // next to it.
        if label.field.role != Some(Role::Failed) && self.names.has_seen(Role::Failed) && flag == Some(true) {
            return usual;
        }
        let is_ambiguous = matches!(usual, None | Some(Meaning::Error | Meaning::Refused));
        match self.words.chosen(&word) {
            Some(chosen) => Some(chosen),
            None if is_ambiguous => self.words.chosen(ANY).or(usual),
            None => usual,
        }
    }

    fn is_named_timeout(&self, label: &Part<'_>) -> bool {
        label.field.role == Some(Role::Unknown)
            && self.names.own_name(label.field).eq_ignore_ascii_case("timeout")
    }

    /// Whether a label says how long the client would wait, as in `timeout: 30` or `timeout: 5s`.
    fn is_time_limit(&self, label: &Part<'_>) -> bool {
        let is_word =
            matches!(&label.data, Data::Text(text) if !text.contains(|letter: char| letter.is_ascii_digit()));
        self.is_named_timeout(label) && !is_word
    }

    /// Combines the labels of a record that ends an operation into one outcome.
    pub(super) fn outcome(
        &mut self,
        record: &Record<'_>,
        function: Function,
        has_returned: bool,
    ) -> Result<Meaning, Mistake> {
        let stated = self.stated_type(record);
        if self.is_learning && has_returned && !self.names.is_chosen(Role::Unknown) {
            self.timeouts.add(record.labels.iter().find(|label| self.is_named_timeout(label)));
        }
        let is_timeout = |label: &Part<'_>| {
            label.field.role == Some(Role::Error)
                && self.meaning(label) == Some(Meaning::Info)
                && !is_vague(&label.data.word())
        };
        match stated {
            Some(Meaning::Fail) if record.labels.iter().any(is_timeout) => {
                let is_in_doubt = function != Function::Read;
                return Ok(self.failed_timeout(EventKind::Fail, is_in_doubt));
            }
            Some(meaning @ (Meaning::Fail | Meaning::Info)) => return Ok(meaning),
            _ => {}
        }
        let failure = record.labels.iter().find(|label| {
            label.field.role != Some(Role::Error)
                && matches!(self.meaning(label), Some(Meaning::Refused | Meaning::Fail))
        });
        let says_ok =
            stated.is_some() || record.labels.iter().any(|label| self.meaning(label) == Some(Meaning::Ok));
        // The greatest meaning among the labels wins.
        let mut outcome = Meaning::Return;
        let mut deciding_label = None;
        for label in &record.labels {
            let is_error = label.field.role == Some(Role::Error);
            let contradicts_ok = |meaning: Meaning| is_error && says_ok && Meaning::Absent < meaning;
            let meaning = match self.meaning(label) {
                Some(meaning) if self.words.chosen(&label.data.word()).is_some() => meaning,
                // Jepsen notes errors that its client has handled.
                _ if is_error && stated.is_some() && self.format == Format::Edn => continue,
                // A vague error doesn't put a stated failure in doubt.
                Some(Meaning::Info) if is_error && failure.is_some() && is_vague(&label.data.word()) => {
                    continue;
                }
                Some(meaning) if !contradicts_ok(meaning) => meaning,
                None if matches!(label.field.role, Some(Role::Failed | Role::Unknown)) => {
                    return Err(self.unknown_flag(label));
                }
                _ if says_ok => {
                    self.doubt_word(label.field, &label.data.word(), EventKind::Ok);
                    continue;
                }
                _ => return Err(self.unknown_word(label)),
            };
            if outcome < meaning {
                outcome = meaning;
                deciding_label = Some(label);
            }
        }
        let Some(label) = deciding_label else { return Ok(self.unstated_outcome(function, has_returned)) };
        match outcome {
            Meaning::Ok if label.field.role == Some(Role::Outcome) => {
                self.habits.success_fields[function as usize].get_or_insert(label.field);
            }
            Meaning::Error => self.doubt_word(label.field, &label.data.word(), EventKind::Info),
            Meaning::Refused => self.doubt_refusal(record, label, function),
            Meaning::Info if self.words.chosen(&label.data.word()).is_none() => {
                if let Some(failure) = failure {
                    // A flag says only that there was no success, which is also true after a timeout.
                    let is_in_doubt = failure.data.to_flag().is_none() && function != Function::Read;
                    return Ok(self.failed_timeout(EventKind::Info, is_in_doubt));
                }
            }
            _ => {}
        }
        Ok(outcome)
    }

    /// The outcome of a record that states a failure, and also a timeout or a lost connection.
    fn failed_timeout(&mut self, usual: EventKind, is_in_doubt: bool) -> Meaning {
        if is_in_doubt && self.is_failed_timeout_unknown.is_none() {
            self.doubt(Doubt::FailedTimeout(usual));
        }
        match self.is_failed_timeout_unknown {
            Some(true) => Meaning::Info,
            Some(false) => Meaning::Fail,
            None => usual.into(),
        }
    }

    /// The outcome of a record that states none. If other operations of its kind say that they succeeded,
    /// this one may have failed, because Go omits fields that are false.
    fn unstated_outcome(&mut self, function: Function, has_returned: bool) -> Meaning {
        let Some(field) = self.habits.success_fields[function as usize] else { return Meaning::Return };
        if let Some(chosen) = self.words.chosen("").or(self.words.chosen(ANY)) {
            return chosen;
        }
        if has_returned {
            self.doubt_word(field, "", EventKind::Info);
        }
        Meaning::Error
    }

    /// Notes what else a label that was read as a refusal may mean.
    fn doubt_refusal(&mut self, record: &Record<'_>, label: &Part<'_>, function: Function) {
        // A compare-and-set that reports the value that it found has certainly been answered.
        if function == Function::CompareAndSet
            && self.written.contains(&record.word(Role::Output))
            && !is_echo(record)
        {
            return;
        }
        let has_error =
            record.labels.iter().any(|other| other.field.role == Some(Role::Error) && other.data.is_filled());
        if function != Function::Read {
            self.doubt_word(label.field, &label.data.word(), EventKind::Fail);
        } else if !has_error && label.data.to_flag() == Some(false) && !self.names.is_chosen(Role::Outcome) {
            self.doubt(Doubt::Found(self.names.name(label.field).to_owned()));
        }
        if function == Function::CompareAndSet && !self.has_failed_cas_compared {
            self.doubt(Doubt::FailedCas);
        }
    }

    /// Notes that a word was interpreted as an outcome, although it may mean a different one.
    pub(super) fn doubt_word(&mut self, field: Field, word: &str, taken: EventKind) {
        let about = |word: &str| Doubt::Word {
            field: self.names.name(field).to_owned(),
            word: word.to_owned(),
            taken,
        };
        let has_room = self.doubts.len() < DOUBTS_MAX || self.doubts.contains(&about(word));
        self.doubt(about(if has_room { word } else { ANY }));
    }

    pub(super) fn doubt(&mut self, doubt: Doubt) {
        if !self.doubts.contains(&doubt) {
            self.doubts.push(doubt);
        }
    }

    fn unknown_word(&self, label: &Part<'_>) -> Mistake {
        let name = self.names.name(label.field);
        let word = label.data.word();
        let usual = unknown_kind(&word, label.at);
        if label.field.role == Some(Role::Kind) && self.has_whole_operations != Some(true) {
            return usual;
        }
        let help = format!(
            "say what it means, such as --outcome ok={}, with `fail` for no effect and `info` if that is unknown; or \
             give the field another role with --column",
            shell_quoted(&word)
        );
        Mistake::new(label.at, format!("unknown outcome in the field {name:?}"), help)
            .maybe_truncated_if(usual.may_be_truncated)
    }
}
