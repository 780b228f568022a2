//! How likely each of a walk's choices is.

use crate::generators::parts::ScenarioBuilder;
use seaworthy_search::generators::language::draw::Odds::{self, AllButOneIn, OneIn};

// Weights are pairs of a value and its relative frequency. Values without weights are equally likely.

pub(super) const MOVES_PER_ROUND: [(usize, u32); 2] = [(1, 3), (2, 2)];
pub(super) const UPDATES_BEFORE_MOVE: [(u64, u32); 3] = [(0, 2), (1, 4), (2, 2)];
/// How often those updates go to the focus, to the quorum, and to any node.
pub(super) const UPDATE_TARGET_WEIGHTS: [u32; 3] = [2, 1, 2];
/// How often a command goes to the focus, to the leader, and to the running nodes.
pub(super) const COMMAND_TARGET_WEIGHTS: [u32; 3] = [4, 1, 2];
pub(super) const LONG_VALUE_BYTES: [u64; 2] = [1_500, 9_000];
/// How many clients write a backlog, and how many of its updates begin within the time of one.
pub(super) const BACKLOG_CLIENTS: [u32; 2] = [3, 6];
pub(super) const BACKLOG_SPEEDS: [u64; 2] = [1, 16];
/// How many updates a node receives just after it has left the quorum.
pub(super) const UPDATES_OUTSIDE_QUORUM: [u32; 2] = [3, 9];

/// The odds of the walk's yes-or-no choices, some of which depend on the system.
#[derive(Clone, Copy)]
pub(super) struct WalkOdds {
    /// The run writes values that a power loss can tear.
    pub(super) long_values: Odds,
    /// The operator changes the members during the walk.
    pub(super) changes_members: Odds,
    /// The run ends with an audit of each quorum.
    pub(super) audit: Odds,
    /// Rounds may end with a restart. A restart can also hide a stuck node, and a slow one costs as much as a whole run.
    pub(super) restarts: Odds,
    /// A minority is out for the whole walk.
    pub(super) minority_out: Odds,
    /// One outage outlasts most timeouts.
    pub(super) long_outage: Odds,
    /// An idle walk takes out a whole service.
    pub(super) idle_service_out: Odds,
    /// A round targets a newly chosen node.
    pub(super) new_focus: Odds,
    /// The node gets time to rejoin after a move.
    pub(super) rejoins_between_moves: Odds,
    /// The rest of a round targets another node.
    pub(super) new_focus_after_move: Odds,
    /// The rest of a round targets another node after a command, which makes other nodes work too.
    pub(super) new_focus_after_command: Odds,
    /// A round restarts its node, if the walk has restarts.
    pub(super) round_restarts: Odds,
    /// A round reads from its node before the quorum changes.
    pub(super) reads_focus: Odds,
    /// A round ends with a new quorum.
    pub(super) changes_quorum: Odds,
    /// The next round begins during the election or the recovery.
    pub(super) skips_recovery: Odds,
    /// The power fails after a hung or failed sync.
    pub(super) power_loss_after_bad_sync: Odds,
    /// A node stays down until the others have replaced it. A test has more to do than one operation, so it gets longer outages.
    pub(super) ending_outlasts_failover: Odds,
    /// An outage that doesn't end the process lasts until the others have replaced the node.
    pub(super) outage_outlasts_failover: Odds,
    /// The next move comes while an outage is still in force.
    pub(super) outages_overlap: Odds,
    /// The connections of returning nodes are reset, which saves the wait for TCP.
    pub(super) resets_on_return: Odds,
    /// The new quorum includes the round's node.
    pub(super) focus_stays_in_quorum: Odds,
    /// No node is out for a round, so that all of them catch up.
    pub(super) all_together: Odds,
    /// A node that has just left the quorum receives updates.
    pub(super) updates_outside_quorum: Odds,
}

impl WalkOdds {
    pub(super) fn of(builder: &ScenarioBuilder<'_>) -> Self {
        let has_clients = builder.system.declaration.has_clients;
        let is_slow = builder.survey.calibration.starts_slowly();
        Self {
            long_values: AllButOneIn(3),
            changes_members: OneIn(4),
            audit: OneIn(if is_slow { 6 } else { 3 }),
            restarts: AllButOneIn(if is_slow { 2 } else { 5 }),
            minority_out: if has_clients { AllButOneIn(4) } else { OneIn(4) },
            long_outage: OneIn(if has_clients { 12 } else { 4 }),
            idle_service_out: OneIn(3),
            new_focus: AllButOneIn(3),
            rejoins_between_moves: OneIn(3),
            new_focus_after_move: OneIn(6),
            new_focus_after_command: OneIn(2),
            round_restarts: AllButOneIn(3),
            reads_focus: OneIn(4),
            changes_quorum: AllButOneIn(5),
            skips_recovery: OneIn(4),
            power_loss_after_bad_sync: AllButOneIn(3),
            ending_outlasts_failover: if has_clients { OneIn(6) } else { AllButOneIn(6) },
            outage_outlasts_failover: if has_clients { OneIn(3) } else { AllButOneIn(3) },
            outages_overlap: OneIn(3),
            resets_on_return: AllButOneIn(4),
            focus_stays_in_quorum: AllButOneIn(4),
            all_together: OneIn(10),
            updates_outside_quorum: OneIn(2),
        }
    }
}
