//! Tests real server processes by injecting process, network, power and disk faults under load. The clients' answers
//! are checked for linearizability, with the same checker that the simulator uses.
//!
//! `load_generator` runs the clients, `fault` defines the faults, `overload` floods the servers with too many clients,
//! and `runner` runs the rounds.

mod runner;
mod fault;
mod overload;
mod load_generator;

pub use crate::processes::NetworkKind;
pub use fault::Fault;
pub use overload::OverloadReport;

use crate::percentile::percentile;
use crate::processes::{KernelNetwork, LaunchOptions, LoopDisk};
use crate::temporary_directory::TemporaryDirectory;
use runner::Runner;
use seaworthy_core::raft::ReadMode;
use seaworthy_sim::internal::linearizability::{Verdict, check};
use std::io;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// How long a cluster may take until it serves again: far longer than a correct one needs on the slowest machine.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);

/// The faults and the load of a test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The fault of each round.
    pub faults: Vec<Fault>,
    /// Number of clients.
    pub clients: u32,
    /// Number of operations that must succeed between two faults: without load, nothing is tested.
    pub operations: u64,
    /// How clients read. Every answer is checked as a linearizable one, so that [`ReadMode::Stale`] must lead to a
    /// violation: a control experiment.
    pub reads: ReadMode,
    /// The network between the servers.
    pub network_kind: NetworkKind,
    /// Number of additional clients during [`Fault::Overload`].
    pub overload_clients: u32,
    /// How long each overload lasts.
    pub overload_duration: Duration,
}

/// The result of a test.
#[derive(Clone, Debug)]
pub struct Report {
    /// Operations that succeeded.
    pub ok: u64,
    /// Operations that certainly had no effect.
    pub failed: u64,
    /// Operations that may have had an effect.
    pub unknown: u64,
    /// Number of processes killed.
    pub kills: u64,
    /// Number of servers whose power was cut.
    pub power_cuts: u64,
    /// Number of servers that stopped by themselves because their disk was broken or full.
    pub disk_failures: u64,
    /// For each killed leader, the time from the kill to the first success of a write that began after it.
    pub failovers: Vec<Duration>,
    /// How often an isolated server raised its term.
    pub disruptions: u64,
    /// One report per overload.
    pub overload_reports: Vec<OverloadReport>,
    /// Whether the answers of the clients are linearizable.
    pub verdict: Verdict,
}

impl Report {
    /// A percentile of the failover times; `None` if no leader was killed.
    pub fn failover(&self, percent: usize) -> Option<Duration> {
        let mut failovers = self.failovers.clone();
        failovers.sort_unstable();
        percentile(&failovers, percent)
    }
}

/// Why a test ended early.
#[derive(Debug, thiserror::Error)]
pub enum TortureError {
    /// The operating system refused something that the test needs, such as a process or a directory.
    #[error("the test failed, and not the cluster: {0}")]
    Machine(#[from] io::Error),
    /// The cluster does not answer, although all processes run.
    #[error("the cluster does not serve again within {RECOVERY_TIMEOUT:?} after {0}")]
    Unavailable(String),
    /// A server continues although its disk has failed.
    #[error("a server still runs {RECOVERY_TIMEOUT:?} after its disk has failed, in {0}")]
    StillRunning(String),
}

/// Checks that this machine supports the faults of [`Fault::DISKS`].
///
/// # Errors
/// The first step that fails, such as creating a loop device without root.
pub fn check_disk_faults_possible() -> io::Result<()> {
    let root = TemporaryDirectory::new(&std::env::temp_dir())?;
    LoopDisk::create(root.path(), "trial").map(drop)
}

/// Checks that this machine supports [`NetworkKind::Kernel`].
///
/// # Errors
/// The first step that fails, such as creating a network namespace without root.
pub fn check_kernel_network_possible() -> io::Result<()> {
    KernelNetwork::create().map(drop)
}

/// Builds the command that runs one server of a test. `program` is the `seaworthy-server` binary.
///
/// The server starts elections sooner than by default, because most faults test them. It takes several snapshots per
/// second, so that faults also hit snapshots, their transfers, and reused files.
pub fn server_command(launch: &LaunchOptions, program: &Path) -> Command {
    let mut command = with_default_timeouts(launch, program);
    command.args(["--election-timeout", "150", "--heartbeat", "50"]);
    command
}

/// [`server_command`] with the timeouts of a real deployment.
pub(crate) fn with_default_timeouts(launch: &LaunchOptions, program: &Path) -> Command {
    let mut command = launch.serve_command(program);
    command.args(["--snapshot-bytes", "8000"]);
    command
}

/// Runs a test with three server processes, which `command` starts. Calls `on_round` after each round with its number,
/// its fault, and the number of successful operations so far.
///
/// # Errors
/// See [`TortureError`]. A violation is no error, but a [`Verdict`].
pub async fn torture(
    plan: &Plan,
    command: impl Fn(&LaunchOptions) -> Command,
    mut on_round: impl FnMut(usize, Fault, u64),
) -> Result<Report, TortureError> {
    let mut runner = Runner::open(plan, command).await?;
    for (round, fault) in plan.faults.iter().copied().enumerate() {
        let answered = runner.round(round + 1, fault).await?;
        on_round(round + 1, fault, answered);
    }
    let (history, totals) = runner.close().await;
    let (ok, failed, unknown) = load_generator::count(&history);
    Ok(Report {
        ok,
        failed,
        unknown,
        kills: totals.kills,
        power_cuts: totals.power_cuts,
        disk_failures: totals.disk_failures,
        failovers: totals.failovers,
        disruptions: totals.disruptions,
        overload_reports: totals.overload_reports,
        verdict: check(&history),
    })
}
