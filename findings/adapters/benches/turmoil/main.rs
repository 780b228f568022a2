//! Runs raft-rs under Seaworthy and under turmoil, with the same cluster and load, and compares their CPU times.
//!
//! `cargo bench -p seaworthy-adapters --features turmoil --bench turmoil`. Without `--bench` among its arguments, as under
//! `cargo test`, it makes one short round and prints no speed.
//!
//! Seaworthy also simulates disks, keeps sessions, and checks every step. Under turmoil the log is in memory, nothing is
//! checked, and messages are encoded, as its sockets require.

#![allow(clippy::float_arithmetic, reason = "a benchmark computes rates, and no run sees them")]

mod under_turmoil;

use cpu_time::ProcessTime;
use seaworthy_adapters::RaftRs07;
use seaworthy_sim::prelude::System;
use seaworthy_sim::report::Verdict;
use std::time::Duration;

const NODES: u64 = 5;
/// Each client writes, waits for the answer, and thinks.
const CLIENTS: u64 = 4;
const THINK_TIME: Duration = Duration::from_millis(15);
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(300);
/// Of every message. It is constant, and nothing is lost, because the two simulators draw from other distributions.
const LATENCY: Duration = Duration::from_millis(5);
const HEARTBEAT: Duration = Duration::from_millis(50);
/// The shortest one. The longest is twice this.
const ELECTION_TIMEOUT: Duration = Duration::from_millis(200);

fn main() {
    let measures = std::env::args().any(|argument| argument == "--bench");
    let (rounds, duration) =
        if measures { (7, Duration::from_secs(60)) } else { (1, Duration::from_secs(10)) };
    let simulator = System::<RaftRs07>::new().simulator();
    let (scenario, _) =
        simulator.system().parse("bench", &scenario(duration)).expect("the scenario is valid");
    let mut speeds = [Vec::new(), Vec::new(), Vec::new()];
    // In turn, so that other load on the machine affects both.
    for seed in 0..rounds {
        let (report, our_time) = timed(|| simulator.run(&scenario, seed));
        assert_eq!(report.verdict, Verdict::Ok, "{:?}", report.violation);
        let (theirs, their_time) = timed(|| under_turmoil::run(duration, seed));
        let ours = report.operations.ok;
        println!("seed {seed}: {ours} writes under Seaworthy, {theirs} under turmoil");
        assert!(ours.abs_diff(theirs) < ours / 10, "the loads differ");
        let round = [duration.div_duration_f64(our_time), duration.div_duration_f64(their_time)];
        for (values, value) in speeds.iter_mut().zip([round[0], round[1], round[0] / round[1]]) {
            values.push(value);
        }
    }
    if measures {
        println!("\n{:<42} {:>9} {:>9} {:>9}", "simulated seconds per CPU second", "min", "median", "max");
        for (name, mut values) in ["Seaworthy, all checkers", "turmoil", "ratio"].into_iter().zip(speeds) {
            values.sort_by(f64::total_cmp);
            let [min, median, max] = [0, values.len() / 2, values.len() - 1].map(|rank| values[rank]);
            println!("{name:<42} {min:>9.2} {median:>9.2} {max:>9.2}");
        }
    }
}

fn scenario(duration: Duration) -> String {
    let election_timeout_max = 2 * ELECTION_TIMEOUT;
    format!(
        r#"{{
            "name": "bench", "claim": "The cluster of a benchmark.", "duration": "{duration:?}",
            "cluster": {{
                "nodes": {NODES}, "heartbeat_interval": "{HEARTBEAT:?}", "pre_vote": true, "check_quorum": true,
                "election_timeout_min": "{ELECTION_TIMEOUT:?}", "election_timeout_max": "{election_timeout_max:?}",
                "snapshot_interval": 1000000
            }},
            "network": {{ "latency": "{LATENCY:?}", "client_latency": "{LATENCY:?}" }},
            "disk": {{ "sync": "1us" }},
            "workload": {{
                "clients": {CLIENTS}, "commands": {{ "SET": 1 }},
                "think_time": "{THINK_TIME:?}", "attempt_timeout": "{ATTEMPT_TIMEOUT:?}"
            }},
            "liveness": {{ "check": false }}
        }}"#
    )
}

/// The result of `work`, and the CPU time that it took.
fn timed<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    let start = ProcessTime::now();
    (work(), start.elapsed())
}
