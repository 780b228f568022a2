//! Applies the conventions that all formats share, and records which of them a file relies on.
//!
//! A file does not state its conventions, such as whether a two-element list is a key with its value, or
//! whether times order its events. So its first events are read ahead into a [`Sample`], from which
//! [`Conventions::new`] decides once for the whole file. The user's options override these decisions.
//!
//! [`Conventions::pass`] then rewrites each event accordingly, and records what it saw in [`Observed`].
//! Whenever a reader has to guess, it adds a [`Doubt`]. That lets a report name exactly the guesses that
//! concern this file.

use super::date::Zone;
use super::event::{Event, EventKind, Function, Process, Visit};
use super::jepsen_signs::JepsenSigns;
use super::missing_end::LostOperation;
use super::mistake::Mistake;
use super::model_mistakes::not_yes_or_no;
use super::names::Names;
use super::origins::Origins;
use super::parsed_value::Data;
use super::role::Role;
use super::rounding::{Intervals, Precisions, Rounding};
use super::unit::{Unit, same_date};
use super::value_words::ValueWords;
use super::words::normalized;
use super::{Format, ReadOptions};
use seaworthy_history::internal::integer;
use std::borrow::Cow;
use std::collections::BTreeSet;

/// If consecutive times differ by a factor of two to this power (512), we check whether they are dates in
/// different units.
const UNIT_CHANGE_SHIFT: u32 = 9;

/// What the events so far have revealed about the file.
#[derive(Clone, Debug, Default)]
pub(crate) struct Observed {
    /// The number of operations that ended with `ok`.
    pub(crate) answered: usize,
    pub(crate) has_keys: bool,
    /// See [`JepsenSigns::is_evident`].
    pub(crate) is_from_jepsen: bool,
    /// See [`JepsenSigns::is_possible`].
    pub(crate) may_be_from_jepsen: bool,
    /// Whether a read returned nil, and its record does not say that it found nothing.
    pub(crate) has_nil_reads: bool,
    /// Whether a key or a value was a text of digits, or a whole number with `.0`.
    pub(crate) has_digit_texts: bool,
    /// Whether a key or a value in a table had spaces around it.
    pub(crate) has_spaces: bool,
    /// The time of the last event that had one.
    pub(crate) last_time: Option<u64>,
    /// The earliest and the latest time.
    pub(crate) times: Option<(u64, u64)>,
    /// Whether an event had the same time as the one before it.
    pub(crate) has_equal_times: bool,
    /// Whether an event had an earlier time than the one before it.
    pub(crate) has_unsorted_times: bool,
    /// Whether each record is a whole operation.
    pub(crate) has_whole_operations: bool,
    pub(crate) precisions: Precisions,
    /// Whether the file states several units, which explains why its precisions differ.
    pub(crate) has_several_units: bool,
    pub(crate) zones: BTreeSet<Zone>,
    /// Whether the last line was read as it stands, although its end may be missing.
    pub(crate) may_be_cut_off: bool,
    /// The operations on the last lines that were left out.
    pub(crate) lost: Vec<LostOperation>,
    /// Whether an operation ended with `fail` or `info`.
    pub(crate) has_failures: bool,
    /// Whether some answer could be wrong, other than a read of nil.
    pub(crate) has_constraining_answers: bool,
    pub(crate) names: Names,
    pub(crate) doubts: Vec<Doubt>,
    pub(crate) words: ValueWords,
    /// A word in a table that was read as nil, if the file also writes nil.
    pub(crate) written_nil_cell: Option<String>,
}

