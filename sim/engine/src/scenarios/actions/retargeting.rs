//! Replaces the targets of an action.

use super::Action;
use super::fields::Field;
use crate::scenarios::scalar::Target;

#[doc(hidden)]
impl Action {
    /// Replaces each of the action's targets with the ones that `aim` returns for it. The lists come first, in order.
    ///
    /// An action that takes a single target becomes one action for each new target. The result is empty if `aim`
    /// returns nothing for a required target.
    pub fn map_targets(&self, aim: &mut dyn FnMut(Target) -> Vec<Target>) -> Vec<Self> {
        let mut action = self.clone();
        let mut has_targets = true;
        let mut single = None;
        for (_, field) in action.fields() {
            match field {
                Field::Node(node) => single = Some((*node, usize::MAX)),
                Field::FirstNode(node) => single = Some((*node, 1)),
                Field::PreferredNode(node) => *node = node.and_then(|node| aim(node).first().copied()),
                other => has_targets &= aim_lists(other, aim),
            }
        }
        if !has_targets {
            return Vec::new();
        }
        let Some((target, most)) = single else { return vec![action] };
        aim(target).into_iter().take(most).map(|target| action.clone().aimed_at(target)).collect()
    }

    fn aimed_at(mut self, target: Target) -> Self {
        for (_, field) in self.fields() {
            if let Field::Node(node) | Field::FirstNode(node) = field {
                *node = target;
            }
        }
        self
    }
}

/// Replaces the targets in a field's lists, if it has any. Returns whether the action still has the targets that it needs.
fn aim_lists(field: Field<'_>, aim: &mut dyn FnMut(Target) -> Vec<Target>) -> bool {
    match field {
        Field::Nodes(nodes) => {
            *nodes = distinct(nodes, aim);
            !nodes.is_empty()
        }
        Field::Groups(groups) => {
            groups.iter_mut().for_each(|group| *group = distinct(group, aim));
            make_disjoint(groups);
            !groups.is_empty()
        }
        Field::Change(mut lists) => {
            lists.iter_mut().for_each(|(_, list)| **list = distinct(list, aim));
            lists.iter().any(|(_, list)| !list.is_empty())
        }
        Field::Wait(wait) => {
            let has_candidates = aim_filter(&mut wait.among, aim);
            wait.except = distinct(&wait.except, aim);
            has_candidates
        }
        Field::Messages(messages) => aim_filter(&mut messages.from, aim) && aim_filter(&mut messages.to, aim),
        _ => true,
    }
}

/// Replaces the targets in a list that stands for all nodes if it is empty. Returns false if it has lost all its targets.
fn aim_filter(nodes: &mut Vec<Target>, aim: &mut dyn FnMut(Target) -> Vec<Target>) -> bool {
    let is_for_all = nodes.is_empty();
    *nodes = distinct(nodes, aim);
    is_for_all || !nodes.is_empty()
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
