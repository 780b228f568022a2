//! The scenarios of the crash test: random clusters and clients under one class of faults each, so that a failure says
//! which class a system does not survive. Every system gets the same scenario for a seed.

use super::faults::{Intensity, nemesis_of};
use crate::generators::language::draw::Odds::{self, Always, Never, OneIn};
use crate::generators::language::draw::{Weighted, only, whole_micros};
use crate::generators::language::lasting_faults::LastingFault;
use crate::generators::language::script::Script;
use crate::generators::language::settings::Setting::*;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Distribution, Fault};

const NODES: Weighted<u64> = &[(3, 6), (4, 1), (5, 3)];
const LATENCIES_PER_TIMEOUT: [u64; 2] = [10, 50];
const SYNCS_PER_TIMEOUT: [u64; 3] = [6, 30, 500];
const INTENSITIES: Weighted<Intensity> = &[(Intensity::Medium, 2), (Intensity::Heavy, 1)];
const HANGING_DISKS: Odds = OneIn(3);

/// A run of any class also isolates the leader now and then, because most bugs need a change of leader.
const ISOLATE_LEADER_TOO: Odds = OneIn(2);

pub(crate) fn loss(script: &mut Script<'_>) {
    script.crash_test_base();
    script.scenario.network.loss = script.rate_up_to_percent(FaultKind::Drop, 5);
    script.add_one_of(&[Fault::LossBurst]);
}

pub(crate) fn reordering(script: &mut Script<'_>) {
    script.crash_test_base();
    script.choose(&[OrderedLinks(Never)]);
    script.add_one_of(&[Fault::Stragglers, Fault::LatencyBurst]);
}

pub(crate) fn duplicates(script: &mut Script<'_>) {
    script.crash_test_base();
    script.scenario.network.duplicate = script.rate_up_to_percent(FaultKind::Duplicate, 30);
    script.add_one_of(&[Fault::DuplicateBurst]);
}

pub(crate) fn partial_partitions(script: &mut Script<'_>) {
    script.crash_test_base();
    script.only_fault(LastingFault::PartialPartition);
}

pub(crate) fn crashes(script: &mut Script<'_>) {
    script.crash_test_base();
    script.add_one_of(&[Fault::Crash, Fault::CrashLeader, Fault::CrashMajority, Fault::CrashAll]);
    script.add_one_of(&[Fault::CrashMidStep]);
}

pub(crate) fn disks(script: &mut Script<'_>) {
    script.crash_test_base();
    if script.draw.happens(HANGING_DISKS) {
        return script.only_fault(LastingFault::HangingDisks);
    }
    script.add_one_of(&[Fault::SlowDisk, Fault::SlowLeaderDisk]);
    // Only a system with files gets errors from its disk.
    script.add_one_of(&[Fault::FailSync, Fault::FillDisk]);
}

pub(crate) fn clocks(script: &mut Script<'_>) {
    script.crash_test_base();
    script.scenario.clocks = script.draw.clocks(&script.scenario.cluster);
    script.add_one_of(&[Fault::JumpClock]);
    script.add_one_of(&[Fault::Pause, Fault::PauseLeader]);
}

pub(crate) fn membership(script: &mut Script<'_>) {
    script.crash_test_base();
    script.choose(&[Spares(&[(1, 1), (2, 1), (3, 1)])]);
    script.add_one_of(&[Fault::Reconfigure, Fault::ReconfigureAndIsolate]);
}

pub(crate) fn snapshots(script: &mut Script<'_>) {
    script.crash_test_base();
    script.choose(&[
        SnapshotInterval(&[(3, 1), (10, 2)]),
        TrailingEntries(&[(0, 2), (2, 1)]),
        ChunkBytes(&[(65_536, 1), (256, 1)]),
    ]);
    // A node must fall behind to be sent a snapshot, and must restart to read one.
    script.add_one_of(&[Fault::IsolateAny, Fault::Crash]);
}

pub(crate) fn transfers(script: &mut Script<'_>) {
    script.crash_test_base();
    script.add_one_of(&[Fault::TransferLeadership]);
}

impl Script<'_> {
    /// Draws a cluster and clients as the swarm does, on ordered links without loss.
    fn crash_test_base(&mut self) {
        self.any_cluster_of(NODES);
        self.choose(&[SnapshotInterval(&only(0)), OrderedLinks(Always), Files(Always)]);
        self.end_at(self.timeouts(30));
        let timeout = self.timeouts(1);
        let up_to = |max: Span| Distribution::Uniform { min: whole_micros(max / 10), max: whole_micros(max) };
        self.scenario.network.latency = up_to(timeout / self.draw.any_of(&LATENCIES_PER_TIMEOUT));
        self.scenario.network.client_latency = self.scenario.network.latency.clone();
        self.scenario.disk.sync = up_to(timeout / self.draw.any_of(&SYNCS_PER_TIMEOUT));
        self.any_workload();
        let workload = self.workload();
        // This gives about five operations per election timeout. Short runs allow many seeds, even in a slow language.
        workload.think_time = up_to(timeout * u64::from(workload.clients) / 3);
        workload.stop = None;
        if self.draw.happens(ISOLATE_LEADER_TOO) {
            self.add_nemesis(nemesis_of(Fault::IsolateLeader, Intensity::Medium, timeout));
        }
        self.allow_long_recovery();
    }

    fn add_one_of(&mut self, faults: &[Fault]) {
        let fault = self.draw.any_of(faults);
        let intensity = self.draw.of(INTENSITIES);
        self.add_nemesis(nemesis_of(fault, intensity, self.timeouts(1)));
    }

    /// Makes `fault` the only one. It lasts long enough for `availability`, which needs CheckQuorum, to be judged.
    fn only_fault(&mut self, fault: LastingFault) {
        self.choose(&[PreVote(Always), CheckQuorum(Always)]);
        self.scenario.nemesis.clear();
        self.end_at(self.time_to_detect_stall_plus_timeouts(2));
        self.schedule.wait(self.scenario.cluster.election_timeout_max * 2);
        // A partial partition may happen to spare all links, and is then drawn again.
        let has_minority = 3 <= self.voters.len();
        let mut first_action = self.lasting_fault(fault);
        while first_action.is_none() && has_minority {
            first_action = self.lasting_fault(fault);
        }
        self.allow_long_recovery();
    }
}

#[cfg(test)]
mod tests {
    use crate::generators::{FULL_RAFT, GENERATORS};
    use crate::scenarios::SystemDescription;
    use std::collections::BTreeSet;

    #[test]
    fn each_class_is_valid_and_has_its_own_faults_only() {
        let classes = GENERATORS.iter().filter(|generator| generator.name.starts_with("crash-test/"));
        let faults = classes.map(|class| {
            let mut names = BTreeSet::new();
            for scenario in (0..100).map(|seed| class.scenario(seed, &FULL_RAFT)) {
                assert!(SystemDescription::default().validate(&scenario).is_ok(), "{}", scenario.name);
                names.extend(scenario.enabled_faults().iter().map(|kind| kind.name()));
            }
            format!("{}: {}", class.name, Vec::from_iter(names).join(", "))
        });
        insta::assert_snapshot!(Vec::from_iter(faults).join("\n"));
    }
}
