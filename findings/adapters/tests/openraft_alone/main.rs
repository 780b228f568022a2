//! The findings about openraft, reproduced without any code of Seaworthy: on tokio, with a paused clock and seeded
//! election timeouts. Each test passes as long as the library behaves as described.

mod cluster;
mod store;

mod restored_leader_reuses_an_index;
mod restored_leader_reads_old_state;
mod old_acknowledgement_confirms_a_read;
mod snapshot_acknowledged_before_durable;
mod snapshot_of_a_lower_term;
#[cfg(debug_assertions)]
mod snapshot_inside_the_log;
#[cfg(debug_assertions)]
mod snapshot_over_a_configuration;
mod failed_transfer_never_ends;
mod election_timeout_is_not_redrawn;
mod leader_that_hears_no_quorum;
mod round_trip_above_heartbeat_interval;

use openraft::rt::deterministic_rng::DeterministicRng;
use std::time::Duration;

type Runtime = DeterministicRng<openraft_rt_tokio::TokioRuntime>;

openraft::declare_raft_types!(
    Types:
        D = u64,
        R = (),
        Node = (),
        LeaderId = openraft::impls::leader_id_std::LeaderId<u64, u64>,
        AsyncRuntime = Runtime,
);

fn run(test: impl Future<Output = ()>) {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    let test = async { tokio::time::timeout(Duration::from_secs(600), Runtime::scope(0, test)).await };
    tokio::task::LocalSet::new().block_on(&runtime, test).expect("the test does not hang");
}

/// Lets virtual time pass.
async fn wait(millis: u64) {
    tokio::time::sleep(Duration::from_millis(millis)).await;
}
