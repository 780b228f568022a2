use super::*;
use crate::base::history::Completion;
use crate::scenarios::model::{Action, Distribution, ReadModeName, TimelineEvent};
use crate::scenarios::scalar::Ppm;
use seaworthy_core::kv::state_machine::{Operation, Outcome, Request};
use seaworthy_core::kv::{Answer, Command, Store};
use seaworthy_core::types::{Bytes, SessionId};
use std::collections::{BTreeMap, BTreeSet};

/// The reaction of a node to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Response {
    Answer,
    Refuse(Option<u64>),
    Unknown(Option<u64>),
    NoSession,
    Overloaded,
    Silence,
}

enum Event {
    Wake(ClientId),
    Reply(ClientId, NodeId, Token, Result<Outcome, Refusal>),
}

/// Nodes that react as `response` says, with the event loop of their clients.
struct Cluster<F> {
    clients: Clients<Store>,
    random: Randomness,
    response: F,
    /// The shortest and the longest time until a reply arrives.
    delay: (Span, Span),
    /// The probability that a reply arrives twice, in parts per million.
    twice: u32,
    now: Time,
    queue: BTreeMap<(Time, u64), Event>,
    queued: u64,
    sessions: u64,
    sent: Vec<(Time, ClientId, NodeId, Token, Request)>,
    /// The read mode of each request.
    modes: Vec<ReadMode>,
    history: Vec<HistoryEvent>,
    /// The retired keys, each with the length of the history at that time.
    retired: BTreeMap<Bytes, usize>,
}

impl<F: FnMut(&mut Randomness, Time, NodeId) -> Response> Cluster<F> {
    fn new(scenario: &Scenario, seed: u64, response: F) -> Self {
        let mut cluster = Self {
            clients: Clients::new(scenario, Box::new(StoreCommands::new(scenario))),
            random: Randomness::seeded(seed),
            response,
            delay: (Span::millis(1), Span::millis(20)),
            twice: 0,
            now: Time::ZERO,
            queue: BTreeMap::new(),
            queued: 0,
            sessions: 0,
            sent: Vec::new(),
            modes: Vec::new(),
            history: Vec::new(),
            retired: BTreeMap::new(),
        };
        let mut effects = Vec::new();
        cluster.clients.start(&mut cluster.random, &mut effects);
        cluster.carry_out(effects);
        cluster
    }

    fn push(&mut self, at: Time, event: Event) {
        assert!(self.now <= at);
        self.queue.insert((at, self.queued), event);
        self.queued += 1;
    }

    fn carry_out(&mut self, effects: Vec<ClientEffect<Store>>) {
        for effect in effects {
            match effect {
                ClientEffect::Wake { client, at } => self.push(at, Event::Wake(client)),
                ClientEffect::History(event) => self.history.push(event),
                ClientEffect::KeyRetired(key) => {
                    assert_eq!(self.retired.insert(key, self.history.len()), None, "a key retires once");
                }
                ClientEffect::Send { client, to, token, request, mode } => {
                    self.sent.push((self.now, client, to, token, request.clone()));
                    self.modes.push(mode);
                    let response = (self.response)(&mut self.random, self.now, to);
                    let Some(result) = self.result(response, &request) else {
                        continue;
                    };
                    let copies = if self.random.chance(Stream::Swarm, self.twice) { 2 } else { 1 };
                    for _ in 0..copies {
                        let delay = self.random.between(Stream::Swarm, self.delay.0.0, self.delay.1.0);
                        let reply = Event::Reply(client, to, token, result.clone());
                        self.push(self.now + Span(delay), reply);
                    }
                }
            }
        }
    }

    fn result(&mut self, response: Response, request: &Request) -> Option<Result<Outcome, Refusal>> {
        let hint = |leader: Option<u64>| leader.map(NodeId::new);
        match response {
            Response::Silence => None,
            Response::Refuse(leader) => Some(Err(Refusal::NotLeader { leader: hint(leader) })),
            Response::Unknown(leader) => Some(Err(Refusal::Unknown { leader: hint(leader) })),
            Response::Overloaded => Some(Err(Refusal::Overloaded)),
            Response::NoSession if request.operation != Operation::Register => {
                Some(Ok(Outcome::UnknownSession))
            }
            Response::NoSession | Response::Answer => Some(Ok(match request.operation {
                Operation::Command(_) => Outcome::Answer(Answer::Ok),
                Operation::Register => {
                    self.sessions += 1;
                    Outcome::Registered(SessionId(self.sessions))
                }
            })),
        }
    }

