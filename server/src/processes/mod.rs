//! Runs three server processes on this machine for tests and benchmarks, and lets you kill, freeze and disconnect them.
//!
//! When the parent process ends, even if it is killed, the servers exit too, and their networks and disks are removed.

mod namespace;
mod kernel_network;
mod loop_disk;
mod tcp_proxy;
mod free_address;

pub use free_address::free_address;
pub(crate) use kernel_network::KernelNetwork;
pub(crate) use loop_disk::LoopDisk;
pub(crate) use tcp_proxy::LinkState;

use crate::client::Failure;
use crate::driver::Status;
use crate::grpc::Endpoints;
use crate::randomness;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::thread;
use std::time::Duration;
use tcp_proxy::TcpProxy;
use tokio::process::{Child, ChildStdin, Command as AsyncCommand};
use tokio::sync::oneshot;
use tokio::time::{self, Instant};

/// The options of a server process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LaunchOptions {
    /// The id of the server.
    pub node: NodeId,
    /// The address to listen on.
    pub listen: String,
    /// The address at which this server reaches each server, including itself.
    pub peers: Vec<(NodeId, String)>,
    /// The data directory.
    pub data: PathBuf,
    /// Whether this is the first start.
    pub first_start: bool,
}

impl LaunchOptions {
    /// The command that runs the server with these options. `program` is the binary `seaworthy-server`.
    pub fn serve_command(&self, program: &Path) -> Command {
        let peers = self.peers.iter().map(|(node, address)| format!("{}={address}", node.get()));
        let mut command = Command::new(program);
        command.arg("serve").arg("--id").arg(self.node.get().to_string());
        command.arg("--listen").arg(&self.listen);
        command.arg("--peers").arg(peers.collect::<Vec<_>>().join(","));
        command.arg("--data").arg(&self.data).arg("--until-stdin-ends").env("SEAWORTHY_LOG", "error");
        // An address other than loopback always belongs to an isolated kernel network.
        if self.listen.parse().is_ok_and(|address: SocketAddr| !address.ip().is_loopback()) {
            command.arg("--insecure");
        }
        command
    }
}

/// The network between the processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NetworkKind {
    /// Direct connections on loopback, without faults.
    Direct,
    /// A proxy per pair of servers and direction, which can block and delay the connection.
    Proxies,
    /// A network of the Linux kernel, which can drop packets. Requires root.
    Kernel,
}

/// Waits until stdin closes. If the parent process holds the other end, that happens as soon as it ends, even if it is
/// killed: a process that then exits is never left behind.
///
/// # Errors
/// The operating system does not create a thread.
pub fn wait_for_stdin_end() -> io::Result<impl Future<Output = ()>> {
    let (open, closed) = oneshot::channel::<()>();
    // Use a plain thread, because a blocking read on one of Tokio's would delay the exit of the process.
    thread::Builder::new().name("stdin".to_owned()).spawn(move || {
        // The content is ignored, and an error counts as the end.
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        drop(open);
    })?;
    Ok(async { drop(closed.await) })
}

/// The ids of the servers.
pub(crate) const NODES: [NodeId; 3] = [NodeId::new(1), NodeId::new(2), NodeId::new(3)];

/// How long a server has to report its status.
const STATUS_TIMEOUT: Duration = Duration::from_millis(500);

/// How long killed processes may take to exit.
const EXIT_TIMEOUT: Duration = Duration::from_secs(5);

/// Three server processes. Dropping this value kills them and waits for their end.
pub(crate) struct ServerProcesses<C> {
    command: C,
    root: PathBuf,
    running: BTreeMap<NodeId, Process>,
    addresses: BTreeMap<NodeId, String>,
    links: Links,
    /// The separate disks of the servers; empty if they use a directory of this machine.
    disks: BTreeMap<NodeId, LoopDisk>,
}

struct Process {
    child: Child,
    /// The process exits when this is closed.
    _stdin: Option<ChildStdin>,
}

/// The connections between the processes.
enum Links {
    /// The proxy for each sender and receiver; empty for [`NetworkKind::Direct`].
    Proxies(BTreeMap<(NodeId, NodeId), TcpProxy>),
    KernelNetwork(KernelNetwork),
}

