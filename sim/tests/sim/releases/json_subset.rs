//! Compares JSON with what a release wrote. Objects may have more fields.

use serde_json::Value;

/// The first value of `stored` that `now` lacks, with its place.
pub(super) fn lost_value(now: &Value, stored: &Value, place: &str) -> Option<String> {
    match (now, stored) {
        (Value::Object(_), Value::Object(fields)) => {
            fields.iter().find_map(|(key, value)| match now.get(key) {
                Some(field) => lost_value(field, value, &format!("{place}.{key}")),
                None => Some(format!("{place}.{key} is missing")),
            })
        }
        (Value::Array(now), Value::Array(stored)) if now.len() == stored.len() => {
            let mut pairs = now.iter().zip(stored).enumerate();
            pairs.find_map(|(position, (now, stored))| {
                lost_value(now, stored, &format!("{place}[{position}]"))
            })
        }
        _ => (now != stored).then(|| format!("{place} is {now} instead of {stored}")),
    }
}

#[track_caller]
pub(super) fn assert_contains(now: &Value, stored: &Value, place: &str) {
    assert_eq!(lost_value(now, stored, place), None);
}
