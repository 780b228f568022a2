//! `bench`: measures a cluster on this machine, and prints the report.

use super::Result;
use super::arguments::{self, Format};
use super::interrupt::termination_signal;
use crate::bench::{Measurement, MixedLoad, OperationKind, Plan, Report, bench as run};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

/// A file system in memory, where a sync costs nothing. Linux has it; other systems may not.
const MEMORY: &str = "/dev/shm";

/// The version of the JSON output.
const SCHEMA_VERSION: u32 = 1;

pub(super) async fn bench(bench: &arguments::Bench) -> Result<ExitCode> {
    let program = std::env::current_exe()?;
    let disk = bench.data.clone().unwrap_or_else(std::env::temp_dir);
    let mut data_directories = vec![("disk".to_owned(), disk)];
    if Path::new(MEMORY).is_dir() {
        data_directories.push(("memory".to_owned(), PathBuf::from(MEMORY)));
    } else {
        eprintln!("skipped: the measurements without syncs need {MEMORY}, which this machine does not have");
    }
    let plan = Plan {
        clients: bench.clients.clone(),
        rounds: bench.rounds,
        duration: Duration::from_millis(bench.duration),
        data_directories,
        etcd: bench.etcd.clone(),
        keys: bench.keys,
        mixed_load: Duration::from_secs(bench.mixed),
    };
    let on_round = |round| eprintln!("round {round} of {}{}", plan.rounds, load());
    let termination_signal = termination_signal()?;
    let report = tokio::select! {
        report = run(&plan, |launch| launch.serve_command(&program), on_round) => report?,
        // Dropping the other future stops the server processes and deletes their data.
        code = termination_signal => return Ok(code),
    };
    match bench.format {
        Format::Human => print!("{}", table(&plan, &report)),
        Format::Json => println!("{}", json(&plan, &report)),
    }
    Ok(ExitCode::SUCCESS)
}

/// Describes the machine's load average, if it is known. Other work on the machine makes the results worse.
fn load() -> String {
    let text = std::fs::read_to_string("/proc/loadavg").unwrap_or_default();
    text.split(' ').next().map_or_else(String::new, |load| format!(", load average {load}"))
}

fn table(plan: &Plan, report: &Report) -> String {
    let baseline = report.baseline;
    let mut text = format!(
        "three servers on loopback, values of 100 bytes; medians of {} x {} ms\n\
         hardware: fdatasync {} ms; gRPC call {} ms, {}/s with 64 clients\n\n\
         {:<8} {:<6} {:>7} {:>12} {:>12} {:>12}\n",
        plan.rounds,
        plan.duration.as_millis(),
        milliseconds(baseline.sync),
        milliseconds(baseline.call),
        baseline.calls_per_second,
        "cluster",
        "kind",
        "clients",
        "per second",
        "median ms",
        "p99 ms",
    );
    for measurement in &report.measurements {
        let Measurement { cluster, kind, clients, per_second, median, p99 } = measurement;
        let median = milliseconds(*median);
        let p99 = milliseconds(*p99);
        text += &format!(
            "{cluster:<8} {:<6} {clients:>7} {per_second:>12} {median:>12} {p99:>12}\n",
            name(*kind)
        );
    }
    if let Some(percent) = report.filled_writes_percent {
        text += &format!(
            "\nthe filled store has {percent} % of the writes of the nearly empty one (all rounds)\n"
        );
    }
    if let Some(mixed) = &report.mixed_load {
        text += &mixed_load(plan, mixed);
    }
    text
}

fn mixed_load(plan: &Plan, mixed: &MixedLoad) -> String {
    format!(
        "\nreads and writes for {} s with {} keys: {} per second\n\
         latency: median {} ms, p99 {} ms\n\
         longest pause: {} ms; of a thread that only syncs a file: {} ms\n\
         {} snapshots; the term rose by {}\n\
         memory of a server: {} MB, at most {} MB\n\
         restart of a follower with {} entries after its snapshot: {} ms\n",
        plan.mixed_load.as_secs(),
        mixed.keys,
        mixed.per_second,
        milliseconds(mixed.median),
        milliseconds(mixed.p99),
        milliseconds(mixed.longest_pause),
        milliseconds(mixed.longest_machine_pause),
        mixed.snapshots,
        mixed.terms,
        mixed.memory / 1_000_000,
        mixed.peak_memory / 1_000_000,
        mixed.restart.entries,
        mixed.restart.duration.as_millis(),
    )
}

