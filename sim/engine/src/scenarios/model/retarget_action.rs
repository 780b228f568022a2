//! Replaces the targets of an action.

use super::Action;
use crate::scenarios::scalar::Target;

/// The fields of an action that name nodes, in their order.
struct TargetFields<'a> {
    lists: Vec<&'a mut Vec<Target>>,
    single: Option<&'a mut Target>,
}

#[doc(hidden)]
impl Action {
    /// Replaces each of the action's targets with the ones that `aim` returns for it, visiting the fields in order.
    ///
    /// An action that takes a single target becomes one action for each new target. The result is empty if `aim`
    /// returns nothing for a required target.
    pub fn map_targets(&self, aim: &mut dyn FnMut(Target) -> Vec<Target>) -> Vec<Self> {
        let mut action = self.clone();
        for list in action.target_fields().lists {
            *list = distinct(list, aim);
        }
        let has_targets = match &mut action {
            Self::Partition { groups } => {
                make_disjoint(groups);
                !groups.is_empty()
            }
            Self::ChangeMembership { add, learn, remove, .. } => {
                !(add.is_empty() && learn.is_empty() && remove.is_empty())
            }
            // An empty `among` stands for all nodes.
            Self::WaitUntil(wait) => {
                !wait.among.is_empty() || matches!(self, Self::WaitUntil(it) if it.among.is_empty())
            }
            other => other.target_fields().lists.iter().all(|list| !list.is_empty()),
        };
        if !has_targets {
            return Vec::new();
        }
        let Some(&mut single) = action.target_fields().single else { return vec![action] };
        let mut aimed = aim(single);
        match &mut action {
            Self::Invoke { node, .. } => {
                *node = aimed.first().copied();
                return vec![action];
            }
            Self::TransferLeadership(_) => aimed.truncate(1),
            _ => {}
        }
        let aimed_at = |target| {
            let mut copy = action.clone();
            *copy.target_fields().single.expect("the original has a single target") = target;
            copy
        };
        aimed.into_iter().map(aimed_at).collect()
    }

    fn target_fields(&mut self) -> TargetFields<'_> {
        let (lists, single) = match self {
            Self::Unclog {}
            | Self::Heal {}
            | Self::Loss(_)
            | Self::Duplicate(_)
            | Self::Latency(_)
            | Self::StepDown {} => (Vec::new(), None),
            Self::Isolate(node)
            | Self::Clog(node)
            | Self::CrashMidStep(node)
            | Self::CrashAt { node, .. }
            | Self::KillAt { node, .. }
            | Self::FileFault { node, .. }
            | Self::TearWrite { node, .. }
            | Self::HangSync { node, .. }
            | Self::LimitBandwidth { node, .. }
            | Self::InterruptStart { node, .. }
            | Self::FailSync(node)
            | Self::FillDisk(node)
            | Self::FreeDisk(node)
            | Self::CorruptDisk(node)
            | Self::Pause(node)
            | Self::PauseFor { node, .. }
            | Self::Resume(node)
            | Self::Campaign(node)
            | Self::TransferLeadership(node)
            | Self::JumpClock { node, .. }
            | Self::WallClockForward { node, .. }
            | Self::WallClockBack { node, .. }
            | Self::SlowDisk { node, .. }
            | Self::TakeSnapshot(node)
            | Self::Wipe(node)
            | Self::BackUp(node)
            | Self::RestoreBackup(node)
            | Self::Stop(node)
            | Self::ResetConnections(node)
            | Self::Operate { node, .. } => (Vec::new(), Some(node)),
            Self::Invoke { node, .. } | Self::Test { node, .. } => (Vec::new(), node.as_mut()),
            Self::Crash(nodes)
            | Self::Kill(nodes)
            | Self::Restart(nodes)
            | Self::Upgrade(nodes)
            | Self::Downgrade(nodes)
            | Self::CutClient { from: nodes, .. } => (vec![nodes], None),
            Self::ResetConnection { node, peers, .. } => (vec![peers], Some(node)),
            Self::InterruptExchange { callers, callees, .. } => (vec![callers, callees], None),
            Self::WaitUntil(wait) => (vec![&mut wait.among, &mut wait.except], None),
            Self::Cut { from, to } => (vec![from, to], None),
            Self::Sever { between, and } => (vec![between, and], None),
            Self::Partition { groups } => (groups.iter_mut().collect(), None),
            Self::ChangeMembership { add, learn, remove, node } => (vec![add, learn, remove], node.as_mut()),
        };
        TargetFields { lists, single }
    }
}

