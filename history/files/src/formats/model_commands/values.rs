//! Reads the value of an event.

use super::{Data, Event, Mistake, Value};

/// Whether an answer other than `false` may say that an operation was refused.
pub(super) fn may_mean_no(answer: &Data<'_>) -> bool {
    const WORDS: [&str; 12] =
        ["0", "false", "f", "no", "n", "fail", "failed", "error", "refused", "denied", "busy", "timeout"];
    match answer {
        Data::Integer(number) => *number <= 0,
        Data::Text(text) => WORDS.iter().any(|word| word.eq_ignore_ascii_case(text)),
        _ => false,
    }
}

pub(super) fn number(event: &Event<'_>) -> Result<i64, Mistake> {
    let Value::Integer(number) = value(event)? else {
        return Err(Mistake::new(event.places.value, "this is not a whole number", "a counter has 64 bits"));
    };
    Ok(number)
}

/// Returns the value of an event, or a mistake if it has none.
#[inline(always)]
pub(super) fn value(event: &Event<'_>) -> Result<Value, Mistake> {
    let Some(value) = &event.value else {
        return Err(Mistake::new(
            event.places.function,
            "the value is missing",
            "write it after the operation",
        ));
    };
    Ok(value.to_any_value())
}
