//! A part of the runs of `aftermaths`: the same thing happens dozens of times, or one state lasts very long. Then the cluster must
//! still work, and depends on the node that was affected.
//!
//! Such a history shows a resource that leaks a little each time, a counter that wraps around, and a backoff that is never reset.
//! Most of these are cleared by a restart or a new leader, so a history with many different faults would hide them.

use super::language::draw::Draw;
use super::language::draw::Odds::{AllButOneIn, Never, OneIn};
use super::language::episodes::Episode;
use super::language::moves::Act;
use super::language::schedule::Impairment;
use super::language::script::{LATENCY, ROUNDS, Script};
use super::language::settings::Setting::*;
use super::long_endings::{lose_leader_for_long, serve_until_noticed};
use crate::base::capabilities::Feature;
use crate::base::shared_sort::tree_of;
use crate::base::time::Span;
use crate::scenarios::model::{CommandName, Distribution, ReadModeName, Workload};
use crate::scenarios::scalar::{Ppm, Target};

/// The least and the greatest number of repetitions.
const REPETITIONS: [u64; 2] = [10, 40];

/// The same for the election timeouts of a long absence.
const TIMEOUTS_AWAY: [u64; 2] = [100, 360];

/// The numbers of writes in a long backlog, with their weights.
const BACKLOGS: [(u64, u32); 3] = [(150, 2), (300, 2), (700, 3)];

/// The clients that write such a backlog.
const WRITERS: u64 = 8;

/// The heartbeats of a long term.
const HEARTBEATS: u64 = 5_000;

#[derive(Clone, Copy)]
enum History {
    /// One kind of episode repeats.
    Episodes(Episode),
    /// Short faults of the victim's links or disk repeat under one leader.
    Impairments,
    /// The victim is away for a few election timeouts, again and again, under one leader.
    Outages,
    /// The leader is cut off with requests that it cannot commit, and returns to lead, again and again.
    Depositions,
    /// The victim is away for a very long time, in which the others may have no quorum either.
    Absence,
    /// The victim misses hundreds of writes.
    Backlog,
    /// One leader stays for thousands of heartbeats.
    Term,
}

/// The weight of each kind of episode, and those of the other histories.
const EPISODE: u32 = 2;
const HISTORIES: [(History, u32); 6] = [
    (History::Impairments, 4),
    (History::Outages, 4),
    (History::Depositions, 4),
    (History::Absence, 9),
    (History::Backlog, 4),
    (History::Term, 2),
];

/// After one in so many histories, nothing else happens. Anything more might free a node that the history has left stuck.
const PLAIN_ENDINGS: u64 = 2;

/// These runs are so few that chance would leave some histories out of a short sweep, so each `turn` gets the next one.
pub(super) fn write(script: &mut Script<'_>, turn: u64) {
    let episodes =
        Episode::all_for(script.system).into_iter().map(|episode| (History::Episodes(episode), EPISODE));
    let history = Draw::spread_over_turns(&Vec::from_iter(episodes.chain(HISTORIES)), turn);
    // A larger cluster would make these runs even more expensive.
    if matches!(history, History::Term) {
        script.variations = None;
        script.cluster_of(2, 300);
    } else {
        script.cluster_of(3, 300);
    }
    script.scenario.cluster.check_quorum |= script.draw.one_in(2);
    // Only the schedule should change the leader, and waiting for leases would take most of the time.
    script.choose(&[PreVote(AllButOneIn(4)), Leases(Never), Learner(Never), SurvivingQuorum(Never)]);
    script.choose(&[HeartbeatMillis(&[(100, 1)]), ChunkBytes(&[(32, 1), (65_536, 3)])]);
    match history {
        History::Episodes(_) => script.choose(&[Spares(&[(0, 1), (1, 2)]), Files(OneIn(4))]),
        // A learner can be promoted in one step.
        History::Backlog => script.choose(&[Learner(OneIn(2)), Files(OneIn(4))]),
        _ => {}
    }
    script.prepare_moves();
    script.start();
    script.settle();
    let repetitions = script.draw.between(REPETITIONS[0], REPETITIONS[1]);
    match history {
        History::Episodes(episode) => script.repeat_episode(episode, repetitions),
        History::Impairments => (0..repetitions).for_each(|_| script.short_impairment()),
        History::Outages => (0..repetitions).for_each(|_| script.outage_of_victim()),
        History::Depositions => (0..repetitions).for_each(|_| script.deposition()),
        History::Absence => script.long_absence(),
        History::Backlog => script.long_backlog(),
        History::Term => script.long_term(),
    }
    script.release(100);
    script.schedule.wait(script.heartbeat() * 2);
    // A run has only one workload, which some histories need themselves.
    if script.scenario.workload.is_some() || script.draw.one_in(PLAIN_ENDINGS) {
        return script.traffic(2, 4);
    }
    serve_until_noticed(script, false);
    lose_leader_for_long(script);
    script.schedule.wait(script.time_to_notice(3));
    if script.draw.one_in(2) {
        script.check_recovery();
    }
}

