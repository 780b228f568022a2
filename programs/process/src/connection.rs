//! Connects one run to its processes: takes them from a pool, routes each node's inputs to the right one, and gives
//! them back at the end.

use super::batch::BatchedRun;
use super::checkpoints::CachedRun;
use super::child::Child;
use super::hello::Hello;
use super::host_traps;
use super::input::{InputLine, RESET};
use super::kept_outputs::OutputLog;
use super::line::internal_error_in;
use super::own_core::OwnCore;
use super::pool::Pool;
use super::shared_fields::NodeCount;
use super::time_meter::TimeMeter;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::collections::sorted_map::{SortedMap, SortedSet};
use seaworthy_engine::base::property::{Property, Violation};
use seaworthy_engine::engine::breakpoint;
use seaworthy_engine::engine::trace::PlacedStall;
use seaworthy_server_run::inspection;
use seaworthy_shared_types::HostId;
use seaworthy_wire::inputs::Lookup;
use seaworthy_wire::inspection::{ACCEPTED, Order};
use std::collections::BTreeSet;
use std::mem;
use std::path::PathBuf;
use std::sync::Arc;

/// The revision of the server protocol from which a host can be told to stop logging.
const REVISION_THAT_STOPS_LOG: u32 = 4;

/// Which process serves which node.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Placement {
    /// One process from the pool serves all nodes.
    OneProcess,
    /// One process that has served no other run, and serves none afterwards.
    NewProcess,
    /// Each node gets its own process.
    ProcessPerNode,
    /// A new process for each start of a node, which is what every server uses. See [`Connection::start_process`].
    ProcessPerStart,
}

/// An input for a node, and the line that answered it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// The node that got the input.
    pub node: NodeId,
    /// The line on stdin.
    pub input: String,
    /// The line on stdout; `None` if the process ended or hung instead.
    pub output: Option<String>,
}

/// One version of the system in a run.
struct Program {
    pool: Arc<Pool>,
    hello: Arc<Hello>,
    /// The processes, keyed by the node that each serves, or by `None` if one serves all nodes.
    children: SortedMap<Option<NodeId>, Child>,
    /// The run's place in a shared process. If this is set, `children` is unused.
    batched: Option<BatchedRun>,
    /// The run's view of the cache. If this is set, a host gets a child only at its first uncached input.
    cached: Option<CachedRun>,
}

/// What the nodes of one run share.
pub struct Connection {
    new: Program,
    /// `None` unless the scenario has an old version.
    old: Option<Program>,
    /// The hosts whose latest start was with the old version.
    old_hosts: SortedSet<NodeId>,
    pub nodes: NodeCount,
    /// Hashes of the states that nodes were given for snapshots. They may write no other.
    pub(super) snapshot_hashes: BTreeSet<u64>,
    /// For each version, whether any of its outputs has had a `vote`.
    reports_votes: [bool; 2],
    /// Lines of stderr that are not in the trace yet.
    pub stderr: Vec<String>,
    /// The real files that the hosts have read.
    pub inputs: BTreeSet<String>,
    pub lookups: BTreeSet<(Version, Lookup)>,
    pub stalls: Vec<PlacedStall>,
    pub meter: Option<TimeMeter>,
    /// The folder of the programs' marked copies, or `None` unless the nodes report their blocks.
    pub marked_copies: Option<PathBuf>,
    placement: Placement,
    /// Whether a host that starts again keeps its process, if that can be reset.
    pub reuses_hosts: bool,
    /// The version with which each of a server's hosts last started.
    started_hosts: SortedMap<NodeId, Version>,
    has_failed_in_batch: bool,
    /// An internal error that an SDK reported. It stops the run like a violation.
    pub internal_error: Option<String>,
    /// A description of our limit that a process exceeded. It stops the run like a violation.
    pub overrun: Option<String>,
    /// All outputs so far, if they are wanted and none is missing.
    pub log: Option<OutputLog>,
    /// The outputs from an earlier execution of this run. If they are set, no process is used.
    kept_outputs: Option<std::vec::IntoIter<String>>,
    /// The inputs and outputs of the version `transcribed`.
    transcript: Vec<Exchange>,
    transcribed: Version,
    transcript_bytes_left: usize,
    /// The core that the run is pinned to. Only hosts that can be copied get one, since a fork keeps a single thread
    /// and cannot use a second core.
    core: Option<OwnCore>,
}

