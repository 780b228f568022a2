//! Finds out whether a history that has passed could have shown a fault at all.

use crate::formats::{Data, Event, EventKind, Function, ValueUse};
use seaworthy_history::Value;
use seaworthy_history::safe_text::shortened;

/// The maximum number of characters of a value in a warning.
pub(super) const SHOWN_MAX: usize = 60;

/// What the events so far show about how well the history tests the system.
#[derive(Default)]
pub(super) struct Evidence {
    initial: Value,
    events: u64,
    answers: u64,
    /// The key and the value of the first write.
    first_write: Option<(Option<Value>, Value)>,
    /// Whether the value in `first_write` was written to the same key again.
    repeats_write: bool,
    /// Whether a value was written that is not [empty](is_empty).
    has_values: bool,
    /// Whether a second distinct value was written, or some operation does more than replace a value.
    has_other_changes: bool,
    /// Whether some answer differs from what a system that stores nothing would give.
    shows_state: bool,
    /// Whether an operation removes a value, so that an empty answer can be evidence too.
    has_removals: bool,
    /// The earliest end of an answered operation, and the latest start of any.
    first_end: Option<u64>,
    last_start: u64,
}

impl Evidence {
    pub(super) fn new(initial: Value) -> Self {
        Self { initial, ..Self::default() }
    }

    #[inline]
    pub(super) fn add(&mut self, event: &mut Event<'_>) {
        let has_seen_enough =
            self.shows_state && self.has_values && self.has_other_changes && self.has_order();
        if !has_seen_enough {
            self.look_at(event);
        }
    }

    fn look_at(&mut self, event: &mut Event<'_>) {
        self.events += 1;
        let time = event.time.unwrap_or(self.events);
        match event.kind {
            EventKind::Invoke => {
                self.last_start = time.max(self.last_start);
                self.has_other_changes |= !matches!(event.function, Function::Read | Function::Write);
                self.has_removals |=
                    matches!(event.function, Function::Delete | Function::Remove | Function::HashDelete);
                self.has_values |= matches!(event.function, Function::Add | Function::Acquire);
                let key = event.key.as_ref().map(Data::to_any_value);
                event.visit_values(false, &mut |data, usage| {
                    if usage == ValueUse::Written {
                        self.has_values |= !is_empty(data);
                        self.add_write(key.clone(), data.to_any_value());
                    }
                });
            }
            EventKind::Ok => {
                self.answers += 1;
                self.first_end = Some(self.first_end.map_or(time, |first| first.min(time)));
                self.shows_state |=
                    event.position.is_some() || event.is_previous_value || self.is_about_state(event);
            }
            EventKind::Fail | EventKind::Info => {}
        }
    }

    fn add_write(&mut self, key: Option<Value>, value: Value) {
        let Some((first_key, first_value)) = &self.first_write else {
            self.first_write = Some((key, value));
            return;
        };
        self.has_other_changes |= value != *first_value;
        self.repeats_write |= key == *first_key && value == *first_value;
    }

    /// Whether an answer can depend on what other operations have stored.
    fn is_about_state(&self, event: &Event<'_>) -> bool {
        let is_stored = |data: &Data<'_>| !is_empty(data) && data.to_any_value() != self.initial;
        match (event.function, &event.value) {
            (Function::CompareAndSet | Function::Acquire | Function::Release, _) => true,
            (Function::Add | Function::Remove, answer) => matches!(answer, Some(Data::Boolean(_))),
            (Function::Contains, answer) => *answer == Some(Data::Boolean(true)),
            (Function::Read | Function::Dequeue | Function::HashGet | Function::HashGetAll, Some(answer)) => {
                is_stored(answer)
            }
            (Function::Transaction, Some(Data::List(accesses))) => {
                (accesses.iter().filter_map(Data::to_access))
                    .any(|(function, _, value)| function == Function::Read && is_stored(value))
            }
            _ => false,
        }
    }

    /// Whether some operation was answered before another one started.
    fn has_order(&self) -> bool {
        self.first_end.is_some_and(|end| end < self.last_start)
    }

    /// Says why a pass proves nothing, if that is so. A history with a single answer is exempt, because it
    /// only tries out a format.
    pub(super) fn why_unchecked(&self) -> Option<&'static str> {
        if self.first_write.is_some() && !self.has_values {
            Some(
                "no written value was recorded, so any system would pass; record the values, or name their field with \
                 --column value=NAME",
            )
        } else if 1 < self.answers && !self.shows_state && !self.has_removals {
            Some(
                "no read returned a written value, so a system that stores nothing would pass; read the keys that you write",
            )
        } else {
            None
        }
    }

    /// The warning that a pass could not have shown a stale read.
    pub(super) fn weakness(&self) -> Option<String> {
        let repeats_one_value = self.repeats_write && !self.has_other_changes;
        if repeats_one_value && let Some((_, value)) = &self.first_write {
            let value = shortened(&value.to_string(), SHOWN_MAX);
            return Some(format!(
                "all writes have the value {value}, so a stale read would pass; write each value only once"
            ));
        }
        if 2 < self.answers && !self.has_order() {
            let warning = "no operation ended before another one started, so a stale read would pass; take the times from a finer clock";
            return Some(warning.to_owned());
        }
        None
    }
}

/// Whether the value is nil, an empty string, a placeholder such as `N/A`, or a list of only those.
fn is_empty(data: &Data<'_>) -> bool {
    match data {
        Data::Nil => true,
        Data::Text(text) => text.is_empty() || data.is_placeholder(),
        Data::List(items) => items.iter().all(is_empty),
        Data::Boolean(_) | Data::Integer(_) => false,
    }
}
