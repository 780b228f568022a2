//! How a system declares the ways in which it differs from the Raft paper, or overrides a scenario's settings.

use super::invalid_field::InvalidField;
use crate::base::cluster::quorums::{MAX_NODES, Quorums};
use crate::base::declarations::capabilities::Feature;
use crate::base::declarations::server_design::{DeclaredServer, ServerDesign};
use crate::base::property::PropertyRule;
use crate::base::time::Span;
use std::time::Duration;

/// Describes how your system differs from the Raft paper, and which scenario settings it overrides.
///
/// Return a `Design` from [`Replica::design`](crate::interface::replica::Replica::design). The checkers and the random
/// scenarios take it into account, so you don't have to disable a property just because your system made a different
/// design choice. See `docs/declarations.md` for a guide.
///
/// ```
/// # mod seaworthy_sim { pub use seaworthy_engine::base::declarations::{capabilities::Feature, design::Design}; }
/// use seaworthy_sim::{Design, Feature};
///
/// let design = Design::new().quorums(4, 3, 2).always_on(Feature::PreVote).blocking_sync();
/// ```
///
/// If the design is invalid, Seaworthy panics before the first run with a message that explains the mistake.
///
/// # What needs no declaration
/// | topic | the checkers accept that a node |
/// |---|---|
/// | votes | stores its term and its vote in two writes, if the term comes first. The disk may keep the previous term's vote until the node votes again. |
/// | received snapshots | loads a snapshot on arrival, once it is durable, or later, even if its log already contains the snapshot's entries. Until then it may keep applying older entries and reporting its old log, and its commit index need not advance to the snapshot. |
/// | truncation | truncates its log behind its end, which removes nothing |
/// | a sole voter | leads as soon as it has written its vote, if it sends and commits nothing until that vote is durable |
/// | its own snapshots | takes a snapshot one entry late, waits until the previous one is durable, or trims its log in a second write |
/// | restarts | loads its snapshot some time after it starts, or continues from a state machine on its disk |
/// | leaders | names any node as the likely leader until it knows the leader of its term |
/// | replication | resets a follower's match index to 0, unless that follower lost its disk |
/// | a new term | appends a copy of the current configuration as its first entry as leader |
/// | entries before a membership change | commits them with the old configuration's quorum |
/// | consecutive membership changes | commits a change, appends the next one and commits with the new quorum, all in one step |
/// | joint consensus | enters or leaves a joint configuration before it has committed an entry of its own term |
/// | its own removal | steps down when it applies the change, and takes no more snapshots |
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
#[must_use]
pub struct Design {
    declared: DeclaredDesign,
}

/// What the methods of a [`Design`] have set.
#[derive(Clone, Debug, Default)]
pub struct DeclaredDesign {
    pub quorums: Quorums,
    pub always_on: Vec<Feature>,
    pub leases_need_pre_vote: bool,
    pub campaigns_at_boot: bool,
    pub blocking_sync: bool,
    pub late_proposals: bool,
    pub no_early_reads: bool,
    pub leader_replaces_vote: bool,
    pub early_vote_requests: bool,
    pub names_current_leader: bool,
    pub removal_is_final: bool,
    pub learners_campaign: bool,
    pub one_leader_per_term: bool,
    pub answers_every_request: bool,
    pub recovers_answer_rate: bool,
    /// Whether the system runs in both an old and a new version.
    pub upgrades: bool,
    pub downgrades: bool,
    pub timeouts: Option<Timeouts>,
    /// The supported numbers of voters. Empty means that any number works.
    pub cluster_sizes: Vec<u64>,
    pub unchecked_rules: Vec<&'static PropertyRule>,
    pub server: Option<DeclaredServer>,
    /// The first argument that was not valid.
    pub mistake: Option<InvalidField>,
}

/// The three timeouts of a cluster. Each is longer than the one before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    pub heartbeat: Span,
    pub election_min: Span,
    pub election_max: Span,
}

