//! Runs the program `seaworthy-server` as a process of its own.

use seaworthy_server::processes::free_address;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// The program, without options from the environment.
pub(crate) fn program() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_seaworthy-server"));
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("SEAWORTHY_")) {
        command.env_remove(name);
    }
    command
}

/// A server process. Dropping it kills the process.
pub(crate) struct ServerProcess {
    pub(crate) child: Child,
    pub(crate) address: String,
}

impl ServerProcess {
    pub(crate) fn start(data: &Path, node: &str, more: &[&str]) -> Self {
        let mut command = program();
        command.args(["serve", "--id", node, "--listen", "127.0.0.1:0", "--data"]).arg(data).args(more);
        let mut child =
            command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().expect("the program starts");
        let mut line = String::new();
        let stdout = child.stdout.take().expect("stdout is piped");
        BufReader::new(stdout).read_line(&mut line).expect("stdout is UTF-8");
        let address =
            line.trim().rsplit(' ').next().expect("the first line ends with the address").to_owned();
        Self { child, address }
    }

    /// Starts a server of a cluster, see [`member`]. Does not wait until it serves.
    pub(crate) fn start_member(root: &Path, node: usize, addresses: &[String; 3]) -> Self {
        let mut command = member(root, node, addresses);
        let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("the program starts");
        Self { child, address: addresses[node - 1].clone() }
    }

    pub(crate) fn terminate(mut self) -> Option<i32> {
        let id = self.child.id().to_string();
        assert!(Command::new("kill").args(["-TERM", &id]).status().expect("`kill` is installed").success());
        self.child.wait().expect("the server ends").code()
    }
}

impl Drop for ServerProcess {
    fn drop(&mut self) {
        // Fails only if the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Three addresses with free ports.
pub(crate) fn free_addresses() -> [String; 3] {
    [(); 3].map(|()| free_address().expect("a port is free"))
}

/// The command that runs a server of a cluster of three, for the first time and later. `node` is from 1 to 3.
pub(crate) fn member(root: &Path, node: usize, addresses: &[String; 3]) -> Command {
    let [one, two, three] = addresses;
    let mut command = program();
    command.args(["serve", "--id", &node.to_string(), "--listen", &addresses[node - 1]]);
    command
        .args(["--peers", &format!("1={one},2={two},3={three}"), "--data"])
        .arg(root.join(node.to_string()));
    command
}
