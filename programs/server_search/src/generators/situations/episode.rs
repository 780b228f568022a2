//! The nodes that an episode is about, and the waits, outages and requests from which it is built.

use super::odds;
use crate::generators::parts::load::Load;
use crate::generators::parts::load::Request::{self, Delete, Write, WriteNewKey};
use crate::generators::parts::outages::*;
use crate::generators::parts::{PeriodId, ScenarioBuilder};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Distribution, NodeSituation, Wait};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::generators::language::draw::{Odds, whole_micros};

/// The final reads ask each node for each key, so only this many updates of a run can add one.
const KEYS_MAX: u64 = 20;

/// Separates a wait from the outages around it, whose actions come first at any given time.
const INSTANT: Span = Span::micros(1);

/// Writes one part of a run: it brings a node into a situation, and then makes a move at that node.
pub(super) struct Episode<'r, 'a> {
    /// The run that the episode is added to.
    pub(super) run: &'r mut ScenarioBuilder<'a>,
    /// Roughly how long an update takes with this run's links and disks.
    pub(super) update_time: Span,
    latency: Distribution,
    /// The node that the episode is about.
    pub(super) node: Target,
    /// Another node, which stays connected. It is the leader at first, unless `node` is.
    pub(super) other: Target,
    /// A third node, which is out if the quorum is bare.
    pub(super) third: Target,
    /// The outages that make up the situation. They end after the moves.
    pub(super) outages: Vec<(PeriodId, Target)>,
    pub(super) has_quorum_without_node: bool,
    /// How long the node may take to finish what it is doing in this situation, such as receiving a transfer.
    pub(super) work_left: Span,
    pub(super) has_lost_disk: bool,
    pub(super) has_had_long_outage: bool,
    updates_made: u64,
}

impl<'r, 'a> Episode<'r, 'a> {
    /// Begins an episode in which packets take at most `latency`, and syncs at most `sync`.
    pub(super) fn new(run: &'r mut ScenarioBuilder<'a>, latency: Span, sync: Span) -> Self {
        let up_to = |max: Span| Distribution::Uniform { min: whole_micros(max / 4), max };
        if run.allows(&SLOW_DISK) {
            run.act(Action::SlowDisk { node: Target::All, sync: up_to(sync) });
        }
        let [node, other, third] =
            ["$node", "$other", "$third"].map(|name| Target::Named(name.parse().expect("the name is valid")));
        run.node_with_own_clients = Some(node);
        let mut episode = Self {
            run,
            update_time: (latency + sync) * 2 + Span::millis(1),
            latency: up_to(latency),
            node,
            other,
            third,
            outages: Vec::new(),
            has_quorum_without_node: true,
            work_left: Span::ZERO,
            has_lost_disk: false,
            has_had_long_outage: false,
            updates_made: 0,
        };
        episode.set_latency(up_to(latency));
        episode
    }

    /// Draws whether something with these odds happens.
    pub(super) fn happens(&mut self, odds: Odds) -> bool {
        self.run.draw.happens(odds)
    }

    /// May take the third node out, so that every acknowledgement depends on the other two. Returns whether it did.
    pub(super) fn make_quorum_bare_sometimes(&mut self) -> bool {
        let is_bare = self.run.tolerates_node_loss() && self.happens(odds::BARE_QUORUM);
        if is_bare {
            self.begin_isolation(self.third);
            self.has_quorum_without_node = false;
        }
        is_bare
    }

    /// Waits until the node takes part again, and gives it a few requests.
    pub(super) fn settle(&mut self) {
        // Slow the links down meanwhile. A stuck node may exchange messages as fast as its links allow, which
        // would cost far more than the rest of the run.
        self.set_latency(Distribution::Constant(
            self.run.slow_packet_time().min(self.run.scenario.cluster.heartbeat_interval / 10),
        ));
        self.run.load(Load::reads(2).at(&[self.node]));
        let length = self.run.time_to_rejoin() + std::mem::take(&mut self.work_left);
        self.run.wait(length);
        self.update_and_wait(self.node, 2);
        self.end_faults_if_silent(self.node);
        self.end_faults_if_silent(self.other);
        self.set_latency(self.latency.clone());
    }

    fn set_latency(&mut self, latency: Distribution) {
        if self.run.allows(&SLOW_LINKS) {
            self.run.act(Action::Latency(latency));
        }
    }

    /// Ends the run's faults if `node` doesn't answer. It may be stuck, and another fault could free it before any
    /// checker notices.
    pub(super) fn end_faults_if_silent(&mut self, node: Target) {
        self.run.wait(INSTANT);
        self.run.load(Load::reads(1).at(&[node]));
        let roles = self.run.system.declaration.roles;
        let has_clients =
            |node: &Target| number_of(*node).is_some_and(|it| roles.has_clients_at(NodeId::new(it)));
        let expects_answer =
            self.run.survey.start.do_all_answer && self.run.replicas().iter().all(has_clients);
        if !expects_answer {
            return self.run.wait(self.update_time * 4);
        }
        self.run.schedule.insist();
        let within = self.run.time_to_return() * 2;
        self.wait_until(Wait {
            among: vec![node],
            or_end_faults: true,
            ..Wait::new(NodeSituation::Answering, within)
        });
    }

