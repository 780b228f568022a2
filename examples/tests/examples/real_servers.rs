//! Each application on three servers, with gRPC and files.

use seaworthy_examples::{bank, lock, queue};
use seaworthy_server::LocalCluster;
use seaworthy_sim::Application;

/// Runs one command, stops the leader, and returns the answer to another command.
async fn across_a_failover<A: Application>(
    name: &'static str,
    before: A::Command,
    after: A::Command,
) -> A::Answer {
    let mut cluster = LocalCluster::<A>::start(name, 3).await.unwrap();
    let mut client = cluster.client();
    client.execute(before).await.unwrap();
    cluster.stop(cluster.leader().await.unwrap()).await.unwrap();
    client.execute(after).await.unwrap()
}

#[tokio::test]
async fn a_deposit_survives_its_leader() {
    let deposit = bank::Order::Deposit { to: 1, amount: 50 };
    let balance = bank::Order::Balance { of: 1 };
    assert_eq!(across_a_failover::<bank::Bank>("bank", deposit, balance).await, Ok(50));
}

#[tokio::test]
async fn a_job_survives_its_leader() {
    let push = queue::Command::Push("mail".into());
    let lease = queue::Command::Lease { now: 5 };
    let answer = across_a_failover::<queue::Queue>("queue", push, lease).await;
    assert_eq!(answer, queue::Answer::Leased { lease: 2, until: 1_005, text: "mail".into() });
}

#[tokio::test]
async fn the_next_leader_grants_a_higher_token() {
    let [first, second] = [1, 2].map(|owner| lock::Command::TakeOver { lock: 0, owner });
    let answer = across_a_failover::<lock::Locks>("lock", first, second).await;
    assert_eq!(answer, Some(lock::Grant { owner: 2, token: 2 }));
}
