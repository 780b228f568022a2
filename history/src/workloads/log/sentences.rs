//! The sentences that explain an anomaly of a log.

use super::{Record, Rule, Sentence, Sighting, Subscription, Value, appended, sentence, shown};

/// Says how an append or a delivery showed an entry, as a clause.
pub(super) fn witness_text(record: &Record, witness: usize, position: u64, value: &Value) -> Sentence {
    let name = record.name(witness);
    match (appended(record, witness), value) {
        (Some(_), _) => sentence!("{} was acknowledged with position {}", name, position),
        (None, Value::Nil) => sentence!("{} got a tombstone at position {}", name, position),
        (None, value) => sentence!("{} got {} at position {}", name, shown(value), position),
    }
}

/// Reports a delivery of a position that is not above the `last` one that the subscription received.
pub(super) fn report_repeat(record: &Record, delivery: usize, position: u64, last: Sighting) {
    record.report(Rule::LogRepeated, || {
        let got = delivery_text(record, delivery, position);
        if last.witness == delivery {
            sentence!("{} after position {}", got, last.position)
        } else {
            sentence!("{} after {} had received position {}", got, record.name(last.witness), last.position)
        }
    });
}

/// Reports a delivery of a position below the one that the subscription asked for.
pub(super) fn report_early_start(
    record: &Record,
    delivery: usize,
    position: u64,
    subscription: &Subscription,
) {
    let Subscription { subscribe, from, .. } = *subscription;
    record.report(Rule::LogEarlyStart, || {
        let got = delivery_text(record, delivery, position);
        if subscribe == delivery {
            sentence!("{}, but it asked for entries from position {} on", got, from)
        } else {
            sentence!("{}, but {} asked for entries from position {} on", got, record.name(subscribe), from)
        }
    });
}

fn delivery_text(record: &Record, delivery: usize, position: u64) -> Sentence {
    sentence!("{} got position {}", record.name(delivery), position)
}

/// Reports an entry whose value was never appended. `refused` is an append of that value that made no entry.
pub(super) fn report_phantom(
    record: &Record,
    delivery: usize,
    position: u64,
    value: &Value,
    refused: Option<usize>,
) {
    record.report(Rule::LogPhantom, || {
        let why = match refused {
            Some(append) if record.is_refused(append) => sentence!("{} was refused", record.name(append)),
            Some(append) => sentence!("{} answered that it made no entry", record.name(append)),
            None => sentence!("no operation had appended that value"),
        };
        sentence!("{}, but {}", witness_text(record, delivery, position, value), why)
    });
}
