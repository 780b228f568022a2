//! Watches the events of a file while they are checked, looking for signs that the recorder caused a
//! violation.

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

/// What the first events of a file have contained. Keys, values and clients are remembered by their hashes.
#[derive(Default)]
pub(super) struct Survey {
    events: usize,
    /// The number of events after which the survey stops looking.
    events_max: usize,
    /// Whether the survey remembers values, which would be slow for reads of whole sets or lists.
    remembers_values: bool,
    /// The first value that a read returned, other than nil.
    pub(super) first_read: Option<Value>,
    /// Whether a read returned anything but nil, 0 or an empty string.
    pub(super) has_filled_read: bool,
    pub(super) has_appends: bool,
    pub(super) has_cas: bool,
    /// Whether two operations have the same key.
    pub(super) repeats_a_key: bool,
    /// Whether a client started an operation at the same time as its previous one ended.
    pub(super) has_same_time: bool,
    keys: FxHashSet<u64>,
    clients: FxHashMap<u64, Client>,
    /// The first write of each value.
    written: FxHashMap<u64, FirstWrite>,
    /// When a value was first written to each of the other keys, indexed by key and value.
    written_again: FxHashMap<(u64, u64), u64>,
    last_written: Option<Value>,
    /// The keys and values that were seen before any line wrote them.
    seen: IndexMap<(u64, Value), EarlyUse, FxBuildHasher>,
    reads_written_value: bool,
    /// Whether a client started an operation before its last one had ended.
    overlaps_itself: bool,
    has_changes: bool,
    /// Unlike the rest of the survey, this sees every event.
    pub(super) evidence: Evidence,
}

#[derive(Default)]
struct Client {
    /// The key of its last operation.
    key: u64,
    last_end: Option<u64>,
}

/// The first key to which a value was written, and when the earliest such write started.
struct FirstWrite {
    key: u64,
    time: u64,
}

/// How a value was used before it was written, and the earliest time of that.
struct EarlyUse {
    usage: ValueUse,
    time: u64,
}

/// Wraps the events of a file, and shows each to a survey after the model has seen it.
pub(super) struct Surveyed<'a> {
    pub(super) events: &'a mut dyn EventSource,
    pub(super) survey: &'a mut Survey,
}

impl EventSource for Surveyed<'_> {
    fn read_all(&mut self, visit: &mut Visit<'_>) -> Result<Option<Box<FormatError>>, ReadError> {
        self.events.read_all(&mut |event| {
            visit(event)?;
            self.survey.events += 1;
            self.survey.evidence.add(event);
            if !self.survey.is_partial() {
                self.survey.add(event);
            }
            Ok(())
        })
    }

    fn nanoseconds(&self, time: u64) -> Option<u64> {
        self.events.nanoseconds(time)
    }

    fn conventions(&self) -> &Conventions {
        self.events.conventions()
    }
}

impl Survey {
    pub(super) fn new(operations_max: usize, remembers_values: bool, initial: Value) -> Self {
        Self {
            events_max: 2 * operations_max,
            remembers_values,
            evidence: Evidence::new(initial),
            ..Self::default()
        }
    }

    /// Whether the file has events that the survey has not looked at.
    pub(super) fn is_partial(&self) -> bool {
        self.events_max < self.events
    }

    fn add(&mut self, event: &mut Event<'_>) {
        let client = match &event.process {
            Process::Number(number) => *number,
            Process::Name(name) => FxBuildHasher.hash_one(name),
        };
        let Client { key, last_end } = self.clients.entry(client).or_default();
        if event.kind == EventKind::Invoke {
            *key = event.key.as_ref().map_or(0, |key| FxBuildHasher.hash_one(key.to_any_value()));
            self.has_same_time |= last_end.is_some() && *last_end == event.time;
            self.overlaps_itself |= event.time.is_some() && event.time < *last_end;
            self.has_changes |= event.function != Function::Read;
            let is_new_key = self.keys.insert(*key);
            self.repeats_a_key |= !is_new_key && event.key.is_some();
        } else {
            *last_end = event.time;
        }
        let key = *key;
        let time = event.time.unwrap_or(self.events as u64);
        self.has_appends |= event.function == Function::Append;
        self.has_cas |= event.function == Function::CompareAndSet;
        if !self.has_filled_read
            && let Some(answer) = answer_of_read(event, false).and_then(|answer| answer.to_value())
        {
            self.has_filled_read = !is_blank(&answer);
            self.first_read.get_or_insert(answer);
        }
        if self.remembers_values {
            event.visit_values(false, &mut |data, usage| {
                self.add_value(key, data.to_any_value(), usage, time)
            });
        }
    }

