//! A tiny simulator for the conformance checks, which runs the nodes of a Raft on one clock. Writes are durable at
//! once, and nearly all messages arrive at once. The time then moves on to the next deadline of any node.

use super::step::Step;
use crate::process::ProcessSystem;
use crate::process::hello::ProcessFeature;
use crate::process::input::MICROSECOND;
use crate::process::line::quote;
use crate::process::output::Output;
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_process::connection::{Connection, Exchange, Placement};
use serde_json::{Value, json};
use std::collections::VecDeque;
use std::ops::RangeInclusive;

/// The inputs of the specification, one per type.
pub(super) const EXAMPLES: &str = include_str!("examples.jsonl");

/// The settings that are times.
pub(super) const TIMEOUTS: [&str; 3] = ["heartbeat_interval", "election_timeout_min", "election_timeout_max"];

/// The most inputs while the time stands still.
const INPUTS_PER_INSTANT_MAX: usize = 2_000;

/// After this many answers in a row, each further one takes time: a node may poll without a pause until a timer fires.
const INSTANT_ANSWERS_MAX: u32 = 32;
const SLOW_ANSWERS_PER_HEARTBEAT: u64 = 10;

/// The seed of n1. The other nodes count up from it.
const FIRST_SEED: u64 = 7;

/// A check gives up only after both this many election timeouts and this many inputs per node. A node may have longer
/// timeouts than it was told, or may count short ticks.
const PATIENCE_TIMEOUTS: u64 = 20;
const PATIENCE_INPUTS_PER_NODE: usize = 2_000;

/// The most inputs of one check.
const INPUTS_MAX: usize = 200_000;

/// The input of this type in the specification.
fn example(kind: &str) -> Value {
    let mut inputs =
        EXAMPLES.lines().map(|line| serde_json::from_str::<Value>(line).expect("examples are JSON"));
    inputs.find(|input| input["type"] == kind).expect("each type has an example")
}

struct PendingInput {
    node: u64,
    /// The input's JSON fields after `node` and `now`.
    fields: String,
    /// The sender of a message.
    from: Option<u64>,
    /// The length of the chain of inputs, each an answer to the one before, that led to this one.
    answers: u32,
}

impl PendingInput {
    fn new(node: u64, fields: String) -> Self {
        Self { node, fields, from: None, answers: 0 }
    }
}

#[derive(Clone, Default)]
struct Progress {
    /// The position of the node's last step in [`Cluster::steps`].
    last_step: usize,
    record_count: usize,
}

pub(super) struct Cluster<'a> {
    pub(super) system: &'a ProcessSystem,
    connection: Connection,
    /// The `start` input for every node. Only the node's number and seed differ.
    pub(super) start: Value,
    pub(super) now: u64,
    pub(super) steps: Vec<Step>,
    /// Messages from and to these nodes do not arrive.
    pub(super) isolated: Vec<u64>,
    /// One entry for each node.
    progress: Vec<Progress>,
    /// The inputs that follow from earlier outputs, in the order in which they are due, with that time.
    pending: VecDeque<(u64, PendingInput)>,
}

impl<'a> Cluster<'a> {
    /// Creates a cluster whose nodes have not started yet.
    pub(super) fn new(system: &'a ProcessSystem, voters: u64) -> Self {
        let mut start = example("start");
        start["membership"]["voters"] = Value::from_iter(1..=voters);
        start["vote"] = voters.min(3).into();
        if !system.description.has(Feature::InitialLogs) {
            start["term"] = json!(0);
            start["vote"] = Value::Null;
            start["log"] = json!([]);
        }
        let design = &system.description.declaration.design;
        if let Some(own) = design.timeouts {
            let spans = [own.heartbeat, own.election_min, own.election_max];
            for (name, span) in TIMEOUTS.into_iter().zip(spans) {
                start["settings"][name] = (span.0 / MICROSECOND).into();
            }
        }
        start["settings"]["pre_vote"] = design.always_on.contains(&Feature::PreVote).into();
        start["settings"]["check_quorum"] = design.always_on.contains(&Feature::CheckQuorum).into();
        Self {
            system,
            connection: Connection::new(&system.pool, &system.hello, voters, Placement::OneProcess),
            start,
            now: 0,
            steps: Vec::new(),
            isolated: Vec::new(),
            progress: vec![Progress::default(); voters as usize],
            pending: VecDeque::new(),
        }
    }

