//! Tracks one attempt at a client operation, and replies to the simulator with its answer, refusal or unknown outcome.

use super::assertions::truth;
use super::requests::{Expected, Outcome, Question};
use super::shell::{Job, Shell};
use crate::kernel::Kernel;
use crate::process::Exit;
use crate::simulator::output::Ending;
use crate::simulator::protocol::Request;
use seaworthy_history::workloads::json::Access;
use seaworthy_history::workloads::{AnswerKind, OperationType};
use seaworthy_wire::commands::{Commands, Guarantee};
use seaworthy_wire::requests;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The exit code with which a command reports that its operation had no effect. It equals `ECONNREFUSED`.
const REFUSED: u8 = 111;

pub(super) struct Attempt {
    pub(super) request: Request,
    origin: Origin,
    /// The time until which the operation may wait for an entry or a message.
    pub(super) wait_ends: u64,
    /// The time at which the attempt times out.
    pub(super) deadline: u64,
    /// How many data packets the host had sent when the attempt began.
    sends_at_start: u64,
}

/// The fields of a workload's operation that the driver needs. It passes the other fields on unchanged.
#[derive(Deserialize)]
struct Command {
    #[serde(rename = "type")]
    operation: OperationType,
    #[serde(default)]
    wait_ms: u32,
    accesses: Option<Vec<Access>>,
}

/// Where an operation comes from, which decides how its answer is interpreted.
enum Origin {
    Workload(Command),
    /// The `commands` of a linearizable system.
    Register,
    /// The `commands` of another system, whose names mean nothing to the driver.
    User,
}

impl Attempt {
    pub(super) fn new(kernel: &Kernel, request: Request, commands: &Commands, timeout: u64) -> Self {
        let origin = match commands.guarantee {
            _ if commands.has_workloads => Origin::Workload(
                Command::deserialize(&request.command).expect("the simulator sends valid commands"),
            ),
            Some(Guarantee::Linearizability) => Origin::Register,
            _ => Origin::User,
        };
        let wait_ms = if let Origin::Workload(command) = &origin { command.wait_ms } else { 0 };
        let wait_ends = kernel.clock.now() + u64::from(wait_ms) * 1_000_000;
        Self {
            request,
            origin,
            wait_ends,
            deadline: wait_ends + timeout,
            sends_at_start: kernel.output.sends(),
        }
    }

    /// The operation's type, or `None` if the system file has no workloads.
    pub(super) fn operation(&self) -> Option<OperationType> {
        if let Origin::Workload(command) = &self.origin { Some(command.operation) } else { None }
    }

    /// The accesses of a transaction, or `None` for any other operation.
    pub(super) fn accesses(&self) -> Option<&[Access]> {
        if let Origin::Workload(command) = &self.origin { command.accesses.as_deref() } else { None }
    }

    pub(super) fn kind(&self) -> &str {
        self.request.command["type"].as_str().unwrap_or_default()
    }

    /// The fields of the command. Numbers become text, as a server stores them, except for times and positions.
    pub(super) fn fields(&self) -> impl Iterator<Item = (&String, Value)> {
        let fields = self.request.command.as_object().into_iter().flatten();
        fields.map(|(name, value)| {
            let mut value = value.clone();
            match (self.operation(), name.as_str()) {
                (Some(_), "wait_ms" | "lease_ms") | (Some(OperationType::Subscribe), _) => {}
                (Some(OperationType::Transaction), _) => {
                    let accesses = value.as_array_mut().into_iter().flatten();
                    accesses.filter_map(|access| access.get_mut("value")).for_each(number_to_text);
                }
                _ => number_to_text(&mut value),
            }
            (name, value)
        })
    }

    /// Describes the operation for the request that performs it. `keys` is that request's entry in the system file.
    pub(super) fn question(&self, keys: &requests::Request) -> Question {
        let expected = match self.origin {
            Origin::User if keys.equals.is_some() => Expected::Done,
            Origin::User if self.kind() == "read" || keys.missing.is_some() => Expected::OptionalValue,
            Origin::User => Expected::Value,
            Origin::Workload(_) | Origin::Register => self.expected_of_known_operation(),
        };
        let Request { to, client, sequence, .. } = self.request;
        let mut variables =
            BTreeMap::from_iter(self.fields().map(|(name, value)| (name.to_uppercase(), value)));
        variables.extend([("CLIENT".into(), client.into()), ("SEQUENCE".into(), sequence.into())]);
        // Wait at least 1 ms, because Redis treats a wait of 0 as unlimited.
        if let Some(wait) = variables.get("WAIT_MS").and_then(Value::as_u64).map(|wait| wait.max(1)) {
            variables.insert("WAIT_SECONDS".into(), format!("{}.{:03}", wait / 1_000, wait % 1_000).into());
        }
        let accesses = self.accesses().unwrap_or_default().to_vec();
        Question { node: to, expected, only_reads: self.only_reads(), variables, accesses }
    }

    /// The kind of answer that an operation of a workload or of a register has.
    fn expected_of_known_operation(&self) -> Expected {
        let workload_answer = self.operation().map(|operation| operation.row().answer);
        match (workload_answer, self.kind()) {
            (Some(AnswerKind::Lists | AnswerKind::Position), _) => Expected::Value,
            (_, "cas") | (Some(AnswerKind::Accepted), _) => Expected::Swapped,
            (Some(AnswerKind::Grant), _) => Expected::Grant,
            (_, "delete") | (Some(_), "release") => Expected::Deleted,
            (_, "read") | (Some(AnswerKind::Value | AnswerKind::Sum | AnswerKind::OptionalPosition), _) => {
                Expected::OptionalValue
            }
            _ => Expected::Done,
        }
    }

