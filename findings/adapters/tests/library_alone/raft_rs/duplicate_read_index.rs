//! A forwarded read that arrives twice lets an old heartbeat reply confirm a newer read.

use super::cluster::{Node, deliver, run};

#[test]
fn a_replaced_leader_answers_a_stale_read() {
    let [mut n1, mut n2, mut n3] = [1, 2, 3].map(|id| Node::new(id, &[1, 2, 3], &[]));
    n1.raw.campaign().unwrap();
    deliver(&mut [&mut n1, &mut n2, &mut n3]);

    // Node 2 forwards a read and confirms it. The confirmation of node 3 is delayed.
    n2.raw.read_index(b"first".to_vec());
    let forwarded = n2.handle_ready();
    let (to_n2, to_n3) = n1.receive(forwarded.clone()).into_iter().partition(|message| message.to == 2);
    n1.receive(n2.receive(to_n2));
    let delayed = n3.receive(to_n3);

    run(50, &mut [&mut n2, &mut n3]);
    n2.propose("a");
    deliver(&mut [&mut n2, &mut n3]);
    assert_eq!(n2.applied, ["a"]);

    // Node 1 gets a new read, a duplicate of the first, and the old confirmation.
    n1.raw.read_index(b"second".to_vec());
    n1.receive(forwarded);
    assert_eq!(n1.last_read, None);
    n1.receive(delayed);
    assert_eq!(n1.last_read, Some(vec![]));
}
