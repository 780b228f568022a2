//! A documented limit: the lease of `ReadOnlyOption::LeaseBased` counts ticks, so it outlasts a pause.

use super::cluster::{Node, deliver, run};
use raft::{Config, ReadOnlyOption};

#[test]
fn a_replaced_leader_serves_a_stale_read_only_on_a_lease() {
    assert_eq!(read_after_a_pause(ReadOnlyOption::LeaseBased), Some(vec![]));
    assert_eq!(read_after_a_pause(ReadOnlyOption::Safe), None);
}

fn read_after_a_pause(read_only_option: ReadOnlyOption) -> Option<Vec<String>> {
    let config = |id| Config { read_only_option, ..Config::new(id) };
    let [mut n1, mut n2, mut n3] = [1, 2, 3].map(|id| Node::with_config(config(id), &[1, 2, 3], &[]));
    n1.raw.campaign().unwrap();
    deliver(&mut [&mut n1, &mut n2, &mut n3]);

    // Node 1 gets neither ticks nor messages.
    run(50, &mut [&mut n2, &mut n3]);
    n2.propose("a");
    deliver(&mut [&mut n2, &mut n3]);
    assert_eq!(n2.applied, ["a"]);

    n1.raw.read_index(b"read".to_vec());
    n1.handle_ready();
    n1.last_read
}
