//! The code of `docs/glue.md`, which a test of the examples compares with this file.
#![allow(
    unexpected_cfgs,
    dead_code,
    unreachable_pub,
    reason = "it is a user's code, and only has to compile"
)]

use seaworthy_tokio::server::{Answer, Command, Error, Failure, Host, Node, Registers, Server};

#[cfg(feature = "seaworthy-tokio")]
extern crate seaworthy_tokio as tokio;

#[derive(Default)]
pub struct Glue;

impl Server for Glue {
    const NAME: &'static str = "store";
    type Application = Registers;

    async fn start(&self, host: &Host) -> Result<(), Error> {
        let peers = host.peers().map(|node| node.address(7001)).collect();
        Ok(store::run("0.0.0.0:7000", "/data", peers).await?)
    }

    async fn perform(&self, _: &Host, node: Node, command: Command) -> Result<Answer, Failure> {
        let mut client = store::connect(node.address(7000)).await.map_err(Failure::refused)?;
        Ok(match command {
            Command::Read { key } => Answer::Value(client.get(&key).await?),
            Command::Write { key, value } => client.put(&key, &value).await.map(|()| Answer::Written)?,
        })
    }
}

/// The interface of the user's server.
mod store {
    use std::io::{ErrorKind, Result};
    use std::net::SocketAddr;

    pub struct Client;

    pub async fn run(_: &str, _: &str, _: Vec<SocketAddr>) -> Result<()> {
        Err(ErrorKind::Unsupported.into())
    }

    pub async fn connect(_: SocketAddr) -> Result<Client> {
        Err(ErrorKind::Unsupported.into())
    }

    impl Client {
        pub async fn get(&mut self, _: &str) -> Result<Option<String>> {
            Err(ErrorKind::Unsupported.into())
        }

        pub async fn put(&mut self, _: &str, _: &str) -> Result<()> {
            Err(ErrorKind::Unsupported.into())
        }
    }
}
