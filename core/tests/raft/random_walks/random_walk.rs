//! One random walk: a cluster under message loss, duplication, reordering, slow disks, crashes and operators' requests.

use crate::cluster::trace::{Detail, TokenKind};
use crate::cluster::{Cluster, Options, Tally};
use seaworthy_core::injected_bug::Bugs;
use seaworthy_core::input::{Input, ReadMode};
use seaworthy_core::membership::{Change, Membership};
use seaworthy_core::quorum::VoteResult;
use seaworthy_core::types::{NodeId, Token};
use std::collections::BTreeSet;
use std::time::Duration;

/// The number of steps of a walk, after which all faults end.
const STEPS: usize = 600;

/// The number of servers in walks with membership changes.
const SERVERS: u64 = 7;

/// SplitMix64, seeded with the number of the walk.
struct Randomness(u64);

impl Randomness {
    fn word(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut word = self.0;
        word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        word ^ (word >> 31)
    }

    fn below(&mut self, limit: usize) -> usize {
        (self.word() % limit as u64) as usize
    }

    fn of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }
}

/// A walk. At its end the cluster must have a leader, and all members the same log.
pub(crate) struct Walk<F: Bugs> {
    randomness: Randomness,
    cluster: Cluster<F>,
    tokens: u64,
    /// Whether operators change the membership, transfer leadership and take snapshots.
    has_operators: bool,
    /// The nodes that have lost their disks. The others must suffice for a quorum.
    wiped: BTreeSet<NodeId>,
    verbose: bool,
}

impl<F: Bugs> Walk<F> {
    /// The walk with this number. If it is `verbose`, it prints all events.
    pub(crate) fn new(number: u64, bugs: F, verbose: bool) -> Self {
        let mut randomness = Randomness(number);
        let mut options = Options { nodes: randomness.of(&[3, 3, 4, 5]), ..Options::default() };
        options.auto_persist = randomness.of(&[true, false, false]);
        let config = &mut options.config;
        config.pre_vote = randomness.of(&[true, false]);
        config.check_quorum = randomness.of(&[true, false]);
        config.max_batch_entries = randomness.of(&[1, 2, 64]);
        config.max_inflight_messages = randomness.of(&[1, 2, 64]);
        let has_operators = randomness.of(&[true, false]);
        if has_operators {
            config.lease_drift_ppm = config.check_quorum.then(|| randomness.of(&[0, 1000]));
            config.max_inflight_bytes = randomness.of(&[1, 60, 1 << 20]);
            config.max_batch_bytes = randomness.of(&[1, 60, 1 << 20]);
            config.max_chunk_bytes = randomness.of(&[1, 5, 64]);
            config.trailing_entries = randomness.of(&[0, 1, 4]);
            config.max_pending_reads = randomness.of(&[1, 64]);
            options.learners = randomness.of(&[0, 1]);
            options.blank = SERVERS - options.nodes - options.learners;
        }
        let mut cluster = Cluster::with_bugs(&options, bugs);
        if verbose {
            cluster.trace.start(Detail::Everything);
        }
        if randomness.below(2) == 0 {
            // With leases no node votes before a lease that it may have granted before its start has expired.
            cluster.now = cluster.now + Duration::from_millis(150);
            cluster.elect(NodeId::new(1));
        }
        Self { randomness, cluster, tokens: 0, has_operators, wiped: BTreeSet::new(), verbose }
    }

    /// Runs the walk. Returns the number of committed entries and the counts of rare events.
    pub(crate) fn finish(mut self) -> (usize, Tally) {
        for _ in 0..if self.has_operators { 5 * STEPS } else { STEPS } {
            self.step();
            self.print_trace();
        }
        self.settle();
        (self.cluster.committed(), self.cluster.tally)
    }

    fn print_trace(&mut self) {
        if self.verbose {
            print!("{}", self.cluster.trace.take());
        }
    }

    fn step(&mut self) {
        let ids = self.cluster.ids();
        let id = self.randomness.of(&ids);
        if self.has_operators {
            self.step_with_operators(id, &ids);
            return;
        }
        match self.randomness.below(100) {
            0..59 => self.deliver(),
            59..62 => self.lose(),
            62..64 => self.duplicate(),
            64..84 => self.write(id),
            84..88 => self.pass_time(id),
            88..95 => self.ask(id),
            95..97 => self.crash_or_restart(id),
            97..98 => self.partition(&ids),
            _ => self.cluster.heal(),
        }
    }

