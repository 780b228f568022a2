//! The options of `seaworthy check`, and their help.

use super::argument_values::positive;
use clap::{Args, ValueEnum};
use seaworthy_history::formats::Format;
use seaworthy_history::report::StandardModel;
use std::num::NonZeroU64;
use std::path::PathBuf;

const CHECK_EXAMPLES: &str = "\
A history lists what clients asked for and which answers they got. It is
linearizable if the answers could come from a system that carries out one
operation after another. For a violation, the command prints the operations that
contradict each other. docs/check.md shows how to record a history.

The format of a file is recognised. An operation is two events:
  csv         3,invoke,write,7,1250
              process, type, operation, value, time; a first line may name the
              columns, also key and position
  json        {\"process\": 3, \"type\": \"ok\", \"f\": \"read\", \"value\": 7}
  edn         {:process 3, :type :ok, :f :read, :value 7}
  jepsen-log  INFO  jepsen.util - 3  :ok  :read  7
The type is invoke at the start. At the end it is ok, fail if the operation had
no effect, or info if that is unknown. Files may be compressed (gzip or zstd).

Examples:
  seaworthy check history.csv
  seaworthy check histories/ --format json
  seaworthy check history.edn --html history.html";

#[derive(Debug, Args)]
#[command(after_help = CHECK_EXAMPLES)]
pub(super) struct CheckArguments {
    /// Files, folders of them, or "-" for standard input
    #[arg(value_name = "FILE", required = true)]
    pub(super) files: Vec<String>,
    /// Format of the files [default: recognised]
    #[arg(long, value_name = "FORMAT")]
    pub(super) input: Option<InputFormat>,
    /// What the system is [default: recognised by its operations]
    #[arg(long)]
    pub(super) model: Option<ModelName>,
    /// Value of all registers at the start [default: nil; in EDN 0, or "" with :key]
    #[arg(long, value_name = "VALUE", allow_hyphen_values = true)]
    pub(super) initial: Option<String>,
    /// Maximum number of steps for each key, before the result is "undecided"
    #[arg(long, value_name = "N", default_value = "1000000000", value_parser = positive::<NonZeroU64>)]
    pub(super) steps: NonZeroU64,
    /// Keep all operations in memory, also if there are more than a million
    #[arg(long)]
    pub(super) in_memory: bool,
    /// Write an interactive timeline of the violation to this HTML file
    #[arg(long, value_name = "FILE")]
    pub(super) html: Option<PathBuf>,
    /// Output format
    #[arg(long, default_value = "human")]
    pub(super) format: CheckFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum CheckFormat {
    Human,
    Json,
}

macro_rules! names {
    ($(#[doc = $doc:literal])* $names:ident for $values:ident: $($name:ident),+) => {
        $(#[doc = $doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
        pub(super) enum $names {
            $($name,)+
        }

        impl From<$names> for $values {
            fn from(name: $names) -> Self {
                match name {
                    $($names::$name => Self::$name,)+
                }
            }
        }
    };
}

names! {
    /// The values of `--input`.
    InputFormat for Format: Csv, Json, Edn, JepsenLog
}

names! {
    /// The values of `--model`.
    ModelName for StandardModel: Register, Lock, Set, Hash, Queue, Transactions
}
