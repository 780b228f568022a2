//! Three applications on Seaworthy's Raft, and protocols of their own. All but [`batching`], which has marks and a fault point,
//! have a program in `bin/`. The tests are in `tests/`.

#![forbid(unsafe_code)]

pub mod bank;
pub mod queue;
pub mod lock;
pub mod batching;
pub mod primary_backup;
// The starter of `--kind convergent`, which .ci/packages builds and tests as a crate of its own.
#[cfg(clippy)]
pub mod gossip_counter;
pub mod raft_starter;
pub mod full_raft;
pub mod optimized_log;
pub mod viewstamped;
pub mod chain_replication;
pub mod opaque_raft;

use seaworthy_sim::prelude::*;
use seaworthy_sim::specification::TestedApplication;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::process::ExitCode;

/// The command line of the real server if the first argument is `server`, otherwise that of the simulator.
pub fn simulate_or_serve<A>(name: &'static str, system: System<Raft<A>>) -> ExitCode
where
    A: TestedApplication<Command: DeserializeOwned, Answer: Serialize>,
{
    let mut arguments = std::env::args_os().skip(1);
    if arguments.next().is_some_and(|first| first == "server") {
        return seaworthy_server::main::<A>(
            name,
            [format!("{name} server").into()].into_iter().chain(arguments),
        );
    }
    system.main()
}
