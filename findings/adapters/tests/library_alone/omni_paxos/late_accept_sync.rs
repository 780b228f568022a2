//! A follower takes an `AcceptSync` that answers an earlier `Promise` for the same ballot.

use super::cluster::{Value, decided, deliver, deliver_except, run, start};
use omnipaxos::messages::sequence_paxos::PaxosMsg;

#[test]
fn a_decided_entry_is_replaced() {
    let [mut n1, mut n2, mut leader] = [1, 2, 3].map(start);
    leader.try_become_leader();
    let mut late = deliver_except(&mut [&mut leader, &mut n2], |it| matches!(it, PaxosMsg::AcceptSync(_)));
    // Node 2 repeats its Promise, and gets a second AcceptSync.
    run(1, &mut [&mut leader, &mut n2]);

    // The leader decides a value. Node 2 accepts it, and reconnects before it learns of the decision.
    leader.append(Value(1)).unwrap();
    deliver_except(&mut [&mut leader, &mut n2], |it| matches!(it, PaxosMsg::Decide(_)));
    n2.reconnected(3);
    deliver_except(&mut [&mut leader, &mut n2], |it| matches!(it, PaxosMsg::Promise(_)));
    n2.handle_incoming(late.remove(0));

    // The leader is down, and the others elect a new one.
    run(10, &mut [&mut n2, &mut n1]);
    n1.append(Value(2)).unwrap();
    deliver(&mut [&mut n2, &mut n1]);
    assert_eq!([&leader, &n2, &n1].map(decided), [[1], [2], [2]]);
}

/// Here the `Promise` is late. Its answer contains the whole log, so a build without debug assertions loses nothing.
#[test]
#[cfg_attr(debug_assertions, should_panic(expected = "log sync from 0 would overwrite decided entries"))]
fn the_answer_to_a_late_promise_fails_a_debug_assertion() {
    let [mut n2, mut leader] = [2, 3].map(start);
    leader.try_become_leader();
    let mut late = deliver_except(&mut [&mut leader, &mut n2], |it| matches!(it, PaxosMsg::Promise(_)));
    leader.append(Value(1)).unwrap();
    run(1, &mut [&mut leader, &mut n2]);

    n2.reconnected(3);
    deliver_except(&mut [&mut leader, &mut n2], |it| matches!(it, PaxosMsg::Promise(_)));
    leader.handle_incoming(late.remove(0));
    deliver(&mut [&mut leader, &mut n2]);
    assert_eq!(decided(&n2), [1]);
}