impl Program {
    fn new(pool: &Arc<Pool>, hello: &Arc<Hello>) -> Self {
        Self {
            pool: Arc::clone(pool),
            hello: Arc::clone(hello),
            children: SortedMap::new(),
            batched: None,
            cached: None,
        }
    }

    /// Resets the program's processes, and returns them to the pool.
    fn finish(&mut self, placement: Placement, overrun: &mut Option<String>) -> Result<(), Violation> {
        if self.batched.take().is_some_and(|run| !run.reset()) {
            return Err(failure_in_batch());
        }
        if placement == Placement::ProcessPerStart {
            self.children = SortedMap::new();
        }
        for mut child in mem::take(&mut self.children).into_values() {
            if let Err(violation) = child.reset() {
                *overrun = child.overrun.take().map(|text| format!("the process {text}"));
                return Err(child.with_stderr(violation));
            }
            if placement == Placement::NewProcess {
                child.pipes.wait_for_exit();
            } else {
                self.pool.give_back(child);
            }
        }
        Ok(())
    }
}

impl Connection {
    pub fn new(pool: &Arc<Pool>, hello: &Arc<Hello>, nodes: u64, placement: Placement) -> Self {
        let can_copy_hosts = hello.server.as_ref().is_some_and(|server| server.copies == Some(true));
        Self {
            new: Program::new(pool, hello),
            old: None,
            old_hosts: SortedSet::new(),
            nodes: NodeCount(nodes),
            snapshot_hashes: BTreeSet::new(),
            reports_votes: [false; 2],
            stderr: Vec::new(),
            inputs: BTreeSet::new(),
            lookups: BTreeSet::new(),
            stalls: Vec::new(),
            meter: None,
            marked_copies: None,
            placement: if hello.server.is_some() { Placement::ProcessPerStart } else { placement },
            reuses_hosts: false,
            started_hosts: SortedMap::new(),
            has_failed_in_batch: false,
            internal_error: None,
            overrun: None,
            log: None,
            kept_outputs: None,
            transcript: Vec::new(),
            transcribed: Version::New,
            transcript_bytes_left: 0,
            core: if can_copy_hosts { OwnCore::claim() } else { None },
        }
    }

    pub fn with_old_program(self, pool: &Arc<Pool>, hello: &Arc<Hello>) -> Self {
        Self { old: Some(Program::new(pool, hello)), ..self }
    }

    pub fn with_transcript(self, transcribed: Version, bytes_max: usize) -> Self {
        Self { transcribed, transcript_bytes_left: bytes_max, ..self }
    }

    /// Shares a process with the other runs that this thread interleaves. [`Self::finish`] fails if anything went wrong
    /// in that process.
    pub fn in_batches(mut self) -> Self {
        for program in self.old.iter_mut().chain([&mut self.new]) {
            program.batched = BatchedRun::join(&program.pool);
        }
        self
    }

    /// Reuses the outputs and checkpoints of earlier runs. The result is only valid if the run hasn't
    /// [diverged](Self::has_diverged).
    pub fn with_checkpoints(mut self, shared_start: Option<u64>) -> Self {
        self.new.cached = CachedRun::begin(&self.new.pool.checkpoints, shared_start);
        if let Some(old) = &mut self.old {
            old.cached = CachedRun::begin(&old.pool.checkpoints, None);
        }
        self
    }

    pub fn has_diverged(&self) -> bool {
        self.old.iter().chain([&self.new]).flat_map(|program| &program.cached).any(|run| run.has_diverged)
    }

    /// Whether a host that starts now should keep a log, so that it can be copied for a recorded run. This requires
    /// that it can later be told to stop logging.
    pub(super) fn shares_log_of(&mut self, host: NodeId) -> bool {
        self.new.cached.as_ref().is_some_and(CachedRun::is_in_shared_start)
            && self
                .program_of(host)
                .hello
                .server
                .as_ref()
                .is_some_and(|server| Some(REVISION_THAT_STOPS_LOG) <= server.revision)
    }

