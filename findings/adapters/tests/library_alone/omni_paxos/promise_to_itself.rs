//! A node that restarts with a promise that no other node knows neither follows the leader nor replaces it.

use super::cluster::{Disk, Value, decided, run, start, start_from};
use omnipaxos::storage::Storage;

#[test]
fn the_node_stays_out_while_the_others_form_a_quorum() {
    // Node 3 starts first, promises its own ballot at its first timeout, and stops. It has written nothing else.
    let mut n3 = start(3);
    n3.tick();
    let mut disk = Disk::default();
    disk.set_promise(n3.get_promise()).unwrap();

    let [mut n1, mut n2] = [1, 2].map(start);
    run(10, &mut [&mut n1, &mut n2]);
    let mut n3 = start_from(3, disk);
    for peer in [&mut n1, &mut n2] {
        peer.reconnected(3);
        n3.reconnected(peer.get_pid());
    }
    n2.append(Value(1)).unwrap();
    n3.append(Value(2)).unwrap();
    run(1000, &mut [&mut n1, &mut n2, &mut n3]);
    assert_eq!([&n1, &n2].map(decided), [[1], [1]]);
    assert_eq!(n3.get_accepted_idx(), 0);

    // Node 1 is down. This causes an election, after which node 3 takes part.
    run(10, &mut [&mut n2, &mut n3]);
    assert_eq!(decided(&n3), [1, 2]);
}
