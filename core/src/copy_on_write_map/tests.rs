use super::*;
use alloc::collections::BTreeMap;
use proptest::prelude::*;

#[derive(Clone, Debug)]
enum Step {
    Insert(u16, u32),
    InsertRun(u16, u16),
    Remove(u16),
    RemoveRun(u16, u16),
    Change(u16, u32),
    Clone,
    Rebuild,
}

fn step() -> impl Strategy<Value = Step> {
    let key = 0..1_000u16;
    prop_oneof![
        8 => (key.clone(), any::<u32>()).prop_map(|(key, value)| Step::Insert(key, value)),
        1 => (key.clone(), 1..200u16).prop_map(|(first, count)| Step::InsertRun(first, count)),
        8 => key.clone().prop_map(Step::Remove),
        1 => (key.clone(), 1..200u16).prop_map(|(first, count)| Step::RemoveRun(first, count)),
        3 => (key, any::<u32>()).prop_map(|(key, value)| Step::Change(key, value)),
        1 => Just(Step::Clone),
        1 => Just(Step::Rebuild),
    ]
}

/// Checks the invariants of a node and returns its depth.
fn check_node(node: &Node<u16, u32>, is_root: bool) -> usize {
    assert!((1..=NODE_MAX).contains(&node.len()), "a node has {} items", node.len());
    let Node::Branch(children) = node else { return 1 };
    assert!(!is_root || 1 < children.len(), "the root has a single child");
    let depths: Vec<_> = children.iter().map(|(_, child)| check_node(child, false)).collect();
    assert!(depths.iter().all(|depth| *depth == depths[0]), "the leaves have different depths");
    1 + depths[0]
}

fn check(map: &CopyOnWriteMap<u16, u32>, model: &BTreeMap<u16, u32>) {
    assert!(map.iter().eq(model.iter()));
    assert_eq!((map.iter().len(), map.first()), (model.len(), model.first_key_value()));
    for first in (0..1_300).step_by(97) {
        assert!(map.iter_from(&first).eq(model.range(first..)), "from {first}");
    }
    let keys = Vec::from_iter((0..1_300).step_by(7));
    assert!(map.prefetch(&keys, |_| 0).into_iter().eq(keys.iter().filter_map(|key| model.get(key))));
    if let Some(root) = &map.root {
        check_node(root, true);
    }
}

proptest! {
    /// Clones that were taken on the way must not see later changes.
    #[test]
    fn it_behaves_like_a_btree_map(steps in prop::collection::vec(step(), 1..300)) {
        let mut now = (CopyOnWriteMap::default(), BTreeMap::new());
        let mut clones = vec![];
        for step in steps {
            let (map, model) = &mut now;
            match step {
                Step::Insert(key, value) => prop_assert_eq!(map.insert(key, value), model.insert(key, value)),
                Step::InsertRun(first, count) => for key in first..first + count {
                    prop_assert_eq!(map.insert(key, 7), model.insert(key, 7));
                },
                Step::Remove(key) => prop_assert_eq!(map.remove(&key), model.remove(&key)),
                Step::RemoveRun(first, count) => for key in first..first + count {
                    prop_assert_eq!(map.remove(&key), model.remove(&key));
                },
                Step::Change(key, value) => {
                    prop_assert_eq!(map.get(&key), model.get(&key));
                    let actual = map.get_mut(&key);
                    let expected = model.get_mut(&key);
                    prop_assert_eq!(actual.is_some(), expected.is_some());
                    actual.into_iter().chain(expected).for_each(|stored| *stored = value);
                }
                Step::Clone => clones.push(now.clone()),
                Step::Rebuild => {
                    let entries = model.clone().into_iter().map(Ok::<_, ()>);
                    *map = CopyOnWriteMap::from_ascending(entries).expect("no entry is an error");
                }
            }
        }
        clones.push(now);
        clones.iter().for_each(|(map, model)| check(map, model));
    }
}

#[test]
fn ascending_keys_fill_all_nodes() {
    let map: CopyOnWriteMap<u16, u32> = (0..4_096).map(|key| (key, 0)).collect();
    assert_eq!(check_node(map.root.as_ref().expect("it has entries"), true), 3, "16 to the power of 3");
}