    /// Ends the shared start. Call this before any host gets an input that depends on the run's own seed.
    pub(super) fn end_shared_start(&mut self) {
        for Program { cached, children, .. } in self.old.iter_mut().chain([&mut self.new]) {
            if let Some(run) = cached {
                run.end_shared_start(children);
            }
        }
    }

    pub fn with_kept_outputs(self, lines: Vec<String>) -> Self {
        Self { kept_outputs: Some(lines.into_iter()), ..self }
    }

    pub fn take_transcript(&mut self) -> Vec<Exchange> {
        mem::take(&mut self.transcript)
    }

    /// Routes a host's inputs to this version's program from now on, and returns that program's `hello`.
    pub(super) fn choose_program(&mut self, host: NodeId, version: Version) -> Arc<Hello> {
        if self.placement == Placement::ProcessPerStart && !self.can_reuse(host, version) {
            self.program_of(host).children.remove(&Some(host));
        }
        match version {
            Version::Old => self.old_hosts.insert(host),
            Version::New => self.old_hosts.remove(&host),
        };
        Arc::clone(&self.program_of(host).hello)
    }

    fn can_reuse(&mut self, host: NodeId, version: Version) -> bool {
        self.reuses_hosts
            && self.started_hosts.get(&host) == Some(&version)
            && self.program_of(host).hello.launches()
    }

    /// Gives the host of a server a process that awaits `start`.
    pub(super) fn start_process(&mut self, host: NodeId, seed: u32) -> Result<(), Violation> {
        let version = self.version_of(host);
        if self.can_reuse(host, version) {
            self.exchange_alone(host, RESET, |_, _| Ok(()))?;
        } else {
            let Program { pool, hello, children, cached, .. } = self.program_of(host);
            match cached {
                Some(run) => run.start_host(host, seed),
                None => {
                    children.insert(Some(host), pool.process_for_host(hello, seed)?);
                }
            }
        }
        self.started_hosts.insert(host, version);
        for order in inspection::current().iter().flat_map(|inspector| inspector.before_start(host.into())) {
            self.order(host, &order);
        }
        Ok(())
    }

    /// Sends an inspector's order to a Linux host between two steps. Returns `false` if that host has ended.
    pub fn order(&mut self, host: NodeId, order: &Order) -> bool {
        let input = serde_json::json!({"type": "inspect", "order": order}).to_string();
        let child = self.program_of(host).children.get_mut(&Some(host));
        child.is_some_and(|child| child.exchange_outside_steps(&input).is_ok_and(|line| line == ACCEPTED))
    }

    /// Whether any output of the program of this node has had a `vote`.
    pub(super) fn reports_votes(&mut self, node: NodeId) -> &mut bool {
        &mut self.reports_votes[self.version_of(node) as usize]
    }

    fn version_of(&self, host: NodeId) -> Version {
        if self.old_hosts.contains(&host) { Version::Old } else { Version::New }
    }

    fn program_of(&mut self, host: NodeId) -> &mut Program {
        match &mut self.old {
            Some(old) if self.old_hosts.contains(&host) => old,
            _ => &mut self.new,
        }
    }

    /// Sends an input to a node's process, and returns what `parse` makes of the input and the answering line. A
    /// process that gives no valid line is killed, unless it reported an error.
    pub fn exchange_with<T>(
        &mut self,
        node: NodeId,
        input: &(impl InputLine + ?Sized),
        mut parse: impl FnMut(&str, &str) -> Result<T, Violation>,
    ) -> Result<T, Violation> {
        let program = match &self.old {
            Some(old) if self.old_hosts.contains(&node) => old,
            _ => &self.new,
        };
        let Some(run) = &program.batched else { return self.exchange_alone(node, &input.text(), parse) };
        let read = |line: &str| {
            if let Some(log) = &mut self.log {
                log.push(line);
            }
            if internal_error_in(line).is_some() {
                return Err(failure_in_batch());
            }
            // Only a violation needs the text of the input, so build it only if the first attempt fails.
            parse("", line).or_else(|_| parse(&input.text(), line))
        };
        match run.exchange(input, read) {
            Some(Ok(outputs)) => Ok(outputs),
            Some(Err(error)) if program.pool.known_errors.contains(&error) => Err(error),
            _ => {
                self.has_failed_in_batch = true;
                Err(failure_in_batch())
            }
        }
    }

