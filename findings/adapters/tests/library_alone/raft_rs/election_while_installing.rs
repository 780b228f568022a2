//! An election timeout panics between `advance_append_async` and `on_persist_ready` of a `Ready` with a snapshot.

use super::cluster::{Node, deliver, run};

#[test]
#[should_panic(expected = "unexpected error getting unapplied entries [1, 3): Store(Compacted)")]
fn the_election_timeout_panics() {
    run(35, &mut [&mut follower_that_writes_a_snapshot()]);
}

/// The application cannot avoid the panic by reporting the snapshot as applied.
#[test]
#[should_panic(expected = "applied(2) is out of range")]
fn advancing_the_applied_index_panics_too() {
    follower_that_writes_a_snapshot().raw.advance_apply_to(2);
}

fn follower_that_writes_a_snapshot() -> Node {
    let [mut n1, mut n2, mut n3] = [1, 2, 3].map(|id| Node::new(id, &[1, 2, 3], &[]));
    n1.raw.campaign().unwrap();
    deliver(&mut [&mut n1, &mut n2]);
    n1.propose("a");
    deliver(&mut [&mut n1, &mut n2]);
    n1.raw.store().wl().compact(2).unwrap();

    n1.raw.ping();
    let heartbeat = n1.handle_ready().into_iter().filter(|message| message.to == 3).collect();
    let snapshot = n1.receive(n3.receive(heartbeat));
    assert_eq!(snapshot[0].get_snapshot().get_metadata().index, 2);
    n3.disk_hangs = true;
    n3.receive(snapshot);
    n3
}