    /// Replies to the simulator with the outcome of a finished request.
    pub(super) fn conclude(&self, kernel: &mut Kernel, outcome: Outcome) {
        match outcome {
            Outcome::Answer(answer) => self.answer(kernel, answer, None),
            Outcome::Mistake(mistake) => self.blame(kernel, &mistake),
            Outcome::Refused(ref cause) | Outcome::Unknown(ref cause) => {
                let is_refused = matches!(outcome, Outcome::Refused(_));
                let how = if is_refused { "is refused" } else { "has failed" };
                kernel.output.print(format!("{} {how}: {cause}\n", self.name()).as_bytes());
                self.end_without_answer(kernel, is_refused);
            }
        }
    }

    /// Replies with an answer. A workload's answers are mostly left as they are, because the simulator converts and
    /// checks them.
    pub(super) fn answer(&self, kernel: &mut Kernel, answer: Value, versions: Option<Value>) {
        let answer = match (&self.origin, self.kind(), answer) {
            (Origin::Workload(Command { operation: OperationType::Cas, .. }), _, answer)
            | (Origin::Register, "cas", answer) => {
                let text = answer.as_str().map_or_else(|| answer.to_string(), str::to_owned);
                let Some(truth) = truth(&text) else {
                    let mistake = format!("its answer must be true, false, 1 or 0, and is {answer}");
                    return self.blame(kernel, &mistake);
                };
                truth.into()
            }
            (Origin::Register, "read", Value::String(text)) => register_value(text),
            (Origin::Register, "read", answer) | (Origin::Workload(_) | Origin::User, _, answer) => answer,
            (Origin::Register, ..) => "ok".into(),
        };
        let mut reply = json!({"answer": answer});
        if let Some(versions) = versions {
            reply["versions"] = versions;
        }
        self.reply(kernel, reply);
    }

    /// Answers a `subscribe` or a `receive` whose subscription is gone.
    pub(super) fn answer_ended(&self, kernel: &mut Kernel) {
        self.answer(kernel, json!({"entries": [], "ended": true}), None);
    }

    /// Replies for a command that has failed, or that still runs at the deadline.
    ///
    /// `is_alone` says that the host has no other command that could send its request.
    pub(super) fn fail(&self, kernel: &mut Kernel, shell: &Shell, job: &mut Job, is_alone: bool) {
        let exit = job.exit(kernel);
        if let Some(cause) = exit.and_then(|exit| shell.missing_command(kernel, exit)) {
            return self.blame(kernel, &cause);
        }
        let how =
            exit.map_or_else(|| "no answer within `client_timeout`".to_owned(), |exit| exit.to_string());
        kernel.output.print(format!("{} has failed: {how}\n", self.name()).as_bytes());
        // The operation had no effect if no data left the host, and no process remains that could still send it.
        let was_never_sent =
            kernel.output.sends() == self.sends_at_start && is_alone && !job.has_processes(kernel);
        self.end_without_answer(kernel, was_never_sent || matches!(exit, Some(Exit::Code(REFUSED))));
    }

    fn only_reads(&self) -> bool {
        match self.operation() {
            // A `receive` may have consumed entries from its subscription.
            Some(OperationType::Receive) => false,
            Some(operation) => operation.row().only_reads,
            None => self.kind() == "read",
        }
    }

    /// Reports that the operation was never begun.
    pub(super) fn refuse(&self, kernel: &mut Kernel) {
        let is_refused = true;
        self.end_without_answer(kernel, is_refused);
    }

    /// Reports a refusal if the operation can't have had an effect, and an unknown outcome otherwise.
    pub(super) fn end_without_answer(&self, kernel: &mut Kernel, is_refused: bool) {
        let has_no_effect = is_refused || self.only_reads();
        self.reply(kernel, if has_no_effect { json!({"refused": true}) } else { json!({"unknown": true}) });
    }

    /// Ends the run for a mistake in the system file.
    pub(super) fn blame(&self, kernel: &mut Kernel, mistake: &str) {
        kernel.output.end(Ending::Error(format!("{} cannot be performed: {mistake}", self.name())));
    }

    fn reply(&self, kernel: &mut Kernel, mut reply: Value) {
        reply["token"] = self.request.token.into();
        kernel.output.reply(reply);
    }

    fn name(&self) -> String {
        format!("the {} at n{}", self.kind(), self.request.to)
    }
}

/// Converts the text that a read returned to a register value. Text that isn't a plain integer stays as it is, so that
/// the checker reports a value that no client wrote.
fn register_value(text: String) -> Value {
    match text.parse::<i64>() {
        _ if text.is_empty() => Value::Null,
        Ok(number) if number.to_string() == text => number.into(),
        _ => text.into(),
    }
}

fn number_to_text(value: &mut Value) {
    if value.is_number() {
        *value = value.to_string().into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_plain_spelling_of_a_number_is_that_number() {
        let values = ["", "7", "-7", "07", "+7", "7 ", "x"].map(|text| register_value(text.into()));
        assert_eq!(Value::from_iter(values), json!([null, 7, -7, "07", "+7", "7 ", "x"]));
    }
}
