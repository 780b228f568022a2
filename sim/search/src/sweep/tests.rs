//! Tests for running sweeps, and for the summaries that they produce.

use super::schedule::parallel::AHEAD_MAX;
use super::*;
use crate::generators::{FULL_RAFT, SWARM};
use crate::scenarios::parse;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::engine::report::Verdict;
use seaworthy_engine::testing::sample;
use std::ops::Range;
use std::sync::atomic::Ordering;
use std::time::Duration;

fn scenario(name: &str) -> Scenario {
    let text = format!(r#"{{"name": "{name}", "claim": "The test chooses the verdict."}}"#);
    parse("test.json", &text).unwrap()
}

fn batch(name: &str, seeds: Range<u64>) -> Batch {
    Batch { source: Source::fixed(name, scenario(name)), seeds: seeds.into() }
}

fn batches() -> Vec<Batch> {
    let generated = Source::of_generator(&SWARM, &FULL_RAFT);
    vec![batch("calm", 0..40), batch("storm", 5..60), Batch { source: generated, seeds: (100..150).into() }]
}

/// Every seventh run fails, every eleventh panics, every thirteenth is undecided; some are slow.
fn runner(scenario: &Scenario, seed: u64) -> RunReport {
    let randomness = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    for _ in 0..randomness % 50_000 {
        std::hint::spin_loop();
    }
    assert!(!seed.is_multiple_of(11), "the core panics with seed {seed}");
    let verdict = match seed {
        _ if seed.is_multiple_of(7) => Verdict::Violation,
        _ if seed.is_multiple_of(13) => Verdict::Cutoff,
        _ => Verdict::Ok,
    };
    RunReport { scenario: scenario.name.clone(), steps: randomness % 1000, ..sample(seed, verdict) }
}

fn options(jobs: usize) -> Options<'static> {
    static NEVER: AtomicBool = AtomicBool::new(false);
    Options { jobs: NonZeroUsize::new(jobs).unwrap(), second_run: None, interrupt: &NEVER }
}

fn summary(jobs: usize, failures_max: usize) -> Summary {
    summary_of(&batches(), jobs, failures_max)
}

