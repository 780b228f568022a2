//! Runs the rounds of a test: injects the fault, repairs it, and waits until the cluster serves again.

use super::load_generator::LoadGenerator;
use super::{Fault, OverloadReport, Plan, RECOVERY_TIMEOUT, TortureError, overload};
use crate::client::Settings;
use crate::grpc::Endpoints;
use crate::processes::{LaunchOptions, LinkState, LoopDisk, NODES, ServerProcesses};
use crate::temporary_directory::TemporaryDirectory;
use seaworthy_core::types::NodeId;
use seaworthy_sim::internal::history::HistoryEvent;
use std::collections::BTreeMap;
use std::io;
use std::pin::pin;
use std::process::{Command, ExitStatus};
use std::time::Duration;
use tokio::time::{self, Instant};

/// How long a leader is frozen.
const FREEZE: Duration = Duration::from_millis(500);

/// How long messages may still be in flight to a server after it is isolated.
const IN_FLIGHT: Duration = Duration::from_millis(100);

/// How long an isolated server is then watched for a higher term: several of its longest election timeouts.
const TERM_OBSERVATION: Duration = Duration::from_millis(1_200);

/// How long a server with a full disk may take to notice that, before the disk is filled again.
const REFILL_INTERVAL: Duration = Duration::from_secs(1);

/// How often the recorded clients change their keys during an overload.
const KEY_CHANGE_INTERVAL: Duration = Duration::from_millis(500);

/// The servers and clients of a running test.
pub(super) struct Runner<C> {
    // Fields are dropped in this order: the processes must end before their directory is deleted.
    processes: ServerProcesses<C>,
    _root: TemporaryDirectory,
    load: LoadGenerator,
    plan: Plan,
    totals: Totals,
}

/// The counts for the report, see [`Report`](super::Report).
#[derive(Debug, Default)]
pub(super) struct Totals {
    pub(super) kills: u64,
    pub(super) power_cuts: u64,
    pub(super) disk_failures: u64,
    pub(super) failovers: Vec<Duration>,
    pub(super) disruptions: u64,
    pub(super) overload_reports: Vec<OverloadReport>,
}

impl<C: Fn(&LaunchOptions) -> Command> Runner<C> {
    /// Starts servers and clients, and waits until the cluster serves.
    pub(super) async fn open(plan: &Plan, command: C) -> Result<Self, TortureError> {
        let root = TemporaryDirectory::new(&std::env::temp_dir())?;
        let mut disks = BTreeMap::new();
        if plan.faults.iter().any(|fault| Fault::DISKS.contains(fault)) {
            for node in NODES {
                disks.insert(node, LoopDisk::create(root.path(), &format!("disk-{}", node.get()))?);
            }
        }
        let processes = ServerProcesses::launch(command, root.path(), disks, plan.network_kind).await?;
        // Attempts are short, so that clients soon give up on a frozen server.
        let settings = Settings {
            operation_timeout: Duration::from_secs(3),
            attempt_timeout: Duration::from_millis(400),
        };
        let load = LoadGenerator::start(
            Endpoints::new(processes.addresses(), None),
            settings,
            plan.clients,
            plan.reads,
        );
        let runner = Self { processes, _root: root, load, plan: plan.clone(), totals: Totals::default() };
        runner.wait_until_serving("the start").await?;
        // Sync the initial state for servers that do not do so themselves: the control experiment without syncs is
        // meant to lose acknowledged writes, not the cluster's configuration.
        runner.processes.disks().values().try_for_each(LoopDisk::sync_all)?;
        Ok(runner)
    }

    /// Injects one fault, and waits until the cluster has recovered. Returns the number of successful operations so
    /// far.
    pub(super) async fn round(&mut self, round: usize, fault: Fault) -> Result<u64, TortureError> {
        self.load.next_keys();
        let label = format!("round {round}, {}", fault.name());
        // Without a leader at the moment, this round has no fault.
        if let Some(leader) = self.processes.leader().await {
            self.inject_fault(fault, leader, &label).await?;
        }
        self.processes.restart()?;
        self.wait_until_serving(&label).await?;
        Ok(self.load.answered())
    }

    /// Stops the clients and the servers. Returns the history and the counts.
    pub(super) async fn close(self) -> (Vec<HistoryEvent>, Totals) {
        (self.load.finish().await, self.totals)
    }

    /// Injects the fault and repairs it, except that killed processes are not restarted. `label` names the round in
    /// errors.
    async fn inject_fault(&mut self, fault: Fault, leader: NodeId, label: &str) -> Result<(), TortureError> {
        match fault {
            Fault::KillOne => self.kill(&self.processes.random_nodes(1)).await?,
            Fault::KillTwo => self.kill(&self.processes.random_nodes(2)).await?,
            Fault::KillAll => self.kill(&NODES).await?,
            Fault::KillLeader => {
                let killed_at = Instant::now();
                self.kill(&[leader]).await?;
                let failover = self.time_to_next_write(killed_at, label).await?;
                self.totals.failovers.push(failover);
            }
            Fault::FreezeLeader => self.processes.freeze(leader, FREEZE).await?,
            Fault::IsolateLeader
            | Fault::IsolateFollower
            | Fault::MuteLeader
            | Fault::CutLink
            | Fault::SlowNetwork => {
                let follower = NODES.into_iter().find(|node| *node != leader).expect("there are three nodes");
                self.processes.set_links(|from, to| fault.link_state(from, to, leader, follower))?;
                if fault == Fault::IsolateFollower && self.raises_term(follower).await {
                    self.totals.disruptions += 1;
                }
                // A majority is still connected, so the cluster must serve during the fault.
                self.wait_until_serving(label).await?;
                self.processes.set_links(|_, _| LinkState::Healthy)?;
            }
            Fault::CutPower => self.cut_power(&self.processes.random_nodes(1)).await?,
            Fault::CutAllPower => self.cut_power(&NODES).await?,
            Fault::BreakDisk => {
                self.processes.disks()[&leader].cut_power()?;
                self.wait_until_stopped(leader, label).await?;
                self.processes.disks()[&leader].remount()?;
            }
            Fault::FillDisk => {
                self.fill_disk_until_stopped(leader, label).await?;
                self.processes.disks()[&leader].free_space()?;
            }
            Fault::Overload => {
                let overload_report = self.overload(label).await?;
                self.totals.overload_reports.push(overload_report);
            }
        }
        Ok(())
    }

