//! The check that follows a server's final reads: every node must serve again, and old keys must accept updates.
//!
//! The probes and the final reads accept an answer from any node, and update only new keys, so they show neither.
//!
//! A stage with nothing to ask takes no step, so a run in which every node has answered ends as it would without this module.

use super::command_source::OldKey;
use super::retries::{Backoff, next_node};
use crate::base::cluster::node_sets::{NodeSet, members, only};
use crate::base::collections::sorted_map::{SortedMap, SortedSet};
use crate::base::control_runs::served_requests::{FinalAnswers, Service};
use crate::base::declarations::declaration::Declaration;
use crate::base::history::{ClientId, OperationId};
use crate::base::property::{About, Violation, rule};
use crate::base::text::short_text::listed;
use crate::base::time::{Span, Time};
use crate::scenarios::Scenario;
use seaworthy_core::types::NodeId;
use seaworthy_log_parsers::printable;
use std::collections::VecDeque;

/// The pauses before a call is repeated.
const BACKOFF: Backoff = Backoff::up_to(Span::seconds(2));

/// How many characters of a key a violation quotes.
const KEY_MAX: usize = 60;

pub(super) struct FinalNodeCheck {
    stages: VecDeque<Stage>,
    /// The kinds of request that every node answers in a fault-free run. Empty while that is not known.
    required_services: Vec<Service>,
    checks_members: bool,
    checks_old_keys: bool,
    time_limit: Span,
    /// An unanswered call that began after this time is given up. Each answer extends the deadline.
    deadline: Time,
    /// The living nodes that take requests.
    nodes: Vec<NodeId>,
    requests: SortedMap<(NodeId, Service), RequestCounts>,
    /// The calls that no client has taken yet.
    waiting: VecDeque<Call>,
    /// The call that each client is working on.
    current: SortedMap<ClientId, Call>,
    given_up_calls: Vec<Call>,
    given_up_nodes: NodeSet,
    /// Whether a node has answered a read only after the final reads.
    has_late_reader: bool,
    /// The services for which a node that must serve has left its last request unanswered.
    doubted: SortedSet<Service>,
    /// Whether a stage was left out, or has ended before its calls.
    is_cut_short: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// Asks each node whose last request has had no answer, until it answers.
    SilentNodes,
    /// Repeats the final reads, because other nodes answered them in place of a node that recovered late.
    FinalReads,
    /// Updates old keys, and asks each node once for each service that it was not asked for.
    LastUpdates,
}

/// The requests for one service that one node has had since the last fault.
#[derive(Clone, Copy, Default)]
struct RequestCounts {
    is_last_answered: bool,
    answers: u64,
    /// The number of requests after the node's first answer.
    later_requests: u64,
}

/// One request, which is sent to one node in one attempt.
#[derive(Clone)]
pub(super) struct Call {
    pub(super) node: NodeId,
    pub(super) service: Service,
    pub(super) purpose: Purpose,
    began: Time,
    last_operation: Option<OperationId>,
    /// How long to pause before the next attempt, if a pause is due.
    pause: Option<Span>,
    backoff: Backoff,
}

#[derive(Clone, PartialEq, Eq)]
pub(super) enum Purpose {
    /// A first request, which isn't retried.
    FirstRequest,
    /// A request to a node that hasn't answered, which is retried at the same node.
    SilentNode,
    /// An update to an old key, which is retried at the next node.
    OldKey(OldKey),
}

pub(super) enum Next {
    Call(Call),
    WaitUntil(Time),
    Done,
}

