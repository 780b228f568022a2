//! Kills a follower at the worst moment, shortly before its next snapshot, and measures its restart.

use super::load_generator::{self, Worker};
use super::{BenchError, FILLED, OperationKind, SETTINGS, unavailable};
use crate::driver::Status;
use crate::processes::{LaunchOptions, ServerProcesses};
use seaworthy_core::role::Role;
use std::process::Command;
use std::time::Duration;
use tokio::time::{self, Instant};

/// How often a server is asked for its status.
const INTERVAL: Duration = Duration::from_millis(20);

/// The restart of a follower. Its files are probably in the cache of the operating system.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Restart {
    /// The number of entries after its snapshot, which it must apply again.
    pub entries: u64,
    /// The time from the start of its process until it has applied them.
    pub duration: Duration,
}

/// Writes until a follower has `entries` entries after its snapshot, or until `limit` has passed. Then restarts that
/// follower.
pub(super) async fn measure<C: Fn(&LaunchOptions) -> Command>(
    processes: &mut ServerProcesses<C>,
    mut workers: Vec<Worker>,
    keys: u64,
    entries: u64,
    limit: Duration,
) -> Result<Restart, BenchError> {
    let clients = workers.len();
    let long_log = async {
        while follower_with_longest_log(processes)
            .await
            .is_none_or(|it| entries_after_snapshot(&it) < entries)
        {
            time::sleep(INTERVAL).await;
        }
    };
    tokio::select! {
        ended = load_generator::run(&mut workers, clients, Some(OperationKind::Write), keys, limit) => {
            ended.map_err(|reason| unavailable(FILLED, reason))?;
        }
        () = long_log => {}
    }
    let before = wait_for("no follower answers", || follower_with_longest_log(processes)).await?;
    processes.kill(&[before.id]).await?;
    let begun = Instant::now();
    processes.restart()?;
    // A snapshot may have become durable just before the kill.
    let started = wait_for("a server does not restart", || processes.status(before.id)).await?;
    let entries = entries_after_snapshot(&Status { snapshot: started.snapshot, ..before.clone() });
    let caught_up = || async { processes.status(before.id).await.filter(|now| before.commit <= now.applied) };
    wait_for("a restarted server does not catch up", caught_up).await?;
    Ok(Restart { entries, duration: begun.elapsed() })
}

pub(super) fn entries_after_snapshot(status: &Status) -> u64 {
    status.last.index.0.saturating_sub(status.snapshot.map_or(0, |last| last.index.0))
}

async fn follower_with_longest_log<C: Fn(&LaunchOptions) -> Command>(
    processes: &ServerProcesses<C>,
) -> Option<Status> {
    let followers = processes.statuses().await.into_iter().filter(|status| status.role == Role::Follower);
    followers.max_by_key(entries_after_snapshot)
}

/// Calls `ask` until it returns a status. After a timeout, it fails with `problem`.
async fn wait_for<F: Future<Output = Option<Status>>>(
    problem: &str,
    ask: impl Fn() -> F,
) -> Result<Status, BenchError> {
    let deadline = Instant::now() + SETTINGS.operation_timeout;
    while Instant::now() < deadline {
        match ask().await {
            Some(status) => return Ok(status),
            None => time::sleep(INTERVAL).await,
        }
    }
    Err(unavailable(FILLED, problem.to_owned()))
}
