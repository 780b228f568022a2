//! A failure detector. Each start of a node has the next incarnation number and a random port, which it tells the others.

use seaworthy_sim::prelude::*;
use std::collections::BTreeMap;
use std::time::Duration;

pub(super) struct Detector {
    own: Heartbeat,
    is_durable: bool,
    heard_at: BTreeMap<NodeId, Instant>,
    dead: Vec<NodeId>,
    interval: Duration,
    /// A node is dead after this long a silence.
    patience: Duration,
    next_beat: Instant,
    started_at: Instant,
    bug: String,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Heartbeat {
    node: NodeId,
    incarnation: u64,
    port: u16,
}

impl Replica for Detector {
    const SYSTEM: &'static str = "detector";
    const BUGS: &'static [&'static str] =
        &["sends_before_sync", "never_revives", "falls_silent", "resumes_panic"];

    type Application = NoClients;
    type Message = Heartbeat;
    type Write = u64;
    type DurableState = u64;

    fn boot(boot: &Boot<'_>, now: Instant, stored: &u64, effects: &mut Effects<Self>) -> Self {
        let config = boot.config;
        let own = Heartbeat { node: config.id, incarnation: stored + 1, port: config.seed as u16 };
        effects.write(own.incarnation);
        own.state(effects);
        Self {
            own,
            is_durable: false,
            heard_at: boot
                .founders
                .nodes()
                .filter(|node| *node != own.node)
                .map(|node| (node, now))
                .collect(),
            dead: Vec::new(),
            interval: config.election_timeout_min,
            patience: config.election_timeout_min * 3 / 2,
            next_beat: now,
            started_at: now,
            bug: boot.injected.concat(),
        }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Persisted { .. } => self.is_durable = true,
            Input::Message(heartbeat) => {
                heartbeat.state(effects);
                if self.bug != "never_revives" || !self.dead.contains(&heartbeat.node) {
                    self.heard_at.insert(heartbeat.node, now);
                }
            }
            Input::Timeout if self.bug == "resumes_panic" => std::panic::resume_unwind(Box::new("no port")),
            Input::Timeout => {
                self.next_beat = now + self.interval;
                let is_silent =
                    self.bug == "falls_silent" && Duration::from_secs(4) < now.since(self.started_at);
                if (self.is_durable || self.bug == "sends_before_sync") && !is_silent {
                    self.heard_at.keys().for_each(|node| effects.send_now(*node, self.own));
                }
            }
            Input::Request { .. } => panic!("a system without clients gets no request"),
            _ => {}
        }
        let silent = self.heard_at.iter().filter(|(_, at)| self.patience < now.since(**at));
        self.dead = silent.map(|(node, _)| *node).collect();
    }

    fn deadline(&self) -> Instant {
        self.next_beat
    }

    fn persist(stored: &mut u64, incarnation: u64) {
        *stored = incarnation;
    }
}

impl Heartbeat {
    fn state(self, effects: &mut Effects<Detector>) {
        let Self { node, incarnation, port } = self;
        effects.fact(format!("the port of incarnation {incarnation} of {node}"), port);
    }
}

pub(super) fn all_are_alive(cluster: &Cluster<'_, NoClients>) -> bool {
    cluster.nodes().all(|node| node.replica::<Detector>().dead.is_empty())
}

pub(super) fn system() -> System<Detector> {
    System::<Detector>::new()
        .always("no healthy node is declared dead", |cluster| {
            let mut nodes = cluster.nodes().map(|node| node.replica::<Detector>());
            nodes.all(|node| node.dead.is_empty() || cluster.healthy_for() <= node.patience)
        })
        .eventually_always("all are alive", |cluster| {
            all_are_alive(cluster) || cluster.faults().healthy_since().is_none()
        })
}
