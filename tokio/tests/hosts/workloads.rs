//! A server with all workloads. It is correct as long as node 1 runs, unless a bug is injected.

use seaworthy_sim::{Property, ServerDesign, Sweep};
use seaworthy_tokio::net::{TcpListener, TcpStream};
use seaworthy_tokio::server::workloads::{Access, Answer, Command};
use seaworthy_tokio::server::{
    Error, Failure, Host, MemberChange, Node, Process, Server, Subscription, Workload, Workloads, always,
    trimmed_at,
};
use serde::de::DeserializeOwned;
use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Mutex;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Only so many entries of the log are kept.
const LOG_LENGTH: usize = 20;

/// The steps of the operator, and the starts of nodes that join.
static CHANGES: Mutex<Vec<String>> = Mutex::new(Vec::new());

#[derive(Default)]
struct Memory {
    values: BTreeMap<String, String>,
    sums: BTreeMap<String, i64>,
    lists: BTreeMap<String, Vec<String>>,
    log: Vec<Option<String>>,
    queue: VecDeque<String>,
}

impl Memory {
    fn apply(&mut self, host: &Host, command: Command) -> Answer {
        let length = self.log.len();
        always(
            "the log is short",
            !host.has_bug("node") || length < 3,
            format_args!("it has {length} entries"),
        );
        match command {
            Command::Read { key } => return Answer::Value(self.values.get(&key).cloned()),
            Command::Write { key, value } => _ = self.values.insert(key, value),
            Command::Delete { key } => _ = self.values.remove(&key),
            Command::Cas { key, from, to } => {
                let is_equal = self.values.get(&key) == from.as_ref();
                self.values.extend(is_equal.then_some((key, to)));
                return Answer::Swapped(is_equal);
            }
            Command::Add { key, value } => *self.sums.entry(key).or_default() += value,
            Command::ReadCounter { key } => return Answer::Sum(*self.sums.entry(key).or_default()),
            Command::Transaction { accesses } => {
                return Answer::Lists(
                    accesses.into_iter().filter_map(|access| self.access(access)).collect(),
                );
            }
            Command::Append { value, .. } => self.log.push(Some(value)),
            Command::Tombstone { .. } => self.log.push(None),
            Command::Put { value } => self.queue.push_back(value),
            Command::Take { .. } => return Answer::Value(self.queue.pop_front()),
            command => unreachable!("{command:?}"),
        }
        if length < self.log.len() { Answer::Position(Some(length as u64)) } else { Answer::Done }
    }

    fn access(&mut self, access: Access) -> Option<Vec<String>> {
        match access {
            Access::Read { key } => return Some(self.lists.entry(key).or_default().clone()),
            Access::Append { key, value } => self.lists.entry(key).or_default().push(value),
            access => unreachable!("{access:?}"),
        }
        None
    }
}

/// Without a command, the answer is the first position of the log with its values.
async fn ask<T: DeserializeOwned>(client: &Host, command: Option<Command>) -> Result<T, Error> {
    let mut stream = TcpStream::connect(client.nodes()[0].address(80)).await?;
    stream.write_all(&serde_json::to_vec(&command)?).await?;
    stream.shutdown().await?;
    receive(&mut stream).await
}

async fn receive<T: DeserializeOwned>(stream: &mut TcpStream) -> Result<T, Error> {
    let mut bytes = Vec::new();
    stream.read_to_end(&mut bytes).await?;
    Ok(serde_json::from_slice(&bytes)?)
}

fn names(nodes: &[Node]) -> String {
    Vec::from_iter(nodes.iter().map(Node::to_string)).join(" ")
}

#[derive(Default)]
struct Glue {
    /// The operations of a client, or the steps of the operator.
    calls: Cell<u32>,
}

impl Server for Glue {
    const NAME: &'static str = "workloads";
    const BUGS: &'static [&'static str] = &["skip", "node", "client", "records_changes"];

    type Application = Workloads;

    fn server_design() -> ServerDesign {
        let log = Workload::log().tombstones().trims().starts_ahead();
        let queue = Workload::queue().without("confirm");
        let workloads = [Workload::register(), Workload::counter(), Workload::transactions(), log, queue];
        let design = ServerDesign::new().max_value_size(100).assertion("the log is short").changes_members();
        workloads.into_iter().fold(design, ServerDesign::workload)
    }

    async fn start(&self, host: &Host) -> Result<(), Error> {
        if host.joins() && host.has_bug("records_changes") {
            CHANGES.lock().unwrap().push(format!("{} joins {}", host.node(), names(host.members())));
        }
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        let mut memory = Memory::default();
        loop {
            let (mut stream, _) = listener.accept().await?;
            let first = memory.log.len().saturating_sub(LOG_LENGTH);
            let answer = match receive(&mut stream).await {
                Ok(Some(command)) => serde_json::to_vec(&memory.apply(host, command))?,
                Ok(None) => serde_json::to_vec(&(first, &memory.log[first..]))?,
                // The client has ended its subscription.
                Err(_) => continue,
            };
            _ = stream.write_all(&answer).await;
        }
    }

    async fn perform(&self, client: &Host, _: Node, command: Command) -> Result<Answer, Failure> {
        let earlier = self.calls.replace(self.calls.get() + 1);
        client.always("a client is patient", !client.has_bug("client") || earlier < 2, "");
        Ok(ask(client, Some(command)).await?)
    }

    async fn subscribe(&self, client: &Host, subscription: &Subscription) -> Result<(), Error> {
        let mut next = subscription.from();
        loop {
            let (first, values): (u64, Vec<Option<String>>) = ask(client, None).await?;
            for value in values.into_iter().skip(next.checked_sub(first).ok_or(trimmed_at(first))? as usize) {
                if !client.has_bug("skip") || next % 3 != 2 {
                    subscription.deliver(next, value).await;
                }
                next += 1;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    async fn change_members(&self, operator: &Host, change: MemberChange) -> Result<(), Error> {
        if self.calls.replace(1) == 0 {
            return Err("not yet".into());
        }
        if operator.has_bug("records_changes") {
            let MemberChange { step, node, members, .. } = change;
            CHANGES.lock().unwrap().push(format!("{step:?} {node} beside {}", names(&members)));
        }
        Ok(())
    }
}

fn sweep(bug: &str) -> Sweep<Process<Glue>> {
    Sweep::file("../sdk/conformance/workloads.json").seeds(0..1).inject(bug)
}

#[test]
fn a_correct_server_passes_while_its_members_change() {
    sweep("records_changes").assert_holds();
    let expected = [
        "Add n4 beside n1 n2 n3",
        "n4 joins n1 n2 n3 n4",
        "Promote n4 beside n1 n2 n3",
        "Remove n2 beside n1 n3 n4",
    ];
    assert_eq!(CHANGES.lock().unwrap()[..4], expected);
}

#[test]
fn a_mistake_is_found_by_its_workload_or_assertion() {
    sweep("skip").seeds(0..8).assert_violates(Property::LOG);
    sweep("client").assert_violates(Property::custom("a client is patient"));
    let violation = sweep("node").assert_violates(Property::custom("the log is short"));
    assert!(violation.detail.ends_with("it has 3 entries"), "{}", violation.detail);
}
