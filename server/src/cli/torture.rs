//! `torture`: injects faults into real server processes under load, and prints the report.

use super::interrupt::termination_signal;
use super::torture_arguments::Torture;
use super::{Result, USAGE};
use crate::torture::{
    Fault, NetworkKind, OverloadReport, Plan, Report, TortureError, check_disk_faults_possible,
    check_kernel_network_possible, server_command, torture as run, with_default_timeouts,
};
use seaworthy_sim::internal::linearizability::Verdict;
use std::process::ExitCode;
use std::time::Duration;

/// The exit code if the linearizability check exceeded its budget.
const UNDECIDED: u8 = 3;

/// The exit code if this machine does not support the chosen faults or network.
const UNSUPPORTED_HERE: u8 = 4;

/// The exit code if the test itself failed, and not the cluster.
const HARNESS_FAILED: u8 = 70;

pub(super) async fn torture(torture: &Torture) -> Result<ExitCode> {
    let network_kind = NetworkKind::from(torture.network);
    if network_kind == NetworkKind::Kernel {
        if torture.faults.contains(&Fault::SlowNetwork) {
            eprintln!(
                "error: --network kernel does not support the fault slow-network: use --network proxies"
            );
            return Ok(ExitCode::from(USAGE));
        }
        if let Err(error) = check_kernel_network_possible() {
            eprintln!("skipped: --network kernel needs root and the program `ip`: {error}");
            return Ok(ExitCode::from(UNSUPPORTED_HERE));
        }
    }
    let mut faults = torture.faults.clone();
    if faults.is_empty() {
        let possible = |fault: &Fault| network_kind != NetworkKind::Kernel || *fault != Fault::SlowNetwork;
        faults.extend(Fault::PROCESSES.into_iter().filter(possible));
        match check_disk_faults_possible() {
            Ok(()) => faults.extend(Fault::DISKS),
            Err(error) => eprintln!("skipped: faults of power and disks need root and loop devices: {error}"),
        }
    }
    let plan = Plan {
        faults: faults.into_iter().cycle().take(torture.rounds as usize).collect(),
        clients: torture.clients,
        operations: torture.operations,
        reads: torture.reads.into(),
        network_kind,
        overload_clients: torture.overload_clients,
        overload_duration: Duration::from_millis(torture.overload_duration),
    };
    let program = std::env::current_exe()?;
    let command = if torture.default_timeouts { with_default_timeouts } else { server_command };
    let on_round = |round, fault: Fault, answered| {
        eprintln!("round {round}: {}; {answered} operations so far", fault.name());
    };
    let termination_signal = termination_signal()?;
    tokio::select! {
        report = run(&plan, |launch| command(launch, &program), on_round) => match report {
            Ok(report) => Ok(print_report(&report)),
            Err(error @ TortureError::Machine(_)) => {
                eprintln!("error: {error}");
                Ok(ExitCode::from(HARNESS_FAILED))
            }
            Err(error) => Err(error.into()),
        },
        // Dropping the other future stops the server processes, unmounts their disks and deletes their data.
        code = termination_signal => Ok(code),
    }
}

fn print_report(report: &Report) -> ExitCode {
    let Report { ok, failed, unknown, kills, power_cuts, disk_failures, failovers, .. } = report;
    println!("kills: {kills}, power cuts: {power_cuts}, disk failures: {disk_failures}");
    println!("operations: {ok} ok, {failed} failed, {unknown} unknown");
    let [median, p99, max] = [50, 99, 100].map(|percent| report.failover(percent));
    if let (Some(median), Some(p99), Some(max)) = (median, p99, max) {
        let [median, p99, max] = [median, p99, max].map(|time| time.as_millis());
        println!("failovers: {}; median {median} ms, p99 {p99} ms, max {max} ms", failovers.len());
    }
    report.overload_reports.iter().for_each(print_overload_report);
    if 0 < report.disruptions {
        println!(
            "VIOLATION pre-vote: a server raised its term while it was disconnected, {} times",
            report.disruptions
        );
    }
    let passed = report.disruptions == 0 && report.overload_reports.iter().all(OverloadReport::passed);
    match &report.verdict {
        Verdict::Linearizable => {
            println!("linearizable: all answers are consistent, and no acknowledged write is lost");
            if passed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
        }
        Verdict::Violation(violation) => {
            println!("VIOLATION linearizability\n{violation}");
            ExitCode::FAILURE
        }
        Verdict::Undecided => {
            println!("undecided: too many operations on one key overlap to check them all");
            ExitCode::from(UNDECIDED)
        }
    }
}

fn print_overload_report(overload_report: &OverloadReport) {
    let OverloadReport { answered, failed, unknown, refusals, memory, recovery } = overload_report;
    println!(
        "overload: {answered} writes ok, {failed} failed, {unknown} unknown; {refusals} requests refused as \
         overloaded"
    );
    if let Some([before, peak, after]) = memory.map(|bytes| bytes.map(|bytes| bytes >> 20)) {
        println!("  memory of the largest server: {before} MiB before, {peak} MiB peak, {after} MiB after");
    }
    println!("  recovered {} ms after the end of the overload", recovery.as_millis());
    if !overload_report.passed() {
        println!(
            "VIOLATION overload: the limits are {} MiB of memory and {} ms until recovery",
            OverloadReport::MEMORY_MAX >> 20,
            OverloadReport::RECOVERY_MAX.as_millis()
        );
    }
}
