//! The fuzz target for any system, in which an input is a scenario and a seed:
//! see [`fuzz_message_orders!`](crate::fuzz_message_orders).

mod counters;
mod undecided_runs;
mod known_inputs;
mod flags;
mod environment;
pub(crate) mod corpus;

pub use counters::Counters;
pub use flags::restart_with_flags;

use crate::frontend::counted_failure;
use crate::frontend::run::Simulator as UsersSimulator;
use arbitrary::{Arbitrary, Unstructured};
use environment::{Counted, Environment};
use known_inputs::KnownInputs;
use seaworthy_engine::base::text::program::{program, set_program};
use seaworthy_engine::base::text::safe_text::safe_text;
use seaworthy_engine::engine::report::{RunReport, Verdict, headline, run_identity};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::guided::GuidedSearch;
use seaworthy_search::injected_bug_search::run_within_limit;
use seaworthy_search::output::artifact::{FuzzInput, out_of_environment};
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{ExaminedRun, Mix, Origin, Outcome, Source, difference, shares_state};
use std::fmt;
use std::path::Path;
use std::sync::atomic::AtomicU64;
use undecided_runs::UndecidedRuns;

/// Defines a complete `cargo fuzz` target. Use it in a file that starts with `#![no_main]`, in a crate that depends on
/// `libfuzzer-sys`:
///
/// ```text
/// #![no_main]
/// seaworthy_sim::fuzz_message_orders!(seaworthy_sim::System::<my_protocol::Node>::new());
/// ```
///
/// The argument is a [`System`](crate::System) or a [`Simulator`](crate::run::Simulator). The fuzzer mutates random
/// scenarios: it reorders, drops and duplicates their messages, and adds faults between them. It is guided by the
/// branches and marks in your code. See the repository's `docs/fuzzing.md` for a guide.
///
/// The target passes `-use_counters=0` and `-entropic=0` to libFuzzer, which would otherwise spend much of its time on
/// bookkeeping. You can override both on the command line.
///
/// An input that fails with a cause listed in `SEAWORTHY_KNOWN` is left out of the corpus. The fuzzer prints the number of
/// such inputs as it goes, and when it stops at `-max_total_time` or `-runs`. It skips an invalid input with a warning.
#[macro_export]
macro_rules! fuzz_message_orders {
    ($system:expr) => {
        $crate::libfuzzer_counters!(SEAWORTHY_COUNTERS);

        static SEAWORTHY_FUZZER: ::std::sync::LazyLock<::std::sync::Mutex<$crate::internal::fuzz_target::MessageOrders>> =
            ::std::sync::LazyLock::new(|| {
                let counters = $crate::libfuzzer_branch_counters!();
                $crate::internal::fuzz_target::MessageOrders::with_counters($system.into(), counters).into()
            });

        ::libfuzzer_sys::fuzz_target!(
            init: {
                $crate::internal::fuzz_target::restart_with_flags();
                // Check the options now, because libFuzzer would later mistake the exit for a crash.
                ::std::sync::LazyLock::force(&SEAWORTHY_FUZZER);
            },
            |input: $crate::internal::fuzz_target::InputBytes| -> ::libfuzzer_sys::Corpus {
                // On macOS, libFuzzer finds these two by their names, and the linker removes what no code refers to.
                ::std::hint::black_box([rust_fuzzer_custom_mutator as *const (), LLVMFuzzerInitialize as *const ()]);
                let mut fuzzer = SEAWORTHY_FUZZER.lock().expect("a panic ends the fuzzer");
                let keep = fuzzer.run_or_abort(&input, &mut |mark| SEAWORTHY_COUNTERS.add(mark));
                if keep { ::libfuzzer_sys::Corpus::Keep } else { ::libfuzzer_sys::Corpus::Reject }
            }
        );

        ::libfuzzer_sys::fuzz_mutator!(|buffer: &mut [u8], length: usize, length_max: usize, seed: u32| {
            SEAWORTHY_FUZZER.lock().expect("a panic ends the fuzzer").mutate(buffer, length, length_max, seed)
        });
    };
}

/// After this many invalid inputs in a row, we conclude that the fuzzer is not using our mutator.
const INVALID_INPUTS_MAX: u32 = 2_000;

