//! A voter draws a new election timeout only when it campaigns, not when it grants a vote.

use crate::cluster::Cluster;
use crate::store::Disk;
use crate::{run, wait};
use openraft::raft::VoteRequest;
use openraft::{LogId, Vote};

/// Timeouts lie between 150 and 300 ms. With a new one per vote, about every second round would end in a campaign.
#[test]
fn a_voter_campaigns_in_the_first_round_or_in_none_of_a_hundred() {
    run(async {
        let mut votes_per_start = Vec::new();
        for _ in 0..4 {
            let voter = Cluster::default().start(2, Disk::founder()).await;
            let request = |term| VoteRequest::new(Vote::new(term, 1), Some(LogId::new_term_index(0, 0)));
            let mut votes = 0;
            while votes < 100 && voter.vote(request(votes + 1)).await.unwrap().vote_granted {
                votes += 1;
                wait(230).await;
            }
            voter.shutdown().await.unwrap();
            votes_per_start.push(votes);
        }
        votes_per_start.sort();
        votes_per_start.dedup();
        assert_eq!(votes_per_start, [1, 100]);
    });
}