    pub(super) fn declaration(&self) -> &'a Declaration {
        &self.system.description.declaration
    }

    pub(super) fn nodes(&self) -> RangeInclusive<u64> {
        1..=self.connection.nodes.0
    }

    /// The values of [`TIMEOUTS`].
    pub(super) fn timeouts(&self) -> [u64; 3] {
        TIMEOUTS.map(|name| self.start["settings"][name].as_u64().expect("the example has it"))
    }

    /// The longest time that `count` election timeouts take.
    pub(super) fn election_timeouts(&self, count: u64) -> u64 {
        let [_, _, election_timeout_max] = self.timeouts();
        count * election_timeout_max
    }

    pub(super) fn heartbeat_interval(&self) -> u64 {
        let [heartbeat_interval, _, _] = self.timeouts();
        heartbeat_interval
    }

    /// The last step of a node.
    pub(super) fn last(&self, node: u64) -> &Step {
        &self.steps[self.progress[node as usize - 1].last_step]
    }

    pub(super) fn state(&self, node: u64) -> &Output {
        self.last(node).state()
    }

    /// The leader of the highest term.
    pub(super) fn leader(&self) -> Option<u64> {
        let leaders = self.nodes().filter(|node| self.state(*node).role == Role::Leader);
        leaders.max_by_key(|node| self.state(*node).term.0)
    }

    /// The last node that is not the leader.
    pub(super) fn follower(&self) -> u64 {
        self.nodes().rfind(|node| Some(*node) != self.leader()).expect("a cluster has several nodes")
    }

    pub(super) fn start_nodes(&mut self) -> Result<(), String> {
        for node in self.nodes() {
            self.start["seed"] = (FIRST_SEED + node - 1).into();
            self.send_example(node, "start", &self.start.clone())?;
        }
        Ok(())
    }

    /// Sends the example of this type, with some `fields` replaced. Returns the position of that step.
    pub(super) fn send_example(&mut self, node: u64, kind: &str, fields: &Value) -> Result<usize, String> {
        let mut all = example(kind).as_object().cloned().unwrap_or_default();
        all.extend(fields.as_object().cloned().unwrap_or_default());
        all.retain(|name, _| !["node", "now", "type"].contains(&name.as_str()));
        all.sort_keys();
        let fields = all
            .iter()
            .fold(format!(r#""type":"{kind}""#), |text, (name, value)| format!(r#"{text},"{name}":{value}"#));
        let position = self.steps.len();
        self.send(PendingInput::new(node, fields)).map(|()| position)
    }

    /// Sends an input, and schedules what follows from its output. With a blocking sync, the node's very next input
    /// confirms that its records are durable.
    fn send(&mut self, input: PendingInput) -> Result<(), String> {
        let mut next = Some(input);
        while let Some(PendingInput { node, fields, answers, .. }) = next.take() {
            let step = self.exchange(node, &fields)?;
            let Progress { last_step, record_count: count } = &mut self.progress[node as usize - 1];
            *last_step = self.steps.len();
            *count += step.records().count();
            let answers = answers + 1;
            if step.records().next().is_some() && self.system.hello.has(ProcessFeature::Persisted) {
                let fields = format!(r#""type":"persisted","count":{count}"#);
                let persisted = PendingInput { node, fields, from: None, answers };
                if self.declaration().design.blocking_sync {
                    next = Some(persisted);
                } else {
                    self.schedule(persisted);
                }
            }
            for (message, facts) in step.outputs.iter().flat_map(|output| &output.sends).zip(&step.sent) {
                let to = facts.to.get();
                let is_cut_off = self.isolated.contains(&node) || self.isolated.contains(&to);
                if to == node || !is_cut_off {
                    let fields = format!(r#""type":"message","from":{node},"message":{}"#, message.json);
                    self.schedule(PendingInput { node: to, fields, from: Some(node), answers });
                }
            }
            self.steps.push(step);
            self.check_that_time_passes()?;
        }
        Ok(())
    }

    /// Queues an input, so that no message overtakes another on the same link.
    fn schedule(&mut self, input: PendingInput) {
        let is_slow = input.from.is_some() && INSTANT_ANSWERS_MAX < input.answers;
        let due = self.now + if is_slow { self.heartbeat_interval() / SLOW_ANSWERS_PER_HEARTBEAT } else { 0 };
        let ahead =
            self.pending.iter().rfind(|(_, other)| (other.from, other.node) == (input.from, input.node));
        let due = ahead.map_or(due, |(other, _)| due.max(*other));
        self.pending.insert(self.pending.partition_point(|(other, _)| *other <= due), (due, input));
    }

    /// Whether no message is under way.
    pub(super) fn is_idle(&self) -> bool {
        self.pending.is_empty()
    }

    fn exchange(&mut self, node: u64, fields: &str) -> Result<Step, String> {
        let input = format!(r#"{{"node":{node},"now":{},{fields}}}"#, self.now);
        let node = NodeId::new(node);
        self.connection.stderr.clear();
        let valid_line = |input: &str, line: &str| Output::parse_all(input, line).map(|_| line.to_owned());
        let line = self.connection.exchange_with(node, &*input, valid_line).map_err(|violation| {
            self.connection.stderr.iter().fold(violation.detail, |text, line| text + &quote("stderr", line))
        })?;
        Step::new(Exchange { node, input, output: Some(line) }, self.connection.nodes)
    }

    /// Fails if the nodes keep producing inputs without letting time pass, or need far too many.
    fn check_that_time_passes(&self) -> Result<(), String> {
        let Some(first) = self.steps.len().checked_sub(INPUTS_PER_INSTANT_MAX) else { return Ok(()) };
        let last = &self.steps[self.steps.len() - 1];
        if self.steps[first].now < self.now {
            return last.expect(
                first < INPUTS_MAX,
                "the nodes to need fewer inputs: their deadlines are too close together",
            );
        }
        Err(match self.steps[first + INPUTS_PER_INSTANT_MAX / 2..].iter().rfind(|step| step.is("timeout")) {
            Some(step) => {
                step.with_lines("expected a `timeout` to move the `deadline` to a time after `now`")
            }
            None if last.is("persisted") => last.with_lines("expected the node to stop writing"),
            None => last.with_lines("expected the nodes to stop answering each other"),
        })
    }

    /// Runs until `done`, or for this many microseconds. Returns whether it is done.
    ///
    /// `done` receives the steps since it was last called. The first call receives the steps of the current instant.
    pub(super) fn run_for(
        &mut self,
        micros: u64,
        done: impl Fn(&Self, &[Step]) -> bool,
    ) -> Result<bool, String> {
        let end = self.now + micros;
        let is_done = self.run(done, |_, deadline| end < deadline)?;
        if !is_done {
            self.now = end;
        }
        Ok(is_done)
    }

    /// Runs for exactly this many microseconds.
    pub(super) fn let_time_pass(&mut self, micros: u64) -> Result<(), String> {
        self.run_for(micros, |_, _| false).map(drop)
    }

    /// Like `run_for`, but allows as much time as any Raft could need.
    pub(super) fn run_until(&mut self, done: impl Fn(&Self, &[Step]) -> bool) -> Result<bool, String> {
        let end = self.now + self.election_timeouts(PATIENCE_TIMEOUTS);
        let inputs = self.steps.len() + PATIENCE_INPUTS_PER_NODE * self.progress.len();
        self.run(done, |cluster, deadline| end < deadline && inputs < cluster.steps.len())
    }

    /// Delivers inputs and timeouts in the order of their times. Returns true once `done` holds, and false if nothing
    /// is left or `gives_up` refuses the next time.
    fn run(
        &mut self,
        done: impl Fn(&Self, &[Step]) -> bool,
        gives_up: impl Fn(&Self, u64) -> bool,
    ) -> Result<bool, String> {
        let mut seen = self.steps.partition_point(|step| step.now < self.now);
        loop {
            while self.pending.front().is_some_and(|(due, _)| *due <= self.now)
                && let Some((_, input)) = self.pending.pop_front()
            {
                self.send(input)?;
            }
            if done(self, &self.steps[seen..]) {
                return Ok(true);
            }
            seen = self.steps.len();
            let timers = self.nodes().filter_map(|node| Some((self.state(node).deadline?.0, Some(node))));
            let next = timers.chain(self.pending.front().map(|(due, _)| (*due, None))).min();
            let Some((due, timer)) = next.filter(|(due, _)| !gives_up(self, *due)) else { return Ok(false) };
            self.now = self.now.max(due);
            if let Some(node) = timer {
                self.send(PendingInput::new(node, r#""type":"timeout""#.into()))?;
            }
        }
    }

    pub(super) fn finish(&mut self) -> Result<(), String> {
        self.connection.finish().map_err(|violation| violation.detail)
    }
}