/// One input in this many is run twice, to check that the system is deterministic.
const INPUTS_PER_REPETITION: u64 = 200;

/// The state of the target.
pub struct MessageOrders {
    search: GuidedSearch,
    has_warned_of_length: bool,
    /// The number of consecutive inputs that were not scenarios. `None` once the fuzzer has called [`Self::mutate`].
    invalid_inputs: Option<u32>,
    /// The number of inputs that have passed. `None` if inputs are never repeated.
    passed: Option<u64>,
    undecided: UndecidedRuns,
    known: KnownInputs,
    /// Whether a failure is only counted, and the search goes on.
    only_counts: bool,
}

/// The bytes of an input. `cargo fuzz` ends its report with their `Debug` form, which says what to do with them.
pub struct InputBytes(Vec<u8>);

impl MessageOrders {
    /// The target for a system, with the options in the environment. Ends the process if they are wrong.
    pub fn new(simulator: UsersSimulator) -> Self {
        Self::with_counters(simulator, &[])
    }

    /// Like [`Self::new`], with libFuzzer's branch counters, which then guide the search.
    pub fn with_counters(simulator: UsersSimulator, counters: &'static [AtomicU64]) -> Self {
        let simulator = simulator.0;
        set_program(program_of(simulator.system()).to_owned());
        let Environment { options, known, repeats, counts } =
            Environment::read(&simulator).unwrap_or_else(|error| {
                eprintln!("error: {error}");
                std::process::exit(2)
            });
        if let Some(Counted::Sweep { first_seed }) = counts {
            count_failures_of_sweep(&simulator, &options.injected, first_seed);
        }
        let checks_determinism = repeats && !shares_state(&simulator);
        Self {
            passed: checks_determinism.then_some(0),
            known: KnownInputs::new(known),
            only_counts: counts.is_some(),
            ..Self::of(GuidedSearch::new(simulator, options, counters))
        }
    }

    fn of(search: GuidedSearch) -> Self {
        Self {
            search,
            has_warned_of_length: false,
            invalid_inputs: Some(0),
            passed: None,
            undecided: UndecidedRuns::default(),
            known: KnownInputs::default(),
            only_counts: false,
        }
    }

    /// Runs an input, and returns whether it may enter the corpus. It calls `reach` with a hash for each mark reached.
    ///
    /// # Panics
    /// If a property is violated, unless `SEAWORTHY_KNOWN` lists the cause. The failure is saved first.
    ///
    /// It also panics if a run does not repeat, or if no input is valid because the fuzzer never calls [`Self::mutate`].
    pub fn run(&mut self, bytes: &InputBytes, reach: &mut dyn FnMut(usize)) -> bool {
        self.try_run(bytes, reach).unwrap_or_else(|failure| panic!("{failure}"))
    }

    /// Like [`Self::run`], but a violation aborts the process. A panic would only add an irrelevant backtrace.
    pub fn run_or_abort(&mut self, bytes: &InputBytes, reach: &mut dyn FnMut(usize)) -> bool {
        self.try_run(bytes, reach).unwrap_or_else(|failure| {
            eprintln!("\n{failure}\n");
            std::process::abort()
        })
    }

    /// Returns whether the input may enter the corpus, or the message of a failure.
    fn try_run(
        &mut self,
        InputBytes(bytes): &InputBytes,
        reach: &mut dyn FnMut(usize),
    ) -> Result<bool, String> {
        let decoded = self.search.decode(bytes);
        if let Some(in_a_row) = &mut self.invalid_inputs {
            *in_a_row = if decoded.is_ok() { 0 } else { *in_a_row + 1 };
            assert!(
                *in_a_row < INVALID_INPUTS_MAX,
                "nothing is tested: {INVALID_INPUTS_MAX} inputs in a row were not scenarios, and the fuzzer never \
                 called the mutator. Does the corpus belong to another target? If not, build with --strip-dead-code=false"
            );
        }
        let input = match decoded {
            Ok(input) => input,
            // libFuzzer always starts with an empty input, which needs no warning.
            Err(_) if bytes.trim_ascii().is_empty() => return Ok(false),
            Err(error) => {
                let reason = safe_text(error.problems.first().map_or("", |problem| &problem.message));
                eprintln!("warning: skipped an input of {} bytes: {reason}", bytes.len());
                return Ok(false);
            }
        };
        let report = self.search.run(&input, reach);
        if let Some(warning) = self.undecided.count(report.cutoff) {
            eprintln!("warning: {warning}");
        }
        let has_known_cause = self.known.count(&report);
        if has_known_cause {
            return Ok(false);
        }
        match report.verdict {
            Verdict::Violation if self.only_counts => {
                let GuidedSearch { simulator, origin, .. } = &self.search;
                counted_failure::print(simulator, &input.scenario, input.seed, *origin);
                Ok(false)
            }
            Verdict::Violation => {
                let failure =
                    save(&self.search.simulator, FuzzInput::clone(&input), report, &out_of_environment());
                Err(match self.known.text() {
                    Some(known) => format!("{known}\n{failure}"),
                    None => failure,
                })
            }
            Verdict::Ok => {
                self.repeat_if_due(&input, &report)?;
                Ok(true)
            }
            _ => Ok(false),
        }
    }