impl FinalNodeCheck {
    /// Returns `None` unless the system is a server with clients, and the scenario requires it to recover.
    pub(super) fn new(declaration: &Declaration, scenario: &Scenario) -> Option<Box<Self>> {
        if declaration.server.is_none() || !declaration.has_clients || !scenario.liveness.check {
            return None;
        }
        let mut stages = vec![Stage::SilentNodes, Stage::FinalReads];
        if scenario.has_last_updates() {
            stages.extend([Stage::LastUpdates, Stage::SilentNodes]);
        }
        Some(Box::new(Self {
            stages: stages.into(),
            required_services: declaration
                .fault_free_services
                .of(&scenario.fault_free_cluster())
                .unwrap_or_default(),
            checks_members: !declaration.unchecked.excuses(rule::MEMBERS_SERVE),
            checks_old_keys: !declaration.unchecked.excuses(rule::OLD_KEYS_CHANGE),
            time_limit: declaration.final_reads_time_limit(scenario.time_to_recover()),
            deadline: Time::ZERO,
            nodes: Vec::new(),
            requests: SortedMap::new(),
            waiting: VecDeque::new(),
            current: SortedMap::new(),
            given_up_calls: Vec::new(),
            given_up_nodes: 0,
            has_late_reader: false,
            doubted: SortedSet::new(),
            is_cut_short: false,
        }))
    }

    /// Notes that a node is sent a request after the last fault.
    pub(super) fn on_request(&mut self, node: NodeId, service: Service) {
        let counts = self.requests.get_or_default((node, service));
        counts.is_last_answered = false;
        if 0 < counts.answers {
            counts.later_requests += 1;
        }
    }

    pub(super) fn on_answer(&mut self, node: NodeId, service: Service) {
        let counts = self.requests.get_or_default((node, service));
        counts.is_last_answered = true;
        counts.answers += 1;
    }

    pub(super) fn has_stages(&self) -> bool {
        !self.stages.is_empty()
    }

    fn has_calls(&self) -> bool {
        !self.waiting.is_empty() || !self.current.is_empty()
    }

    /// Skips the remaining stages.
    pub(super) fn cancel(&mut self) {
        self.stages.clear();
        self.is_cut_short = true;
    }

    /// Begins the next stage that has something to do. The `excused` nodes need not serve.
    pub(super) fn begin_stage(
        &mut self,
        now: Time,
        nodes: &[NodeId],
        excused: NodeSet,
        services: &[Service],
        old_keys: &[OldKey],
    ) -> Option<Stage> {
        self.is_cut_short |= self.has_calls();
        self.waiting.clear();
        self.current.clear();
        self.nodes = nodes.to_vec();
        self.deadline = now + self.time_limit;
        while let Some(stage) = self.stages.pop_front() {
            match stage {
                Stage::SilentNodes => self.call_silent_nodes(excused),
                Stage::FinalReads if self.has_late_reader => return Some(stage),
                Stage::FinalReads => {}
                Stage::LastUpdates => self.plan_last_updates(services, old_keys),
            }
            if !self.waiting.is_empty() {
                return Some(stage);
            }
        }
        None
    }

    /// Whether each node must answer. With a single node, the clients' probes have already shown that it does.
    fn compares_nodes(&self) -> bool {
        self.checks_members && 1 < self.nodes.len()
    }

    /// The living nodes that have left their last request for a service unanswered, each with that service.
    fn silent(&self) -> Vec<(NodeId, Service)> {
        if !self.compares_nodes() {
            return Vec::new();
        }
        let unanswered = self.requests.iter().filter(|(_, counts)| !counts.is_last_answered);
        unanswered.map(|(pair, _)| *pair).filter(|(node, _)| self.nodes.contains(node)).collect()
    }

    fn call_silent_nodes(&mut self, excused: NodeSet) {
        for (node, service) in self.silent() {
            let must_serve = only(node) & (excused | self.given_up_nodes) == 0;
            if must_serve {
                self.doubted.insert(service);
                if self.required_services.contains(&service) {
                    self.waiting.push_back(Call::new(node, service, Purpose::SilentNode));
                }
            }
        }
    }

    fn plan_last_updates(&mut self, services: &[Service], old_keys: &[OldKey]) {
        if self.checks_old_keys {
            for (key, node) in old_keys.iter().zip(self.nodes.iter().cycle()) {
                let service = Service { workload: Some(key.kind), is_update: true };
                self.waiting.push_back(Call::new(*node, service, Purpose::OldKey(key.clone())));
            }
        }
        if !self.compares_nodes() {
            return;
        }
        for &node in &self.nodes {
            for service in services {
                let is_planned =
                    self.waiting.iter().any(|call| (call.node, call.service) == (node, *service));
                if !is_planned && !self.requests.contains_key(&(node, *service)) {
                    self.waiting.push_back(Call::new(node, *service, Purpose::FirstRequest));
                }
            }
        }
    }

