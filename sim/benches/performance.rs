//! Measures the speed of checked steps, in comparison with the bare event queue.
//!
//! Rates are per CPU second of one core (user and system time of this process), which reduces the influence of other
//! load on the machine. Each figure is the median of several rounds, and each round measures all figures, so that a
//! disturbance affects all of them. So ratios are more reliable than absolute values. Run it with `cargo bench -p
//! seaworthy-sim`.

// A benchmark needs clocks and floating-point numbers. No run sees them.
#![allow(clippy::float_arithmetic, clippy::disallowed_methods)]

use cpu_time::ProcessTime;
use seaworthy_sim::internal::built_in::{generate, run};
use seaworthy_sim::internal::event_queue::Queue;
use seaworthy_sim::internal::world::Options;
use seaworthy_sim::randomness::{Randomness, Stream};
use seaworthy_sim::report::{RunReport, Verdict};
use seaworthy_sim::run::Simulator;
use seaworthy_sim::scenario::Scenario;
use seaworthy_sim::scenario::model::{Cluster, Distribution, Liveness, Workload};
use seaworthy_sim::time::{Span, Time};
use std::hint::black_box;
use std::process::Command;

/// How often each figure is measured.
const ROUNDS: usize = 7;

/// The environment variable that tells a child process to measure memory, with the duration of its run in virtual
/// seconds.
const MEMORY_CHILD: &str = "SEAWORTHY_BENCH_SECONDS";

fn main() {
    if let Ok(seconds) = std::env::var(MEMORY_CHILD) {
        return memory_child(seconds.parse().expect("set below"));
    }
    let mut figures: Vec<(&str, &str, Vec<f64>)> = vec![
        ("bare event queue, 64 in flight", "M events/cpu-s", Vec::new()),
        ("5 nodes, 100 operations/s, all checkers", "M steps/cpu-s", Vec::new()),
        ("5 nodes, 100 operations/s, no checkers", "M steps/cpu-s", Vec::new()),
        ("5 nodes, without log files, all checkers", "M steps/cpu-s", Vec::new()),
        ("3 nodes, 100 operations/s, all checkers", "M steps/cpu-s", Vec::new()),
        ("3 nodes, 100 operations/s, no checkers", "M steps/cpu-s", Vec::new()),
        ("5 nodes, 100 operations/s", "simulated s/cpu-s", Vec::new()),
        ("5 nodes, idle", "simulated s/cpu-s", Vec::new()),
        ("5 nodes, ten-second runs", "seeds/cpu-s", Vec::new()),
        ("swarm", "M steps/cpu-s", Vec::new()),
        ("swarm", "seeds/cpu-s", Vec::new()),
    ];
    for round in 0..ROUNDS {
        let measured = measure_all(round as u64);
        for ((.., values), value) in figures.iter_mut().zip(measured) {
            values.push(value);
        }
    }
    println!("{:<42} {:>9} {:>9} {:>9}  unit", "figure", "min", "median", "max");
    for (name, unit, values) in &mut figures {
        values.sort_by(f64::total_cmp);
        let min = values[0];
        let median = values[ROUNDS / 2];
        let max = values[ROUNDS - 1];
        println!("{name:<42} {min:>9.2} {median:>9.2} {max:>9.2}  {unit}");
    }
    let median = |position: usize| figures[position].2[ROUNDS / 2];
    println!(
        "\nshare of the checkers in the time of a step: {:.0} % (5 nodes)",
        (1.0 - median(1) / median(2)) * 100.0
    );
    println!("checked steps per event of the bare queue: {:.3} (5 nodes)", median(1) / median(0));
    memory();
}

