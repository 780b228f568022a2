//! Runs `torture` with every type of fault: real processes lose no acknowledged write, and answer linearizably.
//!
//! Control experiments show that the test finds bugs: a server that does not write to its disk, one without pre-vote,
//! and stale reads.

use seaworthy_core::config::Config;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::Record;
use seaworthy_core::journal::Identity;
use seaworthy_core::kv::{Limits, Store};
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::{ReadMode, founding_disk};
use seaworthy_core::types::NodeId;
use seaworthy_server::driver::Server;
use seaworthy_server::grpc::{Peers, Service, serve};
use seaworthy_server::processes::{LaunchOptions, wait_for_stdin_end};
use seaworthy_server::storage::{FileStorage, Storage, StorageError};
use seaworthy_server::torture::{
    Fault, NetworkKind, OverloadReport, Plan, Report, TortureError, check_disk_faults_possible,
    check_kernel_network_possible, server_command, torture,
};
use seaworthy_sim::internal::linearizability::Verdict;
use seaworthy_test_support::skip;
use std::process::Command;
use std::time::Duration;
use tokio::sync::RwLock;

/// An overload takes all the CPU time that it can get, so it runs while no other test does.
static MACHINE: RwLock<()> = RwLock::const_new(());

async fn run(plan: &Plan, server: impl Fn(&LaunchOptions) -> Command) -> Result<Report, TortureError> {
    let _all;
    let _share;
    if plan.faults.contains(&Fault::Overload) {
        _all = MACHINE.write().await;
    } else {
        _share = MACHINE.read().await;
    }
    torture(plan, server, |_, _, _| {}).await
}

fn peers(launch: &LaunchOptions) -> String {
    let peers = launch.peers.iter().map(|(node, address)| format!("{}={address}", node.get()));
    peers.collect::<Vec<_>>().join(",")
}

/// The released server.
fn correct_server(launch: &LaunchOptions) -> Command {
    server_command(launch, env!("CARGO_BIN_EXE_seaworthy-server").as_ref())
}

const BUGGY_SERVER: &str = "SEAWORTHY_TEST_WRONG";

/// A server with an injected bug: this test program, which runs only the test `a_buggy_server`.
fn buggy_server(bug: &str) -> impl Fn(&LaunchOptions) -> Command {
    move |launch| {
        let mut command = Command::new(std::env::current_exe().expect("the program has a path"));
        command.args(["--exact", "a_buggy_server"]);
        let first = if launch.first_start { "first" } else { "" };
        let data = launch.data.to_str().expect("the path is UTF-8");
        let words = [bug, &launch.node.get().to_string(), &launch.listen, &peers(launch), data, first];
        command.env(BUGGY_SERVER, words.join(" "));
        command
    }
}

/// A storage that reports every batch as durable without writing it.
struct NeverWrites(FileStorage);

impl Storage for NeverWrites {
    fn recover(&mut self) -> Result<DurableState, StorageError> {
        self.0.recover()
    }

    fn persist(&mut self, _: Vec<Record>) -> Result<(), StorageError> {
        Ok(())
    }
}

/// Runs the server in a process that [`buggy_server`] has started. Does nothing in a normal test run.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buggy_server() {
    let Ok(line) = std::env::var(BUGGY_SERVER) else { return };
    let words: Vec<&str> = line.split(' ').collect();
    let [bug, node, listen, peers, data, first] = words[..] else { panic!("{line}") };
    let node = NodeId::new(node.parse().expect("the id is a number"));
    let peer = |peer: &str| {
        let (node, address) = peer.split_once('=').expect("a peer is an id and an address");
        (NodeId::new(node.parse().expect("the id is a number")), address.to_owned())
    };
    let addresses: std::collections::BTreeMap<_, _> = peers.split(',').map(peer).collect();
    let identity = Identity { cluster: 1, node };
    if first == "first" {
        let founding = founding_disk::<Store>(Membership::new(addresses.keys().copied()), Limits::default());
        FileStorage::create(data.as_ref(), identity, founding).expect("the directory is new");
    }
    let listener = tokio::net::TcpListener::bind(listen).await.expect("the port is free");
    let peers = Peers::new(identity, listen.to_owned(), addresses, None);
    let files = FileStorage::open(data.as_ref(), identity).expect("the directory is not in use");
    let disk: Box<dyn Storage> = match bug {
        "never_writes" => Box::new(NeverWrites(files)),
        _ => Box::new(files),
    };
    let config = Config { pre_vote: bug != "no_pre_vote", ..Config::new(node, 0) };
    let server = Server::start(config, disk, peers.clone()).expect("the state is valid");
    let service = Service::new(server.handle(), peers);
    let stdin_ended = wait_for_stdin_end().expect("a thread can be created");
    tokio::select! {
        served = serve(service, listener, std::future::pending()) => served.expect("the service does not fail"),
        () = stdin_ended => {}
    }
}

