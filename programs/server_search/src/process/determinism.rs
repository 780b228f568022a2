//! Finds where a process is not deterministic. It replays the inputs of a run in different arrangements, and compares
//! the outputs.

use super::batch::exchange_batch;
use super::child::Child;
use super::input::{RESET, append_to_batch};
use super::line::{internal_error_in, quote, quote_line};
use super::{Exchange, ProcessSystem, SAMPLE_BYTES_MAX, TRANSCRIPT_BYTES_MAX};
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::collections::sorted_map::{SortedMap, SortedSet};
use seaworthy_engine::base::property::Violation;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::Settings;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, TimelineEvent, Workload};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_process::connection::Placement;
use seaworthy_search::simulator::DeterminismCheck;
use serde_json::Value;

const RANDOMNESS: &str = "a second process produces different output. Does it use a clock, randomness that does not \
                          come from `seed`, or the iteration order of a hash map?";
const SURVIVES_RESET: &str = "a process that has already served another run produces different output. Does some state survive `reset`?";
const SHARED_STATE: &str = "a process that serves only this node produces different output. Do the nodes share state, \
                            such as a random number generator?";
const BATCHES: &str = "the process produces different output in a batch. Does it keep the nodes of each `run` \
                       separate, including on `reset`?";

/// A difference is blamed on `reset` only if this many new processes agree with each other.
const AGREEING_PROCESSES: usize = 8;
/// The number of bytes that a report quotes before the first difference.
const CONTEXT_BYTES: usize = 80;

/// Why the check has failed.
pub enum DeterminismFailure {
    /// The first line that differs, with the likely cause.
    Differs(String),
    /// A process has ended, hung or broken the protocol, so that there was no output to compare.
    NoOutput(String),
}

impl DeterminismFailure {
    fn no_output(part: &str, position: usize, violation: &Violation) -> Self {
        Self::NoOutput(format!("at line {} while checking {part}, {}", position + 1, violation.detail))
    }

    fn into_text(self) -> String {
        let (Self::Differs(text) | Self::NoOutput(text)) = self;
        text
    }
}

/// The position of the first input that gets another output, and that output.
type Difference = Option<(usize, String)>;

impl DeterminismCheck for ProcessSystem {
    fn run_again(
        &self,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        self.run(self.connect(scenario, Placement::ProcessPerNode), scenario, random, settings)
    }

    fn first_difference(&self, scenario: &Scenario, seed: u64, settings: Settings<'_>) -> Option<String> {
        self.programs().zip([Version::New, Version::Old]).find_map(|(program, version)| {
            let (_, _, transcript) =
                self.run_with_transcript(version, TRANSCRIPT_BYTES_MAX, scenario, seed, settings);
            let failure = program.compare(&without_unanswered_input(transcript)).err()?;
            Some(self.naming(program, failure).into_text())
        })
    }

    fn disturbance(&self) -> Option<&'static str> {
        self.code_observer.as_ref()?.uses_copies().then_some(
            "This sweep sets breakpoints to measure coverage. If the program reads its own code, write `code_coverage = false` \
             in the system file.",
        )
    }
}

impl ProcessSystem {
    fn compare(&self, transcript: &[Exchange]) -> Result<(), DeterminismFailure> {
        self.compare_in_place(transcript).and_then(|()| self.compare_with_new_process(transcript))
    }

    /// Replays a transcript in the process that produced it. Another process is started only if there is a difference.
    pub fn compare_in_place(&self, transcript: &[Exchange]) -> Result<(), DeterminismFailure> {
        if self.hello.server.is_some() {
            return self.compare_starts(transcript);
        }
        let Some(used) = self.pool.take_idle() else {
            let used = self.compare_second_process(transcript)?;
            return used.map_or(Ok(()), |used| self.compare_placements(used, transcript));
        };
        self.unless_random(self.compare_placements(used, transcript), transcript)
    }