    /// Repeats an input from time to time, to check determinism. Mutants and saved failures both rely on it.
    fn repeat_if_due(&mut self, input: &FuzzInput, first: &RunReport) -> Result<(), String> {
        let Some(passed) = &mut self.passed else { return Ok(()) };
        let is_due = passed.is_multiple_of(INPUTS_PER_REPETITION);
        *passed += 1;
        if !is_due {
            return Ok(());
        }
        let second = self.search.repeat(input);
        if *first == second {
            return Ok(());
        }
        Err(format!(
            "the system is not deterministic: {}. Set SEAWORTHY_FUZZ_NO_REPETITION=1 to fuzz it anyway",
            difference(first, &second)
        ))
    }

    /// Writes the next input to `buffer`, and returns its length; 0 if none is short enough. The search chooses its own parents,
    /// so it ignores the input of `_length` bytes that the fuzzer offers there.
    pub fn mutate(&mut self, buffer: &mut [u8], _length: usize, length_max: usize, seed: u32) -> usize {
        self.invalid_inputs = None;
        let next = self.search.next_input(length_max, seed.into()).unwrap_or_default();
        if next.is_empty() && !self.has_warned_of_length {
            self.has_warned_of_length = true;
            eprintln!(
                "warning: no scenario fits into {length_max} bytes, so nothing is tested: leave out -max_len"
            );
        }
        buffer[..next.len()].copy_from_slice(next);
        next.len()
    }
}

/// The command that examines a system's failures. For a user's system, it runs the crate that contains `fuzz/`.
pub(crate) fn program_of(system: &SystemDescription) -> &'static str {
    system.program.unwrap_or("cargo run --")
}

/// Runs a plain sweep until the process is killed, as a baseline for the guided search in the same build.
fn count_failures_of_sweep(simulator: &Simulator, bugs: &[String], first_seed: u64) {
    let mix = Mix::random(simulator.system());
    for (source, seed) in (0..u64::MAX).map(|number| mix.locate(first_seed, number)) {
        let scenario = Scenario { injected: bugs.to_vec(), ..source.scenario(seed).into_owned() };
        if run_within_limit(simulator, &scenario, seed).verdict == Verdict::Violation {
            counted_failure::print(simulator, &scenario, seed, Origin::Fresh);
        }
    }
}

/// Saves a failure below `out`. Returns the violation in words, and the commands that examine it.
fn save(simulator: &Simulator, input: FuzzInput, report: RunReport, out: &Path) -> String {
    let (word, rest) = headline(&report);
    let mut lines = vec![format!("{word} {rest}"), run_identity(&report)];
    let source = Source::fixed("INPUT", input.scenario);
    let mut run = ExaminedRun::new(simulator, (&source, input.seed), Outcome::Finished(report), None);
    run.save(out);
    let cause = run.failure().and_then(|failure| failure.cause_id());
    lines.extend(cause.map(|id| format!("Cause:   {id}")));
    match &run.artifact {
        Some(Err(error)) => lines.push(format!("the run could not be saved: {error}")),
        _ => lines.extend(run.advice()),
    }
    safe_text(&lines.join("\n")).into_owned()
}

