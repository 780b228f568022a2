//! The replicas for which the type of a system stands.

use super::builtin::raft_replica::RaftReplica;
use crate::engine::specification::TestedApplication;
use crate::interface::replica::Replica;
use seaworthy_core::Raft;
use seaworthy_core::injected_bug::InjectedBugs;

/// [`Raft<A>`], and every [`Replica`]. Outside of this crate, the two implementations would overlap, because the compiler must
/// assume there that `Raft` may become a `Replica`.
pub trait Replicas: 'static {
    type Application: TestedApplication;
    type Replica: Replica<Application = Self::Application>;
    type ReplicaWithBugs: Replica<Application = Self::Application>;
    /// `None` for our Raft, which has the bugs of the catalogue.
    const OWN_BUGS: Option<&'static [&'static str]>;
}

impl<A: TestedApplication> Replicas for Raft<A> {
    type Application = A;
    type Replica = RaftReplica<A>;
    type ReplicaWithBugs = RaftReplica<A, InjectedBugs>;
    const OWN_BUGS: Option<&'static [&'static str]> = None;
}

impl<R: Replica<Application: TestedApplication>> Replicas for R {
    type Application = R::Application;
    type Replica = R;
    type ReplicaWithBugs = R;
    const OWN_BUGS: Option<&'static [&'static str]> = Some(R::BUGS);
}