    fn add_value(&mut self, key: u64, value: Value, usage: ValueUse, time: u64) {
        if usage == ValueUse::Written {
            let hash = FxBuildHasher.hash_one(&value);
            let first = self.written.entry(hash).or_insert(FirstWrite { key, time });
            let earliest = if first.key == key {
                &mut first.time
            } else {
                self.written_again.entry((key, hash)).or_insert(time)
            };
            *earliest = time.min(*earliest);
            self.last_written = Some(value);
            return;
        }
        let has_many_appends = self.has_appends && SHOWN_MAX < value.text().len();
        if has_many_appends || (value == Value::Nil && usage != ValueUse::Expected) {
            return;
        }
        if self.may_be_initial(key, &value, time) {
            let early = self.seen.entry((key, value)).or_insert(EarlyUse { usage, time });
            if usage != ValueUse::Repeated {
                early.usage = usage;
                early.time = time.min(early.time);
            }
        } else {
            self.reads_written_value |= usage == ValueUse::Read;
        }
    }

    /// Whether no write of this value to this key has started by this time, or the value is one that
    /// registers often start with.
    fn may_be_initial(&self, key: u64, value: &Value, time: u64) -> bool {
        let hash = FxBuildHasher.hash_one(value);
        let first = match self.written.get(&hash) {
            Some(first) if first.key == key => Some(&first.time),
            _ => self.written_again.get(&(key, hash)),
        };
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
        let early = self.seen.iter().filter(|((key, value), EarlyUse { usage, time })| {
            *usage != ValueUse::Repeated && self.may_be_initial(*key, value, *time)
        });
        early.map(|((_, value), _)| value)
    }

    /// The values with this use that no operation writes, in the order of the file.
    pub(super) fn unwritten(&self, wanted: ValueUse) -> impl Iterator<Item = &Value> {
        let seen = self.seen.iter().filter(move |(_, early)| early.usage == wanted);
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

    /// If no read returned a written value, returns the last answer that `is_example` accepts, and the last
    /// written value.
    fn unrelated_values(&self, is_example: impl Fn(&Value) -> bool) -> Option<[&Value; 2]> {
        let reads = || {
            self.seen.iter().filter(|(_, early)| early.usage == ValueUse::Read).map(|((_, value), _)| value)
        };
        if self.has_appends || self.reads_written_value || reads().any(|value| self.is_written(value)) {
            return None;
        }
        Some([reads().rfind(|value| is_example(value))?, self.last_written.as_ref()?])
    }

    /// Warns that the recorder seems to wrap each answer in a map or a list, as in `{"seen": 7}`.
    pub(super) fn wrapped_answers(&self) -> Option<String> {
        let examples = self.unrelated_values(Value::is_list).filter(|[_, written]| !written.is_list())?;
        let [read, written] = examples.map(|value| shortened(&value.to_string(), SHOWN_MAX));
        Some(format!(
            "reads return maps or lists such as {read}, but writes have plain values such as {written}; record only the \
             value, or name its field with --column output=MAP.FIELD"
        ))
    }

    /// Warns that reads and writes seem to spell their values differently, such as `b'a'` and `a`.
    pub(super) fn other_spelling(&self, initial: &Value) -> Option<String> {
        let examples = self.unrelated_values(|value| value != initial)?;
        let is_alike = match examples {
            [Value::Integer(_), Value::Integer(_)] => true,
            [read, written] => read.text().len() == written.text().len(),
        };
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
