//! Looks at the events of a file while they are checked, for signs that the recorder has caused a violation.

use super::evidence::{Evidence, SHOWN_MAX};
use super::extent::{Extent, sample};
use crate::formats::{
    Conventions, Event, EventKind, EventSource, FormatError, Function, Process, ReadError, ValueUse, Visit,
};
use crate::report::standard_model::answer_of_read;
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use seaworthy_history::Value;
use seaworthy_history::safe_text::shortened;
use std::hash::BuildHasher;

/// What the first events of a file have had. Keys, values and clients are remembered by their hashes.
#[derive(Default)]
pub(super) struct Survey {
    /// The number of events that it has seen, and the most that it looks at.
    events: usize,
    events_max: usize,
    /// Whether the survey remembers values, which would be slow for reads of whole sets or lists.
    has_values: bool,
    /// The first value that a read returned, other than nil.
    pub(super) first_read: Option<Value>,
    /// Whether a read returned anything but nil, 0 or an empty string.
    pub(super) has_filled_read: bool,
    pub(super) has_appends: bool,
    pub(super) has_cas: bool,
    /// Whether two operations have the same key.
    pub(super) repeats_a_key: bool,
    /// Whether a client started an operation at the time at which another one of it ended.
    pub(super) has_same_time: bool,
    keys: FxHashSet<u64>,
    /// For each client the key of its last operation, and the time of its last end.
    clients: FxHashMap<u64, (u64, Option<u64>)>,
    /// For each value its first write: the key, and when it started.
    written: FxHashMap<u64, (u64, u64)>,
    /// When a value was first written to each of the other keys, indexed by key and value.
    written_again: FxHashMap<(u64, u64), u64>,
    last_written: Option<Value>,
    /// Keys with values that no line before them has written: how each was used first, and when.
    seen: IndexMap<(u64, Value), (ValueUse, u64), FxBuildHasher>,
    reads_written_value: bool,
    /// Whether a client started an operation before its last one had ended.
    overlaps_itself: bool,
    has_changes: bool,
    /// Unlike the rest of the survey, this sees every event.
    pub(super) evidence: Evidence,
}

/// The events of a file, which a survey sees after the model.
pub(super) struct Surveyed<'a>(pub(super) &'a mut dyn EventSource, pub(super) &'a mut Survey);

impl EventSource for Surveyed<'_> {
    fn read_all(&mut self, visit: &mut Visit<'_>) -> Result<Option<Box<FormatError>>, ReadError> {
        self.0.read_all(&mut |event| {
            visit(event)?;
            self.1.events += 1;
            self.1.evidence.add(event);
            if !self.1.is_partial() {
                self.1.add(event);
            }
            Ok(())
        })
    }

    fn nanoseconds(&self, time: u64) -> Option<u64> {
        self.0.nanoseconds(time)
    }

    fn conventions(&self) -> &Conventions {
        self.0.conventions()
    }
}

impl Survey {
    pub(super) fn new(operations_max: usize, has_values: bool, initial: Value) -> Self {
        Self {
            events_max: 2 * operations_max,
            has_values,
            evidence: Evidence::new(initial),
            ..Self::default()
        }
    }

    /// Whether the file has events that it has not looked at.
    pub(super) fn is_partial(&self) -> bool {
        self.events_max < self.events
    }

    fn add(&mut self, event: &mut Event<'_>) {
        let client = match &event.process {
            Process::Number(number) => *number,
            Process::Name(name) => FxBuildHasher.hash_one(name),
        };
        let (key, last_end) = self.clients.entry(client).or_default();
        if event.kind == EventKind::Invoke {
            *key = event.key.as_ref().map_or(0, |key| FxBuildHasher.hash_one(key.to_any_value()));
            self.has_same_time |= last_end.is_some() && *last_end == event.time;
            self.overlaps_itself |= event.time.is_some() && event.time < *last_end;
            self.has_changes |= event.function != Function::Read;
            self.repeats_a_key |= !self.keys.insert(*key) && event.key.is_some();
        } else {
            *last_end = event.time;
        }
        let (key, time) = (*key, event.time.unwrap_or(self.events as u64));
        self.has_appends |= event.function == Function::Append;
        self.has_cas |= event.function == Function::CompareAndSet;
        if !self.has_filled_read
            && let Some(answer) = answer_of_read(event, false).and_then(|answer| answer.to_value())
        {
            self.has_filled_read = !is_blank(&answer);
            self.first_read.get_or_insert(answer);
        }
        if self.has_values {
            event.visit_values(false, &mut |data, usage| {
                self.add_value((key, data.to_any_value()), usage, time)
            });
        }
    }