impl Design {
    /// Creates a design that follows the Raft paper, and accepts the settings of every scenario.
    pub fn new() -> Self {
        Self::default()
    }

    /// Declares flexible quorums: in a cluster of `voters` voters, it takes `election` of them to elect a leader, and
    /// `commit` of them to commit an entry.
    ///
    /// The two quorums must overlap, so their sum must exceed `voters`. Clusters of other sizes use majorities.
    ///
    /// The cluster must make progress whenever enough nodes are healthy to form both quorums. Membership changes are still
    /// judged by majorities: every majority of the old configuration must overlap every majority of the new one.
    ///
    /// ```
    /// # use seaworthy_engine::base::declarations::design::Design;
    /// // With four voters, an election needs three, but a commit needs only two.
    /// let design = Design::new().quorums(4, 3, 2);
    /// ```
    pub fn quorums(mut self, voters: u64, election: u64, commit: u64) -> Self {
        let result = self.declared.quorums.set(voters, election, commit);
        self.with_mistake("quorums", result.err())
    }

    /// Declares that [`Feature::PreVote`] or [`Feature::CheckQuorum`] is always enabled, even if a scenario disables
    /// it.
    ///
    /// ```
    /// # use seaworthy_engine::base::declarations::{capabilities::Feature, design::Design};
    /// let design = Design::new().always_on(Feature::PreVote).always_on(Feature::CheckQuorum);
    /// ```
    pub fn always_on(mut self, feature: Feature) -> Self {
        self.declared.always_on.push(feature);
        let is_setting = matches!(feature, Feature::PreVote | Feature::CheckQuorum);
        self.require("always_on", is_setting, "only `pre_vote` and `check_quorum` can be `always_on`")
    }

    /// Declares that the system grants leases only while PreVote is enabled. Every scenario with leases then runs with
    /// PreVote.
    pub fn leases_need_pre_vote(mut self) -> Self {
        self.declared.leases_need_pre_vote = true;
        self
    }

    /// Allows a node to start an election as soon as it boots, without waiting for a timeout.
    pub fn campaigns_at_boot(mut self) -> Self {
        self.declared.campaigns_at_boot = true;
        self
    }

    /// Declares that nodes block while they sync. After a step that writes to disk, the node receives no input and its
    /// replies are held back until the writes are durable.
    ///
    /// The checkers tolerate the elections and delays that a slow disk causes. A message that doesn't wait for the sync still
    /// leaves immediately, so Seaworthy can find a missing sync. A node that needs nobody's agreement, such as the only voter,
    /// may write and commit an entry in one step. That step's sync completes instantly, so no crash comes in between.
    ///
    /// ```
    /// # use seaworthy_engine::base::declarations::design::Design;
    /// let design = Design::new().blocking_sync();
    /// ```
    pub fn blocking_sync(mut self) -> Self {
        self.declared.blocking_sync = true;
        self
    }

    /// Allows a leader to append a proposal in a later step than the one that proposed it. See
    /// [`Consensus::propose`](crate::interface::replica::kv_service::Consensus::propose).
    pub fn late_proposals(mut self) -> Self {
        self.declared.late_proposals = true;
        self
    }

    /// Declares that a new leader must not receive reads until it has committed an entry of its own term, because the
    /// library leaves that wait to its users (thesis §6.4). For a `RaftLibrary`, or with
    /// [`KvService::start`](crate::interface::replica::kv_service::KvService::start), Seaworthy then refuses such reads.
    pub fn no_early_reads(mut self) -> Self {
        self.declared.no_early_reads = true;
        self
    }

    /// Allows a node to clear its vote, or replace it with the leader's id, once its term has a leader.
    pub fn leader_replaces_vote(mut self) -> Self {
        self.declared.leader_replaces_vote = true;
        self
    }

    /// Allows a candidate to request votes before its own vote is durable. The candidate still must not count its own
    /// vote until then.
    pub fn early_vote_requests(mut self) -> Self {
        self.declared.early_vote_requests = true;
        self
    }

