//! Writes a history as different recorders would: with known and unknown names, words and shapes.

use crate::history::{RandomHistory, RegisterOperation};
use crate::random::Random;
use seaworthy_history::models::{RegisterAnswer, RegisterCommand};
use seaworthy_history::{Operation, Outcome, Value};
use seaworthy_history_files::formats::{EventKind, Role, ValueMeaning};
use seaworthy_history_files::report::{Convention, FileOptions};

/// Names and values. A value is written as in JSON, and is left out of a map if it is empty.
type Fields = Vec<(&'static str, String)>;

/// The names of two fields, and their values for a success, a failure and an unknown outcome. Without a value for the last,
/// the operation has no end.
const OUTCOMES: [([&str; 2], [[&str; 2]; 3]); 14] = [
    (["outcome", ""], [["ok", ""], ["fail", ""], ["info", ""]]),
    (["status", ""], [["OK", ""], ["REJECTED", ""], ["TIMED_OUT", ""]]),
    (["status", ""], [["200", ""], ["409", ""], ["504", ""]]),
    (["status", ""], [["fine", ""], ["busy", ""], ["silent", ""]]),
    (["outcome", "error"], [["ok", ""], ["fail", "server unavailable"], ["fail", "i/o timeout"]]),
    (["outcome", "error"], [["ok", ""], ["fail", "lock wait timeout"], ["unknown", "connection reset"]]),
    (["success", "error"], [["true", ""], ["false", "not leader"], ["false", "deadline exceeded"]]),
    (["success", "error"], [["true", ""], ["false", "disk full"], ["false", "server unavailable"]]),
    (["ok", ""], [["true", ""], ["false", ""], ["false", ""]]),
    (["err", ""], [["", ""], ["ErrWrongLeader", ""], ["ErrMaybe", ""]]),
    (["acked", ""], [["true", ""], ["false", ""], ["", ""]]),
    (["bounced", "timeout"], [["false", "false"], ["true", "false"], ["false", "true"]]),
    (["reason", ""], [["", ""], ["quota", ""], ["no reply", ""]]),
    (["rc", ""], [["0", ""], ["-1", ""], ["-2", ""]]),
];

/// The names of the start and of the end or duration, and the factors of their times.
const TIMES: [([&str; 2], [u64; 2]); 5] = [
    (["start", "end"], [1, 1]),
    (["call", "return"], [1_000, 1_000]),
    (["start_us", "end_ns"], [1, 1_000]),
    (["t0", "t1"], [1, 1]),
    (["start_ms", "latency_ms"], [1, 1]),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Syntax {
    Table(&'static str),
    JsonLines,
    JsonInObject,
    Edn,
}

pub(crate) struct Layout {
    syntax: Syntax,
    /// Whether an operation is two events.
    has_events: bool,
    /// Whether the request and the answer are maps of their own.
    is_nested: bool,
    /// Whether the records are sorted by client, and not by time.
    is_by_client: bool,
    outcomes: usize,
    times: usize,
    key: &'static str,
    answer: &'static str,
    /// What a read returns for no value; `None` if a field `found` says that.
    nil: Option<&'static str>,
    /// The names of the expected value of a compare-and-set, and of whether it has swapped.
    cas: [&'static str; 2],
    /// A field that means nothing.
    extra: &'static str,
    /// Whether a write and a compare-and-set return a value, which the model does not check.
    pub(crate) returns_values: bool,
}

impl Layout {
    pub(crate) fn plain() -> Self {
        Self {
            syntax: Syntax::Table(","),
            has_events: false,
            is_nested: false,
            is_by_client: false,
            outcomes: 0,
            times: 0,
            key: "key",
            answer: "value",
            nil: Some("null"),
            cas: ["expected", "swapped"],
            extra: "",
            returns_values: false,
        }
    }

    pub(crate) fn new(random: &mut Random) -> Self {
        fn pick<T: Copy>(random: &mut Random, items: &[T]) -> T {
            items[random.below(items.len())]
        }
        use Syntax::{Edn, JsonInObject, JsonLines, Table};
        let syntax = pick(random, &[Table(","), Table(";"), JsonLines, JsonInObject, Edn]);
        Self {
            syntax,
            has_events: random.below(3) == 0,
            is_nested: !matches!(syntax, Table(_)) && random.below(2) == 0,
            is_by_client: random.below(3) == 0,
            outcomes: random.below(OUTCOMES.len()),
            times: random.below(TIMES.len()),
            key: pick(random, &["key", "key", "key", "k", "register", "account"]),
            answer: pick(random, &["value", "value", "value", "result", "got", "seen"]),
            nil: pick(
                random,
                &[Some("null"), Some("null"), Some("(nil)"), Some("missing"), Some("-1"), None, None],
            ),
            cas: [pick(random, &["expected", "old", "old", "from"]), pick(random, &["swapped", "exchanged"])],
            extra: pick(random, &["", "", "node", "attempt", "cached", "timeout"]),
            returns_values: false,
        }
    }

    /// Whether the layout uses the same words for a failure and for an unknown outcome.
    pub(crate) fn hides_failures(&self) -> bool {
        OUTCOMES[self.outcomes].1[1] == OUTCOMES[self.outcomes].1[2]
    }

    /// The options that describe the layout.
    pub(crate) fn options(&self) -> FileOptions {
        let mut options = FileOptions::default();
        let reading = &mut options.reading;
        let ([outcome, _], [ok, fail, unknown]) = OUTCOMES[self.outcomes];
        let inside = |map, name: &str| if self.is_nested { format!("{map}.{name}") } else { name.to_owned() };
        let role = match outcome {
            "bounced" => Role::Failed,
            _ if ok[0].is_empty() => Role::Error,
            _ => Role::Outcome,
        };
        reading.columns = vec![
            (Role::Key, inside("input", self.key)),
            (Role::Expected, inside("input", self.cas[0])),
            (Role::Swapped, inside("output", self.cas[1])),
            (role, inside("output", outcome)),
        ];
        reading.columns.extend((self.extra != "timeout").then(|| (Role::Ignored, self.extra.to_owned())));
        reading
            .columns
            .extend((self.answer != "value").then(|| (Role::Output, inside("output", self.answer))));
        // The last word that a record has tells its outcome.
        let last = |words: [&str; 2]| words.into_iter().rfind(|word| !word.is_empty()).map(str::to_owned);
        let words = match outcome {
            "bounced" => vec![(EventKind::Fail, Some("true".to_owned()))],
            _ => vec![
                (EventKind::Ok, last(ok)),
                (EventKind::Info, last(unknown)),
                (EventKind::Fail, last(fail)),
            ],
        };
        reading.outcomes = words.into_iter().filter_map(|(kind, word)| Some((kind, word?))).collect();
        reading.values.extend(self.nil.map(|nil| (ValueMeaning::Nil, nil.to_owned())));
        reading.is_nil_unknown = Some(false);
        reading.uses_times = Some(true);
        options.confirmed = vec![Convention::FailedCasComparedNothing, Convention::SameTimeIsConcurrent];
        options
    }

    pub(crate) fn write(&self, history: &RandomHistory) -> String {
        self.write_clients(history, |_| true)
    }

    /// The file that has only the operations of some clients.
    pub(crate) fn write_clients(&self, history: &RandomHistory, is_wanted: impl Fn(u64) -> bool) -> String {
        let mut records = Vec::new();
        for (key, (_, operations)) in ["x", "y"].into_iter().zip(&history.keys) {
            for operation in operations.iter().filter(|operation| is_wanted(operation.process)) {
                self.add_records(key, operation, &mut records);
            }
        }
        records.sort_by_key(|(order, _)| *order);
        let records = Vec::from_iter(records.into_iter().map(|(_, fields)| fields));
        let maps = || Vec::from_iter(records.iter().map(|fields| self.map(fields)));
        match self.syntax {
            Syntax::Table(separator) => table(&records, separator),
            Syntax::JsonLines | Syntax::Edn => maps().join("\n") + "\n",
            Syntax::JsonInObject => format!("{{\"seed\": 7, \"ops\": [\n{}\n]}}\n", maps().join(",\n")),
        }
    }

    /// Adds the records of an operation, each with its place in the file.
    fn add_records(&self, key: &str, operation: &RegisterOperation, records: &mut Vec<([u64; 2], Fields)>) {
        let Operation { process, call, end, .. } = *operation;
        let (names, values) = OUTCOMES[self.outcomes];
        let values = values[match operation.outcome {
            Outcome::Ok(_) | Outcome::Done => 0,
            Outcome::Failed => 1,
            Outcome::Unknown => 2,
        }];
        let has_end = operation.outcome != Outcome::Unknown || values != ["", ""];
        let outcome = names.into_iter().zip(values.map(word)).filter(|(name, _)| !name.is_empty());
        let mut request = self.nested("input", self.request(key, operation));
        let extra = match self.extra {
            "node" => word(&format!("n{}", call % 3)),
            "attempt" => (1 + call % 3).to_string(),
            "cached" => (call % 4 == 0).to_string(),
            _ => "1".to_owned(),
        };
        request
            .extend((!self.extra.is_empty() && !names.contains(&self.extra)).then_some((self.extra, extra)));
        let answer = self.nested("output", self.answer(operation).into_iter().chain(outcome).collect());
        let order = |time| [if self.is_by_client { process } else { 0 }, time];
        if self.has_events {
            let event = |kind, time: u64| vec![("event", word(kind)), ("time", time.to_string())];
            records.push((order(2 * call), [event("call", call), request.clone()].concat()));
            records.extend(
                has_end.then(|| (order(2 * end + 1), [event("return", end), request, answer].concat())),
            );
            return;
        }
        let (names, factors) = TIMES[self.times];
        let last = if names[1].starts_with("latency") { end - call } else { end } * factors[1];
        let last = if has_end { last.to_string() } else { "null".to_owned() };
        let times = vec![(names[0], (call * factors[0]).to_string()), (names[1], last)];
        records.push((order(call), [times, request, answer].concat()));
    }

    fn request(&self, key: &str, operation: &RegisterOperation) -> Fields {
        let (name, arguments) = match &operation.command {
            RegisterCommand::Write(value) => ("put", vec![("value", value.to_string())]),
            RegisterCommand::CompareAndSet(old, new) => {
                ("cas", vec![(self.cas[0], old.to_string()), ("value", new.to_string())])
            }
            _ => ("get", Vec::new()),
        };
        [
            vec![("client", operation.process.to_string()), ("op", word(name)), (self.key, word(key))],
            arguments,
        ]
        .concat()
    }

    fn answer(&self, operation: &RegisterOperation) -> Fields {
        let is_change = operation.command != RegisterCommand::Read && operation.outcome.is_certain();
        let returned = (self.returns_values && is_change && self.answer != "value")
            .then(|| (self.answer, word(&format!("v{}", operation.call % 7))));
        self.checked_answer(operation).into_iter().chain(returned).collect()
    }

    fn checked_answer(&self, operation: &RegisterOperation) -> Fields {
        match (&operation.command, operation.outcome.answer(), self.nil) {
            (_, Some(RegisterAnswer::Value(Value::Nil)), Some(nil)) => {
                vec![(self.answer, word(nil))]
            }
            (_, Some(RegisterAnswer::Value(Value::Nil)), None) => vec![("found", word("false"))],
            (_, Some(RegisterAnswer::Value(value)), nil) => [(self.answer, value.to_string())]
                .into_iter()
                .chain(nil.is_none().then(|| ("found", word("true"))))
                .collect(),
            (RegisterCommand::CompareAndSet(..), Some(answer), _) => {
                vec![(self.cas[1], (*answer == RegisterAnswer::Ok).to_string())]
            }
            _ => Vec::new(),
        }
    }

    fn nested(&self, name: &'static str, fields: Fields) -> Fields {
        if self.is_nested { vec![(name, self.map(&fields))] } else { fields }
    }

    fn map(&self, fields: &Fields) -> String {
        let fields =
            fields.iter().filter(|(_, value)| !value.is_empty()).map(|(name, value)| match self.syntax {
                Syntax::Edn => format!(":{name} {}", value.replace("null", "nil")),
                _ => format!("{name:?}: {value}"),
            });
        format!("{{{}}}", Vec::from_iter(fields).join(", "))
    }
}

/// A word as a value of JSON.
fn word(text: &str) -> String {
    let is_plain = matches!(text, "" | "true" | "false" | "null") || text.parse::<i64>().is_ok();
    if is_plain { text.to_owned() } else { format!("{text:?}") }
}

fn table(records: &[Fields], separator: &str) -> String {
    let mut names = Vec::new();
    for (name, _) in records.iter().flatten() {
        names.extend((!names.contains(name)).then_some(*name));
    }
    let row = |fields: &Fields| {
        let cell = |name| {
            fields.iter().find(|field| field.0 == name).map_or("", |(_, value)| value.trim_matches('"'))
        };
        Vec::from_iter(names.iter().map(|name| cell(*name).replace("null", ""))).join(separator) + "\n"
    };
    names.join(separator) + "\n" + &String::from_iter(records.iter().map(row))
}
