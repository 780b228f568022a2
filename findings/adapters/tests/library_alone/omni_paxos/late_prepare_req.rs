//! After a late `PrepareReq`, the leader waits for a `Promise` that the follower never sends.

use super::cluster::{Value, decided, deliver, deliver_except, run, start};
use omnipaxos::messages::sequence_paxos::PaxosMsg;

#[test]
fn the_follower_gets_no_entries_and_a_connected_majority_decides_nothing() {
    let [mut n1, mut n2, mut leader] = [1, 2, 3].map(start);
    run(10, &mut [&mut n1, &mut n2, &mut leader]);
    n1.reconnected(3);
    let mut late = deliver_except(&mut [&mut n1], |it| matches!(it, PaxosMsg::PrepareReq(_)));
    // Node 1 repeats its PrepareReq, and recovers.
    leader.append(Value(1)).unwrap();
    run(10, &mut [&mut n1, &mut n2, &mut leader]);

    leader.handle_incoming(late.remove(0));
    leader.append(Value(2)).unwrap();
    run(1000, &mut [&mut n1, &mut n2, &mut leader]);
    assert_eq!(decided(&n2), [1, 2]);
    assert_eq!(decided(&n1), [1]);
    assert_eq!(n1.get_current_leader(), Some((3, true)));

    // Node 2 is down.
    leader.append(Value(3)).unwrap();
    run(1000, &mut [&mut n1, &mut leader]);
    assert_eq!(decided(&leader), [1, 2]);

    // Another reconnection repairs it.
    n1.reconnected(3);
    deliver(&mut [&mut n1, &mut leader]);
    assert_eq!(decided(&n1), [1, 2, 3]);
}
