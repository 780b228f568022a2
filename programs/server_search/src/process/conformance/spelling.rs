//! Warns about misspelled keys in a process's output. A run would silently ignore them, as it ignores all unknown
//! fields.

use super::CheckResult;
use crate::process::any_system::NodeOutput;
use crate::process::design::DesignJson;
use crate::process::hello::{Hello, ProcessFeature};
use crate::process::input::HELLO;
use crate::process::line::quote_exchange;
use crate::process::output::Output;
use crate::process::promises::Promises;
use seaworthy_engine::base::text::nearest_name::nearest;
use seaworthy_log_parsers::printable;
use seaworthy_process::connection::Exchange;
use serde::de::{self, DeserializeOwned, Visitor};
use serde::{Deserialize, Deserializer, forward_to_deserialize_any};
use serde_json::Value;
use std::slice;

/// The keys of each kind of Raft record that has optional ones.
const RECORDS: [(&str, &[&str]); 3] = [
    ("term", &["type", "term", "vote", "commit"]),
    ("append", &["type", "index", "entries"]),
    ("snapshot", &["type", "index", "term", "data", "compacted", "membership"]),
];

pub(super) fn of_hello(hello: &Hello) -> CheckResult {
    let mut object: Value = serde_json::from_str(&hello.line).unwrap_or_default();
    let mut known = [keys::<Hello>(), keys::<DesignJson>()].concat();
    if hello.promises.is_some() {
        known.extend(keys::<Promises>());
    }
    let mut texts = Vec::new();
    if let Some(fields) = object.as_object_mut() {
        fields.retain(|key, _| {
            let is_feature = ProcessFeature::deserialize(&Value::from(key.as_str())).is_ok();
            if is_feature {
                texts.push(format!("the key `{key}` is ignored: it belongs in the `features` list"));
            }
            // The system's `version` is not a misspelling of `unique_versions`.
            !is_feature && key != "version"
        });
    }
    texts.extend(near_misses(&object, &known));
    warning(&texts, HELLO, &hello.line).unwrap_or(CheckResult::Passed)
}

pub(super) fn of_output(hello: &Hello, exchange: &Exchange) -> Option<CheckResult> {
    let line = exchange.output.as_ref()?;
    let outputs: Value = serde_json::from_str(line).ok()?;
    let known = if hello.promises.is_some() { keys::<NodeOutput>() } else { keys::<Output>() };
    let mut texts = Vec::new();
    for output in outputs.as_array().map_or(slice::from_ref(&outputs), Vec::as_slice) {
        texts.extend(near_misses(output, known));
        // Only the records of a Raft have fixed keys.
        if hello.promises.is_some() {
            continue;
        }
        for record in output["writes"].as_array().into_iter().flatten() {
            let known = RECORDS.iter().filter(|(kind, _)| record["type"] == *kind);
            texts.extend(known.flat_map(|(_, known)| near_misses(record, known)));
        }
    }
    warning(&texts, &exchange.input, line)
}

fn warning(texts: &[String], input: &str, line: &str) -> Option<CheckResult> {
    (!texts.is_empty()).then(|| CheckResult::Warning(texts.join("\n  ") + &quote_exchange(input, line)))
}

/// A text for each unknown key that is similar to a known one which the object lacks.
fn near_misses<'a>(object: &'a Value, known: &'a [&str]) -> impl Iterator<Item = String> {
    let keys = object.as_object().into_iter().flat_map(|fields| fields.keys());
    keys.filter(|key| !known.contains(&key.as_str())).filter_map(|key| {
        let near = nearest(key, known.iter().copied()).filter(|near| object.get(near).is_none())?;
        Some(format!("the key `{}` is ignored: did you mean `{near}`?", printable(key, 40)))
    })
}

/// The keys that serde reads for the struct `T`.
fn keys<T: DeserializeOwned>() -> &'static [&'static str] {
    let mut keys: &[&str] = &[];
    // The deserialization fails on purpose, as soon as it has revealed the keys.
    let _ = T::deserialize(KeyRecorder(&mut keys));
    keys
}

/// A deserializer that only notes the keys for which a struct asks.
struct KeyRecorder<'a>(&'a mut &'static [&'static str]);

impl<'de> Deserializer<'de> for KeyRecorder<'_> {
    type Error = de::value::Error;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Self::Error> {
        Err(de::Error::custom("there is no value"))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        keys: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Self::Error> {
        *self.0 = keys;
        self.deserialize_any(visitor)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct newtype_struct seq
        tuple tuple_struct map enum identifier ignored_any
    }
}
