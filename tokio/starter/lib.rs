//! The glue between the simulator and the server in `store.rs`, which has one bug. Find it with `cargo test`.

mod store;

// In production, these are tokio itself and the `HttpConnector` of hyper-util.
use seaworthy_tokio::{self as tokio, net::HttpConnector};

use axum::http::{Method, StatusCode};
use seaworthy_sim::{Capabilities, Feature, ServerDesign, System};
use seaworthy_tokio::server::{Answer, Command, Error, Failure, Host, Node, Process, Registers, Server};

/// Each client gets its own, and so does a node every time it starts.
#[derive(Default)]
pub struct Glue {
    client: store::Client,
}

impl Server for Glue {
    const NAME: &'static str = "axum-store";
    const CAPABILITIES: Capabilities =
        Capabilities { features: &[Feature::MinorityDown], ..Capabilities::BASIC };

    type Application = Registers;

    fn server_design() -> ServerDesign {
        // The journal has no checksums.
        ServerDesign::new().without_fault("corrupt_disk")
    }

    /// Runs on each node at startup and after every crash.
    async fn start(&self, host: &Host) -> Result<(), Error> {
        Ok(store::run("/data/journal", host.nodes().iter().map(Node::to_string).collect()).await?)
    }

    /// Runs on a client's host. Any error other than a refusal means that the outcome is unknown.
    async fn perform(&self, _: &Host, node: Node, command: Command) -> Result<Answer, Failure> {
        let url = format!("http://{node}/keys/{}", command.key());
        let (method, body) = match command {
            Command::Read { .. } => (Method::GET, String::new()),
            Command::Write { value, .. } => (Method::PUT, value),
        };
        match self.client.send(method.clone(), url, body, 2_000).await? {
            (StatusCode::OK, _) if method == Method::PUT => Ok(Answer::Written),
            (StatusCode::OK, value) => Ok(Answer::Value(Some(value).filter(|value| !value.is_empty()))),
            (StatusCode::SERVICE_UNAVAILABLE, _) => Err(Failure::refused("no majority has answered")),
            (status, _) => Err(status.to_string().into()),
        }
    }
}

/// The server and the properties it must satisfy. The command line, the tests and the fuzzer all use this.
pub fn system() -> System<Process<Glue>> {
    System::new()
}

/// A type-erased `system()`, so that the simulation is compiled only once for the command line and the fuzzer.
pub fn simulator() -> seaworthy_sim::run::Simulator {
    system().simulator()
}