    /// Promises that a node only ever names the leader of its current term. By default, a node that doesn't know that
    /// leader yet may name any node as a hint for clients.
    pub fn names_current_leader(mut self) -> Self {
        self.declared.names_current_leader = true;
        self
    }

    /// Declares that a removed node can never rejoin, either because it shuts down when it learns of its removal or
    /// because its id must not be reused. The operator won't add such a node back.
    pub fn removal_is_final(mut self) -> Self {
        self.declared.removal_is_final = true;
        self
    }

    /// Allows a learner to start an election after a candidate with an older log has asked for its vote.
    pub fn learners_campaign(mut self) -> Self {
        self.declared.learners_campaign = true;
        self
    }

    /// Promises that no two nodes ever lead the same term. This enables the `election_safety` property for a system
    /// that reports only `role` and `term` in its [`view`](crate::interface::replica::Replica::view).
    ///
    /// A second leader in a term then violates `election_safety.one_leader`, even if the first one has crashed. Without this
    /// declaration it is only a suspect, and two leaders in term 0 are ignored.
    ///
    /// ```
    /// # use seaworthy_engine::base::declarations::design::Design;
    /// let design = Design::new().one_leader_per_term();
    /// ```
    pub fn one_leader_per_term(mut self) -> Self {
        self.declared.one_leader_per_term = true;
        self
    }

    /// Promises that every node replies to every request, even if it is a follower, and even after a fault or a leader
    /// change. By default, only a stable leader has to reply.
    pub fn answers_every_request(mut self) -> Self {
        self.declared.answers_every_request = true;
        self
    }

    /// Promises that throughput recovers: ten election timeouts after the faults end, the cluster answers writes at no
    /// less than half its earlier rate.
    pub fn recovers_answer_rate(mut self) -> Self {
        self.declared.recovers_answer_rate = true;
        self
    }

    /// Declares that the system supports rolling upgrades from an old version to a new one.
    ///
    /// A node finds out which version to run from
    /// [`Boot::is_old_version`](crate::interface::replica::Boot::is_old_version). See `docs/search-deeper.md#test-an-upgrade` for a guide.
    ///
    /// ```
    /// # use seaworthy_engine::base::declarations::design::Design;
    /// let design = Design::new().upgrades();
    /// ```
    pub fn upgrades(mut self) -> Self {
        self.declared.upgrades = true;
        self
    }

    /// Like [`Design::upgrades`], but also lets a node roll back to the old version at any time.
    pub fn downgrades(mut self) -> Self {
        self.declared.upgrades = true;
        self.declared.downgrades = true;
        self
    }

    /// Declares that the system uses fixed timeouts instead of taking them from the scenario. Seaworthy scales random
    /// and bundled scenarios to match.
    ///
    /// The values must satisfy 1 ms ≤ `heartbeat_interval` < `election_timeout_min` ≤ `election_timeout_max` ≤ 120 s.
    ///
    /// For example, if your `election_timeout_min` is ten times the scenario's, its latencies and faults last ten times as long.
    /// Your own scenario files keep their times, but your timeouts replace theirs. The default `liveness.within` follows your
    /// timeouts. If a file sets timeouts of its own, or sets `liveness.within` to 5s, that time grows by the factor by which your
    /// `election_timeout_max` exceeds the file's. Any other time stays as written.
    ///
    /// ```
    /// # use seaworthy_engine::base::declarations::design::Design;
    /// use std::time::Duration;
    ///
    /// let ms = Duration::from_millis;
    /// let design = Design::new().timeouts(ms(100), ms(1_000), ms(2_000));
    /// ```
    pub fn timeouts(
        mut self,
        heartbeat_interval: Duration,
        election_timeout_min: Duration,
        election_timeout_max: Duration,
    ) -> Self {
        let min = election_timeout_min;
        let max = election_timeout_max;
        let are_valid = (Duration::from_millis(1)..min).contains(&heartbeat_interval)
            && (min..=Duration::from_secs(120)).contains(&max);
        self.declared.timeouts = if are_valid {
            // The upper bound of a scenario is exclusive, so keep it above the lower one.
            let spans = [heartbeat_interval, min, max.max(min + Duration::from_micros(1))];
            let [heartbeat, election_min, election_max] = spans.map(|span| Span(span.as_nanos() as u64));
            Some(Timeouts { heartbeat, election_min, election_max })
        } else {
            None
        };
        self.require(
            "timeouts",
            are_valid,
            "`timeouts` need 1 ms ≤ heartbeat_interval < election_timeout_min ≤ election_timeout_max ≤ 120 s",
        )
    }