    fn run_until(&mut self, end: Time) {
        while let Some(entry) = self.queue.first_entry().filter(|entry| entry.key().0 <= end) {
            let ((now, _), event) = entry.remove_entry();
            self.now = now;
            let mut effects = Vec::new();
            match event {
                Event::Wake(client) => self.clients.wake(now, client, &mut self.random, &mut effects),
                Event::Reply(client, from, token, result) => {
                    self.clients.reply(now, client, from, token, &result, &mut self.random, &mut effects);
                }
            }
            self.carry_out(effects);
        }
        self.now = end;
    }

    fn invoke(&mut self, client: u32, command: Command, node: Option<u64>, stay: bool) {
        let mut effects = Vec::new();
        let script = ScriptedOperation { command, mode: ReadMode::Leader, node: node.map(NodeId::new), stay };
        self.clients.invoke(self.now, ClientId(client), script, &mut self.random, &mut effects);
        self.carry_out(effects);
    }

    fn stop(&mut self) {
        let mut effects = Vec::new();
        self.clients.stop(self.now, &mut effects);
        self.carry_out(effects);
    }

    /// The completions in order, each with its command. Panics unless the history is well-formed: at most one
    /// completion per invocation and one open operation per client.
    fn completions(&self) -> Vec<(ClientId, Command, Completion)> {
        let mut open = BTreeMap::new();
        let mut completions = Vec::new();
        let mut last = (Time::ZERO, OperationId(0));
        for event in &self.history {
            match event {
                HistoryEvent::Invoked { operation, client, command, mode: _, at } => {
                    assert!(last <= (*at, *operation), "{event:?}");
                    last = (*at, OperationId(operation.0 + 1));
                    assert_eq!(open.insert(*client, (*operation, command.clone())), None, "{event:?}");
                }
                HistoryEvent::Completed { operation, client, completion, at } => {
                    assert!(last.0 <= *at, "{event:?}");
                    let (invoked, command) = open.remove(client).expect("an operation is open");
                    assert_eq!(invoked, *operation);
                    completions.push((*client, command, completion.clone()));
                }
            }
        }
        completions
    }

    /// The number of keys that were used. Panics if a key was used after it was retired.
    fn check_keys(&self) -> usize {
        let mut keys = BTreeMap::new();
        let mut seen = BTreeSet::new();
        for (position, event) in self.history.iter().enumerate() {
            let key = match event {
                HistoryEvent::Invoked { operation, command, .. } => {
                    keys.entry(*operation).or_insert(command.key().clone())
                }
                HistoryEvent::Completed { operation, .. } => &keys[operation],
            };
            assert!(self.retired.get(key).is_none_or(|retired| position < *retired), "{event:?}");
            seen.insert(key.clone());
        }
        seen.len()
    }

    /// Panics if two requests have the same sequence number, or two attempts the same token.
    fn check_requests(&self) {
        let mut requests = BTreeMap::new();
        let mut tokens = BTreeSet::new();
        for (_, client, _, token, request) in &self.sent {
            assert!(tokens.insert(*token), "{token} was used twice");
            if let Operation::Command(command) = &request.operation {
                // A read without a session may be executed several times, so its sequence number need not be unique.
                if request.session == SessionId::ZERO {
                    assert!(command.is_read(), "a write without a session");
                    continue;
                }
                let known = requests
                    .entry((*client, request.session, request.sequence))
                    .or_insert_with(|| request.operation.clone());
                assert_eq!(*known, request.operation, "{client:?}");
                assert!(0 < request.sequence);
            }
        }
    }
}