fn summary_of(batches: &[Batch], jobs: usize, failures_max: usize) -> Summary {
    let mut summary = Summary::of(batches);
    sweep(batches, options(jobs), &runner, &mut |position, seed, outcome| {
        let failure = summary.count(position, seed, &outcome);
        summary.failures.extend(failure);
        if summary.failures.len() < failures_max { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    summary
}

#[test]
fn the_summary_does_not_depend_on_the_number_of_threads() {
    for failures_max in [usize::MAX, 9] {
        let one = serde_json::to_string(&summary(1, failures_max)).unwrap();
        for jobs in [2, 4, 16] {
            assert_eq!(serde_json::to_string(&summary(jobs, failures_max)).unwrap(), one);
        }
    }
}

#[test]
fn merged_shards_have_the_panics_and_the_first_undecided_runs_of_the_whole_sweep() {
    let sources = Vec::from_iter(batches().into_iter().map(|batch| batch.source));
    let seeds = 5..70;
    let run = |shard: Option<Shard>| {
        let batches = Vec::from_iter(sources.iter().map(|source| Batch::new(source.clone(), &seeds, shard)));
        let mut summary = summary_of(&batches, 1, usize::MAX);
        summary.shard = shard;
        summary
    };
    let plan = Plan {
        batches: sources.iter().map(|source| PlannedBatch::of(source, &seeds)).collect(),
        ..Plan::default()
    };
    let results = ["3/3", "1/3", "2/3"].map(|name| {
        let shard = name.parse().unwrap();
        let json = serde_json::to_value(ShardResult::new(plan.clone(), shard, run(Some(shard)))).unwrap();
        (name.to_owned(), ShardResult::read(&json).unwrap())
    });
    let whole = run(None);
    let merged = merge(&results).unwrap().1;
    assert_eq!((whole.tally.panics, whole.tally.cutoffs), (18, 15));
    assert_eq!(serde_json::to_value(merged).unwrap(), serde_json::to_value(whole).unwrap());
}

#[test]
fn the_fingerprint_of_a_sweep_depends_on_its_runs_and_their_order() {
    let of = |fingerprints: &[u64]| {
        let mut summary = Summary::of(&batches());
        for fingerprint in fingerprints {
            let report = RunReport { fingerprint: *fingerprint, ..sample(0, Verdict::Ok) };
            summary.count(0, 0, &Outcome::Finished(report));
        }
        summary.fingerprint
    };
    assert_eq!(of(&[1, 2, 3]), of(&[1, 2, 3]));
    assert_ne!(of(&[1, 2, 3]), of(&[1, 3, 2]));
    assert_ne!(of(&[1, 2, 3]), of(&[1, 2]));
    assert_ne!(of(&[]), of(&[0]));
    assert_ne!(summary(2, usize::MAX).fingerprint, summary(2, 9).fingerprint);
}

/// A fault is only listed if it happened in none of the runs.
#[test]
fn a_fault_that_was_enabled_but_never_happened_is_listed() {
    let mut summary = Summary::of(&[batch("calm", 0..9)]);
    let mut never_fired = |enabled_faults: &[FaultKind], happened: &[FaultKind]| {
        let faults = happened.iter().map(|kind| (kind.name(), 1)).collect();
        let enabled_faults = enabled_faults.iter().copied().collect();
        let report = RunReport { faults, enabled_faults, ..sample(0, Verdict::Ok) };
        summary.count(0, 0, &Outcome::Finished(report));
        assert_eq!(summary.scenarios[0].tally, summary.tally);
        summary.tally.never_fired.iter().map(|(name, runs)| (*name, *runs)).collect::<Vec<_>>()
    };
    let crash = FaultKind::Crash;
    let wipe = FaultKind::Wipe;
    assert_eq!(never_fired(&[], &[]), []);
    assert_eq!(never_fired(&[crash, wipe], &[]), [("crash", 1), ("wipe", 1)]);
    assert_eq!(never_fired(&[wipe], &[]), [("crash", 1), ("wipe", 2)]);
    assert_eq!(never_fired(&[crash], &[crash]), [("wipe", 2)]);
    assert_eq!(never_fired(&[crash, wipe], &[]), [("wipe", 3)]);
}

#[test]
fn failures_come_in_the_order_of_batches_and_seeds() {
    let summary = summary(4, usize::MAX);
    let order: Vec<_> =
        summary.failures.iter().map(|failure| (failure.argument.as_str(), failure.seed)).collect();
    let expected: Vec<_> = batches()
        .iter()
        .flat_map(|batch| {
            let name = batch.source.argument().to_owned();
            batch
                .seeds
                .iter()
                .filter(|seed| seed % 7 == 0 || seed % 11 == 0)
                .map(move |seed| (name.clone(), seed))
        })
        .collect();
    assert_eq!(order, expected.iter().map(|(name, seed)| (name.as_str(), *seed)).collect::<Vec<_>>());
    let tally = &summary.tally;
    assert_eq!(tally.runs, 145);
    assert_eq!(tally.ok + tally.cutoffs + tally.failed(), 145);
}

#[test]
fn a_panic_is_a_failure_of_its_seed_and_of_no_other() {
    let summary = summary(4, usize::MAX);
    let panic =
        summary.failures.iter().find(|failure| matches!(failure.cause, FailureCause::Panic { .. })).unwrap();
    assert_eq!((panic.argument.as_str(), panic.seed), ("calm", 0));
    let headline = panic.headline();
    assert!(headline.starts_with("panic: the core panics with seed 0 ("), "{headline}");
    assert_eq!(summary.tally.panics, 4 + 5 + 4);
}

#[test]
fn a_sweep_ends_at_the_limit_of_failures() {
    let summary = summary(4, 3);
    let seeds: Vec<_> = summary.failures.iter().map(|failure| failure.seed).collect();
    assert_eq!(seeds, [0, 7, 11]);
    assert_eq!(summary.tally.runs, 12);
}

#[test]
fn a_run_that_is_not_deterministic_is_found_by_running_it_twice() {
    let calls = std::sync::atomic::AtomicU64::new(0);
    let nondeterministic = |_: &Scenario, seed: u64| {
        let call = calls.fetch_add(1, Ordering::Relaxed);
        RunReport { fingerprint: if seed == 3 { call } else { seed }, ..sample(seed, Verdict::Ok) }
    };
    let batches = [batch("nondeterministic", 0..5)];
    let mut summary = Summary::of(&batches);
    let options = Options { second_run: Some(&nondeterministic), ..options(2) };
    sweep(&batches, options, &nondeterministic, &mut |position, seed, outcome| {
        let failure = summary.count(position, seed, &outcome);
        summary.failures.extend(failure);
        ControlFlow::Continue(())
    });
    assert_eq!(summary.tally.not_deterministic, 1);
    assert_eq!(summary.failures[0].seed, 3);
    assert!(matches!(summary.failures[0].cause, FailureCause::NotDeterministic(_)));
}

/// After an interrupt, the runs that have started are finished and consumed, without a gap, and no others.
#[test]
fn an_interrupted_sweep_consumes_all_started_runs() {
    let interrupt = AtomicBool::new(false);
    let batches = [batch("long", 0..100_000)];
    let mut seeds = Vec::new();
    let runner = |_: &Scenario, seed: u64| {
        if seed == 20 {
            interrupt.store(true, Ordering::Relaxed);
        }
        sample(seed, Verdict::Ok)
    };
    let options = Options { interrupt: &interrupt, ..options(4) };
    sweep(&batches, options, &runner, &mut |_, seed, _| {
        seeds.push(seed);
        ControlFlow::Continue(())
    });
    assert!(seeds.len() > 20 && seeds.len() < 100_000);
    assert!(seeds.iter().copied().eq(0..seeds.len() as u64));
}

/// While one run is slow, the results of later runs wait in memory, so their number is limited.
#[test]
fn no_run_starts_too_far_ahead_of_a_slow_one() {
    let furthest = std::sync::atomic::AtomicU64::new(0);
    let runner = |_: &Scenario, seed: u64| {
        if seed == 0 {
            while furthest.load(Ordering::Relaxed) < AHEAD_MAX - 1 {
                std::thread::yield_now();
            }
        }
        furthest.fetch_max(seed, Ordering::Relaxed);
        sample(seed, Verdict::Ok)
    };
    let batches = [batch("slow", 0..3 * AHEAD_MAX)];
    let mut first = None;
    sweep(&batches, options(2), &runner, &mut |_, _, _| {
        first.get_or_insert(furthest.load(Ordering::Relaxed));
        ControlFlow::Continue(())
    });
    assert!(first.unwrap() <= AHEAD_MAX, "{first:?}");
}

#[test]
fn a_sweep_of_nothing_ends_at_once() {
    sweep(&[], options(4), &runner, &mut |_, _, _| unreachable!());
    sweep(&[batch("calm", 7..7)], options(4), &runner, &mut |_, _, _| unreachable!());
    assert_eq!(runs(&[batch("all", 0..u64::MAX), batch("calm", 0..7)]), u64::MAX);
}

#[test]
fn the_json_of_a_sweep_has_the_documented_fields() {
    let batches = [batch("storm", 7..9)];
    let mut summary = Summary::of(&batches);
    sweep(
        &batches,
        options(1),
        &|_, seed| runner(&scenario("storm"), seed),
        &mut |position, seed, outcome| {
            let failure = summary.count(position, seed, &outcome);
            summary.failures.extend(failure);
            ControlFlow::Continue(())
        },
    );
    summary.set_wall_time(Duration::from_secs(2));
    insta::assert_json_snapshot!(summary, @r#"
        {
          "schema_version": 1,
          "verdict": "failed",
          "planned": 2,
          "shard": null,
          "interrupted": false,
          "runs": 2,
          "ok": 1,
          "violations": 1,
          "expectations": 0,
          "cutoffs": 0,
          "panics": 0,
          "not_deterministic": 0,
          "steps": 1173,
          "virtual_seconds": 21.0,
          "messages": {
            "sent": 1800,
            "delivered": 1600,
            "dropped": 220,
            "duplicated": 20
          },
          "operations": {
            "ok": 140,
            "fail": 2,
            "info": 4
          },
          "elections": 6,
          "faults": {
            "crash": 4,
            "partition": 2
          },
          "never_fired": {
            "wipe": 2
          },
          "injected_faults": 6,
          "distinct_fingerprints": 2,
          "fingerprint": "6ec9092debc78ef6",
          "wall_seconds": 2.0,
          "steps_per_second": 586.5,
          "virtual_per_wall": 10.5,
          "scenarios": [
            {
              "scenario": "storm",
              "argument": "storm",
              "runs": 2,
              "ok": 1,
              "violations": 1,
              "expectations": 0,
              "cutoffs": 0,
              "panics": 0,
              "not_deterministic": 0,
              "steps": 1173,
              "virtual_seconds": 21.0,
              "messages": {
                "sent": 1800,
                "delivered": 1600,
                "dropped": 220,
                "duplicated": 20
              },
              "operations": {
                "ok": 140,
                "fail": 2,
                "info": 4
              },
              "elections": 6,
              "faults": {
                "crash": 4,
                "partition": 2
              },
              "never_fired": {
                "wipe": 2
              }
            }
          ],
          "failures": [
            {
              "scenario": "storm",
              "argument": "storm",
              "seed": 7,
              "cause": "violation",
              "cause_id": "election_safety-2adc07c3",
              "property": "election_safety",
              "rule": "election_safety",
              "harm": false,
              "at": "3.39s",
              "step": 12,
              "detail": "n1@3 and n2@3 both lead",
              "fingerprint": "00c0ffee00000007",
              "artifact": null
            }
          ],
          "undecided": []
        }
    "#);
}