fn json(plan: &Plan, report: &Report) -> serde_json::Value {
    let measurement = |measurement: &Measurement| {
        serde_json::json!({
            "cluster": measurement.cluster,
            "kind": name(measurement.kind),
            "clients": measurement.clients,
            "per_second": measurement.per_second,
            "median_us": measurement.median.as_micros() as u64,
            "p99_us": measurement.p99.as_micros() as u64,
        })
    };
    serde_json::json!({
        "schema_version": SCHEMA_VERSION,
        "rounds": plan.rounds,
        "burst_ms": plan.duration.as_millis() as u64,
        "fdatasync_us": report.baseline.sync.as_micros() as u64,
        "call_us": report.baseline.call.as_micros() as u64,
        "calls_per_second": report.baseline.calls_per_second,
        "figures": report.measurements.iter().map(measurement).collect::<Vec<_>>(),
        "filled_writes_percent": report.filled_writes_percent,
        "mixed_load": report.mixed_load.as_ref().map(|mixed| serde_json::json!({
            "keys": mixed.keys,
            "per_second": mixed.per_second,
            "median_us": mixed.median.as_micros() as u64,
            "p99_us": mixed.p99.as_micros() as u64,
            "longest_pause_us": mixed.longest_pause.as_micros() as u64,
            "longest_machine_pause_us": mixed.longest_machine_pause.as_micros() as u64,
            "terms": mixed.terms,
            "snapshots": mixed.snapshots,
            "memory_bytes": mixed.memory,
            "peak_memory_bytes": mixed.peak_memory,
            "restart_entries": mixed.restart.entries,
            "restart_us": mixed.restart.duration.as_micros() as u64,
        })),
    })
}

fn name(kind: OperationKind) -> &'static str {
    match kind {
        OperationKind::Write => "write",
        OperationKind::Read => "read",
    }
}

/// Milliseconds with two decimal places, rounded.
fn milliseconds(duration: Duration) -> String {
    let hundredths = (duration.as_micros() + 5) / 10;
    format!("{}.{:02}", hundredths / 100, hundredths % 100)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::{HardwareBaseline, Restart};

    #[test]
    fn the_table_fits_a_terminal() {
        let slow = Duration::from_micros(9_999_990);
        let baseline = HardwareBaseline { sync: slow / 100, call: slow / 100, calls_per_second: 999_999 };
        let measurement = |kind| Measurement {
            cluster: "memory".to_owned(),
            kind,
            clients: 1_024,
            per_second: 999_999,
            median: slow,
            p99: slow,
        };
        let report = Report {
            baseline,
            measurements: [OperationKind::Write, OperationKind::Read].map(measurement).into(),
            filled_writes_percent: Some(100),
            mixed_load: Some(MixedLoad {
                keys: 100_000_000,
                per_second: 999_999,
                median: slow,
                p99: slow,
                longest_pause: slow,
                longest_machine_pause: slow,
                terms: 999,
                snapshots: 999,
                memory: 99_999_999_999,
                peak_memory: 99_999_999_999,
                restart: Restart { entries: 99_999_999, duration: 10 * slow },
            }),
        };
        let plan = Plan {
            clients: vec![],
            rounds: 100,
            duration: 6 * slow,
            data_directories: vec![],
            etcd: vec![],
            keys: Some(100_000_000),
            mixed_load: 1_000 * slow,
        };
        let text = table(&plan, &report);
        assert!(text.lines().all(|line| line.len() <= 80), "{text}");
        let read = "memory   read      1024       999999      9999.99      9999.99\n";
        assert!(text.contains(read), "{text}");
    }
}
