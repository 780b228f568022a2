//! A system whose nodes only ping each other, with a bug for each way in which a node can misbehave under a test.

use seaworthy_sim::prelude::*;
use std::collections::HashSet;
use std::time::{Duration, SystemTime};

const INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone, Debug)]
pub struct Ping;

pub struct Beacon {
    peers: Vec<NodeId>,
    bugs: Vec<&'static str>,
    has_restarted: bool,
    deadline: Instant,
    last_step: std::time::Instant,
    pub rounds: u64,
}

impl Beacon {
    fn has(&self, bug: &str) -> bool {
        self.bugs.contains(&bug)
    }

    fn log(&mut self, effects: &mut Effects<Self>) {
        log::debug!(target: "library", "round {} begins", self.rounds);
        effects.log("the glue's own line");
        tracing::warn!(target: "library", round = self.rounds, "pinging");
        if self.has("changes_in_log_line") {
            log::trace!("dropping {:?}", self.peers.pop());
        }
        if self.has("panics_in_log_line") {
            log::trace!("the last peer is {}", self.peers[self.peers.len()]);
        }
    }
}

impl Replica for Beacon {
    const SYSTEM: &'static str = "beacon";
    const BUGS: &'static [&'static str] = &[
        "hash_order",
        "hash_order_after_restart",
        "real_jitter",
        "real_timeout",
        "prints",
        "logs",
        "changes_in_log_line",
        "panics_in_log_line",
        "panics",
    ];

    type Application = NoClients;
    type Message = Ping;
    type Write = ();
    /// Whether the node has run before.
    type DurableState = bool;

    fn boot(boot: &Boot<'_>, now: Instant, has_run: &bool, effects: &mut Effects<Self>) -> Self {
        log::info!(target: "library", "booting");
        effects.write(());
        Self {
            peers: boot.founders.nodes().filter(|node| *node != boot.config.id).collect(),
            bugs: Self::BUGS.iter().copied().filter(|bug| boot.has_bug(bug)).collect(),
            has_restarted: *has_run,
            deadline: now + INTERVAL,
            last_step: std::time::Instant::now(),
            rounds: 0,
        }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        if self.has("real_timeout") && Duration::from_secs(1) <= self.last_step.elapsed() {
            self.peers.clear();
        }
        self.last_step = std::time::Instant::now();
        let Input::Timeout = input else { return };
        self.rounds += 1;
        self.deadline = now + INTERVAL;
        if self.has("real_jitter") {
            let nanos = SystemTime::UNIX_EPOCH.elapsed().unwrap().subsec_nanos();
            self.deadline = self.deadline + Duration::from_nanos(u64::from(nanos) % 10_000_000);
        }
        if self.has("prints") {
            println!("a node prints");
        }
        if self.has("logs") {
            self.log(effects);
        }
        assert!(!self.has("panics") || self.rounds < 3, "too many rounds");
        let mut peers = self.peers.clone();
        if self.has("hash_order") || self.has("hash_order_after_restart") && self.has_restarted {
            peers = HashSet::<_>::from_iter(peers).into_iter().collect();
        }
        peers.into_iter().for_each(|peer| effects.send_now(peer, Ping));
    }

    fn deadline(&self) -> Instant {
        self.deadline
    }

    fn persist(has_run: &mut bool, (): ()) {
        *has_run = true;
    }
}

/// The rounds of the node that has made the most.
pub fn rounds(cluster: &Cluster<'_, NoClients>) -> u64 {
    cluster.nodes().map(|node| node.replica::<Beacon>().rounds).max().unwrap_or(0)
}

/// A system that passes, unless its nodes misbehave.
pub fn system() -> System<Beacon> {
    System::new().always("the rounds are counted", |cluster| rounds(cluster) < u64::MAX)
}

/// A sweep of one scenario, in which three nodes ping each other for a second.
pub fn calm() -> Sweep<Beacon> {
    Sweep::json(r#"{"name": "calm", "claim": "The nodes ping.", "duration": "1s"}"#).system(system())
}

/// As [`calm`], but every run fails in the step that makes the third round.
pub fn failing() -> Sweep<Beacon> {
    calm().always("there are two rounds", |cluster| rounds(cluster) < 3)
}
