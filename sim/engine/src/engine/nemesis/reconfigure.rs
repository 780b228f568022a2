//! Plans random membership changes that a careful operator might request.
//!
//! A voter with an intact disk always remains, and no server is added that has ever lost its disk: it must come back
//! under a new id.

use super::target::{ClusterStatus, pick_weighted, sample, without};
use crate::base::randomness::{Randomness, Stream};
use crate::scenarios::model::Action;
use crate::scenarios::scalar::{Target, targets};
use seaworthy_core::types::NodeId;

/// The largest number of voters after a change. More voters make runs slower and find no more bugs.
const MOST_VOTERS: usize = 7;

/// The kinds of changes, with their weights.
const CHANGES: [(ChangeKind, u32); 6] = [
    (ChangeKind::AddVoter, 3),
    (ChangeKind::RemoveVoter, 3),
    (ChangeKind::ReplaceVoters, 4),
    (ChangeKind::DemoteVoter, 2),
    (ChangeKind::AddLearner, 2),
    (ChangeKind::RemoveSeveralVoters, 1),
];

#[derive(Clone, Copy)]
enum ChangeKind {
    AddVoter,
    RemoveVoter,
    ReplaceVoters,
    DemoteVoter,
    AddLearner,
    RemoveSeveralVoters,
}

/// Adds, removes, replaces, promotes or demotes one or several members; `None` if the change that was drawn is not
/// possible now.
pub(super) fn change(status: &ClusterStatus, random: &mut Randomness, stream: Stream) -> Option<Action> {
    let roles = Roles::of(status);
    let mut add = Vec::new();
    let mut learn = Vec::new();
    let mut remove = Vec::new();
    match pick_weighted(CHANGES, random, stream) {
        ChangeKind::AddVoter => add = sample(roles.eligible(), 1, random, stream),
        ChangeKind::RemoveVoter => remove = sample(roles.voters.clone(), 1, random, stream),
        // Replaces one server or all at once: joint consensus allows both (thesis §4.3).
        ChangeKind::ReplaceVoters => {
            let most = roles.eligible().len().min(roles.voters.len());
            let size = random.between(stream, most.min(1) as u64, most as u64) as usize;
            add = sample(roles.eligible(), size, random, stream);
            remove = sample(roles.voters.clone(), size, random, stream);
        }
        ChangeKind::DemoteVoter => learn = sample(roles.voters.clone(), 1, random, stream),
        ChangeKind::AddLearner => learn = sample(roles.non_members.clone(), 1, random, stream),
        ChangeKind::RemoveSeveralVoters => {
            let size = random.between(stream, 1, roles.voters.len() as u64) as usize;
            remove = sample(roles.voters.clone(), size, random, stream);
        }
    }
    let leaving = remove.len() + learn.iter().filter(|node| roles.voters.contains(node)).count();
    let voters = roles.voters.len() + add.len();
    let has_valid_size = leaving < voters && voters - leaving <= MOST_VOTERS;
    let changes_nothing = add.is_empty() && leaving + learn.len() == 0;
    (has_valid_size && !changes_nothing).then(|| membership_change(&add, &learn, &remove, None))
}

/// Sends a change to a node that leads or believes so, and cuts all its links but one, or all. So its entry reaches
/// hardly any other node, and two leaders may each have a change in progress.
pub(super) fn change_and_isolate(
    status: &ClusterStatus,
    random: &mut Randomness,
    stream: Stream,
) -> Option<Vec<Action>> {
    let leaders = status.nodes_where(|node| node.up && node.leads.is_some());
    let leader = *sample(leaders, 1, random, stream).first()?;
    let roles = Roles::of(status);
    let add = sample(roles.learners.clone(), 1, random, stream);
    let remove = sample(roles.voters.clone(), 1, random, stream);
    const PROMOTE_LEARNER: u64 = 0;
    const REPLACE_VOTER: u64 = 1;
    const REMOVE_LEADER: u64 = 2;
    // The fourth choice removes a random voter, and so does any choice that is not possible now.
    let change = match random.below(stream, 4) {
        PROMOTE_LEARNER if !add.is_empty() => membership_change(&add, &[], &[], Some(leader)),
        REPLACE_VOTER if !add.is_empty() => membership_change(&add, &[], &remove, Some(leader)),
        REMOVE_LEADER if 2 < roles.voters.len() => membership_change(&[], &[], &[leader], Some(leader)),
        _ if 1 < roles.voters.len() => membership_change(&[], &[], &remove, Some(leader)),
        _ => return None,
    };
    let others = without(&status.all(), &[leader]);
    let spared_count = random.below(stream, 2) as usize;
    let spared = sample(others.clone(), spared_count, random, stream);
    let severed = without(&others, &spared);
    Some(vec![change, Action::Sever { between: targets(&[leader]), and: targets(&severed) }])
}

/// Makes a voter lose its disk, and replaces it by another server. This hits only one voter at a time, because a second
/// lost disk could destroy a majority.
pub(super) fn lose_disk_and_replace(
    lose: impl FnOnce(Target) -> Action,
    status: &ClusterStatus,
    random: &mut Randomness,
    stream: Stream,
) -> Option<Vec<Action>> {
    let roles = Roles::of(status);
    let can_spare_disk = 3 <= roles.voters.len() && !roles.has_lost_members;
    let is_stable = status.settled && !status.membership.is_joint();
    if !can_spare_disk || !is_stable {
        return None;
    }
    let lost = sample(roles.voters.clone(), 1, random, stream);
    let substitute = sample(roles.non_members.clone(), 1, random, stream);
    let change = membership_change(&substitute, &[], &lost, None);
    Some(vec![lose(Target::from(*lost.first()?)), change])
}

/// The nodes by their part in the cluster.
struct Roles {
    voters: Vec<NodeId>,
    learners: Vec<NodeId>,
    /// The servers that aren't members, but could join.
    non_members: Vec<NodeId>,
    /// Whether a server that lost its disk is still a member.
    has_lost_members: bool,
}

impl Roles {
    fn of(status: &ClusterStatus) -> Self {
        let membership = &status.membership;
        let learners = &membership.learners;
        Self {
            voters: membership.voters.incoming.voters().to_vec(),
            learners: status.nodes_where(|node| learners.contains(&node.node) && !node.unusable),
            non_members: status.nodes_where(|node| !membership.contains(node.node) && !node.unusable),
            has_lost_members: status.nodes.iter().any(|node| node.unusable && membership.contains(node.node)),
        }
    }

    /// The nodes that can become voters.
    fn eligible(&self) -> Vec<NodeId> {
        self.learners.iter().chain(&self.non_members).copied().collect()
    }
}

fn membership_change(add: &[NodeId], learn: &[NodeId], remove: &[NodeId], node: Option<NodeId>) -> Action {
    let node: Option<Target> = node.map(Target::from);
    Action::ChangeMembership { add: targets(add), learn: targets(learn), remove: targets(remove), node }
}
