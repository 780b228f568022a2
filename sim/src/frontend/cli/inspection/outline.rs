//! The first pass of an inspection, which finds the event at the chosen moment and lists the run's processes. Events are
//! numbered from 1, and the end of the run counts as the last one.

use super::Run;
use crate::frontend::cli::Error;
use crate::frontend::cli::arguments::inspection::Moment;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::node_role::name_of_node;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_server_run::inspection::{Cluster, Inspector, inspect};
use seaworthy_shared_types::HostId;
use seaworthy_wire::inspection::{Activity, Observed, Order};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Default)]
pub(super) struct Outline {
    /// How many runs the simulator makes to produce its result. All other fields describe the last of them.
    pub(super) runs: u32,
    moment: Option<Moment>,
    /// The event that follows the moment.
    next_event: Option<u64>,
    /// The first node to take a step at or after the moment, if the moment is a step.
    next_node: Option<NodeId>,
    nodes: Vec<NodeId>,
    /// The name of each node; empty without roles.
    names: Vec<String>,
    now: Point,
    /// For each node, the event in which it last started.
    starts: BTreeMap<NodeId, u64>,
    pub(super) processes: Vec<Process>,
    /// The indexes in `processes` of those that are still running, by node and pid.
    living: BTreeMap<(NodeId, i32), usize>,
}

/// A point in the run, given as an event, a step and a time.
#[derive(Clone, Copy, Default)]
pub(super) struct Point {
    pub(super) event: u64,
    pub(super) step: u64,
    pub(super) at: Time,
}

/// A process that runs one program. If it calls `exec`, it counts as a new process.
pub(super) struct Process {
    pub(super) node: NodeId,
    /// The event in which its host started.
    pub(super) start: u64,
    pub(super) pid: i32,
    pub(super) program: String,
    /// The steps in which it runs, each with its first thread. Never empty.
    pub(super) steps: Vec<(Point, i32)>,
    pub(super) calls: u64,
    /// Whether it has bound a socket.
    pub(super) has_bound: bool,
    pub(super) end: Option<Point>,
    /// Its exit code. `None` if it is still running, ended together with its host, or called `exec`.
    pub(super) code: Option<i32>,
    pub(super) has_crashed: bool,
}

struct Observer(RefCell<Outline>);

impl Outline {
    pub(super) fn of(moment: Option<Moment>, names: &[String], run: &dyn Fn() -> Run) -> (Self, RunReport) {
        let observe_run = || {
            let outline = Self { moment, names: names.to_vec(), ..Self::default() };
            let observer = Rc::new(Observer(RefCell::new(outline)));
            let (report, _) = inspect(observer.clone(), run);
            (observer.0.take(), report)
        };
        let (outline, report) = observe_run();
        // The simulator remembers which nodes are standbys, so it may need fewer runs the second time. Count them again.
        if outline.runs <= 1 { (outline, report) } else { observe_run() }
    }

    /// The event that follows the chosen moment, or the end of the run if none was chosen.
    pub(super) fn event_of_moment(&self, report: &RunReport) -> Result<u64, Error> {
        match self.next_event {
            Some(event) => Ok(event),
            None if self.moment.is_none() => Ok(self.now.event),
            None => Err(Error::Input(format!(
                "the run did not stop, because it ends at {} with step {}: choose an earlier step or time",
                report.virtual_time, report.steps
            ))),
        }
    }

    pub(super) fn node(&self, named: Option<NodeId>, report: &RunReport) -> Result<NodeId, Error> {
        let failed_node = report.violation.as_ref().and_then(|found| found.node);
        let node = named.or(self.next_node).or(failed_node).unwrap_or(NodeId::new(1));
        if !self.nodes.contains(&node) {
            return Err(Error::Input(format!(
                "this run has no {node}: its last node is n{}",
                self.nodes.len()
            )));
        }
        Ok(node)
    }

    /// What a report calls a node: the name of its service, or else `n1`.
    pub(super) fn name_of(&self, node: NodeId) -> String {
        name_of_node(node, &self.names)
    }

    fn end_processes_where(&mut self, has_ended: impl Fn(NodeId) -> bool) {
        for (_, position) in self.living.extract_if(.., |(node, _), _| has_ended(*node)) {
            self.processes[position].end = Some(self.now);
        }
    }

    fn add(&mut self, node: NodeId, Activity { pid, program, thread, calls, has_bound }: Activity) {
        let is_new =
            self.living.get(&(node, pid)).is_none_or(|known| self.processes[*known].program != program);
        if is_new {
            // If the pid is already in use, its process has called `exec`.
            if let Some(replaced) = self.living.insert((node, pid), self.processes.len()) {
                self.processes[replaced].end = Some(self.now);
            }
            self.processes.push(Process {
                node,
                start: self.starts[&node],
                pid,
                program,
                steps: Vec::new(),
                calls: 0,
                has_bound,
                end: None,
                code: None,
                has_crashed: false,
            });
        }
        let process = &mut self.processes[self.living[&(node, pid)]];
        process.steps.push((self.now, thread));
        process.calls += calls;
        process.has_bound |= has_bound;
    }
}

impl Inspector for Observer {
    fn begin_run(&self) -> bool {
        let Outline { runs, moment, names, .. } = self.0.take();
        self.0.replace(Outline { runs: runs + 1, moment, names, ..Outline::default() });
        true
    }

    fn between_events(&self, cluster: &mut dyn Cluster, next: Option<Time>) {
        let outline = &mut *self.0.borrow_mut();
        outline.end_processes_where(|node| !cluster.is_running(node));
        let previous = outline.now.event;
        let at = next.unwrap_or(cluster.time());
        outline.now.event = previous + 1;
        outline.now.at = at;
        outline.nodes = cluster.node_ids();
        // A step is only noticed once it has happened, so it belongs to the previous event.
        outline.next_event = outline.next_event.or(match outline.moment {
            Some(Moment::Step(step)) if step <= cluster.last_step() => Some(previous),
            Some(Moment::Time(time)) if time <= at.since_start() => Some(previous + 1),
            _ => None,
        });
    }

    fn before_step(&self, step: u64, node: NodeId) {
        let outline = &mut *self.0.borrow_mut();
        outline.now.step = step;
        if matches!(outline.moment, Some(Moment::Step(first)) if first <= step) {
            outline.next_node.get_or_insert(node);
        }
    }

    fn before_start(&self, host: HostId) -> Vec<Order> {
        let Some(node) = host.node() else { return Vec::new() };
        let outline = &mut *self.0.borrow_mut();
        outline.end_processes_where(|other| other == node);
        outline.starts.insert(node, outline.now.event);
        vec![Order::ReportProcesses]
    }

    fn on_observed(&self, host: HostId, observed: Observed) {
        let Some(node) = host.node() else { return };
        let outline = &mut *self.0.borrow_mut();
        if let Observed::Ran(activity) = observed {
            outline.add(node, activity);
        } else if let Observed::Ended { pid, code, has_crashed } = observed
            && let Some(position) = outline.living.remove(&(node, pid))
        {
            let process = &mut outline.processes[position];
            process.end = Some(outline.now);
            process.code = Some(code);
            process.has_crashed = has_crashed;
        }
    }
}
