//! Runs the store of the starter under Seaworthy and under turmoil, with the same load, and compares their CPU times.
//!
//! Seaworthy checks every step, and the history. Under turmoil nothing is checked. The argument is the clients' think time in ms.

use cpu_time::ProcessTime;
use std::time::Duration;

#[path = "../../../../tokio/starter/lib.rs"]
mod starter;
#[path = "../under_turmoil.rs"]
mod under_turmoil;

const NODES: u64 = 3;
const CLIENTS: u64 = 4;
const DURATION: Duration = Duration::from_secs(20);
/// Of every packet. It is constant, and nothing is lost, because the two simulators draw from other distributions.
const LATENCY: Duration = Duration::from_millis(5);

fn main() {
    let think_time =
        std::env::args().nth(1).map_or(100, |text| text.parse().expect("a number of milliseconds"));
    let simulator = starter::simulator();
    let text = format!(
        r#"{{
            "name": "bench", "claim": "The cluster of a benchmark.", "duration": "{DURATION:?}",
            "cluster": {{ "nodes": {NODES} }}, "liveness": {{ "check": false }},
            "network": {{ "latency": "{LATENCY:?}", "client_latency": "{LATENCY:?}" }},
            "workload": {{ "clients": {CLIENTS}, "think_time": "{think_time}ms", "attempt_timeout": "2s" }}
        }}"#
    );
    let (scenario, _) = simulator.system().parse("bench", &text).expect("the scenario is valid");
    let mut speeds = [Vec::new(), Vec::new(), Vec::new()];
    // In turn, so that other load on the machine affects both.
    for seed in 0..7 {
        let (report, our_speed) = speed(|| simulator.run(&scenario, seed));
        let (theirs, their_speed) = speed(|| under_turmoil::run(Duration::from_millis(think_time), seed));
        let ours = report.operations.ok;
        println!("seed {seed}: {ours} operations under Seaworthy, {theirs} under turmoil");
        assert!(report.violation.is_none() && ours.abs_diff(theirs) < ours / 10, "the loads differ");
        for (values, value) in speeds.iter_mut().zip([our_speed, their_speed, our_speed / their_speed]) {
            values.push(value);
        }
    }
    println!("\n{:<34} {:>9} {:>9} {:>9}", "simulated seconds per CPU second", "min", "median", "max");
    for (name, mut values) in ["Seaworthy, all checkers", "turmoil", "ratio"].into_iter().zip(speeds) {
        values.sort_by(f64::total_cmp);
        println!("{name:<34} {:>9.2} {:>9.2} {:>9.2}", values[0], values[3], values[6]);
        assert!(name != "ratio" || 1.0 < values[3], "turmoil is faster");
    }
}

/// The result of a run, and its simulated seconds per CPU second.
fn speed<T>(run: impl FnOnce() -> T) -> (T, f64) {
    let start = ProcessTime::now();
    (run(), DURATION.div_duration_f64(start.elapsed()))
}
