//! The roles that a node moves through: follower, pre-candidate, candidate and leader.

/// The role of a node (Raft Figure 4, thesis §9.6).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Answers leaders and candidates.
    Follower,
    /// Asks the other voters whether it would win an election.
    PreCandidate,
    /// Asks for votes in a new term.
    Candidate,
    /// The one leader of its term.
    Leader,
}

impl Role {
    /// The name of the role, such as `pre-candidate`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Follower => "follower",
            Self::PreCandidate => "pre-candidate",
            Self::Candidate => "candidate",
            Self::Leader => "leader",
        }
    }
}