    /// Exchanges one line outside a batch. This is not inlined, so that the stack of an interleaved run stays small.
    #[inline(never)]
    fn exchange_alone<T>(
        &mut self,
        node: NodeId,
        input: &str,
        parse: impl FnOnce(&str, &str) -> Result<T, Violation>,
    ) -> Result<T, Violation> {
        if let Some(lines) = &mut self.kept_outputs {
            return parse(input, &lines.next().unwrap_or_default());
        }
        let key =
            matches!(self.placement, Placement::ProcessPerNode | Placement::ProcessPerStart).then_some(node);
        let is_transcribed = 0 < self.transcript_bytes_left && self.version_of(node) == self.transcribed;
        // `program_of` would borrow all of `self`.
        let Program { pool, hello, children, cached, .. } = match &mut self.old {
            Some(old) if self.old_hosts.contains(&node) => old,
            _ => &mut self.new,
        };
        if let Some(run) = cached {
            if !children.contains_key(&key) {
                if let Some(step) = run.recall(node, input) {
                    return parse(input, &step.output);
                }
                children.insert(key, run.resume(node, |seed| pool.process_for_host(hello, seed))?);
            }
            run.begin_step(node);
        }
        if !children.contains_key(&key) {
            // Under an inspector, inputs go on after a host has failed and ended the run. They get an empty output.
            if inspection::current().is_some_and(|inspector| inspector.has_left_run()) {
                return parse(input, r#"{"deadline":null}"#);
            }
            let is_new = self.placement == Placement::NewProcess;
            children.insert(key, if is_new { pool.start_child()? } else { pool.take()? });
        }
        let child = children.get_mut(&key).expect("it was inserted");
        // The traps stay off under an inspector, which may start a debugger at any step.
        if self.core.is_some() && child.launches && inspection::current().is_none() {
            host_traps::turn_on();
        }
        let line = match breakpoint::take_due() {
            Some(step) => child.debug(step, input, hello),
            None => child.exchange(input),
        };
        if let (Some(run), Ok(line)) = (cached, &line) {
            run.end_step(node, input, line);
        }
        self.stderr.extend(child.pipes.take_stderr());
        if let Some(text) = child.overrun.take() {
            self.overrun = Some(format!("{} {text}", HostId::from(node)));
        }
        if is_transcribed {
            let bytes = input.len() + line.as_ref().map_or(0, String::len);
            self.transcript_bytes_left = self.transcript_bytes_left.saturating_sub(bytes);
            self.transcript.push(Exchange { node, input: input.to_owned(), output: line.clone().ok() });
        }
        match (&mut self.log, &line) {
            (Some(log), Ok(line)) => log.push(line),
            _ => self.log = None,
        }
        let has_line = line.is_ok();
        let outputs = line.and_then(|line| {
            let Some(text) = internal_error_in(&line) else { return parse(input, &line) };
            let detail = format!("the SDK reported an internal error: {}", self.internal_error.insert(text));
            Err(Violation::new(Property::ProcessProtocol, detail))
        });
        if let Err(violation) = &outputs {
            let is_usable = has_line && violation.property == Property::NoPanic && child.reset().is_ok();
            if is_usable {
                pool.known_errors.add(violation);
            } else {
                children.remove(&key);
            }
        }
        outputs
    }

    /// Ends the run, and gives its processes back.
    pub fn finish(&mut self) -> Result<(), Violation> {
        // A batch is shared with other runs, so each program must finish its part even if the other one fails.
        let of_old = self.old.as_mut().map_or(Ok(()), |old| old.finish(self.placement, &mut self.overrun));
        let of_new = self.new.finish(self.placement, &mut self.overrun);
        if self.has_failed_in_batch { Err(failure_in_batch()) } else { of_old.and(of_new) }
    }
}

fn failure_in_batch() -> Violation {
    Violation::new(Property::ProcessProtocol, "the process failed in a batch".to_owned())
}
