//! `LeaseBased` is accepted without `check_quorum`, and the lease then never ends (raft-rs#140).

use super::cluster::{Node, commit, elect, round_trip};
use raft_0_4::{Config, ReadOnlyOption, storage::MemStorage};

#[test]
fn a_replaced_leader_serves_a_stale_read_although_it_ticks() {
    let read_only_option = ReadOnlyOption::LeaseBased;
    let config = |id| Config { read_only_option, check_quorum: false, ..Config::new(id) };
    let [mut n1, mut n2, mut n3] = [1, 2, 3].map(|id| Node::start(config(id), MemStorage::new()));
    n1.raw.campaign().unwrap();
    round_trip(&mut n1, &mut n2);
    commit("a", &mut n1, &mut n2);

    // Node 1 is cut off. A leader's ticks do not depend on the random election timeout.
    for _ in 0..500 {
        n1.raw.tick();
        n1.handle_ready();
    }
    elect(&mut n2, &mut n3);
    commit("b", &mut n2, &mut n3);
    assert_eq!(n2.applied, ["a", "b"]);

    n1.raw.read_index(b"read".to_vec());
    assert_eq!(n1.raw.ready().read_states[0].index, n1.raw.raft.raft_log.applied);
    assert_eq!(n1.applied, ["a"]);
}