fn scenario(nodes: u64, workload: Option<Workload>) -> Scenario {
    let mut scenario: Scenario = serde_json::from_str(r#"{"name": "test", "claim": "none"}"#).unwrap();
    scenario.cluster.nodes = nodes;
    scenario.workload = workload;
    scenario
}

fn set(value: &str) -> Command {
    Command::Set { key: Bytes::from("x"), value: Bytes::from(value) }
}

fn get() -> Command {
    Command::Get { key: Bytes::from("x") }
}

/// A cluster that mostly fails, in all ways that are allowed.
fn unreliable_cluster(random: &mut Randomness, now: Time, node: NodeId) -> Response {
    let leader = now.0 / 700_000_000 % 3 + 1;
    let hint = [None, Some(leader), Some(1), Some(9)][random.below(Stream::Swarm, 4) as usize];
    match random.weighted(Stream::Swarm, &[10, 1, 3, 1]) {
        0 if node.get() == leader => Response::Answer,
        0 | 1 => Response::Refuse(hint),
        2 => Response::Silence,
        _ if random.chance(Stream::Swarm, 100_000) => Response::NoSession,
        _ => Response::Unknown(hint),
    }
}

#[test]
fn an_unreliable_cluster_gives_a_well_formed_history_and_unique_numbers() {
    for seed in 0..20 {
        let workload = Workload {
            sticky_readers: 1,
            resend: Ppm::new(200_000),
            misdirected: Ppm::new(200_000),
            ..Workload::default()
        };
        let mut cluster = Cluster::new(&scenario(3, Some(workload)), seed, unreliable_cluster);
        cluster.delay = (Span::ZERO, Span::millis(500));
        cluster.twice = 300_000;
        cluster.run_until(Time(20_000_000_000));
        cluster.invoke(1, set("a"), None, false);
        cluster.invoke(7, set("b"), Some(2), true);
        cluster.run_until(Time(25_000_000_000));
        cluster.check_requests();
        cluster.check_keys();
        let completions = cluster.completions();
        assert!(completions.len() > 100, "{}", completions.len());
        let count = |ok: fn(&Completion) -> bool| completions.iter().filter(|(_, _, end)| ok(end)).count();
        assert!(0 < count(|end| matches!(end, Completion::Ok(_))));
        assert!(0 < count(|end| *end == Completion::Unknown));
    }
}

/// Checkers need to remember only the keys in use and those with open operations.
#[test]
fn all_keys_retire_except_those_of_the_timeline() {
    let workload = Workload { keys: 3, clients: 5, ..Workload::default() };
    let mut scenario = scenario(3, Some(workload));
    let client = 9;
    let command = "GET k1.0".to_owned();
    let action = Action::Invoke { client, command, node: None, stay: false, read: None };
    scenario.timeline = vec![TimelineEvent { at: Span::ZERO, action }];
    let mut cluster = Cluster::new(&scenario, 1, unreliable_cluster);
    cluster.run_until(Time(300_000_000_000));
    let keys = cluster.check_keys();
    assert!((100..).contains(&keys), "{keys}");
    assert!((keys - 9..keys - 3).contains(&cluster.retired.len()), "{} of {keys}", cluster.retired.len());
    assert!(!cluster.retired.contains_key(&Bytes::from("k1.0")));
    assert!(cluster.retired.contains_key(&Bytes::from("k0.0")));
}

#[test]
fn a_retry_is_the_same_request_to_another_node() {
    let mut cluster = Cluster::new(&scenario(3, None), 1, |_, now, node| match node.get() {
        _ if now < Time(1_000_000_000) => Response::Answer,
        2 => Response::Silence,
        1 => Response::Refuse(None),
        _ => Response::Refuse(Some(1)),
    });
    cluster.invoke(5, set("a"), None, false);
    cluster.run_until(Time(1_000_000_000));
    let before = cluster.sent.len();
    cluster.invoke(5, set("b"), None, false);
    cluster.run_until(Time(5_000_000_000));
    let (_, _, _, _, first) = cluster.sent[before].clone();
    assert!(cluster.sent[before..].iter().all(|(_, _, _, _, request)| *request == first));
    let asked = cluster.sent[before..].iter().map(|(_, _, node, _, _)| node.get()).collect::<BTreeSet<_>>();
    assert_eq!(asked, BTreeSet::from([1, 2, 3]));
    // Node 2 may have received it.
    assert_eq!(cluster.completions()[1].2, Completion::Unknown);
}

/// Also if the node that would answer comes right after one that knows no leader, and all others are silent.
#[test]
fn a_client_asks_every_node_before_it_repeats_one() {
    let mut cluster = Cluster::new(&scenario(9, None), 1, |_, _, node| match node.get() {
        1 => Response::Refuse(None),
        2 => Response::Answer,
        _ => Response::Silence,
    });
    for client in 1..=5 {
        cluster.invoke(client, get(), None, false);
    }
    cluster.run_until(Time(20_000_000_000));
    for client in 1..=5 {
        let asked =
            cluster.sent.iter().filter(|(_, by, ..)| by.0 == client).map(|(_, _, node, ..)| node.get());
        let asked: Vec<u64> = asked.take_while(|node| *node != 2).collect();
        assert_eq!(asked.len(), asked.iter().collect::<BTreeSet<_>>().len(), "{asked:?}");
    }
}

#[test]
fn a_write_fails_only_if_no_attempt_can_ever_take_effect() {
    let outcome = |response: Response, command: Command| {
        let mut cluster = Cluster::new(&scenario(3, None), 1, move |_, now, _| {
            if now < Time(1_000_000_000) { Response::Answer } else { response }
        });
        cluster.invoke(1, set("first"), None, false);
        cluster.run_until(Time(1_000_000_000));
        cluster.invoke(1, command, None, false);
        cluster.run_until(Time(9_000_000_000));
        cluster.completions().remove(1).2
    };
    assert_eq!(outcome(Response::Refuse(None), set("a")), Completion::Failed);
    assert_eq!(outcome(Response::Refuse(Some(2)), set("a")), Completion::Failed);
    assert_eq!(outcome(Response::Overloaded, set("a")), Completion::Failed);
    assert_eq!(outcome(Response::Unknown(None), set("a")), Completion::Unknown);
    assert_eq!(outcome(Response::Silence, set("a")), Completion::Unknown);
    assert_eq!(outcome(Response::NoSession, set("a")), Completion::Unknown);
    for response in [
        Response::Refuse(None),
        Response::Unknown(None),
        Response::Silence,
        Response::NoSession,
        Response::Overloaded,
    ] {
        assert_eq!(outcome(response, get()), Completion::Failed, "{response:?}");
    }
}

#[test]
fn a_dead_or_leaderless_cluster_is_not_flooded() {
    let refusals =
        [Response::Refuse(None), Response::Refuse(Some(1)), Response::Unknown(Some(2)), Response::Overloaded];
    for response in refusals.into_iter().chain([Response::Silence]) {
        let workload = Workload { think_time: Distribution::Constant(Span::ZERO), ..Workload::default() };
        let clients = u64::from(workload.clients);
        let mut cluster = Cluster::new(&scenario(3, Some(workload)), 3, move |_, _, _| response);
        cluster.delay = (Span::ZERO, Span::ZERO);
        cluster.run_until(Time(20_000_000_000));
        // Each lasts 2 s and is never sent, because there is no session.
        let completions = cluster.completions();
        assert!(completions.len() >= 9 * clients as usize);
        assert!(completions.iter().all(|(_, _, end)| *end == Completion::Failed));
        let per_second = cluster.sent.len() as u64 / 20 / clients;
        assert!(per_second < 10, "{response:?}: {per_second} requests per second and client");
    }
}

#[test]
fn virtual_time_advances_even_if_replies_take_no_time() {
    let workload =
        Workload { think_time: Distribution::Constant(Span::ZERO), clients: 1, ..Workload::default() };
    let mut cluster = Cluster::new(&scenario(1, Some(workload)), 3, |_, _, _| Response::Answer);
    cluster.delay = (Span::ZERO, Span::ZERO);
    cluster.run_until(Time(1_000_000));
    assert!((900..=1_000).contains(&cluster.completions().len()));
}

#[test]
fn a_client_replaces_a_lost_session() {
    let mut cluster = Cluster::new(&scenario(3, None), 1, |_, now, _| {
        if Time(1_000_000_000) == now { Response::NoSession } else { Response::Answer }
    });
    for (at, value) in [(0, "a"), (1_000_000_000, "b"), (2_000_000_000, "c")] {
        cluster.run_until(Time(at));
        cluster.invoke(1, set(value), None, false);
    }
    cluster.run_until(Time(3_000_000_000));
    let ends = cluster.completions().into_iter().map(|(_, _, end)| end).collect::<Vec<_>>();
    assert_eq!(ends, [Completion::Ok(Answer::Ok), Completion::Unknown, Completion::Ok(Answer::Ok)]);
    let numbers = cluster.sent.iter().map(|(_, _, _, _, request)| (request.session.0, request.sequence));
    assert_eq!(numbers.collect::<Vec<_>>(), [(0, 1), (1, 1), (1, 2), (0, 1), (2, 1)]);
}

#[test]
fn an_operation_that_stays_asks_one_node_only() {
    let mut cluster = Cluster::new(&scenario(3, None), 1, |_, _, node| {
        if node.get() == 2 { Response::Refuse(Some(3)) } else { Response::Answer }
    });
    cluster.invoke(1, get(), Some(2), true);
    cluster.invoke(1, get(), Some(2), false);
    cluster.run_until(Time(9_000_000_000));
    let asked = cluster.sent.iter().map(|(_, _, node, _, _)| node.get()).collect::<Vec<_>>();
    let (last, stayed) = asked.split_last().unwrap();
    assert_eq!(*last, 3, "the second operation follows the hint");
    assert!(stayed.iter().all(|node| *node == 2));
    let ends = cluster.completions().into_iter().map(|(_, _, end)| end).collect::<Vec<_>>();
    assert_eq!(ends, [Completion::Failed, Completion::Ok(Answer::Ok)]);
}

#[test]
fn a_sticky_client_stays_until_its_node_names_another_or_stops_answering() {
    for (sticky_readers, sticky_writers) in [(1, 0), (0, 1)] {
        let workload = Workload { clients: 1, sticky_readers, sticky_writers, ..Workload::default() };
        let mut cluster = Cluster::new(&scenario(3, Some(workload)), 1, |_, now, node| {
            match (now.0 / 1_000_000_000, node.get()) {
                // First node 1 leads, then it knows no leader, then it names node 2, then node 2 is down.
                (0, 1) => Response::Answer,
                (0, _) => Response::Refuse(Some(1)),
                (1..10, 1) => Response::Refuse(None),
                (10..20, 1) => Response::Refuse(Some(2)),
                (20.., 2) => Response::Silence,
                _ => Response::Answer,
            }
        });
        let mut asked = |from: u64, to: u64| {
            cluster.run_until(Time(to * 1_000_000_000));
            let second = |at: &Time| (from..to).contains(&(at.0 / 1_000_000_000));
            let sent = cluster.sent.iter().filter(|(at, ..)| second(at));
            sent.map(|(_, _, node, _, _)| node.get()).collect::<BTreeSet<_>>()
        };
        assert!(asked(0, 1).contains(&1));
        assert_eq!(asked(1, 9), BTreeSet::from([1]));
        assert!(asked(9, 20).contains(&2));
        assert_eq!(asked(20, 21), BTreeSet::from([2]));
        assert_eq!(asked(23, 30), BTreeSet::from([3]));
        let writes = cluster.completions().into_iter().filter(|(_, command, _)| !command.is_read()).count();
        assert_eq!(0 < writes, sticky_writers == 1);
    }
}

#[test]
fn clients_that_stop_repeat_a_last_write_and_read_until_they_are_answered() {
    let workload = Workload { sticky_readers: 1, clients: 3, ..Workload::default() };
    let mut cluster = Cluster::new(&scenario(3, Some(workload)), 1, |_, now, _| {
        let dead = (5_000_000_000..15_000_000_000).contains(&now.0);
        if dead { Response::Silence } else { Response::Answer }
    });
    cluster.run_until(Time(5_500_000_000));
    cluster.stop();
    assert!(7 <= cluster.clients.open());
    cluster.run_until(Time(14_000_000_000));
    assert!(7 <= cluster.clients.open(), "the cluster does not answer yet");
    let before = cluster.completions().len();
    cluster.run_until(Time(20_000_000_000));
    assert_eq!(cluster.clients.open(), 0);
    let last = cluster.completions().split_off(before);
    for client in 1..=3 {
        let those = last.iter().filter(|(id, _, end)| id.0 == client && *end == Completion::Ok(Answer::Ok));
        let kinds = those.map(|(_, command, _)| command.is_read()).collect::<Vec<_>>();
        assert_eq!(kinds, if client < 3 { vec![true, false, true] } else { vec![true] });
    }
    let events = cluster.history.len();
    cluster.run_until(Time(90_000_000_000));
    assert_eq!(cluster.history.len(), events, "a client that has stopped sends nothing");
}

#[test]
fn no_random_operation_begins_after_the_workload_has_stopped() {
    let workload = Workload { stop: Some(Span::seconds(2)), start: Span::seconds(1), ..Workload::default() };
    let mut cluster = Cluster::new(&scenario(3, Some(workload)), 1, |_, _, _| Response::Answer);
    cluster.run_until(Time(9_000_000_000));
    assert!(!cluster.history.is_empty());
    for event in &cluster.history {
        if let HistoryEvent::Invoked { at, .. } = event {
            assert!((1_000_000_000..2_000_000_000).contains(&at.0), "{event:?}");
        }
    }
    assert_eq!(cluster.clients.open(), 0);
}

#[test]
fn a_reply_to_any_attempt_of_the_operation_counts_and_others_do_not() {
    let mut cluster = Cluster::new(&scenario(3, None), 1, |_, _, _| Response::Silence);
    cluster.invoke(1, get(), None, false);
    cluster.run_until(Time(700_000_000));
    let first = cluster.sent[0].clone();
    assert!(1 < cluster.sent.len());
    let answer = Ok(Outcome::Answer(Answer::Nil));
    cluster.push(cluster.now, Event::Reply(first.1, first.2, first.3, answer.clone()));
    cluster.run_until(Time(800_000_000));
    assert_eq!(cluster.completions(), [(ClientId(1), get(), Completion::Ok(Answer::Nil))]);
    cluster.invoke(1, get(), None, false);
    cluster.push(cluster.now, Event::Reply(first.1, first.2, first.3, answer));
    cluster.run_until(Time(900_000_000));
    assert_eq!(cluster.completions().len(), 1);
}

/// One attempt is refused by an overloaded node, the result of another is unknown: the write may have happened.
#[test]
fn a_write_that_was_refused_once_may_have_happened_at_another_attempt() {
    let mut cluster = Cluster::new(&scenario(3, None), 1, |_, now, _| match now.0 / 1_000_000 {
        0..1_000 => Response::Answer,
        1_000..1_200 => Response::Silence,
        _ => Response::Overloaded,
    });
    cluster.invoke(1, set("first"), None, false);
    cluster.run_until(Time(1_000_000_000));
    cluster.invoke(1, set("a"), None, false);
    cluster.run_until(Time(9_000_000_000));
    assert_eq!(cluster.completions().remove(1).2, Completion::Unknown);
}

#[test]
fn a_client_that_two_servers_send_to_each_other_reaches_the_third() {
    for seed in 0..20 {
        let mut cluster = Cluster::new(&scenario(3, None), seed, |_, _, node| match node.get() {
            1 => Response::Refuse(Some(2)),
            2 => Response::Refuse(Some(1)),
            _ => Response::Answer,
        });
        cluster.invoke(1, get(), Some(1), false);
        cluster.run_until(Time(2_000_000_000));
        assert_eq!(cluster.completions()[0].2, Completion::Ok(Answer::Ok), "seed {seed}");
    }
}

#[test]
fn read_modes_are_drawn_by_weight_and_writes_have_none() {
    let reads = BTreeMap::from([
        (ReadModeName::Leader, 1),
        (ReadModeName::Lease, 0),
        (ReadModeName::Follower, 3),
        (ReadModeName::Stale, 1),
    ]);
    let workload = Workload { reads, ..Workload::default() };
    let mut cluster = Cluster::new(&scenario(3, Some(workload)), 1, |_, _, _| Response::Answer);
    cluster.run_until(Time(60_000_000_000));
    let mut counts = BTreeMap::new();
    for ((.., request), mode) in cluster.sent.iter().zip(&cluster.modes) {
        match &request.operation {
            Operation::Command(command) if command.is_read() => {
                *counts.entry(format!("{mode:?}")).or_insert(0) += 1;
            }
            _ => assert_eq!(*mode, ReadMode::Leader),
        }
    }
    let all: u64 = counts.values().sum();
    let share = |mode: &str| counts.get(mode).copied().unwrap_or(0) * 100 / all;
    assert!(500 < all, "{counts:?}");
    assert_eq!(share("Lease"), 0);
    assert!((15..25).contains(&share("Leader")) && (15..25).contains(&share("Stale")), "{counts:?}");
    assert!((55..65).contains(&share("Follower")), "{counts:?}");
}
