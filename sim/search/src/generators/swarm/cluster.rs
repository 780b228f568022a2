//! Draws the cluster: the number of nodes, and their settings.

use super::EXTREMES;
use crate::base::fault::FaultKind;
use crate::base::shared_sort::tree_of;
use crate::base::time::Span;
use crate::generators::language::draw::Odds::{AllButOneIn, OneIn};
use crate::generators::language::script::Script;
use crate::generators::language::settings::Setting::*;
use crate::scenarios::model::ReadModeName;
use crate::scenarios::scalar::Ppm;

/// Mostly 3 and 5 nodes: their majorities are small, and split votes are rare. Sometimes an even number, which has other
/// majorities, or one node, which commits alone.
const NODES: [(u64, u32); 6] = [(3, 45), (5, 33), (4, 8), (7, 6), (2, 5), (1, 3)];

const MANY_NODES: [(u64, u32); 3] = [(9, 2), (10, 1), (13, 1)];

impl Script<'_> {
    pub(super) fn any_cluster(&mut self) {
        let sizes = if self.draw.is_extreme(EXTREMES) { &MANY_NODES[..] } else { &NODES };
        self.choose(&[Nodes(sizes)]);
        self.any_timing_and_batches();
        if self.draw.is_extreme(EXTREMES) {
            self.choose(&[HeartbeatsPerTimeout(&[(25, 1), (50, 1)])]);
        }
    }

    /// The same, but one of these sizes overrides the usual one.
    pub(super) fn any_cluster_of(&mut self, sizes: &[(u64, u32)]) {
        self.choose(&[Nodes(sizes)]);
        self.draw.of(&NODES);
        self.any_timing_and_batches();
    }

    /// Limits are 1, small or out of reach: each reveals other bugs.
    fn any_timing_and_batches(&mut self) {
        let timeout = Span::millis(self.draw.of(&[(50, 1), (100, 2), (150, 3), (300, 2), (500, 1)]));
        self.scenario.cluster.election_timeout_min = timeout;
        // The range is at least as wide as the shortest timeout: in a narrower one, votes split repeatedly.
        self.scenario.cluster.election_timeout_max = Span(self.draw.between(20, 30) * timeout.0 / 10);
        self.choose(&[
            HeartbeatsPerTimeout(&[(10, 2), (5, 2), (3, 1)]),
            PreVote(AllButOneIn(3)),
            CheckQuorum(AllButOneIn(3)),
            BatchEntries(&[(64, 4), (1, 3), (2, 2), (4, 2)]),
            InflightMessages(&[(64, 4), (1, 2), (2, 2)]),
            ApplyEntries(&[(256, 4), (1, 2), (3, 2)]),
        ]);
    }

    /// Spares, a learner, frequent snapshots, and small limits in bytes.
    pub(super) fn any_members_and_limits(&mut self) {
        if self.draw.one_in(2) {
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
        if self.draw.one_in(8) {
            // Enough for one window of messages and its answers, but not for more.
            let capacity = self.draw.between(4, 20) as u32;
            self.scenario.network.capacity = self.system.supports(FaultKind::Overflow).then_some(capacity);
        }
    }

    /// Sessions that expire soon, and reads at followers, from stale state and on leases.
    pub(super) fn any_sessions_and_reads(&mut self) {
        let clients = self.workload().clients;
        let cluster = &mut self.scenario.cluster;
        // With fewer sessions than clients, each request would expire the session of another client.
        if self.draw.one_in(4) {
            cluster.max_sessions = clients + self.draw.of(&[(0, 1), (1, 2), (5, 2)]);
        }
        if self.draw.one_in(4) {
            cluster.session_lifetime = u64::from(4 * clients) + self.draw.of(&[(0, 1), (10, 3), (100, 3)]);
        }
        if self.draw.one_in(3) {
            self.workload().reads = tree_of([(ReadModeName::Leader, 2), (ReadModeName::Follower, 3)]);
        }
        if self.draw.one_in(8) {
            self.workload().reads.insert(ReadModeName::Stale, 2);
        }
        self.choose(&[Leases(OneIn(2))]);
        self.read_on_leases();
        if let Some(bound) = &mut self.scenario.cluster.lease_drift {
            // The bound must hold: if each clock drifts by at most `worst`, two clocks differ by at most twice that.
            let worst = self.scenario.clocks.iter().map(|clock| clock.drift_ppm.unsigned_abs()).max();
            *bound = Ppm::new((2 * worst.unwrap_or(0) as u32).max(10_000) + 30_000);
        }
    }
}