impl<C: Fn(&LaunchOptions) -> Command> ServerProcesses<C> {
    /// Starts the processes. The data directory of each is on its disk in `disks`, or in `root` if it has none.
    pub(crate) async fn launch(
        command: C,
        root: &Path,
        disks: BTreeMap<NodeId, LoopDisk>,
        network_kind: NetworkKind,
    ) -> io::Result<Self> {
        let (addresses, links) = match network_kind {
            NetworkKind::Direct => (loopback()?, Links::Proxies(BTreeMap::new())),
            NetworkKind::Proxies => {
                let addresses = loopback()?;
                let mut proxies = BTreeMap::new();
                for from in NODES {
                    for (to, address) in addresses.iter().filter(|(to, _)| **to != from) {
                        proxies.insert((from, *to), TcpProxy::start(address.clone()).await?);
                    }
                }
                (addresses, Links::Proxies(proxies))
            }
            NetworkKind::Kernel => {
                let kernel_network = KernelNetwork::create()?;
                (
                    NODES.map(|node| (node, kernel_network.address(node))).into(),
                    Links::KernelNetwork(kernel_network),
                )
            }
        };
        let root = root.to_owned();
        let mut processes = Self { command, root, running: BTreeMap::new(), addresses, links, disks };
        processes.start(true)?;
        Ok(processes)
    }

    pub(crate) fn addresses(&self) -> Vec<String> {
        self.addresses.values().cloned().collect()
    }

    /// Starts the processes that are not running.
    pub(crate) fn restart(&mut self) -> io::Result<()> {
        self.start(false)
    }

    fn start(&mut self, first_start: bool) -> io::Result<()> {
        for node in NODES.into_iter().filter(|node| !self.running.contains_key(node)).collect::<Vec<_>>() {
            let launch = LaunchOptions {
                node,
                listen: self.addresses[&node].clone(),
                peers: NODES.map(|to| (to, self.address_for(node, to))).into(),
                data: self.disks.get(&node).map_or(&*self.root, LoopDisk::path).join(node.to_string()),
                first_start,
            };
            let mut command = (self.command)(&launch);
            if let Some(disk) = self.disks.get(&node) {
                command = disk.namespace().command_inside(&command);
            }
            if let Links::KernelNetwork(kernel_network) = &self.links {
                command = kernel_network.namespace(node).command_inside(&command);
            }
            // The server gets its own process group, so that Ctrl-C reaches only this process, which then stops the
            // servers.
            command.process_group(0).stdin(Stdio::piped()).stdout(Stdio::null());
            let mut child = AsyncCommand::from(command).kill_on_drop(true).spawn()?;
            // `Child::wait` would close stdin, and the server would exit.
            let stdin = child.stdin.take();
            self.running.insert(node, Process { child, _stdin: stdin });
        }
        Ok(())
    }

    /// The address at which one server reaches another, or itself.
    fn address_for(&self, from: NodeId, to: NodeId) -> String {
        let proxy = match &self.links {
            Links::Proxies(proxies) => proxies.get(&(from, to)),
            Links::KernelNetwork(_) => None,
        };
        proxy.map_or(&*self.addresses[&to], TcpProxy::address).to_owned()
    }

    /// Sets the state of each link, from one server to another.
    pub(crate) fn set_links(&self, state: impl Fn(NodeId, NodeId) -> LinkState) -> io::Result<()> {
        match &self.links {
            Links::Proxies(proxies) if proxies.is_empty() => {
                Err(io::Error::new(io::ErrorKind::Unsupported, "direct connections cannot have faults"))
            }
            Links::Proxies(proxies) => {
                proxies.iter().for_each(|((from, to), proxy)| proxy.set(state(*from, *to)));
                Ok(())
            }
            Links::KernelNetwork(kernel_network) => kernel_network.set(state),
        }
    }

    /// The separate disks of the servers; empty if there are none.
    pub(crate) fn disks(&self) -> &BTreeMap<NodeId, LoopDisk> {
        &self.disks
    }

    /// Kills processes with SIGKILL, all of them before waiting for the first.
    pub(crate) async fn kill(&mut self, nodes: &[NodeId]) -> io::Result<()> {
        let mut killed: Vec<Process> = nodes.iter().filter_map(|node| self.running.remove(node)).collect();
        killed.iter_mut().try_for_each(|process| process.child.start_kill())?;
        for mut process in killed {
            process.child.wait().await?;
        }
        Ok(())
    }

    /// Waits until a process exits by itself.
    pub(crate) async fn wait_for_exit(&mut self, node: NodeId) -> io::Result<ExitStatus> {
        let status = match self.running.get_mut(&node) {
            Some(process) => process.child.wait().await?,
            None => return Err(io::Error::other(format!("the process of {node} is not running"))),
        };
        self.running.remove(&node);
        Ok(status)
    }