    /// Operators' requests need a stable leader, so that these walks have fewer faults and more steps.
    fn step_with_operators(&mut self, id: NodeId, ids: &[NodeId]) {
        match self.randomness.below(400) {
            0..250 => self.deliver(),
            250..256 => self.lose(),
            256..264 => self.duplicate(),
            264..340 => self.write(id),
            340..350 => self.pass_time(id),
            350..372 => self.ask(id),
            372..392 => self.operate(id),
            392..394 => self.crash_or_restart(id),
            394 => self.partition(ids),
            395 if self.cluster.leaders().is_empty() => self.campaign(id),
            _ => self.recover(id),
        }
    }

    fn some_packet(&mut self) -> Option<usize> {
        let count = self.cluster.network.len();
        // Mostly the oldest message; otherwise any, which reorders messages.
        (0 < count).then(|| if self.randomness.below(3) == 0 { self.randomness.below(count) } else { 0 })
    }

    fn deliver(&mut self) {
        if let Some(position) = self.some_packet() {
            self.cluster.deliver(position);
        }
    }

    fn lose(&mut self) {
        if let Some(position) = self.some_packet() {
            self.cluster.drop_packet(position);
        }
    }

    fn duplicate(&mut self) {
        if let Some(position) = self.some_packet() {
            let message = self.cluster.network[position].message.clone();
            self.cluster.send_again(message);
        }
    }

    /// Writes a part of the queue to the disk. The node may be notified later.
    fn write(&mut self, id: NodeId) {
        let count = self.randomness.below(4);
        self.cluster.write_to_disk(id, count);
        if self.cluster.is_up(id) && self.randomness.below(2) == 0 {
            self.cluster.report(id);
        }
    }

    fn pass_time(&mut self, id: NodeId) {
        match self.randomness.below(3) {
            0 if self.cluster.is_up(id) => self.cluster.timeout(id),
            _ => {
                let span = Duration::from_millis(self.randomness.word() % 60);
                self.cluster.tick(span);
            }
        }
    }

    fn token(&mut self, letter: TokenKind) -> Token {
        self.tokens += 1;
        letter.token(self.tokens)
    }

    /// A random leader, or `id` if there is none.
    fn some_leader(&mut self, id: NodeId) -> NodeId {
        let leaders = self.cluster.leaders();
        if leaders.is_empty() { id } else { self.randomness.of(&leaders) }
    }

    /// A client sends a request, mostly to a leader.
    fn ask(&mut self, id: NodeId) {
        let leader = self.some_leader(id);
        let (id, input) = match self.randomness.below(10) {
            0 => (leader, Input::Campaign),
            1 | 2 => (leader, Input::Read { token: self.token(TokenKind::R), mode: ReadMode::Leader }),
            3 if self.has_operators => {
                (leader, Input::Read { token: self.token(TokenKind::R), mode: ReadMode::Lease })
            }
            4 if self.has_operators => {
                (id, Input::Read { token: self.token(TokenKind::R), mode: ReadMode::Follower })
            }
            _ => {
                let token = self.token(TokenKind::P);
                (leader, Input::Propose { token, data: (&*format!("p{}", self.tokens)).into() })
            }
        };
        if self.cluster.is_up(id) {
            self.cluster.step(id, input);
        }
    }

    /// An operator sends a request.
    fn operate(&mut self, id: NodeId) {
        let leader = self.some_leader(id);
        match self.randomness.below(16) {
            0..6 => self.change(leader),
            6..12 => {
                let at = self.randomness.of(&[leader, id]);
                if self.cluster.is_up(at) {
                    self.cluster.take_snapshot(at);
                }
            }
            12 | 13 if self.cluster.is_up(leader) => {
                let token = self.token(TokenKind::T);
                self.cluster.step(leader, Input::TransferLeadership { token, to: id });
            }
            14 if self.cluster.is_up(leader) => {
                let token = self.token(TokenKind::T);
                self.cluster.step(leader, Input::StepDown { token });
            }
            15 => self.wipe(id),
            _ => {}
        }
    }

