//! The leader adds an entry to an `AcceptDecide` that is queued before an `AcceptSync`.

use super::cluster::{Value, decided, deliver, deliver_except, outgoing, start};
use omnipaxos::messages::sequence_paxos::PaxosMsg;

#[test]
fn nodes_decide_different_entries_after_one_lost_message() {
    let [mut follower, mut leader] = [1, 2].map(start);
    leader.try_become_leader();
    let lost = deliver_except(&mut [&mut leader, &mut follower], |it| matches!(it, PaxosMsg::AcceptSync(_)));
    assert_eq!(lost.len(), 1);
    // The follower repeats its Promise.
    follower.tick();

    // The leader's messages are not fetched between these calls.
    leader.append(Value(1)).unwrap(); // Queue: AcceptDecide [1]
    for message in outgoing(&mut follower).into_iter().filter(|message| message.get_receiver() == 2) {
        leader.handle_incoming(message); // Queue: AcceptDecide [1], AcceptSync [1]
    }
    leader.append(Value(2)).unwrap(); // Queue: AcceptDecide [1, 2], AcceptSync [1]
    deliver(&mut [&mut leader, &mut follower]);

    leader.append(Value(3)).unwrap();
    deliver(&mut [&mut leader, &mut follower]);
    assert_eq!(decided(&leader), [1, 2]);
    assert_eq!(decided(&follower), [1, 3]);
}