    /// Chooses `count` different nodes at random.
    pub(crate) fn random_nodes(&self, count: usize) -> Vec<NodeId> {
        let mut nodes = NODES.to_vec();
        while count < nodes.len() {
            nodes.swap_remove(randomness::random_below(nodes.len() as u64) as usize);
        }
        nodes
    }

    /// Stops a process with SIGSTOP and resumes it after `duration`, even if this process has been killed meanwhile.
    pub(crate) async fn freeze(&self, node: NodeId, duration: Duration) -> io::Result<()> {
        const SCRIPT: &str = r#"kill -STOP "$0" && sleep "$1"; kill -CONT "$0""#;
        let Some(id) = self.running.get(&node).and_then(|process| process.child.id()) else { return Ok(()) };
        let mut command = AsyncCommand::new("sh");
        command.args(["-c", SCRIPT, &id.to_string(), &duration.as_secs_f64().to_string()]).process_group(0);
        let status = command.status().await?;
        if status.success() { Ok(()) } else { Err(io::Error::other(format!("kill {id}: {status}"))) }
    }

    /// Makes a server take a snapshot.
    pub(crate) async fn take_snapshot(&self, node: NodeId) -> Result<(), Failure> {
        Endpoints::new(self.addresses(), None).take_snapshot(&self.addresses[&node]).await
    }

    /// The memory of the largest process; `None` if the system does not report it.
    pub(crate) fn memory(&self) -> Option<MemoryUsage> {
        let each = self.running.values().map(|process| MemoryUsage::of(process.child.id()?));
        each.reduce(|one, other| {
            let one = one?;
            let other = other?;
            Some(MemoryUsage { now: one.now.max(other.now), peak: one.peak.max(other.peak) })
        })?
    }

    /// The status of a server; `None` if it does not answer soon.
    pub(crate) async fn status(&self, node: NodeId) -> Option<Status> {
        let endpoints = Endpoints::new(self.addresses(), None);
        let reply = time::timeout(STATUS_TIMEOUT, endpoints.status(&self.addresses[&node])).await;
        reply.ok()?.ok().map(|(status, _)| status)
    }

    /// The status of each server that answers.
    pub(crate) async fn statuses(&self) -> Vec<Status> {
        let mut statuses = Vec::new();
        for node in NODES {
            statuses.extend(self.status(node).await);
        }
        statuses
    }

    /// The leader. If several servers claim to lead, the one with the highest term.
    pub(crate) async fn leader(&self) -> Option<NodeId> {
        let leaders = self.statuses().await.into_iter().filter(|status| status.role == Role::Leader);
        leaders.max_by_key(|status| status.term).map(|status| status.id)
    }
}

/// The resident memory of a process, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MemoryUsage {
    pub(crate) now: u64,
    pub(crate) peak: u64,
}

impl MemoryUsage {
    fn of(process: u32) -> Option<Self> {
        let text = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
        let bytes = |name| {
            let kilobytes = text.lines().find_map(|line| line.strip_prefix(name)?.strip_suffix(" kB"))?;
            Some(kilobytes.trim().parse::<u64>().ok()? << 10)
        };
        Some(Self { now: bytes("VmRSS:")?, peak: bytes("VmHWM:")? })
    }
}

impl<C> Drop for ServerProcesses<C> {
    fn drop(&mut self) {
        for process in self.running.values_mut() {
            // Fails only if the process has already ended.
            let _ = process.child.start_kill();
        }
        // Wait until their files are closed, so that directories can be deleted and disks unmounted.
        let deadline = Instant::now() + EXIT_TIMEOUT;
        for process in self.running.values_mut() {
            while matches!(process.child.try_wait(), Ok(None)) && Instant::now() < deadline {
                thread::sleep(Duration::from_millis(1));
            }
        }
    }
}

/// An address with a free port on loopback for each server.
fn loopback() -> io::Result<BTreeMap<NodeId, String>> {
    NODES.into_iter().map(|node| Ok((node, free_address()?))).collect()
}

/// Runs a command and waits until it ends. If it fails, the error has the first line of its stderr.
fn run(command: &mut Command) -> io::Result<()> {
    let program = command.get_program().display().to_string();
    // LD_PRELOAD may be set to make the servers ignore syncs, which must not affect this command. A separate process
    // group lets cleanup commands continue after Ctrl-C.
    let output = command.env_remove("LD_PRELOAD").process_group(0).stdin(Stdio::null()).output();
    let output = output.map_err(|error| io::Error::other(format!("{program}: {error}")))?;
    if output.status.success() {
        return Ok(());
    }
    let text = String::from_utf8_lossy(&output.stderr);
    Err(io::Error::other(format!("{program}: {}", text.lines().next().unwrap_or("failed"))))
}
