//! The errors for events that do not fit their model.

use super::event::Event;
use super::mistake::Mistake;
use super::parsed_value::Data;
use super::words::help_for_flag;

/// The error for an answer that should have been yes or no.
#[cold]
pub(super) fn not_yes_or_no(subject: &str, event: &Event<'_>) -> Mistake {
    let help = help_for_flag(&event.value.as_ref().map(Data::word).unwrap_or_default());
    Mistake::new(event.places.value, format!("{subject} has no such answer"), help)
}

#[cold]
pub(super) fn refused_with_ok(event: &Event<'_>) -> Mistake {
    let help = "end it with `fail` if it had no effect";
    Mistake::new(event.places.value, "the operation ends with `ok`, but answers false", help)
}

/// A read without an answer fits every state, so a field with a wrong name would hide all violations.
pub(super) fn missing_answer(event: &Event<'_>) -> Mistake {
    let help = "write it in the field or column `value`, name its field with --column output=NAME, or \
                end the operation with `info` if it is not known";
    Mistake::new(event.places.function, "the answer is missing", help).maybe_truncated_if(true)
}

pub(super) fn other_model(event: &Event<'_>, help: &str) -> Mistake {
    Mistake::new(event.places.function, "this operation does not belong to the model", help)
}

#[cold]
pub(super) fn other_key(event: &Event<'_>) -> Mistake {
    let help = "write the key at the start of an operation, and the same key or none at its end";
    Mistake::new(event.places.key, "the operation did not start with this key", help)
        .maybe_truncated_if(event.value.is_none())
}

pub(super) fn other_command(event: &Event<'_>) -> Mistake {
    let help = "the end of an operation must name the same operation as its start";
    Mistake::new(event.places.function, "the process started a different operation", help)
}
