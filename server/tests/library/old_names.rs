//! The names that the crate had in the release 6d33db6 stand for today's items.

#![allow(deprecated)]

use seaworthy_core::config::Config;
use seaworthy_core::durable::Durable;
use seaworthy_core::effect::Record;
use seaworthy_core::kv::{Command, Limits};
use seaworthy_core::member::{ReadMode, founding_disk};
use seaworthy_core::membership::Membership;
use seaworthy_core::storage::Identity;
use seaworthy_core::types::NodeId;
use seaworthy_server::client::{Client, Settings};
use seaworthy_server::network::{Faults, Faulty, Network, Outlet, Switch};
use seaworthy_server::scratch::Scratch;
use seaworthy_server::server::{self, Server};
use seaworthy_server::storage::{Files, Json, Memory, Storage, StorageError};
use seaworthy_server::{bench, driver, fleet, grpc, processes};
use std::any::TypeId;
use std::time::Duration;

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

const ONE: NodeId = NodeId::new(1);

macro_rules! assert_same {
    ($($old:ty = $new:ty;)*) => {
        $(assert_eq!(TypeId::of::<$old>(), TypeId::of::<$new>(), stringify!($old));)*
    };
}

#[test]
fn old_names_of_types_are_the_same_types() {
    assert_same! {
        server::ServerError = driver::ServerError;
        server::RequestError = driver::RequestError;
        server::Status = driver::Status;
        server::FollowerStatus = driver::FollowerStatus;
        grpc::Role = grpc::CertificateRole;
        fleet::Wiring = processes::NetworkKind;
        bench::Kind = bench::OperationKind;
        bench::Figure = bench::Measurement;
        bench::Gauge = bench::HardwareBaseline;
    }
    // Not called: it would read the stdin of the test.
    let _ = fleet::abandoned;
}

#[tokio::test]
async fn a_cluster_with_each_storage_runs_under_the_old_names() -> Result {
    let scratch = Scratch::new(&std::env::temp_dir())?;
    let nodes = [1, 2, 3].map(NodeId::new);
    let disk = || founding_disk(Membership::new(nodes), Limits::default());
    let [files, json] = ["files", "json"].map(|name| scratch.path().join(name));
    let identity = |place: usize| Identity { cluster: 7, node: nodes[place] };
    Files::found(&files, identity(0), disk())?;
    Json::found(&json, identity(1), disk())?;
    let disks: [Box<dyn Storage>; 3] = [
        Box::new(Files::open(&files, identity(0))?),
        Box::new(Json::open(&json, identity(1))?),
        Box::new(Memory::new(disk())),
    ];
    let (switch, faults) = (Switch::new(), Faults::new());
    faults.delay(Duration::from_millis(1));
    faults.lose(1);
    let network = |outlet: Outlet| -> Faulty<Outlet> { Faulty::new(faults.clone(), outlet) };
    fn start(node: NodeId, disk: impl Storage, network: impl Network) -> Result<Server> {
        let config = Config { snapshot_bytes: Some(server::SNAPSHOT_BYTES), ..Config::new(node, node.get()) };
        Ok(Server::start(config, disk, network)?)
    }
    let mut servers = vec![];
    for (node, disk) in nodes.into_iter().zip(disks) {
        let server = start(node, disk, network(switch.outlet()))?;
        let handle: server::Handle = server.handle();
        assert_eq!(handle.patience(), handle.failover_timeout());
        switch.plug(handle);
        servers.push(server);
    }
    let settings = Settings { operation_timeout: Duration::from_secs(60), ..Settings::default() };
    let mut client = Client::new(switch.clone(), settings);
    client.execute(Command::parse("SET ship seaworthy")?).await?;
    let answer = client.execute_by(Command::parse("GET ship")?, ReadMode::Follower).await?;
    assert_eq!(answer.to_string(), "\"seaworthy\"");
    switch.unplug(ONE);
    assert!(switch.handle(ONE).is_none());
    Ok(())
}

#[test]
fn a_storage_that_implements_rest_is_told_when_it_is_idle() -> Result {
    struct Rests(u32);

    impl Storage for Rests {
        fn recover(&mut self) -> std::result::Result<Durable, StorageError> {
            Ok(Durable::default())
        }

        fn persist(&mut self, _: Vec<Record>) -> std::result::Result<(), StorageError> {
            Ok(())
        }

        fn rest(&mut self) -> std::result::Result<(), StorageError> {
            self.0 += 1;
            Ok(())
        }
    }

    let mut storage = Rests(0);
    storage.on_idle()?;
    assert_eq!(storage.0, 1);
    Ok(())
}

#[test]
fn a_launch_makes_the_command_of_a_server() {
    let listen = "127.0.0.1:0".to_owned();
    let launch = fleet::Launch { node: ONE, listen, peers: vec![], data: "data".into(), first_start: true };
    assert!(launch.serve("program".as_ref()).get_args().take(3).eq(["serve", "--id", "1"]));
}

#[test]
#[cfg(feature = "simulator")]
fn torture_has_its_old_names() {
    use seaworthy_server::torture::{self, Blow, Rush};
    use std::any::Any;

    assert_same! { torture::Wiring = torture::NetworkKind; }
    assert_eq!(torture::try_disks.type_id(), torture::check_disk_faults_possible.type_id());
    assert_eq!(torture::try_network.type_id(), torture::check_kernel_network_possible.type_id());
    let names = [Blow::CutLeader, Blow::CutFollower, Blow::CutPair, Blow::Slow].map(Blow::name);
    assert_eq!(names, ["isolate-leader", "isolate-follower", "cut-link", "slow-network"]);
    let rush = |recovery| Rush { answered: 1, failed: 0, unknown: 0, refusals: 0, memory: None, recovery };
    assert!(rush(Rush::RECOVERY_MAX).withstood() && !rush(2 * Rush::RECOVERY_MAX).withstood());
}
