//! Finds where a process is not deterministic: gives the inputs of a run to other processes, and compares the outputs.

use super::batch::exchange_batch;
use super::child::Child;
use super::connection::Placement;
use super::input::{RESET, append_to_batch};
use super::line::quote;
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
                       `reset`, and answer `flush`?";

/// The number of bytes that a report quotes before the first difference.
const CONTEXT_BYTES: usize = 80;

impl DeterminismCheck for ProcessSystem {
    fn run_again(&self, scenario: &Scenario, seed: u64, settings: Settings<'_>) -> RunReport {
        let connection = self.connect(scenario, Placement::ProcessPerNode);
        self.run(connection, scenario, &mut Randomness::seeded(seed), settings).0
    }

    fn first_difference(&self, scenario: &Scenario, seed: u64, settings: Settings<'_>) -> Option<String> {
        let mut transcript = self.transcript_with(scenario, seed, settings);
        // Each replay would wait for a hang again.
        transcript.pop_if(|last| last.output.is_none());
        self.compare(&transcript).unwrap_or_else(|violation| {
            Some(format!("a second process does not start, although the first did: {}", violation.detail))
        })
    }
}

impl ProcessSystem {
    /// The first line of a transcript for which another process gives another output. Fails if one does not start.
    fn compare(&self, transcript: &[Exchange]) -> Result<Option<String>, Violation> {
        let mut child = self.pool.start_child()?;
        if let Some((position, output)) = replay(&mut child, transcript, |_| true) {
            // The transcript may be that of a used process. Then new ones agree with each other.
            let mut of_new = transcript[..=position].to_vec();
            of_new[position].output.clone_from(&output);
            let agrees = |_| {
                self.pool.start_child().is_ok_and(|mut child| replay(&mut child, &of_new, |_| true).is_none())
            };
            let cause = if (0..8).all(agrees) { SURVIVES_RESET } else { RANDOMNESS };
            return Ok(Some(describe(cause, transcript, position, output)));
        }
        // Every run ends with `reset`, and reports its failure as a violation. After a surplus line, the outputs of the
        // transcript would not belong to its inputs.
        if child.reset().is_err() {
            return Ok(None);
        }
        if let Some((position, output)) = replay(&mut child, transcript, |_| true) {
            return Ok(Some(describe(SURVIVES_RESET, transcript, position, output)));
        }
        let mut differences = Vec::new();
        for node in BTreeSet::from_iter(transcript.iter().map(|exchange| exchange.node)) {
            differences
                .extend(replay(&mut self.pool.start_child()?, transcript, |exchange| exchange.node == node));
        }
        if let Some((position, output)) = differences.into_iter().min() {
            return Ok(Some(describe(SHARED_STATE, transcript, position, output)));
        }
        let in_batches = self.hello.batches.then(|| replay_in_batches(&mut child, transcript)).flatten();
        Ok(in_batches.map(|(position, output)| describe(BATCHES, transcript, position, output)))
    }

    /// Checks on one short run with clients and a restart that the outputs depend on the inputs alone.
    ///
    /// # Errors
    /// The first line that differs, with the likely cause.
    pub fn check_determinism(&self) -> Result<(), String> {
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
        sample.cluster.nodes = sample.cluster.nodes.max(self.description.declaration.capabilities.min_voters);
        sample.liveness.check = false;
        let sample = self.description.adapt(sample.clone(), 0).unwrap_or(sample);
        self.first_difference(&sample, 0, Settings::of(&self.description)).map_or(Ok(()), Err)
    }
}

/// Sends the selected inputs. Returns the position of the first that gets another output, and that output.
fn replay(
    child: &mut Child,
    transcript: &[Exchange],
    select: impl Fn(&Exchange) -> bool,
) -> Option<(usize, Option<String>)> {
    transcript.iter().enumerate().filter(|(_, exchange)| select(exchange)).find_map(|(position, exchange)| {
        let output = child.exchange(&exchange.input).ok();
        differs(&output, &exchange.output).then_some((position, output))
    })
}

/// As [`replay`], for two runs at once, while a third one is reset again and again.
fn replay_in_batches(child: &mut Child, transcript: &[Exchange]) -> Option<(usize, Option<String>)> {
    let mut inputs = Vec::new();
    transcript.iter().enumerate().find_map(|(position, exchange)| {
        for (run, input) in [(1, &*exchange.input), (2, &exchange.input), (3, RESET)] {
            append_to_batch(&mut inputs, run, input);
        }
        let Some(outputs) = exchange_batch(child, &mut inputs, 3) else { return Some((position, None)) };
        let mut outputs = outputs.split('\n').take(2).map(|line| Some(line.to_owned()));
        outputs.find(|output| differs(output, &exchange.output)).map(|output| (position, output))
    })
}

/// The order of keys does not matter, and text that is no JSON is a violation of its own.
fn differs(one: &Option<String>, other: &Option<String>) -> bool {
    let json = |line: &Option<String>| line.as_ref().map(|line| serde_json::from_str::<Value>(line).ok());
    one != other && json(one) != json(other)
}

fn describe(cause: &str, transcript: &[Exchange], position: usize, other: Option<String>) -> String {
    let Exchange { input, output, .. } = &transcript[position];
    let [first, second] = [output.clone(), other].map(|line| line.unwrap_or_else(|| "nothing".into()));
    let common = first.bytes().zip(second.bytes()).take_while(|(one, other)| one == other).count();
    let start = first.floor_char_boundary(common.saturating_sub(CONTEXT_BYTES));
    let excerpt = |line: &str| format!("{}{}", if start == 0 { "" } else { "…" }, &line[start..]);
    let lines = [quote("input", input), quote("first", &excerpt(&first)), quote("second", &excerpt(&second))];
    format!("at line {} of the transcript, {cause}{}", position + 1, lines.concat())
}