    /// Replays each node alone in a new process. This finds what a process decides only once, such as the order of its
    /// hash maps or something that its first node sets up.
    pub fn compare_with_new_process(&self, transcript: &[Exchange]) -> Result<(), DeterminismFailure> {
        if self.hello.server.is_some() {
            return Ok(());
        }
        let mut child = self.start_further_child()?;
        self.unless_random(compare_nodes_alone(&mut child, transcript), transcript)?;
        self.give_back(child);
        Ok(())
    }

    /// Randomness shows in every comparison, so it must be ruled out before another cause is blamed.
    fn unless_random(
        &self,
        result: Result<(), DeterminismFailure>,
        transcript: &[Exchange],
    ) -> Result<(), DeterminismFailure> {
        let Err(failure) = result else { return Ok(()) };
        match self.compare_second_process(transcript)? {
            Some(_) => Err(failure),
            // The process fails to reset, which every run reports anyway.
            None => Ok(()),
        }
    }

    /// Replays a server's transcript, with a new process for each start of a host.
    fn compare_starts(&self, transcript: &[Exchange]) -> Result<(), DeterminismFailure> {
        let mut children = SortedMap::new();
        let mut host_just_reset = None;
        for (position, exchange) in transcript.iter().enumerate() {
            let failure = |violation| DeterminismFailure::no_output("a second process", position, &violation);
            let input: Value = serde_json::from_str(&exchange.input).unwrap_or_default();
            // A `start` that follows `reset` goes to the same process.
            let is_reused = host_just_reset == Some(exchange.node);
            host_just_reset = (input["type"] == "reset").then_some(exchange.node);
            if !is_reused && let Some(seed) = input["seed"].as_u64() {
                children.insert(
                    exchange.node,
                    self.pool.start_for_host(&self.hello, seed as u32).map_err(failure)?,
                );
            }
            let child = children.get_mut(&exchange.node).expect("the first input of a host is `start`");
            let output = match child.exchange(&exchange.input) {
                Ok(output) => output,
                // The first process only just stayed within the time limit that this one exceeded, which proves
                // nothing.
                Err(_) if child.overrun.is_some() => return Ok(()),
                Err(violation) => return Err(failure(child.with_stderr(violation))),
            };
            if differs(&output, exchange) {
                return Err(DeterminismFailure::Differs(describe(RANDOMNESS, transcript, position, &output)));
            }
        }
        Ok(())
    }

    /// Replays all inputs in a new process, and returns that process after a `reset`. Returns `None` if the reset
    /// fails, which every run reports as a violation anyway. After a surplus line, the transcript's outputs don't match
    /// its inputs.
    fn compare_second_process(&self, transcript: &[Exchange]) -> Result<Option<Child>, DeterminismFailure> {
        let mut child = self.start_further_child()?;
        let Some((position, output)) = replay(&mut child, transcript, "a second process", |_| true)? else {
            return Ok(child.reset().is_ok().then_some(child));
        };
        // The transcript may come from a process that had been used before. In that case, new processes agree with each
        // other.
        let mut new_transcript = transcript[..=position].to_vec();
        new_transcript[position].output = Some(output.clone());
        let agrees = |_| {
            self.pool.start_child().is_ok_and(|mut child| {
                matches!(replay(&mut child, &new_transcript, "a new process", |_| true), Ok(None))
            })
        };
        let cause = if (0..AGREEING_PROCESSES).all(agrees) { SURVIVES_RESET } else { RANDOMNESS };
        Err(DeterminismFailure::Differs(describe(cause, transcript, position, &output)))
    }

    /// Replays the transcript in a process that has already served the run: with all nodes together, with each node
    /// alone, and in batches.
    fn compare_placements(&self, mut used: Child, transcript: &[Exchange]) -> Result<(), DeterminismFailure> {
        let again = replay(&mut used, transcript, "a second run after `reset`", |_| true)?;
        blame(SURVIVES_RESET, transcript, again)?;
        compare_nodes_alone(&mut used, transcript)?;
        if self.hello.batches {
            blame(BATCHES, transcript, replay_in_batches(&mut used, transcript)?)?;
        }
        self.give_back(used);
        Ok(())
    }