/// The new targets for `targets`, each once.
fn distinct(targets: &[Target], aim: &mut dyn FnMut(Target) -> Vec<Target>) -> Vec<Target> {
    let mut aimed = Vec::new();
    for target in targets.iter().flat_map(|target| aim(*target)) {
        if !aimed.contains(&target) {
            aimed.push(target);
        }
    }
    aimed
}

/// Two roles may resolve to the same node, which then belongs to the first of its groups. Removes empty groups.
fn make_disjoint(groups: &mut Vec<Vec<Target>>) {
    for later in 1..groups.len() {
        let (earlier, rest) = groups.split_at_mut(later);
        rest[0].retain(|target| !earlier.iter().flatten().any(|taken| taken == target));
    }
    groups.retain(|group| !group.is_empty());
}

#[cfg(test)]
mod tests {
    use super::*;

    fn aimed(text: &str, who: &[(Target, &[u64])]) -> String {
        let action: Action = serde_json::from_str(text).unwrap();
        let mut aim = |target| match target {
            Target::Node(_) => vec![target],
            role => {
                let found = who.iter().find(|(other, _)| *other == role);
                found.map_or(Vec::new(), |(_, nodes)| nodes.iter().copied().map(Target::Node).collect())
            }
        };
        serde_json::to_string(&action.map_targets(&mut aim)).unwrap()
    }

    #[test]
    fn an_action_with_one_target_becomes_one_action_per_new_target() {
        let who: &[(Target, &[u64])] = &[(Target::AMinority, &[2, 4])];
        assert_eq!(aimed(r#"{"isolate": "a minority"}"#, who), r#"[{"isolate":2},{"isolate":4}]"#);
        assert_eq!(aimed(r#"{"isolate": "leader"}"#, who), "[]");
        assert_eq!(aimed(r#"{"transfer_leadership": "a minority"}"#, who), r#"[{"transfer_leadership":2}]"#);
    }

    #[test]
    fn a_list_has_no_duplicates_and_an_empty_one_gives_no_action() {
        let who: &[(Target, &[u64])] = &[(Target::Leader, &[1]), (Target::Followers, &[2, 3])];
        assert_eq!(aimed(r#"{"crash": ["leader", 1, 2]}"#, who), r#"[{"crash":[1,2]}]"#);
        assert_eq!(aimed(r#"{"crash": ["any"]}"#, who), "[]");
        assert_eq!(aimed(r#"{"cut": {"from": ["leader"], "to": ["any"]}}"#, who), "[]");
        let groups = r#"{"partition": {"groups": [["leader", 2], ["followers"]]}}"#;
        assert_eq!(aimed(groups, who), r#"[{"partition":{"groups":[[1,2],[3]]}}]"#);
    }

    #[test]
    fn the_actions_of_servers_keep_their_other_fields() {
        let who: &[(Target, &[u64])] = &[(Target::Followers, &[2, 3])];
        assert_eq!(aimed(r#"{"kill": ["followers", 2]}"#, who), r#"[{"kill":[2,3]}]"#);
        assert_eq!(aimed(r#"{"stop": "followers"}"#, who), r#"[{"stop":2},{"stop":3}]"#);
        let cut = r#"{"cut_client": {"client": 4, "from": ["followers"]}}"#;
        assert_eq!(aimed(cut, who), r#"[{"cut_client":{"client":4,"from":[2,3]}}]"#);
        assert_eq!(aimed(cut, &[]), "[]");
        let operate = r#"{"operate":{"command":"compact","node":1}}"#;
        assert_eq!(aimed(operate, who), format!("[{operate}]"));
    }

    #[test]
    fn the_node_of_an_operation_is_optional() {
        let text = r#"{"invoke":{"client":1,"command":"GET a","node":"leader","stay":false}}"#;
        assert_eq!(aimed(text, &[]), r#"[{"invoke":{"client":1,"command":"GET a","stay":false}}]"#);
        let change = r#"{"change_membership": {"remove": ["any"], "node": "leader"}}"#;
        assert_eq!(aimed(change, &[(Target::Leader, &[1])]), "[]");
    }
}
