//! Implements [`Replica`] for a node in a process that is not a Raft. It forwards each input to the process, and turns
//! the output into effects.

use super::output::{Message, NodeOutput, Record, Reply};
use crate::annotations::{Annotator, state_facts, take_stall};
use crate::connection::Connection;
use crate::hello::{Hello, ProcessFeature};
use crate::input::{MICROSECOND, NodeInput, Settings, seed};
use crate::json_commands::{Answer, Command, Commands, Versions};
use crate::opaque::opaque_text;
use crate::own_properties::Unmet;
use crate::promises::Promises;
use crate::shared_fields::NodeCount;
use crate::workloads;
use seaworthy_core::raft::Refusal;
use seaworthy_core::role::Role;
use seaworthy_core::state_machine::{Operation, Outcome, Request};
use seaworthy_core::types::{Instant, NodeId, Term, Token, WriteSeq};
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::declarations::capabilities::{Capabilities, Shows};
use seaworthy_engine::base::observation::View;
use seaworthy_engine::base::property::{Property, Violation};
use seaworthy_engine::interface::replica::guarantees::{ClientCommand, CommandAndAnswer, Guarantees};
use seaworthy_engine::interface::replica::{
    Boot, Effects, Input, InputOf, MessageFacts, MessageKind, Replica, ReplyOf,
};
use seaworthy_server_run::features::StepFeatures;
use seaworthy_server_run::inspection;
use seaworthy_server_run::server::{Server, ServerEffects, host_of};
use seaworthy_shared_types::HostId;
use seaworthy_wire::blocks::MarkedCopies;
use seaworthy_wire::host::{Call, HostEvent, HostStart};
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

/// The simulator's stand-in for one node of the process.
pub struct AnyReplica {
    connection: Rc<RefCell<Connection>>,
    hello: Arc<Hello>,
    id: NodeId,
    version: Version,
    annotator: Annotator,
    deadline: Instant,
    leads: bool,
    /// The last term that the node has shown since it started.
    term: Term,
    /// The last value that the node has reported since it started.
    value: Option<Value>,
    versions: Option<Versions>,
    /// The requests without a reply, by ascending token.
    requests: Vec<(Token, Command)>,
    held_replies: Vec<HeldReply>,
    durable: WriteSeq,
    /// For each record that is not durable yet, the write that contains it.
    pending_records: VecDeque<WriteSeq>,
    durable_records: u64,
    /// Whether the host keeps a log only so that a recorded run can share its start.
    shares_log: bool,
}

/// A reply that waits for the disk.
struct HeldReply {
    /// The write that must be durable before the reply leaves.
    after: WriteSeq,
    token: Token,
    result: ReplyOf<AnyReplica>,
}

/// The `start` input. `host` is kept apart because it may list thousands of files, which would be slow as a `Value`.
#[derive(serde::Serialize)]
struct Start<'a> {
    #[serde(flatten)]
    fields: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    host: Option<&'a HostStart>,
}

/// What must become equal on all nodes.
#[derive(PartialEq)]
struct ConvergentValue(Value);

impl fmt::Debug for ConvergentValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl Replica for AnyReplica {
    // The answer to `hello` replaces the name and the capabilities, and says which of the guarantees are checked.
    const SYSTEM: &'static str = "process";
    const CAPABILITIES: Capabilities = Capabilities { shows: Shows::Answers, ..Capabilities::BASIC };

    type Application = Commands;
    type Message = Message;
    type Write = Record;
    type DurableState = Map<String, Value>;