    /// What a client without an open operation does next.
    pub(super) fn next(&mut self, now: Time, client: ClientId) -> Next {
        let Some(mut call) = self.current.remove(&client).or_else(|| self.waiting.pop_front()) else {
            return Next::Done;
        };
        call.began = now;
        let next = match call.pause.take() {
            Some(pause) => Next::WaitUntil(now + pause),
            None => Next::Call(call.clone()),
        };
        self.current.insert(client, call);
        next
    }

    /// Handles the end of a client's call, and schedules a retry if it needs one.
    pub(super) fn ended(&mut self, now: Time, client: ClientId, operation: OperationId, is_answered: bool) {
        let Some(mut call) = self.current.remove(&client) else { return };
        call.last_operation = Some(operation);
        if is_answered {
            self.deadline = self.deadline.max(now + self.time_limit);
            self.has_late_reader |= !call.service.is_update;
        } else if call.purpose == Purpose::FirstRequest {
            // The next stage repeats it.
        } else if self.deadline <= call.began {
            if call.purpose == Purpose::SilentNode {
                self.given_up_nodes |= only(call.node);
            }
            self.given_up_calls.push(call);
        } else {
            call.pause = Some(call.backoff.next_pause());
            if call.purpose != Purpose::SilentNode {
                call.node = next_node(&self.nodes, call.node);
            }
            self.current.insert(client, call);
        }
    }

    /// Once a stage is over, returns a violation for the calls that it gave up. Calling this again returns `None`.
    pub(super) fn take_standstill(&mut self, name_of: &dyn Fn(NodeId) -> String) -> Option<Violation> {
        if self.has_calls() {
            return None;
        }
        let calls = std::mem::take(&mut self.given_up_calls);
        let Call { node, service, purpose, last_operation, .. } = calls.first()?;
        let time_limit = self.time_limit;
        if let Purpose::OldKey(OldKey { key, operation, .. }) = purpose {
            let operation =
                operation.map_or_else(|| service.to_string(), |operation| operation.row().name.to_owned());
            let detail = format!(
                "after the last fault, no node answered a `{operation}` of the old key {} for {time_limit}, although updates of new keys \
                 were answered",
                printable(key, KEY_MAX)
            );
            return Some(rule::OLD_KEYS_CHANGE.violation(None, detail).with_unanswered(*last_operation));
        }
        let silent =
            calls.iter().filter(|call| call.service == *service).fold(0, |set, call| set | only(call.node));
        let detail = format!(
            "after the last fault, {} {} answered no `{service}` for {time_limit}, although every node answers that in a run without faults",
            listed(members(silent).map(name_of)),
            if silent == only(*node) { "has" } else { "have" },
        );
        let detail = detail.about(&[&Vec::from_iter(members(silent)).as_slice()]);
        Some(rule::MEMBERS_SERVE.violation(*node, detail).with_unanswered(*last_operation))
    }

    pub(super) fn final_answers(&self) -> FinalAnswers {
        let silent = self.silent();
        let has_answered =
            |node| self.requests.iter().any(|((other, _), counts)| *other == node && 0 < counts.answers);
        let absent =
            SortedSet::from_iter(silent.iter().map(|(node, _)| *node).filter(|node| !has_answered(*node)));
        let is_over = !self.has_stages() && !self.has_calls();
        FinalAnswers {
            is_complete: is_over && !self.is_cut_short,
            doubted: self.doubted.iter().copied().collect(),
            absent: absent.into_iter().collect(),
            silent,
            later_requests: self.requests.values().map(|counts| counts.later_requests).sum(),
            later_answers: self.requests.values().map(RequestCounts::later_answers).sum(),
        }
    }
}

impl RequestCounts {
    /// How many of the `later_requests` were answered.
    fn later_answers(&self) -> u64 {
        self.answers.saturating_sub(1).min(self.later_requests)
    }
}

impl Call {
    fn new(node: NodeId, service: Service, purpose: Purpose) -> Self {
        Self {
            node,
            service,
            purpose,
            began: Time::ZERO,
            last_operation: None,
            pause: None,
            backoff: BACKOFF,
        }
    }
}