/// Something in a file that was read one way, but may have been meant another way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// A word in a field was interpreted as this outcome.
    Word { field: String, word: String, taken: EventKind },
    /// This field was interpreted as saying that a read failed. It may only mean that there was no value.
    Found(String),
    /// A field with this role was not used as the answer of a read.
    Answer { field: String, role: Role },
    /// An unsuccessful compare-and-set may mean that it found a different value.
    FailedCas,
    /// A record with both a failure and a timeout was interpreted as this outcome.
    FailedTimeout(EventKind),
    /// This output of a read was interpreted as saying that the read found nothing.
    NilWord(String),
    /// The fields of the starts and of the ends may have these units.
    Units([(String, Unit); 2]),
    /// This field holds something other than a time, so the events are ordered by their lines.
    NoTime(String),
    /// This field may hold an answer or a condition that the model doesn't check.
    Unchecked { field: String, function: Function },
}

/// What the first events of a file show about all of them.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sample {
    pub(super) jepsen: JepsenSigns,
    writes_lists: bool,
    has_pairs: bool,
    has_appends: bool,
    /// Whether some operation starts with anything other than a list of a key and a value.
    has_other_than_pairs: bool,
    locks_have_owners: bool,
    lacks_times: bool,
    /// Whether a start or an answer has a placeholder such as -1 instead of a time.
    pub(super) has_unset_times: bool,
    /// Whether each record is an event with a workload command. In a saved failure, many such events have the
    /// same time.
    pub(super) has_command_events: bool,
    last_time: Option<u64>,
    has_unsorted_times: bool,
    precisions: Precisions,
    pub(super) has_whole_operations: bool,
    /// Whether all times are converted to nanoseconds.
    pub(super) converts_times: bool,
}

impl Sample {
    pub(super) fn add(&mut self, event: &Event<'_>) {
        self.has_appends |= event.function == Function::Append;
        if let Some(timestamp) = event.timestamp {
            self.precisions.add(timestamp, event.kind.is_end());
        }
        match event.time {
            Some(time) => {
                self.has_unsorted_times |= self.last_time.is_some_and(|last| time < last);
                self.last_time = Some(time);
            }
            None => self.lacks_times |= !event.kind.is_without_answer(),
        }
        if event.kind != EventKind::Invoke {
            return;
        }
        let items = if let Some(Data::List(items)) = &event.value { Some(&items[..]) } else { None };
        let is_pair = event.key.is_none() && matches!(items, Some([key, _]) if !matches!(key, Data::List(_)));
        match event.function {
            Function::Write | Function::Enqueue | Function::Add | Function::Append => {
                self.writes_lists |= items.is_some();
                self.has_pairs |= is_pair;
                self.has_other_than_pairs |= !is_pair;
            }
            Function::Read | Function::Dequeue => self.has_other_than_pairs |= !is_pair,
            Function::Acquire | Function::Release => {
                let owner = if let Some([_, owner]) = items { Some(owner) } else { event.value.as_ref() };
                self.locks_have_owners |= owner.is_some_and(|owner| *owner != Data::Nil);
            }
            _ => {}
        }
    }

    /// Whether times order the events, rather than lines, if the user hasn't chosen.
    fn uses_times_by_default(&self, format: Format) -> bool {
        if self.jepsen.is_evident(format) {
            false
        } else if self.has_whole_operations && self.precisions.differ() {
            // Only their times can tell whether whole operations overlap.
            true
        } else if self.has_unset_times {
            self.has_unsorted_times
        } else if format == Format::Edn || self.has_command_events {
            self.has_unsorted_times && !self.lacks_times
        } else {
            true
        }
    }

    /// See [`Conventions::intervals`].
    fn intervals(&self, options: &ReadOptions) -> Option<Intervals> {
        let has_coarse_unit = self.converts_times && self.precisions.differ();
        let rounding = match options.rounding {
            Some(Rounding::None) => return None,
            Some(chosen) => chosen,
            None if has_coarse_unit || options.intervals.is_some() => Rounding::Down,
            None => return None,
        };
        let padded_step = options.intervals.and_then(|intervals| intervals.padded_step);
        Some(Intervals { rounding, padded_step })
    }
}