    fn add_value(&mut self, (key, value): (u64, Value), usage: ValueUse, time: u64) {
        if usage == ValueUse::Written {
            let hash = FxBuildHasher.hash_one(&value);
            let first = match self.written.entry(hash).or_insert((key, time)) {
                (first_key, first) if *first_key == key => first,
                _ => self.written_again.entry((key, hash)).or_insert(time),
            };
            (*first, self.last_written) = (time.min(*first), Some(value));
            return;
        }
        let has_many_appends = self.has_appends && SHOWN_MAX < value.text().len();
        if has_many_appends || (value == Value::Nil && usage != ValueUse::Expected) {
            return;
        }
        if self.may_be_initial(key, &value, time) {
            let first = self.seen.entry((key, value)).or_insert((usage, time));
            if usage != ValueUse::Repeated {
                *first = (usage, time.min(first.1));
            }
        } else {
            self.reads_written_value |= usage == ValueUse::Read;
        }
    }

    /// Whether no write of this value to this key has started by this time, or it is one with which registers often start.
    fn may_be_initial(&self, key: u64, value: &Value, time: u64) -> bool {
        let hash = FxBuildHasher.hash_one(value);
        let first = self.written.get(&hash).filter(|first| first.0 == key).map(|first| &first.1);
        let first = first.or_else(|| self.written_again.get(&(key, hash)));
        first.is_none_or(|first| time < *first) || is_blank(value)
    }

    fn is_written(&self, value: &Value) -> bool {
        self.written.contains_key(&FxBuildHasher.hash_one(value))
    }

    /// Whether the value ends with text that was appended.
    pub(super) fn is_composed(&self, value: &Value) -> bool {
        let text = value.text();
        self.has_appends && text.char_indices().any(|(at, _)| self.is_written(&text[at..].into()))
    }

    /// The values that keys may have had before the recording, in the order of the file.
    pub(super) fn early_values(&self) -> impl Iterator<Item = &Value> {
        let early = self.seen.iter().filter(|((key, value), (usage, time))| {
            *usage != ValueUse::Repeated && self.may_be_initial(*key, value, *time)
        });
        early.map(|((_, value), _)| value)
    }

    /// The values with this use that no operation writes, in the order of the file.
    pub(super) fn unwritten(&self, wanted: ValueUse) -> impl Iterator<Item = &Value> {
        let seen = self.seen.iter().filter(move |(_, (usage, _))| *usage == wanted);
        seen.map(|((_, value), _)| value).filter(|value| !self.is_written(value) && !self.is_composed(value))
    }

    /// What the file covers, with these [times](Extent::times).
    pub(super) fn extent(&self, times: Option<[u128; 2]>) -> Extent {
        let unwritten = self.unwritten(ValueUse::Read).filter(|value| !is_blank(value));
        Extent {
            clients: sample(self.clients.keys().copied()),
            is_one_client: self.clients.len() == 1 && !self.overlaps_itself,
            has_changes: self.has_changes,
            keys: sample(self.keys.iter().copied()),
            times,
            written: sample(self.written.keys().copied()),
            unwritten: sample(unwritten.map(|value| FxBuildHasher.hash_one(value))),
        }
    }

    /// If no read returned a written value: the last answer that `is_example` accepts, and the last written value.
    fn unrelated_values(&self, is_example: impl Fn(&Value) -> bool) -> Option<[&Value; 2]> {
        let reads =
            || self.seen.iter().filter(|(_, seen)| seen.0 == ValueUse::Read).map(|((_, value), _)| value);
        if self.has_appends || self.reads_written_value || reads().any(|value| self.is_written(value)) {
            return None;
        }
        Some([reads().rfind(|value| is_example(value))?, self.last_written.as_ref()?])
    }

    /// The warning that the recorder seems to put each answer into a map or a list, as in `{"seen": 7}`.
    pub(super) fn wrapped_answers(&self) -> Option<String> {
        let examples = self.unrelated_values(Value::is_list).filter(|[_, written]| !written.is_list())?;
        let [read, written] = examples.map(|value| shortened(&value.to_string(), SHOWN_MAX));
        Some(format!(
            "reads return maps or lists such as {read}, but writes have plain values such as {written}; record only the \
             value, or name its field with --column output=MAP.FIELD"
        ))
    }

    /// The warning that reads and writes seem to spell their values differently, as `b'a'` and `a`.
    pub(super) fn other_spelling(&self, initial: &Value) -> Option<String> {
        let examples = self.unrelated_values(|value| value != initial)?;
        let is_alike = matches!(examples, [Value::Integer(_), Value::Integer(_)])
            || examples[0].text().len() == examples[1].text().len();
        let [read, written] = examples.map(|value| shortened(&value.to_string(), SHOWN_MAX));
        (!is_alike).then(|| {
            format!(
                "no read returned a written value: reads have values such as {read}, and writes such as {written}; \
                 record both in one form, or name their fields with --column"
            )
        })
    }
}

/// Whether the value is 0 or an empty string.
pub(super) fn is_blank(value: &Value) -> bool {
    matches!(value, Value::Integer(0)) || matches!(value, Value::Text(text) if text.is_empty())
}
