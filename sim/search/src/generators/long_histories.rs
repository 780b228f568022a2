//! A plot of `aftermaths`, in which the same thing happens dozens of times, or one state lasts very long. Then the cluster must
//! still work, although it depends on the node that was affected.
//!
//! Such a history shows a resource that leaks a little each time, a counter that wraps around, and a backoff that is never reset.
//! Most of these are cleared by a restart or a new leader, so a history with many different faults would hide them.

use super::language::draw::Odds::{self, AllButOneIn, Never, OneIn};
use super::language::draw::{Draw, Weighted, only};
use super::language::episodes::Episode;
use super::language::moves::Activity;
use super::language::schedule::Impairment;
use super::language::script::{LATENCY, SETTLE_TIME, Script};
use super::language::settings::Setting::*;
use super::long_endings::{Load, lose_leader_for_long, serve_until_stall_shows};
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{CommandName, Distribution, ReadModeName, Workload};
use seaworthy_engine::scenarios::scalar::{Ppm, Target};
use std::ops::RangeInclusive;

const ELECTION_TIMEOUT: Span = Span::millis(300);

/// The weight of each kind of episode, beside those of the other histories.
const EPISODE_WEIGHT: u32 = 2;
const OTHER_HISTORIES: Weighted<History> = &[
    (History::Impairments, 4),
    (History::Outages, 4),
    (History::Depositions, 4),
    (History::Absence, 9),
    (History::Backlog, 4),
    (History::Term, 2),
];

const FORCE_CHECK_QUORUM: Odds = OneIn(2);
const REPETITIONS: RangeInclusive<u64> = 10..=40;
const HEARTBEATS_IN_LONG_TERM: u64 = 5_000;
const TIMEOUTS_BETWEEN_REQUESTS_IN_LONG_TERM: u64 = 20;

/// Only some traffic follows the history. Anything more might free a node that the history has left stuck.
const PLAIN_ENDING: Odds = OneIn(2);
const RECOVERY_CHECK: Odds = OneIn(2);

// A long absence.
const TIMEOUTS_AWAY: RangeInclusive<u64> = 100..=360;
const ABSENT_NODE_IS_DOWN: Odds = OneIn(5);
const NO_QUORUM_DURING_ABSENCE: Odds = OneIn(2);

// A long backlog.
const MISSED_WRITES: Weighted<u64> = &[(150, 2), (300, 2), (700, 3)];
const WRITERS: u64 = 8;
const KEYS_OF_BACKLOG: u32 = 32;
const RESTART_AFTER_BACKLOG: Odds = OneIn(2);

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

#[derive(Clone, Copy)]
enum ShortImpairment {
    Victim,
    RepliesToLeader,
    ReachOfLeader,
    StalledDisk,
}

/// These runs are so few that chance would leave some histories out of a short sweep, so each `turn` gets the next one.
pub(super) fn write(script: &mut Script<'_>, turn: u64) {
    let episodes = Episode::all_for(script.system);
    let mut histories =
        Vec::from_iter(episodes.into_iter().map(|episode| (History::Episodes(episode), EPISODE_WEIGHT)));
    histories.extend(OTHER_HISTORIES);
    let history = Draw::spread_over_turns(&histories, turn);
    // A long term gets only two nodes, because more would make its run even more expensive.
    if matches!(history, History::Term) {
        script.disable_variations();
        script.cluster_of(2, ELECTION_TIMEOUT);
    } else {
        script.cluster_of(3, ELECTION_TIMEOUT);
    }
    script.scenario.cluster.check_quorum |= script.draw.happens(FORCE_CHECK_QUORUM);
    // Only the schedule should change the leader, and waiting for leases would take most of the time.
    script.choose(&[PreVote(AllButOneIn(4)), Leases(Never), Learner(Never), SurvivingQuorum(Never)]);
    script.choose(&[HeartbeatMillis(&only(100)), ChunkBytes(&[(32, 1), (65_536, 3)])]);
    match history {
        History::Episodes(_) => script.choose(&[Spares(&[(0, 1), (1, 2)]), Files(OneIn(4))]),
        // A learner can be promoted in one step.
        History::Backlog => script.choose(&[Learner(OneIn(2)), Files(OneIn(4))]),
        _ => {}
    }
    script.choose_victim_and_speeds();
    script.start_first_election();
    script.wait_until_settled();
    let repetitions = script.draw.in_range(REPETITIONS);
    match history {
        History::Episodes(episode) => script.repeat_episode(episode, repetitions),
        History::Impairments => (0..repetitions).for_each(|_| script.short_impairment()),
        History::Outages => (0..repetitions).for_each(|_| script.outage_of_victim()),
        History::Depositions => (0..repetitions).for_each(|_| script.deposition()),
        History::Absence => script.long_absence(),
        History::Backlog => script.long_backlog(),
        History::Term => script.long_term(),
    }
    script.release_all_impairments();
    script.schedule.wait(script.heartbeat_round() * 2);
    // The long ending needs a workload, so it is not possible if the history has used the only one.
    if script.scenario.workload.is_some() || script.draw.happens(PLAIN_ENDING) {
        return script.traffic(2..=4);
    }
    serve_until_stall_shows(script, Load::Light);
    lose_leader_for_long(script);
    script.schedule.wait(script.time_to_detect_stall_plus_timeouts(3));
    if script.draw.happens(RECOVERY_CHECK) {
        script.enable_recovery_check();
    }
}

