//! A node that catches up by a delta snapshot merges it into a snapshot of the wrong entries.

use super::cluster::{Node, run, start_from};
use super::memory_storage::MemoryStorage;
use omnipaxos::storage::{Entry, Snapshot};
use omnipaxos::util::LogEntry;

#[derive(Clone, Debug)]
struct Value(u64);

/// The values in the order of the log.
#[derive(Clone, Debug)]
struct Values(Vec<u64>);

impl Entry for Value {
    type Snapshot = Values;
}

impl Snapshot<Value> for Values {
    fn create(entries: &[Value]) -> Self {
        Self(entries.iter().map(|value| value.0).collect())
    }

    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        true
    }
}

fn decided(node: &Node<Value>) -> Vec<u64> {
    let values = |entry| match entry {
        LogEntry::<Value>::Decided(Value(value)) => vec![value],
        LogEntry::Snapshotted(entry) => entry.snapshot.0,
        other => panic!("{other:?} is not decided"),
    };
    node.read_decided_suffix(0).into_iter().flatten().flat_map(values).collect()
}

/// Three nodes that have decided the value 1. The last one leads.
fn cluster() -> [Node<Value>; 3] {
    let [mut n1, mut n2, mut n3] = [1, 2, 3].map(|pid| start_from(pid, MemoryStorage::default()));
    run(10, &mut [&mut n1, &mut n2, &mut n3]);
    n3.append(Value(1)).unwrap();
    run(10, &mut [&mut n1, &mut n2, &mut n3]);
    [n1, n2, n3]
}

#[test]
fn a_node_that_lags_loses_a_decided_value() {
    let [mut n1, mut n2, mut n3] = cluster();
    n3.append(Value(2)).unwrap();
    run(10, &mut [&mut n2, &mut n3]);
    n1.reconnected(3);
    run(10, &mut [&mut n1, &mut n2, &mut n3]);
    assert_eq!(decided(&n3), [1, 2]);
    assert_eq!(decided(&n1), [2]);
}

#[test]
fn a_former_leader_keeps_a_value_that_was_never_decided() {
    let [mut n1, mut n2, mut n3] = cluster();
    n3.append(Value(2)).unwrap();
    run(10, &mut [&mut n3]);
    run(10, &mut [&mut n1, &mut n2]);
    n2.append(Value(3)).unwrap();
    run(10, &mut [&mut n1, &mut n2]);
    run(10, &mut [&mut n1, &mut n2, &mut n3]);
    assert_eq!(decided(&n2), [1, 3]);
    assert_eq!(decided(&n3), [1, 2, 3]);
}