/// The conventions of one file.
#[derive(Clone, Debug)]
pub(crate) struct Conventions {
    /// Whether a list of two is a key with its value, as tests that use `jepsen.independent` write them.
    pub(crate) are_pairs_keys: bool,
    /// See [`ReadOptions::is_nil_unknown`].
    pub(crate) is_nil_unknown: Option<bool>,
    /// The value of `is_nil_unknown` if it is set, or else the format's convention.
    may_nil_be_unknown: bool,
    pub(crate) uses_times: bool,
    /// See [`ReadOptions::orders_same_time`].
    pub(crate) orders_same_time: bool,
    /// How to widen rounded times, or `None` if the times are used as they are written.
    pub(crate) intervals: Option<Intervals>,
    converts_times: bool,
    /// See [`ReadOptions::distrusts_last_line`].
    pub(super) distrusts_last_line: bool,
    are_digits_text: bool,
    /// Whether values are built by appending texts. If so, `1.0` is not the number 1.
    has_appends: bool,
    /// Whether the value of an operation on a lock names its owner.
    locks_have_owners: bool,
    pub(super) writes_nil: bool,
    pub(super) observed: Observed,
    /// This is `None` unless several files are joined, or the file [is checked against
    /// rules](ReadOptions::is_for_rules).
    pub(crate) origins: Option<Origins>,
}

impl Conventions {
    pub(super) fn new(format: Format, options: &ReadOptions, sample: Sample) -> Self {
        let are_lists_values = sample.writes_lists && sample.has_other_than_pairs;
        let are_pairs_keys = !are_lists_values;
        let has_keys = are_pairs_keys && sample.has_pairs;
        Self {
            intervals: sample.intervals(options),
            converts_times: sample.converts_times,
            distrusts_last_line: options.distrusts_last_line,
            are_pairs_keys,
            is_nil_unknown: options.is_nil_unknown,
            may_nil_be_unknown: options
                .is_nil_unknown
                .unwrap_or(matches!(format, Format::Edn | Format::JepsenLog)),
            uses_times: options.uses_times.unwrap_or(sample.uses_times_by_default(format)),
            orders_same_time: options.orders_same_time,
            are_digits_text: options.are_digits_text,
            has_appends: sample.has_appends,
            locks_have_owners: sample.locks_have_owners,
            writes_nil: false,
            origins: options.is_for_rules.then(Origins::default),
            observed: Observed {
                has_keys,
                is_from_jepsen: sample.jepsen.is_evident(format),
                may_be_from_jepsen: sample.jepsen.is_possible(),
                words: ValueWords::new(&options.values, options.guesses_nil, has_keys, sample.has_appends),
                ..Observed::default()
            },
        }
    }

    /// Rewrites an event according to these conventions, and passes it to `visit`.
    #[inline(always)]
    pub(super) fn pass(&mut self, event: &mut Event<'_>, visit: &mut Visit<'_>) -> Result<(), Mistake> {
        if let (Some(time), Some(last)) = (event.time, self.observed.last_time)
            && time.min(last) < time.max(last) >> UNIT_CHANGE_SHIFT
            && self.uses_times
            && same_date(time, last).is_some()
        {
            let help = "write all times in one unit; `--order lines` ignores them";
            let mistake = Mistake::new(
                event.places.time,
                "this time uses a different unit than the one before it",
                help,
            );
            return Err(mistake.maybe_truncated_if(time < last));
        }
        let stated_time = self.stated_time(event);
        self.apply_to_time(event);
        self.apply_to_key_and_value(event);
        event.is_nil_unknown &= self.may_nil_be_unknown;
        let may_have_words = matches!(event.value, Some(Data::Text(_) | Data::List(_)));
        if may_have_words || !self.observed.words.chosen.is_empty() {
            self.observed.has_constraining_answers |= self.observed.words.apply(event);
        }
        if matches!(event.function, Function::Acquire | Function::Release)
            && !self.locks_have_owners
            && ends_with_unknown_word(event)
        {
            return Err(not_yes_or_no("a lock", event));
        }
        match &mut self.origins {
            None => visit(event)?,
            Some(origins) => origins.pass(event, stated_time, visit)?,
        }
        self.observed.answered += usize::from(event.kind == EventKind::Ok);
        self.observed.has_failures |= event.kind.is_without_answer();
        if !self.observed.has_constraining_answers {
            self.observed.has_constraining_answers = is_constraining_answer(event);
        }
        Ok(())
    }

