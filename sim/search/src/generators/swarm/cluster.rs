//! Draws the cluster: the number of nodes, and their settings.

use super::EACH_EXTREME;
use crate::generators::language::draw::Odds::{self, AllButOneIn, OneIn};
use crate::generators::language::draw::Weighted;
use crate::generators::language::script::Script;
use crate::generators::language::settings::Setting::*;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::ReadModeName;
use seaworthy_engine::scenarios::scalar::Ppm;

/// Most clusters have 3 or 5 nodes, because their majorities are small and split votes are rare. An even number has other
/// majorities, and a single node commits alone.
const NODES: Weighted<u64> = &[(3, 45), (5, 33), (4, 8), (7, 6), (2, 5), (1, 3)];
const MANY_NODES: Weighted<u64> = &[(9, 2), (10, 1), (13, 1)];

const TIMEOUT_MILLIS: Weighted<u64> = &[(50, 1), (100, 2), (150, 3), (300, 2), (500, 1)];
const SPARE_NODES: Odds = OneIn(2);
const LIMITED_LINK_CAPACITY: Odds = OneIn(8);
const FEW_SESSIONS: Odds = OneIn(4);
const SHORT_SESSIONS: Odds = OneIn(4);
const FOLLOWER_READS: Odds = OneIn(3);
const STALE_READS: Odds = OneIn(8);
const LEASE_DRIFT_PPM_MIN: u32 = 10_000;
const LEASE_DRIFT_MARGIN_PPM: u32 = 30_000;

impl Script<'_> {
    pub(super) fn any_cluster(&mut self) {
        let sizes = if self.draw.chooses_extreme(EACH_EXTREME) { MANY_NODES } else { NODES };
        self.choose(&[Nodes(sizes)]);
        self.any_timing_and_batches();
        if self.draw.chooses_extreme(EACH_EXTREME) {
            self.choose(&[HeartbeatsPerTimeout(&[(25, 1), (50, 1)])]);
        }
    }

    /// Like [`Self::any_cluster`], but with one of these sizes and without extremes.
    pub(super) fn any_cluster_of(&mut self, sizes: &[(u64, u32)]) {
        self.choose(&[Nodes(sizes)]);
        // The result is unused, but dropping this draw would change the scenario of every seed.
        self.draw.of(NODES);
        self.any_timing_and_batches();
    }

    /// Each limit is 1, small or out of reach, because each of these reveals different bugs.
    fn any_timing_and_batches(&mut self) {
        let timeout = Span::millis(self.draw.of(TIMEOUT_MILLIS));
        self.scenario.cluster.election_timeout_min = timeout;
        // The range is at least as wide as the shortest timeout: in a narrower one, votes split repeatedly.
        let factor_in_tenths = self.draw.between(20, 30);
        self.scenario.cluster.election_timeout_max = timeout * factor_in_tenths / 10;
        self.choose(&[
            HeartbeatsPerTimeout(&[(10, 2), (5, 2), (3, 1)]),
            PreVote(AllButOneIn(3)),
            CheckQuorum(AllButOneIn(3)),
            BatchEntries(&[(64, 4), (1, 3), (2, 2), (4, 2)]),
            InflightMessages(&[(64, 4), (1, 2), (2, 2)]),
            ApplyEntries(&[(256, 4), (1, 2), (3, 2)]),
        ]);
    }

    /// Draws spares, a learner, the frequency of snapshots, and the limits in bytes.
    pub(super) fn any_members_and_limits(&mut self) {
        if self.draw.happens(SPARE_NODES) {
            self.choose(&[Spares(&[(1, 3), (2, 3), (3, 1), (4, 1)])]);
        }
        self.choose(&[
            Learner(OneIn(5).only_if(2 < self.scenario.cluster.nodes)),
            SnapshotInterval(&[(1_000, 3), (0, 1), (1, 1), (3, 3), (20, 4), (100, 3)]),
            TrailingEntries(&[(200, 2), (0, 3), (1, 2), (10, 3)]),
            ChunkBytes(&[(65_536, 4), (4_096, 3), (256, 3), (64, 2), (16, 1)]),
            BatchBytes(&[(1 << 20, 6), (1, 1), (200, 2)]),
            InflightBytes(&[(8 << 20, 6), (1, 1), (500, 2)]),
            UncommittedBytes(&[(64 << 20, 6), (1, 1), (400, 2)]),
            PendingReads(&[(4_096, 6), (1, 1), (3, 2)]),
            SurvivingQuorum(OneIn(3)),
        ]);
        if self.draw.happens(LIMITED_LINK_CAPACITY) {
            // A link can hold one window of messages and its replies, but no more.
            let capacity = self.draw.between(4, 20) as u32;
            self.scenario.network.capacity = self.system.supports(FaultKind::Overflow).then_some(capacity);
        }
    }

    /// Draws how soon sessions expire, and whether clients read at followers, from stale state or on leases.
    pub(super) fn any_sessions_and_reads(&mut self) {
        let clients = self.workload().clients;
        let cluster = &mut self.scenario.cluster;
        // Each client gets at least one session. With fewer, each request would expire the session of another client.
        if self.draw.happens(FEW_SESSIONS) {
            cluster.max_sessions = clients + self.draw.of(&[(0, 1), (1, 2), (5, 2)]);
        }
        if self.draw.happens(SHORT_SESSIONS) {
            cluster.session_lifetime = u64::from(4 * clients) + self.draw.of(&[(0, 1), (10, 3), (100, 3)]);
        }
        if self.draw.happens(FOLLOWER_READS) {
            self.workload().reads = tree_of([(ReadModeName::Leader, 2), (ReadModeName::Follower, 3)]);
        }
        if self.draw.happens(STALE_READS) {
            self.workload().reads.insert(ReadModeName::Stale, 2);
        }
        self.choose(&[Leases(OneIn(2))]);
        self.read_on_leases();
        if let Some(bound) = &mut self.scenario.cluster.lease_drift {
            // The bound must hold: if each clock drifts by at most `worst`, two clocks differ by at most twice that.
            let worst = self.scenario.clocks.iter().map(|clock| clock.drift_ppm.unsigned_abs()).max();
            let largest_difference = 2 * worst.unwrap_or(0) as u32;
            *bound = Ppm::new(largest_difference.max(LEASE_DRIFT_PPM_MIN) + LEASE_DRIFT_MARGIN_PPM);
        }
    }
}