    fn give_back(&self, mut child: Child) {
        if child.reset().is_ok() {
            self.pool.give_back(child);
        }
    }

    fn start_further_child(&self) -> Result<Child, DeterminismFailure> {
        self.pool.start_child().map_err(|Violation { detail, .. }| {
            DeterminismFailure::Differs(format!(
                "a second process does not start, although the first did: {detail}"
            ))
        })
    }

    /// Checks that the program's outputs depend only on its inputs, using one short run with clients and a restart.
    ///
    /// # Errors
    /// Returns the first line that differs and its likely cause, or the line at which a process ended.
    pub fn check_determinism(&self) -> Result<(), String> {
        self.programs().try_for_each(|program| {
            program
                .compare(&program.sample_transcript())
                .map_err(|failure| self.naming(program, failure).into_text())
        })
    }

    /// Says which of two programs has failed the check.
    pub fn naming(&self, program: &Self, mut failure: DeterminismFailure) -> DeterminismFailure {
        let (DeterminismFailure::Differs(text) | DeterminismFailure::NoOutput(text)) = &mut failure;
        if self.old.is_some() {
            *text = format!("in `{}`, {text}", program.pool.name);
        }
        failure
    }

    pub fn sample_transcript(&self) -> Vec<Exchange> {
        let settings = Settings::of(&self.description.declaration);
        let (_, _, transcript) =
            self.run_with_transcript(Version::New, SAMPLE_BYTES_MAX, &self.sample(), 0, settings);
        without_unanswered_input(transcript)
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
        sample.cluster.snapshot_interval = 10;
        sample.cluster.trailing_entries = 0;
        sample.cluster.nodes = self.description.declaration.voters_near(sample.cluster.nodes);
        sample.liveness.check = false;
        self.description.declaration.design.scale(&mut sample);
        self.description.adapt(sample.clone(), 0).unwrap_or(sample)
    }
}

/// Drops the transcript's last input if it caused an internal error, or got no output. Each replay would wait for that
/// output again.
fn without_unanswered_input(mut transcript: Vec<Exchange>) -> Vec<Exchange> {
    transcript.pop_if(|last| last.output.as_ref().is_none_or(|line| internal_error_in(line).is_some()));
    transcript
}

/// Gives a process the inputs of one node after the other, each after a `reset`. The node that has started first comes last,
/// because it may have set something up for the others.
fn compare_nodes_alone(child: &mut Child, transcript: &[Exchange]) -> Result<(), DeterminismFailure> {
    const PART: &str = "each node alone";
    let mut differences = Vec::new();
    for node in SortedSet::from_iter(transcript.iter().map(|exchange| exchange.node)).iter().copied().rev() {
        child
            .reset()
            .map_err(|violation| DeterminismFailure::no_output(PART, 0, &child.with_stderr(violation)))?;
        differences.extend(replay(child, transcript, PART, |exchange| exchange.node == node)?);
    }
    blame(SHARED_STATE, transcript, differences.into_iter().min())
}

/// Fails with this `cause` if there is a difference.
fn blame(cause: &str, transcript: &[Exchange], difference: Difference) -> Result<(), DeterminismFailure> {
    let Some((position, output)) = difference else { return Ok(()) };
    Err(DeterminismFailure::Differs(describe(cause, transcript, position, &output)))
}

/// Sends the selected inputs, and returns the first difference. `part` names this part of the check in errors.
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
    for run in [1, 2] {
        append_to_batch(&mut inputs, run, RESET);
    }
    exchange_batch(child, &mut inputs, 2)
        .map_err(|violation| DeterminismFailure::no_output("batches", transcript.len(), &violation))?;
    Ok(None)
}

/// Whether two outputs differ as JSON. The order of keys does not matter, and invalid JSON is reported as a separate
/// violation.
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