    /// The time that leases are measured by. It is needed even if the events are ordered by their lines.
    #[inline(always)]
    fn stated_time(&self, event: &Event<'_>) -> Option<u64> {
        let rounded_down = Intervals { rounding: Rounding::Down, padded_step: None };
        let intervals = match self.intervals {
            Some(intervals) => intervals,
            None if self.converts_times => rounded_down,
            None => return event.time,
        };
        event.timestamp.map(|timestamp| intervals.edge(timestamp, event.kind.is_end()))
    }

    /// Records the event's time, and then widens it, or removes it if lines order the events.
    #[inline(always)]
    fn apply_to_time(&mut self, event: &mut Event<'_>) {
        if let Some(timestamp) = event.timestamp {
            let time = timestamp.time;
            self.observed.precisions.add(timestamp, event.kind.is_end());
            let (first, last) = self.observed.times.unwrap_or((time, time));
            self.observed.times = Some((first.min(time), last.max(time)));
            if let Some(last) = self.observed.last_time.replace(time)
                && time <= last
            {
                self.observed.has_equal_times |= time == last;
                self.observed.has_unsorted_times |= time < last;
            }
            if !self.uses_times {
                event.time = None;
            } else if let Some(intervals) = self.intervals {
                event.time = Some(intervals.edge(timestamp, event.kind.is_end()));
            }
        }
    }

    #[inline(always)]
    fn apply_to_key_and_value(&mut self, event: &mut Event<'_>) {
        if let Some(key) = &mut event.key {
            self.observed.has_keys = true;
            self.apply_to_digits(key);
        }
        match &mut event.value {
            None => {}
            Some(Data::Nil) => {
                self.observed.has_nil_reads |= is_answer_of_read(event) && event.is_nil_unknown;
                self.writes_nil |= (event.kind, event.function) == (EventKind::Invoke, Function::Write);
            }
            // The most common values need no changes.
            Some(Data::Integer(_)) if !self.locks_have_owners => {}
            Some(Data::List(items))
                if matches!(items[..], [Data::Integer(_), Data::Integer(_)]) && !self.locks_have_owners => {}
            Some(_) => self.apply_to_value(event),
        }
    }

    fn apply_to_value(&mut self, event: &mut Event<'_>) {
        let is_read = is_answer_of_read(event);
        let Some(value) = &mut event.value else { return };
        match event.function {
            // An appended value is always a text.
            Function::Append | Function::Command => return,
            Function::Read | Function::Write if hides_transaction(value, event.function, event.kind) => {
                event.function = Function::Transaction
            }
            Function::CompareAndSet => unpack_named_pair(value),
            Function::Acquire | Function::Release if self.locks_have_owners => {
                let owner = match value {
                    Data::List(items) if items.len() == 2 => &mut items[1],
                    owner => owner,
                };
                if matches!(owner, Data::Integer(_)) {
                    *owner = Data::Nil;
                }
                return;
            }
            _ => {}
        }
        self.apply_to_data(value, is_read);
        // Split `[key transaction]` into the event's key and value.
        if let (Function::Transaction, None, Data::List(items)) = (event.function, &event.key, value)
            && matches!(items[..], [Data::Integer(_) | Data::Text(_), Data::List(_) | Data::Nil])
        {
            let transaction = items.pop();
            event.key = items.pop();
            event.value = transaction;
            event.places.key = event.places.value;
            self.observed.has_keys = true;
        }
    }

