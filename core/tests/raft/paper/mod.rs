//! The claims of the Raft paper, and those of the thesis that go beyond it: the name of each test is a claim, and its
//! comment cites the source.
//!
//! Most tests drive one node and play all its peers. Claims about several nodes are tested with a small cluster.
//! PreVote, CheckQuorum and leader stickiness (thesis §9.6, §6.2, §4.2.3) go beyond the paper and are off, except in
//! tests of claims about them. Two more deviations follow the paper's own words elsewhere: a leader appends a no-op
//! entry at the start of its term (Raft §8), and followers learn the commit index with the next message that they
//! receive.

mod candidates;
mod followers;
mod leadership_transfer;
mod leaders;
mod membership;
mod reads;
mod safety;
mod snapshots;
mod state;
mod terms;
