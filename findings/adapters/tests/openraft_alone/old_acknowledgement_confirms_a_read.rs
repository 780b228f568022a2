//! In a pipelined stream, an acknowledgement also counts as the answer to later requests without entries.

use crate::cluster::Cluster;
use crate::{run, wait};
use openraft::{Config, ReadPolicy};

#[test]
fn a_replaced_leader_confirms_a_read_by_answers_from_before_the_read() {
    run(async {
        let cluster = Cluster::of_three(Config { enable_elect: false, ..Config::default() }).await;
        cluster.delay_responses(2, 1, 500);
        cluster.delay_responses(3, 1, 510);
        cluster.raft(1).client_write_ff(7, None).await.unwrap();
        wait(1).await;
        cluster.cut(&[(1, 2), (1, 3), (2, 1), (3, 1)]);

        wait(400).await;
        cluster.raft(2).trigger().elect(false).await.unwrap();
        wait(10).await;
        cluster.raft(2).client_write(8).await.unwrap();

        // The answer of node 2 commits 7, so node 1 sends node 3 the commit index. Then the answer of node 3 arrives.
        cluster.raft(1).ensure_linearizable(ReadPolicy::ReadIndex).await.unwrap();
        assert_eq!((cluster.values(1), cluster.values(2)), (vec![7], vec![7, 8]));
    });
}