    fn apply_to_data(&mut self, data: &mut Data<'_>, is_read: bool) {
        match data {
            Data::Nil => self.observed.has_nil_reads |= is_read,
            Data::Text(_) => self.apply_to_digits(data),
            Data::List(items) => items.iter_mut().for_each(|item| self.apply_to_data(item, is_read)),
            Data::Boolean(_) | Data::Integer(_) => {}
        }
    }

    /// Turns a text that spells a whole number into that number, unless the user wants to keep the two apart.
    #[inline(always)]
    fn apply_to_digits(&mut self, data: &mut Data<'_>) {
        let Data::Text(text) = data else { return };
        if !matches!(text.as_bytes(), [b'0'..=b'9' | b'-', ..]) {
            return;
        }
        // Spreadsheets and data frames write whole numbers with a trailing `.0`.
        let digits = if self.has_appends { &**text } else { text.strip_suffix(".0").unwrap_or(text) };
        let Some(number) = integer(digits) else { return };
        self.observed.has_digit_texts = true;
        // The extra quotes keep the text from becoming a number later.
        *data = if self.are_digits_text {
            Data::Text(Cow::Owned(format!("'{text}'")))
        } else {
            Data::Integer(number)
        };
    }
}

#[inline(always)]
fn is_answer_of_read(event: &Event<'_>) -> bool {
    event.kind == EventKind::Ok && matches!(event.function, Function::Read | Function::Transaction)
}

/// Whether the answer is a word that is neither the client's name nor a token. Tokens contain digits.
fn ends_with_unknown_word(event: &Event<'_>) -> bool {
    let Some(answer @ Data::Text(word)) = &event.value else { return false };
    event.kind == EventKind::Ok
        && answer.is_other_text_than_ok()
        && !word.contains(|letter: char| letter.is_ascii_digit())
        && !matches!(&event.process, Process::Name(name) if name == word)
}

/// Turns the argument of a compare-and-set into a pair if it is a map such as `{"from": 1, "to": 2}`.
fn unpack_named_pair(value: &mut Data<'_>) {
    let field_starting_with = |prefixes: &[&str]| {
        let is_wanted = |name| prefixes.iter().any(|prefix| normalized(name).starts_with(prefix));
        value.fields()?.find(|(name, _)| is_wanted(*name)).map(|(_, data)| data.clone())
    };
    if value.is_pair()
        && let Some(expected) = field_starting_with(&["from", "old", "exp", "prev", "comp"])
        && let Some(new) = field_starting_with(&["to", "new", "next", "val", "swap", "update", "desired"])
    {
        *value = Data::List(vec![expected, new]);
    }
}

/// Whether the value of a read or write is a transaction. Reads without values look like the map `{:r 1}`.
fn hides_transaction(value: &Data<'_>, function: Function, kind: EventKind) -> bool {
    let starts_read = (function, kind) == (Function::Read, EventKind::Invoke);
    value.accesses().is_some_and(|accesses| starts_read || !accesses.iter().all(Data::is_pair))
}

/// See [`Observed::has_constraining_answers`].
fn is_constraining_answer(event: &Event<'_>) -> bool {
    if event.kind != EventKind::Ok {
        return false;
    }
    if event.position.is_some() || event.is_previous_value {
        return true;
    }
    match event.function {
        Function::Write | Function::Append | Function::Delete | Function::Enqueue => false,
        Function::HashSet | Function::HashDelete => false,
        Function::Add | Function::Remove => matches!(event.value, Some(Data::Boolean(_))),
        Function::Read => event.value != Some(Data::Nil) || !event.is_nil_unknown,
        Function::Transaction => {
            let accesses = event.value.as_ref().and_then(Data::accesses).unwrap_or_default();
            accesses
                .iter()
                .filter_map(Data::to_access)
                .any(|(function, _, value)| function == Function::Read && *value != Data::Nil)
        }
        _ => true,
    }
}