fn plan(faults: impl Into<Vec<Fault>>) -> Plan {
    Plan {
        faults: faults.into(),
        clients: 6,
        operations: 100,
        reads: ReadMode::Leader,
        network_kind: NetworkKind::Proxies,
        overload_clients: 2_048,
        overload_duration: Duration::from_secs(2),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn process_and_network_faults_lose_no_acknowledged_write() {
    let plan = plan(Fault::PROCESSES);
    let report = run(&plan, correct_server).await.expect("the cluster recovers each time");
    assert_eq!(report.verdict, Verdict::Linearizable);
    assert!(1_000 <= report.ok, "without load, nothing is tested: {report:?}");
    assert!(6 <= report.kills, "{report:?}");
    assert_eq!(report.disruptions, 0, "an isolated server keeps its term: {report:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reads_from_followers_are_linearizable() {
    let faults = [Fault::KillLeader, Fault::IsolateLeader, Fault::CutLink];
    let plan = Plan { reads: ReadMode::Follower, ..plan(faults) };
    let report = run(&plan, correct_server).await.expect("the cluster recovers each time");
    assert_eq!(report.verdict, Verdict::Linearizable);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn power_and_disk_faults_lose_no_acknowledged_write() {
    if let Err(error) = check_disk_faults_possible() {
        return skip::needs(&format!("root and loop devices: {error}"));
    }
    let plan = plan(Fault::DISKS);
    let report = run(&plan, correct_server).await.expect("the cluster recovers each time");
    assert_eq!(report.verdict, Verdict::Linearizable);
    assert!(1 <= report.power_cuts && 1 <= report.disk_failures, "{report:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn overloaded_servers_limit_their_memory_and_lose_no_write() {
    let report = run(&plan([Fault::Overload]), correct_server).await;
    let report = report.expect("the cluster recovers");
    assert_eq!(report.verdict, Verdict::Linearizable);
    let overload_report = report.overload_reports.first().expect("there was one overload");
    // Whether an excess request is refused or times out depends on the machine's speed. `resource_limits` tests the refusals.
    let excess = overload_report.refusals + overload_report.failed + overload_report.unknown;
    assert!(1 <= excess, "the servers were not overloaded: {overload_report:?}");
    assert!(1 <= overload_report.answered, "{overload_report:?}");
    assert!(
        overload_report.memory.is_none_or(|[_, peak, _]| peak <= OverloadReport::MEMORY_MAX),
        "{overload_report:?}"
    );
}

/// A plan with a kernel network, which drops packets. `None` on machines without support.
fn plan_with_lost_packets(faults: impl Into<Vec<Fault>>) -> Option<Plan> {
    if let Err(error) = check_kernel_network_possible() {
        skip::needs(&format!("root and the program `ip`: {error}"));
        return None;
    }
    Some(Plan { network_kind: NetworkKind::Kernel, ..plan(faults) })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_packets_lose_no_acknowledged_write() {
    let faults =
        [Fault::IsolateLeader, Fault::MuteLeader, Fault::KillLeader, Fault::CutLink, Fault::IsolateFollower];
    let Some(plan) = plan_with_lost_packets(faults) else { return };
    let report = run(&plan, correct_server).await.expect("the cluster recovers each time");
    assert_eq!(report.verdict, Verdict::Linearizable);
    assert_eq!(report.disruptions, 0, "an isolated server keeps its term: {report:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn control_with_lost_packets_a_missing_pre_vote_and_stale_reads_are_found() {
    let Some(plan) = plan_with_lost_packets([Fault::IsolateFollower; 3]) else { return };
    let report = run(&plan, buggy_server("no_pre_vote")).await;
    assert!(1 <= report.expect("the cluster recovers each time").disruptions);
    let plan = Plan { faults: vec![Fault::IsolateLeader; 3], clients: 12, reads: ReadMode::Stale, ..plan };
    let report = run(&plan, correct_server).await.expect("the cluster recovers each time");
    assert!(matches!(report.verdict, Verdict::Violation(_)), "{report:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn control_a_server_that_never_writes_to_its_disk_is_found() {
    let plan = plan([Fault::KillAll]);
    let report = run(&plan, buggy_server("never_writes")).await;
    let report = report.expect("the cluster recovers, without its data");
    assert!(matches!(report.verdict, Verdict::Violation(_)), "{report:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn control_a_missing_pre_vote_is_found() {
    let report = run(&plan([Fault::IsolateFollower; 3]), buggy_server("no_pre_vote")).await;
    assert!(1 <= report.expect("the cluster recovers each time").disruptions);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn control_stale_reads_are_found() {
    let plan = Plan { clients: 12, reads: ReadMode::Stale, ..plan([Fault::IsolateLeader; 3]) };
    let report = run(&plan, correct_server).await.expect("the cluster recovers each time");
    assert!(matches!(report.verdict, Verdict::Violation(_)), "{report:?}");
}
