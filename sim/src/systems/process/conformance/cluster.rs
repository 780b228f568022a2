//! Three nodes of a process without any fault: writes are durable at once, and messages arrive at once.

use crate::interface::replica::MessageFacts;
use crate::systems::process::ProcessSystem;
use crate::systems::process::connection::{Connection, Placement};
use crate::systems::process::hello::ProcessFeature;
use crate::systems::process::line::quote;
use crate::systems::process::output::Output;
use seaworthy_core::types::NodeId;
use serde_json::{Value, json};
use std::collections::VecDeque;

/// The inputs of the specification, one per type.
pub(super) const EXAMPLES: &str = include_str!("examples.jsonl");

/// The most inputs until a cluster must have done what a check waits for.
const INPUTS_MAX: usize = 2_000;

/// The input of this type in the specification.
pub(super) fn example(kind: &str) -> Value {
    let mut inputs =
        EXAMPLES.lines().map(|line| serde_json::from_str::<Value>(line).expect("examples are JSON"));
    inputs.find(|input| input["type"] == kind).expect("each type has an example")
}

pub(super) struct Cluster {
    connection: Connection,
    /// The clock of each node. Only timeouts move it, so that no other node times out meanwhile.
    clocks: [u64; 3],
    /// All outputs of each node.
    outputs: [Vec<Output>; 3],
    /// All messages so far.
    pub(super) sent: Vec<MessageFacts>,
    /// The inputs that follow from earlier outputs.
    pub(super) pending: VecDeque<Value>,
    last_example: Value,
}

impl Cluster {
    pub(super) fn new(system: &ProcessSystem) -> Self {
        Self {
            connection: Connection::new(&system.pool, &system.hello, 3, Placement::OneProcess),
            clocks: [0; 3],
            outputs: Default::default(),
            sent: Vec::new(),
            pending: VecDeque::new(),
            last_example: Value::Null,
        }
    }

    /// Sends the example of this type, with some `fields` replaced.
    pub(super) fn send_example(&mut self, kind: &str, fields: Value) -> Result<(), String> {
        self.last_example = example(kind);
        for (name, value) in fields.as_object().into_iter().flatten() {
            self.last_example[name] = value.clone();
        }
        self.send(self.last_example.clone())
    }

    /// Sends an input at the node's current time.
    fn send(&mut self, mut input: Value) -> Result<(), String> {
        let node = NodeId::new(input["node"].as_u64().expect("an input names its node"));
        let position = node.get() as usize - 1;
        input["now"] = self.clocks[position].into();
        self.connection.stderr.clear();
        let outputs = self.connection.exchange(node, &input.to_string()).map_err(|violation| {
            self.connection.stderr.iter().fold(violation.detail, |text, line| text + &quote("stderr", line))
        })?;
        let has_written = outputs.iter().any(|output| !output.writes.is_empty());
        if has_written && self.connection.hello.has(ProcessFeature::Persisted) {
            let count: usize =
                self.outputs[position].iter().chain(&outputs).map(|output| output.writes.len()).sum();
            self.pending.push_back(json!({"type": "persisted", "node": node.get(), "count": count}));
        }
        for message in outputs.iter().flat_map(|output| &output.sends) {
            let facts = message.fields.facts(node, self.connection.nodes)?;
            let message = serde_json::to_value(&message.json).map_err(|error| error.to_string())?;
            self.pending.push_back(
                json!({"type": "message", "node": facts.to.get(), "from": node.get(), "message": message}),
            );
            self.sent.push(facts);
        }
        self.outputs[position].extend(outputs);
        Ok(())
    }

    /// Delivers messages until `done`. If there are none, the node `waiting` times out.
    pub(super) fn run_until(
        &mut self,
        waiting: usize,
        expected: &str,
        done: impl Fn(&Self) -> bool,
    ) -> Result<(), String> {
        for _ in 0..INPUTS_MAX {
            if done(self) {
                break;
            } else if let Some(input) = self.pending.pop_front() {
                self.send(input)?;
            } else if let Some(deadline) = self.state(waiting).deadline {
                self.clocks[waiting - 1] = self.clocks[waiting - 1].max(deadline.0);
                self.send(json!({"type": "timeout", "node": waiting}))?;
            } else {
                return self.expect(
                    &format!("{expected}, but no message is under way, and n{waiting} has no `deadline`"),
                    false,
                );
            }
        }
        self.expect(expected, done(self))
    }

    pub(super) fn expect(&self, expected: &str, holds: bool) -> Result<(), String> {
        if holds {
            Ok(())
        } else {
            Err(format!("expected {expected}{}", quote("after", &self.last_example.to_string())))
        }
    }

    /// The last output of a node.
    pub(super) fn state(&self, node: usize) -> &Output {
        self.outputs(node).last().expect("the node has started")
    }

    pub(super) fn outputs(&self, node: usize) -> &[Output] {
        &self.outputs[node - 1]
    }

    pub(super) fn finish(mut self) -> Result<(), String> {
        self.connection.finish().map_err(|violation| violation.detail)
    }
}
