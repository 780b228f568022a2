//! The one choice of how a system is searched: its mix of generators, its shrinker and its explanation.

use super::declaration::Declaration;

/// `Shares::of`, `Shrinker::of` and `Explanation::new` in `seaworthy-sim` each have one `match` on it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SystemKind {
    /// A state machine that shows Raft's state. It is shrunk by many cheap runs, and explained by its steps.
    #[default]
    Raft,
    /// Any other state machine. It differs from a Raft only in its mix.
    Protocol,
    /// A program with sockets and files, whatever it shows. It is shrunk by few slow runs, and explained by the path of its data.
    Server,
}

impl SystemKind {
    pub fn of(declaration: &Declaration) -> Self {
        match declaration.server {
            Some(_) => Self::Server,
            None if declaration.capabilities.shows_raft_state() => Self::Raft,
            None => Self::Protocol,
        }
    }
}
