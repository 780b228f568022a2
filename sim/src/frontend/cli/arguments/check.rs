//! The options of `seaworthy check`, and their help.

use super::headings::{CHECKS, OUTPUT};
use super::values::positive;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{ArgGroup, Args, ValueEnum};
use seaworthy_history::workloads::{self, Isolation, Rule};
use seaworthy_history_files::formats::{
    Data, EventKind, Format, Function, Role, Rounding, Unit, ValueMeaning,
};
use seaworthy_history_files::report::{Convention, FileOptions, Rules, StandardModel, Workload};
use std::num::NonZeroU64;
use std::path::PathBuf;

const READING: &str = "How to read the files";
const LIMITS: &str = "Limits";

const CHECK_DETAILS: &str = "\
A history records the requests that clients made and the answers they received.
It is linearizable if a system that performs one operation at a time could have
given the same answers. If it is not, this command prints the operations that
contradict each other. To learn how to record a history, run `explain check`.
For the supported field names and outcomes, run `explain history/files`.

The file format is detected automatically. Each operation is a pair of events:
  csv         3,invoke,write,7,1250
              process, type, operation, value, time; an optional header names
              the columns, and can add key and revision
  json        {\"process\": 3, \"type\": \"ok\", \"f\": \"read\", \"value\": 7}
  edn         {:process 3, :type :ok, :f :read, :value 7}
  jepsen-log  INFO  jepsen.util - 3  :ok  :read  7
The first event has the type invoke. The second gives the outcome: ok (it took
effect), fail (it had no effect) or info (unknown). An operation can also be a
single row or map with a start and an end. Files can be compressed with gzip or
zstd.";

#[derive(Debug, Args)]
#[command(after_help = CHECK_DETAILS)]
#[command(group(ArgGroup::new("by_rules").multiple(true).conflicts_with_all(["model", "initial", "unknown_initial"])))]
pub(crate) struct CheckArguments {
    /// Histories to check: files, folders, or "-" for standard input
    #[arg(value_name = "FILE", required = true)]
    pub(crate) files: Vec<String>,
    /// Data type to check against [default: inferred from the operations]
    #[arg(long, help_heading = CHECKS)]
    pub(crate) model: Option<ModelName>,
    /// Check against this workload's rules, and report which rule is broken
    #[arg(long, value_name = "NAME", value_delimiter = ',', group = "by_rules")]
    #[arg(value_parser = named(&workloads::Workload::ALL, workloads::Workload::name), help_heading = CHECKS)]
    workload: Vec<workloads::Workload>,
    /// Enable a workload option: stale_reads, trims, repeated_deliveries, repeated_appends, without_confirm or redelivers. To
    /// enable it for one workload only, add a prefix, as in log.repeated_deliveries
    #[arg(long, value_name = "OPTION", value_delimiter = ',', requires = "by_rules", help_heading = CHECKS)]
    allow: Vec<String>,
    /// Check list transactions at this isolation level; implies --workload transactions
    #[arg(long, value_name = "LEVEL", group = "by_rules", value_parser = named(Isolation::ALL, Isolation::name))]
    #[arg(help_heading = CHECKS)]
    isolation: Option<Isolation>,
    // This has the name of the global option, so it replaces that option here.
    /// Disable this rule of a --workload, such as log.lost
    #[arg(long = "without", value_name = "RULE", help_heading = CHECKS)]
    properties: Vec<String>,
    /// Initial value of every register or counter [default: nil for registers, 0 for counters]
    #[arg(long, value_name = "VALUE", allow_hyphen_values = true, help_heading = CHECKS)]
    pub(crate) initial: Option<String>,
    /// Assume that every register already held some value before the recording began
    #[arg(long, conflicts_with = "initial", help_heading = CHECKS)]
    unknown_initial: bool,
    /// Report "undecided" if the verdict depends on a guess about how to read the file. This is the default
    #[arg(long, help_heading = CHECKS)]
    strict: bool,
    /// Check the files as one history, for example if each client wrote its own file
    #[arg(long, help_heading = READING)]
    pub(crate) join: bool,
    /// Check each file separately, even if it looks like part of a larger history
    #[arg(long, conflicts_with = "join", help_heading = READING)]
    pub(crate) separate: bool,
    /// Format of the files [default: detected from the contents]
    #[arg(long, value_name = "FORMAT", help_heading = READING)]
    pub(crate) input: Option<InputFormat>,
    /// Say what a column or field contains. ROLE is process, type, operation, value, time, key, revision, start, end, input,
    /// output, outcome, error, failed, unknown, found, expected, new, swapped, operations, duration or ignored
    #[arg(long, value_name = "ROLE=NAME", value_parser = column, help_heading = READING)]
    column: Vec<(Role, String)>,
    /// Read WORD as the event type invoke, ok, fail or info, as in fail=busy. Use * as WORD to match every unknown or ambiguous
    /// word
    #[arg(long, value_name = "TYPE=WORD", value_parser = outcome, help_heading = READING)]
    outcome: Vec<(EventKind, String)>,
    /// Read WORD as the operation NAME, such as read or write
    #[arg(long, value_name = "NAME=WORD", value_parser = operation, help_heading = READING)]
    operation: Vec<(Function, String)>,
    /// Say what a special value means, as in nil=NONE. AS is nil, text (an ordinary value) or unknown (an error that leaves the
    /// outcome open). In a field such as "swapped", AS can also be true or false
    #[arg(long, value_name = "AS=WORD", value_parser = value, help_heading = READING)]
    value: Vec<(ValueMeaning, String)>,
    /// Set the unit of the time field NAME to s, ms, us or ns. Use * as NAME to match every field without a unit
    #[arg(long, value_name = "NAME=UNIT", value_parser = unit, help_heading = READING)]
    unit: Vec<(String, Unit)>,
    /// How the times were rounded, which matters if some have fewer digits than others [default: down]
    #[arg(long, value_name = "HOW", help_heading = READING)]
    rounding: Option<RoundingName>,
    /// How to order a client's operations when one ends at the same time as the next starts [default: concurrent]
    #[arg(long, value_name = "HOW", help_heading = READING)]
    same_time: Option<SameTime>,
    /// Order events by their times, or by their position in the file [default: lines for Jepsen's files and for EDN files whose
    /// times never decrease, and time otherwise]
    #[arg(long, value_name = "BY", help_heading = READING)]
    order: Option<Order>,
    /// Whether a read of nil means that the value is absent, or that the answer is unknown [default: unknown for registers and
    /// counters in EDN files and Jepsen logs, and absent otherwise]
    #[arg(long, value_name = "AS", help_heading = READING)]
    nil_read: Option<NilRead>,
    /// How to read a string of digits, such as "4" [default: number]
    #[arg(long, value_name = "AS", help_heading = READING)]
    digits: Option<Digits>,
    /// How to handle spaces around a cell [default: trim]
    #[arg(long, value_name = "HOW", help_heading = READING)]
    spaces: Option<Spaces>,
    /// Whether a failed compare-and-set proves nothing, or compared the value and found a different one. Applies to Jepsen logs,
    /// and to records with a field such as "success" [default: nothing]
    #[arg(long, value_name = "AS", help_heading = READING)]
    failed_cas: Option<FailedCas>,
    /// Outcome of an operation that failed with a timeout or a lost connection [default: info, unless the record says fail]
    #[arg(long, value_name = "AS", help_heading = READING)]
    failed_timeout: Option<FailedTimeout>,
    /// Maximum number of search steps per key before the result is "undecided"
    #[arg(long, value_name = "N", default_value = "1000000000", value_parser = positive::<NonZeroU64>)]
    #[arg(help_heading = LIMITS)]
    pub(crate) steps: NonZeroU64,
    /// Keep all operations in memory, even beyond the usual limit of 4 million
    #[arg(long, help_heading = LIMITS)]
    pub(crate) in_memory: bool,
    /// Write an interactive timeline of the violation to this HTML file
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    pub(crate) html: Option<PathBuf>,
    /// Output format
    #[arg(long, default_value = "human", help_heading = OUTPUT)]
    pub(crate) format: CheckFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum CheckFormat {
    Human,
    Json,
}

/// Declares a `ValueEnum` for each line of the form `Name: Value, Value;`.
macro_rules! choices {
    ($($(#[doc = $doc:literal])* $choice:ident: $($value:ident),+;)+) => {$(
        $(#[doc = $doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
        pub(crate) enum $choice {
            $($value,)+
        }
    )+};
}

choices! {
    /// The values of `--input`.
    InputFormat: Csv, Json, Edn, JepsenLog;
    /// The values of `--model`.
    ModelName: Register, Lock, Set, Hash, Queue, Transactions, Counter, ListAppend;
    Order: Time, Lines;
    RoundingName: Down, Nearest, None;
    SameTime: Concurrent, Lines;
    NilRead: Absent, Unknown;
    Digits: Number, Text;
    Spaces: Trim, Keep;
    FailedCas: Nothing, Compared;
    FailedTimeout: Info, Fail;
}

impl CheckArguments {
    /// Whether `--order` says to order events by their position in the file instead of by their times.
    pub(crate) fn orders_by_lines(&self) -> bool {
        self.order == Some(Order::Lines)
    }

    fn rules(&self) -> Result<Option<Rules>, String> {
        let implied = self.isolation.map(|_| workloads::Workload::Transactions);
        let mut rules = Rules::new(self.workload.iter().copied().chain(implied));
        if rules.workloads.is_empty() {
            return match self.properties.first() {
                Some(name) => Err(format!("--without {name} needs --workload")),
                None => Ok(None),
            };
        }
        rules.promises.isolation = self.isolation.unwrap_or_default();
        self.allow.iter().try_for_each(|option| rules.allow(option))?;
        for name in &self.properties {
            let rule = Rule::ALL.iter().find(|rule| rule.name() == name);
            let rule = rule.ok_or_else(|| format!("--without {name}: no workload has this rule"))?;
            rules.off.extend([*rule]);
        }
        Ok(Some(rules))
    }

    /// Converts the arguments to the checker's options. Fails if a value of `--allow` or `--without` is invalid.
    pub(crate) fn options(&self) -> Result<FileOptions, String> {
        let mut options = FileOptions::default();
        options.rules = self.rules()?;
        options.reading.format = self.input.map(|input| match input {
            InputFormat::Csv => Format::Csv,
            InputFormat::Json => Format::Json,
            InputFormat::Edn => Format::Edn,
            InputFormat::JepsenLog => Format::JepsenLog,
        });
        options.reading.columns.clone_from(&self.column);
        options.reading.outcomes.clone_from(&self.outcome);
        options.reading.operations.clone_from(&self.operation);
        options.reading.values.clone_from(&self.value);
        options.reading.units.clone_from(&self.unit);
        options.reading.rounding = self.rounding.map(|rounding| match rounding {
            RoundingName::Down => Rounding::Down,
            RoundingName::Nearest => Rounding::Nearest,
            RoundingName::None => Rounding::None,
        });
        options.reading.orders_same_time = self.same_time == Some(SameTime::Lines);
        let names_time = self.column.iter().any(|(role, _)| *role == Role::Time);
        options.reading.uses_times = match self.order {
            Some(order) => Some(order == Order::Time),
            None if names_time => Some(true),
            None => None,
        };
        options.reading.is_nil_unknown = self.nil_read.map(|read| read == NilRead::Unknown);
        options.reading.are_digits_text = self.digits == Some(Digits::Text);
        options.reading.keeps_spaces = self.spaces == Some(Spaces::Keep);
        options.reading.has_failed_cas_compared = self.failed_cas == Some(FailedCas::Compared);
        options.reading.is_failed_timeout_unknown =
            self.failed_timeout.map(|outcome| outcome == FailedTimeout::Info);
        let conventions = [
            (self.same_time == Some(SameTime::Concurrent)).then_some(Convention::SameTimeIsConcurrent),
            (self.digits == Some(Digits::Number)).then_some(Convention::DigitsAreNumbers),
            (self.spaces == Some(Spaces::Trim)).then_some(Convention::SpacesAreTrimmed),
            (self.failed_cas == Some(FailedCas::Nothing)).then_some(Convention::FailedCasComparedNothing),
        ];
        options.confirmed.extend(conventions.into_iter().flatten());
        options.workload = self.model.map(|model| match model {
            ModelName::Register => Workload::Standard(StandardModel::Register),
            ModelName::Lock => Workload::Standard(StandardModel::Lock),
            ModelName::Set => Workload::Standard(StandardModel::Set),
            ModelName::Hash => Workload::Standard(StandardModel::Hash),
            ModelName::Queue => Workload::Standard(StandardModel::Queue),
            ModelName::Transactions => Workload::Standard(StandardModel::Transactions),
            ModelName::Counter => Workload::Counter,
            ModelName::ListAppend => Workload::ListAppend,
        });
        options.initial = self.initial.as_deref().and_then(|value| Data::of_word(value).to_value());
        options.is_initial_unknown = self.unknown_initial;
        options.budget.steps = self.steps.get();
        options.in_memory = self.in_memory;
        Ok(options)
    }
}

/// A clap parser that accepts the name of any value in `all`.
fn named<T: Copy + Send + Sync>(
    all: &'static [T],
    name: fn(T) -> &'static str,
) -> impl TypedValueParser<Value = T> {
    let find = move |given: String| {
        *all.iter().find(|value| name(**value) == given).expect("it is a possible value")
    };
    PossibleValuesParser::new(all.iter().map(|value| name(*value))).map(find)
}

/// Reads a value of `--column`.
fn column(text: &str) -> Result<(Role, String), String> {
    let find = |(given_role, field): (&str, &str)| {
        let (role, _) = Role::named().find(|(_, name)| *name == given_role)?;
        Some((role, field.to_owned()))
    };
    text.split_once('=').and_then(find).ok_or_else(|| {
        let roles: Vec<&str> = Role::named().map(|(_, name)| name).collect();
        format!("write ROLE=NAME, such as key=account; the roles are {}", roles.join(", "))
    })
}

/// Reads a value of `--outcome`.
fn outcome(text: &str) -> Result<(EventKind, String), &'static str> {
    let kinds = [EventKind::Invoke, EventKind::Ok, EventKind::Fail, EventKind::Info];
    let find = |(name, word): (&str, &str)| {
        Some((kinds.into_iter().find(|kind| kind.name() == name)?, word.to_owned()))
    };
    text.split_once('=')
        .and_then(find)
        .ok_or("write TYPE=WORD, such as fail=busy; the types are invoke, ok, fail, info")
}

/// Reads a value of `--operation`.
fn operation(text: &str) -> Result<(Function, String), String> {
    let find = |(name, word): (&str, &str)| Some((Function::of_name(name)?, word.to_owned()));
    text.split_once('=').and_then(find).ok_or_else(|| {
        let names: Vec<&str> = Function::NAMES.iter().map(|names| names[0]).collect();
        format!("write NAME=WORD, such as read=fetch; the names are {}", names.join(", "))
    })
}

/// Reads a value of `--value`.
fn value(text: &str) -> Result<(ValueMeaning, String), &'static str> {
    let find = |(given_meaning, word): (&str, &str)| {
        let (meaning, _) = ValueMeaning::named().find(|(_, name)| *name == given_meaning)?;
        Some((meaning, word.to_owned()))
    };
    text.split_once('=')
        .and_then(find)
        .ok_or("write AS=WORD, such as nil=-1; the meanings are nil, text, unknown, true, false")
}

/// Reads a value of `--unit`.
fn unit(text: &str) -> Result<(String, Unit), &'static str> {
    let find = |(name, unit): (&str, &str)| Some((name.to_owned(), Unit::of_name(unit)?));
    text.rsplit_once('=').and_then(find).ok_or("write NAME=UNIT, such as end=us; the units are s, ms, us, ns")
}
