//! Finds where a process is not deterministic: gives the inputs of a run to other processes, and compares the outputs.

use super::batch::exchange_batch;
use super::child::Child;
use super::connection::Placement;
use super::input::{RESET, append_to_batch};
use super::line::{quote, quote_line};
use super::{Exchange, ProcessSystem};
use crate::base::property::Violation;
use crate::base::randomness::Randomness;
use crate::base::time::Span;
use crate::engine::report::RunReport;
use crate::engine::run::{DeterminismCheck, Settings};
use crate::scenario::Scenario;
use crate::scenario::model::{Action, TimelineEvent, Workload};
use crate::scenario::scalar::Target;
use serde_json::Value;
use std::collections::BTreeSet;

const RANDOMNESS: &str = "a second process gives another output. Does it use a clock, randomness that does not come from \
                          `seed`, or the order of a hash map?";
const SURVIVES_RESET: &str =
    "a process that has served another run gives another output. Does some state survive `reset`?";
const SHARED_STATE: &str = "a process that serves only this node gives another output. Do the nodes share state, such as one \
                            random generator?";
const BATCHES: &str = "the process gives another output in a batch. Does it keep the nodes of each `run` apart, also at \
                       `reset`?";

/// The number of bytes that a report quotes before the first difference.
const CONTEXT_BYTES: usize = 80;

/// Why the check has failed.
pub(crate) enum DeterminismFailure {
    /// The first line that differs, with the likely cause.
    Differs(String),
    /// A process has ended, hung or broken the protocol, so that there was no output to compare.
    NoOutput(String),
}

impl DeterminismFailure {
    fn no_output(part: &str, position: usize, violation: &Violation) -> Self {
        Self::NoOutput(format!("at line {} of the check of {part}, {}", position + 1, violation.detail))
    }

    fn into_text(self) -> String {
        let (Self::Differs(text) | Self::NoOutput(text)) = self;
        text
    }
}

/// The position of the first input that gets another output, and that output.
type Difference = Option<(usize, String)>;

impl DeterminismCheck for ProcessSystem {
    fn run_again(&self, scenario: &Scenario, seed: u64, settings: Settings<'_>) -> RunReport {
        let connection = self.connect(scenario, Placement::ProcessPerNode);
        self.run(connection, scenario, &mut Randomness::seeded(seed), settings).0
    }

    fn first_difference(&self, scenario: &Scenario, seed: u64, settings: Settings<'_>) -> Option<String> {
        self.compare(self.transcript_with(scenario, seed, settings)).err().map(DeterminismFailure::into_text)
    }
}

impl ProcessSystem {
    /// Gives the inputs of a transcript to other processes.
    fn compare(&self, mut transcript: Vec<Exchange>) -> Result<(), DeterminismFailure> {
        // Each replay would wait for a hang again.
        transcript.pop_if(|last| last.output.is_none());
        let transcript = &transcript[..];
        let start_child = || {
            self.pool.start_child().map_err(|Violation { detail, .. }| {
                DeterminismFailure::Differs(format!(
                    "a second process does not start, although the first did: {detail}"
                ))
            })
        };
        let blame = |cause, difference: Difference| {
            difference.map_or(Ok(()), |(position, output)| {
                Err(DeterminismFailure::Differs(describe(cause, transcript, position, &output)))
            })
        };
        let mut child = start_child()?;
        if let Some((position, output)) = replay(&mut child, transcript, "a second process", |_| true)? {
            // The transcript may be that of a used process. Then new ones agree with each other.
            let mut of_new = transcript[..=position].to_vec();
            of_new[position].output = Some(output.clone());
            let agrees = |_| {
                matches!(
                    start_child()
                        .and_then(|mut child| replay(&mut child, &of_new, "a new process", |_| true)),
                    Ok(None)
                )
            };
            return blame(
                if (0..8).all(agrees) { SURVIVES_RESET } else { RANDOMNESS },
                Some((position, output)),
            );
        }
        // Every run ends with `reset`, and reports its failure as a violation. After a surplus line, the outputs of the
        // transcript would not belong to its inputs.
        if child.reset().is_err() {
            return Ok(());
        }
        blame(SURVIVES_RESET, replay(&mut child, transcript, "a second run after `reset`", |_| true)?)?;
        let mut differences = Vec::new();
        for node in BTreeSet::from_iter(transcript.iter().map(|exchange| exchange.node)) {
            let is_own = |exchange: &Exchange| exchange.node == node;
            differences.extend(replay(&mut start_child()?, transcript, "one process per node", is_own)?);
        }
        blame(SHARED_STATE, differences.into_iter().min())?;
        if self.hello.batches { blame(BATCHES, replay_in_batches(&mut child, transcript)?) } else { Ok(()) }
    }

