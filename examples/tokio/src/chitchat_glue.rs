//! chitchat with its own UDP transport. Each node owns a few keys, which its clients set and delete.

use crate::chitchat;
use arbitrary::Arbitrary;
use chitchat::{Chitchat, ChitchatHandle, ChitchatId, FailureDetectorConfig, transport::UdpTransport};
use seaworthy_sim::ServerDesign;
use seaworthy_sim::prelude::{ClientCommand, Guarantees, WithoutModel};
use seaworthy_tokio::io::{AsyncReadExt, AsyncWriteExt};
use seaworthy_tokio::net::{TcpListener, TcpStream};
use seaworthy_tokio::server::{Error, Failure, Host, Node, Process, Server};
use seaworthy_tokio::{spawn, sync::Mutex};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};
use std::{cell::OnceCell, fmt::Debug};

pub const INTERVAL: Duration = Duration::from_millis(500);
pub const GRACE_PERIOD: Duration = Duration::from_secs(1);

/// Sets one of eight keys, or deletes it for `None`.
#[derive(Clone, Debug, Serialize, Deserialize, Arbitrary)]
pub struct Update(u8, Option<u8>);

impl ClientCommand for Update {
    /// The node, its generation, and its version after the update.
    type Answer = (String, u64, u64);

    fn is_read(&self) -> bool {
        false
    }
}

#[derive(Default)]
pub struct Glue(OnceCell<ChitchatHandle>);

impl Server for Glue {
    const NAME: &'static str = crate::NAME;
    type Application = WithoutModel<Update>;

    /// The generation of a node must grow with each start, and `start` takes it from the wall clock.
    fn server_design() -> ServerDesign {
        ServerDesign::new().without_fault("wall_clock_back")
    }

    fn guarantees() -> Guarantees<Process<Self>> {
        Guarantees::convergence(live_keys, |process, _, (node, generation, version)| {
            look(process, |state| {
                let mut copies = state.node_states().iter().filter(|(id, _)| *id.node_id == **node);
                copies.any(|(id, copy)| (*generation, *version) <= (id.generation_id, copy.max_version()))
            })
        })
    }

    async fn start(&self, host: &Host) -> Result<(), Error> {
        let generation = UNIX_EPOCH.elapsed()?.as_micros() as u64;
        let id = ChitchatId::new(host.node().to_string(), generation, host.node().address(7000));
        let seeds = host.peers().map(|node| node.address(7000).to_string()).collect();
        let detector = FailureDetectorConfig::new(8.0, 1000, INTERVAL * 10, INTERVAL * 5, INTERVAL * 400);
        let handle =
            chitchat::spawn_chitchat(crate::config(id, seeds, detector), Vec::new(), &UdpTransport).await?;
        let state = self.0.get_or_init(|| handle).chitchat();
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        loop {
            spawn(serve(listener.accept().await?.0, Arc::clone(&state)));
        }
    }

    async fn perform(
        &self,
        _: &Host,
        node: Node,
        Update(key, value): Update,
    ) -> Result<(String, u64, u64), Failure> {
        let mut stream = TcpStream::connect(node.address(80)).await.map_err(Failure::refused)?;
        stream.write_all(&[key % 8, value.is_some().into(), value.unwrap_or(0)]).await?;
        Ok((node.to_string(), stream.read_u64().await?, stream.read_u64().await?))
    }
}

async fn serve(mut stream: TcpStream, state: Arc<Mutex<Chitchat>>) -> std::io::Result<()> {
    let key = stream.read_u8().await?;
    let sets = stream.read_u8().await?;
    let value = stream.read_u8().await?;
    let mut state = state.lock().await;
    let own = state.self_node_state();
    if sets == 1 {
        own.set(key, value)
    } else {
        own.delete(&key.to_string())
    }
    let answer = [own.chitchat_id().generation_id, own.max_version()].map(u64::to_be_bytes);
    stream.write_all(answer.as_flattened()).await
}

/// The keys of the nodes that this one takes to be alive.
fn live_keys(process: &Process<Glue>) -> impl PartialEq + Debug + use<> {
    look(process, |state| {
        let live = state.node_states().iter().filter(|(id, _)| state.live_nodes().any(|live| live == *id));
        let keys =
            |copy: &chitchat::NodeState| Vec::from_iter(copy.key_values().map(|(k, v)| format!("{k}={v}")));
        Vec::from_iter(live.map(|(id, copy)| (id.node_id.to_string(), id.generation_id, keys(copy))))
    })
}

fn look<T>(process: &Process<Glue>, look: impl FnOnce(&Chitchat) -> T) -> T {
    process.inspect(|glue| {
        look(&glue.0.get().expect("it has started").chitchat().try_lock().expect("no task has it"))
    })
}
