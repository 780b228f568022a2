//! The JSON formats of a saved run's result, trace and history.

use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::{CommandText, Completion, HistoryEvent, OperationId, RecordedEvent};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::report::RunRecord;
use seaworthy_engine::engine::trace::TraceLine;
use seaworthy_engine::scenarios::model::ReadModeName;
use serde::{Deserialize, Serialize};

/// The content of `result.json`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ResultRecord {
    /// The version of the simulator that made the run.
    pub version: String,
    /// The command for the program or test that produced the run. Empty in files from earlier versions.
    #[serde(default)]
    pub program: String,
    /// Seed, verdict and counts of the run.
    #[serde(flatten)]
    pub run: RunRecord,
}

/// One line of the trace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TraceRecord {
    /// Virtual time, such as `"3.39s"`.
    pub at: Span,
    /// Number of the step.
    pub step: u64,
    /// The node's number, or `None` if the event doesn't belong to a node.
    pub node: Option<u64>,
    /// What happened, such as `n1@3 ⇨ leader`.
    pub text: String,
}

/// One line of the history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HistoryRecord {
    /// Number of the client.
    pub process: u32,
    /// Number of the operation, from 0, in order of invocation.
    pub op: u64,
    /// `invoke` when the operation begins, and `ok`, `fail` or `info` when it ends.
    #[serde(rename = "type")]
    pub kind: HistoryKind,
    /// The key that the command reads or writes.
    pub key: String,
    /// The command, as it is typed at the prompt.
    pub command: String,
    /// The read mode, if it is not the default. A stale read need not be linearizable with the other operations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub read: Option<ReadModeName>,
    /// The answer, as it is shown at the prompt; `None` unless `type` is `ok`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answer: Option<String>,
    /// Virtual nanoseconds since the start of the run.
    pub time: u64,
}

/// The type of a history event. Files use the same names as Jepsen and its tools.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HistoryKind {
    /// The operation starts.
    Invoke,
    /// The operation was answered.
    Ok,
    /// The operation had no effect.
    #[serde(rename = "fail")]
    Failed,
    /// The outcome is unknown: the operation may still take effect.
    #[serde(rename = "info")]
    Unknown,
}

impl From<&TraceLine> for TraceRecord {
    fn from(line: &TraceLine) -> Self {
        Self {
            at: line.at.since_start(),
            step: line.step,
            node: line.node.map(NodeId::get),
            text: line.text.clone(),
        }
    }
}

impl TryFrom<TraceRecord> for TraceLine {
    type Error = String;

    fn try_from(record: TraceRecord) -> Result<Self, String> {
        let node = match record.node {
            None => None,
            Some(number) => Some(NodeId::try_new(number).ok_or("nodes are numbered from 1, not 0")?),
        };
        Ok(Self {
            at: Time::ZERO + record.at,
            step: record.step,
            node,
            text: record.text,
            record: None,
            event: None,
        })
    }
}

impl HistoryRecord {
    /// Converts a history into records. Each completion repeats its command, so that every line stands alone.
    pub fn all(history: &[RecordedEvent]) -> impl Iterator<Item = Self> {
        let mut open: SortedMap<OperationId, (&CommandText, ReadMode)> = SortedMap::new();
        history.iter().map(move |event| match event {
            HistoryEvent::Invoked { operation, client, command, mode, at } => {
                open.insert(*operation, (command, *mode));
                Self::new(client.0, *operation, HistoryKind::Invoke, (command, *mode), None, *at)
            }
            HistoryEvent::Completed { operation, client, completion, at } => {
                let request =
                    open.remove(operation).expect("an operation is invoked before it ends, and ends once");
                let (kind, answer) = match completion {
                    Completion::Ok(answer) => (HistoryKind::Ok, Some(answer)),
                    Completion::Failed => (HistoryKind::Failed, None),
                    Completion::Unknown => (HistoryKind::Unknown, None),
                };
                Self::new(client.0, *operation, kind, request, answer, *at)
            }
        })
    }

    fn new(
        process: u32,
        operation: OperationId,
        kind: HistoryKind,
        (command, mode): (&CommandText, ReadMode),
        answer: Option<&String>,
        at: Time,
    ) -> Self {
        Self {
            process,
            op: operation.0,
            kind,
            key: command.key.clone(),
            command: command.text.clone(),
            read: ReadModeName::non_default(mode),
            answer: answer.cloned(),
            time: at.0,
        }
    }
}
