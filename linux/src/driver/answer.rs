//! One attempt at an operation, and the reply for each way in which it can end.

use super::shell::{Job, Shell};
use crate::kernel::Kernel;
use crate::output::Ending;
use crate::process::Exit;
use crate::protocol::Request;
use crate::system_file::Guarantee;
use serde_json::{Value, json};

/// The exit code with which a command says that its operation has had no effect. It is the number of `ECONNREFUSED`.
const REFUSED: u8 = 111;

pub(super) struct Attempt {
    pub(super) request: Request,
    /// The time at which it is given up.
    pub(super) deadline: u64,
    /// The packets with data that the host had sent before it.
    sends: u64,
}

impl Attempt {
    pub(super) fn new(kernel: &Kernel, request: Request, timeout: u64) -> Self {
        Self { request, deadline: kernel.clock.now() + timeout, sends: kernel.output.sends() }
    }

    pub(super) fn kind(&self) -> &str {
        self.request.command["type"].as_str().unwrap_or_default()
    }

    /// The fields of its command. A number becomes text, as a server stores it.
    pub(super) fn fields(&self) -> impl Iterator<Item = (&String, Value)> {
        let fields = self.request.command.as_object().into_iter().flatten();
        fields.map(|(name, value)| {
            (name, if value.is_number() { value.to_string().into() } else { value.clone() })
        })
    }

    /// Replies with `reply`, which has an `answer`.
    pub(super) fn answer(&self, kernel: &mut Kernel, guarantee: Option<Guarantee>, mut reply: Value) {
        if guarantee == Some(Guarantee::Linearizability) {
            reply["answer"] = match (self.kind(), reply["answer"].take()) {
                ("read", Value::String(text)) => register_value(text),
                ("read", other) => other,
                ("cas", answer) => match truth(&answer) {
                    Some(truth) => truth.into(),
                    None => {
                        return self.blame(
                            kernel,
                            &format!("its answer must be true, false, 1 or 0, and is {answer}"),
                        );
                    }
                },
                _ => "ok".into(),
            };
        }
        self.reply(kernel, reply);
    }

    /// Replies for a command that has failed, or that still runs at the deadline.
    pub(super) fn fail(&self, kernel: &mut Kernel, shell: &Shell, job: &mut Job) {
        let exit = job.exit(kernel);
        if let Some(cause) = exit.and_then(|exit| shell.missing_command(kernel, exit)) {
            return self.blame(kernel, &cause);
        }
        let how =
            exit.map_or_else(|| "no answer within `client_timeout`".to_owned(), |exit| exit.to_string());
        kernel.output.print(format!("{} has failed: {how}\n", self.name()).as_bytes());
        // No node has heard of the operation, and no process is left that could tell one.
        let was_never_sent = kernel.output.sends() == self.sends && !job.has_processes(kernel);
        self.end_without_answer(kernel, was_never_sent || matches!(exit, Some(Exit::Code(REFUSED))));
    }

    pub(super) fn end_without_answer(&self, kernel: &mut Kernel, is_refused: bool) {
        let has_no_effect = is_refused || self.kind() == "read";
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

/// Any other text stays as it is, so that the checker reports a value that no client has written.
fn register_value(text: String) -> Value {
    match text.parse::<i64>() {
        _ if text.is_empty() => Value::Null,
        Ok(number) if number.to_string() == text => number.into(),
        _ => text.into(),
    }
}

fn truth(answer: &Value) -> Option<bool> {
    match answer.as_str().map_or_else(|| answer.to_string(), str::to_owned).as_str() {
        "true" | "1" => Some(true),
        "false" | "0" => Some(false),
        _ => None,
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