    fn guarantees() -> Guarantees<Self> {
        let value = |node: &Self| ConvergentValue(node.value.clone().unwrap_or_else(|| json!(node.versions)));
        let contains = |node: &Self, _: &Command, update: &Answer| {
            let known = node.versions.as_deref().unwrap_or_default();
            update.versions.iter().all(|(key, version)| version_of(known, key) >= Some(version))
        };
        let shows_value = |node: &Self| node.value.is_some() || node.versions.is_some();
        Guarantees::convergence(value, contains)
            .limited_to_shown(shows_value, |update| !update.versions.is_empty())
            .unique_ids(|_, answer| answer.is_unique.then(|| answer.versions.clone()))
            .read_your_writes(reflects)
            .monotonic_reads(reflects)
    }

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Map<String, Value>, effects: &mut Effects<Self>) -> Self {
        let connection: &Rc<RefCell<Connection>> =
            boot.context.downcast_ref().expect("the run of a process has a connection");
        let mut node = Self {
            hello: connection.borrow_mut().choose_program(boot.config.id, boot.version),
            connection: Rc::clone(connection),
            id: boot.config.id,
            version: boot.version,
            annotator: Annotator::default(),
            deadline: Instant::NEVER,
            leads: false,
            term: Term::ZERO,
            value: None,
            versions: None,
            requests: Vec::new(),
            held_replies: Vec::new(),
            durable: WriteSeq::ZERO,
            pending_records: VecDeque::new(),
            durable_records: 0,
            shares_log: false,
        };
        let nodes = node.node_count().0;
        let roles =
            boot.roles.with_numbers(nodes).map(|(role, numbers)| (role.name, Value::from_iter(numbers)));
        let mut start = json!({
            "type": "start", "node": node.id.get(), "now": now.0 / MICROSECOND, "seed": seed(boot.config),
            "bugs": boot.injected, "settings": Settings::of(boot.config), "nodes": Value::from_iter(1..=nodes),
            "role": boot.role(), "roles": Value::from_iter(roles), "disk": disk,
        });
        if host_of(boot).is_some()
            && let Err(violation) = connection.borrow_mut().start_process(node.id, seed(boot.config))
        {
            effects.violation = Some(violation);
            return node;
        }
        if let Some(host) = host_of(boot).filter(|host| host.id.node().is_some())
            && let Some(folder) = connection.borrow().marked_copies.clone()
        {
            start["blocks"] = json!(MarkedCopies { folder, is_after_fault: host.is_after_fault });
        }
        start.sort_all_objects();
        let mut host_with_log = None;
        if let Some(host) = host_of(boot)
            && !host.keeps_log
            && connection.borrow_mut().shares_log_of(node.id)
        {
            let mut host = host.clone();
            host.keeps_log = true;
            host_with_log = Some(host);
            node.shares_log = true;
        }
        if let Some(meter) = &mut connection.borrow_mut().meter {
            meter.on_start(node.id, now);
        }
        let start = Start { fields: start, host: host_with_log.as_ref().or(host_of(boot)) };
        node.exchange(
            now,
            &|line| serde_json::to_writer(line, &start).expect("all keys are strings"),
            effects,
        );
        let (is_missing, mistake) = if node.promises().has_clients() {
            (node.versions.is_none(), "`start` needs `versions`, which is {} on a blank disk")
        } else {
            (node.value.is_none(), "with `convergence` and without clients, `start` needs `value`")
        };
        if is_missing && node.needs_versions() && boot.roles.of(node.id).has_state {
            effects.violation.get_or_insert(node.invalid(mistake));
        }
        node
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let id = self.id;
        match input {
            Input::Timeout => self.exchange(now, &|line| NodeInput::Timeout.write(line, id, now), effects),
            Input::Message(Message { from, json, .. }) => {
                let input = NodeInput::Message { from, message: json.get() };
                self.exchange(now, &|line| input.write(line, id, now), effects);
            }
            Input::Request { token, request, .. } => self.request(now, None, token, request, effects),
            Input::Persisted { seq } => {
                self.durable = seq;
                self.release_replies(effects);
                let count = self.pending_records.partition_point(|pending| *pending <= seq);
                self.pending_records.drain(..count);
                self.durable_records += count as u64;
                if count == 0 || !self.hello.has(ProcessFeature::Persisted) {
                    return;
                }
                let input = NodeInput::Persisted { count: self.durable_records };
                self.exchange(now, &|line| input.write(line, id, now), effects);
            }
            Input::Instruct { token, .. } => effects.reply(token, Err(Refusal::Busy)),
            Input::Campaign | Input::WorkFinished(_) => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(disk: &mut Map<String, Value>, Record { key, value, .. }: Record) {
        if value.is_null() {
            disk.remove(&key);
        } else {
            disk.insert(key, value);
        }
    }

    fn view(&self, view: &mut View) {
        view.role = if self.leads { Role::Leader } else { Role::Follower };
        view.term = self.term;
    }

    fn state_text(&self) -> Option<String> {
        self.annotator.state_text.clone().or_else(|| self.value.as_ref().map(Value::to_string))
    }

    fn opaque_message_text(message: &Message) -> Option<String> {
        opaque_text(message.json.get())
    }

    fn write_text(Record { key, value, text }: &Record) -> Option<String> {
        Some(text.clone().unwrap_or_else(|| format!("{key} = {value}")))
    }

    fn durable_text(disk: &Map<String, Value>) -> Option<String> {
        serde_json::to_string(disk).ok()
    }

    fn describe_message(from: NodeId, to: NodeId, message: &Message) -> MessageFacts {
        MessageFacts { kind: MessageKind::Other(message.fields.kind), ..MessageFacts::named(from, to, "") }
    }
}

impl Server for AnyReplica {
    fn on_host_events(&mut self, now: Instant, events: Vec<HostEvent>, effects: &mut Effects<Self>) {
        let ends_shared_start = events.iter().any(|event| matches!(event, HostEvent::Reseed { .. }));
        if ends_shared_start {
            self.connection.borrow_mut().end_shared_start();
        }
        let id = self.id;
        let input = NodeInput::Events { events: &events };
        let ends_log = ends_shared_start && self.shares_log;
        let write = |line: &mut Vec<u8>| {
            input.write(line, id, now);
            if ends_log {
                // Replace the closing brace with one more field.
                line.pop();
                line.extend_from_slice(br#","keeps_log":false}"#);
            }
        };
        self.exchange(now, &write, effects);
    }

    fn perform(
        &mut self,
        now: Instant,
        node: NodeId,
        token: Token,
        request: Request<Command>,
        effects: &mut Effects<Self>,
    ) {
        self.request(now, Some(node), token, request, effects);
    }
}

impl AnyReplica {
    pub(crate) fn unmet(&self) -> &[Unmet] {
        &self.annotator.unmet
    }

    fn request(
        &mut self,
        now: Instant,
        to: Option<NodeId>,
        token: Token,
        request: Request<Command>,
        effects: &mut Effects<Self>,
    ) {
        let Operation::Command(command) = request.operation else { return };
        let json: Box<RawValue> = serde_json::from_str(&command.text).expect("a command is JSON");
        let id = self.id;
        let client = request.session.0;
        let sequence = request.sequence;
        let to = to.map(NodeId::get);
        let input = NodeInput::Request { token: token.0, client, sequence, command: &json, to };
        let position = self.requests.partition_point(|(other, _)| *other < token);
        self.requests.insert(position, (token, command));
        self.exchange(now, &|line| input.write(line, id, now), effects);
    }

    /// Sends the input that `write` produces to the process, and applies its output.
    fn exchange(&mut self, now: Instant, write: &dyn Fn(&mut Vec<u8>), effects: &mut Effects<Self>) {
        self.annotator.prepare(&self.hello, effects);
        let input = |line: &mut Vec<u8>| {
            write(line);
            self.annotator.add_fires(line);
        };
        let parse =
            if self.hello.server.is_some() { NodeOutput::parse_for_server } else { NodeOutput::parse };
        let output = self.connection.borrow_mut().exchange_with(self.id, &input, parse);
        if let Some(meter) = &mut self.connection.borrow_mut().meter {
            let (calls, has_probed) =
                output.as_ref().map_or((&[][..], false), |output| (&output.calls, output.probed));
            meter.on_step(self.id, now, calls, has_probed);
        }
        effects.logged.append(&mut self.connection.borrow_mut().stderr);
        let result = output
            .and_then(|output| self.take_output(output, effects).map_err(|mistake| self.invalid(&mistake)));
        effects.violation =
            result.err().map(|violation| Violation { node: HostId::from(self.id).node(), ..violation });
    }

    /// Turns an output into effects. The error says what is wrong with the output.
    fn take_output(&mut self, mut output: NodeOutput, effects: &mut Effects<Self>) -> Result<(), String> {
        if let Some(inspector) = inspection::current() {
            output.show_to(&*inspector, self.id.into())?;
        }
        self.annotator.take(output.annotations(), &self.hello, effects)?;
        self.deadline = output.deadline.map_or(Instant::NEVER, |deadline| Instant(deadline.0 * MICROSECOND));
        self.leads = output.leads;
        self.term = output.shown_term.map_or(self.term, |term| Term(term.0));
        let ends = output.take_ends();
        self.value = output.value.or(self.value.take());
        self.versions = output.versions.or(self.versions.take());
        if self.hello.server.is_some() {
            self.connection.borrow_mut().inputs.extend(output.inputs);
            let lookups = output.lookups.into_iter().map(|lookup| (self.version, lookup));
            self.connection.borrow_mut().lookups.extend(lookups);
            let stalls = output.stalls.into_iter().filter_map(|report| take_stall(report, effects));
            self.connection.borrow_mut().stalls.extend(stalls);
            let reports_blocks = self.connection.borrow().marked_copies.is_some();
            let blocks = if reports_blocks { output.blocks } else { None };
            let has_lines = !output.new_lines.is_empty() || !output.dropped_lines.is_empty();
            if has_lines || !output.log_excerpts.is_empty() || blocks.is_some() {
                let blocks = blocks.map(|json| serde_json::from_str(json.get())).transpose();
                let blocks = blocks.map_err(|error| error.to_string())?.unwrap_or_default();
                ServerEffects::of(effects).features = Some(Box::new(StepFeatures {
                    lines: output.new_lines,
                    dropped_lines: output.dropped_lines,
                    excerpts: output.log_excerpts,
                    blocks,
                }));
            }
            let calls = &mut ServerEffects::of(effects).calls;
            calls.extend(output.log.into_iter().map(|line| Call::Print { line }));
            calls.extend(output.hash.map(|hash| Call::Fingerprint { hash: hash.0 }));
            calls.extend(output.calls);
            calls.extend(ends.into_calls());
        }
        let first_write = effects.last_write().next();
        for record in output.writes {
            let seq = if output.atomic { first_write } else { effects.last_write().next() };
            effects.writes.push((seq, record));
            self.pending_records.push_back(seq);
        }
        state_facts(output.facts, effects);
        for message in output.sends {
            let to = self.node_count().node("to", message.fields.to.0)?;
            let after = if message.fields.early { WriteSeq::ZERO } else { effects.last_write() };
            effects.sends.push((after, to, Message { from: self.id.get(), ..message }));
        }
        for reply in output.replies {
            let token = Token(reply.token.0);
            let after = if reply.early { WriteSeq::ZERO } else { effects.last_write() };
            // The request may have been answered, or may have come before a restart.
            let Ok(position) = self.requests.binary_search_by_key(&token, |(token, _)| *token) else {
                continue;
            };
            let (_, command) = self.requests.remove(position);
            self.held_replies.push(HeldReply { after, token, result: self.result(command, reply)? });
        }
        self.release_replies(effects);
        Ok(())
    }

    /// Validates a reply, and converts it to the outcome of its request.
    fn result(&self, command: Command, reply: Reply) -> Result<ReplyOf<Self>, String> {
        if reply.refused {
            return Ok(Err(Refusal::NotLeader {
                leader: self.node_count().optional_node("leader", reply.leader)?,
            }));
        }
        if reply.unknown && self.hello.server.is_some() {
            return Ok(Err(Refusal::Unknown { leader: None }));
        }
        let promises = self.promises();
        let is_read = command.is_read();
        // Without these fields, a check could never fail.
        if !self.hello.workloads().is_empty() {
            seaworthy_engine::base::workloads::Answer::read(&workloads::unpack(&command), &reply.answer)?;
        } else if self.needs_versions() && !is_read && reply.versions.as_ref().is_none_or(Vec::is_empty) {
            return Err("the reply to an update needs `versions`, with at least one key".into());
        } else if promises.has_session_guarantees() && is_read && reply.versions.is_none() {
            return Err("with `session_guarantees`, the reply to a read needs `versions`".into());
        } else if !promises.has_own_commands() && command.kind == "cas" && !reply.answer.is_boolean() {
            return Err("the `answer` to `cas` must be true or false".into());
        }
        Ok(Ok(Outcome::Answer(Answer {
            json: reply.answer.to_string(),
            kind: command.kind,
            versions: reply.versions.unwrap_or_default(),
            is_unique: promises.unique_versions,
        })))
    }

    fn release_replies(&mut self, effects: &mut Effects<Self>) {
        for reply in self.held_replies.extract_if(.., |reply| reply.after <= self.durable) {
            effects.reply(reply.token, reply.result);
        }
    }

    fn promises(&self) -> &Promises {
        self.hello.promises.as_ref().expect("the process is no Raft")
    }

    /// Whether the node must report its versions. A server cannot tell which updates a node has, so only its values are
    /// compared.
    fn needs_versions(&self) -> bool {
        self.promises().converges() && self.hello.server.is_none()
    }

    fn node_count(&self) -> NodeCount {
        self.connection.borrow().nodes
    }

    fn invalid(&self, mistake: &str) -> Violation {
        Violation::new(
            Property::ProcessProtocol,
            format!("the output of {} is not valid: {mistake}", HostId::from(self.id)),
        )
    }
}

fn version_of<'a>(versions: &'a [(String, Vec<u64>)], key: &str) -> Option<&'a Vec<u64>> {
    versions.binary_search_by_key(&key, |(key, _)| key).ok().map(|position| &versions[position].1)
}

/// Whether a read reflects an update, or `None` if that is unknown. A read of one `key` says nothing about the versions
/// that it does not list, whereas any other read is missing them.
fn reflects(
    (read, answer): CommandAndAnswer<'_, Commands>,
    (_, update): CommandAndAnswer<'_, Commands>,
) -> Option<bool> {
    let mut is_reflected = None;
    for (key, written) in &update.versions {
        match version_of(&answer.versions, key) {
            Some(seen) if written <= seen => is_reflected = Some(true),
            None if read.has_key => {}
            _ => return Some(false),
        }
    }
    is_reflected
}
