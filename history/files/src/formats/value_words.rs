//! Handles words that appear in place of a value but mean something else, such as `(nil)`.

use super::event::{Event, EventKind, Function};
use super::parsed_value::Data;
use super::words::{ValueMeaning, means_no_value};
use seaworthy_history::Value;
use std::collections::BTreeSet;

/// What an event does with a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ValueUse {
    Written,
    Read,
    /// A compare-and-set expects it.
    Expected,
    /// The value is repeated in the event that ends a write.
    Repeated,
}

/// Replaces the words of one file.
#[derive(Clone, Debug, Default)]
pub(crate) struct ValueWords {
    pub(super) chosen: Vec<(ValueMeaning, Value)>,
    /// Whether a common word for "no value" counts as nil until a client writes it. A later line can prove
    /// that guess wrong.
    guesses: bool,
    /// Whether each value follows its key in a list.
    pub(crate) has_pairs: bool,
    /// Whether values are built by appending texts, which could happen to spell such a word.
    has_appends: bool,
    /// The common words for "no value" that clients have written.
    pub(crate) written: BTreeSet<String>,
    /// The words that were assumed to mean nil.
    pub(crate) guessed: BTreeSet<String>,
}

impl ValueWords {
    pub(super) fn new(
        chosen: &[(ValueMeaning, String)],
        guesses: bool,
        has_pairs: bool,
        has_appends: bool,
    ) -> Self {
        let chosen = chosen.iter().map(|(meaning, word)| (*meaning, word.as_str().into())).collect();
        Self { chosen, guesses, has_pairs, has_appends, ..Self::default() }
    }

    /// The words that were assumed to mean nil, but that a client wrote later.
    pub(crate) fn wrong_guesses(&self) -> impl Iterator<Item = &String> {
        self.guessed.intersection(&self.written)
    }

    /// Replaces the special words in an event. Returns whether the answer of a read became nil.
    pub(super) fn apply(&mut self, event: &mut Event<'_>) -> bool {
        let mut reads_nil = false;
        let mut is_unknown = false;
        self.has_appends |= event.function == Function::Append;
        event.visit_values(self.has_pairs, &mut |data, usage| match self.meaning(data, usage) {
            ValueMeaning::Nil => {
                *data = Data::Nil;
                reads_nil |= usage == ValueUse::Read;
            }
            ValueMeaning::Unknown => is_unknown = true,
            ValueMeaning::Text | ValueMeaning::True | ValueMeaning::False => {}
        });
        if event.kind == EventKind::Ok
            && event.function.answers_with_flag()
            && let Some(answer) = &mut event.value
        {
            let mut meanings =
                self.chosen.iter().filter(|(_, word)| answer.is(word)).map(|(meaning, _)| *meaning);
            is_unknown |= meanings.clone().any(|meaning| meaning == ValueMeaning::Unknown);
            if let Some(flag) = meanings.find_map(ValueMeaning::to_flag).or(answer.quoted_flag()) {
                *answer = Data::Boolean(flag);
            }
        }
        if is_unknown && event.kind == EventKind::Ok {
            event.kind = EventKind::Info;
        }
        event.is_nil_unknown &= !reads_nil;
        reads_nil
    }

    fn meaning(&mut self, data: &Data<'_>, usage: ValueUse) -> ValueMeaning {
        let mut chosen = self.chosen.iter().filter(|(meaning, _)| meaning.to_flag().is_none());
        if let Some((meaning, _)) = chosen.find(|(_, word)| data.is(word)) {
            return *meaning;
        }
        let word = match data {
            Data::Text(word) if self.guesses && means_no_value(word) => &**word,
            _ => return ValueMeaning::Text,
        };
        match usage {
            ValueUse::Written => {
                remember(&mut self.written, word);
                ValueMeaning::Text
            }
            ValueUse::Repeated => ValueMeaning::Text,
            ValueUse::Read | ValueUse::Expected => {
                let may_be_appended = self.has_appends && word.starts_with(char::is_alphabetic);
                if may_be_appended || self.written.contains(word) {
                    return ValueMeaning::Text;
                }
                remember(&mut self.guessed, word);
                ValueMeaning::Nil
            }
        }
    }
}

/// Adds a word, and copies it only if it is new.
fn remember(words: &mut BTreeSet<String>, word: &str) {
    if !words.contains(word) {
        words.insert(word.to_owned());
    }
}

impl<'a> Event<'a> {
    /// Visits the values that the event writes or has seen, but not keys or the names of fields.
    pub(crate) fn visit_values(&mut self, has_pairs: bool, visit: &mut impl FnMut(&mut Data<'a>, ValueUse)) {
        let Some(mut value) = self.value.as_mut() else { return };
        if has_pairs && self.key.is_none() && self.function != Function::Transaction && value.is_pair() {
            value = &mut items(value)[1];
        }
        let kind = self.kind;
        let usage = |function| match (function, kind) {
            (Function::Read | Function::Dequeue | Function::HashGet, EventKind::Ok) => Some(ValueUse::Read),
            (Function::Write | Function::Append | Function::Enqueue, EventKind::Invoke) => {
                Some(ValueUse::Written)
            }
            (Function::Write | Function::Append | Function::Enqueue | Function::Delete, EventKind::Ok) => {
                Some(ValueUse::Repeated)
            }
            _ => None,
        };
        match self.function {
            Function::Transaction => {
                for access in items(value) {
                    let usage = access.to_access().and_then(|(function, ..)| usage(function));
                    if let (Some(usage), [_, _, value]) = (usage, items(access)) {
                        visit(value, usage);
                    }
                }
            }
            Function::CompareAndSet | Function::HashSet if kind == EventKind::Invoke => {
                let [first, new] = items(value) else { return };
                visit(new, ValueUse::Written);
                if self.function == Function::CompareAndSet {
                    visit(first, ValueUse::Expected);
                }
            }
            function => {
                if let Some(usage) = usage(function) {
                    visit(value, usage);
                }
            }
        }
    }
}

fn items<'d, 'a>(data: &'d mut Data<'a>) -> &'d mut [Data<'a>] {
    if let Data::List(items) = data { items } else { &mut [] }
}
