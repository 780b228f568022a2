//! Small systems with bugs, for the properties that no bug of the built-in Raft can violate.

use arbitrary::Arbitrary;
use seaworthy_sim::internal::RaftReplica;
use seaworthy_sim::internal::process::ProcessSystem;
use seaworthy_sim::prelude::*;
use seaworthy_sim::run::Simulator;
use seaworthy_sim::scenario::Scenario;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The property that so many nodes violate, if all of them crash once while clients work.
fn violated(simulator: &Simulator, nodes: u64, bug: Option<&str>) -> Option<Property> {
    let text = format!(
        r#"{{"name": "a", "claim": "It holds.", "duration": "1s", "cluster": {{"nodes": {nodes}}}, "workload": {{"clients": 2}},
        "timeline": [{{"at": "700ms", "do": {{"crash": "all"}}}}]}}"#
    );
    let (scenario, _) = simulator.system().parse("a.json", &text).expect("it is valid");
    simulator.run(&Scenario { injected: bug.into_iter().map(Into::into).collect(), ..scenario }, 0).violated()
}

/// The property that the counter violates with this bug, in a run that is made for `wanted`.
pub(crate) fn counter_violates(wanted: Property, bug: Option<&str>) -> Option<Property> {
    // A client that moves to another node loses both guarantees.
    let guarantees = [Property::READ_YOUR_WRITES, Property::MONOTONIC_READS];
    let system =
        guarantees.into_iter().filter(|it| *it != wanted).fold(System::<Counter>::new(), System::without);
    let nodes = if [Property::CONVERGENCE, Property::FACTS_AGREE].contains(&wanted) { 2 } else { 1 };
    violated(&system.simulator(), nodes, bug)
}

pub(crate) fn application_violates(mistake: Mistake) -> Option<Property> {
    violated(&System::<RaftReplica<Careless>>::new().commands(move |_, _| Ok(mistake)).simulator(), 1, None)
}

pub(crate) fn garbled_process_violates() -> Option<Property> {
    let command = r#"read line; echo '{"protocol":1,"name":"sh"}'; while read line; do echo {}; done"#;
    violated(
        &ProcessSystem::start(command, Duration::from_secs(60)).expect("it greets").simulator().into(),
        3,
        None,
    )
}

/// The commands of [`Careless`].
#[derive(Clone, Copy, Debug, Serialize, Deserialize, Arbitrary)]
pub(crate) enum Mistake {
    AnswersFromOutside,
    ChangesSkippedField,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Careless {
    #[serde(skip)]
    count: u64,
}

impl Application for Careless {
    type Command = Mistake;
    type Answer = u64;

    fn apply(&mut self, mistake: &Mistake) -> u64 {
        static OUTSIDE: AtomicU64 = AtomicU64::new(0);
        match mistake {
            Mistake::AnswersFromOutside => OUTSIDE.fetch_add(1, Ordering::Relaxed),
            Mistake::ChangesSkippedField => {
                self.count += 1;
                self.count
            }
        }
    }
}

/// The number of increments at each node.
type Counts = BTreeMap<u64, u64>;

#[derive(Clone, Debug, Serialize, Deserialize, Arbitrary)]
enum Command {
    Increment,
    Read,
}

impl ClientCommand for Command {
    /// For an increment, only the count of its node.
    type Answer = Counts;

    fn is_read(&self) -> bool {
        matches!(self, Self::Read)
    }
}

fn includes(counts: &Counts, update: &Counts) -> bool {
    update.iter().all(|(node, count)| Some(count) <= counts.get(node))
}

/// A counter that converges by gossip.
struct Counter {
    id: u64,
    peers: Vec<NodeId>,
    bug: Option<&'static str>,
    counts: Counts,
    reads: u64,
    deadline: Instant,
}

impl Replica for Counter {
    const SYSTEM: &'static str = "counter";
    const BUGS: &'static [&'static str] = &[
        "panics",
        "states_own_id",
        "never_gossips",
        "never_writes",
        "reads_nothing",
        "every_second_read_is_empty",
    ];

    type Application = WithoutModel<Command>;
    type Message = Counts;
    type Write = Counts;
    type DurableState = Counts;

    fn guarantees() -> Guarantees<Self> {
        Guarantees::<Self>::convergence(
            |node| node.counts.clone(),
            |node, _, update| includes(&node.counts, update),
        )
        .read_your_writes(|(_, read), (_, update)| Some(includes(read, update)))
        .monotonic_reads(|(_, read), (_, update)| Some(includes(read, update)))
    }

    fn design() -> Design {
        Design::new().blocking_sync()
    }

    fn boot(boot: &Boot<'_>, now: Instant, counts: &Counts, effects: &mut Effects<Self>) -> Self {
        let id = boot.config.id;
        let bug = Self::BUGS.iter().copied().find(|bug| boot.has_bug(bug));
        assert!(bug != Some("panics"), "as it was told");
        effects.fact("the first node", if bug == Some("states_own_id") { id.get() } else { 1 });
        let peers =
            boot.founders.nodes().filter(|node| *node != id && bug != Some("never_gossips")).collect();
        Self { id: id.get(), peers, bug, counts: counts.clone(), reads: 0, deadline: now }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { token, request, .. } => {
                let answer = match request.operation {
                    Operation::Command(Command::Increment) => self.increment(effects),
                    _ => self.read(),
                };
                effects.reply(token, Ok(Outcome::Answer(answer)));
            }
            Input::Message(counts) => {
                for (node, count) in counts {
                    let known = self.counts.entry(node).or_default();
                    *known = count.max(*known);
                }
            }
            Input::Timeout => {
                self.deadline = now + Duration::from_millis(100);
                self.peers.iter().for_each(|peer| effects.send(*peer, self.counts.clone()));
            }
            _ => {}
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(durable: &mut Counts, counts: Counts) {
        *durable = counts;
    }
}

impl Counter {
    fn increment(&mut self, effects: &mut Effects<Self>) -> Counts {
        *self.counts.entry(self.id).or_default() += 1;
        if self.bug != Some("never_writes") {
            effects.write(self.counts.clone());
        }
        Counts::from([(self.id, self.counts[&self.id])])
    }

    fn read(&mut self) -> Counts {
        self.reads += 1;
        match self.bug {
            Some("reads_nothing") => Counts::new(),
            Some("every_second_read_is_empty") if self.reads.is_multiple_of(2) => Counts::new(),
            _ => self.counts.clone(),
        }
    }
}