    /// Mostly one change, sometimes several at once. A node that has lost its disk is never added again under its old
    /// id.
    fn change(&mut self, leader: NodeId) {
        let ids = self.cluster.ids();
        let count = self.randomness.of(&[1, 1, 2, 3]);
        let mut changes = Vec::new();
        for _ in 0..count {
            let id = self.randomness.of(&ids);
            let change =
                self.randomness.of(&[Change::AddVoter(id), Change::AddLearner(id), Change::Remove(id)]);
            if matches!(change, Change::Remove(_)) || !self.wiped.contains(&id) {
                changes.push(change);
            }
        }
        if self.cluster.is_up(leader) {
            let token = self.token(TokenKind::C);
            self.cluster.step(leader, Input::ChangeMembership { token, changes });
        }
    }

    /// Wipes the disk of at most one server per walk.
    fn wipe(&mut self, id: NodeId) {
        if self.wiped.is_empty() && self.cluster.server(id).disk.snapshot.is_some() {
            self.wiped.insert(id);
            self.cluster.wipe(id);
        }
    }

    fn campaign(&mut self, id: NodeId) {
        if self.cluster.is_up(id) {
            self.cluster.step(id, Input::Campaign);
        }
    }

    fn recover(&mut self, id: NodeId) {
        self.cluster.heal();
        if !self.cluster.is_up(id) {
            self.cluster.restart(id);
        }
    }

    fn crash_or_restart(&mut self, id: NodeId) {
        if self.cluster.is_up(id) {
            let keep = self.randomness.below(3);
            self.cluster.crash(id, keep);
        } else {
            self.cluster.restart(id);
        }
    }

    fn partition(&mut self, ids: &[NodeId]) {
        let (one, other) = ids.iter().copied().partition(|_| self.randomness.below(2) == 0);
        self.cluster.partition(&[one, other]);
    }

    /// Ends all faults. A leader must be elected, and its log must reach every member.
    fn settle(&mut self) {
        self.cluster.heal();
        for id in self.cluster.ids() {
            if !self.cluster.is_up(id) {
                self.cluster.restart(id);
            }
        }
        if !self.is_repairable() {
            return;
        }
        // Without PreVote and CheckQuorum a removed node may depose each leader (thesis §4.2.3). So this looks for a
        // leader often, and then stops the removed nodes.
        for _ in 0..70 {
            self.cluster.run(Duration::from_millis(100));
            self.print_trace();
            if let Some(leader) = self.settled_leader() {
                self.stop_removed_nodes(leader);
                return self.check_converged();
            }
        }
        panic!("seven seconds without faults elect no leader that commits its whole log");
    }

    /// Whether the nodes that have kept their disks are a quorum in every configuration that may continue.
    fn is_repairable(&self) -> bool {
        let keeps = |node| (!self.wiped.contains(&node)).then_some(true);
        let can_decide = |members: &Membership| members.voters.vote(keeps) == VoteResult::Won;
        self.cluster.ids().into_iter().all(|id| can_decide(self.cluster.view(id).membership))
    }

    /// The leader of the latest term, if it has committed its whole log.
    fn settled_leader(&self) -> Option<NodeId> {
        let leader = self.cluster.leaders().into_iter().max_by_key(|id| self.cluster.view(*id).term)?;
        let view = self.cluster.view(leader);
        (view.commit == view.last.index && !view.membership.is_joint()).then_some(leader)
    }

    /// Stops the nodes that are no longer members, as operators do.
    fn stop_removed_nodes(&mut self, leader: NodeId) {
        let members = self.cluster.view(leader).membership.clone();
        for id in self.cluster.ids().into_iter().filter(|id| !members.contains(*id)) {
            self.cluster.crash(id, 0);
        }
    }

    fn check_converged(&mut self) {
        self.cluster.run(Duration::from_secs(3));
        self.print_trace();
        let leader = self.settled_leader().expect("a leader stays without faults");
        let view = self.cluster.view(leader);
        for id in view.membership.nodes().filter(|id| !self.wiped.contains(id)) {
            let node = self.cluster.node(id);
            assert_eq!(
                (node.log().last(), node.commit()),
                (view.last, view.commit),
                "{id} has caught up with its leader"
            );
        }
    }
}