    /// Checks on one short run with clients and a restart that the outputs depend on the inputs alone.
    ///
    /// # Errors
    /// The first line that differs, with the likely cause; or the line at which a process has ended.
    pub fn check_determinism(&self) -> Result<(), String> {
        self.compare_sample().map_err(DeterminismFailure::into_text)
    }

    pub(crate) fn compare_sample(&self) -> Result<(), DeterminismFailure> {
        self.compare(self.transcript(&self.sample(), 0))
    }

    /// A short scenario with clients, snapshots and a restart, as far as the system supports them.
    pub(super) fn sample(&self) -> Scenario {
        let at = |millis, action| TimelineEvent { at: Span::millis(millis), action };
        let mut sample = Scenario {
            duration: Span::seconds(2),
            workload: Some(Workload { clients: 2, ..Workload::default() }),
            timeline: vec![
                at(700, Action::Crash(vec![Target::Node(1)])),
                at(1_200, Action::Restart(vec![Target::Node(1)])),
            ],
            ..Scenario::named("sample", "Outputs depend on the inputs alone.")
        };
        (sample.cluster.snapshot_interval, sample.cluster.trailing_entries) = (10, 0);
        sample.cluster.nodes = self.description.declaration.voters_near(sample.cluster.nodes);
        sample.liveness.check = false;
        self.description.declaration.design.scale(&mut sample);
        self.description.adapt(sample.clone(), 0).unwrap_or(sample)
    }
}

/// Sends the selected inputs, in this `part` of the check.
fn replay(
    child: &mut Child,
    transcript: &[Exchange],
    part: &str,
    select: impl Fn(&Exchange) -> bool,
) -> Result<Difference, DeterminismFailure> {
    for (position, exchange) in transcript.iter().enumerate().filter(|(_, exchange)| select(exchange)) {
        child.pipes.take_stderr();
        let output = child.exchange(&exchange.input).map_err(|violation| {
            DeterminismFailure::no_output(part, position, &child.with_stderr(violation))
        })?;
        if differs(&output, exchange) {
            return Ok(Some((position, output)));
        }
    }
    Ok(None)
}

/// As [`replay`], for two runs at once, while a third one is reset again and again.
fn replay_in_batches(child: &mut Child, transcript: &[Exchange]) -> Result<Difference, DeterminismFailure> {
    let mut inputs = Vec::new();
    for (position, exchange) in transcript.iter().enumerate() {
        for (run, input) in [(1, &*exchange.input), (2, &exchange.input), (3, RESET)] {
            append_to_batch(&mut inputs, run, input);
        }
        let outputs = exchange_batch(child, &mut inputs, 3)
            .map_err(|violation| DeterminismFailure::no_output("batches", position, &violation))?;
        if let Some(output) = outputs.split('\n').take(2).find(|output| differs(output, exchange)) {
            return Ok(Some((position, output.to_owned())));
        }
    }
    Ok(None)
}

/// The order of keys does not matter, and text that is no JSON is a violation of its own.
fn differs(output: &str, first: &Exchange) -> bool {
    let json = |line: &str| serde_json::from_str::<Value>(line).ok();
    first.output.as_deref().is_some_and(|first| output != first && json(output) != json(first))
}

fn describe(cause: &str, transcript: &[Exchange], position: usize, second: &str) -> String {
    let Exchange { input, output, .. } = &transcript[position];
    let first = output.as_deref().unwrap_or_default();
    let common = first.bytes().zip(second.bytes()).take_while(|(one, other)| one == other).count();
    let start = first.floor_char_boundary(common.saturating_sub(CONTEXT_BYTES));
    let excerpt = |line: &str| format!("{}{}", if start == 0 { "" } else { "…" }, &line[start..]);
    let lines =
        [quote_line("input", input), quote("first", &excerpt(first)), quote("second", &excerpt(second))];
    format!("at line {} of the transcript, {cause}{}", position + 1, lines.concat())
}
