//! The legal ways in which a system may differ from the published Raft, and from what a scenario sets.

use super::invalid_field::InvalidField;
use crate::base::capabilities::Feature;
use crate::base::property::PropertyRule;
use crate::base::quorums::{MAX_NODES, Quorums};
use crate::base::server_design::{DeclaredServer, ServerDesign};
use crate::base::time::Span;
use std::time::Duration;

/// The result of [`Replica::design`](crate::interface::replica::Replica::design). Checkers and random scenarios keep to it, so that the system
/// keeps all its properties. `docs/declarations.md` is the guide.
///
/// ```
/// # mod seaworthy_sim { pub use seaworthy_engine::base::{capabilities::Feature, design::Design}; }
/// use seaworthy_sim::{Design, Feature};
///
/// let design = Design::new().quorums(4, 3, 2).always_on(Feature::PreVote).blocking_sync();
/// ```
///
/// A design that is not valid is refused before the first run, with a panic that names the mistake.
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
    pub campaigns_at_boot: bool,
    pub blocking_sync: bool,
    pub late_proposals: bool,
    pub leader_replaces_vote: bool,
    pub early_vote_requests: bool,
    pub names_current_leader: bool,
    pub removal_is_final: bool,
    pub learners_campaign: bool,
    pub one_leader_per_term: bool,
    pub answers_every_request: bool,
    pub recovers_answer_rate: bool,
    /// Whether it has an old version besides the new one.
    pub upgrades: bool,
    pub downgrades: bool,
    pub timeouts: Option<Timeouts>,
    /// Numbers of voters; empty for any.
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
    /// That of the published Raft, with the settings of each scenario.
    pub fn new() -> Self {
        Self::default()
    }

    /// Of so many `voters`, `election` elect a leader and `commit` commit an entry. Together they must be more than
    /// `voters`. Other numbers of voters use majorities.
    pub fn quorums(mut self, voters: u64, election: u64, commit: u64) -> Self {
        let result = self.declared.quorums.set(voters, election, commit);
        self.with_mistake("quorums", result.err())
    }

    /// [`Feature::PreVote`] or [`Feature::CheckQuorum`] is on, whatever a scenario sets.
    pub fn always_on(mut self, feature: Feature) -> Self {
        self.declared.always_on.push(feature);
        let is_setting = matches!(feature, Feature::PreVote | Feature::CheckQuorum);
        self.demand("always_on", is_setting, "only `pre_vote` and `check_quorum` can be `always_on`")
    }

    /// A node may campaign as soon as it starts, without waiting for a timeout.
    pub fn campaigns_at_boot(mut self) -> Self {
        self.declared.campaigns_at_boot = true;
        self
    }

    /// A node waits for its disk. After a step with writes it gets no input, and its replies wait, until they are durable.
    pub fn blocking_sync(mut self) -> Self {
        self.declared.blocking_sync = true;
        self
    }

    /// A leader may append a proposal in a later step: see
    /// [`Consensus::propose`](crate::interface::replica::kv_service::Consensus::propose).
    pub fn late_proposals(mut self) -> Self {
        self.declared.late_proposals = true;
        self
    }

    /// Once its term has a leader, a node may drop its vote, or take that leader as its vote.
    pub fn leader_replaces_vote(mut self) -> Self {
        self.declared.leader_replaces_vote = true;
        self
    }

    /// A candidate may ask for votes before its own vote is durable. It counts that vote only afterwards.
    pub fn early_vote_requests(mut self) -> Self {
        self.declared.early_vote_requests = true;
        self
    }

    /// A node names only the leader of its current term. Without this declaration, it may name any node as a hint for clients,
    /// until it knows that leader.
    pub fn names_current_leader(mut self) -> Self {
        self.declared.names_current_leader = true;
        self
    }

    /// A node stops for good when it learns of its removal, or its id must not be used again. No operator adds it back.
    pub fn removal_is_final(mut self) -> Self {
        self.declared.removal_is_final = true;
        self
    }

    /// A learner may campaign after a candidate with an older log has asked for its vote.
    pub fn learners_campaign(mut self) -> Self {
        self.declared.learners_campaign = true;
        self
    }

    /// No two nodes ever show the role of a leader with the same term. This switches on `election_safety` for a system that shows
    /// only `role` and `term` in its [`view`](crate::interface::replica::Replica::view).
    pub fn one_leader_per_term(mut self) -> Self {
        self.declared.one_leader_per_term = true;
        self
    }

    /// Every node replies to every request, even a follower, and even after a fault or a change of leader. Without this
    /// declaration, only a steady leader must reply.
    pub fn answers_every_request(mut self) -> Self {
        self.declared.answers_every_request = true;
        self
    }

    /// Ten election timeouts after its faults have ended, a cluster answers writes at least half as often as before them.
    pub fn recovers_answer_rate(mut self) -> Self {
        self.declared.recovers_answer_rate = true;
        self
    }

    /// The system has an old and a new version, and a cluster can be upgraded while it runs.
    /// [`Boot::is_old_version`](crate::interface::replica::Boot::is_old_version) tells a node which one it is. `docs/upgrades.md` is the guide.
    pub fn upgrades(mut self) -> Self {
        self.declared.upgrades = true;
        self
    }

    /// As [`Design::upgrades`], and a node may also go back to the old version at any time.
    pub fn downgrades(mut self) -> Self {
        self.declared.upgrades = true;
        self.declared.downgrades = true;
        self
    }

    /// The system has these timeouts, whatever a scenario sets. Random and bundled scenarios are scaled to them.
    pub fn timeouts(
        mut self,
        heartbeat_interval: Duration,
        election_timeout_min: Duration,
        election_timeout_max: Duration,
    ) -> Self {
        let (min, max) = (election_timeout_min, election_timeout_max);
        let are_valid = (Duration::from_millis(1)..min).contains(&heartbeat_interval)
            && (min..=Duration::from_secs(120)).contains(&max);
        let timeouts = are_valid.then(|| {
            // The upper bound of a scenario is exclusive.
            let spans = [heartbeat_interval, min, max.max(min + Duration::from_micros(1))];
            let [heartbeat, election_min, election_max] = spans.map(|span| Span(span.as_nanos() as u64));
            Timeouts { heartbeat, election_min, election_max }
        });
        self.declared.timeouts = timeouts;
        self.demand(
            "timeouts",
            are_valid,
            "`timeouts` need 1 ms ≤ heartbeat_interval < election_timeout_min ≤ election_timeout_max ≤ 120 s",
        )
    }

    /// The numbers of voters with which the system works. No change of the membership asks for another. Only a server can
    /// have no size above 1.
    pub fn cluster_sizes(mut self, sizes: impl IntoIterator<Item = u64>) -> Self {
        let cluster_sizes = Vec::from_iter(sizes.into_iter().take(4 * MAX_NODES as usize));
        let are_valid =
            !cluster_sizes.is_empty() && cluster_sizes.iter().all(|size| (1..=MAX_NODES).contains(size));
        self.declared.cluster_sizes = cluster_sizes;
        self.demand("cluster_sizes", are_valid, "`cluster_sizes` must be from 1 to 15")
    }

    /// The system is not meant to keep this rule, such as `"monotonicity.vote"`. `list rules` shows the names.
    pub fn without_rule(mut self, name: &str) -> Self {
        let result = PropertyRule::to_switch_off(name).map(|rule| self.declared.unchecked_rules.push(rule));
        self.with_mistake("unchecked", result.err())
    }

    /// Its nodes are programs with sockets and files, and its clients run on hosts of their own: see the module `host`.
    pub fn server(mut self, server: ServerDesign) -> Self {
        self.declared.server = Some(server.into());
        self
    }

    fn demand(self, field: &'static str, condition: bool, mistake: &str) -> Self {
        self.with_mistake(field, (!condition).then(|| mistake.to_owned()))
    }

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
    /// The builder that continues from here.
    pub fn builder(self) -> Design {
        Design { declared: self }
    }

    /// Whether it has a declaration that a rule names. Only those count whose checkers cannot tell that themselves.
    pub(crate) fn has(&self, declaration: &str) -> bool {
        match declaration {
            "timeouts" => self.timeouts.is_some(),
            "blocking_sync" => self.blocking_sync,
            _ => false,
        }
    }
}