impl Script<'_> {
    /// Repeats an episode with the same victim, as long as that node doesn't lead.
    fn repeat_episode(&mut self, episode: Episode, count: u64) {
        let victim = self.victim;
        for _ in 0..count {
            self.episode(episode);
            // Replace a voter that has left, or the cluster would soon have none to spare.
            if episode == Episode::VoterLeaves {
                self.episode(Episode::VoterJoins);
            }
            if victim != self.leader {
                self.victim = victim;
            }
        }
    }

    fn short_impairment(&mut self) {
        use ShortImpairment::*;
        match self.draw.any_of(&[Victim, RepliesToLeader, ReachOfLeader, StalledDisk]) {
            Victim => self.impair_victim(),
            RepliesToLeader => self.impair_replies(),
            ReachOfLeader => self.limit_reach_of_leader(),
            StalledDisk => self.schedule.impair(Impairment::StallDisk(self.victim)),
        }
        self.traffic(1..=3);
        self.release_all_impairments();
        self.wait_one_of(&[SETTLE_TIME, self.heartbeat_round()]);
    }

    fn outage_of_victim(&mut self) {
        self.isolate_victim();
        self.commit_writes(1..=1);
        self.wait_one_of(&[self.timeouts(1), self.timeouts(3)]);
        self.release_all_impairments();
        self.schedule.wait(self.heartbeat_round());
    }

    fn deposition(&mut self) {
        let old = self.leader;
        let victim = self.victim;
        self.schedule.impair(Impairment::isolation_of(old));
        for activity in [Activity::Write, Activity::Write, Activity::Read] {
            self.perform(activity);
        }
        self.schedule.wait(LATENCY);
        let next = self.any_bystander();
        self.force_election(next);
        self.release_all_impairments();
        self.schedule.wait(self.heartbeat_round());
        self.elect_reliably(old);
        self.victim = victim;
    }

    fn long_absence(&mut self) {
        if self.draw.happens(ABSENT_NODE_IS_DOWN) {
            self.schedule.impair(Impairment::Down(self.victim));
        }
        self.isolate_victim();
        self.commit_writes(0..=2);
        let has_no_quorum = self.draw.happens(NO_QUORUM_DURING_ABSENCE);
        if has_no_quorum {
            self.schedule.cut_off(&[self.leader]);
            self.restart(Target::Node(self.leader));
        }
        let timeouts = self.draw.in_range(TIMEOUTS_AWAY);
        self.schedule.wait(self.timeouts(timeouts));
        if has_no_quorum {
            self.release_all_impairments();
            self.wait_for_election(self.leader);
        }
    }

    /// Mostly the leader serves the backlog from its log, and otherwise from a snapshot. In half of the runs, the nodes then
    /// restart, and must find an earlier change of the membership far back in their logs.
    fn long_backlog(&mut self) {
        self.choose(&[
            SnapshotInterval(&[(0, 3), (100, 1)]),
            BatchEntries(&only(64)),
            InflightMessages(&[(64, 3), (1, 1)]),
        ]);
        let restarts = self.draw.happens(RESTART_AFTER_BACKLOG);
        if restarts && self.system.has(Feature::MembershipChanges) {
            self.ask_once_to_change_a_vote();
            self.schedule.wait(self.heartbeat_round());
        }
        self.isolate_victim();
        let start = self.schedule.now;
        let time_per_write = LATENCY * 3;
        let writes = self.draw.of(MISSED_WRITES);
        self.schedule.wait(time_per_write * (writes / WRITERS));
        self.scenario.workload = Some(Workload {
            clients: WRITERS as u32,
            keys: KEYS_OF_BACKLOG,
            think_time: Distribution::Constant(Span::millis(2)),
            attempt_timeout: self.timeouts(1) / 4,
            commands: tree_of([(CommandName::Set, 1)]),
            misdirected: Ppm::ZERO,
            start,
            stop: Some(self.schedule.now),
            ..Workload::default()
        });
        if restarts {
            self.release_all_impairments();
            self.schedule.wait(self.timeouts(1));
            self.restart(Target::All);
        }
    }

    /// A client reads and writes now and then, so that it notices when the leader stops serving either.
    fn long_term(&mut self) {
        self.scenario.workload = Some(Workload {
            clients: 1,
            keys: 1,
            think_time: Distribution::Constant(self.timeouts(TIMEOUTS_BETWEEN_REQUESTS_IN_LONG_TERM)),
            reads: tree_of([(ReadModeName::Leader, 1), (ReadModeName::Follower, 1)]),
            ..Workload::default()
        });
        self.schedule.wait(self.scenario.cluster.heartbeat_interval * HEARTBEATS_IN_LONG_TERM);
    }
}