    /// Restricts the number of voters to the sizes that the system supports, from 1 to 15. Membership changes stay
    /// within these sizes too. Unless the system is a server, at least one size must be greater than 1.
    ///
    /// Seaworthy rejects a scenario file with any other number of voters. If the system doesn't support learners, the operator
    /// also avoids changes that would leave a learner in the cluster.
    ///
    /// ```
    /// # use seaworthy_engine::base::declarations::design::Design;
    /// let design = Design::new().cluster_sizes([3, 5]);
    /// ```
    pub fn cluster_sizes(mut self, sizes: impl IntoIterator<Item = u64>) -> Self {
        // The limit keeps an endless range such as `1..` from hanging.
        const SIZES_READ_MAX: usize = 4 * MAX_NODES as usize;
        let cluster_sizes = Vec::from_iter(sizes.into_iter().take(SIZES_READ_MAX));
        let are_valid =
            !cluster_sizes.is_empty() && cluster_sizes.iter().all(|size| (1..=MAX_NODES).contains(size));
        self.declared.cluster_sizes = cluster_sizes;
        self.require("cluster_sizes", are_valid, "`cluster_sizes` must be from 1 to 15")
    }

    /// Declares that the system doesn't follow a rule, which disables its check. Run `seaworthy list rules` to see the
    /// names.
    ///
    /// ```
    /// # use seaworthy_engine::base::declarations::design::Design;
    /// let design = Design::new().without_rule("monotonicity.vote");
    /// ```
    pub fn without_rule(mut self, name: &str) -> Self {
        let result = PropertyRule::to_switch_off(name).map(|rule| self.declared.unchecked_rules.push(rule));
        self.with_mistake("unchecked", result.err())
    }

    /// Declares that the system is a server: its nodes are programs that use sockets and files, and its clients run on
    /// separate hosts. See the `host` module.
    ///
    /// ```
    /// # use seaworthy_engine::base::declarations::{design::Design, server_design::ServerDesign};
    /// let design = Design::new().server(ServerDesign::new().supervised().operator_command("compact"));
    /// ```
    pub fn server(mut self, server: ServerDesign) -> Self {
        self.declared.server = Some(server.into());
        self
    }

    /// Records `mistake` unless `condition` holds.
    fn require(self, field: &'static str, condition: bool, mistake: &str) -> Self {
        if condition { self } else { self.with_mistake(field, Some(mistake.to_owned())) }
    }

    /// Records `mistake`, if there is one, unless an earlier one is recorded.
    fn with_mistake(mut self, field: &'static str, mistake: Option<String>) -> Self {
        self.declared.mistake = self.declared.mistake.or(mistake.map(InvalidField::named(field)));
        self
    }
}

impl From<Design> for DeclaredDesign {
    fn from(design: Design) -> Self {
        design.declared
    }
}

impl DeclaredDesign {
    /// Converts the declarations back into a builder, so that more can be added.
    pub fn builder(self) -> Design {
        Design { declared: self }
    }

    /// Whether the design includes a declaration that a rule requires. This covers only the declarations that the
    /// rule's checker doesn't look up itself.
    pub(crate) fn has(&self, declaration: &str) -> bool {
        match declaration {
            "timeouts" => self.timeouts.is_some(),
            "blocking_sync" => self.blocking_sync,
            _ => false,
        }
    }
}