impl Script<'_> {
    /// The victim stays the same, as long as it doesn't lead.
    fn repeat_episode(&mut self, episode: Episode, count: u64) {
        let victim = self.victim;
        for _ in 0..count {
            match episode {
                // The cluster would soon have no voter to spare.
                Episode::VoterLeaves => {
                    [episode, Episode::VoterJoins].into_iter().for_each(|it| self.episode(it))
                }
                _ => self.episode(episode),
            }
            if victim != self.leader {
                self.victim = victim;
            }
        }
    }

    fn short_impairment(&mut self) {
        match self.draw.below(4) {
            0 => self.impair_victim(),
            1 => self.impair_replies(),
            2 => self.limit_reach(),
            _ => self.schedule.impair(&[Impairment::StallDisk(self.victim)]),
        }
        self.traffic(1, 3);
        self.release(100);
        self.wait_one_of(&[ROUNDS, self.heartbeat()]);
    }

    fn outage_of_victim(&mut self) {
        self.isolate_victim();
        self.writes(1, 1);
        self.wait_one_of(&[self.timeouts(1), self.timeouts(3)]);
        self.release(100);
        self.schedule.wait(self.heartbeat());
    }

    fn deposition(&mut self) {
        let old = self.leader;
        let victim = self.victim;
        self.schedule.impair(&[Impairment::Separate(old, old)]);
        for act in [Act::Write, Act::Write, Act::Read] {
            self.act(act);
        }
        self.schedule.wait(LATENCY);
        let next = self.bystander();
        self.overthrow(next);
        self.release(100);
        self.schedule.wait(self.heartbeat());
        self.appoint(old);
        self.victim = victim;
    }

    fn long_absence(&mut self) {
        if self.draw.one_in(5) {
            self.schedule.impair(&[Impairment::Down(self.victim)]);
        }
        self.isolate_victim();
        self.writes(0, 2);
        let has_no_quorum = self.draw.one_in(2);
        if has_no_quorum {
            self.schedule.cut_off(&[self.leader]);
            self.restart(Target::Node(self.leader));
        }
        let timeouts = self.draw.between(TIMEOUTS_AWAY[0], TIMEOUTS_AWAY[1]);
        self.schedule.wait(self.timeouts(timeouts));
        if has_no_quorum {
            self.release(100);
            self.wait_for_election(self.leader);
        }
    }

    /// Mostly the leader serves the backlog from its log, and otherwise from a snapshot. In half of the runs, the nodes then
    /// restart, and must find an earlier change of the membership far back in their logs.
    fn long_backlog(&mut self) {
        self.choose(&[
            SnapshotInterval(&[(0, 3), (100, 1)]),
            BatchEntries(&[(64, 1)]),
            InflightMessages(&[(64, 3), (1, 1)]),
        ]);
        let restarts = self.draw.one_in(2);
        if restarts && self.system.has(Feature::MembershipChanges) {
            self.change_membership(true);
            self.schedule.wait(self.heartbeat());
        }
        self.isolate_victim();
        let start = self.schedule.now;
        let round_trip = LATENCY * 3;
        let writes = self.draw.of(&BACKLOGS);
        self.schedule.wait(round_trip * (writes / WRITERS));
        self.scenario.workload = Some(Workload {
            clients: WRITERS as u32,
            keys: 32,
            think_time: Distribution::Constant(Span::millis(2)),
            attempt_timeout: self.timeouts(1) / 4,
            commands: tree_of([(CommandName::Set, 1)]),
            misdirected: Ppm::ZERO,
            start,
            stop: Some(self.schedule.now),
            ..Workload::default()
        });
        if restarts {
            self.release(100);
            self.schedule.wait(self.timeouts(1));
            self.restart(Target::All);
        }
    }

    /// A client reads and writes now and then, so that it notices when the leader stops serving either.
    fn long_term(&mut self) {
        self.scenario.workload = Some(Workload {
            clients: 1,
            keys: 1,
            think_time: Distribution::Constant(self.timeouts(20)),
            reads: tree_of([(ReadModeName::Leader, 1), (ReadModeName::Follower, 1)]),
            ..Workload::default()
        });
        self.schedule.wait(self.scenario.cluster.heartbeat_interval * HEARTBEATS);
    }
}
