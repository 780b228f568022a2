//! A set with removal, spread by gossip, behind a proxy. It promises convergence and not linearizability.
//!
//! The set is an observed-remove set without tombstones (Bieniusa et al. 2012). Each update gets a version: its node, and
//! its number there. A removal takes away the additions that its node has seen. The proxy sends all requests of a client to
//! the same storage node, which answers only from a durable state: so clients read their writes, and never go back.

use arbitrary::Arbitrary;
use seaworthy_sim::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::{process::ExitCode, time::Duration};

#[derive(Clone, Debug, Serialize, Deserialize, Arbitrary)]
enum Command {
    Add(#[arbitrary(with = element)] u8),
    Remove(#[arbitrary(with = element)] u8),
    Read,
}

/// Few elements, so that updates conflict.
fn element(random: &mut arbitrary::Unstructured<'_>) -> arbitrary::Result<u8> {
    random.int_in_range(0..=5)
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Answer {
    Updated(Update),
    Set(Set),
}

impl ClientCommand for Command {
    type Answer = Answer;

    fn is_read(&self) -> bool {
        matches!(self, Self::Read)
    }
}

/// A node, and the number of an update there.
type Version = (u64, u64);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Update {
    version: Version,
    /// The earlier additions of its element, which it has taken away.
    replaces: Vec<Version>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Set {
    /// The additions that are in force: each element with a version.
    added: BTreeSet<(u8, Version)>,
    /// For each node, the number of its updates that this set has.
    seen: BTreeMap<u64, u64>,
}

impl Set {
    fn has_seen(&self, (node, number): Version) -> bool {
        self.seen.get(&node).is_some_and(|seen| number <= *seen)
    }

    fn update(&mut self, node: NodeId, element: u8, adds: bool) -> Update {
        let number = self.seen.entry(node.get()).or_default();
        *number += 1;
        let version = (node.get(), *number);
        let replaces = self.added.extract_if(.., |added| added.0 == element).map(|added| added.1).collect();
        self.added.extend(adds.then_some((element, version)));
        Update { version, replaces }
    }

    /// An addition that one set has seen and lacks was taken away.
    fn merged(&self, other: &Self, keeps_removed: bool) -> Self {
        let is_removed =
            |set: &Self, added: &(u8, Version)| set.has_seen(added.1) && !set.added.contains(added);
        let is_kept = |added: &_| keeps_removed || !is_removed(self, added) && !is_removed(other, added);
        let mut seen = self.seen.clone();
        for (node, number) in &other.seen {
            seen.insert(*node, *number.max(seen.get(node).unwrap_or(&0)));
        }
        Self { added: self.added.union(&other.added).copied().filter(is_kept).collect(), seen }
    }

    /// Whether the set has the effect of the update with this answer, or of a later one.
    fn contains(&self, answer: &Answer) -> bool {
        let Answer::Updated(Update { version, replaces }) = answer else { return false };
        self.has_seen(*version) && !self.added.iter().any(|(_, added)| replaces.contains(added))
    }
}

#[derive(Clone, Debug)]
enum Message {
    Forward { proxy: NodeId, token: Token, command: Command },
    Done(Token, Answer),
    Gossip(Set),
}

struct Node {
    id: NodeId,
    storage: Vec<NodeId>,
    set: Set,
    bugs: Vec<String>,
    interval: Duration,
    deadline: Instant,
}

impl Node {
    fn has_bug(&self, name: &str) -> bool {
        self.bugs.iter().any(|bug| bug == name)
    }

    fn run(&mut self, command: &Command, effects: &mut Effects<Self>) -> Answer {
        let (Command::Add(element) | Command::Remove(element)) = *command else {
            return Answer::Set(self.set.clone());
        };
        let update = self.set.update(self.id, element, matches!(command, Command::Add(_)));
        effects.write(self.set.clone());
        if self.has_bug("gossips_only_once") {
            self.gossip(effects);
        }
        Answer::Updated(update)
    }

    fn gossip(&self, effects: &mut Effects<Self>) {
        for peer in self.storage.iter().filter(|peer| **peer != self.id) {
            if !effects.fault_point("skips a peer") {
                effects.send(*peer, Message::Gossip(self.set.clone()));
            }
        }
    }

    fn merge(&mut self, other: &Set, effects: &mut Effects<Self>) {
        let merged = self.set.merged(other, self.has_bug("merge_keeps_removed"));
        if merged == self.set {
            return;
        }
        if !self.set.added.is_subset(&merged.added) {
            effects.mark("gossip removed an addition");
        }
        self.set = merged;
        if !self.has_bug("gossip_not_stored") {
            effects.write(self.set.clone());
        }
    }
}

impl Replica for Node {
    const SYSTEM: &'static str = "gossip-set";
    const CAPABILITIES: Capabilities =
        Capabilities { min_voters: 3, assumes_no_duplicates: true, ..Capabilities::BASIC };
    const ROLES: &'static [NodeRole] = &[
        NodeRole::fixed("proxy", 1).without_disk().without_state(),
        NodeRole::rest("storage").without_clients(),
    ];
    const MARKS: &'static [&'static str] = &["gossip removed an addition"];
    const FAULT_POINTS: &'static [&'static str] = &["skips a peer"];
    const BUGS: &'static [&'static str] = &[
        "answers_before_sync",
        "merge_keeps_removed",
        "gossips_only_once",
        "proxy_picks_any_node",
        "gossip_not_stored",
    ];
    const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;

    type Application = WithoutModel<Command>;
    type Message = Message;
    type Write = Set;
    type DurableState = Set;

    fn guarantees() -> Guarantees<Self> {
        let reflects = |(_, read): (&Command, &Answer), (_, update): (&Command, &Answer)| {
            Some(matches!(read, Answer::Set(set) if set.contains(update)))
        };
        Guarantees::<Self>::convergence(|node| node.set.clone(), |node, _, answer| node.set.contains(answer))
            .unique_ids(
                |_, answer| if let Answer::Updated(update) = answer { Some(update.version) } else { None },
            )
            .read_your_writes(reflects)
            .monotonic_reads(reflects)
    }

    fn boot(boot: &Boot<'_>, now: Instant, set: &Set, _: &mut Effects<Self>) -> Self {
        let gossips = boot.role() == "storage" && !boot.has_bug("gossips_only_once");
        Self {
            id: boot.config.id,
            storage: boot.nodes_with_role("storage"),
            set: set.clone(),
            bugs: boot.injected.to_vec(),
            interval: boot.config.election_timeout_min,
            deadline: if gossips { now } else { Instant::NEVER },
        }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { token, request, .. } => {
                let Operation::Command(command) = request.operation else { return };
                let shift = if self.has_bug("proxy_picks_any_node") { request.sequence } else { 0 };
                let node = self.storage[(request.session.0 + shift) as usize % self.storage.len()];
                effects.send(node, Message::Forward { proxy: self.id, token, command });
            }
            Input::Message(Message::Forward { proxy, token, command }) => {
                let done = Message::Done(token, self.run(&command, effects));
                if self.has_bug("answers_before_sync") && !command.is_read() {
                    effects.send_now(proxy, done);
                } else {
                    effects.send(proxy, done);
                }
            }
            Input::Message(Message::Done(token, answer)) => effects.reply(token, Ok(Outcome::Answer(answer))),
            Input::Message(Message::Gossip(other)) => self.merge(&other, effects),
            Input::Timeout => {
                self.deadline = now + self.interval;
                self.gossip(effects);
            }
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(durable: &mut Set, set: Set) {
        *durable = set;
    }
}

fn main() -> ExitCode {
    seaworthy_sim::main::<Node>()
}