impl<'a> Arbitrary<'a> for InputBytes {
    fn arbitrary(bytes: &mut Unstructured<'a>) -> arbitrary::Result<Self> {
        Ok(Self(bytes.bytes(bytes.len())?.to_vec()))
    }
}

impl fmt::Debug for InputBytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "a scenario and a seed: `replay`, `shrink` and `keep` take the path of this input.")?;
        writeln!(f, "Without a path, they take the last violation that was saved:")?;
        write!(f, "Replay:  {0} replay\nShrink:  {0} shrink\nKeep:    {0} keep", program())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::testing::sample;
    use seaworthy_search::guided::Options;
    use seaworthy_search::sweep::KnownFile;
    use std::sync::atomic::Ordering;

    fn run_invalid_inputs(is_mutated: bool) -> bool {
        let search =
            GuidedSearch::new(Simulator::default(), Options { starts_calm: true, ..Options::default() }, &[]);
        let mut target = MessageOrders::of(search);
        if is_mutated {
            target.mutate(&mut [0; 4096], 0, 4096, 1);
        }
        (0..INVALID_INPUTS_MAX).any(|_| target.run(&InputBytes(b" ".into()), &mut |_| ()))
    }

    #[test]
    #[should_panic(expected = "nothing is tested")]
    fn a_fuzzer_that_never_calls_the_mutator_is_stopped() {
        run_invalid_inputs(false);
    }

    #[test]
    fn a_system_whose_runs_do_not_repeat_fails_unless_the_check_is_off() {
        let fuzz = |change: u64, passed| {
            let state = AtomicU64::new(0);
            let simulator = Simulator::new(Default::default(), move |_, _, _| {
                let fingerprint = state.fetch_add(change, Ordering::Relaxed);
                (RunReport { fingerprint, ..sample(0, Verdict::Ok) }, Default::default())
            });
            let search = GuidedSearch::new(simulator, Options::default(), &[]);
            let mut target = MessageOrders { invalid_inputs: None, passed, ..MessageOrders::of(search) };
            target.try_run(&InputBytes(br#"{"name": "a", "claim": "B."}"#.into()), &mut |_| ())
        };
        assert!(fuzz(1, Some(0)).unwrap_err().contains("not deterministic"));
        assert_eq!([fuzz(1, None), fuzz(0, Some(0))], [Ok(true), Ok(true)]);
    }

    #[test]
    fn inputs_that_fail_for_a_known_cause_are_counted_and_do_not_end_the_search() {
        let folder = tempfile::tempdir().unwrap();
        let simulator = Simulator::default();
        let bytes_of = |name: &str| {
            InputBytes(
                seaworthy_search::scenarios::bundled()
                    .iter()
                    .find(|entry| entry.stem() == name)
                    .unwrap()
                    .text
                    .into(),
            )
        };
        let mut target = MessageOrders::of(GuidedSearch::new(simulator.clone(), Options::default(), &[]));
        let report_of = |name: &str| {
            let input = target.search.decode(&bytes_of(name).0).unwrap();
            let mut input = FuzzInput::clone(&input);
            input.scenario.expect.clear();
            (simulator.run(&input.scenario, input.seed), input)
        };
        let [(report, mut input), (other, _)] = ["votes-twice", "stale-read"].map(report_of);
        let bytes = InputBytes(input.encode());
        let failure = save(&simulator, input, report, folder.path());
        let id = failure.lines().find_map(|line| line.strip_prefix("Cause:   ")).unwrap();
        let path = folder.path().join("known.txt");
        std::fs::write(&path, format!("{id} It is injected.")).unwrap();
        target.known = KnownInputs::new(KnownFile::read(Some(&path)).unwrap());

        assert_eq!(target.try_run(&bytes, &mut |_| ()), Ok(false));
        assert_eq!(target.try_run(&bytes, &mut |_| ()), Ok(false));
        assert_eq!(target.try_run(&bytes_of("first-election"), &mut |_| ()), Ok(true));
        assert!(other.violation.is_some() && !target.known.count(&other));
        let text = target.known.text().unwrap();
        assert!(text.starts_with("2 of 4 inputs") && text.ends_with(&format!("{id} in 2")), "{text}");
    }

    #[test]
    fn with_the_mutator_invalid_inputs_are_skipped() {
        assert!(!run_invalid_inputs(true));
    }
}
