//! Keeps a program's idle processes, so that runs can reuse them, along with the caches that all its runs share.

use super::checkpoints::Cache;
use super::child::Child;
use super::hello::{Hello, ReadHello};
use super::kept_outputs::KeptOutputs;
use super::known_errors::KnownErrors;
use super::own_core;
use super::pipes::Pipes;
use seaworthy_engine::base::property::Violation;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

const NEVER_POISONED: &str = "nothing panics while it holds the lock";

/// The idle processes of one program. A new process is started only if none is idle.
pub struct Pool {
    /// The system as the user has named it.
    pub name: String,
    command: String,
    timeout: Duration,
    read_hello: ReadHello,
    /// The process group that answered `hello` first. For a server, that group may launch the hosts.
    first_group: u32,
    idle: Mutex<Vec<Child>>,
    /// Unstarted hosts that exist only to be copied, each with the cores on which it runs.
    launchers: Mutex<Vec<(Vec<usize>, Child)>>,
    pub(super) known_errors: KnownErrors,
    pub kept_outputs: KeptOutputs,
    pub(super) checkpoints: Arc<Cache>,
}

impl Pool {
    pub fn new(name: &str, command: &str, timeout: Duration, read_hello: ReadHello, first: Child) -> Self {
        Self {
            name: name.to_owned(),
            command: command.to_owned(),
            timeout,
            read_hello,
            first_group: first.pipes.group(),
            idle: Mutex::new(vec![first]),
            launchers: Mutex::default(),
            known_errors: KnownErrors::default(),
            kept_outputs: KeptOutputs::default(),
            checkpoints: Arc::default(),
        }
    }

    /// Starts a fresh process.
    pub fn start_child(&self) -> Result<Child, Violation> {
        Child::start(&self.command, self.timeout, self.read_hello).map(|(child, _)| child)
    }

    /// Provides the process for one start of a server's host. If possible it is a copy, which is much faster than a new
    /// program.
    pub(super) fn process_for_host(&self, hello: &Hello, seed: u32) -> Result<Child, Violation> {
        if !hello.launches() {
            return self.start_for_host(hello, seed);
        }
        let cores = own_core::allowed();
        let launchers = || self.launchers.lock().expect(NEVER_POISONED);
        let parked = launchers().extract_if(.., |(own, _)| *own == cores).next();
        let mut launcher = match parked {
            Some((_, launcher)) => launcher,
            None => self.start_for_host(hello, seed)?,
        };
        let Some(copy) = launcher.launch() else { return self.start_for_host(hello, seed) };
        launchers().push((cores, launcher));
        Ok(copy)
    }

    /// Starts the program anew for one start of a server's host.
    pub fn start_for_host(&self, hello: &Hello, seed: u32) -> Result<Child, Violation> {
        let own = hello.server.as_ref().and_then(|server| server.command.as_ref());
        let command = own.unwrap_or(&self.command);
        Child::start_for_host(command, hello.launches(), seed, self.timeout, self.first_group)
    }

    pub(super) fn take(&self) -> Result<Child, Violation> {
        self.take_idle().map_or_else(|| self.start_child(), Ok)
    }

    /// Takes the most recently used idle process, whose runtime has compiled the most code.
    pub fn take_idle(&self) -> Option<Child> {
        self.idle().pop()
    }

    pub fn give_back(&self, child: Child) {
        self.idle().push(child);
    }

    fn idle(&self) -> MutexGuard<'_, Vec<Child>> {
        self.idle.lock().expect(NEVER_POISONED)
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        Pipes::wait_for_all(&mut Vec::from_iter(self.idle().drain(..).map(|child| child.pipes)));
    }
}