    pub(super) fn wait_until(&mut self, wait: Wait) {
        self.run.wait(INSTANT);
        self.run.act(Action::WaitUntil(Box::new(wait)));
        self.run.wait(INSTANT);
    }

    /// A wait that gives `name` to any replica in the situation, apart from those in `except`.
    pub(super) fn wait_that_names(
        &mut self,
        situation: NodeSituation,
        name: Target,
        except: &[Target],
    ) -> Wait {
        let among = self.run.shuffled(self.run.replicas());
        let within = self.run.time_to_return() * 2;
        Wait { among, except: except.to_vec(), name: name.name(), ..Wait::new(situation, within) }
    }

    /// Cuts a node off until [`Self::end_outages`].
    pub(super) fn begin_isolation(&mut self, node: Target) {
        self.begin_one_of(&[&ISOLATION], node);
    }

    /// Like [`Self::begin_isolation`], but the node may be down instead, if its restart is cheap.
    pub(super) fn begin_absence(&mut self, node: Target) {
        if self.run.survey.calibration.starts_slowly() {
            self.begin_isolation(node);
        } else {
            self.begin_one_of(&[&ISOLATION, &ISOLATION, &KILL, &STOP, &POWER_LOSS], node);
        }
    }

    /// Begins one of the `choices` at `node`. If the system allows none of them, any other absence will do.
    fn begin_one_of(&mut self, choices: &[&'static Outage], node: Target) {
        if let Some(outage) = self.run.any_allowed(choices).or_else(|| self.run.any_allowed(&ABSENCES)) {
            self.outages.push((self.run.begin(outage, &[node]), node));
        }
    }

    pub(super) fn end_outages(&mut self) {
        for (period, node) in std::mem::take(&mut self.outages) {
            self.run.end(period);
            if self.run.survey.start.lacks_datagrams && self.happens(odds::RESETS_ON_RETURN) {
                self.run.act(Action::ResetConnections(node));
            }
        }
        self.run.wait(INSTANT);
    }

    /// Waits until the rest of the cluster works without `node`, and has acknowledged `count` updates.
    pub(super) fn go_on_without(&mut self, node: Target, count: u64) {
        let peer = if node == self.other { self.third } else { self.other };
        if !self.run.is_leaderless() {
            let mut wait = self.wait_that_names(NodeSituation::Leader, peer, &[node]);
            // The new leader takes over the name `$other` only if it is the episode's own node that is out.
            if node != self.node {
                wait.name = None;
            }
            self.wait_until(wait);
        }
        if node == self.node && 2 < self.run.replicas().len() {
            let wait = self.wait_that_names(NodeSituation::Follower, self.third, &[self.node, self.other]);
            self.wait_until(Wait { within: INSTANT, ..wait });
        }
        // A leader that we could only guess may still need its election.
        if !self.run.survey.start.has_leader {
            let length = self.run.time_to_elect();
            self.run.wait(length);
        }
        self.update_and_wait(peer, count);
    }

    /// Waits until the updates are acknowledged, or would have been even after an election.
    pub(super) fn update_and_wait(&mut self, node: Target, count: u64) {
        self.update(node, count);
        let within = self.run.time_to_elect() + (self.update_time + self.run.time_for_updates(1)) * count;
        self.wait_until(Wait { at_least: Some(count), ..Wait::new(NodeSituation::Acknowledging, within) });
    }

    /// Begins `count` updates at once. They queue up behind a few clients.
    pub(super) fn update(&mut self, node: Target, count: u64) {
        const MIXED: &[Request] = &[Write, WriteNewKey, WriteNewKey, Write, Delete, WriteNewKey, WriteNewKey];
        for _ in 0..count {
            let requests = if self.updates_made < 2 * KEYS_MAX {
                &MIXED[self.updates_made as usize % MIXED.len()..]
            } else {
                &[Write]
            };
            self.run.load(Load::of(requests, 1).at(&[node]));
            self.updates_made += 1;
        }
    }

    pub(super) fn update_anywhere(&mut self, count: u64) {
        let node = self.run.draw.any_of(&[self.node, self.other]);
        self.update(node, count);
    }

    /// Draws a short time, from a fraction of an update to several updates.
    pub(super) fn any_brief_time(&mut self) -> Span {
        let short = self.update_time * 2;
        let long = self.run.time_for_updates(16).max(self.update_time * 4);
        let most = self.run.draw.of(&[(short, odds::SHORT_MOMENT_WEIGHT), (long, 1)]);
        self.run.span_of_any_magnitude(self.update_time / 8, most)
    }

    pub(super) fn wait_a_moment(&mut self) {
        let gap = self.any_brief_time();
        self.run.wait(gap);
    }
}
