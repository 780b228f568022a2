//! Repeats a run of a state machine in this process, to learn whether it depends on more than its scenario and seed.
//!
//! A quick repetition reveals the order of a hash map, random numbers and shared state. But a whole run takes only milliseconds,
//! so code that measures a timeout with the real clock behaves the same each time. To reveal that, a repetition can pause halfway.

use crate::output::artifact::compare_traces;
use crate::simulator::{RunRequest, Simulator};
use crate::sweep::{Outcome, Source};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::call_watcher::CallWatcher;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{Recording, RecordingLimit};
use seaworthy_engine::scenarios::Scenario;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The length of the pause. It outlasts a protocol's usual timeouts, and advances a clock that counts whole seconds.
pub(crate) const PAUSE: Duration = Duration::from_secs(1);

/// How often a run is repeated, at most. Two entries of a hash map keep their order half of the time, so one repeat
/// proves little.
const REPETITIONS_MAX: u64 = 10;

/// The step budget for all repeats of a run together, so that a long run is repeated less often.
const STEPS_OF_REPETITIONS: u64 = 2_000_000;

const ADVICE: &str = "\
A run must depend only on its scenario and seed. Look for code that:
  - iterates over a HashMap or HashSet: use a BTreeMap or BTreeSet
  - reads the real clock, as std::time::Instant and SystemTime do: use the `now` of the step
  - draws random numbers from the operating system: seed a generator with `boot.config.seed`
  - keeps state in a `static` or a thread-local variable: move it into the node";

const AFTER_PAUSE: &str = "The run stayed the same until it was paused for a second of real time, so your code probably reads the real clock.";

/// Whether the system is a state machine in this process. Only such a system needs the checks of this module: Seaworthy controls
/// a server's clock and random numbers, and has a stricter check for another process.
pub fn is_linked_state_machine(simulator: &Simulator) -> bool {
    let declaration = &simulator.system().declaration;
    declaration.is_linked && declaration.server.is_none()
}

/// Blocks the run's thread for a while.
pub(crate) type Wait<'a> = &'a (dyn Fn() + Sync);

/// Calls `wait` before one step of a run.
struct Pause<'a> {
    before_step: u64,
    steps: AtomicU64,
    wait: Wait<'a>,
}

impl<'a> Pause<'a> {
    fn halfway_through(report: &RunReport, wait: Wait<'a>) -> Self {
        Self { before_step: report.steps / 2, steps: AtomicU64::new(0), wait }
    }
}

impl CallWatcher for Pause<'_> {
    fn before_call(&self) {
        if self.steps.fetch_add(1, Ordering::Relaxed) == self.before_step {
            (self.wait)();
        }
    }

    fn after_call(&self, _: Time, _: NodeId) {}
}

#[allow(clippy::disallowed_methods, reason = "only a run that reads the real clock notices it")]
fn whole_pause() {
    std::thread::sleep(PAUSE);
}

/// How often a run must come out the same before we trust it.
pub(crate) fn repetitions_of(report: &RunReport) -> u64 {
    (STEPS_OF_REPETITIONS / report.steps.max(1)).clamp(1, REPETITIONS_MAX)
}

/// Repeats a run, with a pause if `wait` is given. Returns the run's new outcome, or `None` if it came out the same.
pub(crate) fn repeat(
    simulator: &Simulator,
    source: &Source,
    first: &RunReport,
    wait: Option<Wait<'_>>,
) -> Option<Outcome> {
    let pause = wait.map(|wait| Pause::halfway_through(first, wait));
    let second = catch_panic(|| {
        let scenario = source.scenario(first.seed);
        let (report, _) = simulator.execute(request(&scenario, first.seed, pause.as_ref()));
        report
    });
    match second {
        Ok(second) if second == *first => None,
        Ok(second) => Some(Outcome::Differed { first: Box::new(first.clone()), second: Box::new(second) }),
        Err(panic) => Some(Outcome::Panicked(panic)),
    }
}

fn request<'a>(scenario: &'a Scenario, seed: u64, pause: Option<&'a Pause<'a>>) -> RunRequest<'a> {
    RunRequest { watcher: pause.map(|pause| pause as &dyn CallWatcher), ..RunRequest::new(scenario, seed) }
}

/// Checks that a failure replays, which takes over a second. Returns the run's new outcome if it doesn't.
pub(crate) fn repeat_failure(simulator: &Simulator, source: &Source, failure: &RunReport) -> Option<Outcome> {
    // This violation already says that the run cannot be repeated, and why.
    if failure.violated() == Some(Property::DeterministicApplication) {
        return None;
    }
    repeat(simulator, source, failure, Some(&whole_pause))
        .or_else(|| (0..repetitions_of(failure)).find_map(|_| repeat(simulator, source, failure, None)))
}

/// Says where the runs of a seed diverge, and what can cause that.
pub(crate) fn explain_difference(simulator: &Simulator, scenario: &Scenario, seed: u64) -> Vec<String> {
    let record = |pause: Option<&Pause<'_>>| {
        let recorded = request(scenario, seed, pause).recorded_within(RecordingLimit::END_ONLY);
        let (report, mut recording) = simulator.execute(recorded.without_logs());
        // Ignore logged lines, which may show a real time or an address without affecting the run.
        recording.trace.retain(|line| !line.is_logged());
        (report, recording)
    };
    let (first, recording) = record(None);
    let record_if_different = |pause| {
        let (second, other_recording) = record(pause);
        (second != first).then_some(other_recording)
    };
    let pause = Pause::halfway_through(&first, &whole_pause);
    let mut lines = Vec::new();
    if let Some(other) = (0..repetitions_of(&first)).find_map(|_| record_if_different(None)) {
        lines.push(difference_of_traces(&recording, &other));
    } else if let Some(other) = record_if_different(Some(&pause)).or_else(|| record_if_different(None)) {
        // The difference showed in the paused run, or in the plain one right after it.
        lines.push(difference_of_traces(&recording, &other));
        lines.push(AFTER_PAUSE.to_owned());
    } else {
        lines.push(
            "Further runs of the seed were identical, so the difference is rare, or comes from other runs."
                .to_owned(),
        );
    }
    lines.push(ADVICE.to_owned());
    lines
}

/// The first event in which two recordings differ, as text.
pub(crate) fn difference_of_traces(one: &Recording, other: &Recording) -> String {
    if one.omitted.until.is_some() || other.omitted.until.is_some() {
        return "the run is too long to compare its traces: give it a shorter duration".into();
    }
    match compare_traces(&one.trace, &other.trace) {
        Some(difference) => difference.to_string(),
        None => "the traces of two recorded runs are identical: the difference is not in the trace".into(),
    }
}