/// Measures each figure once, in the order of the table.
fn measure_all(round: u64) -> Vec<f64> {
    let (bare, elapsed) = timed(|| bare_queue(4_000_000));
    let bare = bare / elapsed / 1e6;
    let five = |checked| measure(&loaded(5, 60), round, checked);
    let three = |checked| measure(&loaded(3, 60), round, checked);
    let (checked, checked_time) = five(true);
    let (unchecked, unchecked_time) = five(false);
    let (records, records_time) = measure(&without_log_files(loaded(5, 60)), round, true);
    let (small, small_time) = three(true);
    let (small_unchecked, small_unchecked_time) = three(false);
    let (idle, idle_time) = measure(&idle(5, 600), round, true);
    let (_, ten_seconds) = timed(|| (0..40).for_each(|seed| drop(measure(&loaded(5, 10), seed, true))));
    let base = 1_000_000 + round * 200;
    let (swarm_steps, swarm_time) =
        timed(|| (base..base + 200).map(|seed| run(&generate("swarm", seed), seed).steps).sum::<u64>());
    vec![
        bare,
        checked.steps as f64 / checked_time / 1e6,
        unchecked.steps as f64 / unchecked_time / 1e6,
        records.steps as f64 / records_time / 1e6,
        small.steps as f64 / small_time / 1e6,
        small_unchecked.steps as f64 / small_unchecked_time / 1e6,
        checked.virtual_time.0 as f64 / 1e9 / checked_time,
        idle.virtual_time.0 as f64 / 1e9 / idle_time,
        40.0 / ten_seconds,
        swarm_steps as f64 / swarm_time / 1e6,
        200.0 / swarm_time,
    ]
}

/// A cluster with about 100 operations per simulated second. One message in a hundred is lost; there are no other
/// faults.
fn loaded(nodes: u64, seconds: u64) -> Scenario {
    let mut scenario = idle(nodes, seconds);
    scenario.network.loss = seaworthy_sim::scenario::scalar::Ppm::new(10_000);
    scenario.workload = Some(Workload {
        clients: 4,
        think_time: Distribution::Uniform { min: Span::ZERO, max: Span::millis(30) },
        ..Workload::default()
    });
    scenario
}

/// Switches to a simulated disk that stores records instead of log files, to measure the cost of the log format.
fn without_log_files(mut scenario: Scenario) -> Scenario {
    scenario.disk.files = false;
    scenario
}

/// A cluster without clients, which only sends heartbeats.
fn idle(nodes: u64, seconds: u64) -> Scenario {
    Scenario {
        duration: Span::seconds(seconds),
        cluster: Cluster {
            nodes,
            election_timeout_min: Span::millis(200),
            election_timeout_max: Span::millis(400),
            ..Cluster::default()
        },
        liveness: Liveness { check: false, ..Liveness::default() },
        ..Scenario::named("figures", "The cluster of a benchmark.")
    }
}

fn measure(scenario: &Scenario, seed: u64, checked: bool) -> (RunReport, f64) {
    let (report, elapsed) = timed(|| {
        Simulator::default()
            .run_with(
                scenario,
                Randomness::seeded(seed),
                seed,
                Options { check: checked, ..Options::default() },
            )
            .0
    });
    assert_eq!(report.verdict, Verdict::Ok, "{:?}", report.violation);
    (report, elapsed)
}

/// The result of `work`, and the CPU seconds that it took.
fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let start = ProcessTime::now();
    let result = work();
    (result, start.elapsed().as_secs_f64())
}

/// The lower limit of the cost: a queue with 64 events, each of which schedules another one 1 to 10 ms later.
fn bare_queue(events: u64) -> f64 {
    let mut queue = Queue::default();
    let mut random = Randomness::seeded(1);
    for number in 0..64u64 {
        queue.schedule(Time(number), [number; 8]);
    }
    for _ in 0..events {
        let (now, event) = queue.pop().expect("every event schedules another");
        let delay = random.between(Stream::Swarm, 1_000_000, 10_000_000);
        queue.schedule(Time(now.0 + delay), event);
    }
    black_box(queue.len());
    events as f64
}

/// Peak memory of a run and of one that is ten times longer, each in a process of its own.
fn memory() {
    let peak = |seconds: u64| {
        let me = std::env::current_exe().expect("this program has a path");
        let output = Command::new(me).env(MEMORY_CHILD, seconds.to_string()).output().expect("it runs again");
        String::from_utf8(output.stdout).expect("numbers").trim().parse::<u64>().expect("KiB")
    };
    let short = peak(60);
    let long = peak(600);
    println!("peak memory: {short} KiB for 60 simulated seconds, {long} KiB for 600");
}

fn memory_child(seconds: u64) {
    black_box(run(&loaded(5, seconds), 1));
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    println!("{}", peak.and_then(|line| line.split_whitespace().next()).unwrap_or("0"));
}
