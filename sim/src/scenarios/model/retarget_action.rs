//! Replaces the targets of an action.

use super::Action;
use crate::scenarios::scalar::Target;

impl Action {
    /// The same action with each target replaced by those that `aim` returns for it. An action with a single target
    /// becomes one action per new target. The result is empty if `aim` returns none for a target that the action needs.
    /// `aim` is called for the targets in the order of the fields.
    pub(crate) fn map_targets(&self, aim: &mut dyn FnMut(Target) -> Vec<Target>) -> Vec<Self> {
        let mut list = |targets: &[Target]| distinct(targets, aim);
        match self {
            Self::Partition { groups } => partition(groups.iter().map(|group| list(group)).collect()),
            Self::Cut { from, to } => {
                let (from, to) = (list(from), list(to));
                some_if(!from.is_empty() && !to.is_empty(), Self::Cut { from, to })
            }
            Self::Sever { between, and } => {
                let (between, and) = (list(between), list(and));
                some_if(!between.is_empty() && !and.is_empty(), Self::Sever { between, and })
            }
            Self::Crash(targets) => unless_empty(list(targets), Self::Crash),
            Self::Kill(targets) => unless_empty(list(targets), Self::Kill),
            Self::Restart(targets) => unless_empty(list(targets), Self::Restart),
            Self::Upgrade(targets) => unless_empty(list(targets), Self::Upgrade),
            Self::Downgrade(targets) => unless_empty(list(targets), Self::Downgrade),
            Self::CutClient { client, from } => {
                unless_empty(list(from), |from| Self::CutClient { client: *client, from })
            }
            Self::ChangeMembership { add, learn, remove, node } => {
                let [add, learn, remove] = [add, learn, remove].map(|targets| list(targets));
                let changes = !(add.is_empty() && learn.is_empty() && remove.is_empty());
                let change = |node| Self::ChangeMembership {
                    add: add.clone(),
                    learn: learn.clone(),
                    remove: remove.clone(),
                    node,
                };
                match node {
                    _ if !changes => Vec::new(),
                    None => vec![change(None)],
                    Some(node) => aim(*node).into_iter().map(|node| change(Some(node))).collect(),
                }
            }
            Self::Invoke { node: Some(node), client, command, stay, read } => {
                let (node, command) = (aim(*node).first().copied(), command.clone());
                vec![Self::Invoke { client: *client, command, node, stay: *stay, read: *read }]
            }
            Self::TransferLeadership(target) => {
                aim(*target).into_iter().take(1).map(Self::TransferLeadership).collect()
            }
            _ => self.map_single_target(aim),
        }
    }

    /// The same for the other actions, which have at most one target.
    fn map_single_target(&self, aim: &mut dyn FnMut(Target) -> Vec<Target>) -> Vec<Self> {
        match self {
            Self::Isolate(target) => each(*target, aim, Self::Isolate),
            Self::Clog(target) => each(*target, aim, Self::Clog),
            Self::CrashMidStep(target) => each(*target, aim, Self::CrashMidStep),
            Self::CrashAt { node, point } => each(*node, aim, |node| Self::CrashAt { node, point: *point }),
            Self::KillAt { node, point } => each(*node, aim, |node| Self::KillAt { node, point: *point }),
            Self::FailSync(target) => each(*target, aim, Self::FailSync),
            Self::FillDisk(target) => each(*target, aim, Self::FillDisk),
            Self::FreeDisk(target) => each(*target, aim, Self::FreeDisk),
            Self::CorruptDisk(target) => each(*target, aim, Self::CorruptDisk),
            Self::Pause(target) => each(*target, aim, Self::Pause),
            Self::PauseFor { node, duration } => {
                each(*node, aim, |node| Self::PauseFor { node, duration: *duration })
            }
            Self::Resume(target) => each(*target, aim, Self::Resume),
            Self::Campaign(target) => each(*target, aim, Self::Campaign),
            Self::JumpClock { node, by } => each(*node, aim, |node| Self::JumpClock { node, by: *by }),
            Self::WallClockForward { node, by } => {
                each(*node, aim, |node| Self::WallClockForward { node, by: *by })
            }
            Self::WallClockBack { node, by } => {
                each(*node, aim, |node| Self::WallClockBack { node, by: *by })
            }
            Self::SlowDisk { node, sync } => {
                each(*node, aim, |node| Self::SlowDisk { node, sync: sync.clone() })
            }
            Self::TakeSnapshot(target) => each(*target, aim, Self::TakeSnapshot),
            Self::Wipe(target) => each(*target, aim, Self::Wipe),
            Self::BackUp(target) => each(*target, aim, Self::BackUp),
            Self::RestoreBackup(target) => each(*target, aim, Self::RestoreBackup),
            Self::Stop(target) => each(*target, aim, Self::Stop),
            Self::ResetConnections(target) => each(*target, aim, Self::ResetConnections),
            Self::Operate { command, node } => {
                each(*node, aim, |node| Self::Operate { command: command.clone(), node })
            }
            Self::Unclog {}
            | Self::Heal {}
            | Self::Loss(_)
            | Self::Duplicate(_)
            | Self::Latency(_)
            | Self::StepDown {}
            | Self::Invoke { node: None, .. } => vec![self.clone()],
            Self::Partition { .. }
            | Self::Cut { .. }
            | Self::Sever { .. }
            | Self::Crash(_)
            | Self::Kill(_)
            | Self::Restart(_)
            | Self::Upgrade(_)
            | Self::Downgrade(_)
            | Self::CutClient { .. }
            | Self::ChangeMembership { .. }
            | Self::Invoke { .. }
            | Self::TransferLeadership(_) => unreachable!("`map_targets` handles these"),
        }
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

/// Two roles may resolve to the same node, which then belongs to the first of its groups.
fn partition(mut groups: Vec<Vec<Target>>) -> Vec<Action> {
    for later in 1..groups.len() {
        let (earlier, rest) = groups.split_at_mut(later);
        rest[0].retain(|target| !earlier.iter().flatten().any(|taken| taken == target));
    }
    groups.retain(|group| !group.is_empty());
    some_if(!groups.is_empty(), Action::Partition { groups })
}

fn some_if(aimed: bool, action: Action) -> Vec<Action> {
    if aimed { vec![action] } else { Vec::new() }
}

fn unless_empty(targets: Vec<Target>, action: impl Fn(Vec<Target>) -> Action) -> Vec<Action> {
    some_if(!targets.is_empty(), action(targets))
}

fn each(
    target: Target,
    aim: &mut dyn FnMut(Target) -> Vec<Target>,
    action: impl Fn(Target) -> Action,
) -> Vec<Action> {
    aim(target).into_iter().map(action).collect()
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