    async fn kill(&mut self, nodes: &[NodeId]) -> io::Result<()> {
        self.totals.kills += nodes.len() as u64;
        self.processes.kill(nodes).await
    }

    /// Cuts the power of these servers. The disks go first, because the operating system could still write a killed
    /// process's data.
    async fn cut_power(&mut self, nodes: &[NodeId]) -> io::Result<()> {
        self.totals.power_cuts += nodes.len() as u64;
        nodes.iter().try_for_each(|node| self.processes.disks()[node].cut_power())?;
        self.processes.kill(nodes).await?;
        nodes.iter().try_for_each(|node| self.processes.disks()[node].remount())
    }

    /// Runs the additional clients, and measures memory and recovery time.
    async fn overload(&self, label: &str) -> Result<OverloadReport, TortureError> {
        let before = self.processes.memory();
        let addresses = self.processes.addresses();
        let mut overload = pin!(overload::run(&self.plan, &addresses));
        let overload_report = loop {
            tokio::select! {
                overload_report = &mut overload => break overload_report,
                // The recorded clients also have writes of unknown outcome now. With too many on one key, the history
                // could not be checked.
                () = time::sleep(KEY_CHANGE_INTERVAL) => self.load.next_keys(),
            }
        };
        let recovery = self.time_to_next_write(Instant::now(), label).await?;
        let memory = before.zip(self.processes.memory());
        let memory = memory.map(|(before, after)| [before.now, after.peak, after.now]);
        Ok(OverloadReport { memory, recovery, ..overload_report })
    }

    /// Fills the disk of a server again and again: after a snapshot the server has spare files, and can go on with
    /// them.
    async fn fill_disk_until_stopped(&mut self, node: NodeId, label: &str) -> Result<(), TortureError> {
        let deadline = Instant::now() + RECOVERY_TIMEOUT;
        while Instant::now() < deadline {
            self.processes.disks()[&node].fill()?;
            // A snapshot needs disk space now, while the log may have some allocated. The server may stop before it
            // answers.
            let _ = time::timeout(REFILL_INTERVAL, self.processes.take_snapshot(node)).await;
            if let Ok(status) = time::timeout(REFILL_INTERVAL, self.processes.wait_for_exit(node)).await {
                return self.count_disk_failure(status?, label);
            }
        }
        Err(TortureError::StillRunning(label.to_owned()))
    }

    /// Waits until a server whose disk has failed exits by itself.
    async fn wait_until_stopped(&mut self, node: NodeId, label: &str) -> Result<(), TortureError> {
        let ended = time::timeout(RECOVERY_TIMEOUT, self.processes.wait_for_exit(node)).await;
        self.count_disk_failure(ended.map_err(|_| TortureError::StillRunning(label.to_owned()))??, label)
    }

    /// Counts a server's exit after a disk failure, which must be an exit with an error.
    fn count_disk_failure(&mut self, status: ExitStatus, label: &str) -> Result<(), TortureError> {
        if status.success() {
            return Err(TortureError::StillRunning(label.to_owned()));
        }
        self.totals.disk_failures += 1;
        Ok(())
    }

    /// Whether a server that was just isolated raises its term.
    async fn raises_term(&self, node: NodeId) -> bool {
        time::sleep(IN_FLIGHT).await;
        let before = self.processes.status(node).await;
        time::sleep(TERM_OBSERVATION).await;
        let after = self.processes.status(node).await;
        before.zip(after).is_some_and(|(before, after)| before.term < after.term)
    }

    /// Waits until the planned number of further operations has succeeded.
    async fn wait_until_serving(&self, label: &str) -> Result<(), TortureError> {
        let deadline = Instant::now() + RECOVERY_TIMEOUT;
        let enough = self.load.answered() + self.plan.operations;
        while self.load.answered() < enough {
            if deadline <= Instant::now() {
                return Err(TortureError::Unavailable(label.to_owned()));
            }
            time::sleep(Duration::from_millis(2)).await;
        }
        Ok(())
    }

    /// Waits until a write that began after `instant` has succeeded. Returns the time from `instant` to its end.
    async fn time_to_next_write(&self, instant: Instant, label: &str) -> Result<Duration, TortureError> {
        let deadline = instant + RECOVERY_TIMEOUT;
        loop {
            if let Some(answered) = self.load.first_write_since(instant) {
                return Ok(answered.duration_since(instant));
            }
            if deadline <= Instant::now() {
                return Err(TortureError::Unavailable(label.to_owned()));
            }
            time::sleep(Duration::from_millis(1)).await;
        }
    }
}
