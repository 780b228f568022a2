//! Replaces the targets of an action, for example to resolve a role such as `"leader"` to node numbers.

use super::Action;
use super::fields::Field;
use crate::scenarios::scalar::Target;

#[doc(hidden)]
impl Action {
    /// Replaces each of the action's targets with the ones that `resolve` returns for it. The lists come first, in order.
    ///
    /// An action that takes a single target becomes one action for each new target. The result is empty if `resolve`
    /// returns nothing for a required target.
    pub fn map_targets(&self, resolve: &mut dyn FnMut(Target) -> Vec<Target>) -> Vec<Self> {
        let mut action = self.clone();
        let mut has_targets = true;
        let mut single_target = None;
        let mut max_actions = usize::MAX;
        for (_, field) in action.fields() {
            match field {
                Field::Node(node) => single_target = Some(*node),
                Field::FirstNode(node) => {
                    single_target = Some(*node);
                    max_actions = 1;
                }
                Field::PreferredNode(node) => *node = node.and_then(|node| resolve(node).first().copied()),
                other => has_targets &= resolve_lists(other, resolve),
            }
        }
        if !has_targets {
            return Vec::new();
        }
        let Some(target) = single_target else { return vec![action] };
        resolve(target)
            .into_iter()
            .take(max_actions)
            .map(|target| action.clone().with_target(target))
            .collect()
    }

    fn with_target(mut self, target: Target) -> Self {
        for (_, field) in self.fields() {
            if let Field::Node(node) | Field::FirstNode(node) = field {
                *node = target;
            }
        }
        self
    }
}

/// Replaces the targets in a field's lists, if it has any. Returns whether the action still has the targets that it needs.
fn resolve_lists(field: Field<'_>, resolve: &mut dyn FnMut(Target) -> Vec<Target>) -> bool {
    match field {
        Field::Nodes(nodes) => {
            *nodes = distinct(nodes, resolve);
            !nodes.is_empty()
        }
        Field::Groups(groups) => {
            groups.iter_mut().for_each(|group| *group = distinct(group, resolve));
            make_disjoint(groups);
            !groups.is_empty()
        }
        Field::Change(mut lists) => {
            lists.iter_mut().for_each(|(_, list)| **list = distinct(list, resolve));
            lists.iter().any(|(_, list)| !list.is_empty())
        }
        Field::Wait(wait) => {
            let has_candidates = resolve_filter(&mut wait.among, resolve);
            wait.except = distinct(&wait.except, resolve);
            has_candidates
        }
        Field::Messages(messages) => {
            resolve_filter(&mut messages.from, resolve) && resolve_filter(&mut messages.to, resolve)
        }
        _ => true,
    }
}

/// Replaces the targets in a list that stands for all nodes if it is empty. Returns false if it has lost all its targets.
fn resolve_filter(nodes: &mut Vec<Target>, resolve: &mut dyn FnMut(Target) -> Vec<Target>) -> bool {
    let is_for_all = nodes.is_empty();
    *nodes = distinct(nodes, resolve);
    is_for_all || !nodes.is_empty()
}

/// Resolves each of `targets`, and removes duplicates from the result.
fn distinct(targets: &[Target], resolve: &mut dyn FnMut(Target) -> Vec<Target>) -> Vec<Target> {
    let mut resolved = Vec::new();
    for target in targets.iter().flat_map(|target| resolve(*target)) {
        if !resolved.contains(&target) {
            resolved.push(target);
        }
    }
    resolved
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

    fn resolved(text: &str, who: &[(Target, &[u64])]) -> String {
        let action: Action = serde_json::from_str(text).unwrap();
        let mut resolve = |target| match target {
            Target::Node(_) => vec![target],
            role => {
                let found = who.iter().find(|(other, _)| *other == role);
                found.map_or(Vec::new(), |(_, nodes)| nodes.iter().copied().map(Target::Node).collect())
            }
        };
        serde_json::to_string(&action.map_targets(&mut resolve)).unwrap()
    }

    #[test]
    fn an_action_with_one_target_becomes_one_action_per_new_target() {
        let who: &[(Target, &[u64])] = &[(Target::AMinority, &[2, 4])];
        assert_eq!(resolved(r#"{"isolate": "a minority"}"#, who), r#"[{"isolate":2},{"isolate":4}]"#);
        assert_eq!(resolved(r#"{"isolate": "leader"}"#, who), "[]");
        assert_eq!(
            resolved(r#"{"transfer_leadership": "a minority"}"#, who),
            r#"[{"transfer_leadership":2}]"#
        );
    }

    #[test]
    fn a_list_has_no_duplicates_and_an_empty_one_gives_no_action() {
        let who: &[(Target, &[u64])] = &[(Target::Leader, &[1]), (Target::Followers, &[2, 3])];
        assert_eq!(resolved(r#"{"crash": ["leader", 1, 2]}"#, who), r#"[{"crash":[1,2]}]"#);
        assert_eq!(resolved(r#"{"crash": ["any"]}"#, who), "[]");
        assert_eq!(resolved(r#"{"cut": {"from": ["leader"], "to": ["any"]}}"#, who), "[]");
        let groups = r#"{"partition": {"groups": [["leader", 2], ["followers"]]}}"#;
        assert_eq!(resolved(groups, who), r#"[{"partition":{"groups":[[1,2],[3]]}}]"#);
    }

    #[test]
    fn the_actions_of_servers_keep_their_other_fields() {
        let who: &[(Target, &[u64])] = &[(Target::Followers, &[2, 3])];
        assert_eq!(resolved(r#"{"kill": ["followers", 2]}"#, who), r#"[{"kill":[2,3]}]"#);
        assert_eq!(resolved(r#"{"stop": "followers"}"#, who), r#"[{"stop":2},{"stop":3}]"#);
        let cut = r#"{"cut_client": {"client": 4, "from": ["followers"]}}"#;
        assert_eq!(resolved(cut, who), r#"[{"cut_client":{"client":4,"from":[2,3]}}]"#);
        assert_eq!(resolved(cut, &[]), "[]");
        let operate = r#"{"operate":{"command":"compact","node":1}}"#;
        assert_eq!(resolved(operate, who), format!("[{operate}]"));
    }

    #[test]
    fn the_node_of_an_operation_is_optional() {
        let text = r#"{"invoke":{"client":1,"command":"GET a","node":"leader","stay":false}}"#;
        assert_eq!(resolved(text, &[]), r#"[{"invoke":{"client":1,"command":"GET a","stay":false}}]"#);
        let change = r#"{"change_membership": {"remove": ["any"], "node": "leader"}}"#;
        assert_eq!(resolved(change, &[(Target::Leader, &[1])]), "[]");
    }
}
